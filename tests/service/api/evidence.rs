//! Tests the errors of the calls that read the signed log, evidence, stored records and deck openings.

use std::sync::Arc;

use razz_dealer::internal::dealer::Dealer;
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::tlog::Log;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::database::tamper;
use support::requests::{TABLE, UNKNOWN_ID, evidence, void};
use support::test_dealer::{TestDb, sealing_key};
use support::test_server::{TestServer, seeded_decks};
use support::wait::WithTimeout;

use super::calls::{Call, CallFuture, Refusal, check_all, invalid_field, read, refusal};
use super::page_tokens::token_at;
use crate::log::evidence::{open_deck_options, signer};

/// Starts a test server whose dealer has no signing key for the log, and deals a hand. Returns the server and the
/// hand's ID.
async fn start_with_open_hand(db: &TestDb) -> (TestServer, String) {
    let store = db.store().await;
    let dealer = Arc::new(Dealer::new(Arc::clone(&store), World::system(), sealing_key(1), seeded_decks(11)));
    let mut server = TestServer::serve(store, dealer, Incoming::from).await;
    server.seat_three(pb::RulesPreset::Pokerstars, false).await;
    let hand = server.deal().await.hand_id;
    (server, hand)
}

/// Starts the signed log as another dealer would, and signs all existing entries.
async fn sign_log(server: &TestServer) -> Log {
    let log = Log::new(Arc::clone(&server.store), vec![signer()]);
    log.sign_first_checkpoint().await.expect("started");
    log.catch_up().await.expect("signed");
    log
}

/// Returns test cases for `GetEvidence` without and with `open_deck`. `check_all` compares the table's `seq`, which
/// shows that a rejected call records no opening.
fn evidence_cases(hand: &str, refusal: impl Fn() -> Refusal) -> Vec<(Call, Refusal)> {
    let with_deck = pb::GetEvidenceRequest { open_deck: Some(open_deck_options()), ..evidence(hand, "") };
    vec![(read!(log.get_evidence(evidence(hand, ""))), refusal()), (read!(log.get_evidence(with_deck)), refusal())]
}

/// Builds a `WatchLog` call that returns the first message of the feed.
fn watch_log_call(resume_token: &'static str) -> Call {
    let send = move |mut client: razz_dealer::internal::client::Client, _| {
        Box::pin(async move {
            let request = pb::WatchLogRequest { resume_token: resume_token.to_owned(), from_now: false };
            Ok(format!(
                "{:?}",
                client.log.watch_log(request).await?.into_inner().message().with_timeout("a message").await?
            ))
        }) as CallFuture
    };
    Call { name: "watch_log", send: Box::new(send) }
}

#[tokio::test]
async fn evidence_requires_finished_hand_and_intact_signed_log() {
    let db = TestDb::sqlite();
    let (mut server, hand) = start_with_open_hand(&db).await;
    check_all(&mut server, evidence_cases(&hand, || refusal!("HAND_IN_PROGRESS" { "handId": &hand }, "hand 1"))).await;

    // The hand has ended, but the log has not been started.
    server.client.dealer.void_hand(void(&hand, "misdeal")).await.expect("voided");
    let not_signed = || refusal!("LOG_NOT_SIGNED", "tlog start");
    let mut rows = evidence_cases(&hand, not_signed);
    rows.push((read!(log.get_checkpoint(pb::GetCheckpointRequest::default())), not_signed()));
    rows.push((read!(log.get_evidence(evidence(&hand, "cat"))), refusal!("NOT_IN_HAND")));
    check_all(&mut server, rows).await;

    // The log has been started, but does not have the next hand yet.
    let log = sign_log(&server).await;
    let hand = server.deal().await.hand_id;
    server.client.dealer.void_hand(void(&hand, "misdeal")).await.expect("voided");
    check_all(&mut server, evidence_cases(&hand, || refusal!("NOT_LOGGED_YET", "try again"))).await;

    log.catch_up().await.expect("signed");
    server.client.log.get_evidence(evidence(&hand, "")).await.expect("evidence");
    server.stop().await;

    // The log has lost a leaf.
    tamper(db.url().as_ref(), "DELETE FROM tlog_leaves WHERE n = 1").await;
    let mut server = TestServer::with_store(db.store().await).await;
    let forked = || refusal!("LOG_FORKED", "leaf 1 is missing");
    let mut rows = evidence_cases(&hand, forked);
    rows.push((read!(log.get_checkpoint(pb::GetCheckpointRequest { old_size: 1 })), forked()));
    check_all(&mut server, rows).await;
    server.stop().await;
}

