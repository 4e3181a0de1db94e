//! Keeps mucked cards off the live table. Once a hand is over, the dealer may send them to the other players of that
//! hand, but R32 shows them only in the history.

use crate::console::html::cards::DOWN_CARD_INDICES;
use crate::pb::{self, GameEventType as Type, HandPlayerStatus as Status};

const HIDDEN_CARD: &str = "??";

/// Turns the down cards of each mucked hand face down, except those of the player `own`.
pub fn hide_on_table(table: &mut pb::Table, own: &str) {
    let players = table.hand.iter_mut().flat_map(|hand| &mut hand.players);
    for player in players.filter(|player| player.status() == Status::Mucked && player.player_id != own) {
        for index in DOWN_CARD_INDICES {
            if let Some(card) = player.cards.get_mut(index) {
                HIDDEN_CARD.clone_into(card);
            }
        }
    }
}

/// Rewrites the deals to other players without their down cards, unless `events` also show that hand. A muck can lie
/// beyond the end of `events`, or in an earlier hand than the table's, so this does not look for one.
pub fn hide_in_events(events: &mut [pb::GameEvent], own: &str) {
    let shown: Vec<_> = events.iter().filter(|it| it.r#type() == Type::HandShown).map(|it| it.seat).collect();

    let mut street = pb::Street::Unspecified;
    for event in events {
        if event.r#type() == Type::StreetDealt {
            street = event.street();
        }
        let is_to_other_player = event.r#type() == Type::CardsDealt && event.seat != 0 && event.player_id != own;
        if !is_to_other_player || shown.contains(&event.seat) {
            continue;
        }

        let seat = event.seat;
        match &event.cards[..] {
            [_, _, up] => event.text = format!("Seat {seat} gets {up} up and two cards down"),
            [_] if street == pb::Street::Seventh => event.text = format!("Seat {seat} gets one card down"),
            _ => {}
        }
    }
}
