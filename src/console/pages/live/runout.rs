//! Animates an all-in runout. The dealer deals all remaining streets at once, and the page shows them one by one.

use crate::console::html::{felt, format};
use crate::pb::{self, GameEventType as Type, HandPlayerStatus as Status};

const THIRD: i32 = pb::Street::Third as i32;
const SEVENTH: i32 = pb::Street::Seventh as i32;
const MAX_STREET_MS: i64 = 700;

/// Returns how long to show each of `count` snapshots. Together they take at most half of the pause before the next
/// deal, so that the showdown is visible for the other half.
pub fn millis_per_street(table: &pb::Table, count: usize) -> i64 {
    let Some(pause) = table.settings.as_ref().and_then(|settings| settings.deal_after) else { return MAX_STREET_MS };
    let count = i64::try_from(count.max(1)).unwrap_or(i64::MAX);

    (format::millis(pause) / 2 / count).min(MAX_STREET_MS)
}

/// Returns a snapshot of the table before each street that was dealt after the last bet in `events`, if the hand has
/// reached a showdown. The snapshots reveal no card that `table` does not.
pub fn snapshots_per_street(table: &pb::Table, events: &[pb::GameEvent], own: &str) -> Vec<pb::Table> {
    if !table.hand.as_ref().is_some_and(felt::has_showdown) {
        return Vec::new();
    }

    let is_bet = |it: &&pb::GameEvent| {
        it.r#type() == Type::Acted && !matches!(it.action(), pb::ActionType::Show | pb::ActionType::Muck)
    };
    let streets = events.iter().rev().take_while(|it| !is_bet(it)).filter(|it| it.r#type() == Type::StreetDealt);
    let Some(first) = streets.last() else { return Vec::new() };

    // Hide the opponents' down cards, because seeing who has shown would give the result away. Leave them visible if
    // the rules turn all hands face up before the runout (R41).
    let last_shown = events.iter().rposition(|it| it.r#type() == Type::HandShown);
    let are_open = last_shown < events.iter().rposition(|it| it.r#type() == Type::StreetDealt);
    let mut table = table.clone();
    if !are_open && let Some(hand) = &mut table.hand {
        for player in hand.players.iter_mut().filter(|player| player.player_id != own) {
            player.cards.iter_mut().take(2).for_each(|card| "??".clone_into(card));
        }
    }

    ((first.street - 1).max(THIRD)..SEVENTH).map(|street| rewind_to_street(table.clone(), street)).collect()
}

/// Rewinds the table to `street`, by removing the later cards and everything that would give the result away.
fn rewind_to_street(mut table: pb::Table, street: i32) -> pb::Table {
    let Some(hand) = &mut table.hand else { return table };
    (hand.street, hand.turn, hand.end_time, hand.common_card) = (street, None, None, String::new());
    hand.set_status(pb::HandStatus::Playing);
    for player in &mut hand.players {
        player.cards.truncate(3 + street.abs_diff(THIRD) as usize);
        (player.stack, player.won, player.best_hand) = (player.starting_stack - player.paid_in, 0, String::new());
        if player.status() != Status::Folded {
            player.set_status(Status::In);
        }
        // Seat the player again, because a tournament table has already removed the eliminated players.
        let pb::HandPlayer { seat, player_id, display_name, stack: chips, .. } = player.clone();
        table.players.retain(|seated| seated.seat != seat);
        table.players.push(pb::TablePlayer { seat, player_id, display_name, chips, ..Default::default() });
    }
    table
}
