//! Adds pledges and cuts to the random hands (R46). The engine computes no hashes, so arbitrary bytes and dealing
//! orders are valid.

use std::collections::VecDeque;

use razz_dealer::internal::engine::{
    Chips, Command, Cut, Event, Hand, Opening, Pledge, Positions, Rejection, Seat, Table, TableCommand, decide,
};
use support::random_tables::player;

use super::game::{Game, HandRun};
use super::reference::NextStep;
use super::{table_commands, views};

const CUT_TIME_MS: u32 = 1000;

/// Enables cuts in one game out of nine, and removes the eighth seat from those tables.
pub fn maybe_enable_cuts(table: Table, game_index: u64) -> Table {
    if game_index % 9 != 2 {
        return table;
    }

    let mut state = table.state().clone();
    let mut chips = *table.chips();
    (state.settings.cut_time_ms, state.settings.seat_count) = (CUT_TIME_MS, Cut::MAX_SEATS);
    (state.seats[Seat::LAST], chips.seats[Seat::LAST]) = (None, Chips::ZERO);
    Table::restore(state, chips, 0, Hand::default())
}

impl Game {
    fn random_bytes(&mut self) -> [u8; 32] {
        [self.dice.below(256).to_le_bytes()[0]; 32]
    }

    /// Makes a random subset of the players pledge before the deal.
    pub(super) fn make_pledges(&mut self) {
        for seat in Seat::all() {
            let state = self.table.state();
            if state.settings.cut_time_ms > 0 && state.seats[seat].is_some() && self.dice.chance(50) {
                let pledge = Pledge::new(self.random_bytes());
                self.pledges[seat] = Some(pledge.clone());
                self.change_table(&TableCommand::PledgeCut { player: player(seat), pledge });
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
    pub(super) fn make_cuts(&mut self, play: &mut HandRun, thorough: bool) {
        while let NextStep::Cuts(awaited) = play.reference.next(&play.deck) {
            let mut order = std::array::from_fn(|place| u8::try_from(place).expect("52 places"));
            self.dice.shuffle(&mut order);
            let positions = Positions::new(order);

            assert_only_cuts_accepted(self.table.hand(), play, &awaited, &positions);
            if thorough {
                views::assert_card_visibility(self.table.hand(), play, thorough);
            }

            let deck_cut = Event::DeckCut { positions: positions.clone() };
            match self.dice.below(100) {
                0..3 => self.void_hand(play),
                3..10 => table_commands::send_random_command(self, play),
                10..20 => self.send_command(play, &Command::EndCut { positions }, VecDeque::from([deck_cut])),
                _ => {
                    let seat = self.dice.pick(&awaited).expect("somebody");
                    let cut = Cut(self.random_bytes());
                    let next_pledge = self.dice.chance(70).then(|| Pledge::new(self.random_bytes()));
                    self.pledges[seat].clone_from(&next_pledge);
                    let mut expected = VecDeque::from([Event::CutMade { seat, cut, next_pledge: next_pledge.clone() }]);
                    expected.extend((awaited.len() == 1).then_some(deck_cut));
                    self.send_command(play, &Command::Cut { seat, cut, next_pledge, positions }, expected);
                }
            }
        }
    }
}

fn assert_only_cuts_accepted(hand: &Hand, play: &HandRun, awaited: &[Seat], positions: &Positions) {
    let number = hand.number();
    let try_command = |command| decide(hand, &play.deck, &command);
    assert_eq!(hand.legal().seat, None);
    assert_eq!(try_command(Command::TimeOut), Err(Rejection::NoTurnYet { hand: number }.into()));
    assert_eq!(try_command(Command::Settle), Err(Rejection::StillCutting { hand: number }.into()));

    for seat in Seat::all() {
        let cut = Command::Cut { seat, cut: Cut([0; 32]), next_pledge: None, positions: positions.clone() };
        assert_eq!(try_command(cut).is_ok(), awaited.contains(&seat), "seat {seat} after {:?}", play.log);
    }

    let one_card = Command::EndCut { positions: Positions::new([0; 52]) };
    assert!(try_command(one_card).is_err(), "a position would be dealt twice");
}
