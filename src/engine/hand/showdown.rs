//! The showdown (R29 to R32, R41) and the awards (R34 to R37).

use super::event::{Award, Street};
use super::player::ShowdownStatus;
use super::{Due, Hand};
use crate::engine::pots::{self, Pot, Winner};
use crate::engine::rules::{FirstToShow, LosingHands};
use crate::engine::values::card::{Card, CardSet, Deck};
use crate::engine::values::low::Low;
use crate::engine::values::seat::{Seat, SeatSet};

impl Hand {
    /// Returns the live players in the order in which they show: clockwise from the player chosen by R29.
    pub fn show_order(&self) -> impl Iterator<Item = Seat> {
        let live = self.live();
        self.first_to_show().into_iter().flat_map(move |first| live.clockwise_from(first))
    }

    fn first_to_show(&self) -> Option<Seat> {
        let live = self.live();
        match self.rules().first_to_show {
            FirstToShow::SeatOrder => live.first(),
            FirstToShow::LastAggressor => {
                self.last_aggressor(None).or(self.opener.filter(|&seat| live.contains(seat))).or(live.first())
            }
            FirstToShow::SeventhStreetThenSeat => self.last_aggressor(Some(Street::Seventh)).or(live.first()),
            FirstToShow::SeventhStreetThenBoard => self.last_aggressor(Some(Street::Seventh)).or(self.lowest_board()),
        }
    }

    /// Returns the live player who bet or raised last. If `on` specifies a street, only that street counts. The search
    /// needs only each player's most recent bet or raise.
    fn last_aggressor(&self, on: Option<Street>) -> Option<Seat> {
        let live = self.players().filter(|(_, player)| !player.folded);
        let marks = live.filter_map(|(seat, player)| Some((player.aggression?, seat)));
        let on_street = marks.filter(|((street, _), _)| on.is_none_or(|wanted| *street == wanted));
        on_street.max_by_key(|((_, number), _)| *number).map(|(_, seat)| seat)
    }

    /// Returns the next live player who has neither shown nor mucked.
    pub(super) fn next_to_show(&self) -> Option<Seat> {
        self.show_order().find(|&seat| {
            self.player(seat)
                .is_some_and(|player| matches!(player.showing, ShowdownStatus::Waiting | ShowdownStatus::Offered))
        })
    }

    pub(super) fn next_reveal(&self) -> Option<Due> {
        let seat = self.next_to_show()?;
        let offered = self.player(seat).is_some_and(|player| player.showing == ShowdownStatus::Offered);
        Some(if offered {
            Due::Choice(seat)
        } else if self.rules().losing_hands == LosingHands::Shown || self.must_show_all_hands() {
            Due::Table(seat)
        } else {
            Due::Reveal(seat)
        })
    }

    /// Returns the value of the player's hand, or `None` if it has not been shown.
    pub fn shown_low(&self, seat: Seat) -> Option<Low> {
        let player = self.player(seat)?;
        (player.showing == ShowdownStatus::Shown).then(|| Low::of(self.open_cards(seat)))
    }

    /// Whether the player must show their hand (R30). Only the contested pots that they can win matter. They must show
    /// if, for any such pot, no hand has been shown yet or their hand beats or ties the best one shown.
    pub(super) fn must_show(&self, seat: Seat, low: Low) -> bool {
        self.pots().iter().filter(|pot| pot.seats.contains(seat) && pot.seats.len() > 1).any(|pot| {
            let others = pot.seats.iter().filter(|&other| other != seat);
            let best = others.filter_map(|other| self.shown_low(other)).min();
            best.is_none_or(|best| low <= best)
        })
    }

    /// Returns all of the player's cards, looking up the down cards in `deck`.
    pub(super) fn all_cards(&self, seat: Seat, deck: &Deck) -> CardSet {
        let Some(player) = self.player(seat) else { return CardSet::EMPTY };
        let down = player.down.iter().filter_map(|position| deck.card(position));
        player.up.iter().chain(down).chain(self.common).collect()
    }

    /// Returns the player's down cards, each with its position in the deck.
    pub fn down_cards(&self, seat: Seat, deck: &Deck) -> Vec<(u8, Card)> {
        let Some(player) = self.player(seat) else { return Vec::new() };
        player.down.iter().filter_map(|position| Some((position, deck.card(position)?))).collect()
    }

    /// Returns the next pot to award, working from the last side pot to the main pot (R35).
    pub(super) fn next_award(&self) -> Option<Due> {
        let left = self.pots().len().checked_sub(self.awards.len() + 1)?;
        u8::try_from(left).ok().map(Due::Award)
    }

    /// Computes the award of a pot. The deck is not needed, because either all winners have shown their cards (R31) or
    /// only one player can win the pot.
    pub(in crate::engine) fn compute_award(&self, number: u8) -> Option<Award> {
        let pots = self.pots();
        let pot = pots.get(usize::from(number))?;
        let rake = *pots::share_rake(&pots, self.rake()).get(usize::from(number))?;
        let winners: Vec<Winner> =
            self.winners(pot).iter().map(|seat| Winner { seat, cards: self.open_cards(seat) }).collect();
        let rules = self.rules();
        let shares = pots::split(pot.amount - rake, &winners, rules.odd_chip, rules.suit_order);
        Some(Award { pot: number, amount: pot.amount, rake, shares })
    }

    fn winners(&self, pot: &Pot) -> SeatSet {
        if pot.seats.len() == 1 {
            return pot.seats;
        }
        pots::lowest(pot.seats.iter().filter_map(|seat| Some((seat, self.shown_low(seat)?))))
    }
}
