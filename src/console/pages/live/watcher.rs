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
use crate::console::html::{alerts, errors, format, links};
use crate::console::http::PageResult;
use crate::console::pages::table::facts::own_seat;
use crate::console::pages::table::regions::render_regions;
use crate::console::pages::table::{backfill, own_seats};
use crate::pb::{self, GameEventType as Type};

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
            self.latest.as_ref().is_some_and(|table| own_seats::may_lack_seat(&self.context, table));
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
