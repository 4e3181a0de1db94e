//! Determines the next step of a hand. The order of antes, cards, betting, showdown and awards follows from the hand's
//! state alone. Play and replay share this code, so replay rejects any sequence that could not have been played.

use super::betting::Round;
use super::event::Street;
use super::player::Player;
use super::{Due, Hand, Stage};
use crate::engine::pots;
use crate::engine::values::card::Card;
use crate::engine::values::chips::Chips;
use crate::engine::values::low::Low;
use crate::engine::values::seat::Seat;

impl Hand {
    /// Moves the hand forward to the first stage that needs an event, and returns the step that is due there.
    pub(super) fn advance_to_due_step(&mut self) -> Due {
        loop {
            let due = match self.stage {
                Stage::Unopened => Some(Due::Opening),
                Stage::Cut => self.next_cut_step(),
                Stage::Antes => self.next_ante(),
                Stage::Returning => pots::unmatched(&self.wagers()).map(|(seat, excess)| Due::Return(seat, excess)),
                Stage::Cards => self.next_card(),
                // The next player to act is recomputed after every action. The first player was chosen when the round
                // began.
                Stage::Betting => self.next_bet(),
                Stage::Tabling => self.next_to_show().map(Due::Table),
                Stage::Showdown => self.next_reveal(),
                Stage::Awards => self.next_award(),
                Stage::Closed if self.outcome.is_some() => Some(Due::Nothing),
                Stage::Closed => Some(Due::Settlement),
            };
            match due {
                Some(due) => return due,
                None => self.enter_next_stage(),
            }
        }
    }

    fn enter_next_stage(&mut self) {
        self.stage = match self.stage {
            Stage::Unopened => Stage::Cut,
            Stage::Cut => Stage::Antes,
            Stage::Antes | Stage::Betting => Stage::Returning,
            Stage::Returning => self.stage_after_uncalled_chips(),
            Stage::Cards => {
                self.begin_round();
                Stage::Betting
            }
            Stage::Tabling => self.begin_next_street(),
            Stage::Showdown => Stage::Awards,
            Stage::Awards | Stage::Closed => Stage::Closed,
        };
    }

    /// Chooses the stage that follows the antes or a betting round, once uncalled chips have been returned.
    fn stage_after_uncalled_chips(&mut self) -> Stage {
        if self.cards_dealt == 0 {
            // R8: no cards have been dealt, so the returned chips were unmatched antes and third street comes next.
            return Stage::Cards;
        }
        if self.live().len() <= 1 {
            // R23: the last remaining player wins without further cards or a showdown.
            return Stage::Awards;
        }
        if self.street == Street::Seventh {
            return Stage::Showdown;
        }
        if self.able().len() <= 1 && self.must_show_all_hands() {
            // R41: turn the hands face up before dealing the remaining cards.
            return Stage::Tabling;
        }

        self.begin_next_street()
    }

    /// Whether all hands must be shown, because a live player is all-in and the house rules require it (R41).
    pub(super) fn must_show_all_hands(&self) -> bool {
        self.rules().open_all_in_hands && self.players().any(|(_, player)| player.is_all_in())
    }

    fn begin_next_street(&mut self) -> Stage {
        match self.street.next() {
            Some(street) => {
                self.street = street;
                Stage::Cards
            }
            None => Stage::Showdown,
        }
    }

    fn next_ante(&self) -> Option<Due> {
        if self.stakes().ante().is_zero() {
            return None;
        }
        self.players().find(|(_, player)| !player.anted).map(|(seat, _)| Due::Ante(seat))
    }

    /// Returns the next card that is due, or `None` once the street is fully dealt (R9, R24, R27).
    fn next_card(&self) -> Option<Due> {
        let short_of = |wanted: usize, held: fn(&Player) -> usize| {
            let mut live = self.players().filter(|(_, player)| !player.folded);
            live.find(|(_, player)| held(player) < wanted).map(|(seat, _)| Due::Card(seat))
        };
        let down = |player: &Player| player.down.len();
        let up = |player: &Player| player.up.len();
        match self.street {
            Street::Third => short_of(1, down).or_else(|| short_of(2, down)).or_else(|| short_of(1, up)),
            Street::Fourth => short_of(2, up),
            Street::Fifth => short_of(3, up),
            Street::Sixth => short_of(4, up),
            Street::Seventh if self.common.is_some() => None,
            Street::Seventh if self.needs_common_card() => Some(Due::CommonCard),
            Street::Seventh => short_of(3, down),
        }
    }

    /// Whether seventh street needs a common card, because there are fewer cards left than live players when the street
    /// begins (R27).
    fn needs_common_card(&self) -> bool {
        let begun = self.players().any(|(_, player)| player.down.len() == 3);
        !begun && Card::COUNT - usize::from(self.cards_dealt) < self.live().len() as usize
    }

    fn begin_round(&mut self) {
        for (_, player) in self.players.iter_mut() {
            if let Some(player) = player {
                player.wager = Chips::ZERO;
                player.acted = false;
                player.last_action = None;
                player.betting_closed = false;
            }
        }
        self.round = Round::for_current_street(self);
        self.first_to_bet = self.round_opener();
    }

    fn next_bet(&mut self) -> Option<Due> {
        if self.live().len() <= 1 {
            return None;
        }
        if let Some(first) = self.first_to_bet {
            // If the first player is all-in, the turn passes clockwise (R13, R26). If only one player has chips, that
            // player does not act, because there is no bet to call and nobody to bet against (R22).
            let able = self.able();
            return if able.len() > 1 { able.at_or_after(first).map(Due::Bet) } else { None };
        }
        self.next_to_bet(self.last_to_bet?).map(Due::Bet)
    }

    /// Returns the seat that starts the round, even if its player is all-in. On third street, this is the seat with the
    /// highest up card (R10, R11). On later streets, it is the seat with the lowest board (R25, R26).
    fn round_opener(&self) -> Option<Seat> {
        if self.street > Street::Third {
            return self.lowest_board();
        }
        let order = self.rules().suit_order;
        let live = self.players().filter(|(_, player)| !player.folded);
        let door = |player: &Player| player.up.iter().next().map(|card| (card.rank(), order.standing(card.suit())));
        live.max_by_key(|(_, player)| door(player)).map(|(seat, _)| seat)
    }

    /// Returns the live player with the lowest board, breaking ties by the lowest seat number (R25, R26). The common
    /// card is not part of any board (R27).
    pub(super) fn lowest_board(&self) -> Option<Seat> {
        let live = self.players().filter(|(_, player)| !player.folded);
        live.min_by_key(|(_, player)| Low::of(player.up.iter().collect())).map(|(seat, _)| seat)
    }
}
