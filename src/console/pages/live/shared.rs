//! The event stream that all tabs of a browser share, because a browser allows only six connections to a host over
//! HTTP/1.1.
//!
//! The stream carries the updates for each page listed in the query, and the player's turns at all their tables.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::{BoxStream, unfold};
use serde_json::{Value, json};
use tokio::time::sleep;
use tokio_stream::StreamMap;

use super::encode;
use super::feed::{self, News};
use crate::client::{Problem, ProblemKind};
use crate::console::html::alerts;
use crate::console::http::{self, Answer};
use crate::console::visit::Visit;
use crate::pb;

const MAX_PAGES: usize = 32;
/// Tables without an open page are watched only while there are fewer streams than this. It is half of a player's limit
/// of 32, which leaves room for a second device.
const MAX_STREAMS: usize = 16;
/// The interval between heartbeats. `stream.js` gives up after 10 seconds of silence.
const HEARTBEAT: Duration = Duration::from_secs(3);

struct Shared {
    visit: Arc<Visit>,
    /// The table streams, keyed by table ID and page ID. The page ID is empty if no page shows the table.
    feeds: StreamMap<(String, String), BoxStream<'static, News>>,
    /// The result of [`alerts::seat`] for each table, or null until the table's first message arrives.
    seats: BTreeMap<String, Value>,
    /// Whether the player's tables have been listed. Until then, `seats` may be incomplete.
    is_listed: bool,
    lists: BoxStream<'static, Answer<Vec<String>>>,
    /// Reports at each heartbeat whether the dealer still responds to this visitor.
    heartbeats: BoxStream<'static, bool>,
}

/// Opens the shared stream. Each `watch` parameter in the query has the form `PAGE.TABLE.RESUME`. A page keeps its ID,
/// so that its forms keep their request IDs.
pub fn events(visit: &Arc<Visit>) -> Answer {
    visit.require("WatchTable")?;
    let (mut feeds, mut seats) = (StreamMap::new(), BTreeMap::new());
    for (_, value) in visit.params.pairs().into_iter().filter(|(name, _)| *name == "watch") {
        let Some([page, table, resume]) = parse(value).filter(|_| feeds.len() < MAX_PAGES) else {
            let why = format!("expected up to {MAX_PAGES} times watch=PAGE.TABLE.RESUME, with UUIDs as PAGE and TABLE");
            return Err(Problem::new(ProblemKind::Refused, why));
        };
        let own = visit.fork(page.to_owned(), format!("/tables/{table}"))?;
        feeds.insert((table.to_owned(), page.to_owned()), feed::follow(own, table, Some(resume)));
        seats.insert(table.to_owned(), Value::Null);
    }
    let heartbeats = repeat(visit, HEARTBEAT, |visit| async move {
        call!(visit, server.get_server_info(pb::GetServerInfoRequest::default())).is_ok()
    });
    let lists = repeat(visit, Duration::ZERO, own_tables);
    let shared = Shared { visit: Arc::clone(visit), feeds, seats, is_listed: false, lists, heartbeats };
    // Send the status first, so that each page can check which sign-in the stream belongs to.
    let first = tokio_stream::once(shared.status());
    let rest = unfold(shared, |mut shared| async { Some((shared.next().await?, shared)) });
    Ok(http::stream("text/event-stream", first.chain(rest)))
}

fn parse(watch: &str) -> Option<[&str; 3]> {
    let parts: [&str; 3] = watch.split('.').collect::<Vec<_>>().try_into().ok()?;
    parts[..2].iter().all(|id| uuid::Uuid::try_parse(id).is_ok()).then_some(parts)
}

/// Returns a stream that runs `call` after the delay `first`, and then once per heartbeat interval.
fn repeat<F>(visit: &Arc<Visit>, first: Duration, call: fn(Arc<Visit>) -> F) -> BoxStream<'static, F::Output>
where
    F: Future + Send + 'static,
{
    let answers = unfold((Arc::clone(visit), first), move |(visit, pause)| async move {
        sleep(pause).await;
        Some((call(Arc::clone(&visit)).await, (visit, HEARTBEAT)))
    });
    answers.boxed()
}

async fn own_tables(visit: Arc<Visit>) -> Answer<Vec<String>> {
    if visit.player().is_empty() {
        return Ok(Vec::new());
    }
    let player_id = visit.player().to_owned();
    let request = pb::ListTablesRequest { player_id, all_currencies: true, ..Default::default() };
    Ok(call!(visit, tables.list_tables(request))?.tables.into_iter().map(|table| table.table_id).collect())
}

impl Shared {
    async fn next(&mut self) -> Option<String> {
        loop {
            let before = (self.is_listed, self.seats.clone());
            let mut for_page = String::new();
            tokio::select! {
                is_alive = self.heartbeats.next() => return is_alive?.then(|| self.status()),
                tables = self.lists.next() => {
                    // Ignore a failed listing, because the existing table streams can continue without it.
                    if let Ok(tables) = tables? {
                        self.follow(&tables);
                    }
                }
                Some(((table, page), news)) = self.feeds.next() => {
                    let News::Table { seat, update } = news else { return None };
                    self.seats.extend(seat.map(|seat| (table, seat)));
                    for_page.extend(update.map(|update| encode(&json!({ "page": page, "update": update }))));
                }
            }
            if self.is_listed != before.0 || self.seats != before.1 {
                return Some(self.status() + &for_page);
            }
            if !for_page.is_empty() {
                return Some(for_page);
            }
        }
    }

    /// Starts watching the player's `tables`, and stops watching any other table that has no open page.
    fn follow(&mut self, tables: &[String]) {
        let left = self.feeds.keys().filter(|(table, page)| page.is_empty() && !tables.contains(table));
        let left: Vec<_> = left.cloned().collect();
        for key in &left {
            self.feeds.remove(key);
        }
        self.seats.retain(|id, _| self.feeds.keys().any(|(table, _)| table == id));
        for table in tables {
            if self.seats.contains_key(table) {
                continue;
            }
            let visit = self.visit.fork(String::new(), String::new()).ok().filter(|_| self.feeds.len() < MAX_STREAMS);
            self.seats.insert(table.clone(), if visit.is_some() { Value::Null } else { json!({ "isUnknown": true }) });
            self.feeds.extend(visit.map(|visit| ((table.clone(), String::new()), feed::follow(visit, table, None))));
        }
        self.is_listed = true;
    }

    fn status(&self) -> String {
        let (sign_in, left) = (alerts::sign_in(&self.visit), alerts::millis_left(&self.visit));
        encode(&json!({ "signIn": sign_in, "millisLeft": left, "seats": self.seats, "isListed": self.is_listed }))
    }
}
