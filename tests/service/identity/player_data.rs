//! Tests that players see only their own data, even without a filter, and that only auditors can open decks.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::command::run;
use support::errors::describe_error;
use support::errors::reason;
use support::requests::{UNKNOWN_ID, evidence};
use support::wait::WithTimeout;

use super::auth_server::{AuthServer, TABLE, issue_token, signing_key};
use crate::log::evidence::{get_evidence_when_logged, open_deck_options};
use crate::reports::compare::wait_for_reports;

/// Plays a hand between ann and bob to the end, because only finished hands are exported. Returns the hand's ID.
async fn play_hand(server: &AuthServer) -> String {
    let mut hand = server.deal().await;
    let mut lobby = server.client(&[Role::Platform], "lobby").await;
    while let Some(turn) = hand.turn {
        let act = pb::ActRequest {
            hand_id: hand.hand_id,
            player_id: turn.player_id,
            action: turn.legal_actions[0].action,
            expected_seq: hand.seq,
            request_id: format!("act-{}", hand.seq),
            as_player: String::new(),
        };
        hand = lobby.dealer.act(act).await.expect("a legal action").into_inner().hand.expect("a hand");
    }
    hand.hand_id
}

/// Returns the number of listed hands and the number of exported hands that match `filter`.
async fn count_hands(client: &mut Client, filter: Option<pb::HandFilter>) -> (usize, i32) {
    let list = pb::ListHandsRequest { filter: filter.clone(), ..pb::ListHandsRequest::default() };
    let hands = client.histories.list_hands(list).await.expect("a list").into_inner().hands;
    let format = pb::ExportFormat::Csv.into();
    let export = pb::ExportHandsRequest { format, filter, ..pb::ExportHandsRequest::default() };
    let mut parts = client.histories.export_hands(export).await.expect("an export").into_inner();
    let mut exported = 0;
    while let Some(part) = parts.message().with_timeout("a message").await.expect("a part") {
        exported += part.hand_count;
    }
    (hands.len(), exported)
}

#[tokio::test]
async fn player_sees_only_own_hands() {
    let server = AuthServer::start().await;
    let get = pb::GetHandHistoryRequest { hand_id: play_hand(&server).await, as_player: String::new() };
    let mut ann = server.client(&[Role::Player], "ann").await;
    let mut cat = server.client(&[Role::Player], "cat").await;

    let history = ann.histories.get_hand_history(get.clone()).await.expect("her own hand").into_inner();
    assert_eq!(history.hand.expect("a hand").hand_id, get.hand_id);
    let refused = cat.histories.get_hand_history(get).await.expect_err("cat was not dealt in");
    assert_eq!(reason(&refused), "NOT_ALLOWED", "{refused}");

    for filter in [None, Some(pb::HandFilter { table_id: TABLE.to_owned(), ..pb::HandFilter::default() })] {
        assert_eq!(count_hands(&mut ann, filter.clone()).await, (1, 1), "{filter:?}");
        assert_eq!(count_hands(&mut cat, filter.clone()).await, (0, 0), "{filter:?}");
    }
    server.stop().await;
}

#[tokio::test]
async fn player_sees_only_own_transfers() {
    let server = AuthServer::start().await;
    server.deal().await;

    // Ann and bob each have a deposit and a buy-in.
    for (player, table, count) in [("ann", "", 2), ("ann", TABLE, 1), ("cat", "", 0), ("cat", TABLE, 0)] {
        let mut client = server.client(&[Role::Player], player).await;
        let list = pb::ListTransfersRequest { table_id: table.to_owned(), ..pb::ListTransfersRequest::default() };
        let transfers = client.wallets.list_transfers(list).await.expect("a list").into_inner().transfers;
        let owners: Vec<String> = transfers.into_iter().map(|transfer| transfer.player_id).collect();
        assert_eq!(owners, vec![player; count], "{player} at {table:?}");
    }
    server.stop().await;
}

#[tokio::test]
async fn player_sees_only_own_wallets() {
    let server = AuthServer::start().await;
    server.deal().await;

    for (player, all_currencies, count) in [("ann", false, 1), ("ann", true, 1), ("cat", true, 0)] {
        let mut client = server.client(&[Role::Player], player).await;
        let list = pb::ListWalletsRequest { all_currencies, ..pb::ListWalletsRequest::default() };
        let wallets = client.wallets.list_wallets(list).await.expect("a list").into_inner().wallets;
        let owners: Vec<String> = wallets.into_iter().map(|wallet| wallet.player_id).collect();
        assert_eq!(owners, vec![player; count]);
    }
    server.stop().await;
}

