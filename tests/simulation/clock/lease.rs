//! Tests of the platform's lease (R40): while it has lapsed, nothing that waits for a player expires.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use razz_dealer::internal::dealer::Dealer;
use razz_dealer::internal::engine::{
    Action, Currency, Event, Lease, LeaveCause, Level, Micros, Stops, TableEvent, TableSettings, Tournament, Viewer,
};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::record::{HandRecord, TableRecord};
use razz_dealer::internal::store::staff::StaffKind::{Pause, Reopen, Resume, Stop};

use super::cut::with_cuts;
use super::idle::{SIT_OUT_LIMIT_MS, freed_seats, sit_out, with_sit_out_limit};
use super::room::{ONE_DEALER, Room, TABLE, THREE_PLAYERS, TURN_MS, TWO_DEALERS, TWO_PLAYERS, settings};
use super::stopped::change_play;
use super::{turn_order, with_time_bank};

const CUP: TableId = TableId([2; 16]);
const STEP_MS: i64 = 500;
const STEPS_PER_RUN: u32 = 1_500;
/// An outage counts for a tournament from the last heartbeat on, which can precede the lapse by this much.
const OUTAGE_SLACK: i64 = Lease::TERM + 1_000_000;

async fn wait_with_renewals(room: &mut Room, millis: i64) {
    for _ in 0..millis / STEP_MS {
        room.dealer(0).renew_lease().await.expect("renewed");
        room.wait(STEP_MS).await;
    }
}

#[tokio::test]
async fn r40_player_gets_one_new_turn_and_keeps_the_time_bank_after_a_lapse() {
    // The lapse ends before the deadline, during the time bank, or long after it.
    for (down_ms, ends_lease) in [(4_000, false), (17_000, false), (200_000, false), (200_000, true)] {
        let mut room = Room::new(with_time_bank(5_000), TWO_DEALERS, THREE_PLAYERS).await;
        room.deal().await;
        let [first, ..] = turn_order(&room).await;
        wait_with_renewals(&mut room, 1_000).await;

        room.wait(down_ms).await;
        assert_eq!(room.hand_events(1), [""; 0], "{down_ms}");
        if ends_lease {
            room.dealer(1).end_lease().await.expect("ended");
            room.wait(TURN_MS + 10_000).await;
        } else {
            wait_with_renewals(&mut room, (19_000 - down_ms).max(0) + TURN_MS + 10_000).await;
        }

        let expected = ["restarted", "used 5000", "timed out", "brings in"].map(|event| format!("{first} {event}"));
        assert_eq!(room.hand_events(1), expected, "{down_ms}");
    }
}

