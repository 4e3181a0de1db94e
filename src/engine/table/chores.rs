//! What the dealer does to the seats of a table without a request, and why a player leaves.

use super::super::values::chips::Chips;
use super::super::values::seat::Seat;
use super::super::values::time::Micros;
use super::Table;
use super::event::{LeaveCause, TableCommand};
use super::occupant::Occupant;

/// A change of the table that nobody requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Chore {
    /// Sit out a player who has missed two turns in a row.
    SitOut(Seat),
    /// Free a seat: its player leaves, is eliminated, or is idle for too long, or the table closes.
    FreeSeat(Seat),
    /// Start the `sit_out_limit` of a player who has no chips.
    NoteNoChips(Seat),
    /// Move the rake of a table that closes to the house.
    CollectRake,
    /// Close a table that everybody has left.
    Close,
}

impl Chore {
    pub const fn command(self) -> TableCommand {
        match self {
            Chore::SitOut(seat) => TableCommand::SitOutAbsent { seat },
            Chore::FreeSeat(seat) => TableCommand::FreeSeat { seat },
            Chore::NoteNoChips(seat) => TableCommand::NoteNoChips { seat },
            Chore::CollectRake => TableCommand::CollectRake,
            Chore::Close => TableCommand::Close,
        }
    }
}

/// Before any other time.
const AT_ONCE: Micros = Micros(i64::MIN);

impl Table {
    /// All chores, each with the time from which it is due. That is `None` if it is due at once.
    pub(crate) fn chores(&self) -> impl Iterator<Item = (Option<Micros>, Chore)> + '_ {
        let absent = self.occupants().filter(|(seat, _)| self.must_sit_out(*seat));
        let absent = absent.map(|(seat, _)| (None, Chore::SitOut(seat)));
        let of_seats = self.occupants().filter_map(|(seat, occupant)| {
            if self.must_leave(seat, AT_ONCE).is_some() {
                return Some((None, Chore::FreeSeat(seat)));
            }
            if self.has_run_out(seat) {
                return Some((None, Chore::NoteNoChips(seat)));
            }
            let at = self.loses_seat_at(occupant).filter(|_| !self.is_dealt_in(seat))?;
            Some((Some(at), Chore::FreeSeat(seat)))
        });
        absent.chain(of_seats).chain(self.last_chore().map(|chore| (None, chore)))
    }

    /// What is left to do at a table that closes, once everybody has left. `Close` is last, so a table that is closed
    /// this way holds no chip.
    pub(super) fn last_chore(&self) -> Option<Chore> {
        let is_empty = self.state.closing && self.occupants().next().is_none();
        is_empty.then(|| if self.chips.rake.is_zero() { Chore::Close } else { Chore::CollectRake })
    }

    /// Why the dealer must free this seat now, if it must. R44 comes first (R45).
    pub(super) fn must_leave(&self, seat: Seat, now: Micros) -> Option<LeaveCause> {
        let occupant = self.state.seats[seat].as_ref().filter(|_| !self.is_dealt_in(seat))?;
        let is_idle = || self.loses_seat_at(occupant).is_some_and(|at| at <= now);
        self.elimination(seat)
            .or_else(|| occupant.leaving.then_some(LeaveCause::Asked))
            .or_else(|| (self.state.closing && !self.hand.is_open()).then_some(LeaveCause::Closed))
            .or_else(|| is_idle().then_some(LeaveCause::Idle))
    }

    /// The elimination of the player in this seat, if the latest hand has left them without chips (R44). It cannot
    /// have been an earlier hand, because none is dealt while such a player is seated.
    pub(super) fn elimination(&self, seat: Seat) -> Option<LeaveCause> {
        let is_out = self.is_tournament() && self.state.seats[seat].is_some() && self.chips.seats[seat].is_zero();
        let stack = || self.hand.player(seat).map_or(Chips::ZERO, |player| player.brought);
        is_out.then(|| LeaveCause::Eliminated { hand: self.hands, stack: stack() })
    }

    /// Whether the player here has no chips, and the `sit_out_limit` does not run for that yet.
    pub(super) fn has_run_out(&self, seat: Seat) -> bool {
        let is_new = self.state.seats[seat].as_ref().is_some_and(|occupant| occupant.ran_out_at.is_none());
        self.state.settings.sit_out_limit_ms > 0 && is_new && self.chips.seats[seat].is_zero()
    }

    /// When the `sit_out_limit` of a player ends, if it runs.
    fn loses_seat_at(&self, occupant: &Occupant) -> Option<Micros> {
        let limit = i64::from(self.state.settings.sit_out_limit_ms) * 1000;
        occupant.idle_since().map(|since| Micros(since.0.saturating_add(limit)))
    }

    /// Whether a record can give this cause for a player who leaves. The time is not checked: a clock can be set back.
    pub(super) fn is_cause(&self, seat: Seat, cause: LeaveCause) -> bool {
        let is_missing = self.hand.number() != self.hands;
        match (self.elimination(seat), cause) {
            (Some(_), LeaveCause::Eliminated { hand, .. }) if is_missing => hand == self.hands,
            (Some(elimination), _) => elimination == cause,
            (None, LeaveCause::Asked) => true,
            (None, LeaveCause::Idle) => self.state.seats[seat].as_ref().and_then(Occupant::idle_since).is_some(),
            (None, LeaveCause::Closed) => self.state.closing,
            (None, LeaveCause::Eliminated { .. }) => false,
        }
    }
}
