//! Tests that spectators see a prefix of a table's history, and that this prefix only grows. The tests move the
//! database's clock to let the spectator delay pass.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use razz_dealer::dealer::{Dealer, Decks, HandAnswer, TableAnswer, TableRequest};
use razz_dealer::engine::{Settings, TableCommand, TableSettings, Viewer};
use razz_dealer::record::Tip;
use razz_dealer::world::World;
use support::faults::{Fault, Faulty};
use support::house::{Ground, House, TABLE, act, chips, context, key, player, seat, settings, viewer};
use support::wait::InTime;
use tokio::time::{sleep, timeout};

/// The spectator delay in seconds. It is longer than any test runs, so it passes only when a test moves the clock.
const DELAY: i64 = 600;

fn delayed(seconds: i64) -> Settings {
    Settings { spectator_delay_ms: u32::try_from(seconds * 1000).expect("short"), ..settings() }
}

struct Room {
    house: House,
    store: Arc<Faulty>,
    _ground: Ground,
}

impl Room {
    async fn new() -> Room {
        let ground = Ground::server().await;
        let store = Arc::new(Faulty::new(ground.store().await, Fault::Waits, 0));
        let house = House::with(store.clone(), key(1), Decks::OsEntropy);
        house.sit(delayed(DELAY), 3).await;
        Room { house, store, _ground: ground }
    }

    fn wait(&self, seconds: i64) {
        self.store.ahead.fetch_add(seconds * 1_000_000, Ordering::Relaxed);
    }

    async fn step(&mut self, hand: &HandAnswer) -> HandAnswer {
        let (seat, action) = self.house.bots.choose(&hand.view).expect("a turn");
        self.house.play(act(hand, seat, action)).await.expect("a legal action")
    }

    /// Returns the table as a spectator sees it, after checking that a newly started dealer shows the same as the
    /// running dealer.
    async fn seen(&self) -> TableAnswer {
        let new = Dealer::new(self.store.clone(), World::system(), key(1), Decks::OsEntropy);
        let seen = self.house.dealer.table(TABLE, &viewer(9)).await.expect("the table");
        assert_eq!(drawn(&new.table(TABLE, &viewer(9)).await.expect("the table")), drawn(&seen), "at a new dealer");
        seen
    }
}

