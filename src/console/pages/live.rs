//! The updates of a live table, as server-sent events.

use std::sync::Arc;

use futures_util::stream::unfold;
use maud::{Markup, html};
use serde_json::{Map, json};

use super::table::regions;
use crate::client::{Problem, ProblemKind};
use crate::console::html::words;
use crate::console::http::{self, Answer};
use crate::console::visit::Visit;
use crate::pb::{self, GameEventType as Type};

/// The response ends with the dealer's stream. The script then asks again, with the last resume token.
pub async fn events(visit: &Arc<Visit>, id: &str) -> Answer {
    let watch =
        |resume_token| pb::WatchTableRequest { table_id: id.to_owned(), as_player: visit.as_player(), resume_token };
    let stream = match call!(visit, watch.watch_table(watch(visit.param("resume")))) {
        Err(problem) if problem.kind == ProblemKind::Refused => call!(visit, watch.watch_table(watch(String::new())))?,
        stream => stream?,
    };
    let updates = unfold(Some((Arc::clone(visit), stream, Sent::default())), |state| async {
        let (visit, mut stream, mut sent) = state?;
        match stream.message().await.map_err(Problem::from) {
            Ok(message) => Some((update(&visit, message?, &mut sent), Some((visit, stream, sent)))),
            // The token is of no use any more.
            Err(problem) if matches!(problem.kind, ProblemKind::Refused | ProblemKind::NotFound) => {
                Some((format!("data: {}\n\n", json!({ "regions": {}, "events": "", "resume": "" })), None))
            }
            Err(_) => None,
        }
    });
    Ok(http::stream("text/event-stream", updates))
}

/// The regions as they were last sent. Only changed ones are sent again.
type Sent = [String; 5];

fn update(visit: &Visit, message: pb::WatchTableResponse, sent: &mut Sent) -> String {
    let (table, mut changed) = (message.table.unwrap_or_default(), Map::new());
    for ((id, content), sent) in regions(visit, &table).into_iter().zip(sent) {
        if !content.0.is_empty() && content.0 != *sent {
            *sent = content.into_string();
            changed.insert(id.to_owned(), sent.as_str().into());
        }
    }
    let events = html! { @for event in &message.events { (line(visit, &table, event)) } };
    // JSON has no line breaks, so no text can end the event.
    format!("data: {}\n\n", json!({ "regions": changed, "events": events.0, "resume": message.resume_token }))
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
