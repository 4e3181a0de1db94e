//! Collects the players' cuts, and determines the deck position of each card (R46, R47).

use std::sync::Arc;

use super::rejection::Rejection;
use super::{Due, Hand};
use crate::engine::values::cut::{Cut, Pledge, Positions};
use crate::engine::values::seat::{PerSeat, Seat, SeatSet};

/// The cuts that a hand has received so far.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Cuts {
    /// Each seat's cut, together with the pledge that the seat made for the next hand.
    made: PerSeat<Option<(Cut, Option<Pledge>)>>,
    positions: Option<Positions>,
}

#[doc(hidden)]
impl Hand {
    /// Returns the pledges with which the hand opened, in seat order.
    pub fn pledges(&self) -> impl Iterator<Item = (Seat, &Pledge)> {
        self.opening().dealt_in.iter().filter_map(|dealt| Some((dealt.seat, dealt.cut_pledge.as_ref()?)))
    }

    /// Returns the cuts received so far, in seat order.
    pub fn cuts(&self) -> impl Iterator<Item = (Seat, Cut)> {
        Seat::all().filter_map(|seat| Some((seat, self.cut_of(seat)?.0)))
    }

    /// Returns the seats that have made a pledge but have not yet sent their cut.
    pub fn missing_cuts(&self) -> SeatSet {
        self.pledges().map(|(seat, _)| seat).filter(|seat| self.cut_of(*seat).is_none()).collect()
    }

    /// Returns the dealing order, or `None` if the deck has not been cut.
    pub(crate) fn positions(&self) -> Option<&Positions> {
        self.cuts.as_ref()?.positions.as_ref()
    }
}

impl Hand {
    fn cut_of(&self, seat: Seat) -> Option<&(Cut, Option<Pledge>)> {
        self.cuts.as_ref()?.made[seat].as_ref()
    }

    /// Returns the pledge that `seat` made for the next hand when it sent its cut.
    pub(in crate::engine) fn next_pledge(&self, seat: Seat) -> Option<&Pledge> {
        self.cut_of(seat)?.1.as_ref()
    }

    /// Returns the pledge that a cut from `seat` must match, or an error if the hand is not waiting for that cut.
    pub(crate) fn awaited_pledge(&self, seat: Seat) -> Result<&Pledge, Rejection> {
        let hand = self.number();
        let (_, pledge) = self.pledges().find(|(of, _)| *of == seat).ok_or(Rejection::NoPledge { seat, hand })?;
        match (self.cut_of(seat), self.due) {
            (Some(_), _) => Err(Rejection::AlreadyCut { seat, hand }),
            (None, Due::Cuts) => Ok(pledge),
            (None, _) => Err(Rejection::CutTooLate { hand }),
        }
    }

    /// Returns the next step of the cut, or `None` if the deck is already cut or no player has a pledge.
    pub(super) fn next_cut_step(&self) -> Option<Due> {
        self.pledges().next().filter(|_| self.positions().is_none())?;
        Some(if self.missing_cuts().is_empty() { Due::DeckCut } else { Due::Cuts })
    }

    pub(super) fn add_cut(&mut self, seat: Seat, cut: Cut, next_pledge: Option<&Pledge>) {
        Arc::make_mut(self.cuts.get_or_insert_default()).made[seat] = Some((cut, next_pledge.cloned()));
    }

    pub(super) fn cut_deck(&mut self, positions: &Positions) -> Option<()> {
        let cuts = Arc::make_mut(self.cuts.get_or_insert_default());
        positions.is_permutation().then(|| cuts.positions = Some(positions.clone()))
    }

    /// Returns the deck position of the next card.
    ///
    /// If the deck was cut, the position does not depend on any player's actions (R47). This matters because the house
    /// knows the deck. If folds shifted the positions, the house's accomplices could time their folds to choose the
    /// later cards of the other players.
    pub(super) fn next_card_position(&self) -> Option<u8> {
        let Some(positions) = self.positions() else { return Some(self.cards_dealt) };
        let (index, (_, player)) = self.players().enumerate().find(|(_, (seat, _))| self.due == Due::Card(*seat))?;
        let held = player.down.len() + player.up.len();
        positions.order().get(held * self.opening().dealt_in.len() + index).copied()
    }
}
