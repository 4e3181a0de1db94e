//! The driver of one table, which seats six players and then plays hands with one call in flight at a time.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use anyhow::anyhow;
use tokio::sync::Semaphore;
use tokio::time::sleep;

use super::Plan;
use super::connections::Connections;
use super::journal::Journal;
use super::report::Metrics;
use crate::client::{Reason, Request, SuccessfulCall, view_of};
use crate::engine::{Action, Chips, Status, View};
use crate::lab::players::{Bots, Dice};
use crate::pb::{self, Coded, ErrorReason};
use crate::world::World;

const PLAYERS: i32 = 6;
const SMALL_BET: i64 = 20;
/// The chips that a player buys at the start, and again after losing their stack. This is a hundred big bets.
const BUY_IN: i64 = 200 * SMALL_BET;
/// A driver stops after this many consecutive rejected requests.
const MAX_REFUSALS: u32 = 20;
/// The maximum number of drivers that set up their tables concurrently. The service executes wallet transfers one at a
/// time, so with more drivers some calls would miss their deadline.
const MAX_SETUPS: usize = 64;

/// State shared by all drivers of a run.
pub(super) struct SharedState {
    pub metrics: Metrics,
    pub journal: Option<Journal>,
    pub clock: World,
    /// A random ID that distinguishes this run's table, player and request IDs from those of other runs.
    id: [u8; 8],
    /// When the run began, in milliseconds since 1970.
    start: u64,
    setups: Semaphore,
    timed: bool,
    /// The mean pause between two actions at a table, if the plan sets a rate.
    pause: Option<Duration>,
}

impl SharedState {
    pub fn new(clock: World, plan: &Plan) -> anyhow::Result<SharedState> {
        Ok(SharedState {
            metrics: Metrics::new()?,
            journal: plan.journal.as_deref().map(Journal::open).transpose()?,
            id: clock.random()?,
            start: u64::try_from(clock.now() / 1000).unwrap_or_default(),
            clock,
            setups: Semaphore::new(MAX_SETUPS),
            timed: plan.timed,
            pause: plan.rate.map(|rate| Duration::from_secs(1) * plan.tables / rate),
        })
    }
}

/// When a driver stops playing.
#[derive(Clone, Copy)]
pub(super) enum StopCondition {
    /// When all players are seated.
    Seated,
    /// At this time, in microseconds. The last hand may stay unfinished.
    Time(i64),
    /// After this many more hands.
    Hands(u64),
}

/// Plays all six seats of one table during a load test.
pub(super) struct Driver {
    pub number: u32,
    run: Arc<SharedState>,
    connections: Connections,
    bots: Bots,
    table_id: String,
    /// The number of request IDs generated so far.
    request_count: u64,
    /// Requests that must be sent before play continues.
    queue: VecDeque<Request>,
    /// The latest hand, and its view.
    hand: Option<(pb::Hand, View)>,
    finished_hands: u64,
    /// The number of consecutive rejected requests.
    refusals: u32,
    /// The schedule of this table's actions, if the plan sets a rate.
    pace: Option<Pace>,
    /// If set, collects the responses to `Act`.
    pub responses: Option<Vec<pb::Hand>>,
}

impl Driver {
    pub fn new(run: &Arc<SharedState>, number: u32, seed: u64, connections: Connections) -> Driver {
        // The table ID is a version 7 UUID. It consists of the run's start time, six bytes of the run's ID, and the
        // table's number.
        let mut random = [0; 10];
        random[..6].copy_from_slice(&run.id[..6]);
        random[6..].copy_from_slice(&number.to_be_bytes());
        let table_id = uuid::Builder::from_unix_timestamp_millis(run.start, &random).into_uuid().to_string();

        let bots = Bots::cautious(Dice::new(seed, u64::from(number)).below(u64::MAX));
        let mut driver = Driver {
            number,
            run: Arc::clone(run),
            connections,
            bots,
            table_id,
            request_count: 0,
            queue: VecDeque::new(),
            hand: None,
            finished_hands: 0,
            refusals: 0,
            pace: run.pause.map(|pause| Pace::new(pause, Dice::new(!seed, u64::from(number)), run.clock.clone())),
            responses: None,
        };
        driver.queue_table_setup();
        driver
    }

