//! The showdown (R29 to R31, R41) and awards (R34 to R37) of the reference implementation.

use razz_dealer::internal::engine::{Action, Award, Chips, Deck, Event, FirstToShow, LosingHands, Offer, Seat};

use super::super::pots::{self, Contribution, PotWinner, ReferencePot};
use super::reference::{NextStep, Reference, units};

impl Reference {
    /// Returns the pots after a betting round (R34).
    pub fn pots(&self) -> Vec<ReferencePot> {
        let put_in = |player: &super::reference::PlayerState| Contribution {
            seat: player.seat,
            chips: player.put_in,
            live: !player.folded,
        };
        pots::build_pots(self.players.iter().map(put_in).collect())
    }

    /// Returns the seat that shows first (R29).
    fn first_to_show(&self) -> Seat {
        let is_live = |seat: Seat| !self.player(seat).folded;
        let mut back = self.aggressions.iter().rev().filter(|aggression| is_live(aggression.1));
        let lowest = self.live_players().next().expect("somebody is in").seat;

        match self.rules.first_to_show {
            FirstToShow::SeatOrder => lowest,
            FirstToShow::LastAggressor => match back.next() {
                Some(aggression) => aggression.1,
                None => self.opener.filter(|&seat| is_live(seat)).unwrap_or(lowest),
            },
            FirstToShow::SeventhStreetThenSeat => {
                back.find(|aggression| aggression.0 == 7).map_or(lowest, |aggression| aggression.1)
            }
            FirstToShow::SeventhStreetThenBoard => back
                .find(|aggression| aggression.0 == 7)
                .map_or_else(|| self.lowest_board_seat(), |aggression| aggression.1),
        }
    }

    /// Returns the next step of the showdown: either a hand is shown, or its player may show or muck (R29, R30, R41).
    pub fn next_show(&mut self, deck: &Deck) -> Option<NextStep> {
        let first = self.first_to_show();
        let mut order: Vec<Seat> = self.clockwise(first).map(|player| player.seat).collect();
        order.rotate_right(1);
        let waits = |&seat: &Seat| {
            let player = self.player(seat);
            !player.folded && !player.shown && !player.mucked
        };
        let seat = order.into_iter().find(waits)?;

        if self.player(seat).offered {
            let free = |action: Action| Offer { action, to: Chips::ZERO, all_in: false };
            return Some(NextStep::Player(seat, vec![free(Action::Show), free(Action::Muck)]));
        }

        let forced = self.must_show_all_hands() || self.rules.losing_hands == LosingHands::Shown;
        let shows = forced || self.must_show(seat, deck);
        Some(NextStep::Dealer(if shows { self.show_event(seat, deck) } else { Event::ShowOffered { seat } }))
    }

    /// Returns the `HandShown` event for `seat`.
    pub fn show_event(&self, seat: Seat, deck: &Deck) -> Event {
        let down = self.player(seat).down.iter();
        Event::HandShown { seat, cards: down.map(|&place| (place, deck.card(place).expect("dealt"))).collect() }
    }

    /// Whether this hand must be shown because it beats or ties all shown hands in a contested pot that it can win
    /// (R30).
    fn must_show(&mut self, seat: Seat, deck: &Deck) -> bool {
        let own = self.hand_value(seat, deck);
        self.pots().into_iter().filter(|pot| pot.seats.len() > 1 && pot.seats.contains(&seat)).any(|pot| {
            let shown: Vec<Seat> = pot.seats.into_iter().filter(|&other| self.player(other).shown).collect();
            shown.into_iter().all(|other| own <= self.hand_value(other, deck))
        })
    }

    /// Returns the next award (R35 to R37). The last side pot is awarded first, and the main pot last.
    pub fn next_award(&mut self, deck: &Deck) -> Option<NextStep> {
        let all_pots = self.pots();
        let number = all_pots.len().checked_sub(self.awards.len() + 1)?;
        let pot = &all_pots[number];
        let amounts: Vec<i64> = all_pots.iter().map(|pot| pot.chips).collect();
        let rake = pots::rake_per_pot(&amounts, self.total_rake())[number];

        let winners = self.winners(pot, deck);
        let ranked = winners.into_iter().map(|seat| {
            let ranks = if pot.seats.len() > 1 { self.hand_value(seat, deck).1 } else { Vec::new() };
            PotWinner { seat, cards: self.cards(seat, deck), ranks }
        });
        let order = pots::odd_chip_order(ranked.collect(), self.rules.odd_chip, self.rules.suit_order);

        let amount = |units: i64| Chips::new(units).expect("an amount");
        let shares = pots::distribute_chips(pot.chips - rake, &order);
        Some(NextStep::Dealer(Event::PotAwarded(Award {
            pot: u8::try_from(number).expect("few pots"),
            amount: amount(pot.chips),
            rake: amount(rake),
            shares: shares.into_iter().map(|(seat, share)| (seat, amount(share))).collect(),
        })))
    }

    /// Returns the players with the lowest hand among those who can win the pot, even if it was not shown (R31, R34). A
    /// sole contender wins regardless of cards.
    fn winners(&mut self, pot: &ReferencePot, deck: &Deck) -> Vec<Seat> {
        if pot.seats.len() == 1 {
            return pot.seats.clone();
        }
        let best = pot.seats.iter().map(|&seat| self.hand_value(seat, deck)).min();
        pot.seats.iter().copied().filter(|&seat| Some(self.hand_value(seat, deck)) == best).collect()
    }

    /// Returns the total rake of the hand (R37).
    fn total_rake(&self) -> i64 {
        let Some(rake) = self.rules.rake else { return 0 };
        if rake.none_on_third_street() && self.street == 3 && self.live_players().count() == 1 {
            return 0;
        }
        let called = self.players.iter().map(|player| player.put_in).sum();
        let cap = rake.caps()[self.players.len() - 2].map(units);
        pots::total_rake(called, units(rake.amount()), units(rake.step()), cap)
    }
}
