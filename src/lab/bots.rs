//! Simple bots that play at a table of a running service, alone or alongside real players.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use super::players::{Bots, Dice};
use crate::client::{Client, FailedCall, Request, SuccessfulCall, follow, view_of};
use crate::cutter::{has_cut_time, spawn_bot_cutters};
use crate::engine::PlayerId;
use crate::ledger::TableId;
use crate::pb;
use crate::pb::{Coded, ErrorReason};

const BOT_IDS: [&str; 8] =
    ["bot-ada", "bot-bela", "bot-chen", "bot-dora", "bot-emil", "bot-fay", "bot-gus", "bot-hana"];
/// How often the bots retry a deal during a tournament break.
const BREAK_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Error reasons that just mean that another caller changed the table first. The bots ignore them, because the next
/// table update shows the new state.
const LOST_RACE_REASONS: [ErrorReason; 13] = [
    ErrorReason::AlreadySeated,
    ErrorReason::HandAlreadyDealt,
    ErrorReason::HandChanged,
    ErrorReason::HandInProgress,
    ErrorReason::HandNumberWrong,
    ErrorReason::HandPlayedOut,
    ErrorReason::HandSettled,
    ErrorReason::HandVoided,
    ErrorReason::NotEnoughPlayers,
    ErrorReason::NotSeated,
    ErrorReason::NotYourTurn,
    ErrorReason::TableFull,
    ErrorReason::TableClosed,
];

pub(crate) fn is_bot(player: &str) -> bool {
    BOT_IDS.contains(&player)
}

/// Returns how many of the first `bots` bots can play at `table`: those already seated, plus one for each free seat.
///
/// # Errors
/// If the table is closed or has no seat for any bot. The error is a message for the user.
pub fn room_for(table: &pb::Table, bots: usize) -> Result<usize, String> {
    if table.status() == pb::TableStatus::Closed {
        return Err(format!("table {} is closed and accepts no new players", table.table_id));
    }
    let seat_count = table.settings.as_ref().map_or(0, |settings| usize::try_from(settings.seat_count).unwrap_or(0));
    let names = &BOT_IDS[..bots.min(BOT_IDS.len())];
    let seated = table.players.iter().filter(|seat| names.contains(&seat.player_id.as_str())).count();
    match bots.min(seated + seat_count.saturating_sub(table.players.len())) {
        0 => Err(format!("table {} is full: all {seat_count} seats are taken", table.table_id)),
        room => Ok(room),
    }
}

/// Where and how bots play.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The ID of the table.
    pub table_id: String,
    /// The number of bots, up to 8.
    pub players: usize,
    /// Each bot's buy-in, in chips. `None` means fifty big bets, clamped to the table's limits.
    pub buy_in: Option<i64>,
    /// How long a bot thinks, on average.
    pub pace: Duration,
}

/// A group of bots that play at one table through the API.
pub struct TableBots {
    client: RetryingClient,
    plan: Plan,
    players: &'static [&'static str],
    strategy: Bots,
    dice: Dice,
}

impl TableBots {
    /// Creates the bots for a table. Each run needs a different random seed.
    pub fn new(client: Client, plan: Plan, seed: u64) -> TableBots {
        TableBots {
            client: RetryingClient::new(client, seed),
            players: &BOT_IDS[..plan.players.min(BOT_IDS.len())],
            plan,
            strategy: Bots::new(seed),
            dice: Dice::new(seed, 0),
        }
    }

