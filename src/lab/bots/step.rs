//! Decides the bots' next step from the table's state alone, so nothing is lost if the service or the bots restart.

use crate::pb;

/// What the bots do next.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// This player sits down.
    Sit(&'static str),
    /// This player has no chips left, and buys more. The second field is the number of the next hand.
    Refill(&'static str, i32),
    /// This player stops sitting out.
    SitIn(&'static str),
    /// This player must act in this hand.
    Act(&'static str, String),
    /// The bots deal the hand with this number.
    Deal(i32),
}

/// Returns the next step for these players, or `None` if they must wait for another player or the dealer.
pub fn next_step(table: &pb::Table, players: &[&'static str]) -> Option<Step> {
    let hand = table.hand.as_ref();
    if let Some(hand) = hand
        && let Some(turn) = &hand.turn
        && let Some(player) = players.iter().find(|player| **player == turn.player_id)
    {
        return Some(Step::Act(player, hand.hand_id.clone()));
    }
    if table.play_stopped {
        return None;
    }

    let is_between_hands =
        hand.is_none_or(|hand| matches!(hand.status(), pb::HandStatus::Settled | pb::HandStatus::Voided));
    let seat_of = |id: &str| table.players.iter().find(|seat| seat.player_id == id);
    for &player in players {
        let Some(seat) = seat_of(player) else { continue };
        let is_dealt_in = hand.is_some_and(|hand| hand.players.iter().any(|it| it.player_id == player));
        if seat.chips == 0 && (is_between_hands || !is_dealt_in) {
            return Some(Step::Refill(player, table.next_hand_number));
        }
        if seat.sitting_out {
            return Some(Step::SitIn(player));
        }
    }

    let settings = table.settings.as_ref()?;
    let is_full = table.players.len() >= usize::try_from(settings.seat_count).unwrap_or_default();
    if !is_full && let Some(player) = players.iter().find(|player| seat_of(player).is_none()) {
        return Some(Step::Sit(player));
    }

    let ready = table.players.iter().filter(|seat| seat.chips > 0 && !seat.sitting_out).count();
    (is_between_hands && ready > 1 && settings.deal_after.is_none()).then_some(Step::Deal(table.next_hand_number))
}
