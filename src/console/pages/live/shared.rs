//! One stream for all tabs of a browser, which has only six connections over HTTP/1.1.
//!
//! It has the updates of each page in the query, and the player's turns at all their tables.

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
/// Tables without a page are followed up to this many streams. The other half of a player's 32 is for a second device.
const MAX_STREAMS: usize = 16;
/// `stream.js` gives up after 10 seconds of silence.
const HEARTBEAT: Duration = Duration::from_secs(3);

struct Shared {
    visit: Arc<Visit>,
    /// By table and page. The page is empty if the table has none.
    feeds: StreamMap<(String, String), BoxStream<'static, News>>,
    /// What [`alerts::seat`] says of each table. Null until its first message.
    seats: BTreeMap<String, Value>,
    /// Until the player's tables are listed, `seats` lacks some.
    is_listed: bool,
    lists: BoxStream<'static, Answer<Vec<String>>>,
    /// Whether the dealer still answers this visitor.
    heartbeats: BoxStream<'static, bool>,
}

/// Each `watch` in the query is `PAGE.TABLE.RESUME`. A page keeps its id, so its forms keep their request ids.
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
    // The status comes first, so that a page sees whose stream it is.
    let first = tokio_stream::once(shared.status());
    let rest = unfold(shared, |mut shared| async { Some((shared.next().await?, shared)) });
    Ok(http::stream("text/event-stream", first.chain(rest)))
}

fn parse(watch: &str) -> Option<[&str; 3]> {
    let parts: [&str; 3] = watch.split('.').collect::<Vec<_>>().try_into().ok()?;
    parts[..2].iter().all(|id| uuid::Uuid::try_parse(id).is_ok()).then_some(parts)
}

/// Makes a call after `first`, and then once for each heartbeat.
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
                    // The open tables go on without the list.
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

    /// Follows these tables of the player, and no others without a page.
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
