//! Converts the attribution of an event into an `Actor` message.

use crate::dealer::Attribution;
use crate::pb::{self, ActorType};
use crate::record::Actor;

pub fn actor(attribution: &Attribution) -> pb::Actor {
    let (kind, name) = match attribution {
        Attribution::Direct(origin) | Attribution::Indirect(origin) => match Actor::parse(&origin.actor) {
            Actor::Player(id) => (ActorType::Player, id),
            Actor::Platform => (ActorType::Caller, origin.caller.as_str()),
            Actor::Dealer => (ActorType::Dealer, ""),
        },
        Attribution::Dealer | Attribution::CauseUnknown => (ActorType::Dealer, ""),
    };
    let indirect = matches!(attribution, Attribution::Indirect(_) | Attribution::CauseUnknown);
    pb::Actor { r#type: kind.into(), name: name.to_owned(), indirect }
}