    /// Plays until `goal` is reached or `MAX_REFUSALS` consecutive requests are rejected, and then returns the driver.
    ///
    /// # Errors
    /// If the services do not respond for a minute, a response cannot be decoded, or the journal cannot be written.
    pub async fn play_until(mut self, goal: StopCondition) -> anyhow::Result<Driver> {
        let run = Arc::clone(&self.run);
        let _setup_permit = match goal {
            StopCondition::Seated => Some(run.setups.acquire().await?),
            StopCondition::Time(_) | StopCondition::Hands(_) => None,
        };

        let hands_before = self.finished_hands;
        while self.refusals < MAX_REFUSALS && !self.has_reached(goal, hands_before) {
            let request = self.next_request();
            if self.is_paced(&request)
                && let Some(pace) = &mut self.pace
            {
                let deadline = if let StopCondition::Time(end) = goal { end } else { i64::MAX };
                let is_due_by_deadline = pace.wait_until_due(deadline).await;
                if !is_due_by_deadline {
                    break;
                }
            }

            let sent_at = run.clock.now();
            match self.connections.send(&request, &run.metrics).await? {
                Ok(done) => self.handle_response(&request, done, sent_at)?,
                Err(refusal) => {
                    run.metrics.count_error(&refusal.reason);
                    self.refusals += 1;
                    self.handle_refusal(&refusal.reason).await?;
                }
            }
        }

        if let Some(pace) = &mut self.pace {
            pace.suspend();
        }
        Ok(self)
    }

    /// Whether `goal` is reached. The first `hands_before` hands do not count towards it.
    fn has_reached(&self, goal: StopCondition, hands_before: u64) -> bool {
        match goal {
            StopCondition::Seated => self.queue.is_empty(),
            StopCondition::Time(end) => self.run.clock.now() >= end,
            StopCondition::Hands(hands) => self.finished_hands - hands_before >= hands,
        }
    }

    /// Whether `request` waits for the schedule, if the run has one.
    fn is_paced(&self, request: &Request) -> bool {
        match request {
            Request::Act(_) => true,
            // The first deal waits too, because real tables do not all start at the same moment.
            Request::Deal(_) => self.hand.is_none(),
            _ => false,
        }
    }

    fn handle_response(&mut self, request: &Request, done: SuccessfulCall, sent: i64) -> anyhow::Result<()> {
        if matches!(request, Request::Act(_)) {
            self.run.metrics.record_act_latency(self.run.clock.now() - sent);
        }
        self.run.metrics.count_command();
        if let Some(journal) = &self.run.journal {
            journal.append(request, &done)?;
        }
        self.refusals = 0;
        if let Some(hand) = done.hand {
            self.update_hand(&hand)?;
            if let (Some(responses), Request::Act(_)) = (&mut self.responses, request) {
                responses.push(hand);
            }
        }
        Ok(())
    }

    /// Stores `hand` as the latest hand. If it has just ended, queues a new buy-in for each player without chips.
    fn update_hand(&mut self, hand: &pb::Hand) -> anyhow::Result<()> {
        let view = view_of(hand)
            .ok_or_else(|| anyhow!("table {}: the service sent a hand that cannot be read", self.table_id))?;
        let was_finished =
            self.hand.as_ref().is_some_and(|(_, before)| before.number == view.number && is_finished(before));
        if is_finished(&view) && !was_finished {
            self.run.metrics.count_hand();
            self.finished_hands += 1;
            let broke = view.seats.iter().filter(|seat| seat.stack == Chips::ZERO);
            for seat in broke.map(|seat| seat.seat) {
                self.queue_top_up(seat.number().into());
            }
        }
        self.hand = Some((hand.clone(), view));
        Ok(())
    }

