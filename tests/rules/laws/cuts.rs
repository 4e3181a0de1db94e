//! Adds pledges and cuts to the random hands (R46). The engine computes no hashes, so arbitrary bytes and dealing
//! orders are valid.

use std::collections::VecDeque;

use razz_dealer::engine::{
    Chips, Command, Cut, Event, Hand, Opening, Pledge, Positions, Rejection, Seat, Table, TableCommand, decide,
};
use support::world::player;

use super::reference::Next;
use super::walk::{Game, Play};
use super::{noise, views};

const CUT_TIME_MS: u32 = 1000;

/// Enables cuts in one game out of nine, and removes the eighth seat from those tables.
pub fn table(table: Table, world: u64) -> Table {
    if world % 9 != 2 {
        return table;
    }
    let (mut state, mut chips) = (table.state().clone(), *table.chips());
    (state.settings.cut_time_ms, state.settings.seat_count) = (CUT_TIME_MS, Cut::MAX_SEATS);
    (state.seats[Seat::LAST], chips.seats[Seat::LAST]) = (None, Chips::ZERO);
    Table::restore(state, chips, 0, Hand::default())
}

impl Game {
    fn bytes(&mut self) -> [u8; 32] {
        [self.dice.below(256).to_le_bytes()[0]; 32]
    }

    /// Makes a random subset of the players pledge before the deal.
    pub(super) fn pledge(&mut self) {
        for seat in Seat::all() {
            let state = self.table.state();
            if state.settings.cut_time_ms > 0 && state.seats[seat].is_some() && self.dice.chance(50) {
                let pledge = Pledge::new(self.bytes());
                self.pledges[seat] = Some(pledge.clone());
                self.carry_out(&TableCommand::PledgeCut { player: player(seat), pledge });
            }
        }
    }

    /// Asserts that a hand opens with the pledges of its players. Opening a hand discards all other pledges.
    pub(super) fn assert_pledges(&mut self, opening: &Opening) {
        let pledges = std::mem::take(&mut self.pledges);
        assert!(opening.dealt_in.iter().all(|it| it.cut_pledge == pledges[it.seat]), "{pledges:?} in {opening:?}");
        let waits = opening.dealt_in.iter().any(|it| it.cut_pledge.is_some());
        assert_eq!(opening.cut_time_ms, if waits { CUT_TIME_MS } else { 0 });
    }

    /// Makes the players cut in random order, until all have cut, the cut time runs out, or the hand is voided.
    pub(super) fn cut(&mut self, play: &mut Play, thorough: bool) {
        while let Next::Cuts(awaited) = play.reference.next(&play.deck) {
            let mut order = std::array::from_fn(|place| u8::try_from(place).expect("52 places"));
            self.dice.shuffle(&mut order);
            let positions = Positions::new(order);
            only_cuts_are_accepted(self.table.hand(), play, &awaited, &positions);
            if thorough {
                views::show_what_they_may(self.table.hand(), play, thorough);
            }
            let deck_cut = Event::DeckCut { positions: positions.clone() };
            match self.dice.below(100) {
                0..3 => self.void(play),
                3..10 => noise::around_the_hand(self, play),
                10..20 => self.command(play, &Command::EndCut { positions }, VecDeque::from([deck_cut])),
                _ => {
                    let (seat, cut) = (self.dice.pick(&awaited).expect("somebody"), Cut(self.bytes()));
                    let next_pledge = self.dice.chance(70).then(|| Pledge::new(self.bytes()));
                    self.pledges[seat].clone_from(&next_pledge);
                    let mut expected = VecDeque::from([Event::CutMade { seat, cut, next_pledge: next_pledge.clone() }]);
                    expected.extend((awaited.len() == 1).then_some(deck_cut));
                    self.command(play, &Command::Cut { seat, cut, next_pledge, positions }, expected);
                }
            }
        }
    }
}

fn only_cuts_are_accepted(hand: &Hand, play: &Play, awaited: &[Seat], positions: &Positions) {
    let (number, answer) = (hand.number(), |command| decide(hand, &play.deck, &command));
    assert_eq!(hand.legal().seat, None);
    assert_eq!(answer(Command::TimeOut), Err(Rejection::NoTurnYet { hand: number }.into()));
    assert_eq!(answer(Command::Settle), Err(Rejection::StillCutting { hand: number }.into()));
    for seat in Seat::all() {
        let cut = Command::Cut { seat, cut: Cut([0; 32]), next_pledge: None, positions: positions.clone() };
        assert_eq!(answer(cut).is_ok(), awaited.contains(&seat), "seat {seat} after {:?}", play.log);
    }
    let one_card = Command::EndCut { positions: Positions::new([0; 52]) };
    assert!(answer(one_card).is_err(), "a position would be dealt twice");
}
