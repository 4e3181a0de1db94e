//! Watches one table for the shared stream. Each watcher resumes automatically, so that an error at one table does not
//! interrupt the others.

use std::time::Duration;

use futures_util::stream::{BoxStream, unfold};
use futures_util::{StreamExt, TryStreamExt};
use maud::html;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use super::{Messages, Sent, no_change, update, watch};
use crate::client::{Problem, ProblemKind};
use crate::console::html::{alerts, refusals, words};
use crate::console::http::Answer;
use crate::console::pages::earlier;
use crate::console::visit::Visit;
use crate::pb::{self, GameEventType as Type};

/// The longest wait for a message before reconnecting. The dealer sends one at least every 15 seconds.
const SILENCE: Duration = Duration::from_secs(45);
const PAUSE: Duration = Duration::from_secs(1);
/// The maximum number of times that a new page's stream restarts because the hand changed while its history was read.
const HISTORY_RETRIES: u8 = 3;

/// An item from one table's stream.
pub enum News {
    /// The table has changed. `seat` goes to all pages, and `update` only to the table's own page.
    Table { seat: Option<Value>, update: Option<Value> },
    /// The dealer has stopped accepting the visitor's token.
    SignedOut,
}

struct Feed {
    visit: Visit,
    table: String,
    /// Whether a tab shows this table. If not, only the player's turns are reported.
    has_page: bool,
    resume: String,
    stream: Option<Messages>,
    sent: Sent,
    next_level: Option<prost_types::Timestamp>,
    failures: u32,
    history_retries: u8,
}

/// Returns a stream of updates for one table. `resume` is the resume token of the table's page, or `None` if no page
/// shows the table.
pub fn follow(visit: Visit, table: &str, resume: Option<&str>) -> BoxStream<'static, News> {
    let feed = Feed {
        visit,
        table: table.to_owned(),
        has_page: resume.is_some(),
        resume: resume.unwrap_or_default().to_owned(),
        stream: None,
        sent: Sent::default(),
        next_level: None,
        failures: 0,
        history_retries: HISTORY_RETRIES,
    };
    let news = unfold(Some(feed), |feed| async {
        let mut feed = feed?;
        let problem = match feed.next().await {
            Ok(news) => return Some((news, Some(feed))),
            Err(problem) => problem,
        };
        let (update, goes_on) = match problem.kind {
            ProblemKind::NotAuthenticated => return Some((News::SignedOut, None)),
            ProblemKind::Failed => (json!({ "trouble": words::text(&refusals::explain(&problem)).0 }), true),
            _ => (json!({ "end": end(&problem) }), false),
        };
        let (seat, update) = (Some(json!({ "isUnknown": goes_on })), feed.has_page.then_some(update));
        Some((News::Table { seat, update }, goes_on.then_some(feed)))
    });
    news.boxed()
}

impl Feed {
    async fn next(&mut self) -> Answer<News> {
        loop {
            if self.failures > 1 && self.stream.is_none() {
                sleep(PAUSE * (self.failures - 1).min(3)).await;
            }
            let problem = match Box::pin(self.read()).await {
                Ok(Some(news)) => return Ok(news),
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

    /// Reads one message from the dealer. If that yields no update, drops the stream so that the next call reconnects.
    async fn read(&mut self) -> Answer<Option<News>> {
        let is_resumed = self.stream.is_none() && !self.resume.is_empty();
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => watch(&self.visit, &self.table, &self.resume).await?,
        };
        let until_level = self.next_level.map(|time| self.visit.millis_until(time));
        let news = match timeout(if is_resumed { PAUSE } else { patience(until_level) }, stream.try_next()).await {
            Ok(message) => {
                let message = message?.ok_or_else(|| Problem::new(ProblemKind::Failed, "the stream has ended"))?;
                self.failures = 0;
                self.take(message).await
            }
            // The resumed stream is silent while a spectator's next change is delayed, so send an empty update.
            Err(_) if is_resumed => Some(News::Table { seat: None, update: Some(no_change(&self.resume)) }),
            // Reconnect. A level change sends no event, but the first message of a new stream has the new level.
            Err(_) => None,
        };
        self.stream = news.is_some().then_some(stream);
        Ok(news)
    }

    async fn take(&mut self, mut message: pb::WatchTableResponse) -> Option<News> {
        let table = message.table.clone().unwrap_or_default();
        let seat = Some(alerts::seat(&self.visit, &table));
        if !self.has_page {
            return Some(News::Table { seat, update: None });
        }
        let is_first = self.resume.is_empty();
        if is_first && message.events.is_empty() {
            match earlier::events(&self.visit, &table).await {
                None if self.history_retries > 0 => {
                    self.history_retries -= 1;
                    return None;
                }
                events => message.events = events.unwrap_or_default(),
            }
        }
        // `rewind` is the resume token from which a reloaded page receives this hand's events again.
        let starts_hand = message.events.iter().any(|event| event.r#type() == Type::HandStarted);
        let rewind =
            if starts_hand { Some(self.resume.clone()) } else { is_first.then(|| message.resume_token.clone()) };
        self.resume.clone_from(&message.resume_token);
        self.next_level = table.level.as_ref().and_then(|level| level.next_level_time);
        let mut update = update(&self.visit, message, &mut self.sent).await;
        update["isFirst"] = is_first.into();
        update["rewind"] = rewind.into();
        if let Some(hand) = table.hand.as_ref().filter(|hand| !hand.deck_root.is_empty()) {
            let root = html! { "Deck root of hand " (hand.hand_number) ": " code { (hex::encode(&hand.deck_root)) } };
            update["regions"]["deck-root"] = root.0.into();
        }
        Some(News::Table { seat, update: Some(update) })
    }
}

/// Returns how long to wait for a message, which is less if a level is about to start. Allows for the dealer's clock
/// being a few seconds behind the console's.
fn patience(until_level_ms: Option<i64>) -> Duration {
    match until_level_ms {
        Some(millis @ 1..) => SILENCE.min(Duration::from_millis(millis.unsigned_abs() + 50)),
        Some(-5_000..=0) => PAUSE,
        _ => SILENCE,
    }
}

/// Renders the notice that replaces a table when the visitor loses access to it.
fn end(problem: &Problem) -> String {
    let page = html! {
        section.panel.narrow role="alert" {
            h1 { "You can no longer see this table" }
            @if problem.kind == ProblemKind::NotFound {
                p { "It was not found. If it is private, ask its host to add you as a guest." }
            } @else { p { (words::text(&refusals::explain(problem))) } }
            p { a href="/" { "Back to the room" } }
        }
    };
    page.0
}
