//! The wait for the players' cuts, and the position of each card (R46, R47).

use std::sync::Arc;

use super::super::values::cut::{Cut, Pledge, Positions};
use super::super::values::seat::{PerSeat, Seat, SeatSet};
use super::rejection::Rejection;
use super::{Due, Hand};

/// The cuts of a hand so far.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Cuts {
    /// Each with the pledge for the next hand.
    made: PerSeat<Option<(Cut, Option<Pledge>)>>,
    positions: Option<Positions>,
}

#[doc(hidden)]
impl Hand {
    /// The pledges that it opened with, in seat order.
    pub fn pledges(&self) -> impl Iterator<Item = (Seat, &Pledge)> {
        self.opening().dealt_in.iter().filter_map(|dealt| Some((dealt.seat, dealt.cut_pledge.as_ref()?)))
    }

    /// The cuts that have come, in seat order.
    pub fn cuts(&self) -> impl Iterator<Item = (Seat, Cut)> {
        Seat::all().filter_map(|seat| Some((seat, self.cut_of(seat)?.0)))
    }

    /// The seats that have a pledge and have not cut.
    pub fn missing_cuts(&self) -> SeatSet {
        self.pledges().map(|(seat, _)| seat).filter(|seat| self.cut_of(*seat).is_none()).collect()
    }

    /// The order of dealing, once the deck is cut.
    pub fn positions(&self) -> Option<&Positions> {
        self.cuts.as_ref()?.positions.as_ref()
    }
}

impl Hand {
    fn cut_of(&self, seat: Seat) -> Option<&(Cut, Option<Pledge>)> {
        self.cuts.as_ref()?.made[seat].as_ref()
    }

    /// The pledge that came with this seat's cut.
    pub(in super::super) fn next_pledge(&self, seat: Seat) -> Option<&Pledge> {
        self.cut_of(seat)?.1.as_ref()
    }

    /// The pledge whose cut the hand awaits from this seat.
    pub(crate) fn awaited_pledge(&self, seat: Seat) -> Result<&Pledge, Rejection> {
        let hand = self.number();
        let (_, pledge) = self.pledges().find(|(of, _)| *of == seat).ok_or(Rejection::NoPledge { seat, hand })?;
        match (self.cut_of(seat), self.due) {
            (Some(_), _) => Err(Rejection::AlreadyCut { seat, hand }),
            (None, Due::Cuts) => Ok(pledge),
            (None, _) => Err(Rejection::CutTooLate { hand }),
        }
    }

    /// `None` once the deck is cut, and if nobody has a pledge.
    pub(super) fn next_in_cut(&self) -> Option<Due> {
        self.pledges().next().filter(|_| self.positions().is_none())?;
        Some(if self.missing_cuts().is_empty() { Due::DeckCut } else { Due::Cuts })
    }

    pub(super) fn add_cut(&mut self, seat: Seat, cut: Cut, next_pledge: Option<&Pledge>) {
        Arc::make_mut(self.cuts.get_or_insert_default()).made[seat] = Some((cut, next_pledge.cloned()));
    }

    pub(super) fn cut_deck(&mut self, positions: &Positions) -> Option<()> {
        let cuts = Arc::make_mut(self.cuts.get_or_insert_default());
        positions.has_each_once().then(|| cuts.positions = Some(positions.clone()))
    }

    /// The position of the card that is due.
    ///
    /// After a cut it depends on nothing that a player does (R47). The house knows the deck, so its seats could
    /// otherwise choose the later cards of all others by when they fold.
    pub(super) fn due_position(&self) -> Option<u8> {
        let Some(positions) = self.positions() else { return Some(self.dealt) };
        let (index, (_, player)) = self.players().enumerate().find(|(_, (seat, _))| self.due == Due::Card(*seat))?;
        let held = player.down.len() + player.up.len();
        positions.order().get(held * self.opening().dealt_in.len() + index).copied()
    }
}
