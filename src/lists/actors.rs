//! Formats who caused an event as human-readable text. The code that prints the text must escape it for its output
//! format.

use crate::pb::{self, ActorType};
use crate::text::isolate_rtl;

/// Describes an actor, as in `player ann` or `caller "support"`. A caller's name is quoted so that it cannot be
/// mistaken for another actor.
pub(crate) fn describe_actor(actor: &pb::Actor) -> String {
    let who = match actor.r#type() {
        ActorType::Player => format!("player {}", actor.name),
        ActorType::Caller if actor.name.is_empty() => "an unnamed caller".to_owned(),
        ActorType::Caller => format!("caller \"{}\"", isolate_rtl(&actor.name.replace('"', "\"\""))),
        ActorType::Dealer if actor.indirect => return "the dealer, cause not found".to_owned(),
        ActorType::Dealer => "the dealer".to_owned(),
        ActorType::Unspecified => "an unknown actor".to_owned(),
    };
    if actor.indirect { format!("the dealer, after a request by {who}") } else { who }
}

/// Describes all actors of an event, or returns `None` if it has none.
pub(crate) fn describe_event_actors(event: &pb::GameEvent) -> Option<String> {
    let all: Vec<_> = event.actor.iter().chain(&event.cut_actors).map(describe_actor).collect();
    (!all.is_empty()).then(|| all.join(", "))
}