#[tokio::test]
async fn log_and_audit_calls_reject_invalid_fields() {
    let db = TestDb::sqlite();
    let (mut server, hand) = start_with_open_hand(&db).await;
    let with = |options| pb::GetEvidenceRequest { open_deck: Some(options), ..evidence(&hand, "") };
    let records = || pb::GetHandRecordsRequest { hand_id: hand.clone(), ..Default::default() };
    let list = pb::ListDeckOpeningsRequest::default;
    let of_table = |table_id: &str| pb::ListDeckOpeningsRequest { table_id: table_id.to_owned(), ..list() };
    let of_hand = |hand_id: &str| pb::ListDeckOpeningsRequest { hand_id: hand_id.to_owned(), ..list() };
    let missing = [("request_id", "1 to 64"), ("opened_by", "1 to 64"), ("reason", "1 to 200")];
    let missing = missing.map(|(field, expected)| (format!("open_deck.{field}"), expected.to_owned())).to_vec();
    let changes = |id: &str, page_token| pb::ListTableChangesRequest { table_id: id.into(), page_token, page_size: 0 };
    // This position is valid only for `ListDeckOpenings` without a filter.
    let position = format!("o{:016x}", 1);
    let changes_token = token_at(&position, &changes(TABLE, String::new()));
    let records_token = token_at(&position, &records());
    let openings_token = token_at(&position, &of_table(TABLE));

    let rows = vec![
        (
            read!(log.get_evidence(with(pb::OpenDeckOptions::default()))),
            Refusal { fields: missing, ..refusal!("FIELD_INVALID") },
        ),
        (read!(log.get_checkpoint(pb::GetCheckpointRequest { old_size: -1 })), invalid_field("old_size", "")),
        (read!(audits.list_table_changes(changes(UNKNOWN_ID, String::new()))), refusal!("TABLE_NOT_FOUND", UNKNOWN_ID)),
        (
            read!(audits.list_table_changes(changes(TABLE, changes_token))),
            invalid_field("page_token", "next_page_token"),
        ),
        (watch_log_call("x"), refusal!("RESUME_TOKEN_INVALID")),
        (
            read!(audits.get_hand_records(pb::GetHandRecordsRequest { page_size: 1001, ..records() })),
            invalid_field("page_size", "1 to 1000"),
        ),
        (
            read!(audits.get_hand_records(pb::GetHandRecordsRequest { page_token: records_token, ..records() })),
            invalid_field("page_token", "next_page_token"),
        ),
        (
            read!(audits.list_deck_openings(pb::ListDeckOpeningsRequest { page_size: -1, ..list() })),
            invalid_field("page_size", "1 to 1000"),
        ),
        (
            read!(
                audits
                    .list_deck_openings(pb::ListDeckOpeningsRequest { page_token: openings_token, ..of_table(TABLE) })
            ),
            invalid_field("page_token", "next_page_token"),
        ),
        (read!(audits.list_deck_openings(of_table("7"))), invalid_field("table_id", "UUID")),
        (read!(audits.list_deck_openings(of_hand("7"))), invalid_field("hand_id", "UUID")),
        (read!(audits.list_deck_openings(of_table(UNKNOWN_ID))), refusal!("TABLE_NOT_FOUND", UNKNOWN_ID)),
        (read!(audits.list_deck_openings(of_hand(UNKNOWN_ID))), refusal!("HAND_NOT_FOUND", UNKNOWN_ID)),
    ];

    check_all(&mut server, rows).await;
    server.stop().await;
}