    /// Plays until `stop` completes or the table is closed. The bots then leave with their chips. A bot that is still
    /// in a hand forfeits the hand, and leaves when it ends. Calls `on_disconnect` whenever the connection is lost.
    ///
    /// # Errors
    /// If the service rejects a request with a permanent error.
    pub async fn play(
        mut self,
        stop: impl Future<Output = ()>,
        on_disconnect: fn(&FailedCall),
    ) -> Result<(), FailedCall> {
        // Watch the table under the first bot's player ID, because updates to a spectator may be delayed.
        let viewer = self.players.first().copied().unwrap_or_default();
        let mut latest_table =
            track_latest_table_state(follow(self.client.inner(), &self.plan.table_id, viewer), on_disconnect);
        // The tasks that cut the deck run until this value is dropped.
        let mut cutter_tasks = None;
        tokio::pin!(stop);

        loop {
            let table = latest_table.borrow_and_update().clone()?;
            if table.status() == pb::TableStatus::Closed {
                return self.leave_table().await;
            }
            if cutter_tasks.is_none() && has_cut_time(&table) {
                cutter_tasks = self.spawn_deck_cutters();
            }

            if let Some(step) = next_step(&table, self.players) {
                tokio::select! {
                    () = &mut stop => return self.leave_table().await,
                    () = tokio::time::sleep(self.delay_before(&step, &table)) => {}
                }
                let result = self.execute_step(step, &table).await;
                if result.as_ref().is_err_and(is_play_suspended) {
                    // Retry after a pause, because no table update announces the end of a tournament break.
                    tokio::select! {
                        () = &mut stop => return self.leave_table().await,
                        () = tokio::time::sleep(BREAK_POLL_INTERVAL) => continue,
                    }
                }
                result?;
            }

            // Wait for the next update. Either this step changed the table, or another caller changed it first.
            tokio::select! {
                () = &mut stop => return self.leave_table().await,
                changed = latest_table.changed() => if changed.is_err() { return Ok(()) },
            }
        }
    }

    /// Starts a task for each bot that cuts the deck. The tasks are separate from play, so that thinking time never
    /// delays a cut.
    fn spawn_deck_cutters(&self) -> Option<JoinSet<anyhow::Result<()>>> {
        let table = TableId(uuid::Uuid::try_parse(&self.plan.table_id).ok()?.into_bytes());
        let players = self.players.iter().copied().filter_map(PlayerId::new).collect();
        Some(spawn_bot_cutters(self.client.inner(), table, players))
    }

    async fn leave_table(&mut self) -> Result<(), FailedCall> {
        for player in self.players {
            let table_id = self.plan.table_id.clone();
            let request_id = self.client.next_request_id();
            let player_id = (*player).to_owned();
            let leave = pb::LeaveSeatRequest {
                table_id,
                player_id,
                request_id,
                after_hand: true,
                ..pb::LeaveSeatRequest::default()
            };
            ignore_lost_race(self.client.send(&Request::LeaveSeat(leave)).await)?;
        }
        Ok(())
    }

    /// Returns how long the bots wait before `step`.
    fn delay_before(&mut self, step: &Step, table: &pb::Table) -> Duration {
        let pace = self.plan.pace;
        match step {
            // Think for 0.5 to 1.5 times `pace`, but use at most half of the time that is left to act.
            Step::Act(..) => {
                let thinking_time = pace / 2 + pace * u32::try_from(self.dice.below(1000)).unwrap_or_default() / 1000;
                let turn = table.hand.as_ref().and_then(|hand| hand.turn.as_ref());
                let left = turn.and_then(|turn| Duration::try_from(turn.time_left?).ok());
                left.map_or(thinking_time, |left| thinking_time.min(left / 2))
            }
            // Give the players time to read the result of the last hand.
            Step::Deal(_) => pace * 3,
            _ => Duration::ZERO,
        }
    }

    async fn execute_step(&mut self, step: Step, table: &pb::Table) -> Result<(), FailedCall> {
        let table_id = self.plan.table_id.clone();
        let request_id = self.client.next_request_id();
        let buy_in = self.plan.buy_in.unwrap_or_else(|| default_buy_in(table));
        let currency = table.settings.as_ref().map_or("", |settings| &settings.currency);

        let result = match step {
            Step::Sit(player) => {
                let player_id = player.to_owned();
                let sit = pb::TakeSeatRequest { table_id, player_id, request_id, ..pb::TakeSeatRequest::default() };
                let build_request = |buy_in| Request::TakeSeat(pb::TakeSeatRequest { buy_in, ..sit.clone() });
                self.client.buy_chips(player, currency, buy_in, build_request).await
            }
            Step::Refill(player, hand) => {
                // Use one request ID per player and hand, so that a stale table update cannot cause a second rebuy.
                let request_id = self.client.fixed_request_id(&format!("{player}-{hand}"));
                let add = pb::AddChipsRequest { table_id, player_id: player.to_owned(), amount: 0, request_id };
                let build_request = |amount| Request::AddChips(pb::AddChipsRequest { amount, ..add.clone() });
                self.client.buy_chips(player, currency, buy_in, build_request).await
            }
            Step::Act(player, hand_id) => self.act(player, hand_id).await,
            Step::SitIn(player) => {
                let sit_in = pb::SitInRequest { table_id, player_id: player.to_owned(), request_id };
                self.client.send(&Request::SitIn(sit_in)).await
            }
            Step::Deal(hand_number) => {
                let deal = pb::DealRequest { table_id, hand_number, request_id, during_pause: false };
                self.client.send(&Request::Deal(deal)).await
            }
        };

        ignore_lost_race(result)
    }

