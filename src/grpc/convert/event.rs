//! Converts game events and their actors into API messages, hiding the cards that the viewer may not see.

use super::hand::HIDDEN_CARD;
use super::scalars::{chips_to_i64, display_name, leave_reason, saturating_i32, seat_number};
use crate::dealer::Attribution;
use crate::engine::{Card, LeaveCause};
use crate::history::{AutoActionReason, GameEvent, GameEventKind, KnownCards};
use crate::pb::{self, ActorType, Coded, GameEventType as Type, timestamp};
use crate::record::Actor;

pub fn event_to_proto(event: &GameEvent, known: &KnownCards) -> pb::GameEvent {
    let about = event.about.as_ref();
    let card_text = |card: Option<Card>| card.map_or_else(|| HIDDEN_CARD.to_owned(), |card| card.to_string());
    let mut message = pb::GameEvent {
        r#type: event_type(&event.what).into(),
        text: event.text(known),
        time: Some(timestamp(event.at)),
        player_id: about.map_or_default(|(_, player)| player.to_string()),
        display_name: display_name(event.name.as_ref()),
        seat: about.map_or(0, |(seat, _)| seat_number(*seat)),
        cards: event.cards(known).into_iter().map(card_text).collect(),
        ..pb::GameEvent::default()
    };

    match &event.what {
        GameEventKind::StreetDealt(street) => message.street = street.code(),
        GameEventKind::AntePaid { chips: paid, all_in } => {
            (message.chips, message.all_in) = (chips_to_i64(*paid), *all_in);
        }
        GameEventKind::Acted { action, chips: moved, total_bet, all_in, missing } => {
            message.action = action.code();
            (message.chips, message.total_bet) = (chips_to_i64(*moved), chips_to_i64(*total_bet));
            message.all_in = *all_in;
            message.timed_out = *missing == Some(AutoActionReason::TimedOut);
            message.away = *missing == Some(AutoActionReason::Away);
        }
        GameEventKind::BetReturned(moved)
        | GameEventKind::PotWon { chips: moved, .. }
        | GameEventKind::HandSettled(moved)
        | GameEventKind::SeatTaken(moved)
        | GameEventKind::ChipsAdded(moved) => message.chips = chips_to_i64(*moved),
        GameEventKind::SeatLeft(moved) => {
            (message.chips, message.leave_reason) = (chips_to_i64(*moved), leave_reason(LeaveCause::Asked).into());
        }
        GameEventKind::SeatLost(moved, cause) => {
            (message.chips, message.leave_reason) = (chips_to_i64(*moved), leave_reason(*cause).into());
            if let LeaveCause::Eliminated { hand, stack } = *cause {
                (message.hand_number, message.starting_stack) = (saturating_i32(hand), chips_to_i64(stack));
            }
        }
        GameEventKind::SatOutForNewTerms => message.for_new_terms = true,
        _ => {}
    }
    message
}

const fn event_type(what: &GameEventKind) -> Type {
    match what {
        GameEventKind::HandStarted(..) => Type::HandStarted,
        GameEventKind::DeckCut { .. } => Type::DeckCut,
        GameEventKind::AntePaid { .. } => Type::AntePaid,
        GameEventKind::StreetDealt(_) => Type::StreetDealt,
        GameEventKind::CardsDealt(_) => Type::CardsDealt,
        GameEventKind::Acted { .. } => Type::Acted,
        GameEventKind::TimeBankUsed(_) => Type::TimeBankUsed,
        GameEventKind::ClockRestarted => Type::ClockRestarted,
        GameEventKind::BetReturned(_) => Type::BetReturned,
        GameEventKind::HandShown(..) => Type::HandShown,
        GameEventKind::PotWon { .. } => Type::PotWon,
        GameEventKind::HandSettled(_) => Type::HandSettled,
        GameEventKind::HandVoided(_) => Type::HandVoided,
        GameEventKind::DeckOpened(_) => Type::DeckOpened,
        GameEventKind::SeatTaken(_) => Type::SeatTaken,
        GameEventKind::ChipsAdded(_) => Type::ChipsAdded,
        GameEventKind::SeatLeft(_) | GameEventKind::SeatLost(..) => Type::SeatLeft,
        GameEventKind::SatOut | GameEventKind::SatOutForNewTerms => Type::SatOut,
        GameEventKind::SatIn => Type::SatIn,
        GameEventKind::LeavesAfterHand | GameEventKind::LeavesAfterPlay => Type::LeavesAfterHand,
        GameEventKind::ConnectionChanged { .. } => Type::ConnectionChanged,
        GameEventKind::SettingsChanged => Type::SettingsChanged,
        GameEventKind::RanOutOfChips => Type::RanOutOfChips,
        GameEventKind::ClosesAfterHand => Type::ClosesAfterHand,
        GameEventKind::TableClosed => Type::TableClosed,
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
