//! The event stream that all tabs of a browser share, because a browser allows only six connections to a host over
//! HTTP/1.1.
//!
//! The stream carries the updates for each page listed in the query, and the player's turns at all their tables.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::{BoxStream, unfold};
use maud::html;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::sleep;
use tokio_stream::StreamMap;

use super::encode_sse_event;
use super::watcher::{self, LiveUpdate};
use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::alerts;
use crate::console::http::{self, PageResult};
use crate::console::pages::table::action_bar;
use crate::pb;

const MAX_PAGES: usize = 32;
/// The number of streams at which the console stops adding tables that no tab shows. It is half of a player's limit of
/// 32 streams, which leaves room for a second device.
const MAX_STREAMS: usize = 16;
/// The interval between heartbeats. `stream.js` gives up after 10 seconds of silence.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(3);
/// The pauses between the first listings after the player has taken or lost a seat. A director moves a player in two
/// calls, so a new seat follows shortly after a lost one.
const PAUSES_AFTER_MOVE_MS: &[u64] = &[0, 100, 200, 300, 400, 500, 500, 500, 500, 1000, 1000, 1000, 1000, 1000];

struct SharedStream {
    context: Arc<PageContext>,
    /// The table streams, keyed by table ID and page ID. The page ID is empty if no page shows the table.
    watchers: StreamMap<(String, String), BoxStream<'static, LiveUpdate>>,
    /// The result of [`alerts::own_turn_json`] for each table, or null until the table's first message arrives.
    seats: BTreeMap<String, Value>,
    /// Whether the player's tables have been listed. Until then, `seats` may be incomplete.
    is_listed: bool,
    table_lists: BoxStream<'static, PageResult<Vec<pb::TableSummary>>>,
    own_tables: watch::Sender<Vec<pb::TableSummary>>,
    /// Reports at each heartbeat whether the dealer still responds to this visitor.
    heartbeats: BoxStream<'static, bool>,
}

/// Opens the shared stream. Each `watch` parameter in the query has the form `PAGE.TABLE.RESUME`. Updates are rendered
/// with the original page ID, so that the request IDs in the page's forms do not change.
pub fn open_stream(context: &Arc<PageContext>) -> PageResult {
    context.require_permission("WatchTable")?;

    let own_tables = watch::Sender::new(Vec::new());
    let mut watchers = StreamMap::new();
    let mut seats = BTreeMap::new();
    for (_, value) in context.params.pairs().into_iter().filter(|(name, _)| *name == "watch") {
        let watch = if watchers.len() < MAX_PAGES { parse_watch_param(value) } else { None };
        let Some([page, table, resume]) = watch else {
            let why = format!("expected up to {MAX_PAGES} times watch=PAGE.TABLE.RESUME, with UUIDs as PAGE and TABLE");
            return Err(Problem::new(ProblemKind::Refused, why));
        };
        let page_context = context.clone_for_path(page.to_owned(), format!("/tables/{table}"))?;
        let updates = watcher::watch_table(page_context, table, Some(resume), own_tables.subscribe());
        watchers.insert((table.to_owned(), page.to_owned()), updates);
        seats.insert(table.to_owned(), Value::Null);
    }

    let heartbeats = poll_periodically(context, &[], |context| async move {
        call!(context, server.get_server_info(pb::GetServerInfoRequest::default())).is_ok()
    });
    let table_lists = poll_periodically(context, &[0], list_player_tables);
    let shared = SharedStream {
        context: Arc::clone(context),
        watchers,
        seats,
        is_listed: false,
        table_lists,
        own_tables,
        heartbeats,
    };

    // Send the status first, so that each page can check which sign-in the stream belongs to.
    let first = tokio_stream::once(shared.status_event());
    let rest = unfold(shared, |mut shared| async { Some((shared.next_event().await?, shared)) });
    Ok(http::streaming_response("text/event-stream", first.chain(rest)))
}

fn parse_watch_param(watch: &str) -> Option<[&str; 3]> {
    let parts: [&str; 3] = watch.split('.').collect::<Vec<_>>().try_into().ok()?;
    parts[..2].iter().all(|id| uuid::Uuid::try_parse(id).is_ok()).then_some(parts)
}

