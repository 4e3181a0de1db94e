//! Converts game events and their actors into API messages, hiding the cards that the viewer may not see.

use super::hand::HIDDEN_CARD;
use super::tables::{chips_to_i64, display_name, leave_reason, saturating_i32, seat_number, timestamp};
use crate::dealer::Attribution;
use crate::engine::{Card, LeaveCause};
use crate::history::{GameEvent, KnownCards, Missing, What};
use crate::pb::{self, ActorType, Coded, GameEventType as Type};
use crate::record::Actor;

pub fn event_to_proto(event: &GameEvent, known: &KnownCards) -> pb::GameEvent {
    let about = event.about.as_ref();
    let card_text = |card: Option<Card>| card.map_or_else(|| HIDDEN_CARD.to_owned(), |card| card.to_string());
    let mut message = pb::GameEvent {
        r#type: event_type(&event.what).into(),
        text: event.text(known),
        time: Some(timestamp(event.at)),
        player_id: about.map(|(_, player)| player.to_string()).unwrap_or_default(),
        display_name: display_name(event.name.as_ref()),
        seat: about.map_or(0, |(seat, _)| seat_number(*seat)),
        cards: event.cards(known).into_iter().map(card_text).collect(),
        ..pb::GameEvent::default()
    };

    match &event.what {
        What::StreetDealt(street) => message.street = street.code(),
        What::AntePaid { chips: paid, all_in } => (message.chips, message.all_in) = (chips_to_i64(*paid), *all_in),
        What::Acted { action, chips: moved, total_bet, all_in, missing } => {
            message.action = action.code();
            (message.chips, message.total_bet) = (chips_to_i64(*moved), chips_to_i64(*total_bet));
            message.all_in = *all_in;
            message.timed_out = *missing == Some(Missing::TimedOut);
            message.away = *missing == Some(Missing::Away);
        }
        What::BetReturned(moved)
        | What::PotWon { chips: moved, .. }
        | What::HandSettled(moved)
        | What::SeatTaken(moved)
        | What::ChipsAdded(moved) => message.chips = chips_to_i64(*moved),
        What::SeatLeft(moved) => {
            (message.chips, message.leave_reason) = (chips_to_i64(*moved), leave_reason(LeaveCause::Asked).into());
        }
        What::SeatLost(moved, cause) => {
            (message.chips, message.leave_reason) = (chips_to_i64(*moved), leave_reason(*cause).into());
            if let LeaveCause::Eliminated { hand, stack } = *cause {
                (message.hand_number, message.starting_stack) = (saturating_i32(hand), chips_to_i64(stack));
            }
        }
        _ => {}
    }
    message
}

const fn event_type(what: &What) -> Type {
    match what {
        What::HandStarted(..) => Type::HandStarted,
        What::DeckCut { .. } => Type::DeckCut,
        What::AntePaid { .. } => Type::AntePaid,
        What::StreetDealt(_) => Type::StreetDealt,
        What::CardsDealt(_) => Type::CardsDealt,
        What::Acted { .. } => Type::Acted,
        What::TimeBankUsed(_) => Type::TimeBankUsed,
        What::ClockRestarted => Type::ClockRestarted,
        What::BetReturned(_) => Type::BetReturned,
        What::HandShown(..) => Type::HandShown,
        What::PotWon { .. } => Type::PotWon,
        What::HandSettled(_) => Type::HandSettled,
        What::HandVoided(_) => Type::HandVoided,
        What::DeckOpened(_) => Type::DeckOpened,
        What::SeatTaken(_) => Type::SeatTaken,
        What::ChipsAdded(_) => Type::ChipsAdded,
        What::SeatLeft(_) | What::SeatLost(..) => Type::SeatLeft,
        What::SatOut => Type::SatOut,
        What::SatIn => Type::SatIn,
        What::LeavesAfterHand | What::LeavesAfterPlay => Type::LeavesAfterHand,
        What::ConnectionChanged { .. } => Type::ConnectionChanged,
        What::SettingsChanged => Type::SettingsChanged,
        What::RanOutOfChips => Type::RanOutOfChips,
        What::ClosesAfterHand => Type::ClosesAfterHand,
        What::TableClosed => Type::TableClosed,
    }
}

pub fn actor_to_proto(attribution: &Attribution) -> pb::Actor {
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