    /// Reloads the hand after a rejected request, because the driver's copy may be stale.
    async fn handle_refusal(&mut self, reason: &Reason) -> anyhow::Result<()> {
        if *reason == ErrorReason::NotEnoughPlayers {
            (1..=PLAYERS).for_each(|seat| self.queue_top_up(seat));
        }
        let get = pb::GetTableRequest { table_id: self.table_id.clone(), as_player: String::new() };
        match self.connections.send(&Request::GetTable(get), &self.run.metrics).await? {
            // A table has no hand before its first deal.
            Ok(SuccessfulCall { hand, .. }) => hand.map_or(Ok(()), |hand| self.update_hand(&hand)),
            Err(refusal) if refusal.reason == ErrorReason::TableNotFound => Ok(()),
            Err(refusal) => {
                self.run.metrics.count_error(&refusal.reason);
                Ok(())
            }
        }
    }

    fn next_request(&mut self) -> Request {
        if let Some(request) = self.queue.pop_front() {
            return request;
        }

        let table_id = self.table_id.clone();
        let request_id = self.next_request_id();
        match &self.hand {
            Some((hand, view)) if view.status == Status::PlayedOut => {
                Request::Settle(pb::SettleRequest { hand_id: hand.hand_id.clone(), request_id })
            }
            Some((hand, view)) if view.status == Status::Playing => {
                // A hand in play always has a player to act. If this one has none, send the action anyway: the service
                // rejects it, and the report shows the error.
                let turn = hand.turn.clone().unwrap_or_default();
                let action = self.bots.choose(view).map_or(Action::Fold, |(_, action)| action);
                Request::Act(pb::ActRequest {
                    hand_id: hand.hand_id.clone(),
                    player_id: turn.player_id,
                    action: action.code(),
                    expected_seq: hand.seq,
                    request_id,
                    as_player: String::new(),
                })
            }
            hand => {
                let hand_number = hand.as_ref().map_or(0, |(hand, _)| hand.hand_number) + 1;
                Request::Deal(pb::DealRequest { table_id, hand_number, request_id, during_pause: false })
            }
        }
    }

    fn next_request_id(&mut self) -> String {
        self.request_count += 1;
        format!("{:016x}-{}-{}", u64::from_be_bytes(self.run.id), self.number, self.request_count)
    }

    fn player_id(&self, seat: i32) -> String {
        format!("{:016x}-{}-{seat}", u64::from_be_bytes(self.run.id), self.number)
    }

    /// Queues the requests that create the table and seat the players.
    fn queue_table_setup(&mut self) {
        let seconds = |seconds| self.run.timed.then_some(prost_types::Duration { seconds, nanos: 0 });
        let settings = pb::TableSettings {
            time_to_act: seconds(30),
            time_bank: seconds(60),
            stakes: Some(pb::Stakes { small_bet: SMALL_BET, ante: Some(2), bring_in: 5 }),
            rules: Some(pb::HouseRules { preset: pb::RulesPreset::Pokerstars.into(), ..pb::HouseRules::default() }),
            rake: Some(pb::Rake { none: true, ..pb::Rake::default() }),
            ..pb::TableSettings::default()
        };
        let table_id = self.table_id.clone();
        let request_id = self.next_request_id();
        let create = pb::CreateTableRequest { table_id, settings: Some(settings), request_id };
        self.queue.push_back(Request::CreateTable(create));

        for seat in 1..=PLAYERS {
            self.queue_deposit(seat);
            let table_id = self.table_id.clone();
            let player_id = self.player_id(seat);
            let request_id = self.next_request_id();
            let sit = pb::TakeSeatRequest {
                table_id,
                player_id,
                buy_in: BUY_IN,
                seat,
                request_id,
                ..pb::TakeSeatRequest::default()
            };
            self.queue.push_back(Request::TakeSeat(sit));
        }
    }

    /// Queues the requests that bring a new buy-in to a seat.
    fn queue_top_up(&mut self, seat: i32) {
        self.queue_deposit(seat);
        let table_id = self.table_id.clone();
        let player_id = self.player_id(seat);
        let request_id = self.next_request_id();
        self.queue.push_back(Request::AddChips(pb::AddChipsRequest {
            table_id,
            player_id,
            amount: BUY_IN,
            request_id,
        }));
    }

