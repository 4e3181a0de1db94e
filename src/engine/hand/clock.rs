//! Tracks each player's time bank and missed turns during a hand (R38, R40).

use super::apply::InvalidEvent;
use super::betting::Offer;
use super::event::{Action, Event};
use super::{Due, Hand};
use crate::engine::values::seat::Seat;
use crate::engine::values::time::TimeUsed;

/// The number of consecutive missed turns after which a player counts as absent.
const MISSED_TURN_LIMIT: u8 = 2;

impl Hand {
    /// Whether the player at `seat` has missed enough consecutive turns to count as absent.
    pub(crate) fn has_missed_turns(&self, seat: Seat) -> bool {
        self.time_used(seat).missed_turns >= MISSED_TURN_LIMIT
    }

    /// Returns the action that the dealer takes for a player who times out (R38). This is the first legal action in the
    /// order check, bring-in, muck, fold.
    pub(crate) fn action_on_time_out(&self) -> Option<Offer> {
        let legal = self.legal();
        [Action::Check, Action::BringIn, Action::Muck, Action::Fold].into_iter().find_map(|action| legal.offer(action))
    }

    /// Returns how much time bank the player at `seat` has used, and how many turns they have missed. If the player was
    /// not dealt in, returns the values recorded when the hand opened.
    pub fn time_used(&self, seat: Seat) -> TimeUsed {
        let before = || self.opening().time_used.iter().find(|(used, _)| *used == seat).map(|(_, used)| *used);
        self.player(seat).map_or_else(|| before().unwrap_or_default(), |player| player.time_used)
    }

    /// Returns the player's remaining time bank in milliseconds. The subtraction saturates because the table's time
    /// bank may have been reduced between hands.
    pub(crate) fn bank_left_ms(&self, seat: Seat) -> u32 {
        self.opening().settings.clock.time_bank_ms.saturating_sub(self.time_used(seat).bank_ms)
    }

    /// Applies a time-out, a use of the time bank or a clock restart. None of these ends the player's turn. Returns
    /// `None` for any other event.
    pub(super) fn apply_clock_event(&mut self, event: &Event) -> Option<Result<(), InvalidEvent>> {
        let (Event::TimedOut { seat, .. } | Event::TimeBankUsed { seat, .. } | Event::ClockRestarted { seat }) = event
        else {
            return None;
        };

        let due = self.due();
        let clock = self.opening().settings.clock;
        let name = event.name();
        let bank_left_ms = self.bank_left_ms(*seat);
        let is_missed = self.counts_as_missed_turn(*seat, event);

        let Some(player) = self.player_mut(*seat).filter(|_| due.waits_for() == Some(*seat)) else {
            return Some(Err(InvalidEvent::NotDue { event: name, due }));
        };
        match event {
            Event::TimeBankUsed { millis, .. } if clock.is_on() && (1..=bank_left_ms).contains(millis) => {
                player.time_used.bank_ms += millis;
            }
            Event::ClockRestarted { .. } if clock.is_on() => {}
            Event::TimedOut { .. } => {
                let missed_turns = &mut player.time_used.missed_turns;
                *missed_turns = missed_turns.saturating_add(u8::from(is_missed));
                self.timed_out = true;
            }
            _ => return Some(Err(InvalidEvent::Wrong { event: name, due })),
        }
        Some(Ok(()))
    }

    /// Whether `event`, if it is a time-out of `seat`, counts as a missed turn.
    fn counts_as_missed_turn(&self, seat: Seat, event: &Event) -> bool {
        let due = self.due();
        let clock = self.opening().settings.clock;

        // A time-out normally counts as a missed turn, with two exceptions. Without a clock, only players who are
        // leaving time out. At showdown (from rules revision 2), failing to show a losing hand is no sign of absence.
        let suggests_absence = clock.is_on() && (due != Due::Choice(seat) || self.opening().rules_revision < 2);
        // At a tournament table, the dealer acts for players who sit out (R42). Those turns must not count as missed
        // when the player returns.
        let is_away_in_tournament =
            self.opening().level.is_some() && matches!(event, Event::TimedOut { away: true, .. });
        suggests_absence && !is_away_in_tournament
    }

    /// Ends the player's turn, and resets their count of missed turns unless the dealer acted for them.
    pub(super) fn end_turn(&mut self, seat: Seat) {
        if !std::mem::take(&mut self.timed_out)
            && let Some(player) = self.player_mut(seat)
        {
            player.time_used.missed_turns = 0;
        }
    }
}
