//! The facts about a hand that the API reports, but for which [`View`] has no public field.
//!
//! Other crates can construct `View`, `SeatView` and the responses that contain them, so a new field would break those
//! crates. The details are therefore stored in `View::legal`, whose type has private fields.

use super::View;
use crate::engine::hand::betting::ViewDetails;
use crate::engine::hand::event::Action;
use crate::engine::hand::opening::Settings;
use crate::engine::hand::{Due, Hand};
use crate::engine::values::seat::Seat;

impl ViewDetails {
    pub(super) fn of(hand: &Hand) -> ViewDetails {
        let is_betting = matches!(hand.due(), Due::Bet(_));
        let mut details = ViewDetails::default();
        for (seat, player) in hand.players() {
            details.last_actions[seat] = if is_betting { player.last_action } else { None };
            if hand.is_open() && hand.has_missed_turns(seat) {
                details.missed_turns.insert(seat);
            }
        }
        details
    }
}

impl View {
    /// Returns the seat's last action in the betting round that is in progress.
    pub(crate) fn last_action(&self, seat: Seat) -> Option<Action> {
        self.legal.view_details.last_actions[seat]
    }

    /// Whether the hand is open, and the seat has missed enough consecutive turns to count as absent (R38).
    pub(crate) const fn has_missed_turns(&self, seat: Seat) -> bool {
        self.legal.view_details.missed_turns.contains(seat)
    }

    /// Returns the result of [`View::compare_terms`].
    pub(crate) const fn have_terms_changed(&self) -> bool {
        self.legal.view_details.have_terms_changed
    }

    /// Records whether `hand` is open, and has a different rake, rules, clock or delay than the `next` hand.
    pub(crate) fn compare_terms(&mut self, hand: &Hand, next: &Settings) {
        let terms = |settings: &Settings| (settings.rules, settings.clock, settings.spectator_delay_ms);
        self.legal.view_details.have_terms_changed = hand.is_open() && terms(&hand.opening().settings) != terms(next);
    }
}
