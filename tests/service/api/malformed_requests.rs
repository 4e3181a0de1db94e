//! Tests malformed requests and a server without randomness. Each must produce an error and leave the server running.

use std::sync::Arc;

use prost::Message;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::lab::embedded::Embedded;
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::codec::RawCodec;
use support::errors::error_info_value;
use support::errors::reason;
use support::requests::{TABLE, create, deal, deposit, fresh_id, get_table, player, settings, take_seat};
use support::test_server::TestServer;
use support::wait::WithTimeout;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Code, Status};

use super::calls::{Call, CallFuture, Refusal, change, refusal};

const PATHS: [&str; 40] = [
    "DealerService/Deal",
    "DealerService/Act",
    "DealerService/Settle",
    "DealerService/VoidHand",
    "DealerService/GetHand",
    "FairnessService/GetCardProofs",
    "FairnessService/SetCardKey",
    "FairnessService/PledgeCut",
    "FairnessService/Cut",
    "AuditService/OpenDeck",
    "AuditService/ListDeckOpenings",
    "AuditService/GetHandRecords",
    "AuditService/ListTableChanges",
    "AuditService/Reconcile",
    "LogService/GetCheckpoint",
    "LogService/GetEvidence",
    "LogService/WatchLog",
    "TableService/CreateTable",
    "TableService/GetTable",
    "TableService/ListTables",
    "TableService/UpdateTable",
    "TableService/TakeSeat",
    "TableService/AddChips",
    "TableService/LeaveSeat",
    "TableService/SitOut",
    "TableService/SitIn",
    "TableService/CloseTable",
    "StaffService/PauseTournament",
    "StaffService/ResumeTournament",
    "StaffService/StopPlay",
    "StaffService/ResumePlay",
    "WalletService/Deposit",
    "WalletService/Withdraw",
    "WalletService/PayToHouse",
    "WalletService/PayIntoPool",
    "WalletService/PayFromPool",
    "WalletService/GetWallet",
    "WalletService/ListWallets",
    "WalletService/ListTransfers",
    "WalletService/CollectRake",
];

const MAX_REQUEST_BYTES: usize = 64 * 1024;

/// Random bytes can be a valid request for these methods, because unknown fields are not an error.
const WITHOUT_REQUIRED_FIELDS: [&str; 5] = [
    "WalletService/ListWallets",
    "TableService/ListTables",
    "AuditService/ListDeckOpenings",
    "AuditService/Reconcile",
    "LogService/WatchLog",
];

async fn send_raw(channel: &Channel, path: &str, bytes: Vec<u8>) -> Result<Vec<u8>, Status> {
    let mut raw = tonic::client::Grpc::new(channel.clone());
    raw.ready().await.expect("ready");
    let path: PathAndQuery = format!("/razz.dealer.v1.{path}").parse().expect("a path");
    // Read only the first message, because the feed never ends.
    let mut responses = raw.server_streaming(tonic::Request::new(bytes), path, RawCodec).await?.into_inner();
    Ok(responses.message().with_timeout("a message").await?.expect("a message"))
}

/// Asserts that the call failed with a client error, not with an internal server error.
fn assert_client_error(path: &str, result: Result<Vec<u8>, Status>) {
    let status = result.expect_err(path);
    let client_errors = [Code::InvalidArgument, Code::NotFound, Code::FailedPrecondition];
    assert!(client_errors.contains(&status.code()), "{path}: {status}");
    assert!(!reason(&status).is_empty(), "{path}: every error has its reason: {status:?}");
    assert!(!status.message().is_empty(), "{path}");
}

#[tokio::test]
async fn truncated_requests_are_rejected() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let channel = server.channel().await;
    let before = server.snapshot().await;

    let whole = pb::TakeSeatRequest { player_id: player(1), ..take_seat(4, 100) }.encode_to_vec();
    for length in 0..whole.len() {
        assert_client_error("TakeSeat", send_raw(&channel, "TableService/TakeSeat", whole[..length].to_vec()).await);
    }

    let whole = deal(1).encode_to_vec();
    for length in 0..whole.len() {
        assert_client_error("Deal", send_raw(&channel, "DealerService/Deal", whole[..length].to_vec()).await);
    }

    assert_eq!(server.snapshot().await, before);

    send_raw(&channel, "DealerService/Deal", whole).await.expect("whole, it is a request");
    assert_eq!(server.latest_hand().await.hand_number, 1);

    drop(channel);
    server.stop().await;
}

