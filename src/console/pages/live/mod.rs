//! Streams live table updates to the browser as server-sent events.

pub mod shared;
mod watcher;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{BoxStream, unfold};
use futures_util::{StreamExt, TryStreamExt};
use hyper::http::request::Parts;
use maud::{Html, html};
use serde_json::{Map, Value, json};
use tokio::time::timeout;

use super::table::action_bar::Funds;
use super::table::missed_turn::MissedTurn;
use super::table::regions::{render_felt, render_outcome, render_regions};
use super::table::{backfill, mucked};
use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::last_actions::LastActions;
use crate::console::html::{alerts, format};
use crate::console::http::{self, PageResult, Params, Response};
use crate::console::{Console, guard, verify};
use crate::pb::{self, GameEventType as Type};

/// Streams the updates of a single table. The response ends when the dealer's stream does, and the client then
/// reconnects with the last resume token.
pub async fn stream_table(page: &Arc<PageContext>, id: &str) -> PageResult {
    let stream = match open_watch_stream(page, id, page.params.get("resume")).await {
        Err(problem) if problem.kind == ProblemKind::Refused => open_watch_stream(page, id, "").await?,
        stream => stream?,
    };

    let updates = unfold(Some((Arc::clone(page), stream, SentState::default())), |state| async {
        let (page, mut stream, mut sent) = state?;
        match stream.try_next().await {
            Ok(message) => Some((
                encode_sse_event(&build_update(&page, message?, &mut sent, &[]).await),
                Some((page, stream, sent)),
            )),
            // The resume token is unusable, so clear the client's copy.
            Err(problem) if matches!(problem.kind, ProblemKind::Refused | ProblemKind::NotFound) => {
                Some((encode_sse_event(&empty_update("")), None))
            }
            Err(_) => None,
        }
    });
    Ok(http::streaming_response("text/event-stream", updates))
}

type WatchStream = BoxStream<'static, PageResult<pb::WatchTableResponse>>;

async fn open_watch_stream(page: &PageContext, id: &str, resume: &str) -> PageResult<WatchStream> {
    let table_id = id.to_owned();
    let resume_token = resume.to_owned();
    let request = pb::WatchTableRequest { table_id, as_player: page.impersonated_player_id(), resume_token };
    Ok(call!(page, watch.watch_table(request))?.map_err(Problem::from).boxed())
}

/// Encodes a server-sent event. Compact JSON contains no line breaks, so the content cannot end the event early.
fn encode_sse_event(message: &Value) -> String {
    format!("data: {message}\n\n")
}

fn empty_update(resume: &str) -> Value {
    json!({ "regions": {}, "events": "", "resume": resume })
}

/// The state that was last sent to the browser. A region is sent again only if it has changed.
#[derive(Default)]
struct SentState {
    regions: HashMap<&'static str, String>,
    funds: Funds,
    missed_turn: MissedTurn,
    /// The ID of the hand that `actions` belong to, or `None` before the first update.
    hand_id: Option<String>,
    actions: LastActions,
}

