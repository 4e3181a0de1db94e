//! The showdown (R29 to R32, R41) and the awards (R34 to R37).

use super::super::pots::{self, Pot, Winner};
use super::super::rules::{FirstToShow, LosingHands};
use super::super::values::card::{Card, CardSet, Deck};
use super::super::values::low::Low;
use super::super::values::seat::{Seat, SeatSet};
use super::event::{Award, Street};
use super::player::Showing;
use super::{Due, Hand};

impl Hand {
    /// The order in which live players show (R29): clockwise from the first one.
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

    /// The live player who bet or raised last: on any street, or only on this one. Each player's own last bet or raise
    /// is enough to find this out.
    fn last_aggressor(&self, on: Option<Street>) -> Option<Seat> {
        let live = self.players().filter(|(_, player)| !player.folded);
        let marks = live.filter_map(|(seat, player)| Some((player.aggression?, seat)));
        let on_street = marks.filter(|((street, _), _)| on.is_none_or(|wanted| *street == wanted));
        on_street.max_by_key(|((_, number), _)| *number).map(|(_, seat)| seat)
    }

    /// The next live player who has neither shown nor mucked.
    pub(super) fn next_to_show(&self) -> Option<Seat> {
        self.show_order().find(|&seat| {
            self.player(seat).is_some_and(|player| matches!(player.showing, Showing::Waiting | Showing::Offered))
        })
    }

    pub(super) fn next_reveal(&self) -> Option<Due> {
        let seat = self.next_to_show()?;
        let offered = self.player(seat).is_some_and(|player| player.showing == Showing::Offered);
        Some(if offered {
            Due::Choice(seat)
        } else if self.rules().losing_hands == LosingHands::Shown || self.tables_all_in_hands() {
            Due::Table(seat)
        } else {
            Due::Reveal(seat)
        })
    }

    /// The value of a hand whose cards are all shown.
    pub fn shown_low(&self, seat: Seat) -> Option<Low> {
        let player = self.player(seat)?;
        (player.showing == Showing::Shown).then(|| Low::of(self.open_cards(seat)))
    }

    /// Whether this hand must be shown (R30). It must if there is a pot with other live players that it can win, and it
    /// beats or ties the best hand shown for that pot, or none was shown yet.
    pub(super) fn must_show(&self, seat: Seat, low: Low) -> bool {
        self.pots().iter().filter(|pot| pot.seats.contains(seat) && pot.seats.len() > 1).any(|pot| {
            let others = pot.seats.iter().filter(|&other| other != seat);
            let best = others.filter_map(|other| self.shown_low(other)).min();
            best.is_none_or(|best| low <= best)
        })
    }

    /// The player's whole hand. The down cards come from the deck.
    pub(super) fn cards_from(&self, seat: Seat, deck: &Deck) -> CardSet {
        let Some(player) = self.player(seat) else { return CardSet::EMPTY };
        let down = player.down.iter().filter_map(|position| deck.card(position));
        player.up.iter().chain(down).chain(self.common).collect()
    }

    /// The player's down cards, each with its position in the deck.
    pub fn down_cards(&self, seat: Seat, deck: &Deck) -> Vec<(u8, Card)> {
        let Some(player) = self.player(seat) else { return Vec::new() };
        player.down.iter().filter_map(|position| Some((position, deck.card(position)?))).collect()
    }

    /// The pots in the order in which they are awarded: from the last side pot to the main pot (R35).
    pub(super) fn next_award(&self) -> Option<Due> {
        let left = self.pots().len().checked_sub(self.awards.len() + 1)?;
        u8::try_from(left).ok().map(Due::Award)
    }

    /// The award of a pot. All winners have shown their cards (R31), or there is only one player left.
    pub(in super::super) fn award(&self, number: u8) -> Option<Award> {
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
