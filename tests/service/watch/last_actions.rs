//! Tests `HandPlayer.last_action`, which tells a client without the hand's events what each player did in this round.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use razz_dealer::internal::engine::Action;
use razz_dealer::pb::{self, ActionType, RulesPreset};
use support::faults::{Fault, FaultyStore};
use support::requests::{TABLE, act, get_table, open_deck, player, settings, void};
use support::test_dealer::TestDb;
use support::test_server::{TestServer, seat};
use support::wait::WithTimeout;

const PUBLIC: &str = "";
const SPECTATOR: &str = "spectator";
const NOBODY: [Option<ActionType>; 3] = [None; 3];

fn last_actions(hand: &pb::Hand) -> Vec<Option<ActionType>> {
    hand.players.iter().map(|player| player.last_action.map(|_| player.last_action())).collect()
}

fn seat_to_act(hand: &pb::Hand) -> i32 {
    hand.turn.as_ref().expect("a turn").seat
}

async fn play(server: &mut TestServer, actions: &[Action]) -> pb::Hand {
    let mut hand = server.latest_hand().await;
    for action in actions {
        hand = server.act(act(&hand, seat_to_act(&hand), *action)).await;
    }
    hand
}

/// Asserts the last actions in `GetHand`, `GetTable`, and the first messages of `WatchHand` and `WatchTable`.
async fn assert_viewer_sees(server: &mut TestServer, viewer: &str, expected: &[Option<ActionType>]) {
    let hand_id = server.latest_hand().await.hand_id;
    assert_eq!(last_actions(&server.hand(&hand_id, viewer).await), expected, "GetHand as {viewer:?}");

    let request = pb::GetTableRequest { as_player: viewer.to_owned(), ..get_table(TABLE) };
    let table = server.client.tables.get_table(request).await.expect("a table").into_inner().table.expect("a table");
    assert_eq!(last_actions(&table.hand.expect("a hand")), expected, "GetTable as {viewer:?}");

    let request = pb::WatchHandRequest { hand_id, as_player: viewer.to_owned(), ..Default::default() };
    let mut stream = server.client.watch.watch_hand(request).await.expect("a stream").into_inner();
    let first = stream.message().with_timeout("a message").await.expect("no error").expect("a message");
    assert_eq!(last_actions(&first.hand.expect("a hand")), expected, "WatchHand as {viewer:?}");

    let request =
        pb::WatchTableRequest { table_id: TABLE.to_owned(), as_player: viewer.to_owned(), ..Default::default() };
    let mut stream = server.client.watch.watch_table(request).await.expect("a stream").into_inner();
    let first = stream.message().with_timeout("a message").await.expect("no error").expect("a message");
    assert_eq!(
        last_actions(&first.table.expect("a table").hand.expect("a hand")),
        expected,
        "WatchTable as {viewer:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn last_action_is_reported_until_its_round_ends() {
    let mut server = TestServer::with_table(RulesPreset::FullTilt, true).await;
    let mut hand = server.deal().await;
    // Each step is an action, and the last action that its player then has. `None` marks the end of a round.
    let steps = [
        (Action::BringIn, Some(ActionType::BringIn)),
        (Action::Call, Some(ActionType::Call)),
        (Action::Complete, Some(ActionType::Complete)),
        (Action::Fold, Some(ActionType::Fold)),
        (Action::Call, None),
        (Action::Check, Some(ActionType::Check)),
        (Action::Bet, Some(ActionType::Bet)),
        (Action::Raise, Some(ActionType::Raise)),
        (Action::Fold, None),
    ];

    for (action, expected) in steps {
        let actor = seat_to_act(&hand);
        hand = play(&mut server, &[action]).await;

        match expected {
            Some(expected) => assert_eq!(seat(&hand, actor).last_action(), expected),
            None => assert_eq!(last_actions(&hand), NOBODY, "after {action:?}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_viewer_sees_a_check_after_the_hand_is_reloaded() {
    let db = TestDb::sqlite();
    let mut server = TestServer::with_system_clock(db.store().await).await;
    server.seat_three(RulesPreset::FullTilt, true).await;
    server.deal().await;
    let expected =
        last_actions(&play(&mut server, &[Action::BringIn, Action::Call, Action::Call, Action::Check]).await);

    let mut restarted = TestServer::with_system_clock(server.stop_server().await).await;

    assert!(expected.contains(&Some(ActionType::Check)));
    for viewer in [PUBLIC, SPECTATOR, &player(1), &player(2), &player(3)] {
        assert_viewer_sees(&mut restarted, viewer, &expected).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn spectator_sees_last_action_only_after_the_delay() {
    const DELAY_SECONDS: i64 = 600;
    let db = TestDb::sqlite();
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    let pass_delay = || store.clock_offset.fetch_add(DELAY_SECONDS * 1_000_000, Ordering::Relaxed);
    let mut server = TestServer::with_system_clock(store.clone()).await;
    server.seat_three(RulesPreset::FullTilt, true).await;
    let spectator_delay = Some(prost_types::Duration { seconds: DELAY_SECONDS, nanos: 0 });
    let delayed = pb::TableSettings { spectator_delay, ..settings(RulesPreset::FullTilt) };
    server.update_table(delayed, &["spectator_delay"]).await;
    server.deal().await;
    pass_delay();

    let live = last_actions(&play(&mut server, &[Action::BringIn]).await);

    assert!(live.contains(&Some(ActionType::BringIn)));
    assert_viewer_sees(&mut server, &player(1), &live).await;
    assert_viewer_sees(&mut server, SPECTATOR, &NOBODY).await;

    pass_delay();
    assert_viewer_sees(&mut server, SPECTATOR, &live).await;
}

/// An export must be able to finish a line that an older release began, so the JSON of an ended hand must not change.
#[tokio::test(flavor = "multi_thread")]
async fn hand_that_was_voided_during_a_round_has_no_last_actions() {
    let mut server = TestServer::with_table(RulesPreset::FullTilt, true).await;
    server.deal().await;
    let hand = play(&mut server, &[Action::BringIn]).await;

    server.client.dealer.void_hand(void(&hand.hand_id, "a misdeal")).await.expect("voided");

    assert_viewer_sees(&mut server, PUBLIC, &NOBODY).await;
    let audited = server.client.audits.open_deck(open_deck(&hand.hand_id)).await.expect("a deck").into_inner();
    assert_eq!(last_actions(&audited.hand.expect("a hand")), NOBODY);
}
