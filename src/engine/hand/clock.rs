//! What the players of a hand have used of the clock (R38, R40).

use super::super::values::seat::Seat;
use super::super::values::time::TimeUsed;
use super::apply::Impossible;
use super::betting::Offer;
use super::event::{Action, Event};
use super::{Due, Hand};

/// A player who misses this many turns in a row is absent.
const ABSENT: u8 = 2;

impl Hand {
    /// Whether the player in this seat has missed so many turns in a row that they are absent.
    pub(crate) fn has_missed_turns(&self, seat: Seat) -> bool {
        self.time_used(seat).missed_turns >= ABSENT
    }

    /// What the dealer does for the player to act (R38): the mildest legal action.
    pub(crate) fn action_on_time_out(&self) -> Option<Offer> {
        let legal = self.legal();
        [Action::Check, Action::BringIn, Action::Muck, Action::Fold].into_iter().find_map(|action| legal.offer(action))
    }

    /// What the player in this seat has used of the clock. If they were not dealt in, nothing has changed since the
    /// hand began.
    pub fn time_used(&self, seat: Seat) -> TimeUsed {
        let before = || self.opening().time_used.iter().find(|(used, _)| *used == seat).map(|(_, used)| *used);
        self.player(seat).map_or_else(|| before().unwrap_or_default(), |player| player.time_used)
    }

    /// What is left of a player's time bank, in milliseconds. The bank may have become smaller between two hands.
    pub(crate) fn bank_left_ms(&self, seat: Seat) -> u32 {
        self.opening().settings.clock.time_bank_ms.saturating_sub(self.time_used(seat).bank_ms)
    }

    /// Applies an event of the clock. The hand still waits for the same player. `None` if it is another event.
    pub(super) fn apply_to_clock(&mut self, event: &Event) -> Option<Result<(), Impossible>> {
        let (Event::TimedOut { seat, .. } | Event::TimeBankUsed { seat, .. } | Event::ClockRestarted { seat }) = event
        else {
            return None;
        };
        let (due, clock) = (self.due(), self.opening().settings.clock);
        let (name, left) = (event.name(), self.bank_left_ms(*seat));
        // Without a clock, only players who leave are timed out. To leave a losing hand unshown is no sign of absence.
        let is_missed = clock.is_on() && (due != Due::Choice(*seat) || self.opening().rules_revision < 2);
        // At a tournament table the dealer acts for those who sit out (R42). That must not count when they are back.
        let is_missed =
            is_missed && !(self.opening().level.is_some() && matches!(event, Event::TimedOut { away: true, .. }));
        let Some(player) = self.player_mut(*seat).filter(|_| due.waits_for() == Some(*seat)) else {
            return Some(Err(Impossible::NotDue { event: name, due }));
        };
        match event {
            Event::TimeBankUsed { millis, .. } if clock.is_on() && (1..=left).contains(millis) => {
                player.time_used.bank_ms += millis;
            }
            Event::ClockRestarted { .. } if clock.is_on() => {}
            Event::TimedOut { .. } => {
                let missed = &mut player.time_used.missed_turns;
                *missed = missed.saturating_add(u8::from(is_missed));
                self.timed_out = true;
            }
            _ => return Some(Err(Impossible::Wrong { event: name, due })),
        }
        Some(Ok(()))
    }

    /// The player has acted, or the dealer for them.
    pub(super) fn end_turn(&mut self, seat: Seat) {
        if !std::mem::take(&mut self.timed_out)
            && let Some(player) = self.player_mut(seat)
        {
            player.time_used.missed_turns = 0;
        }
    }
}