/// Returns calls with unknown paths or undecodable bodies, each with its expected error.
pub fn unreadable_request_cases(channel: &Channel) -> Vec<(Call, Refusal)> {
    let row = |path: &'static str, bytes: Vec<u8>, refusal| {
        let channel = channel.clone();
        let answer = move |_, _| {
            let channel = channel.clone();
            let bytes = bytes.clone();
            Box::pin(async move { send_raw(&channel, path, bytes).await.map(|answer| format!("{answer:?}")) })
                as CallFuture
        };
        (Call { name: path, send: Box::new(answer) }, refusal)
    };

    let no_method = |path| row(path, Vec::new(), refusal!("METHOD_NOT_FOUND", "no such method"));
    // Field 3 is the integer `buy_in` in this request, but the string `request_id` in a `DealRequest`.
    let other = take_seat(1, 7).encode_to_vec();
    vec![
        no_method("DealerService/ChooseCards"),
        no_method("CardService/Deal"),
        no_method("DealerService/"),
        row("DealerService/Deal", vec![0xff; 9], refusal!("REQUEST_UNREADABLE")),
        row("DealerService/Deal", other, refusal!("REQUEST_UNREADABLE")),
        row(
            "DealerService/Deal",
            vec![0x7a; MAX_REQUEST_BYTES + 1],
            refusal!("REQUEST_UNREADABLE" { "limit": 65536 }, "65536"),
        ),
    ]
}

/// gRPC requires the status code `UNIMPLEMENTED` for an unsupported compression.
#[tokio::test]
async fn unsupported_compression_returns_unimplemented() {
    let server = TestServer::start().await;
    let mut compressed = tonic::Request::new(Vec::new());
    compressed.metadata_mut().insert("grpc-encoding", "zstd".parse().expect("a value"));
    let mut raw = tonic::client::Grpc::new(server.channel().await);
    raw.ready().await.expect("ready");
    let path = PathAndQuery::from_static("/razz.dealer.v1.DealerService/Deal");

    let status = raw.unary(compressed, path, RawCodec).await.expect_err("it is not unpacked");

    assert_eq!((status.code(), reason(&status).as_str()), (Code::Unimplemented, "REQUEST_UNREADABLE"), "{status}");
    assert!(status.message().contains("zstd"), "{status}");

    drop(raw);
    server.stop().await;
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn every_method_handles_random_and_oversized_requests() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    server.deal().await;
    let channel = server.channel().await;
    let before = server.snapshot().await;
    let mut dice = Dice::new(7, 1);

    for path in PATHS {
        for _ in 0..30 {
            let length = 1 + dice.below(80);
            let noise: Vec<u8> = (0..length).map(|_| u8::try_from(dice.below(256)).expect("a byte")).collect();
            match send_raw(&channel, path, noise).await {
                Ok(_) => assert!(WITHOUT_REQUIRED_FIELDS.contains(&path), "{path}"),
                refused => assert_client_error(path, refused),
            }
        }

        let huge = send_raw(&channel, path, vec![0x7a; MAX_REQUEST_BYTES + 1]).await.expect_err("too large");
        assert_eq!(
            (huge.code(), reason(&huge).as_str()),
            (Code::InvalidArgument, "REQUEST_UNREADABLE"),
            "{path}: {huge}"
        );
        assert_eq!(error_info_value(&huge, "limit").as_deref(), Some("65536"), "{path}: {huge:?}");
    }

    assert_eq!(server.snapshot().await, before);
    drop(channel);
    server.stop().await;
}