    /// Fetches the player's view of the hand, and acts if it is their turn.
    async fn act(&mut self, player: &str, hand_id: String) -> Result<SuccessfulCall, FailedCall> {
        let player_id = player.to_owned();
        let get = pb::GetHandRequest { hand_id: hand_id.clone(), as_player: player_id.clone() };
        let response = self.client.send(&Request::GetHand(get)).await?;
        let is_turn = |hand: &&pb::Hand| hand.turn.as_ref().is_some_and(|turn| turn.player_id == player);
        let Some(view) = response.hand.as_ref().filter(is_turn).and_then(view_of) else { return Ok(response) };
        let Some((_, action)) = self.strategy.choose(&view) else { return Ok(response) };
        let action = action.code();
        let expected_seq = response.seq;
        let request_id = self.client.next_request_id();
        let as_player = String::new();
        let act = pb::ActRequest { hand_id, player_id, action, expected_seq, request_id, as_player };
        self.client.send(&Request::Act(act)).await
    }
}

/// Returns fifty big bets, clamped to the table's buy-in limits.
fn default_buy_in(table: &pb::Table) -> i64 {
    let settings = table.settings.clone().unwrap_or_default();
    let most = if settings.max_buy_in > 0 { settings.max_buy_in } else { i64::MAX };
    settings.stakes.unwrap_or_default().small_bet.saturating_mul(100).min(most).max(settings.min_buy_in)
}

/// Whether a call failed because of a tournament break, or because play was stopped after the last table update.
fn is_play_suspended(failed: &FailedCall) -> bool {
    matches!(failed.reason.stated(), ErrorReason::TournamentPaused | ErrorReason::PlayStopped)
}

/// Returns the error of a failed call, unless the call only lost a race with another caller.
fn ignore_lost_race(result: Result<SuccessfulCall, FailedCall>) -> Result<(), FailedCall> {
    match result {
        Err(failed) if !LOST_RACE_REASONS.contains(&failed.reason.stated()) => Err(failed),
        _ => Ok(()),
    }
}

type LatestTable = watch::Receiver<Result<Arc<pb::Table>, FailedCall>>;

/// Turns a stream of table updates into a channel that holds only the latest state.
fn track_latest_table_state(
    mut updates: mpsc::Receiver<Result<pb::WatchTableResponse, FailedCall>>,
    lost: fn(&FailedCall),
) -> LatestTable {
    let (sender, latest) = watch::channel(Ok(Arc::default()));
    tokio::spawn(async move {
        while let Some(next) = updates.recv().await {
            let next = match next {
                Ok(update) => Ok(Arc::new(update.table.unwrap_or_default())),
                Err(failed) if failed.again => {
                    lost(&failed);
                    continue;
                }
                Err(failed) => Err(failed),
            };
            if sender.send(next).is_err() {
                return;
            }
        }
    });
    latest
}

