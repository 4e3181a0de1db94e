//! Tests that a watcher who resumes from any earlier update receives exactly the events that followed it.

use std::sync::Arc;

use razz_dealer::dealer::{DealerError, TableUpdate};
use razz_dealer::engine::{TableCommand, Viewer};
use support::house::{Ground, House, key, player, settings, viewer};
use support::wait::InTime;

use super::{hear, seated, texts};

support::on_both! { every_place_leads_to_exactly_the_rest }

fn heard(updates: &[Arc<TableUpdate>]) -> Vec<String> {
    updates.iter().flat_map(|update| texts(&update.events)).collect()
}

async fn every_place_leads_to_exactly_the_rest(ground: &Ground) {
    let mut house = seated(ground, 4).await;
    let mut watch = house.watch(&viewer(2), None).await;
    for round in 0..4 {
        let hand = house.deal().await;
        // Change the table during the hand, so that table events are interleaved with the hand's events.
        let sitting_out = round % 2 == 0;
        let toggle = TableCommand::SetSittingOut { player: player(4), sitting_out };
        house.change(toggle).await.expect("sits out or in");
        let over = house.play_out(hand).await;
        let settle = razz_dealer::dealer::TableRequest::Settle { hand: over.view.number };
        house.play(settle).await.expect("settled");
    }
    let told = hear(&house, &mut watch).await;
    assert!(told.len() > 40, "{} updates", told.len());
    for (index, update) in told.iter().enumerate() {
        let mut again = house.watch(&viewer(2), Some(update.place)).await;
        let rest = house.dealer.table(support::house::TABLE, &Viewer::Public).await.expect("the table").tip;
        let mut missed = Vec::new();
        let wait = async {
            loop {
                let next = again.next().await.expect("an update");
                let place = next.place;
                missed.push(next);
                if place == told.last().expect("many").place {
                    break;
                }
            }
        };
        wait.in_time("the last update").await;
        assert_eq!(missed.last().expect("an update").table.tip, rest);
        let (mut missed, mut expected) = (heard(&missed), heard(&told[index + 1..]));
        // Concurrent table and hand events may arrive in a different order, so sort both lists before comparing them.
        missed.sort();
        expected.sort();
        assert_eq!(missed, expected, "after update {index}");
    }
    house.close().await;
}

/// A table buffers 256 updates for a slow watcher, so 300 changes overflow the buffer.
#[tokio::test(flavor = "multi_thread")]
async fn a_watcher_who_reads_too_slowly_is_told_so_and_misses_nothing() {
    const STEPS: usize = 300;
    let house = seated(&Ground::file(), 3).await;
    let mut watch = house.watch(&Viewer::Public, None).await;
    let mut place = watch.next().in_time("an update").await.expect("the table").place;
    for step in 0..STEPS {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: step.is_multiple_of(2) };
        house.change(toggle).await.expect("sits out or in");
    }
    let refused = async {
        loop {
            match watch.next().await {
                Ok(update) => place = update.place,
                Err(error) => break error,
            }
        }
    };
    let refused = refused.in_time("a refusal").await;
    assert!(matches!(refused, DealerError::TooSlow), "{refused}");
    let mut again = house.watch(&Viewer::Public, Some(place)).await;
    let missed = hear(&house, &mut again).await;
    assert_eq!(heard(&missed).len(), STEPS);
    house.close().await;
}

/// A watcher gets no gaps and no duplicates, whichever dealer executes the commands and whichever serves the stream.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_watcher_of_one_dealer_sees_what_another_one_does() {
    let ground = Ground::server().await;
    let mut playing = House::seated(&ground, settings(), 3).await;
    let watching = House::over(&ground, key(1)).await.feeding();
    let mut watch = watching.watch(&viewer(1), None).await;
    watch.next().in_time("an update").await.expect("the table");
    let mut ids = Vec::new();
    for _ in 0..5 {
        ids.push(playing.whole_hand().await.id);
    }
    let mut told = Vec::new();
    let end = playing.table().await;
    let wait = async {
        loop {
            let update = watch.next().await.expect("an update");
            // The table state in an update can be ahead of the update's events, so check `place` instead.
            let is_last =
                update.place.table == end.tip && Some(update.place.hand_tip) == end.hand.as_ref().map(|hand| hand.tip);
            told.push(update);
            if is_last {
                break;
            }
        }
    };
    wait.in_time("the last update").await;
    let mut expected = Vec::new();
    for id in ids {
        let story = playing.dealer.hand_history(id, &viewer(1)).await.expect("a history");
        expected.extend(texts(&story.events));
    }
    let in_hands: Vec<String> = told
        .iter()
        .flat_map(|update| {
            let of_hand: Vec<_> = update.events.iter().filter(|event| event.what.is_in_hand()).cloned().collect();
            texts(&of_hand)
        })
        .collect();
    assert_eq!(in_hands, expected);
    watching.close().await;
    playing.close().await;
}
