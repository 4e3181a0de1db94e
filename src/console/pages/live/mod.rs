//! The updates of live tables, as server-sent events.

mod feed;
pub mod players_page;
pub mod shared;

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::stream::{BoxStream, unfold};
use futures_util::{StreamExt, TryStreamExt};
use maud::{Markup, html};
use serde_json::{Map, Value, json};

use super::buy_in::Funds;
use super::table::regions;
use crate::client::{Problem, ProblemKind};
use crate::console::html::words;
use crate::console::http::{self, Answer};
use crate::console::visit::Visit;
use crate::pb::{self, GameEventType as Type};

/// One table alone. The response ends with the dealer's stream. Its reader then asks again, with the last resume token.
pub async fn events(visit: &Arc<Visit>, id: &str) -> Answer {
    let stream = match watch(visit, id, visit.params.get("resume")).await {
        Err(problem) if problem.kind == ProblemKind::Refused => watch(visit, id, "").await?,
        stream => stream?,
    };
    let updates = unfold(Some((Arc::clone(visit), stream, Sent::default())), |state| async {
        let (visit, mut stream, mut sent) = state?;
        match stream.try_next().await {
            Ok(message) => Some((encode(&update(&visit, message?, &mut sent).await), Some((visit, stream, sent)))),
            // The token is of no use any more.
            Err(problem) if matches!(problem.kind, ProblemKind::Refused | ProblemKind::NotFound) => {
                Some((encode(&no_change("")), None))
            }
            Err(_) => None,
        }
    });
    Ok(http::stream("text/event-stream", updates))
}

type Messages = BoxStream<'static, Answer<pb::WatchTableResponse>>;

async fn watch(visit: &Visit, id: &str, resume: &str) -> Answer<Messages> {
    let (table_id, resume_token) = (id.to_owned(), resume.to_owned());
    let request = pb::WatchTableRequest { table_id, as_player: visit.as_player(), resume_token };
    Ok(call!(visit, watch.watch_table(request))?.map_err(Problem::from).boxed())
}

/// JSON has no line breaks, so no text can end the event.
fn encode(message: &Value) -> String {
    format!("data: {message}\n\n")
}

fn no_change(resume: &str) -> Value {
    json!({ "regions": {}, "events": "", "resume": resume })
}

/// The regions as they were last sent. Only changed ones are sent again.
#[derive(Default)]
struct Sent {
    regions: HashMap<&'static str, String>,
    funds: Funds,
}

async fn update(visit: &Visit, mut message: pb::WatchTableResponse, sent: &mut Sent) -> Value {
    let (table, mut changed) = (message.table.unwrap_or_default(), Map::new());
    sent.funds.refresh(visit, &table).await;
    for (id, content) in regions(visit, &table, &sent.funds) {
        if !content.0.is_empty() && sent.regions.get(id) != Some(&content.0) {
            changed.insert(id.to_owned(), content.0.as_str().into());
            sent.regions.insert(id, content.0);
        }
    }
    if table.settings.as_ref().is_some_and(|settings| settings.self_service) {
        words::add_ids(&mut message.events);
    }
    let events = html! { @for event in &message.events { (line(visit, &table, event)) } };
    json!({ "regions": changed, "events": events.0, "resume": message.resume_token })
}

fn line(visit: &Visit, table: &pb::Table, event: &pb::GameEvent) -> Markup {
    let kind = event.r#type();
    let ended = table.hand.as_ref().filter(|hand| {
        matches!(kind, Type::HandSettled | Type::HandVoided)
            && hand.end_time == event.time
            && hand.players.iter().any(|player| visit.may_see(&player.player_id))
    });
    let is_heading = matches!(kind, Type::HandStarted | Type::StreetDealt);
    html! {
        p.street[is_heading].muted[matches!(kind, Type::AntePaid | Type::CardsDealt)] {
            (words::event(event))
            @if let Some(hand) = ended {
                ". " a href={ "/hands/" (hand.hand_id) } { "Replay hand " (hand.hand_number) }
            }
        }
    }
}
