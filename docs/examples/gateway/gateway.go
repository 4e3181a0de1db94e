// A gateway that relays players' updates and actions, and survives the failure of a dealer.
//
// docs/api/gateway.md explains its rules, and how to build and run it. Standard input and output stand for your
// players' connections.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	razz "gateway/gen/razz/dealer/v1"
)

// tokenFile is read for each call, so a new token needs no restart.
type tokenFile string

func (path tokenFile) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	token, err := os.ReadFile(string(path))
	return map[string]string{"authorization": "Bearer " + strings.TrimSpace(string(token))}, err
}

func (tokenFile) RequireTransportSecurity() bool { return true }

type gateway struct {
	// channel leads to the one dealer that is in use.
	channel atomic.Pointer[grpc.ClientConn]
}

// keepLease uses one dealer for as long as it renews the lease, and then takes the next one.
func (g *gateway) keepLease(addresses []string, options ...grpc.DialOption) {
	for next := 0; ; next = (next + 1) % len(addresses) {
		channel, err := grpc.NewClient(addresses[next], options...)
		if err != nil {
			log.Fatal(err)
		}

		for err = renewLease(channel); err == nil; err = renewLease(channel) {
			g.channel.Store(channel)
			time.Sleep(time.Second)
		}
		log.Printf("leaving %s: %v", addresses[next], err)

		// This ends every call and stream at that dealer, so that retry moves them.
		_ = channel.Close()
		time.Sleep(100 * time.Millisecond)
	}
}

func renewLease(channel *grpc.ClientConn) error {
	ctx, cancel := context.WithTimeout(context.Background(), 1500*time.Millisecond)
	defer cancel()
	_, err := razz.NewServerServiceClient(channel).RenewLease(ctx, &razz.RenewLeaseRequest{})
	return err
}

// retry repeats a call at the dealer in use, until the call succeeds or the dealer rejects it.
func (g *gateway) retry(call func(*grpc.ClientConn) error) error {
	var unavailable *grpc.ClientConn
	for delay := 50 * time.Millisecond; ; time.Sleep(delay) {
		channel := g.channel.Load()
		if channel == nil {
			continue
		}
		err := call(channel)
		if !isTemporary(err) {
			return err
		}

		if status.Code(err) != codes.Unavailable {
			unavailable = nil
		} else if unavailable != channel {
			unavailable = channel
		} else {
			// This dealer may still renew the lease, but cannot serve the call. Now its next renewal fails.
			_ = channel.Close()
		}
		if delay < 500*time.Millisecond {
			delay *= 2
		}
	}
}

func isTemporary(err error) bool {
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.ResourceExhausted, codes.Unauthenticated:
		return true
	default:
		// An error without a reason comes from gRPC or the network, as when the channel was closed.
		return err != nil && reason(err) == ""
	}
}

func reason(err error) string {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok {
			return info.Reason
		}
	}
	return ""
}

// relay passes each update of a table to one player. It returns only if the dealer rejects the stream.
func (g *gateway) relay(tableID, player string) error {
	request := &razz.WatchTableRequest{TableId: tableID, AsPlayer: player}
	read := func(channel *grpc.ClientConn) error {
		stream, err := razz.NewWatchServiceClient(channel).WatchTable(context.Background(), request)
		if err != nil {
			return err
		}
		for hasUpdates := false; ; hasUpdates = true {
			update, err := stream.Recv()
			if err != nil && hasUpdates {
				// This dealer was working, so the next attempt is a first one.
				return nil
			} else if errors.Is(err, io.EOF) {
				return status.Error(codes.Unavailable, "the stream ended early")
			} else if err != nil {
				return err
			}
			fmt.Println(player, protojson.MarshalOptions{}.Format(update))
			request.ResumeToken = update.ResumeToken
		}
	}

	for {
		if err := g.retry(read); reason(err) == "RESUME_TOKEN_INVALID" {
			request.ResumeToken = ""
		} else if err != nil {
			return err
		}
	}
}

// act sends a player's action. Every attempt has the same request ID, so the action happens at most once.
func (g *gateway) act(handID, player string, seq int32, action razz.ActionType) error {
	request := &razz.ActRequest{
		HandId: handID, PlayerId: player, ExpectedSeq: seq, Action: action, RequestId: uuid.NewString(),
	}
	return g.retry(func(channel *grpc.ClientConn) error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_, err := razz.NewDealerServiceClient(channel).Act(ctx, request)
		return err
	})
}

func (g *gateway) handle(line string) error {
	var id, player, action string
	var seq int32
	if _, err := fmt.Sscanf(line, "watch %s %s", &id, &player); err == nil {
		return g.relay(id, player)
	}
	if _, err := fmt.Sscanf(line, "act %s %s %d %s", &id, &player, &seq, &action); err == nil {
		return g.act(id, player, seq, razz.ActionType(razz.ActionType_value[action]))
	}
	return errors.New("expected 'watch TABLE_ID PLAYER' or 'act HAND_ID PLAYER SEQ ACTION'")
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: gateway HOST:PORT,HOST:PORT CA_FILE TOKEN_FILE")
	}
	tls, err := credentials.NewClientTLSFromFile(os.Args[2], "")
	if err != nil {
		log.Fatal(err)
	}

	var g gateway
	go g.keepLease(strings.Split(os.Args[1], ","),
		grpc.WithTransportCredentials(tls),
		grpc.WithPerRPCCredentials(tokenFile(os.Args[3])),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second}))

	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		go func(line string) {
			if err := g.handle(line); err != nil {
				log.Printf("%s: %v", line, err)
			}
		}(input.Text())
	}
}
