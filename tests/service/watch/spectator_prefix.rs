//! Tests that spectators see a prefix of a table's history, and that this prefix only grows. The tests move the
//! database's clock to let the spectator delay pass.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use razz_dealer::internal::dealer::{Dealer, Decks, HandResponse, TableRequest, TableResponse};
use razz_dealer::internal::engine::{Settings, TableCommand, TableSettings, Viewer};
use razz_dealer::internal::record::Tip;
use razz_dealer::internal::world::World;
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{
    TABLE, TestDb, TestDealer, act, chips, context, player, sealing_key, seat, settings, viewer,
};
use support::wait::WithTimeout;
use tokio::time::{sleep, timeout};

/// A player who has no seat.
const SPECTATOR: u8 = 9;

/// The spectator delay in seconds. It is longer than any test runs, so it passes only when a test moves the clock.
const DELAY: i64 = 600;

fn settings_with_delay(seconds: i64) -> Settings {
    Settings { spectator_delay_ms: u32::try_from(seconds * 1000).expect("short"), ..settings() }
}

struct DelayedTable {
    dealer: TestDealer,
    store: Arc<FaultyStore>,
    _db: TestDb,
}

impl DelayedTable {
    async fn new() -> DelayedTable {
        let db = TestDb::postgres().await;
        let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
        let dealer = TestDealer::with_store(store.clone(), sealing_key(1), Decks::OsEntropy);
        dealer.set_up_table(settings_with_delay(DELAY), 3).await;
        DelayedTable { dealer, store, _db: db }
    }

    fn advance_clock(&self, seconds: i64) {
        self.store.clock_offset.fetch_add(seconds * 1_000_000, Ordering::Relaxed);
    }

    async fn play_action(&mut self, hand: &HandResponse) -> HandResponse {
        let (seat, action) = self.dealer.bots.choose(&hand.view).expect("a turn");
        self.dealer.play(act(hand, seat, action)).await.expect("a legal action")
    }

    /// Returns the table as a spectator sees it, after checking that a newly started dealer shows the same as the
    /// running dealer.
    async fn spectator_view(&self) -> TableResponse {
        let new = Dealer::new(self.store.clone(), World::system(), sealing_key(1), Decks::OsEntropy);
        let seen = self.dealer.dealer.table(TABLE, &viewer(SPECTATOR)).await.expect("the table");
        assert_eq!(
            visible_state(&new.table(TABLE, &viewer(SPECTATOR)).await.expect("the table")),
            visible_state(&seen),
            "at a new dealer"
        );
        seen
    }
}

