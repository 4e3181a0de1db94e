//! Tests that invalid or unknown IDs and invalid list parameters are rejected.

use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use support::requests::{
    TABLE, UNKNOWN_ID, act, add_chips, card_proofs, close_table, collect_rake, create, deal, deposit, evidence,
    get_hand, get_table, leave_seat, open_deck, pause, resume, set_card_key, settings, settle, sit_in, sit_out,
    take_seat, update, void, withdraw,
};
use support::test_server::TestServer;

use super::calls::{Call, change, check_all, invalid_field, read, refusal};
use super::cuts::{cut, pledge};
use super::page_tokens::token_at;

/// Returns a call for every command that specifies a table ID.
fn table_commands(id: &str) -> Vec<Call> {
    macro_rules! at {
        ($request:expr) => {{
            let mut request = $request;
            request.table_id = id.to_owned();
            request
        }};
    }
    vec![
        change!(dealer.deal(at!(deal(1)))),
        change!(tables.update_table(at!(update(settings(pb::RulesPreset::Club), &["rules"])))),
        change!(tables.take_seat(at!(take_seat(4, 1)))),
        change!(tables.add_chips(at!(add_chips(1, 1)))),
        change!(tables.leave_seat(at!(leave_seat(1)))),
        change!(tables.sit_out(at!(sit_out(1)))),
        change!(tables.sit_in(at!(sit_in(1)))),
        change!(tables.close_table(at!(close_table()))),
        change!(staff.pause_tournament(pause(id))),
        change!(staff.resume_tournament(resume(id))),
        change!(fairness.set_card_key(at!(set_card_key(1, &[])))),
        change!(fairness.pledge_cut(at!(pledge(1, 1)))),
        change!(wallets.collect_rake(at!(collect_rake()))),
    ]
}

/// Returns a call for every command that specifies a hand ID.
fn hand_commands(id: &str) -> Vec<Call> {
    let hand = pb::Hand { hand_id: id.to_owned(), seq: 1, ..pb::Hand::default() };
    vec![
        change!(dealer.act(act(&hand, 1, Action::Fold))),
        change!(dealer.settle(settle(id))),
        change!(fairness.cut(cut(1, &hand))),
        change!(dealer.void_hand(void(id, "x"))),
        change!(audits.open_deck(open_deck(id))),
    ]
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn invalid_or_unknown_table_and_hand_ids_are_rejected() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let of_table = |id: &str| table_commands(id).into_iter().chain([read!(tables.get_table(get_table(id)))]);
    let of_hand = |id: &str| {
        let reads = [
            read!(dealer.get_hand(get_hand(id, ""))),
            read!(fairness.get_card_proofs(card_proofs(id, ""))),
            read!(log.get_evidence(evidence(id, ""))),
            read!(audits.get_hand_records(pb::GetHandRecordsRequest { hand_id: id.to_owned(), ..Default::default() })),
        ];
        hand_commands(id).into_iter().chain(reads)
    };

    let upper = TABLE.to_uppercase();
    let nil = "00000000-0000-0000-0000-000000000000";
    for id in ["", "7", nil, &upper, "0198c0de-0000-7000-8000-0000000000a", "' or 1=1 --", "\u{0}"] {
        let new = change!(tables.create_table(create(id, settings(pb::RulesPreset::Club))));
        let mut rows: Vec<_> =
            of_table(id).chain([new]).map(|call| (call, invalid_field("table_id", "UUID"))).collect();
        rows.extend(of_hand(id).map(|call| (call, invalid_field("hand_id", "UUID"))));
        check_all(&mut server, rows).await;
    }

    let mut rows: Vec<_> = of_table(UNKNOWN_ID).map(|call| (call, refusal!("TABLE_NOT_FOUND", UNKNOWN_ID))).collect();
    rows.extend(of_hand(UNKNOWN_ID).map(|call| (call, refusal!("HAND_NOT_FOUND", UNKNOWN_ID))));
    check_all(&mut server, rows).await;
    server.stop().await;
}