/// What the bots do next.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// This player sits down.
    Sit(&'static str),
    /// This player has no chips left, and buys more. The second field is the number of the next hand.
    Refill(&'static str, i32),
    /// This player stops sitting out.
    SitIn(&'static str),
    /// This player must act in this hand.
    Act(&'static str, String),
    /// The bots deal the hand with this number.
    Deal(i32),
}

/// Returns the next step for these players, or `None` if they must wait for another player or the dealer.
pub fn next_step(table: &pb::Table, players: &[&'static str]) -> Option<Step> {
    let hand = table.hand.as_ref();
    if let Some(hand) = hand
        && let Some(turn) = &hand.turn
        && let Some(player) = players.iter().find(|player| **player == turn.player_id)
    {
        return Some(Step::Act(player, hand.hand_id.clone()));
    }
    if table.play_stopped {
        return None;
    }

    let is_between_hands =
        hand.is_none_or(|hand| matches!(hand.status(), pb::HandStatus::Settled | pb::HandStatus::Voided));
    let seat_of = |id: &str| table.players.iter().find(|seat| seat.player_id == id);
    for &player in players {
        let Some(seat) = seat_of(player) else { continue };
        let is_dealt_in = hand.is_some_and(|hand| hand.players.iter().any(|it| it.player_id == player));
        if seat.chips == 0 && (is_between_hands || !is_dealt_in) {
            return Some(Step::Refill(player, table.next_hand_number));
        }
        if seat.sitting_out {
            return Some(Step::SitIn(player));
        }
    }

    let settings = table.settings.as_ref()?;
    let is_full = table.players.len() >= usize::try_from(settings.seat_count).unwrap_or_default();
    if !is_full && let Some(player) = players.iter().find(|player| seat_of(player).is_none()) {
        return Some(Step::Sit(player));
    }

    let ready = table.players.iter().filter(|seat| seat.chips > 0 && !seat.sitting_out).count();
    (is_between_hands && ready > 1 && settings.deal_after.is_none()).then_some(Step::Deal(table.next_hand_number))
}

const TIMEOUT: Duration = Duration::from_secs(5);
/// The delay before the first retry. It doubles with each retry, up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// A client that generates request IDs and retries failed calls.
struct RetryingClient {
    client: Client,
    /// A prefix that distinguishes this run's request IDs from those of other runs.
    run_id: u64,
    request_count: u64,
}

impl RetryingClient {
    pub const fn new(client: Client, run_id: u64) -> RetryingClient {
        RetryingClient { client, run_id, request_count: 0 }
    }

    pub const fn inner(&self) -> &Client {
        &self.client
    }

    /// Returns a new request ID.
    pub fn next_request_id(&mut self) -> String {
        self.request_count += 1;
        format!("{:016x}-{}", self.run_id, self.request_count)
    }

    /// Returns a fixed request ID for an operation that must happen only once per run.
    fn fixed_request_id(&self, operation: &str) -> String {
        format!("{:016x}-{operation}", self.run_id)
    }

    /// Sends a request, and retries until it succeeds or fails permanently. The request takes effect at most once.
    pub async fn send(&mut self, request: &Request) -> Result<SuccessfulCall, FailedCall> {
        let mut pause = FIRST_PAUSE;
        loop {
            match request.send(&mut self.client, TIMEOUT).await {
                Err(failed) if failed.again => tokio::time::sleep(pause).await,
                result => return result,
            }
            pause = LONGEST_PAUSE.min(pause * 2);
        }
    }

    /// Sends a request that brings `amount` chips to the table. If the player's wallet in `currency` has too few,
    /// deposits the difference and retries.
    async fn buy_chips(
        &mut self,
        player: &str,
        currency: &str,
        mut amount: i64,
        request: impl Fn(i64) -> Request,
    ) -> Result<SuccessfulCall, FailedCall> {
        loop {
            let failed = match self.send(&request(amount)).await {
                Err(failed) => failed,
                done => return done,
            };

            match (failed.reason.stated(), failed.number("balance"), failed.number("min")) {
                (ErrorReason::BalanceTooLow, Some(balance), _) if balance < amount => {
                    let player_id = player.to_owned();
                    let request_id = self.next_request_id();
                    let deposit = pb::DepositRequest {
                        player_id,
                        amount: amount - balance,
                        currency: currency.to_owned(),
                        request_id,
                        ..Default::default()
                    };
                    self.send(&Request::Deposit(deposit)).await?;
                }
                // A player who returns soon after leaving must bring at least the chips that they left with.
                (ErrorReason::BuyInOutOfRange, _, Some(min)) if min > amount => amount = min,
                _ => return Err(failed),
            }
        }
    }
}
