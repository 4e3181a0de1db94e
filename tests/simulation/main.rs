//! Simulates several dealers that share one store. A seed determines the schedule and the faults: refused calls,
//! responses lost after the commit, delayed reads, killed dealers, database restarts, clock jumps and retried requests.
//!
//! After each step, the chips of each currency must add up (promise 2), and each acknowledged request must take effect
//! exactly once. At the end, the audit must have no findings, the signed log must be complete (promise 5), each hand's
//! evidence must verify, and the tournament table must have followed R42 to R45. At some tables the players cut (R46).
//! The runs in `staff` add suspensions, pauses, stops and outages, and the runs in `catch_up` lose records. The
//! runs in `payments` delay first attempts until after their retries, and those in `unconfirmed` cut off the standby.
//!
//! `RAZZ_SIMULATION_SEED` sets the first seed. `RAZZ_SIMULATION_ACTIONS` sets the total number of records that the
//! dealers write across all runs. Set it to 1 for a single run.

mod books;
mod caller;
mod catch_up;
mod clock;
mod fleet;
mod forbidden;
mod forged;
mod internal_payments;
mod log;
mod log_turns;
mod memory;
mod payments;
mod scheduler;
mod seats;
mod staff;
mod tables;
mod toggles;
mod unconfirmed;
mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use caller::Caller;
use fleet::{Fleet, STEP};
use razz_dealer::internal::engine::Currency;
use razz_dealer::internal::evidence::verdict_with_warnings;
use razz_dealer::internal::fairness::Root;
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::record::{Hash, Seq, Stream, chain};
use support::forger;
use tables::TABLES;
use tokio::task::{JoinSet, LocalSet};

/// The number of records that one run writes. The next run uses the next seed.
const RECORDS_PER_RUN: u64 = 20_000;

/// The total number of records in a full sample. `tests/run --long` raises it to a million.
const FULL_SAMPLE_RECORDS: u64 = 80_000;

/// The number of steps between two attempts to advance the signed log.
const STEPS_PER_LOG_TICK: u64 = 400;

/// The number of consecutive idle steps after which the simulation is considered deadlocked.
const MAX_IDLE_STEPS: u32 = 10_000;

fn number_from_env(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name} is {text:?}, and must be a number")))
}

/// The tasks of the callers. Each task returns its currency, its net deposits and the rare cases that it covered.
type Callers = JoinSet<(Currency, i64, BTreeSet<&'static str>)>;

/// Runs one simulation with a caller for each of the [`TABLES`].
fn run_all_tables(seed: u64, records: u64) -> (u64, Hash, BTreeSet<&'static str>) {
    simulate(seed, &|fleet, callers| start_all_tables(fleet, callers, seed, records))
}

fn start_all_tables(fleet: &Rc<Fleet>, callers: &mut Callers, seed: u64, records: u64) {
    for (table, kind) in (1..).zip(TABLES) {
        let mut caller = Caller::new(fleet, seed, table, kind);
        callers.spawn_local(async move {
            caller.play(records).await;
            (caller.settings.currency, caller.deposited, caller.cuts.covered)
        });
    }
}

/// Runs a simulation until all callers have finished. Returns the number of records, a hash of all records, and the
/// rare cases that the run covered.
fn simulate(seed: u64, start: &dyn Fn(&Rc<Fleet>, &mut Callers)) -> (u64, Hash, BTreeSet<&'static str>) {
    // Pause the clock, because with real timers the run would depend on the speed of the machine.
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().expect("a runtime");
    LocalSet::new().block_on(&runtime, async {
        let mut dice = Dice::new(seed, 0);
        let dealers = 2 + dice.below(2);
        let fleet = Rc::new(Fleet::new(seed, dealers));
        fleet.sign_log().await;

        let mut callers = JoinSet::new();
        start(&fleet, &mut callers);
        let mut clocks = JoinSet::new();
        for number in 0..dealers {
            let fleet = Rc::clone(&fleet);
            clocks.spawn_local(async move { fleet.run_timers(number).await });
        }
        // Only two dealers advance the signed log. A third, if present, simulates an older version that does not.
        for number in 0..2 {
            let fleet = Rc::clone(&fleet);
            clocks.spawn_local(async move { fleet.run_log_job(number).await });
        }

        let mut deposited = BTreeMap::new();
        let mut covered = BTreeSet::new();
        let mut idle = 0;
        let mut steps = 0_u64;
        while !callers.is_empty() {
            // Let all runnable tasks continue until they block on the store.
            tokio::time::advance(STEP).await;
            while let Some(ended) = callers.try_join_next() {
                let (currency, chips, cases) =
                    ended.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()));
                *deposited.entry(currency).or_default() += chips;
                covered.extend(cases);
            }
            if let Some(Err(error)) = clocks.try_join_next() {
                std::panic::resume_unwind(error.into_panic());
            }

            idle = if fleet.scheduler.step() { 0 } else { idle + 1 };
            assert!(idle < MAX_IDLE_STEPS, "everybody waits for somebody else");
            inject_faults(&fleet, &mut dice, dealers);
            steps += 1;
            if steps.is_multiple_of(10) {
                fleet.tick();
            }
            if steps.is_multiple_of(STEPS_PER_LOG_TICK) {
                fleet.tick_log();
            }
        }

        clocks.shutdown().await;
        fleet.finish_pending_work().await;

        covered.extend(seats::check_tables(&fleet.store.data()));
        fleet.sign_log().await;
        log::check_log(&fleet.store.data());
        assert_eq!(fleet.store.data().deposited, deposited, "each deposit and withdrawal was carried out once");

        let audited = fleet.store.reconcile(None).await;
        let findings: Vec<_> = audited.findings.iter().map(ToString::to_string).collect();
        assert!(findings.is_empty(), "{findings:#?}");
        assert!(fleet.checker.compared.load(Ordering::Relaxed) > 0, "no table was caught up");
        verify_hands(&fleet);

        let hash = fingerprint(&fleet);
        (fleet.store.data().records, hash, covered)
    })
}

