//! Tests, for every role, each output that can show who requested an action.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::internal::identity::Role::{self, Auditor, Cashier, Operator, Player};
use razz_dealer::pb;
use support::errors::reason;
use support::requests::{self as ask, TABLE, player};
use support::wait::WithTimeout;
use tonic::Status;

use super::{
    AuthServer, assert_prints, cash_settings, deal, deal_and_bring_in, run_as, seat_two_players, staff_client,
};

/// Folds for a player, increases the rake, withdraws chips and voids a hand, all as the caller `name`. Returns the IDs
/// of the folded hand and the voided hand.
async fn make_staff_changes(server: &AuthServer, name: &str) -> [String; 2] {
    let mut desk = staff_client(server, name).await;
    let (hand, seat) = deal_and_bring_in(server).await;
    desk.dealer.act(ask::act(&hand, seat, Action::Fold)).await.expect("a fold");
    let rake = Some(pb::Rake { amount: 3, step: 10, ..Default::default() });
    desk.tables
        .update_table(ask::update(pb::TableSettings { rake, ..cash_settings() }, &["rake"]))
        .await
        .expect("a rake");
    desk.wallets.withdraw(ask::withdraw(1, 400)).await.expect("a withdrawal");
    let voided = deal(server, 2).await.hand_id;
    desk.dealer.void_hand(ask::void(&voided, "a misdeal")).await.expect("a void");
    [hand.hand_id, voided]
}

async fn read_feed(server: &AuthServer, client: &mut Client) -> Result<String, Status> {
    server.dealer.log().catch_up().await.expect("hashed");
    let mut stream = client.log.watch_log(pb::WatchLogRequest::default()).await?.into_inner();
    let mut entries = Vec::new();
    while (entries.len() as u64) < server.dealer.log().status().size {
        entries.extend(stream.message().with_timeout("entries").await?.expect("a message").entries);
    }
    Ok(format!("{entries:?}"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn only_auditors_and_operators_see_who_made_each_request() {
    let server = AuthServer::start().await;
    seat_two_players(&server, cash_settings()).await;
    let mut owner = staff_client(&server, "inspector").await;
    let watch = pb::WatchTableRequest { table_id: TABLE.into(), ..Default::default() };
    let mut stream = owner.watch.watch_table(watch).await.expect("a stream").into_inner();
    let [folded, voided] = make_staff_changes(&server, "desk").await;
    for quiet in [true, false] {
        owner.audits.open_deck(pb::OpenDeckRequest { quiet, ..ask::open_deck(&folded) }).await.expect("a deck");
    }

    for (role, role_name) in Role::every() {
        let sees_callers = matches!(role, Auditor | Operator);
        let mut client = server.client(&[role], &player(1)).await;
        let cli = |line: &str| {
            Some(run_as(&server, role, line)).filter(|output| output.code == Some(0)).map(|output| output.out)
        };
        let api =
            |text: Result<String, Status>| text.inspect_err(|status| assert_eq!(reason(status), "NOT_ALLOWED")).ok();
        let hands = client.histories.list_hands(pb::ListHandsRequest::default()).await.map(|page| format!("{page:?}"));

        // Each case has an output, whether the role may request it, how often it mentions the caller "desk", and how
        // often it mentions the caller who opened the deck.
        for (text, is_allowed, acts, openings) in [
            (cli(&format!("show {folded}")), role != Cashier, 1, 0),
            (cli(&format!("show {voided}")), role != Cashier, 1, 0),
            (cli("export --format json --out -"), role != Cashier, 2, 0),
            (cli("transfers --player player-1"), true, 1, 0),
            (cli(&format!("table-history {TABLE}")), sees_callers, 1, 2),
            (api(hands), role != Cashier, 1, 0),
            (api(read_feed(&server, &mut client).await), !matches!(role, Cashier | Player), 3, 2),
        ] {
            assert_eq!(text.is_some(), is_allowed, "{role_name}: {text:?}");
            let text = text.unwrap_or_default();
            let count = |part: &str| text.matches(part).count();
            assert_eq!(count("desk"), if sees_callers { acts } else { 0 }, "{role_name}: {text}");
            assert_eq!(count("inspector"), if role == Auditor { openings } else { 0 }, "{role_name}: {text}");
            assert!(sees_callers || ["lobby", "[by", "Actor", "ACTOR"].map(count) == [0; 4], "{role_name}: {text}");
            // Only auditors learn of the quiet opening.
            assert!(role == Auditor || count("deck_opened") + count("DeckOpened") <= 1, "{role_name}: {text}");
        }
    }
    assert_prints(&server, &format!("table-history {TABLE}"), &["desk", "rake.amount from 0 to 3"]);

    // A caller may forward these responses to players, so they contain no actors even if the caller is also an auditor.
    let request = pb::GetHandHistoryRequest { hand_id: folded, as_player: player(1) };
    let mut events = owner.histories.get_hand_history(request).await.expect("a history").into_inner().events;
    while !events.iter().any(|event| event.r#type() == pb::GameEventType::DeckOpened) {
        events.extend(stream.message().with_timeout("events").await.expect("no error").expect("a message").events);
    }
    assert!(events.iter().all(|event| event.actor.is_none()));

    let request = pb::ExportHandsRequest {
        format: pb::ExportFormat::JsonLines.into(),
        as_player: player(1),
        ..Default::default()
    };
    let part = owner.histories.export_hands(request).await.expect("an export").into_inner().message().await;
    assert!(part.expect("no error").is_some_and(|part| part.hand_count == 2 && !part.text.contains("ACTOR")));

    drop(stream);
    server.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn caller_name_is_escaped_in_terminal_csv_and_json() {
    let server = AuthServer::start().await;
    seat_two_players(&server, cash_settings()).await;
    // The name has a spreadsheet formula, closing punctuation, a right-to-left override and a line separator.
    let [folded, _] = make_staff_changes(&server, "=1;@a\"]\u{202e}\u{2028}").await;

    let in_terminal = r#"caller "=1;@a""]\u{202e}\u{2028}""#;
    assert_prints(&server, &format!("show {folded}"), &[in_terminal]);
    for list in ["transfers --player player-1", &*format!("table-history {TABLE}")] {
        assert_prints(&server, list, &[in_terminal]);
        assert_prints(&server, &format!("{list} --csv"), &[r#",caller,"'=1;'@a""]\u{202e}\u{2028}","caller ""=1;'@a"#]);
        assert_prints(&server, &format!("{list} --json"), &[r#""actor_name":"=1;@a\"]\u202e\u2028""#]);
    }
    server.close().await;
}