#[tokio::test]
async fn shown_time_and_time_bank_stand_still_during_a_lapse() {
    let mut room = Room::new(with_time_bank(5_000), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    room.dealer(0).renew_lease().await.expect("renewed");
    let at_start = room.hand().await.clock.expect("a clock");

    room.wait(200_000).await;

    let shown = room.hand().await.clock.expect("a clock");
    assert_eq!((at_start.left.saturating_sub(shown.left).as_secs(), shown.bank), (3, at_start.bank));
}

#[tokio::test]
async fn lapse_rejects_no_call_and_postpones_cuts_and_deals() {
    let mut room =
        Room::new(TableSettings { deal_after_ms: Some(1_000), ..with_cuts() }, ONE_DEALER, THREE_PLAYERS).await;
    room.pledge(1, 1).await;
    room.pledge(2, 1).await;
    room.dealer(0).renew_lease().await.expect("renewed");
    room.pause(4_000);

    room.deal().await;
    room.wait(60_000).await;
    room.cut(0, 1, 1).await.expect("the hand still waits");
    wait_with_renewals(&mut room, 4_500).await;
    assert_eq!(room.hand_events(1), ["1 cuts"], "seat 2 has all of its five seconds again");
    wait_with_renewals(&mut room, 1_000).await;
    assert_eq!(room.hand_events(1), ["1 cuts", "deck cut"]);

    room.wait(4_000).await;
    room.fold_out().await;
    room.wait(60_000).await;
    assert_eq!(room.hand().await.view.number, 1);
    wait_with_renewals(&mut room, 1_000).await;
    assert_eq!(room.hand().await.view.number, 2);
}

#[tokio::test]
async fn idle_time_starts_from_zero_after_a_lapse() {
    let mut room = Room::new(with_sit_out_limit(), TWO_DEALERS, TWO_PLAYERS).await;
    room.change(sit_out(1, true)).await;
    wait_with_renewals(&mut room, SIT_OUT_LIMIT_MS - 10_000).await;

    room.wait(200_000).await;
    wait_with_renewals(&mut room, SIT_OUT_LIMIT_MS - STEP_MS).await;
    assert_eq!(freed_seats(&room), []);

    wait_with_renewals(&mut room, STEP_MS).await;
    assert_eq!(freed_seats(&room), [(1, LeaveCause::Idle)]);
}

#[tokio::test]
async fn timely_actions_do_not_read_the_lease() {
    let mut room = Room::new(with_time_bank(5_000), ONE_DEALER, THREE_PLAYERS).await;
    wait_with_renewals(&mut room, 1_000).await;
    let reads = room.store.data().lease_reads;

    room.deal().await;
    room.play_out().await;

    assert_eq!(room.store.data().lease_reads, reads);
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Platform {
    WithoutLease,
    Steady,
    /// The gateway and the database fail at random, and the dealers freeze.
    Failing,
}

/// A cash table and a tournament with slow players, staff who stop and pause play, and dealers that crash.
#[expect(clippy::struct_excessive_bools, reason = "the four are independent")]
struct Run {
    room: Room,
    dice: Dice,
    start: i64,
    stops_in_outage: bool,
    is_gateway_up: bool,
    is_stopped: bool,
    is_paused: bool,
    renewals: Vec<i64>,
    /// The steps during which staff held the tournament's clock.
    halts: Vec<Range<i64>>,
    outages: i64,
}

impl Run {
    async fn play(seed: u64, platform: Platform) -> Run {
        let mut run = Run::new(seed).await;
        for _ in 0..STEPS_PER_RUN {
            if platform == Platform::Failing {
                run.fail_at_random().await;
            }
            run.disturb_at_random().await;
            run.step(platform).await;
        }

        (run.is_gateway_up, run.is_stopped, run.is_paused) = (true, false, false);
        change_play(&mut run.room, Reopen).await;
        run.send_pause().await;
        for _ in 0..10 {
            run.step(platform).await;
        }
        run
    }

    async fn new(seed: u64) -> Run {
        let cash = TableSettings { deal_after_ms: Some(2_000), ..with_time_bank(4_000) };
        let mut room = Room::new(TableSettings { sit_out_limit_ms: 60_000, ..cash.clone() }, TWO_DEALERS, 6).await;
        let start = room.store.data().clock;
        let levels = vec![Level { stakes: Some(settings().hand.stakes), length_ms: 30_000 }; 40];
        let stops_in_outage = seed.is_multiple_of(2);
        let schedule = Tournament::new(Micros(start), levels).expect("a schedule");
        let tournament = Some(Arc::new(schedule.with_clock(stops_in_outage, Stops::default())));
        let currency = Currency::new("cup").expect("a currency");
        room.open_table(CUP, TableSettings { currency, tournament, ..cash }, THREE_PLAYERS).await;

        let (renewals, halts, outages) = Default::default();
        let (is_gateway_up, is_stopped, is_paused) = (true, false, false);
        Run {
            room,
            dice: Dice::new(seed, 0),
            start,
            stops_in_outage,
            is_gateway_up,
            is_stopped,
            is_paused,
            renewals,
            halts,
            outages,
        }
    }

    fn now(&self) -> i64 {
        self.room.store.data().clock
    }

    fn any_dealer(&mut self) -> Arc<Dealer> {
        self.room.dealer(usize::from(self.dice.chance(50)))
    }

    async fn step(&mut self, platform: Platform) {
        let dealer = self.any_dealer();
        if platform != Platform::WithoutLease && self.is_gateway_up {
            dealer.renew_lease().await.expect("renewed");
            self.renewals.push(self.now());
        }
        for dealer in self.room.dealers.iter().flatten() {
            dealer.maintain_clocks().await.expect("a heartbeat");
        }
        self.pass_time(async |room| room.wait(STEP_MS).await).await;
    }

    async fn pass_time(&mut self, wait: impl AsyncFnOnce(&mut Room)) {
        let before = self.now();
        wait(&mut self.room).await;
        if self.is_stopped || self.is_paused {
            self.halts.push(before..self.now());
        }
    }

    async fn fail_at_random(&mut self) {
        let millis = STEP_MS * self.dice.below(60).cast_signed();
        match self.dice.below(600) {
            _ if self.renewals.is_empty() => {}
            0..8 => self.is_gateway_up = false,
            8..30 => self.is_gateway_up = true,
            30 => {
                self.outages += 1;
                self.pass_time(async |room| room.pause(millis)).await;
            }
            31 => {
                self.outages += 1;
                self.room.store.data().is_down = true;
                self.pass_time(async |room| room.wait(millis).await).await;
                self.room.store.data().is_down = false;
            }
            _ => {}
        }
    }

    async fn disturb_at_random(&mut self) {
        self.room.table = if self.dice.chance(50) { TABLE } else { CUP };
        match self.dice.below(600) {
            0..3 => {
                self.room.start_dealer();
                self.room.dealers.swap_remove(usize::from(self.dice.chance(50)));
            }
            choice @ 3..15 => {
                self.is_stopped = choice < 6;
                change_play(&mut self.room, if self.is_stopped { Stop } else { Reopen }).await;
            }
            choice @ 15..27 => {
                self.is_paused = choice < 18;
                self.send_pause().await;
            }
            // Some players still get through while the gateway that renews is down.
            27..75 => self.act().await,
            _ => {}
        }
    }

    async fn send_pause(&mut self) {
        let kind = if self.is_paused { Pause } else { Resume };
        let request = self.room.context().staff_request(kind, &CUP.to_string(), "why", "");
        self.any_dealer().pause_or_resume(CUP, &request).await.expect("a record");
    }

    async fn act(&mut self) {
        let table = self.any_dealer().table(self.room.table, &Viewer::Public).await.expect("a table");
        if let Some(seen) = table.hand.filter(|hand| hand.view.legal.seat.is_some()) {
            let mut actions = [Action::Fold, Action::BringIn, Action::Check, Action::Muck, Action::Show].into_iter();
            let action = actions.find(|action| seen.view.legal.offer(*action).is_some()).expect("an action");
            self.room.act(usize::from(self.dice.chance(50)), &seen, action).await.expect("no call is rejected");
        }
        let absent = table.state.seats.iter().filter(|(_, it)| it.as_ref().is_some_and(|it| it.sitting_out));
        for (seat, _) in absent {
            self.room.change(sit_out(seat.number(), false)).await;
        }
    }

    fn lapses(&self) -> Vec<Range<i64>> {
        let gaps = self.renewals.windows(2).map(|pair| pair[0] + Lease::TERM..pair[1]);
        gaps.filter(|gap| !gap.is_empty()).collect()
    }

    /// Checks the records against the lapses, and returns the cases that they cover.
    fn check_records(&self) -> BTreeSet<&'static str> {
        let lapses = self.lapses();
        let has_lapsed = |from: i64, to: i64| lapses.iter().any(|lapse| lapse.start < to && from < lapse.end);
        let data = self.room.store.data();
        let mut covered = BTreeSet::new();

        for hand in data.hands.values() {
            let mut turn_began = 0;
            for stored in &hand.records {
                let record = HandRecord::decode(&stored.record.bytes).expect("a record");
                let at = record.origin.at.0;
                for event in &record.events {
                    // The dealer acts for an absent player without a turn's time, but not during a lapse.
                    let (name, from) = match event {
                        Event::TimedOut { away: false, .. } | Event::TimeBankUsed { .. } => (event.name(), turn_began),
                        Event::TimedOut { .. } | Event::HandOpened(_) | Event::ClockRestarted { .. } => {
                            (event.name(), at)
                        }
                        _ => continue,
                    };
                    assert!(!has_lapsed(from, at), "{event:?} at {at}, in a turn from {turn_began}: {lapses:?}");
                    covered.insert(name);
                }
                turn_began = at;
            }
        }

        for stored in &data.tables[&TABLE].records {
            let record = TableRecord::decode(&stored.record.bytes).expect("a record");
            let (at, is_idle) =
                (record.origin.at.0, matches!(record.event, TableEvent::SeatLeft { cause: LeaveCause::Idle, .. }));
            assert!(!is_idle || !has_lapsed(at - 60_000_000, at), "a seat was freed at {at}: {lapses:?}");
        }
        covered
    }

    /// Checks that the tournament's clock stood for as long as a lapse, a stop or a pause lasted, and no time twice.
    async fn check_tournament_clock(&self) {
        let periods = [self.lapses(), self.halts.clone()].concat();
        let step = STEP_MS * 1_000;
        let times = (0..(self.now() - self.start) / step).map(|number| self.start + number * step);
        let expected: i64 = times.filter(|time| periods.iter().any(|it| it.contains(time))).map(|_| step).sum();

        let table = self.room.dealer(0).table(CUP, &Viewer::Public).await.expect("a table");
        let stops = table.state.settings.stops();
        let slack = if self.stops_in_outage { self.outages * OUTAGE_SLACK } else { 0 };
        assert_eq!(stops.pause_time, None);
        assert!((expected..=expected + slack).contains(&(stops.paused_ms * 1_000)), "{stops:?}, not {expected} µs");
    }

    fn records(&self) -> Vec<Vec<u8>> {
        let data = self.room.store.data();
        let of_hands = data.hands.values().flat_map(|hand| &hand.records);
        let all = of_hands.chain(data.tables.values().flat_map(|table| &table.records));
        all.map(|stored| stored.record.bytes.clone()).collect()
    }
}

fn seeds() -> impl Iterator<Item = u64> {
    let first = crate::number_from_env("RAZZ_SIMULATION_SEED").unwrap_or(1);
    let seeds = first..first + support::sample::size("RAZZ_SIMULATION_LEASE_RUNS", 4, 20);
    seeds.inspect(|seed| println!("RAZZ_SIMULATION_SEED={seed}"))
}

#[tokio::test]
async fn r40_no_turn_or_level_is_lost_to_lapses_among_crashes_stops_and_pauses() {
    let mut covered = BTreeSet::new();
    for seed in seeds() {
        let run = Box::pin(Run::play(seed, Platform::Failing)).await;

        assert_ne!(run.lapses(), []);
        covered.extend(run.check_records());
        run.check_tournament_clock().await;
        assert_eq!(run.room.store.reconcile(None).await.findings, []);
    }
    assert_eq!(covered, ["ClockRestarted", "HandOpened", "TimeBankUsed", "TimedOut"].into());
}

#[tokio::test]
async fn steady_renewals_change_no_record() {
    for seed in seeds() {
        let with_lease = Box::pin(Run::play(seed, Platform::Steady)).await.records();
        let without = Box::pin(Run::play(seed, Platform::WithoutLease)).await.records();

        assert!(with_lease.len() > 50 && with_lease == without);
    }
}
