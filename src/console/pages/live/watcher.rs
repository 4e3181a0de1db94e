//! Watches one table for the shared stream. Each watcher resumes automatically, so that an error at one table does not
//! interrupt the others.

use std::time::Duration;

use futures_util::stream::{BoxStream, unfold};
use futures_util::{StreamExt, TryStreamExt};
use maud::{Html, html};
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::{SentState, WatchStream, build_update, empty_update, open_watch_stream};
use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::{alerts, errors, felt, format, links};
use crate::console::http::PageResult;
use crate::console::pages::table::facts::own_seat;
use crate::console::pages::table::regions::render_regions;
use crate::console::pages::table::{action_bar, backfill};
use crate::pb;
use crate::pb::{GameEventType as Type, HandPlayerStatus as Status};

/// The longest wait for a message before reconnecting. The dealer sends one at least every 15 seconds.
const IDLE_TIMEOUT: Duration = Duration::from_secs(45);
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The maximum number of times that a new page's stream restarts. It restarts if the hand changes while the hand's
/// earlier events are being read.
const HISTORY_RETRIES: u8 = 3;

/// An item from one table's stream.
pub enum LiveUpdate {
    /// A change at the table, or an error of its stream. `seat` goes to all pages, and `update` only to the table's own
    /// page. `has_moved` is whether the visitor has just taken or lost a seat.
    Table { seat: Option<Value>, update: Option<Value>, has_moved: bool },
    /// The dealer has stopped accepting the visitor's token.
    SignedOut,
}

/// The latest list of the tables at which the visitor has a seat.
pub type OwnTables = watch::Receiver<Vec<pb::TableSummary>>;

struct TableWatcher {
    context: PageContext,
    table: String,
    /// Whether a tab shows this table. If not, only the player's turns are reported.
    has_page: bool,
    resume: String,
    stream: Option<WatchStream>,
    sent: SentState,
    /// The table in the last message.
    latest: Option<pb::Table>,
    /// Whether any message showed the visitor in a seat. The last one does not, if the visitor has left.
    has_been_seated: bool,
    own_tables: OwnTables,
    next_level: Option<prost_types::Timestamp>,
    failures: u32,
    history_retries: u8,
}

/// Returns a stream of updates for one table. `resume` is the resume token of the table's page, or `None` if no page
/// shows the table.
pub fn watch_table(
    page: PageContext,
    table: &str,
    resume: Option<&str>,
    own_tables: OwnTables,
) -> BoxStream<'static, LiveUpdate> {
    let watcher = TableWatcher {
        context: page,
        table: table.to_owned(),
        has_page: resume.is_some(),
        resume: resume.unwrap_or_default().to_owned(),
        stream: None,
        sent: SentState::default(),
        latest: None,
        has_been_seated: false,
        own_tables,
        next_level: None,
        failures: 0,
        history_retries: HISTORY_RETRIES,
    };

    // Each step yields an update and the watcher for the next step, or `None` in its place to end the stream.
    let updates = unfold(Some(watcher), |watcher| async {
        let mut watcher = watcher?;
        match watcher.next_update().await {
            Ok(update) => Some((update, Some(watcher))),
            Err(problem) if problem.kind == ProblemKind::NotAuthenticated => Some((LiveUpdate::SignedOut, None)),
            Err(problem) => {
                let will_retry = problem.kind == ProblemKind::Failed;
                Some((watcher.problem_update(&problem, will_retry), will_retry.then_some(watcher)))
            }
        }
    });
    updates.boxed()
}

impl TableWatcher {
    async fn next_update(&mut self) -> PageResult<LiveUpdate> {
        loop {
            if self.failures > 1 && self.stream.is_none() {
                sleep(RETRY_DELAY * (self.failures - 1).min(3)).await;
            }
            let problem = match Box::pin(self.read_message()).await {
                Ok(Some(update)) => return Ok(update),
                Ok(None) => continue,
                Err(problem) => problem,
            };

            self.failures = self.failures.saturating_add(1);
            match problem.kind {
                ProblemKind::Refused | ProblemKind::NotFound if !self.resume.is_empty() => self.resume.clear(),
                // The dealer ends each stream after a few minutes, so report a failure only if the retry fails too.
                ProblemKind::Failed if self.failures == 1 => {}
                _ => return Err(problem),
            }
        }
    }

    fn problem_update(&self, problem: &Problem, will_retry: bool) -> LiveUpdate {
        let notice = if will_retry {
            json!({ "trouble": format::text(&errors::explain(problem)).into_string() })
        } else {
            json!({ "end": self.render_access_lost(problem).into_string() })
        };
        // Until a retry succeeds, the pages cannot tell whether it is the visitor's turn at this table.
        let seat = Some(json!({ "isUnknown": will_retry }));
        LiveUpdate::Table { seat, update: self.has_page.then_some(notice), has_moved: false }
    }

