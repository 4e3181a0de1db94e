import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.util.JsonFormat;
import com.google.rpc.ErrorInfo;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.Executors;
import razz.dealer.v1.ActRequest;
import razz.dealer.v1.ActionType;
import razz.dealer.v1.DealerServiceGrpc;
import razz.dealer.v1.RenewLeaseRequest;
import razz.dealer.v1.ServerServiceGrpc;
import razz.dealer.v1.WatchServiceGrpc;
import razz.dealer.v1.WatchTableRequest;

/**
 * A gateway that relays players' updates and actions, and survives the failure of a dealer.
 *
 * <p>docs/api/gateway.md explains its rules, and how to build and run it. Standard input and output stand for your
 * players' connections.
 */
public final class Gateway {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final JsonFormat.Printer JSON = JsonFormat.printer().omittingInsignificantWhitespace();

    private final Path tokenFile;
    /** Leads to the one dealer that is in use. */
    private volatile ManagedChannel current;

    private Gateway(Path tokenFile) {
        this.tokenFile = tokenFile;
    }

    private interface Call {
        void send(ManagedChannel channel) throws IOException;
    }

    /** Reads the token for each call, so that a new token needs no restart. */
    private <S extends AbstractStub<S>> S authorize(S stub) throws IOException {
        var headers = new Metadata();
        headers.put(AUTHORIZATION, "Bearer " + Files.readString(tokenFile).strip());
        return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** Uses one dealer for as long as it renews the lease, and then takes the next one. */
    private void keepLease(String[] addresses, ChannelCredentials tls) throws InterruptedException {
        for (int next = 0; ; next = (next + 1) % addresses.length) {
            var channel = Grpc.newChannelBuilder(addresses[next], tls).keepAliveTime(10, SECONDS).build();
            try {
                while (true) {
                    authorize(ServerServiceGrpc.newBlockingStub(channel))
                            .withDeadlineAfter(1500, MILLISECONDS)
                            .renewLease(RenewLeaseRequest.getDefaultInstance());
                    current = channel;
                    Thread.sleep(1000);
                }
            } catch (StatusRuntimeException | IOException error) {
                System.err.println("leaving " + addresses[next] + ": " + error);
            }

            // This ends every call and stream at that dealer, so that `retry` moves them.
            channel.shutdownNow();
            Thread.sleep(100);
        }
    }

    /** Repeats a call at the dealer in use, until the call succeeds or the dealer rejects it. */
    private void retry(Call call) throws IOException, InterruptedException {
        ManagedChannel unavailable = null;
        for (long delay = 50; ; Thread.sleep(delay), delay = Math.min(2 * delay, 800)) {
            var channel = current;
            if (channel == null) {
                continue;
            }
            try {
                call.send(channel);
                return;
            } catch (StatusRuntimeException error) {
                if (!isTemporary(error)) {
                    throw error;
                }
                boolean isUnavailable = error.getStatus().getCode() == Status.Code.UNAVAILABLE;
                if (isUnavailable && unavailable == channel) {
                    // This dealer may still renew the lease, but cannot serve the call. Now its next renewal fails.
                    channel.shutdownNow();
                }
                unavailable = isUnavailable ? channel : null;
            }
        }
    }

    private static boolean isTemporary(StatusRuntimeException error) throws IOException {
        return switch (error.getStatus().getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNAUTHENTICATED -> true;
            // An error without a reason comes from gRPC or the network.
            default -> reason(error).isEmpty();
        };
    }

    private static String reason(StatusRuntimeException error) throws IOException {
        for (var detail : StatusProto.fromStatusAndTrailers(error.getStatus(), error.getTrailers()).getDetailsList()) {
            if (detail.is(ErrorInfo.class)) {
                return detail.unpack(ErrorInfo.class).getReason();
            }
        }
        return "";
    }

    /** Passes each update of a table to one player. It ends only if the dealer rejects the stream. */
    private void relay(String tableId, String player) throws IOException, InterruptedException {
        var request = WatchTableRequest.newBuilder().setTableId(tableId).setAsPlayer(player);
        Call read = channel -> {
            var updates = authorize(WatchServiceGrpc.newBlockingStub(channel)).watchTable(request.build());
            if (!updates.hasNext()) {
                throw Status.UNAVAILABLE.withDescription("the stream ended early").asRuntimeException();
            }
            try {
                while (updates.hasNext()) {
                    var update = updates.next();
                    System.out.println(player + " " + JSON.print(update));
                    request.setResumeToken(update.getResumeToken());
                }
            } catch (StatusRuntimeException ignored) {
                // This dealer was working, so the next attempt is a first one.
            }
        };

        while (true) {
            try {
                retry(read);
            } catch (StatusRuntimeException error) {
                if (!reason(error).equals("RESUME_TOKEN_INVALID")) {
                    throw error;
                }
                request.clearResumeToken();
            }
        }
    }

    /** Sends a player's action. Every attempt has the same request ID, so the action happens at most once. */
    private void act(String handId, String player, int seq, ActionType action)
            throws IOException, InterruptedException {
        var request = ActRequest.newBuilder()
                .setHandId(handId)
                .setPlayerId(player)
                .setExpectedSeq(seq)
                .setAction(action)
                .setRequestId(UUID.randomUUID().toString())
                .build();
        retry(channel ->
                authorize(DealerServiceGrpc.newBlockingStub(channel)).withDeadlineAfter(5, SECONDS).act(request));
    }

    private void handle(String line) {
        var words = line.split(" ");
        try {
            if (words[0].equals("watch") && words.length == 3) {
                relay(words[1], words[2]);
            } else if (words[0].equals("act") && words.length == 5) {
                act(words[1], words[2], Integer.parseInt(words[3]), ActionType.valueOf(words[4]));
            } else {
                System.err.println("expected 'watch TABLE_ID PLAYER' or 'act HAND_ID PLAYER SEQ ACTION'");
            }
        } catch (IOException | InterruptedException | RuntimeException error) {
            System.err.println(line + ": " + error);
        }
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length != 3) {
            System.err.println("usage: Gateway HOST:PORT,HOST:PORT CA_FILE TOKEN_FILE");
            System.exit(2);
        }
        var tls = TlsChannelCredentials.newBuilder().trustManager(new File(arguments[1])).build();
        var gateway = new Gateway(Path.of(arguments[2]));

        var threads = Executors.newCachedThreadPool(task -> {
            var thread = new Thread(task);
            thread.setDaemon(true);
            return thread;
        });
        threads.execute(() -> {
            for (var input = new Scanner(System.in); input.hasNextLine(); ) {
                var line = input.nextLine();
                threads.execute(() -> gateway.handle(line));
            }
            System.exit(0);
        });
        gateway.keepLease(arguments[0].split(","), tls);
    }
}
