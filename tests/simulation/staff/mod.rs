//! Simulates suspensions and tournament pauses. Two staff members open and end cases for the same players, who keep
//! trying to play, while a director pauses and resumes their tournament (R43). Each task checks that the guarantees of
//! its responses hold, regardless of what the other tasks and the dealers do.

mod stops;

use std::assert_matches;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::dealer::{Dealer, DealerError, RequestContext, TableRequest};
use razz_dealer::internal::engine::{
    Currency, Micros, PlayerId, Stops, TableCommand, TableEvent, TableSettings, TableState, TournamentClock, Viewer,
};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{TableId, WalletKey};
use razz_dealer::internal::record::TableRecord;
use razz_dealer::internal::store::StoreError;
use razz_dealer::internal::store::staff::StaffKind::{self, Freeze, Pause, Reinstate, Resume, Suspend};
use razz_dealer::internal::store::staff::{SHARED_CASE, StaffRecord, StaffRequest};

use crate::caller::context;
use crate::fleet::{Fleet, is_retryable};
use crate::tables::{TABLES, chips, schedule};

const CASH: TableId = TableId([1; 16]);
const TOURNAMENT: [TableId; 2] = [TableId([2; 16]), TableId([3; 16])];
const PLAYERS: [&str; 5] = ["ann", "bob", "cat", "dan", "eve"];

/// The number of records that one run writes.
const RECORDS: u64 = 1_500;
/// The number of runs in a full sample. Together they must cover all [`REQUIRED_CASES`].
const RUNS: u64 = 8;
const REQUIRED_CASES: [&str; 6] = [
    "another case stays open",
    "buy-in refused",
    "late retry",
    "moved while suspended",
    "outage",
    "unfinished suspension",
];

struct StaffSimulation {
    fleet: Rc<Fleet>,
    currency: Currency,
    dice: RefCell<Dice>,
    requests: Cell<u64>,
    deposited: Cell<i64>,
    covered: RefCell<BTreeSet<&'static str>>,
}

fn player_id(name: &str) -> PlayerId {
    PlayerId::new(name).expect("an id")
}

impl StaffSimulation {
    fn new(fleet: Rc<Fleet>, seed: u64) -> StaffSimulation {
        StaffSimulation {
            fleet,
            currency: Currency::new("cup").expect("a currency"),
            dice: RefCell::new(Dice::new(seed, 10)),
            requests: Cell::new(1),
            deposited: Cell::new(0),
            covered: RefCell::default(),
        }
    }

    fn random_below(&self, limit: u64) -> u64 {
        self.dice.borrow_mut().below(limit)
    }

    fn pick<T: Copy>(&self, choices: &[T]) -> T {
        self.dice.borrow_mut().pick(choices).expect("a choice")
    }

    fn context(&self) -> RequestContext {
        context(&self.requests.replace(self.requests.get() + 1).to_string())
    }

    fn mark_covered(&self, case: &'static str, occurred: bool) {
        self.covered.borrow_mut().extend(occurred.then_some(case));
    }

    /// Sleeps for a random time of up to `millis` while the other tasks run. Returns whether the run should continue.
    async fn wait(&self, millis: u64) -> bool {
        tokio::time::sleep(Duration::from_millis(self.random_below(millis))).await;
        self.fleet.store.data().records < RECORDS
    }

    /// Calls random dealers until one returns a success or a permanent error.
    async fn call<T>(&self, call: impl AsyncFn(Arc<Dealer>) -> Result<T, DealerError>) -> Result<T, DealerError> {
        loop {
            match Box::pin(self.fleet.call(self.random_below(8), &call)).await {
                Some(Err(error)) if is_retryable(&error) => {}
                Some(response) => return response,
                None => {}
            }
        }
    }

    fn table_state(&self, table: TableId) -> TableState {
        let data = self.fleet.store.data();
        TableRecord::decode(&data.tables[&table].records.last().expect("a record").record.bytes).expect("valid").state
    }

    fn clock(&self) -> TournamentClock {
        self.fleet.store.data().staff.clocks.values().next().expect("a clock").0
    }

    fn is_suspended(&self, player: &str) -> bool {
        self.fleet.store.data().staff.cases(player).any(|case| case.request.kind.is_suspension())
    }

    fn is_playing_at(&self, table: TableId, player: &str) -> bool {
        let seats = self.table_state(table).seats;
        seats
            .iter()
            .filter_map(|(_, occupant)| occupant.as_ref())
            .any(|occupant| occupant.player == player_id(player) && !occupant.leaving && !occupant.sitting_out)
    }

    /// Sends a table command. Returns its event, or `None` if the command was rejected.
    async fn change_table(&self, table: TableId, command: TableCommand) -> Option<TableEvent> {
        let context = self.context();
        match self.call(async |dealer| dealer.change_table(table, command.clone(), &context).await).await {
            Ok(changed) => return changed.event,
            Err(DealerError::Store(StoreError::Suspended)) => self.mark_covered("buy-in refused", table == CASH),
            Err(DealerError::PlayStopped { .. }) if table == CASH => self.mark_covered("buy-in during a stop", true),
            Err(DealerError::Rejected { .. }) => {}
            Err(error) => panic!("{command:?}: {error:?}"),
        }
        None
    }

