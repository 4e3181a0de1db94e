//! Tests the live updates of tables and hands. Every event must arrive once and in order, whichever dealer executes the
//! command or serves the stream, and no card may be shown too early (promises 3 and 5 in `docs/guarantees.md`).
//! `tests/simulation/watch.rs` checks the latency of updates on a paused clock.

mod blocked_commands;
mod failing_tasks;
mod last_actions;
mod long_delay;
mod notifications;
mod restart;
mod resume;
mod soak;
mod spectator_prefix;
mod spectators;
mod streams;

use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::dealer::{DealerError, TableCursor, TableUpdate, TableWatch};
use razz_dealer::internal::engine::{Seat, TableCommand, Viewer};
use razz_dealer::internal::history::{GameEvent, KnownCards};
use razz_dealer::internal::ledger::TableId;
use support::test_dealer::{TestDb, TestDealer, player, settings, viewer};
use support::wait::WithTimeout;

support::on_both_stores! {
    table_stream_matches_hand_history,
    watcher_sees_only_their_own_down_cards,
    hand_stream_delivers_events_until_hand_ends,
    stream_of_finished_hand_sends_one_update_and_ends,
    resuming_watch_from_unknown_position_is_rejected,
}

/// How long a test waits to confirm that no further update arrives.
const QUIET_PERIOD: Duration = Duration::from_millis(300);

/// Creates a test dealer with seated players, and starts its task that sends updates to watchers.
async fn seated_dealer(db: &TestDb, players: u8) -> TestDealer {
    TestDealer::with_table(db, settings(), players).await.with_live_updates()
}

/// Receives updates until the stream reaches the table's current state, and then until none arrives for `QUIET_PERIOD`.
async fn drain_updates(dealer: &TestDealer, watch: &mut TableWatch) -> Vec<Arc<TableUpdate>> {
    let now = dealer.table().await;
    let is_last = |update: &Arc<TableUpdate>| {
        update.place.table == now.tip
            && now
                .hand
                .as_ref()
                .is_none_or(|hand| (Some(hand.id), hand.tip) == (update.place.hand, update.place.hand_tip))
    };

    let mut received = Vec::new();
    let catch_up = async {
        while !received.last().is_some_and(is_last) {
            received.push(watch.next().await.expect("an update"));
        }
    };
    catch_up.with_timeout("the present state of the table").await;

    while let Ok(update) = tokio::time::timeout(QUIET_PERIOD, watch.next()).await {
        received.push(update.expect("an update"));
    }
    received
}

/// Returns the text of each event without down cards, so that live events can be compared with a later history, which
/// reveals more cards.
fn event_texts(events: &[GameEvent]) -> Vec<String> {
    events.iter().map(|event| event.text(&KnownCards::default())).collect()
}

/// The events that a watcher receives live match the hand history that is later read from the store.
async fn table_stream_matches_hand_history(db: &TestDb) {
    let mut dealer = seated_dealer(db, 3).await;
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    let first = watch.next().with_timeout("an update").await.expect("the table");
    assert!(first.events.is_empty() && first.table.hand.is_none());

    let hand = dealer.play_hand().await;
    dealer.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    let updates = drain_updates(&dealer, &mut watch).await;

    let mut received = Vec::new();
    let mut seqs = Vec::new();
    for update in &updates {
        received.extend(event_texts(&update.events));
        if let Some(hand) = &update.table.hand
            && !update.events.is_empty()
        {
            seqs.push(hand.tip.seq.0);
        }
    }

    let history = dealer.dealer.hand_history(hand.id, &Viewer::Public).await.expect("a history");
    let of_hand: Vec<String> = event_texts(&history.events);
    assert_eq!(received[..of_hand.len()], of_hand);
    assert!(received.last().expect("an event").contains("sits out"), "{received:?}");
    assert!(seqs.is_sorted(), "a table never goes back: {seqs:?}");
    dealer.close().await;
}

