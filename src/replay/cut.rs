//! Checks that a hand's cuts match their pledges, and that its dealing order follows from the cuts. The engine cannot
//! check this, because it does no hashing.

use crate::engine::{Cut, Event, Opening, Pledge, Seat};
use crate::fairness::{pledge_of, positions_of};
use crate::record::Hash;

/// Checks the cuts of one hand, record by record.
pub(crate) struct CutCheck {
    /// The hash of the hand's first record.
    opening: Hash,
    pledges: Vec<(Seat, Pledge)>,
    players: usize,
    cuts: Vec<(Seat, Cut)>,
    is_cut: bool,
}

impl CutCheck {
    pub(crate) fn new(hash: Hash, opening: &Opening) -> CutCheck {
        let pledges =
            opening.dealt_in.iter().filter_map(|dealt| Some((dealt.seat, dealt.cut_pledge.clone()?))).collect();
        CutCheck { opening: hash, pledges, players: opening.dealt_in.len(), cuts: Vec::new(), is_cut: false }
    }

    /// Checks the events of the next record. Call this for every record, starting with the first.
    pub(crate) fn check_events(&mut self, events: &[Event]) -> Result<(), String> {
        let has_pledge = !self.pledges.is_empty();
        events.iter().try_for_each(|event| match event {
            Event::HandOpened(_) if has_pledge && self.players > Cut::MAX_SEATS.into() => {
                Err(format!("{} seats are dealt in, but at most {} can cut", self.players, Cut::MAX_SEATS))
            }
            Event::CardDealt { .. } | Event::CommonCardDealt { .. } if has_pledge && !self.is_cut => {
                Err("a card is dealt before the deck is cut".to_owned())
            }
            Event::CutMade { seat, cut, .. } => self.add_cut(*seat, *cut).map_err(|what| format!("seat {seat} {what}")),
            Event::DeckCut { .. } if !has_pledge => Err("the deck is cut, but no seat has a pledge".to_owned()),
            Event::DeckCut { .. } if self.is_cut => Err("the deck is cut twice".to_owned()),
            Event::DeckCut { positions } => {
                self.is_cut = true;
                let follows = *positions == positions_of(&self.opening.0, self.cuts.iter().copied());
                if follows { Ok(()) } else { Err("the positions do not follow from the cuts".to_owned()) }
            }
            _ => Ok(()),
        })
    }

    fn add_cut(&mut self, seat: Seat, cut: Cut) -> Result<(), &'static str> {
        let is_duplicate = self.cuts.iter().any(|(other, _)| *other == seat);
        self.cuts.push((seat, cut));
        match self.pledges.iter().find(|(other, _)| *other == seat) {
            None => Err("cuts without a pledge"),
            Some(_) if is_duplicate => Err("cuts twice"),
            Some(_) if self.is_cut => Err("cuts after the deck was cut"),
            Some((_, pledge)) if *pledge != pledge_of(&cut) => Err("has another cut than it pledged"),
            Some(_) => Ok(()),
        }
    }
}