/// Checks that the evidence of each finished hand verifies, with no warning about a timer.
fn verify_hands(fleet: &Fleet) {
    let data = fleet.store.data();
    let keys = [forger::signer().verifier().clone()];
    for id in &data.ended {
        let records = data.hands[id].records.iter().map(|stored| stored.record.bytes.clone()).collect();
        let (verdict, mut warnings) =
            verdict_with_warnings(forger::signed_evidence(*id, records).to_json(Root([0; 32])), &keys);
        warnings.retain(|name| !["time runs backwards", "voided after the win"].contains(name));
        assert_eq!((verdict, warnings), ("PROVED", vec![]), "hand {id}");
    }
}

/// Advances the database clock, or occasionally injects a fault: a dealer restart, a database restart or a clock jump.
fn inject_faults(fleet: &Fleet, dice: &mut Dice, dealers: u64) {
    // Advancing the log takes few steps, so inject extra faults while it is in progress.
    let is_log_advancing = {
        let log = &fleet.store.data().log;
        log.leaves.len() as u64 > log.hashed.head.size
    };
    match dice.below(20_000) {
        100..130 if is_log_advancing => fleet.restart(dice.below(dealers)),
        130..160 if is_log_advancing => fleet.restart_database(),
        0..4 => fleet.restart(dice.below(dealers)),
        4 => fleet.restart_database(),
        5 => fleet.store.data().clock += 3_600_000_000,
        6 => fleet.store.data().clock -= 3_600_000_000,
        // These clock jumps are too small for the dealers to notice.
        7..10 => fleet.store.data().clock += 30_000,
        10..13 => fleet.store.data().clock -= 30_000,
        _ => fleet.store.data().clock += 150,
    }
}

/// Returns a hash of the last record of every hand and table.
fn fingerprint(fleet: &Fleet) -> Hash {
    let data = fleet.store.data();
    let stream = Stream::Table(razz_dealer::internal::ledger::TableId([0; 16]));
    let hands = data.hands.values().filter_map(|hand| hand.records.last());
    let all = hands.chain(data.tables.values().filter_map(|table| table.records.last()));
    all.fold(Hash::default(), |hash, last| chain(hash, &stream, Seq(1), &last.record.hash.0))
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn concurrent_dealers_keep_invariants_under_random_faults() {
    let actions = support::sample::size("RAZZ_SIMULATION_ACTIONS", 1, FULL_SAMPLE_RECORDS);
    let first = number_from_env("RAZZ_SIMULATION_SEED").unwrap_or(1);
    let next = AtomicU64::new(first);
    let done = AtomicU64::new(0);
    let covered = Mutex::new(BTreeSet::new());

    // Each thread takes the next seed until enough records are written. `simulate` checks the invariants.
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while done.load(Ordering::Relaxed) < actions {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    let played = std::panic::catch_unwind(|| run_all_tables(seed, RECORDS_PER_RUN));
                    let (records, _, cases) = played.unwrap_or_else(|failure| {
                        eprintln!("RAZZ_SIMULATION_SEED={seed} RAZZ_SIMULATION_ACTIONS=1 repeats this failure");
                        std::panic::resume_unwind(failure)
                    });
                    covered.lock().expect("no panic under this lock").extend(cases);
                    done.fetch_add(records, Ordering::Relaxed);
                }
            });
        }
    });

    let covered = covered.into_inner().expect("no panic under this lock");
    println!("{} records in {} runs, with {covered:?}", done.into_inner(), next.into_inner() - first);
    let all: BTreeSet<_> = seats::REQUIRED_CASES.into_iter().chain(caller::cuts::REQUIRED_CASES).collect();
    assert!(actions < FULL_SAMPLE_RECORDS || covered == all, "only these cases were met: {covered:?}");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn same_seed_reproduces_simulation_run() {
    const RECORDS: u64 = 3_000;

    let [first, repeated, other_seed] = [7, 7, 8].map(|seed| run_all_tables(seed, RECORDS));

    assert_eq!(first, repeated);
    assert_ne!(first.1, other_seed.1, "the hashes of the records");
}