    fn queue_deposit(&mut self, seat: i32) {
        let player_id = self.player_id(seat);
        let request_id = self.next_request_id();
        self.queue.push_back(Request::Deposit(pb::DepositRequest {
            player_id,
            amount: BUY_IN,
            request_id,
            ..Default::default()
        }));
    }
}

fn is_finished(hand: &View) -> bool {
    matches!(hand.status, Status::Settled | Status::Voided(_))
}

/// Whether an ID has the form of [`Driver::player_id`], which is the same in all releases.
pub(crate) fn is_load_player(id: &str) -> bool {
    let [run, table, seat] = id.split('-').collect::<Vec<_>>()[..] else { return false };
    let is_run = run.len() == 16 && run.bytes().all(|digit| digit.is_ascii_hexdigit());
    is_run && table.parse::<u32>().is_ok() && seat.parse::<u8>().is_ok()
}

/// Separates a table's actions by random pauses, like those of real players. With fixed pauses, many tables could act
/// at the same moment.
pub(super) struct Pace {
    dice: Dice,
    clock: World,
    max_pause: u64,
    next: NextAction,
}

/// When the next action is due, in microseconds.
#[derive(Clone, Copy)]
enum NextAction {
    /// The action is due at this time.
    At(i64),
    /// The action is due this long after the table starts or resumes play.
    After(u64),
}

impl Pace {
    /// Creates a schedule whose pauses average `pause`.
    pub fn new(pause: Duration, mut dice: Dice, clock: World) -> Pace {
        let max_pause = u64::try_from(2 * pause.as_micros()).unwrap_or(u64::MAX);
        // Start partway through a pause, so that the action rate is correct from the beginning. The rest of such a
        // pause has the same distribution as the shorter of two random pauses.
        let next = NextAction::After(dice.below(max_pause).min(dice.below(max_pause)));
        Pace { dice, clock, max_pause, next }
    }

    /// Returns the time at which the next action is due. If the countdown was suspended, this resumes it.
    fn due_time(&mut self) -> i64 {
        let due = match self.next {
            NextAction::At(due) => due,
            NextAction::After(rest) => self.clock.now().saturating_add_unsigned(rest),
        };
        self.next = NextAction::At(due);
        due
    }

    /// Suspends the countdown and saves the remaining time. Otherwise all tables would act at once when play resumes.
    pub fn suspend(&mut self) {
        if let NextAction::At(due) = self.next {
            self.next = NextAction::After(u64::try_from(due - self.clock.now()).unwrap_or_default());
        }
    }

    /// Waits until the next action is due or `end` is reached, whichever is first. Returns whether the action is due.
    async fn wait_until_due(&mut self, end: i64) -> bool {
        let due = self.due_time();
        let left = u64::try_from(due.min(end) - self.clock.now()).unwrap_or_default();
        sleep(Duration::from_micros(left)).await;
        if due <= end {
            // Start the next pause no earlier than now, so that a table that is behind schedule does not catch up in a
            // burst.
            self.next =
                NextAction::At(due.max(self.clock.now()).saturating_add_unsigned(self.dice.below(self.max_pause)));
        }
        due <= end
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000;

    #[test]
    fn tables_act_at_staggered_times() {
        let start = World::scripted(0, 0, 0);
        let later = World::scripted(3600 * SECOND, 0, 0);
        let new = |table| Pace::new(Duration::from_secs(10), Dice::new(1, table), start.clone());
        let mut tables: Vec<Pace> = (0..10_000).map(new).collect();

        // The tables are spread over the pause at the start, and again when they resume an hour later.
        for clock in [start, later] {
            let mut due = 0;
            for table in &mut tables {
                table.clock = clock.clone();
                due += u32::from(table.due_time() < clock.now() + SECOND);
                table.suspend();
            }

            assert!((900..1100).contains(&due), "{due} of 10,000 tables act in the first tenth of a pause");
        }
    }
}
