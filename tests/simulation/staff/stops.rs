//! Simulates an operator who stops and resumes play, while players buy in and a director pauses their tournament.

use std::collections::BTreeSet;
use std::rc::Rc;

use razz_dealer::internal::engine::{ClockHold, Micros, TableEvent};
use razz_dealer::internal::record::TableRecord;
use razz_dealer::internal::store::staff::SHARED_CASE;
use razz_dealer::internal::store::staff::StaffKind::{self, Pause, Reopen, Resume, Stop};

use super::{CASH, RUNS, StaffSimulation, TOURNAMENT};

const SECOND: i64 = 1_000_000;
const REQUIRED_CASES: [&str; 5] =
    ["buy-in during a stop", "deal after a stop", "pause outlasts a stop", "unfinished resumption", "unfinished stop"];

impl StaffSimulation {
    /// Returns the times of all deals, and of all buy-ins at the cash table.
    fn deal_and_buy_in_times(&self) -> BTreeSet<Micros> {
        let data = self.fleet.store.data();
        let records = data.tables[&CASH].records.iter().map(|stored| TableRecord::decode(&stored.record.bytes));
        let buy_ins = records.flatten().filter(|record| matches!(record.event, TableEvent::SeatTaken { .. }));
        buy_ins.map(|record| record.origin.at).chain(data.hands.keys().map(|hand| hand.began_at())).collect()
    }

    /// Stops or resumes play, and returns the time of the record. Half of the calls are interrupted by a crash after
    /// their commit, and left to the background jobs.
    async fn change_play(&self, kind: StaffKind) -> Micros {
        let request = self.context().staff_request(kind, "", "why", "");
        let stored_at = || {
            let data = self.fleet.store.data();
            data.staff.last_change_of_play().filter(|record| record.request == request).map(|record| record.at)
        };
        let must_crash = self.random_below(2) == 0;
        let crash = async {
            while !must_crash || stored_at().is_none() {
                tokio::time::sleep(crate::fleet::STEP).await;
            }
        };

        tokio::select! {
            biased;
            () = crash => {
                self.fleet.restart(self.random_below(8));
                let is_unfinished = (self.clock().hold == ClockHold::NoStop) == (kind == Stop);
                let case = if kind == Stop { "unfinished stop" } else { "unfinished resumption" };
                self.mark_covered(case, is_unfinished);
            }
            response = self.call(async |dealer| dealer.stop_or_resume_play(&request).await) => {
                assert_eq!(response.expect("a record").1, kind == Stop);
            }
        }
        stored_at().expect("a record")
    }

    /// Pauses or resumes the tournament at random, and returns whether it is paused.
    async fn pause_or_resume_at_random(&self) -> bool {
        let kind = self.pick(&[Pause, Resume, Resume]);
        let request = self.context().staff_request(kind, &TOURNAMENT[0].to_string(), "why", "");
        self.call(async |dealer| dealer.pause_or_resume(TOURNAMENT[0], &request).await).await.expect("a record");
        kind == Pause
    }

    async fn check_clock_copies(&self, is_halted: bool) {
        self.run_jobs().await;
        let copies = TOURNAMENT.map(|table| self.table_state(table).settings.stops().pause_time.is_some());
        assert_eq!(copies, [is_halted; 2]);
    }

    async fn run_operator(&self) {
        // A stop leaves a clock alone before its start, so the random jumps of the time must not reach back that far.
        self.fleet.store.data().clock += 24 * 3_600 * SECOND;

        while self.wait(100).await {
            self.pause_or_resume_at_random().await;
            let stopped_at = self.change_play(Stop).await;
            let earlier = self.deal_and_buy_in_times();

            // No job has run yet, so the other dealers may not have polled since the stop.
            self.fleet.store.data().clock += 3 * SECOND;
            self.wait(100).await;
            self.check_clock_copies(true).await;
            let halted = self.clock().stops;
            let is_paused = self.pause_or_resume_at_random().await;
            self.wait(100).await;

            let later = self.deal_and_buy_in_times();
            assert_eq!(later.difference(&earlier).find(|at| at.0 > stopped_at.0 + 3 * SECOND), None, "{stopped_at:?}");
            assert_eq!(self.clock().stops, halted, "the clock does not run during a stop");

            let hands = self.fleet.store.data().hands.len();
            self.change_play(Reopen).await;
            self.check_clock_copies(is_paused).await;
            self.wait(300).await;
            self.mark_covered("pause outlasts a stop", is_paused);
            self.mark_covered("deal after a stop", self.fleet.store.data().hands.len() > hands);
        }
    }
}

#[test]
fn stops_of_play_hold_under_random_faults() {
    let runs = support::sample::size("RAZZ_SIMULATION_STAFF_RUNS", 1, RUNS);
    let first = crate::number_from_env("RAZZ_SIMULATION_SEED").unwrap_or(1);
    let mut covered = BTreeSet::new();

    for seed in first..first + runs {
        println!("RAZZ_SIMULATION_SEED={seed}");
        let (.., cases) = crate::simulate(seed, &|fleet, callers| {
            let simulation = StaffSimulation::new(Rc::clone(fleet), seed);
            callers.spawn_local(async move {
                simulation.set_up().await;
                tokio::join!(simulation.run_players(), simulation.manage_cases(SHARED_CASE), simulation.run_operator());
                (simulation.currency, simulation.deposited.get(), simulation.covered.into_inner())
            });
        });
        covered.extend(cases);
    }

    assert!(
        runs < RUNS || REQUIRED_CASES.iter().all(|case| covered.contains(case)),
        "only these were met: {covered:?}"
    );
}