/// Returns the parts of a table that a client displays: the hand's position, the stacks and the next hand number.
fn visible_state(table: &TableResponse) -> (Option<Tip>, Vec<i64>, u64) {
    let stacks = table.chips.iter().map(|(_, chips)| chips.units()).collect();
    (table.hand.as_ref().map(|hand| hand.tip), stacks, table.next_hand)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn every_read_shows_spectators_the_delayed_state() {
    let mut fixture = DelayedTable::new().await;
    let spectator = viewer(SPECTATOR);
    let dealer = Arc::clone(&fixture.dealer.dealer);
    let mut past = vec![visible_state(&fixture.dealer.table().await)];

    for number in 1..=2 {
        let mut hand = fixture.dealer.deal().await;
        // Each state lasts for two thirds of the delay, so the spectator sees the previous state.
        for _ in 0..4 {
            let before = past.last().cloned().expect("a state");
            past.push(visible_state(&fixture.dealer.table().await));
            fixture.advance_clock(DELAY * 2 / 3);

            let seen = fixture.spectator_view().await;
            assert_eq!(visible_state(&seen), before);
            if let Some(shown) = seen.hand {
                assert_eq!(dealer.hand(shown.id, &spectator).await.expect("GetHand").tip, shown.tip);
                assert_eq!(dealer.hand_history(shown.id, &spectator).await.expect("a history").hand.tip, shown.tip);
                let open = shown.view.seats.iter().map(|seat| seat.board.len() + seat.down.len()).sum::<usize>();
                assert_eq!(dealer.card_proofs(shown.id, &spectator).await.expect("proofs").cards.len(), open);
            }

            // Void the hand when its play ends, or at every fourth state.
            if hand.view.legal.seat.is_none() || past.len().is_multiple_of(4) {
                break;
            }
            hand = fixture.play_action(&hand).await;
        }

        fixture.dealer.play(TableRequest::Void { hand: number, reason: "enough".into() }).await.expect("voided");
        past.push(visible_state(&fixture.dealer.table().await));
        fixture.advance_clock(DELAY * 2 / 3);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn action_after_long_pause_does_not_rewind_spectator_view() {
    let mut fixture = DelayedTable::new().await;
    let hand = fixture.dealer.deal().await;
    fixture.dealer.change(TableCommand::AddChips { player: player(1), chips: chips(7) }).await.expect("added");
    fixture.advance_clock(DELAY);
    let before = visible_state(&fixture.spectator_view().await);
    assert_eq!(before.0, Some(hand.tip));

    fixture.play_action(&hand).await;

    assert_eq!(visible_state(&fixture.spectator_view().await), before);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn shortening_the_spectator_delay_reveals_no_hand_early() {
    let mut fixture = DelayedTable::new().await;
    let before = visible_state(&fixture.dealer.table().await);
    fixture.dealer.play_hand().await;

    fixture.dealer.change(TableCommand::ChangeSettings(settings_with_delay(0).into())).await.expect("no delay");
    for _ in 0..3 {
        fixture.dealer.play_hand().await;
        assert_eq!(visible_state(&fixture.spectator_view().await), before);
    }

    fixture.advance_clock(DELAY);
    fixture.dealer.deal().await;
    assert_eq!(visible_state(&fixture.spectator_view().await), visible_state(&fixture.dealer.table().await));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn spectator_read_does_not_load_every_hidden_hand() {
    let fixture = DelayedTable::new().await;
    for hand in 1..=20 {
        fixture.dealer.deal().await;
        fixture.dealer.play(TableRequest::Void { hand, reason: "quick".into() }).await.expect("voided");
    }
    // The first spectator fills the dealer's cache. A second then needs at most two of the 20 hands.
    fixture.spectator_view().await;

    fixture.store.hand_reads.store(0, Ordering::Relaxed);
    fixture.dealer.dealer.table(TABLE, &viewer(8)).await.expect("the table");

    assert!(fixture.store.hand_reads.load(Ordering::Relaxed) <= 2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn delayed_hand_stream_skips_no_events() {
    let mut fixture = DelayedTable::new().await;
    let dealt = fixture.dealer.deal().await;
    fixture.advance_clock(DELAY);
    let later = fixture.play_action(&dealt).await;

    let mut watch = fixture.dealer.dealer.watch_hand(dealt.id, &Viewer::Public, None).await.expect("a stream");
    let first = watch.next().with_timeout("an update").await.expect("an update").expect("the hand");
    assert_eq!((first.hand.tip, first.events.len()), (dealt.tip, 0));

    fixture.advance_clock(DELAY);
    let second = watch.next().with_timeout("an update").await.expect("an update").expect("the hand");
    assert_eq!((second.hand.tip, second.events.len()), (later.tip, 1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn new_stream_releases_delayed_hand_step_by_step() {
    /// The seconds between the deal and the first action, and between the two actions.
    const STEP: i64 = 100;
    let mut fixture = DelayedTable::new().await;
    let mut hands = vec![fixture.dealer.deal().await];
    for sitting_out in [true, false] {
        fixture.advance_clock(STEP);
        fixture.dealer.change(TableCommand::SetSittingOut { player: player(1), sitting_out }).await.expect("changed");
        hands.push(fixture.play_action(&hands[hands.len() - 1].clone()).await);
    }

    let mut watch = fixture.dealer.watch(&Viewer::Public, None).await;
    assert!(watch.next().with_timeout("an update").await.expect("the table").table.hand.is_none());

    // The deal is two steps old. Stop half a step before it becomes visible.
    fixture.advance_clock(DELAY - 2 * STEP - STEP / 2);
    for (step, hand) in hands.iter().enumerate() {
        fixture.advance_clock(STEP);
        let update = watch.next().with_timeout("an update").await.expect("a step");
        assert_eq!(
            (update.place.hand_tip, update.table.hand.as_ref().map(|shown| shown.tip)),
            (hand.tip, Some(hand.tip))
        );
        assert!(step == 0 || update.events.len() == 2, "the change of the table, and the action: {:?}", update.events);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn hand_played_while_system_clock_was_ahead_is_visible_after_restart() {
    let mut fixture = DelayedTable::new().await;

    // Play one hand with the clock an hour ahead, and one after it has been corrected.
    for ahead in [3600, -3600] {
        fixture.advance_clock(ahead);
        fixture.dealer.play_hand().await;
    }
    fixture.advance_clock(DELAY);

    assert_eq!(visible_state(&fixture.spectator_view().await), visible_state(&fixture.dealer.table().await));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn watch_hand_sends_heartbeats_while_hand_is_hidden() {
    let fixture = DelayedTable::new().await;
    let dealt = fixture.dealer.deal().await;

    let mut watch = fixture.dealer.dealer.watch_hand(dealt.id, &Viewer::Public, None).await.expect("a stream");
    let heartbeat = watch.next().with_timeout("a heartbeat").await.expect("ok").expect("a hand");
    // The heartbeat names the hand, but shows no record and no player.
    assert_eq!((heartbeat.hand.id, heartbeat.hand.tip, heartbeat.hand.view.seats.len()), (dealt.id, Tip::default(), 0));

    fixture.advance_clock(DELAY);
    let resumed = fixture.dealer.dealer.watch_hand(dealt.id, &Viewer::Public, Some(heartbeat.hand.tip)).await;
    let first =
        resumed.expect("a stream").next().with_timeout("an update").await.expect("an update").expect("the hand");
    assert!(first.hand.tip == dealt.tip && !first.events.is_empty(), "{first:?}");
}

/// A hand is played while the machine's clock is an hour ahead, and the dealer is then restarted with the correct time.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run"]
async fn future_timestamps_do_not_prolong_delays() {
    let db = TestDb::sqlite();
    let spectator = viewer(SPECTATOR);
    let mut ahead = TestDealer::open(&db, sealing_key(1)).await;
    let world = World::scripted(World::system().now() + 3_600_000_000, 1000, 1);
    ahead.dealer = Arc::new(Dealer::new(Arc::clone(&ahead.store), world, sealing_key(1), Decks::OsEntropy));
    // Both the return window and the spectator delay last two seconds.
    ahead.set_up_table(TableSettings { return_window_ms: 2_000, ..settings_with_delay(2).into() }, 3).await;
    let hand = ahead.play_hand().await;
    ahead.change(TableCommand::LeaveSeat { player: player(3), after_hand: false }).await.expect("left");
    ahead.close().await;

    let dealer = TestDealer::open(&db, sealing_key(1)).await.with_live_updates();
    let mut watch = dealer.watch(&spectator, None).await;
    assert!(
        watch.next().with_timeout("an update").await.expect("the table").table.hand.is_none(),
        "nobody knows how old the hand is"
    );

    sleep(Duration::from_secs(2)).await;
    let seen = dealer.dealer.table(TABLE, &spectator).await.expect("the table");
    assert_eq!(seen.hand.expect("the delay has passed").tip, hand.tip);
    let update = timeout(Duration::from_secs(10), watch.next()).await.expect("in time").expect("an update");
    assert_ne!(update.events, []);

    let short = TableCommand::TakeSeat { seat: Some(seat(3)), player: player(3), chips: chips(1) };
    dealer.dealer.change_table(TABLE, short, &context()).await.expect("the window has passed");
    dealer.close().await;
}
