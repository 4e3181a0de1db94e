//! Tests the layer that holds back each response until its reads are confirmed (promise 3). Only a dealer on Postgres
//! has that layer. A wrapped store fails only the confirmations, so that commits still succeed.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use razz_dealer::internal::store::Store;
use razz_dealer::pb;
use support::errors::{COMMITTED, DATABASE_UNAVAILABLE, OUTCOME_UNKNOWN, assert_error};
use support::faults::{Fault, FaultyStore};
use support::http2::{RawClient, grpc_frame};
use support::requests::{UNKNOWN_ID, deposit, player, withdraw};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::WithTimeout;
use tonic::Status;

use super::ReplicatedPair;

const BALANCE: i64 = 100;

support::on_both_stores! { refused_stream_is_a_single_frame_of_headers }

/// Starts a server at which player 1 has `BALANCE` chips, and whose store confirms no reads from then on.
async fn serve_without_confirmations(pair: &ReplicatedPair) -> (TestServer, Arc<FaultyStore>) {
    let faulty = Arc::new(FaultyStore::new(pair.fleet.database.store().await, Fault::Block, 0));
    let mut server = TestServer::with_store(Arc::clone(&faulty) as Arc<dyn Store>).await;
    server.deposit(1, BALANCE).await;
    faulty.rejects_confirmations.store(true, Ordering::Relaxed);
    (server, faulty)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn unconfirmed_refusal_or_read_is_never_reported_as_committed() {
    let pair = ReplicatedPair::start().await;
    let (mut server, faulty) = serve_without_confirmations(&pair).await;
    let wallets = &mut server.client.wallets;
    let stale = pb::WithdrawRequest { expected_seq: Some(7), ..withdraw(1, 1) };
    let read = pb::GetWalletRequest { player_id: player(1), ..Default::default() };

    let overdraft = wallets.withdraw(withdraw(1, BALANCE + 1)).await.expect_err("an overdraft");
    let stale = wallets.withdraw(stale).await.expect_err("a stale withdrawal");
    let read = wallets.get_wallet(read).await.expect_err("a read");

    assert_error(&overdraft, DATABASE_UNAVAILABLE);
    assert_error(&read, DATABASE_UNAVAILABLE);
    // A failover could return the wallet to `expected_seq`, where a delayed attempt would still be booked.
    assert_error(&stale, OUTCOME_UNKNOWN);
    faulty.rejects_confirmations.store(false, Ordering::Relaxed);
    assert_eq!(server.balance(&player(1)).await, BALANCE);
    server.stop().await;
}

/// A payment reads its transfer back after the commit, and it is that read which cannot be confirmed.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn payment_whose_response_is_unconfirmed_is_reported_as_committed() {
    let pair = ReplicatedPair::start().await;
    let (mut server, faulty) = serve_without_confirmations(&pair).await;
    let (payment, payout) = (deposit(1, 20), withdraw(1, 3));

    let errors = [
        server.client.wallets.deposit(payment.clone()).await.expect_err("a deposit"),
        server.client.wallets.withdraw(payout.clone()).await.expect_err("a withdrawal"),
    ];

    for error in &errors {
        assert_error(error, COMMITTED);
    }
    faulty.rejects_confirmations.store(false, Ordering::Relaxed);
    assert_eq!(server.balance(&player(1)).await, BALANCE + 20 - 3);
    server.client.wallets.deposit(payment).await.expect("a retry");
    server.client.wallets.withdraw(payout).await.expect("a retry");
    assert_eq!(server.balance(&player(1)).await, BALANCE + 20 - 3, "a retry moves no chips");
    server.stop().await;
}

/// tonic accepts a status in headers that do not end the stream, but other gRPC libraries then report `UNKNOWN`.
async fn refused_stream_is_a_single_frame_of_headers(db: &TestDb) {
    let server = TestServer::with_store(db.store().await).await;
    let mut raw = RawClient::connect(server.address(), 65_535).await;
    let table = pb::WatchTableRequest { table_id: UNKNOWN_ID.to_owned(), ..Default::default() };
    let hand = pb::WatchHandRequest { hand_id: UNKNOWN_ID.to_owned(), ..Default::default() };
    let feed = pb::WatchLogRequest { resume_token: "x".to_owned(), ..Default::default() };
    let audit = pb::ReconcileRequest { table_id: "x".to_owned(), ..Default::default() };

    for (method, request, expected) in [
        ("WatchService/WatchTable", grpc_frame(&table), "NotFound TABLE_NOT_FOUND"),
        ("WatchService/WatchHand", grpc_frame(&hand), "NotFound HAND_NOT_FOUND"),
        ("LogService/WatchLog", grpc_frame(&feed), "InvalidArgument RESUME_TOKEN_INVALID"),
        ("HistoryService/ExportHands", grpc_frame(&pb::ExportHandsRequest::default()), "InvalidArgument FIELD_INVALID"),
        ("AuditService/Reconcile", grpc_frame(&audit), "InvalidArgument FIELD_INVALID"),
    ] {
        let mut call = raw.start_call(&format!("razz.dealer.v1.{method}"), &[]).await.expect("a call");
        call.request.send_data(request, true).expect("sent");
        let (head, mut body) = call.response.with_timeout(method).await.expect("a response").into_parts();

        assert_error(&Status::from_header_map(&head.headers).expect(method), expected);
        let next = body.data().with_timeout("the end of the stream").await;
        assert!(next.is_none(), "{method}: the headers are followed by {next:?}");
    }
    drop(raw);
    server.stop().await;
}