    async fn set_up(&self) {
        let now = Micros(self.fleet.store.data().clock);
        let timed = TABLES[3].settings(&mut self.dice.borrow_mut(), now);
        let levels = Arc::new(Arc::unwrap_or_clone(schedule(now)).with_clock(true, Stops::default()));
        for table in [CASH, TOURNAMENT[0], TOURNAMENT[1]] {
            let tournament = (table != CASH).then(|| Arc::clone(&levels));
            let context = self.context();
            let settings = TableSettings { tournament, deal_after_ms: Some(2), cut_time_ms: 0, ..timed.clone() };
            self.call(async |dealer| dealer.create_table(table, settings.clone(), &context).await)
                .await
                .expect("a table");
        }

        for player in PLAYERS {
            let wallet = WalletKey::new(&player_id(player), &self.currency);
            let amount = chips(1_000_000);
            let context = self.context();
            self.call(async |dealer| dealer.deposit(wallet.clone(), amount, &context).await).await.expect("chips");
            self.deposited.set(self.deposited.get() + amount.units());
        }
    }

    /// Makes random players take a seat, sit in and move between tables, even while they are suspended.
    async fn run_players(&self) {
        while self.wait(5).await {
            let name = self.pick(&PLAYERS);
            let table = self.pick(&[CASH, TOURNAMENT[0], TOURNAMENT[1]]);
            let command = match self.random_below(3) {
                0 => TableCommand::TakeSeat { seat: None, player: player_id(name), chips: chips(200) },
                1 => TableCommand::SetSittingOut { player: player_id(name), sitting_out: false },
                _ => TableCommand::LeaveSeat { player: player_id(name), after_hand: false },
            };

            if let Some(TableEvent::SeatLeft { player, chips, .. }) = self.change_table(table, command).await
                && !chips.is_zero()
            {
                let was_suspended = self.is_suspended(name);
                let seated = self
                    .change_table(self.pick(&TOURNAMENT), TableCommand::TakeSeat { seat: None, player, chips })
                    .await;
                self.mark_covered(
                    "moved while suspended",
                    was_suspended && seated.is_some() && self.is_suspended(name),
                );
            }
        }
    }

    async fn change_case(&self, request: &StaffRequest) -> (StaffRecord, Vec<StaffRecord>) {
        let player = player_id(&request.subject);
        self.call(async |dealer| dealer.change_suspension(&player, request, false).await).await.expect("a record")
    }

    /// Repeatedly opens and ends cases with this ID. No other task uses the ID, so each case must stay as this task
    /// left it.
    async fn manage_cases(&self, case_id: &str) {
        let mut kinds = BTreeMap::<&str, StaffKind>::new();
        let mut done = Vec::<StaffRecord>::new();
        while self.wait(60).await {
            let player = self.pick(&PLAYERS[..3]);
            if let Some(first) =
                done.iter().find(|earlier| earlier.request.subject == player).filter(|_| self.random_below(4) == 0)
            {
                assert_eq!(self.change_case(&first.request).await.0, *first);
                self.mark_covered("late retry", true);
            }
            if let Some(kind) = kinds.get(player) {
                self.check_case(player, *kind).await;
            }

            let choices = [Suspend, Freeze, Reinstate, Reinstate, Reinstate];
            let kind = self.pick(if kinds.contains_key(player) { &choices[..] } else { &choices[..2] });
            let (record, open) = self.change_case(&self.context().staff_request(kind, player, "why", case_id)).await;
            assert_eq!(open.contains(&record), kind.is_suspension(), "{record:?} in {open:?}");

            self.mark_covered("another case stays open", kind == Reinstate && !open.is_empty());
            self.check_case(player, kind).await;
            kinds.insert(player, kind);
            done.push(record);
        }
    }

    async fn check_case(&self, player: &str, kind: StaffKind) {
        assert!(kind == Reinstate || !self.is_playing_at(CASH, player), "{player} plays while suspended");
        let wallet = WalletKey::new(&player_id(player), &self.currency);
        let context = self.context();
        match self.call(async |dealer| dealer.withdraw(wallet.clone(), chips(1), &context).await).await {
            Ok(_) if kind != Freeze => self.deposited.set(self.deposited.get() - 1),
            Err(DealerError::Store(StoreError::Suspended)) => {}
            other => panic!("{player} withdraws after {kind:?}: {:?}", other.err()),
        }
    }

    async fn change_pause(&self, kind: StaffKind) {
        let table = self.pick(&TOURNAMENT);
        let request = self.context().staff_request(kind, &table.to_string(), "why", "");
        self.call(async |dealer| dealer.pause_or_resume(table, &request).await).await.expect("a record");
        assert_eq!(
            TOURNAMENT.map(|table| self.table_state(table).settings.stops().pause_time.is_some()),
            [kind == Pause; 2]
        );
    }