/// Returns the parts of a table that a client displays: the hand's position, the stacks and the next hand number.
fn drawn(table: &TableAnswer) -> (Option<Tip>, Vec<i64>, u64) {
    let stacks = table.chips.iter().map(|(_, chips)| chips.units()).collect();
    (table.hand.as_ref().map(|hand| hand.tip), stacks, table.next_hand)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn every_call_shows_the_table_as_it_was() {
    let mut room = Room::new().await;
    let (guest, dealer) = (viewer(9), Arc::clone(&room.house.dealer));
    let mut past = vec![drawn(&room.house.table().await)];
    for number in 1..=2 {
        let mut hand = room.house.deal().await;
        // Each state lasts for two thirds of the delay, so the spectator sees the previous state.
        for _ in 0..4 {
            let before = past.last().cloned().expect("a state");
            past.push(drawn(&room.house.table().await));
            room.wait(DELAY * 2 / 3);
            let seen = room.seen().await;
            assert_eq!(drawn(&seen), before);
            if let Some(shown) = seen.hand {
                assert_eq!(dealer.hand(shown.id, &guest).await.expect("GetHand").tip, shown.tip);
                assert_eq!(dealer.hand_history(shown.id, &guest).await.expect("a history").hand.tip, shown.tip);
                let open = shown.view.seats.iter().map(|seat| seat.board.len() + seat.down.len()).sum::<usize>();
                assert_eq!(dealer.card_proofs(shown.id, &guest).await.expect("proofs").cards.len(), open);
            }
            if hand.view.legal.seat.is_none() || past.len() % 4 == 0 {
                break;
            }
            hand = room.step(&hand).await;
        }
        room.house.play(TableRequest::Void { hand: number, reason: "enough".into() }).await.expect("voided");
        past.push(drawn(&room.house.table().await));
        room.wait(DELAY * 2 / 3);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn an_action_after_a_long_pause_takes_nothing_back() {
    let mut room = Room::new().await;
    let hand = room.house.deal().await;
    room.house.change(TableCommand::AddChips { player: player(1), chips: chips(7) }).await.expect("added");
    room.wait(DELAY);
    let before = drawn(&room.seen().await);
    assert_eq!(before.0, Some(hand.tip));
    room.step(&hand).await;
    assert_eq!(drawn(&room.seen().await), before);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_shorter_delay_begins_when_the_hands_before_are_released() {
    let mut room = Room::new().await;
    let before = drawn(&room.house.table().await);
    room.house.whole_hand().await;
    room.house.change(TableCommand::ChangeSettings(delayed(0).into())).await.expect("no delay");
    for _ in 0..3 {
        room.house.whole_hand().await;
        assert_eq!(drawn(&room.seen().await), before);
    }
    room.wait(DELAY);
    room.house.deal().await;
    assert_eq!(drawn(&room.seen().await), drawn(&room.house.table().await));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_read_does_not_go_through_the_hidden_hands() {
    let room = Room::new().await;
    for hand in 1..=20 {
        room.house.deal().await;
        room.house.play(TableRequest::Void { hand, reason: "quick".into() }).await.expect("voided");
    }
    room.seen().await;
    room.store.hands.store(0, Ordering::Relaxed);
    room.house.dealer.table(TABLE, &viewer(8)).await.expect("the table");
    assert!(room.store.hands.load(Ordering::Relaxed) <= 2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn watch_hand_begins_with_what_is_released_and_leaves_nothing_out() {
    let mut room = Room::new().await;
    let dealt = room.house.deal().await;
    room.wait(DELAY);
    let later = room.step(&dealt).await;
    let mut watch = room.house.dealer.watch_hand(dealt.id, &Viewer::Public, None).await.expect("a stream");
    let first = watch.next().in_time("an update").await.expect("an update").expect("the hand");
    assert_eq!((first.hand.tip, first.events.len()), (dealt.tip, 0));
    room.wait(DELAY);
    let second = watch.next().in_time("an update").await.expect("an update").expect("the hand");
    assert_eq!((second.hand.tip, second.events.len()), (later.tip, 1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_new_stream_shows_a_past_hand_step_by_step() {
    let mut room = Room::new().await;
    let mut hands = vec![room.house.deal().await];
    for sitting_out in [true, false] {
        room.wait(100);
        room.house.change(TableCommand::SetSittingOut { player: player(1), sitting_out }).await.expect("changed");
        hands.push(room.step(&hands[hands.len() - 1].clone()).await);
    }
    let mut watch = room.house.watch(&Viewer::Public, None).await;
    assert!(watch.next().in_time("an update").await.expect("the table").table.hand.is_none());
    room.wait(DELAY - 250);
    for (step, hand) in hands.iter().enumerate() {
        room.wait(100);
        let update = watch.next().in_time("an update").await.expect("a step");
        assert_eq!((update.place.hand_tip, update.table.hand.as_ref().map(|it| it.tip)), (hand.tip, Some(hand.tip)));
        assert!(step == 0 || update.events.len() == 2, "the change of the table, and the action: {:?}", update.events);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_restart_does_not_hide_a_hand_that_was_played_with_the_clock_ahead() {
    let mut room = Room::new().await;
    for ahead in [3600, -3600] {
        room.wait(ahead);
        room.house.whole_hand().await;
    }
    room.wait(DELAY);
    assert_eq!(drawn(&room.seen().await), drawn(&room.house.table().await));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn watch_hand_sends_heartbeats_while_all_of_the_hand_is_hidden() {
    let room = Room::new().await;
    let dealt = room.house.deal().await;
    let mut watch = room.house.dealer.watch_hand(dealt.id, &Viewer::Public, None).await.expect("a stream");
    let beat = watch.next().in_time("a heartbeat").await.expect("ok").expect("a hand");
    assert_eq!((beat.hand.id, beat.hand.tip, beat.hand.view.seats.len()), (dealt.id, Tip::default(), 0));
    room.wait(DELAY);
    let resumed = room.house.dealer.watch_hand(dealt.id, &Viewer::Public, Some(beat.hand.tip)).await;
    let first = resumed.expect("a stream").next().in_time("an update").await.expect("an update").expect("the hand");
    assert!(first.hand.tip == dealt.tip && !first.events.is_empty(), "{first:?}");
}

/// A hand is played while the machine's clock is an hour ahead, and the dealer is then restarted with the correct time.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn times_in_the_future_freeze_nothing() {
    let (ground, guest) = (Ground::file(), viewer(9));
    let mut ahead = House::over(&ground, key(1)).await;
    let world = World::scripted(World::system().now() + 3_600_000_000, 1000, 1);
    ahead.dealer = Arc::new(Dealer::new(Arc::clone(&ahead.store), world, key(1), Decks::OsEntropy));
    ahead.sit(TableSettings { return_window_ms: 2_000, ..delayed(2).into() }, 3).await;
    let hand = ahead.whole_hand().await;
    ahead.change(TableCommand::LeaveSeat { player: player(3), after_hand: false }).await.expect("left");
    ahead.close().await;

    let house = House::over(&ground, key(1)).await.feeding();
    let mut watch = house.watch(&guest, None).await;
    assert!(
        watch.next().in_time("an update").await.expect("the table").table.hand.is_none(),
        "nobody knows how old the hand is"
    );
    sleep(Duration::from_secs(2)).await;
    let seen = house.dealer.table(TABLE, &guest).await.expect("the table");
    assert_eq!(seen.hand.expect("the delay has passed").tip, hand.tip);
    let update = timeout(Duration::from_secs(10), watch.next()).await.expect("in time").expect("an update");
    assert!(!update.events.is_empty());
    let short = TableCommand::TakeSeat { seat: Some(seat(3)), player: player(3), chips: chips(1) };
    house.dealer.change_table(TABLE, short, &context()).await.expect("the window has passed");
    house.close().await;
}
