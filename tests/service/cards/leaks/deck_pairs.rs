//! Builds pairs of decks that differ only in hidden cards, which no event reveals and which do not affect the hand's
//! result.

use std::sync::Arc;

use razz_dealer::internal::engine::{Card, Command, Deck, Event, Hand, Seat, decide};
use razz_dealer::internal::lab::players::{self, Dice};

use super::compare::Run;

/// For each hand, the decks of both runs and the positions that stay hidden.
pub struct DeckPairs {
    one: Vec<Deck>,
    other: Vec<Deck>,
    hidden: Vec<Vec<u8>>,
    seed: u64,
}

impl DeckPairs {
    pub fn for_first_run(seed: u64, hands: u64) -> DeckPairs {
        let one = (1..=hands).map(|hand| players::deck(seed, hand)).collect();
        DeckPairs { one, other: Vec::new(), hidden: Vec::new(), seed }
    }

    /// The decks for the next run.
    pub fn for_next_run(&self) -> &[Deck] {
        if self.other.is_empty() { &self.one } else { &self.other }
    }

    /// Iterates over the hands, yielding the decks of both runs and the positions that stay hidden.
    pub fn per_hand(&self) -> impl Iterator<Item = ([&Deck; 2], &[u8])> {
        let pairs = self.one.iter().zip(&self.other);
        pairs.zip(&self.hidden).map(|((one, other), hidden)| ([one, other], hidden.as_slice()))
    }

    /// The number of hands.
    pub fn hand_count(&self) -> usize {
        self.one.len()
    }

    /// Returns the number of hands whose decks differ between the runs.
    pub fn differing_count(&self) -> usize {
        self.one.iter().zip(&self.other).filter(|(one, other)| one != other).count()
    }

    /// Derives the decks for the second run from the hands played in the first.
    pub fn derive_second_run(&mut self, run: &Run) {
        let mut dice = Dice::new(self.seed, 77);
        for (deck, hand) in self.one.iter().zip(run.hands()) {
            let hidden: Vec<u8> = (0..52).filter(|position| !hand.is_revealed(*position)).collect();

            // Shuffle all hidden cards if that leaves the hand's events unchanged. Otherwise, shuffle only the cards
            // that were never compared at showdown: folded and undealt cards.
            let live = hand.showdown_positions();
            let unseen: Vec<u8> = hidden.iter().copied().filter(|position| !live.contains(position)).collect();
            let other = [&hidden, &unseen].into_iter().map(|among| shuffle_positions(deck, among, &mut dice));
            let other = other.into_iter().find(|other| hand.has_same_events_with(other));

            self.other.push(other.unwrap_or_else(|| deck.clone()));
            self.hidden.push(hidden);
        }
    }
}

fn shuffle_positions(deck: &Deck, among: &[u8], dice: &mut Dice) -> Deck {
    let mut order = *deck.order();
    let mut cards: Vec<Card> = among.iter().map(|&position| order[usize::from(position)]).collect();
    dice.shuffle(&mut cards);
    among.iter().zip(cards).for_each(|(&position, card)| order[usize::from(position)] = card);
    Deck::new(order).expect("the same cards")
}

/// The recorded events of one hand.
pub struct PlayedHand {
    events: Vec<Event>,
}

impl PlayedHand {
    pub fn new(events: Vec<Event>) -> PlayedHand {
        PlayedHand { events }
    }

    fn is_revealed(&self, position: u8) -> bool {
        self.events.iter().flat_map(Event::revealed).any(|(open, _)| open == position)
    }

    /// Returns the deck positions of all cards of players who mucked at showdown, or were offered the choice. The
    /// dealer has compared those hands.
    fn showdown_positions(&self) -> Vec<u8> {
        let seats: Vec<Seat> = self.events.iter().filter_map(seat_that_could_muck).collect();
        let positions = self.events.iter().filter_map(|event| match event {
            Event::CardDealt { seat, position, .. } if seats.contains(seat) => Some(*position),
            _ => None,
        });
        positions.collect()
    }

    /// Returns whether the same commands produce the same events with `deck`.
    fn has_same_events_with(&self, deck: &Deck) -> bool {
        let mut hand = Hand::default();
        let mut done = 0;
        while done < self.events.len() {
            let Some(command) = command_for_event(&self.events[done]) else { return false };
            let Ok(events) = decide(&hand, deck, &command) else { return false };
            if events.is_empty() || !self.events[done..].starts_with(&events) {
                return false;
            }
            done += events.len();
            for event in &events {
                hand.apply(event).expect("what was decided");
            }
        }
        true
    }
}

fn seat_that_could_muck(event: &Event) -> Option<Seat> {
    match event {
        Event::ShowOffered { seat } | Event::HandMucked { seat } => Some(*seat),
        _ => None,
    }
}

/// Returns the command that produces `event` as its first event.
fn command_for_event(event: &Event) -> Option<Command> {
    use razz_dealer::internal::engine::Action;
    let act = |seat: &Seat, action| Some(Command::Act { seat: *seat, action, to: None });
    match event {
        Event::HandOpened(opening) => Some(Command::Deal(Arc::clone(opening))),
        Event::Folded { seat } => act(seat, Action::Fold),
        Event::Checked { seat } => act(seat, Action::Check),
        Event::Called { seat, .. } => act(seat, Action::Call),
        Event::BroughtIn { seat, .. } => act(seat, Action::BringIn),
        Event::Completed { seat, .. } => act(seat, Action::Complete),
        Event::BetMade { seat, .. } => act(seat, Action::Bet),
        Event::Raised { seat, .. } => act(seat, Action::Raise),
        Event::HandShown { seat, .. } => act(seat, Action::Show),
        Event::HandMucked { seat } => act(seat, Action::Muck),
        Event::HandSettled { .. } => Some(Command::Settle),
        _ => None,
    }
}