/// Sends gRPC frames that end prematurely, and checks that they fail and change nothing.
#[tokio::test]
async fn incomplete_grpc_frames_are_rejected() {
    use tonic::client::GrpcService;
    use tonic::codegen::http::Request;

    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let mut channel = server.channel().await;
    let before = server.snapshot().await;

    // The cases are a frame that declares 100 bytes but has three, a frame that declares two gigabytes, and half a
    // header.
    for frame in ["\0\0\0\0\u{64}abc", "\0\u{7f}\u{7f}\u{7f}\u{7f}abc", "\0\0"] {
        std::future::poll_fn(|context| GrpcService::<tonic::body::Body>::poll_ready(&mut channel, context))
            .await
            .expect("ready");
        let request = Request::post("/razz.dealer.v1.DealerService/Deal")
            .header("content-type", "application/grpc")
            .body(tonic::body::Body::new(frame.to_owned()))
            .expect("a request");

        let response = channel.call(request).await.expect("an answer");
        let status = response.headers().get("grpc-status").expect("a status alone").to_str().expect("a number");
        assert_ne!(status, "0", "{frame:?}");
    }

    drop(channel);
    assert_eq!(server.snapshot().await, before);
    server.deal().await;
    server.stop().await;
}

#[tokio::test]
async fn server_survives_bytes_that_are_not_http2() {
    let world = World::scripted(1_750_000_000_000_000, 1000, 11);
    let service = Embedded::start(world, Decks::OsEntropy).await.expect("a service");

    let preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    let noise = format!("{preface}{}", "x".repeat(99));
    for bytes in ["GET / HTTP/1.1\r\nHost: x\r\n\r\n", "\u{1}\u{2}\u{3}", &preface[..9], &noise] {
        let mut socket = tokio::net::TcpStream::connect(service.addr()).await.expect("connected");
        socket.write_all(bytes.as_bytes()).await.expect("written");
        socket.shutdown().await.expect("no more");
        // The server must close the connection, whatever it responds. A connection reset is also acceptable.
        let mut rest = Vec::new();
        let _ = socket.read_to_end(&mut rest).with_timeout("the end of the answer").await;
    }

    let mut client = Client::connect(service.addr()).await.expect("it still listens");
    let list = client.tables.list_tables(pb::ListTablesRequest::default()).await.expect("it still answers");
    assert_eq!(list.get_ref().tables, []);

    drop(client);
    service.shut_down().await.expect("stopped");
}

/// Without randomness, `Deal` returns an error and deals no hand, while other calls keep working.
#[tokio::test]
async fn deal_without_entropy_returns_randomness_unavailable() {
    let folder = tempfile::tempdir().expect("a folder");
    let store: Arc<dyn Store> = Arc::new(SqliteStore::open(&folder.path().join("x.db")).await.expect("a store"));
    let dealer = Dealer::new(store, World::without_entropy(), SealingKey::new([1; 32]), Decks::OsEntropy);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let addr = listener.local_addr().expect("an address");
    let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
    let until = async move { stopped.await.unwrap_or_default() };
    let server = tokio::spawn(razz_dealer::internal::grpc::serve(listener, Arc::new(dealer), until));

    let mut client = Client::connect(addr).await.expect("a client");
    client.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    for number in 1..=2 {
        client.wallets.deposit(deposit(number, 100)).await.expect("a deposit");
        client.tables.take_seat(take_seat(number, 100)).await.expect("a seat");
    }
    let before = client.tables.get_table(get_table(TABLE)).await.expect("a table").into_inner().table;

    let call = change!(dealer.deal(deal(1)));
    let result = (call.send)(client.clone(), fresh_id()).await;

    refusal!("RANDOMNESS_UNAVAILABLE", "random numbers").check(call.name, result);
    assert_eq!(client.tables.get_table(get_table(TABLE)).await.expect("a table").into_inner().table, before);
    assert_eq!(before.map(|table| (table.next_hand_number, table.hand)), Some((1, None)));

    drop(client);
    stop.send(()).expect("it runs");
    server.await.expect("ended").expect("stopped");
}