async fn watcher_sees_only_their_own_down_cards(db: &TestDb) {
    const DOWN_CARDS: usize = 2;
    let dealer = seated_dealer(db, 2).await;
    let mut watches = Vec::new();
    for viewer in [Viewer::Public, viewer(1), viewer(2)] {
        watches.push(dealer.watch(&viewer, None).await);
    }

    dealer.deal().await;

    // A watcher's index is their seat. The public has index 0, which is no seat.
    for (index, watch) in watches.iter_mut().enumerate() {
        let dealt = drain_updates(&dealer, watch).await.pop().expect("the deal");
        for event in &dealt.events {
            let Some((event_seat, _)) = &event.about else { continue };
            let hidden = event.cards(&dealt.known).iter().filter(|card| card.is_none()).count();
            let own = Seat::new(u8::try_from(index).expect("few")) == Some(*event_seat);
            let expected = if own || event.cards(&dealt.known).is_empty() { 0 } else { DOWN_CARDS };
            assert_eq!(hidden, expected, "watcher {index}: {}", event.text(&dealt.known));
        }
    }
    dealer.close().await;
}

async fn hand_stream_delivers_events_until_hand_ends(db: &TestDb) {
    let mut dealer = seated_dealer(db, 3).await;
    let hand = dealer.deal().await;
    let mut watch = dealer.dealer.watch_hand(hand.id, &viewer(1), None).await.expect("a stream");
    let first = watch.next().with_timeout("an update").await.expect("an update").expect("the hand");
    assert_eq!((first.events.len(), first.hand.tip), (0, hand.tip));

    let finished = dealer.play_out(hand.clone()).await;
    dealer
        .play(razz_dealer::internal::dealer::TableRequest::Settle { hand: finished.view.number })
        .await
        .expect("settled");
    dealer.deal().await;

    let mut received = Vec::new();
    let wait = async {
        while let Some(update) = watch.next().await.expect("an update") {
            assert_eq!(update.hand.id, hand.id);
            received.extend(event_texts(&update.events));
        }
    };
    wait.with_timeout("the end of the hand").await;

    let history = dealer.dealer.hand_history(hand.id, &viewer(1)).await.expect("a history");
    let all = event_texts(&history.events);
    // Even the shortest hand has more events than its bring-in and two folds.
    assert!(all.ends_with(&received) && received.len() > 3, "{received:?} is not the end of {all:?}");
    dealer.close().await;
}

async fn stream_of_finished_hand_sends_one_update_and_ends(db: &TestDb) {
    let mut dealer = seated_dealer(db, 2).await;
    let past = dealer.play_hand().await;
    dealer.play_hand().await;

    let mut watch = dealer.dealer.watch_hand(past.id, &Viewer::Public, None).await.expect("a stream");
    let only = watch.next().with_timeout("an update").await.expect("an update").expect("the hand");

    assert_eq!((only.hand.id, only.hand.tip), (past.id, past.tip));
    assert!(watch.next().with_timeout("an update").await.expect("the end").is_none());
    dealer.close().await;
}

/// After a failover, the store may have lost records that a watcher has already seen. Resuming must then fail, so that
/// the watcher notices the loss.
async fn resuming_watch_from_unknown_position_is_rejected(db: &TestDb) {
    let dealer = seated_dealer(db, 2).await;
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    let place = watch.next().with_timeout("an update").await.expect("the table").place;
    dealer.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");

    let mut forked = place;
    forked.table.hash.0[0] ^= 1;
    let mut ahead = place;
    ahead.table.seq.0 += 5;

    for wrong in [forked, ahead] {
        let mut watch = dealer.watch(&Viewer::Public, Some(wrong)).await;
        let refused = watch.next().with_timeout("an update").await.expect_err("a place that never was");
        assert_matches!(refused, DealerError::PlaceUnknown, "{refused}");
    }

    let unknown_table =
        dealer.dealer.watch_table(TableId([9; 16]), &Viewer::Public, Some(TableCursor::default())).await;
    assert_matches!(unknown_table.err(), Some(DealerError::TableUnknown(_)));
    dealer.close().await;
}