    /// Renders the notice that replaces the table. A player who is moved away from a private table loses access too, so
    /// the page's script fills `#own-tables` from the status of the shared stream.
    fn render_access_lost(&self, problem: &Problem) -> Html {
        let last_hand = self.latest.as_ref().and_then(|table| table.hand.as_ref());
        let own_hand = last_hand.filter(|hand| self.context.plays_in(hand));

        html! {
            section.panel.narrow role="alert" {
                h1 { "You can no longer see this table" }
                @if problem.kind != ProblemKind::NotFound { p { (format::text(&errors::explain(problem))) } }
                @else if self.has_been_seated {
                    p { "It is private, and you no longer have a seat there. Any new seat appears here." }
                    @if let Some(hand) = own_hand { p { "Replay " (links::hand(&hand.hand_id, hand.hand_number)) "." } }
                } @else { p { "It was not found. If it is private, ask its host to add you as a guest." } }
                div id="own-tables" {}
                p { a href="/" { "Back to the room" } }
            }
        }
    }

    /// Reads one message from the dealer. If that yields no update, drops the stream so that the next call reconnects.
    async fn read_message(&mut self) -> PageResult<Option<LiveUpdate>> {
        let is_resumed = self.stream.is_none() && !self.resume.is_empty();
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => open_watch_stream(&self.context, &self.table, &self.resume).await?,
        };

        let until_level = self.next_level.map(|time| self.context.millis_until(time));
        let max_wait = if is_resumed { RETRY_DELAY } else { next_message_timeout(until_level) };
        let may_link_to_other_table =
            self.latest.as_ref().is_some_and(|table| action_bar::may_lack_seat(&self.context, table));
        let next = tokio::select! {
            next = timeout(max_wait, stream.try_next()) => next,
            Ok(()) = self.own_tables.changed(), if may_link_to_other_table => {
                self.stream = Some(stream);
                return Ok(Some(self.redraw_action_bar()));
            }
        };

        let update = match next {
            Ok(message) => {
                let message = message?.ok_or_else(|| Problem::new(ProblemKind::Failed, "the stream has ended"))?;
                self.failures = 0;
                self.handle_message(message).await
            }
            // A resumed stream is silent while the spectator delay holds back the next change, so send an empty update.
            Err(_) if is_resumed => {
                Some(LiveUpdate::Table { seat: None, update: Some(empty_update(&self.resume)), has_moved: false })
            }
            // Reconnect, because the stream is lost or a tournament level is due. A level change causes no event,
            // but a new stream starts with the current state.
            Err(_) => None,
        };

        self.stream = update.is_some().then_some(stream);
        Ok(update)
    }

    /// Only the action bar depends on the visitor's other tables. The clocks in the other regions would be out of date.
    fn redraw_action_bar(&mut self) -> LiveUpdate {
        let mut update = empty_update(&self.resume);
        if let Some(table) = &self.latest {
            let own_tables = self.own_tables.borrow();
            let SentState { actions, funds, missed_turn, .. } = &self.sent;
            let regions = render_regions(&self.context, table, actions, funds, missed_turn, &own_tables);
            let bar = regions.with_ids().into_iter().filter(|(id, _)| *id == "actions");
            update["regions"] = self.sent.record_changed_regions(bar).into();
        }
        LiveUpdate::Table { seat: None, update: Some(update), has_moved: false }
    }

    async fn handle_message(&mut self, mut message: pb::WatchTableResponse) -> Option<LiveUpdate> {
        let table = message.table.clone().unwrap_or_default();
        let seat = Some(alerts::own_turn_json(&self.context, &table));
        if !self.has_page {
            return Some(LiveUpdate::Table { seat, update: None, has_moved: false });
        }

        // A new page also needs the hand's earlier events.
        let is_first = self.resume.is_empty();
        if is_first && message.events.is_empty() {
            let earlier_events = backfill::fetch_events(&self.context, &table).await;
            if earlier_events.is_none() && self.history_retries > 0 {
                // The hand has changed since this message. Returning `None` makes the caller restart the stream.
                self.history_retries -= 1;
                return None;
            }
            message.events = earlier_events.unwrap_or_default();
        }

        let rewind = self.rewind_token(&message, is_first);
        self.resume.clone_from(&message.resume_token);
        self.next_level = table.level.as_ref().and_then(|level| level.next_level_time);

        let is_seated = |table: &pb::Table| own_seat(&self.context, table).is_some();
        let has_moved = self.latest.as_ref().is_some_and(|before| is_seated(before) != is_seated(&table));
        self.has_been_seated |= is_seated(&table);
        let own_tables = self.own_tables.borrow_and_update().clone();

        let mut update = build_update(&self.context, message, &mut self.sent, &own_tables).await;
        update["isFirst"] = is_first.into();
        update["rewind"] = rewind.into();
        if let Some(hand) = table.hand.as_ref().filter(|hand| !hand.deck_root.is_empty()) {
            let root = html! { "Deck root of hand " (hand.hand_number) ": " code { (hex::encode(&hand.deck_root)) } };
            update["regions"]["deck-root"] = root.into_string().into();
        }

        self.latest = Some(table);
        Some(LiveUpdate::Table { seat, update: Some(update), has_moved })
    }

    /// Returns the resume token from which a reloaded page receives this hand's events again, if `message` changes it.
    fn rewind_token(&self, message: &pb::WatchTableResponse, is_first: bool) -> Option<String> {
        let starts_hand = message.events.iter().any(|event| event.r#type() == Type::HandStarted);
        if starts_hand { Some(self.resume.clone()) } else { is_first.then(|| message.resume_token.clone()) }
    }
}

