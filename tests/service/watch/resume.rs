//! Tests that a watcher who resumes from any earlier update receives exactly the events that followed it.

use std::assert_matches;
use std::sync::Arc;

use razz_dealer::internal::dealer::{DealerError, TableUpdate};
use razz_dealer::internal::engine::{TableCommand, Viewer};
use support::test_dealer::{TestDb, TestDealer, player, sealing_key, settings, viewer};
use support::test_server::seeded_decks;
use support::wait::WithTimeout;

use super::{drain_updates, event_texts, seated_dealer};

support::on_both_stores! { resuming_from_any_update_delivers_exactly_the_remaining_events }

fn update_texts(updates: &[Arc<TableUpdate>]) -> Vec<String> {
    updates.iter().flat_map(|update| event_texts(&update.events)).collect()
}

async fn resuming_from_any_update_delivers_exactly_the_remaining_events(db: &TestDb) {
    // The bots play by their cards, so only seeded decks give a known number of updates.
    let dealer = TestDealer::with_store(db.store().await, sealing_key(1), seeded_decks(1));
    dealer.set_up_table(settings(), 4).await;
    let mut dealer = dealer.with_live_updates();
    let mut watch = dealer.watch(&viewer(2), None).await;
    for round in 0..4 {
        let hand = dealer.deal().await;
        // Change the table during the hand, so that table events are interleaved with the hand's events.
        let sitting_out = round % 2 == 0;
        let toggle = TableCommand::SetSittingOut { player: player(4), sitting_out };
        dealer.change(toggle).await.expect("sits out or in");
        let finished = dealer.play_out(hand).await;
        let settle = razz_dealer::internal::dealer::TableRequest::Settle { hand: finished.view.number };
        dealer.play(settle).await.expect("settled");
    }
    let updates = drain_updates(&dealer, &mut watch).await;
    // The four hands must give enough places to resume from.
    assert!(updates.len() > 40, "{} updates", updates.len());

    for (index, update) in updates.iter().enumerate() {
        let mut resumed = dealer.watch(&viewer(2), Some(update.place)).await;
        let table_tip = dealer.dealer.table(support::test_dealer::TABLE, &Viewer::Public).await.expect("the table").tip;

        let mut missed = Vec::new();
        let wait = async {
            loop {
                let next = resumed.next().await.expect("an update");
                let place = next.place;
                missed.push(next);
                if place == updates.last().expect("many").place {
                    break;
                }
            }
        };
        wait.with_timeout("the last update").await;

        assert_eq!(missed.last().expect("an update").table.tip, table_tip);
        let mut missed = update_texts(&missed);
        let mut expected = update_texts(&updates[index + 1..]);
        // Concurrent table and hand events may arrive in a different order, so sort both lists before comparing them.
        missed.sort();
        expected.sort();
        assert_eq!(missed, expected, "after update {index}");
    }
    dealer.close().await;
}

/// A table buffers 256 updates for a slow watcher, so 300 changes overflow the buffer.
#[tokio::test(flavor = "multi_thread")]
async fn slow_watcher_gets_error_and_resumes_without_gaps() {
    const STEPS: usize = 300;
    let dealer = seated_dealer(&TestDb::sqlite(), 3).await;
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    let mut place = watch.next().with_timeout("an update").await.expect("the table").place;

    for step in 0..STEPS {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: step.is_multiple_of(2) };
        dealer.change(toggle).await.expect("sits out or in");
    }
    let refused = async {
        loop {
            match watch.next().await {
                Ok(update) => place = update.place,
                Err(error) => break error,
            }
        }
    };
    let refused = refused.with_timeout("a refusal").await;
    assert_matches!(refused, DealerError::TooSlow, "{refused}");

    let mut resumed = dealer.watch(&Viewer::Public, Some(place)).await;
    let missed = drain_updates(&dealer, &mut resumed).await;
    assert_eq!(update_texts(&missed).len(), STEPS);
    dealer.close().await;
}

/// A watcher gets no gaps and no duplicates, whichever dealer executes the commands and whichever serves the stream.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn watcher_receives_events_from_another_dealer() {
    let db = TestDb::postgres().await;
    let mut playing = TestDealer::with_table(&db, settings(), 3).await;
    let watching = TestDealer::open(&db, sealing_key(1)).await.with_live_updates();
    let mut watch = watching.watch(&viewer(1), None).await;
    watch.next().with_timeout("an update").await.expect("the table");

    let mut ids = Vec::new();
    for _ in 0..5 {
        ids.push(playing.play_hand().await.id);
    }

    let mut updates = Vec::new();
    let end = playing.table().await;
    let wait = async {
        loop {
            let update = watch.next().await.expect("an update");
            // The table state in an update can be ahead of the update's events, so check `place` instead.
            let is_last =
                update.place.table == end.tip && Some(update.place.hand_tip) == end.hand.as_ref().map(|hand| hand.tip);
            updates.push(update);
            if is_last {
                break;
            }
        }
    };
    wait.with_timeout("the last update").await;

    let mut expected = Vec::new();
    for id in ids {
        let history = playing.dealer.hand_history(id, &viewer(1)).await.expect("a history");
        expected.extend(event_texts(&history.events));
    }
    let in_hands: Vec<String> = updates
        .iter()
        .flat_map(|update| {
            let of_hand: Vec<_> = update.events.iter().filter(|event| event.what.is_in_hand()).cloned().collect();
            event_texts(&of_hand)
        })
        .collect();
    assert_eq!(in_hands, expected);
    watching.close().await;
    playing.close().await;
}