    async fn run_director(&self) {
        let hands = || TOURNAMENT.map(|table| self.fleet.store.data().tables[&table].hands);
        while self.wait(300).await {
            if self.random_below(3) == 0 {
                self.simulate_outage().await;
            }

            self.change_pause(Pause).await;
            let dealt = hands();
            let stops = self.clock().stops;
            let context = self.context();
            self.wait(100).await;

            let deal = TableRequest::Deal { hand: dealt[0] + 1 };
            let refused =
                self.call(async |dealer| dealer.play(TOURNAMENT[0], &context, &deal, &Viewer::Public).await).await;
            assert_matches!(refused, Err(DealerError::Rejected { .. }));
            assert_eq!((hands(), self.clock().stops), (dealt, stops), "a pause stops the deals and the clock");

            self.change_pause(Resume).await;
        }
    }

    /// Simulates a minute in which no dealer runs, and checks that the tournament clock counts the outage once, however
    /// many dealers notice it.
    async fn simulate_outage(&self) {
        let before = self.clock();
        self.fleet.store.data().clock += 60_000_000;
        self.run_jobs().await;
        let gap = self.fleet.store.data().clock - before.alive_at.expect("a heartbeat").0;
        // Skip the check if the simulation has also moved the database clock by an hour.
        if (60_000_000..70_000_000).contains(&gap) {
            let counted = self.clock().stops.paused_ms - before.stops.paused_ms;
            assert!((59_000..70_000).contains(&counted), "an outage of a minute counts as {counted} ms");
            self.mark_covered("outage", true);
        }
    }

    async fn run_jobs(&self) {
        self.call(async |dealer| dealer.maintain_clocks().await).await.expect("the clocks");
        self.call(async |dealer| dealer.take_over_tables().await).await.expect("the tables");
    }

    async fn keep_running_jobs(&self) {
        while self.wait(50).await {
            self.run_jobs().await;
        }
    }

    /// Interrupts a final suspension and a final pause, and never retries them. The background jobs must finish both.
    async fn abandon_requests(&self) {
        let player = player_id(PLAYERS[4]);
        let suspend = self.context().staff_request(Suspend, player.as_str(), "why", "last");
        let pause = self.context().staff_request(Pause, &TOURNAMENT[0].to_string(), "why", "");

        tokio::join!(
            Box::pin(self.fleet.call(0, async |dealer| dealer.change_suspension(&player, &suspend, false).await)),
            Box::pin(self.fleet.call(0, async |dealer| dealer.pause_or_resume(TOURNAMENT[0], &pause).await)),
            async {
                self.wait(6).await;
                self.fleet.restart(0);
            }
        );
        let is_pending = || !self.fleet.store.data().staff.pending.is_empty();
        self.mark_covered("unfinished suspension", is_pending());

        // Run several rounds, because the job for pending suspensions retries a failed call only in its next round.
        for _ in 0..10 {
            self.run_jobs().await;
        }

        assert!(!is_pending());
        assert_eq!(TOURNAMENT.map(|table| self.table_state(table).settings.stops()), [self.clock().stops; 2]);
        for player in PLAYERS.into_iter().filter(|player| self.is_suspended(player)) {
            assert_eq!(
                [CASH, TOURNAMENT[0], TOURNAMENT[1]].map(|table| self.is_playing_at(table, player)),
                [false; 3],
                "{player}"
            );
        }
    }
}

async fn run_staff_simulation(fleet: Rc<Fleet>, seed: u64) -> (Currency, i64, BTreeSet<&'static str>) {
    let simulation = StaffSimulation::new(fleet, seed);
    simulation.set_up().await;

    tokio::join!(
        simulation.run_players(),
        simulation.manage_cases(SHARED_CASE),
        simulation.manage_cases("card"),
        simulation.run_director(),
        simulation.keep_running_jobs()
    );
    simulation.abandon_requests().await;
    (simulation.currency, simulation.deposited.get(), simulation.covered.into_inner())
}

#[test]
fn suspensions_and_pauses_hold_under_random_faults() {
    let runs = support::sample::size("RAZZ_SIMULATION_STAFF_RUNS", 1, RUNS);
    let first = crate::number_from_env("RAZZ_SIMULATION_SEED").unwrap_or(1);
    let mut covered = BTreeSet::new();

    for seed in first..first + runs {
        println!("RAZZ_SIMULATION_SEED={seed}");
        let (.., cases) = crate::simulate(seed, &|fleet, callers| {
            callers.spawn_local(run_staff_simulation(Rc::clone(fleet), seed));
        });
        covered.extend(cases);
    }

    assert!(
        runs < RUNS || REQUIRED_CASES.iter().all(|case| covered.contains(case)),
        "only these were met: {covered:?}"
    );
}