/// Sends every command with every kind of invalid request ID.
#[tokio::test]
async fn invalid_request_ids_are_rejected() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let before = server.snapshot().await;
    let mut calls = table_commands(TABLE);
    calls.extend(hand_commands(UNKNOWN_ID));
    calls.push(change!(tables.create_table(create(UNKNOWN_ID, settings(pb::RulesPreset::Club)))));
    calls.push(change!(wallets.deposit(deposit(1, 1))));
    calls.push(change!(wallets.withdraw(withdraw(1, 1))));
    assert_eq!(calls.len(), 21, "the changing calls of the contract");

    for call in calls {
        for id in ["", &"x".repeat(65), "é", "a\tb"] {
            invalid_field("request_id", "1 to 64 printable ASCII characters")
                .check(call.name, call.send(&server, id).await);
        }
    }

    assert_eq!(server.snapshot().await, before);
    let tables = server.client.tables.list_tables(pb::ListTablesRequest::default()).await.expect("tables").into_inner();
    assert_eq!(tables.tables.len(), 1);

    // A request ID of exactly 64 characters is valid.
    let request = pb::DepositRequest { request_id: " ~".repeat(32), ..deposit(1, 1) };
    server.client.wallets.deposit(request).await.expect("a deposit");
    server.stop().await;
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn invalid_player_ids_are_rejected() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let hand = server.deal().await;

    let mut rows = Vec::new();
    for name in ["x".repeat(65), "é".to_owned(), "a b".to_owned(), "a\u{7}b".to_owned(), "\n".to_owned()] {
        macro_rules! of {
            ($field:ident: $request:expr) => {{
                let mut request = $request;
                request.$field = name.clone();
                request
            }};
        }
        let viewers = [
            change!(dealer.act(of!(as_player: act(&hand, 1, Action::Fold)))),
            read!(dealer.get_hand(get_hand(&hand.hand_id, &name))),
            read!(fairness.get_card_proofs(card_proofs(&hand.hand_id, &name))),
            read!(log.get_evidence(evidence(&hand.hand_id, &name))),
            read!(tables.get_table(of!(as_player: get_table(TABLE)))),
        ];
        let players = [
            change!(dealer.act(of!(player_id: act(&hand, 1, Action::Fold)))),
            change!(tables.take_seat(of!(player_id: take_seat(4, 1)))),
            change!(tables.add_chips(of!(player_id: add_chips(1, 1)))),
            change!(tables.leave_seat(of!(player_id: leave_seat(1)))),
            change!(tables.sit_out(of!(player_id: sit_out(1)))),
            change!(tables.sit_in(of!(player_id: sit_in(1)))),
            change!(fairness.set_card_key(of!(player_id: set_card_key(1, &[])))),
            change!(fairness.pledge_cut(of!(player_id: pledge(1, 1)))),
            change!(wallets.deposit(of!(player_id: deposit(1, 1)))),
            change!(wallets.withdraw(of!(player_id: withdraw(1, 1)))),
            read!(wallets.get_wallet(pb::GetWalletRequest { player_id: name.clone(), ..Default::default() })),
            read!(wallets.list_transfers(pb::ListTransfersRequest { player_id: name.clone(), ..Default::default() })),
            read!(tables.list_tables(pb::ListTablesRequest { player_id: name.clone(), ..Default::default() })),
        ];
        let expected = "1 to 64 printable ASCII characters without spaces";
        rows.extend(viewers.map(|call| (call, invalid_field("as_player", expected))));
        rows.extend(players.map(|call| (call, invalid_field("player_id", expected))));
    }

    let nobody = || pb::GetWalletRequest::default();
    rows.push((read!(wallets.get_wallet(nobody())), invalid_field("player_id", "1 to 64")));
    let house = pb::TakeSeatRequest { player_id: "house".to_owned(), ..take_seat(4, 1) };
    rows.push((change!(tables.take_seat(house)), invalid_field("player_id", "the wallet of the house")));

    check_all(&mut server, rows).await;
    server.stop().await;
}

#[tokio::test]
async fn invalid_list_filters_and_paging_fields_are_rejected() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let of = |player_id: &str, table_id: &str| {
        let player_id = player_id.to_owned();
        let table_id = table_id.to_owned();
        pb::ListTransfersRequest { player_id, table_id, ..Default::default() }
    };

    let mut rows = vec![
        (read!(wallets.list_transfers(of("", ""))), invalid_field("player_id", "a player ID, unless table_id is set")),
        (read!(wallets.list_transfers(of("", "x"))), invalid_field("table_id", "UUID")),
    ];

    let tokens = ["x", "t", "zz", &"t0".repeat(20), &format!("t{}", "0g".repeat(24)), &format!("x{}", "é".repeat(8))];
    // Each list has its own page token format, and must reject the other list's tokens.
    let of_transfers = format!("x{}", "0".repeat(16));
    let of_tables = format!("t{}", "0".repeat(48));
    for token in tokens.into_iter().chain([of_tables.as_str()]) {
        let list = pb::ListTransfersRequest { page_token: token_at(token, &of("x", "")), ..of("x", "") };
        rows.push((read!(wallets.list_transfers(list)), invalid_field("page_token", "next_page_token")));
    }
    for token in tokens.into_iter().chain([of_transfers.as_str()]) {
        let page_token = token_at(token, &pb::ListTablesRequest::default());
        let list = pb::ListTablesRequest { page_token, ..Default::default() };
        rows.push((read!(tables.list_tables(list)), invalid_field("page_token", "next_page_token")));
    }

    for page_size in [-1, i32::MIN, 1001] {
        let list = pb::ListTransfersRequest { page_size, ..of("x", "") };
        rows.push((read!(wallets.list_transfers(list)), invalid_field("page_size", "from 1 to 1000")));
        let list = pb::ListTablesRequest { page_size, ..Default::default() };
        rows.push((read!(tables.list_tables(list)), invalid_field("page_size", "from 1 to 1000")));
    }

    let invalid_time = Some(prost_types::Timestamp { seconds: 0, nanos: -1 });
    let list = pb::ListTransfersRequest { start_time: invalid_time, ..of("x", "") };
    rows.push((read!(wallets.list_transfers(list)), invalid_field("start_time", "a valid timestamp")));
    let list = pb::ListTablesRequest { min_small_bet: -1, ..Default::default() };
    rows.push((read!(tables.list_tables(list)), invalid_field("min_small_bet", "not -1")));

    check_all(&mut server, rows).await;

    // Valid filters are accepted even if nothing matches. The table's transfers are its three buy-ins.
    for (list, count) in
        [(of("nobody", ""), 0), (of("", UNKNOWN_ID), 0), (of("", TABLE), 3), (of("player-1", TABLE), 1)]
    {
        let page = server.client.wallets.list_transfers(list).await.expect("a page").into_inner();
        assert_eq!((page.transfers.len(), page.next_page_token), (count, String::new()));
    }
    server.stop().await;
}
