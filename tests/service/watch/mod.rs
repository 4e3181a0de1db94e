//! Tests the live updates of tables and hands. Every event must arrive once and in order, whichever dealer executes the
//! command or serves the stream, and no card may be shown too early (promises 3 and 5 in `docs/guarantees.md`).
//! `tests/simulation/watch.rs` checks the latency of updates on a paused clock.

mod behind;
mod busy;
mod news;
mod prefix;
mod resume;
mod soak;
mod spectators;
mod streams;
mod stuck;

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::dealer::{DealerError, TablePlace, TableUpdate, TableWatch};
use razz_dealer::engine::{Seat, TableCommand, Viewer};
use razz_dealer::history::{GameEvent, KnownCards};
use razz_dealer::ledger::TableId;
use support::house::{Ground, House, player, settings, viewer};
use support::wait::InTime;

support::on_both! {
    a_table_is_told_as_it_happens,
    a_player_sees_own_cards_and_nobody_elses,
    a_hand_is_told_to_its_end,
    a_past_hand_is_told_at_once,
    a_place_that_is_not_in_the_record_is_refused,
}

/// How long a test waits to confirm that no further update arrives.
const SILENCE: Duration = Duration::from_millis(300);

/// Creates a test dealer with seated players, and starts its task that sends updates to watchers.
async fn seated(ground: &Ground, players: u8) -> House {
    House::seated(ground, settings(), players).await.feeding()
}

/// Receives updates until the stream reaches the table's current state, and then until none arrives for `SILENCE`.
async fn hear(house: &House, watch: &mut TableWatch) -> Vec<Arc<TableUpdate>> {
    let now = house.table().await;
    let is_last = |update: &Arc<TableUpdate>| {
        update.place.table == now.tip
            && now
                .hand
                .as_ref()
                .is_none_or(|hand| (Some(hand.id), hand.tip) == (update.place.hand, update.place.hand_tip))
    };
    let mut heard = Vec::new();
    let catch_up = async {
        while !heard.last().is_some_and(is_last) {
            heard.push(watch.next().await.expect("an update"));
        }
    };
    catch_up.in_time("the present state of the table").await;
    while let Ok(update) = tokio::time::timeout(SILENCE, watch.next()).await {
        heard.push(update.expect("an update"));
    }
    heard
}

/// Returns the text of each event without down cards, so that live events can be compared with a later history, which
/// reveals more cards.
fn texts(events: &[GameEvent]) -> Vec<String> {
    events.iter().map(|event| event.text(&KnownCards::default())).collect()
}

/// The events that a watcher receives live match the hand history that is later read from the store.
async fn a_table_is_told_as_it_happens(ground: &Ground) {
    let mut house = seated(ground, 3).await;
    let mut watch = house.watch(&Viewer::Public, None).await;
    let first = watch.next().in_time("an update").await.expect("the table");
    assert!(first.events.is_empty() && first.table.hand.is_none());
    let hand = house.whole_hand().await;
    house.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    let told = hear(&house, &mut watch).await;
    let (mut heard, mut seqs) = (Vec::new(), Vec::new());
    for update in &told {
        heard.extend(texts(&update.events));
        seqs.extend(update.table.hand.as_ref().filter(|_| !update.events.is_empty()).map(|hand| hand.tip.seq.0));
    }
    let story = house.dealer.hand_history(hand.id, &Viewer::Public).await.expect("a history");
    let of_hand: Vec<String> = texts(&story.events);
    assert_eq!(heard[..of_hand.len()], of_hand);
    assert!(heard.last().expect("an event").contains("sits out"), "{heard:?}");
    assert!(seqs.is_sorted(), "a table never goes back: {seqs:?}");
    house.close().await;
}

async fn a_player_sees_own_cards_and_nobody_elses(ground: &Ground) {
    let house = seated(ground, 2).await;
    let mut watches = Vec::new();
    for viewer in [Viewer::Public, viewer(1), viewer(2)] {
        watches.push(house.watch(&viewer, None).await);
    }
    house.deal().await;
    for (index, watch) in watches.iter_mut().enumerate() {
        let dealt = hear(&house, watch).await.pop().expect("the deal");
        for event in &dealt.events {
            let Some((of, _)) = &event.about else { continue };
            let hidden = event.cards(&dealt.known).iter().filter(|card| card.is_none()).count();
            let own = Seat::new(u8::try_from(index).expect("few")) == Some(*of);
            let expected = if own || event.cards(&dealt.known).is_empty() { 0 } else { 2 };
            assert_eq!(hidden, expected, "watcher {index}: {}", event.text(&dealt.known));
        }
    }
    house.close().await;
}

async fn a_hand_is_told_to_its_end(ground: &Ground) {
    let mut house = seated(ground, 3).await;
    let hand = house.deal().await;
    let mut watch = house.dealer.watch_hand(hand.id, &viewer(1), None).await.expect("a stream");
    let first = watch.next().in_time("an update").await.expect("an update").expect("the hand");
    assert_eq!((first.events.len(), first.hand.tip), (0, hand.tip));
    let over = house.play_out(hand.clone()).await;
    house.play(razz_dealer::dealer::TableRequest::Settle { hand: over.view.number }).await.expect("settled");
    house.deal().await;
    let mut heard = Vec::new();
    let wait = async {
        while let Some(update) = watch.next().await.expect("an update") {
            assert_eq!(update.hand.id, hand.id);
            heard.extend(texts(&update.events));
        }
    };
    wait.in_time("the end of the hand").await;
    let story = house.dealer.hand_history(hand.id, &viewer(1)).await.expect("a history");
    let all = texts(&story.events);
    assert!(all.ends_with(&heard) && heard.len() > 3, "{heard:?} is not the end of {all:?}");
    house.close().await;
}

async fn a_past_hand_is_told_at_once(ground: &Ground) {
    let mut house = seated(ground, 2).await;
    let past = house.whole_hand().await;
    house.whole_hand().await;
    let mut watch = house.dealer.watch_hand(past.id, &Viewer::Public, None).await.expect("a stream");
    let only = watch.next().in_time("an update").await.expect("an update").expect("the hand");
    assert_eq!((only.hand.id, only.hand.tip), (past.id, past.tip));
    assert!(watch.next().in_time("an update").await.expect("the end").is_none());
    house.close().await;
}

/// After a failover, the store may have lost records that a watcher has already seen. Resuming must then fail, so that
/// the watcher notices the loss.
async fn a_place_that_is_not_in_the_record_is_refused(ground: &Ground) {
    let house = seated(ground, 2).await;
    let mut watch = house.watch(&Viewer::Public, None).await;
    let place = watch.next().in_time("an update").await.expect("the table").place;
    house.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    let mut forked = place;
    forked.table.hash.0[0] ^= 1;
    let mut ahead = place;
    ahead.table.seq.0 += 5;
    for wrong in [forked, ahead] {
        let mut watch = house.watch(&Viewer::Public, Some(wrong)).await;
        let refused = watch.next().in_time("an update").await.expect_err("a place that never was");
        assert!(matches!(refused, DealerError::PlaceUnknown), "{refused}");
    }
    let nowhere = house.dealer.watch_table(TableId([9; 16]), &Viewer::Public, Some(TablePlace::default())).await;
    assert!(matches!(nowhere.err(), Some(DealerError::TableUnknown(_))));
    house.close().await;
}