#[tokio::test]
async fn player_sees_only_own_sessions() {
    let server = AuthServer::start().await;
    server.deal().await;
    wait_for_reports(&mut server.client(&[Role::Operator], "office").await).await;

    for (player, count) in [("ann", 1), ("cat", 0)] {
        let mut client = server.client(&[Role::Player], player).await;
        let list = client.reports.list_sessions(pb::ListSessionsRequest::default()).await.expect("a list");
        let owners: Vec<String> = list.into_inner().sessions.into_iter().map(|session| session.player_id).collect();
        assert_eq!(owners, vec![player; count]);
    }
    server.stop().await;
}

#[tokio::test]
async fn only_auditors_and_operators_see_or_filter_by_the_caller_of_a_payment() {
    let server = AuthServer::start().await;
    let deposit = support::requests::deposit(1, 5);
    server.client(&[Role::Cashier], "bank").await.wallets.deposit(deposit).await.expect("a deposit");

    for role in [Role::Auditor, Role::Operator, Role::Platform, Role::Cashier, Role::TableManager, Role::Reader] {
        let mut wallets = server.client(&[role], "office").await.wallets;
        let all = wallets.list_payments(pb::ListPaymentsRequest::default()).await.expect("a list").into_inner();
        let by_bank = pb::ListPaymentsRequest { caller_name: "bank".into(), ..Default::default() };
        let refusal = wallets.list_payments(by_bank).await.err().map(|status| describe_error(&status));

        let may_see = matches!(role, Role::Auditor | Role::Operator);
        assert_eq!(all.payments[0].actor.is_some(), may_see, "{role:?}");
        let denied = "PermissionDenied NOT_ALLOWED cause=ROLE_MISSING neededRoles=auditor,operator";
        assert_eq!(refusal.as_deref(), (!may_see).then_some(denied), "{role:?}");
    }
    server.stop().await;
}

#[tokio::test]
async fn player_gets_evidence_only_for_own_hands() {
    let server = AuthServer::start().await;
    let hand = play_hand(&server).await;
    let mut ann = server.client(&[Role::Player], "ann").await;
    let own = get_evidence_when_logged(&mut ann, &evidence(&hand, "")).await.expect("her own hand").evidence;
    assert_eq!(serde_json::from_str::<serde_json::Value>(&own).expect("JSON")["player_id"], "ann");

    let mut lobby = server.client(&[Role::Platform], "lobby").await;
    let open = lobby.dealer.deal(support::requests::deal(2)).await.expect("a deal").into_inner().hand.expect("a hand");
    let mut cat = server.client(&[Role::Player], "cat").await;
    for hand in [&hand, &open.hand_id, UNKNOWN_ID] {
        let refused = cat.log.get_evidence(evidence(hand, "")).await.expect_err("cat was not dealt in");
        let expected = ("NOT_ALLOWED", "you may only request hands that you were dealt into");
        assert_eq!((reason(&refused).as_str(), refused.message()), expected);
    }
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn opening_deck_requires_auditor_and_records_their_name() {
    let server = AuthServer::start().await;
    let hand = play_hand(&server).await;
    let with_deck = pb::GetEvidenceRequest { open_deck: Some(open_deck_options()), ..evidence(&hand, "") };

    for (role, _) in Role::every() {
        let response = get_evidence_when_logged(&mut server.client(&[role], "ann").await, &with_deck).await;
        let expected = (role != Role::Auditor).then_some("NOT_ALLOWED");
        assert_eq!(response.err().map(|status| reason(&status)).as_deref(), expected, "{role:?}");
    }

    // A second auditor opens the deck with the CLI.
    let file = server.key_set_path().with_file_name("ida.token").display().to_string();
    std::fs::write(&file, issue_token(&signing_key(1), &[Role::Auditor], "ida", 3600)).expect("written");
    let access = ["--connect", &server.address().to_string(), "--token-file", &file];
    let command = |args: &[&str]| tokio::task::block_in_place(|| run(&[args, &access].concat()));
    let shown = command(&["show", &hand, "--open", "--reason", "complaint 17"]);
    assert_eq!(shown.code, Some(0), "{}", shown.err);

    let listed = command(&["openings", "--hand", &hand]).out;
    let names: Vec<&str> = listed.lines().filter_map(|line| Some(line.split_once(" opened by ")?.1)).collect();
    assert_eq!(names, [r#""ida" (caller "ida"): "complaint 17""#, r#""board" (caller "ann"): "a complaint""#]);
    server.stop().await;
}
