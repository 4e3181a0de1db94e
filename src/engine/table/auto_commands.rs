//! The commands that the dealer applies to a table automatically, and the reasons for which a player leaves.

use super::Table;
use super::event::{LeaveCause, TableCommand};
use super::occupant::Occupant;
use crate::engine::values::chips::Chips;
use crate::engine::values::seat::Seat;
use crate::engine::values::time::Micros;

/// A change that the dealer makes to a table automatically.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum AutoCommand {
    /// Sit out a player who has missed two turns in a row.
    SitOut(Seat),
    /// Free a seat, because its player is leaving, was eliminated or has been idle for too long, or the table is
    /// closing.
    FreeSeat(Seat),
    /// Record that a player has no chips left, which starts their `sit_out_limit` timer.
    NoteNoChips(Seat),
    /// Move the rake of a closing table to the house's wallet.
    CollectRake,
    /// Close a table after all players have left.
    Close,
}

impl AutoCommand {
    pub const fn command(self) -> TableCommand {
        match self {
            AutoCommand::SitOut(seat) => TableCommand::SitOutAbsent { seat },
            AutoCommand::FreeSeat(seat) => TableCommand::FreeSeat { seat },
            AutoCommand::NoteNoChips(seat) => TableCommand::NoteNoChips { seat },
            AutoCommand::CollectRake => TableCommand::CollectRake,
            AutoCommand::Close => TableCommand::Close,
        }
    }
}

/// The earliest possible time. Passing it as the current time ensures that no `sit_out_limit` timer has expired.
const EARLIEST_TIME: Micros = Micros(i64::MIN);

impl Table {
    /// Returns all pending automatic commands, each with the time at which it is due. A time of `None` means that the
    /// command is due immediately.
    pub(crate) fn auto_commands(&self) -> impl Iterator<Item = (Option<Micros>, AutoCommand)> + '_ {
        let absent = self.occupants().filter(|(seat, _)| self.must_sit_out(*seat));
        let absent = absent.map(|(seat, _)| (None, AutoCommand::SitOut(seat)));
        let seat_commands = self.occupants().filter_map(|(seat, occupant)| {
            if self.reason_to_free_seat(seat, EARLIEST_TIME).is_some() {
                return Some((None, AutoCommand::FreeSeat(seat)));
            }
            if self.is_newly_out_of_chips(seat) {
                return Some((None, AutoCommand::NoteNoChips(seat)));
            }
            let at = self.idle_deadline(occupant).filter(|_| !self.is_dealt_in(seat))?;
            Some((Some(at), AutoCommand::FreeSeat(seat)))
        });
        absent.chain(seat_commands).chain(self.next_closing_step().map(|command| (None, command)))
    }

    /// Returns the next command for a closing table that all players have left. The rake is collected before the table
    /// is closed, so that no chips remain at the table.
    pub(super) fn next_closing_step(&self) -> Option<AutoCommand> {
        let is_empty = self.state.closing && self.occupants().next().is_none();
        is_empty.then(|| if self.chips.rake.is_zero() { AutoCommand::Close } else { AutoCommand::CollectRake })
    }

    /// Returns the reason why the dealer must free this seat now, if there is one. A player who is both eliminated
    /// (R44) and being moved to another table (R45) counts as eliminated.
    pub(super) fn reason_to_free_seat(&self, seat: Seat, now: Micros) -> Option<LeaveCause> {
        let occupant = self.state.seats[seat].as_ref().filter(|_| !self.is_dealt_in(seat))?;
        let is_idle = || self.idle_deadline(occupant).is_some_and(|at| at <= now);
        self.elimination_cause(seat)
            .or_else(|| occupant.leaving.then_some(LeaveCause::Asked))
            .or_else(|| (self.state.closing && !self.hand.is_open()).then_some(LeaveCause::Closed))
            .or_else(|| is_idle().then_some(LeaveCause::Idle))
    }

    /// Returns `LeaveCause::Eliminated` if the player at `seat` has lost their last chip in a tournament (R44). The
    /// result refers to the latest hand, because no hand is dealt while an eliminated player is seated.
    pub(super) fn elimination_cause(&self, seat: Seat) -> Option<LeaveCause> {
        let is_out = self.is_tournament() && self.state.seats[seat].is_some() && self.chips.seats[seat].is_zero();
        let stack = || self.hand.player(seat).map_or(Chips::ZERO, |player| player.brought);
        is_out.then(|| LeaveCause::Eliminated { hand: self.hands, stack: stack() })
    }

    /// Whether the player at `seat` has no chips and their `sit_out_limit` timer still has to be started.
    pub(super) fn is_newly_out_of_chips(&self, seat: Seat) -> bool {
        let is_new = self.state.seats[seat].as_ref().is_some_and(|occupant| occupant.ran_out_at.is_none());
        self.state.settings.sit_out_limit_ms > 0 && is_new && self.chips.seats[seat].is_zero()
    }

    /// Returns the time at which the player's `sit_out_limit` expires, or `None` if the timer is not running.
    fn idle_deadline(&self, occupant: &Occupant) -> Option<Micros> {
        let limit = i64::from(self.state.settings.sit_out_limit_ms) * 1000;
        occupant.idle_since().map(|since| Micros(since.0.saturating_add(limit)))
    }

    /// Whether `cause` is a valid reason for the player at `seat` to leave. This does not check how long the player was
    /// idle, because the system clock can be set back.
    pub(super) fn is_valid_leave_cause(&self, seat: Seat, cause: LeaveCause) -> bool {
        let is_missing = self.hand.number() != self.hands;
        match (self.elimination_cause(seat), cause) {
            (Some(_), LeaveCause::Eliminated { hand, .. }) if is_missing => hand == self.hands,
            (Some(elimination), _) => elimination == cause,
            (None, LeaveCause::Asked) => true,
            (None, LeaveCause::Idle) => self.state.seats[seat].as_ref().and_then(Occupant::idle_since).is_some(),
            (None, LeaveCause::Closed) => self.state.closing,
            (None, LeaveCause::Eliminated { .. }) => false,
        }
    }
}