/// Returns how long to wait for a message. The wait is shorter if a tournament level is about to start, or was due in
/// the last few seconds, because the dealer's clock may be behind the console's.
fn next_message_timeout(until_level_ms: Option<i64>) -> Duration {
    match until_level_ms {
        Some(millis @ 1..) => IDLE_TIMEOUT.min(Duration::from_millis(millis.unsigned_abs() + 50)),
        Some(-5_000..=0) => RETRY_DELAY,
        _ => IDLE_TIMEOUT,
    }
}

// Animates an all-in runout. The dealer deals all remaining streets at once, and the page shows them one by one.

const THIRD: i32 = pb::Street::Third as i32;
const SEVENTH: i32 = pb::Street::Seventh as i32;
const MAX_STREET_MS: i64 = 700;

/// Returns how long to show each of `count` snapshots. Together they take at most half of the pause before the next
/// deal, so that the showdown is visible for the other half.
pub fn millis_per_street(table: &pb::Table, count: usize) -> i64 {
    let Some(pause) = table.settings.as_ref().and_then(|settings| settings.deal_after) else { return MAX_STREET_MS };
    let count = i64::try_from(count.max(1)).unwrap_or(i64::MAX);

    (format::millis(pause) / 2 / count).min(MAX_STREET_MS)
}

/// Returns a snapshot of the table before each street that was dealt after the last bet in `events`, if the hand has
/// reached a showdown. The snapshots reveal no card that `table` does not.
pub fn snapshots_per_street(table: &pb::Table, events: &[pb::GameEvent], own: &str) -> Vec<pb::Table> {
    if !table.hand.as_ref().is_some_and(felt::has_showdown) {
        return Vec::new();
    }

    let is_bet = |it: &&pb::GameEvent| {
        it.r#type() == Type::Acted && !matches!(it.action(), pb::ActionType::Show | pb::ActionType::Muck)
    };
    let streets = events.iter().rev().take_while(|it| !is_bet(it)).filter(|it| it.r#type() == Type::StreetDealt);
    let Some(first) = streets.last() else { return Vec::new() };

    // Hide the opponents' down cards, because seeing who has shown would give the result away. Leave them visible if
    // the rules turn all hands face up before the runout (R41).
    let last_shown = events.iter().rposition(|it| it.r#type() == Type::HandShown);
    let are_open = last_shown < events.iter().rposition(|it| it.r#type() == Type::StreetDealt);
    let mut table = table.clone();
    if !are_open && let Some(hand) = &mut table.hand {
        for player in hand.players.iter_mut().filter(|player| player.player_id != own) {
            player.cards.iter_mut().take(2).for_each(|card| "??".clone_into(card));
        }
    }

    ((first.street - 1).max(THIRD)..SEVENTH).map(|street| rewind_to_street(table.clone(), street)).collect()
}

/// Rewinds the table to `street`, by removing the later cards and everything that would give the result away.
fn rewind_to_street(mut table: pb::Table, street: i32) -> pb::Table {
    let Some(hand) = &mut table.hand else { return table };
    (hand.street, hand.turn, hand.end_time, hand.common_card) = (street, None, None, String::new());
    hand.set_status(pb::HandStatus::Playing);
    for player in &mut hand.players {
        player.cards.truncate(3 + street.abs_diff(THIRD) as usize);
        (player.stack, player.won, player.best_hand) = (player.starting_stack - player.paid_in, 0, String::new());
        if player.status() != Status::Folded {
            player.set_status(Status::In);
        }
        // Seat the player again, because a tournament table has already removed the eliminated players.
        let pb::HandPlayer { seat, player_id, display_name, stack: chips, .. } = player.clone();
        table.players.retain(|seated| seated.seat != seat);
        table.players.push(pb::TablePlayer { seat, player_id, display_name, chips, ..Default::default() });
    }
    table
}