/// Returns a stream that runs `call` after each of the first pauses, and then once per heartbeat interval.
fn poll_periodically<F>(
    page: &Arc<PageContext>,
    first_pauses_ms: &'static [u64],
    call: fn(Arc<PageContext>) -> F,
) -> BoxStream<'static, F::Output>
where
    F: Future + Send + 'static,
{
    let results = unfold((Arc::clone(page), 0_usize), move |(page, count)| async move {
        sleep(first_pauses_ms.get(count).copied().map_or(HEARTBEAT_INTERVAL, Duration::from_millis)).await;
        Some((call(Arc::clone(&page)).await, (page, count + 1)))
    });
    results.boxed()
}

async fn list_player_tables(page: Arc<PageContext>) -> PageResult<Vec<pb::TableSummary>> {
    action_bar::list_tables(&page).await
}

impl SharedStream {
    /// Waits for the next text to send. Returns `None` to end the stream if a heartbeat fails or the visitor is signed
    /// out.
    async fn next_event(&mut self) -> Option<String> {
        loop {
            let was_listed = self.is_listed;
            let previous_seats = self.seats.clone();
            let mut page_event = String::new();
            tokio::select! {
                is_alive = self.heartbeats.next() => return is_alive?.then(|| self.status_event()),
                listing = self.table_lists.next() => {
                    // Ignore a failed listing, because the existing table streams can continue without it.
                    if let Ok(tables) = listing? {
                        let ids: Vec<String> = tables.iter().map(|table| table.table_id.clone()).collect();
                        self.sync_watched_tables(&ids);
                        if *self.own_tables.borrow() != tables {
                            self.own_tables.send_replace(tables);
                        }
                    }
                }
                Some(((table, page), live_update)) = self.watchers.next() => {
                    // The only other update is `SignedOut`.
                    let LiveUpdate::Table { seat, update, has_moved } = live_update else { return None };
                    if has_moved {
                        self.table_lists =
                            poll_periodically(&self.context, PAUSES_AFTER_MOVE_MS, list_player_tables);
                    }
                    if let Some(seat) = seat {
                        self.seats.insert(table, seat);
                    }
                    if let Some(update) = update {
                        page_event.push_str(&encode_sse_event(&json!({ "page": page, "update": update })));
                    }
                }
            }

            let has_status_changed = self.is_listed != was_listed || self.seats != previous_seats;
            if has_status_changed {
                return Some(self.status_event() + &page_event);
            }
            if !page_event.is_empty() {
                return Some(page_event);
            }
        }
    }

    /// Starts watching the player's `tables`, as far as `MAX_STREAMS` allows. Stops watching any other table that has
    /// no open page.
    fn sync_watched_tables(&mut self, tables: &[String]) {
        let left = self.watchers.keys().filter(|(table, page)| page.is_empty() && !tables.contains(table));
        let left: Vec<_> = left.cloned().collect();
        for key in &left {
            self.watchers.remove(key);
        }
        self.seats.retain(|id, _| self.watchers.keys().any(|(table, _)| table == id));

        for table in tables {
            if self.seats.contains_key(table) {
                continue;
            }
            if let Ok(context) = self.context.clone_for_path(String::new(), String::new())
                && self.watchers.len() < MAX_STREAMS
            {
                self.seats.insert(table.clone(), Value::Null);
                let updates = watcher::watch_table(context, table, None, self.own_tables.subscribe());
                self.watchers.insert((table.clone(), String::new()), updates);
            } else {
                self.seats.insert(table.clone(), json!({ "isUnknown": true }));
            }
        }

        self.is_listed = true;
    }

    fn status_event(&self) -> String {
        let sign_in = alerts::sign_in_key(&self.context);
        let left = alerts::millis_until_expiry(&self.context);
        let own_tables = self.own_tables.borrow();
        let links = html! { @for table in own_tables.iter() { p { (action_bar::render_link(&self.context, table)) } } };

        encode_sse_event(&json!({
            "signIn": sign_in, "millisLeft": left, "seats": self.seats, "isListed": self.is_listed,
            "links": links.into_string(),
        }))
    }
}