impl SentState {
    /// Updates the seats' last actions from `events`, which must belong to the table's current hand.
    async fn track_actions(&mut self, page: &PageContext, table: &pb::Table, events: &[pb::GameEvent]) {
        let hand_id = table.hand.as_ref().map_or_default(|hand| hand.hand_id.clone());
        let before = self.hand_id.replace(hand_id);
        if before != self.hand_id {
            self.actions = LastActions::default();
        }
        self.actions.apply_events(events);
        let has_missed_events = before.is_none() && !events.iter().any(|event| event.r#type() == Type::HandStarted);
        if has_missed_events {
            self.actions.apply_events(&backfill::fetch_events(page, table).await.unwrap_or_default());
        }
    }

    /// Returns the regions that changed, and records them as sent. An empty region is left out, so the page keeps its
    /// previous content.
    fn record_changed_regions(
        &mut self,
        regions: impl IntoIterator<Item = (&'static str, Html)>,
    ) -> Map<String, Value> {
        let mut changed = Map::new();
        for (id, content) in regions {
            let content = content.into_string();
            if !content.is_empty() && self.regions.get(id) != Some(&content) {
                changed.insert(id.to_owned(), content.as_str().into());
                self.regions.insert(id, content);
            }
        }
        changed
    }
}

async fn build_update(
    page: &PageContext,
    mut message: pb::WatchTableResponse,
    sent: &mut SentState,
    own_tables: &[pb::TableSummary],
) -> Value {
    let mut table = message.table.unwrap_or_default();
    mucked::hide_on_table(&mut table, page.player());
    mucked::hide_in_events(&mut message.events, page.player());
    sent.funds.refresh_amounts(page, &table).await;
    Box::pin(sent.missed_turn.track(page, &table, &message.events)).await;

    // While a stream catches up, a message's events can belong to an earlier hand than the one in its table state.
    let events_hand_id = message.events_hand_id;
    let is_behind =
        !events_hand_id.is_empty() && table.hand.as_ref().is_some_and(|hand| hand.hand_id != events_hand_id);
    let current_events = if is_behind { &[][..] } else { &message.events };
    Box::pin(sent.track_actions(page, &table, current_events)).await;

    let runout: Vec<String> = watcher::snapshots_per_street(&table, current_events, page.player())
        .into_iter()
        .map(|snapshot| render_felt(page, &snapshot, &sent.actions, &sent.funds).into_string())
        .collect();
    let street_ms = watcher::millis_per_street(&table, runout.len());

    let mut regions = render_regions(page, &table, &sent.actions, &sent.funds, &sent.missed_turn, own_tables);

    // If these events end the previous hand, fetch that hand to show its winners, because the table no longer has it.
    if is_behind
        && ends_previous_hand(&table, message.events_hand_number, &message.events)
        && regions.winners.clone().into_string().is_empty()
    {
        regions.winners = render_outcome(&table, Box::pin(backfill::fetch_hand(page, events_hand_id)).await.as_ref());
    }
    let changed = sent.record_changed_regions(regions.with_ids());

    if table.settings.as_ref().is_some_and(|settings| settings.self_service) {
        format::append_player_ids(&mut message.events);
    }
    let events = html! { @for event in &message.events { (render_event(page, &table, event)) } };

    let hand = table.hand.map(|hand| hand.hand_number);
    let resume = message.resume_token;
    json!({
        "regions": changed, "events": events.into_string(), "resume": resume, "hand": hand, "runout": runout,
        "streetMs": street_ms,
    })
}

/// Returns whether `events` end the hand before the table's own, which is number `next_hand_number - 1`.
fn ends_previous_hand(table: &pb::Table, events_hand_number: i32, events: &[pb::GameEvent]) -> bool {
    events_hand_number + 2 == table.next_hand_number && events.iter().any(ends_hand)
}

fn ends_hand(event: &pb::GameEvent) -> bool {
    matches!(event.r#type(), Type::HandSettled | Type::HandVoided)
}

fn render_event(page: &PageContext, table: &pb::Table, event: &pb::GameEvent) -> Html {
    let kind = event.r#type();
    let ended = table.hand.as_ref().filter(|hand| {
        ends_hand(event)
            && hand.end_time == event.time
            && hand.players.iter().any(|player| page.may_see_player(&player.player_id))
    });
    let is_heading = matches!(kind, Type::HandStarted | Type::StreetDealt);
    // The page's script uses these attributes to hide the cards of a player who folds.
    let [dealt, folds] =
        [kind == Type::CardsDealt, event.action() == pb::ActionType::Fold].map(|it| it.then_some(event.seat));

    html! {
        p.street[is_heading].muted[matches!(kind, Type::AntePaid | Type::CardsDealt)]
            data-start[kind == Type::HandStarted] data-dealt=[dealt] data-folds=[folds] {
            (format::render_event(event))
            @if let Some(hand) = ended {
                ". " a href={ "/hands/" (hand.hand_id) } { "Replay hand " (hand.hand_number) }
            }
        }
    }
}

/// How long to wait for the dealer to identify the visitor. The timeout is short, because the page also works without a
/// dealer.
const IDENTIFY_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the `/verify` page with alerts in its footer, or `None` if the dealer does not identify the visitor as a
/// player in time.
pub async fn players_page(console: Arc<Console>, request: &Parts) -> Option<Response> {
    let token = guard::token_from_cookie(request);
    let begin = PageContext::new(console, request, token.as_deref(), Params::default());
    let page = timeout(IDENTIFY_TIMEOUT, Box::pin(begin)).await.ok()?.ok()?;
    (!page.player().is_empty())
        .then(|| http::file_response(verify::HTML, verify::page_with_footer(&alerts::render(&page).into_string())))
}
