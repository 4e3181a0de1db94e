//! Simulated players and decks for `demo`, `load`, benchmarks and tests. The same seed gives the same hands on every
//! machine.
//!
//! Anyone who knows the seed can predict every card and action. Never use [`deck`] in a real-money game.

use chacha20::ChaCha8Rng;
use rand::{Rng, SeedableRng};

use crate::engine::{Action, Card, CardSet, Deck, Legal, Low, Offer, Seat, SeatView, Standing, Street, View};

/// A seeded random number generator. It implements range sampling itself, so that a dependency upgrade cannot change
/// the sequence that a seed produces.
pub struct Dice {
    /// Scripted bytes that supply the first numbers. Once they run out, numbers come from `random`.
    script: std::vec::IntoIter<u8>,
    random: ChaCha8Rng,
}

impl Dice {
    /// Creates a generator. Each combination of `seed` and `number` produces a different sequence.
    pub fn new(seed: u64, number: u64) -> Dice {
        Dice::with_label(*b"razz sim dice 01", seed, number)
    }

    /// Creates a generator whose first numbers come from `script`, so that a fuzzer can control them.
    pub fn scripted(script: &[u8]) -> Dice {
        Dice { script: Vec::from(script).into_iter(), ..Dice::new(0, 0) }
    }

    fn with_label(label: [u8; 16], seed: u64, number: u64) -> Dice {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        key[8..16].copy_from_slice(&number.to_le_bytes());
        key[16..].copy_from_slice(&label);
        Dice { script: Vec::new().into_iter(), random: ChaCha8Rng::from_seed(key) }
    }

    /// Returns a uniformly random number below `bound`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        if let Some(low) = self.script.next() {
            // Read a second byte only if `bound` needs it, so that a small change to the script has a small effect.
            let high = if bound > 256 { self.script.next() } else { None };
            let drawn = u16::from_le_bytes([low, high.unwrap_or_default()]);
            return u64::from(drawn).checked_rem(bound).unwrap_or_default();
        }
        // Reject numbers at or above the highest multiple of `bound`, because they would favour low results.
        let limit = u64::MAX - u64::MAX.checked_rem(bound).unwrap_or_default();
        loop {
            let drawn = self.random.next_u64();
            if drawn < limit || bound == 0 {
                return drawn.checked_rem(bound).unwrap_or_default();
            }
        }
    }

    /// Returns true with a probability of `percent` in 100.
    pub fn chance(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }

    /// Returns a uniformly random item, or `None` if `items` is empty.
    pub fn pick<T: Copy>(&mut self, items: &[T]) -> Option<T> {
        let index = self.below(items.len() as u64);
        items.get(usize::try_from(index).ok()?).copied()
    }

    /// Shuffles the items so that every order is equally likely.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for last in (1..items.len()).rev() {
            let other = usize::try_from(self.below(last as u64 + 1)).unwrap_or(last);
            items.swap(last, other);
        }
    }
}

/// Returns the deck that `seed` and `number` determine. Use it only in tests, `demo` and benchmarks, because anyone who
/// knows the seed knows every card.
pub fn deck(seed: u64, number: u64) -> Deck {
    let mut order = std::array::from_fn(|index| index);
    Dice::with_label(*b"razz sim deck 01", seed, number).shuffle::<usize>(&mut order);
    let all: Vec<Card> = Card::all().collect();
    match Deck::new(order.map(|index| all[index])) {
        Some(deck) => deck,
        None => unreachable!("52 different cards are a deck"),
    }
}

/// Simulated players for all seats of a table. They play loosely: they enter many hands and often go to showdown.
pub struct Bots {
    dice: Dice,
    /// The probability that a player folds after having chosen to call, in percent.
    extra_fold_percent: u64,
}

impl Bots {
    /// Creates the players.
    pub fn new(seed: u64) -> Bots {
        Bots { dice: Dice::with_label(*b"razz sim bots 01", seed, 0), extra_fold_percent: 0 }
    }

    /// Like [`Bots::new`], but for players who do not see their own down cards. These bots fold more often, so that a
    /// hand has about as many actions as it would with real players.
    pub fn cautious(seed: u64) -> Bots {
        Bots { extra_fold_percent: 48, ..Bots::new(seed) }
    }

    /// Chooses an action for the player to act, or returns `None` if it is no player's turn. `view` should be that
    /// player's view. If it has no down cards, the player acts without knowing them.
    pub fn choose(&mut self, view: &View) -> Option<(Seat, Action)> {
        let seat = view.legal.seat?;
        let action = match raising_action(&view.legal) {
            _ if view.legal.offer(Action::Muck).is_some() => {
                if self.dice.chance(25) {
                    Action::Show
                } else {
                    Action::Muck
                }
            }
            raise => self.choose_betting_action(view, seat, raise),
        };
        let folds = action == Action::Call && self.extra_fold_percent > 0 && self.dice.chance(self.extra_fold_percent);
        let action = if folds { Action::Fold } else { action };
        // If the chosen action is not legal, fall back to the first legal action.
        view.legal.offer(action).or_else(|| view.legal.offers().next()).map(|offer| (seat, offer.action))
    }

    fn choose_betting_action(&mut self, view: &View, seat: Seat, raise: Option<Action>) -> Action {
        let (raise_percent, fold_percent) = raise_and_fold_percent(view, seat);
        let drawn = self.dice.below(100);
        let passive = [Action::Check, Action::BringIn, Action::Call];
        let stay = passive.into_iter().find(|&action| view.legal.offer(action).is_some()).unwrap_or(Action::Fold);
        match raise {
            Some(raise) if drawn < raise_percent => raise,
            _ if stay == Action::Call && drawn >= 100 - fold_percent => Action::Fold,
            _ => stay,
        }
    }

    /// Chooses a legal action uniformly at random. Returns `None` if there is none.
    pub fn random(&mut self, legal: &Legal) -> Option<Offer> {
        let count = legal.offers().count() as u64;
        legal.offers().nth(usize::try_from(self.dice.below(count)).ok()?)
    }
}

/// Returns the legal action that increases the bet (complete, bet or raise), if any.
fn raising_action(legal: &Legal) -> Option<Action> {
    [Action::Complete, Action::Bet, Action::Raise].into_iter().find(|&action| legal.offer(action).is_some())
}

/// Returns the probability that the player raises and the probability that they fold, in percent. A fold is more likely
/// for each card that is paired or above an eight. A raise is more likely if the player has the best board.
fn raise_and_fold_percent(view: &View, seat: Seat) -> (u64, u64) {
    let Some(me) = view.seats.iter().find(|other| other.seat == seat) else { return (0, 0) };
    let known: CardSet = me.board.iter().chain(&me.down).copied().collect();
    let helpful = (known.ranks() & 0xff).count_ones();
    let (raises, folds) = match (known.len() - helpful, view.street) {
        (0, _) => (35, 2),
        (1, Street::Third) => (12, 18),
        (1, _) => (25, 6),
        (2, Street::Third) => (5, 45),
        (2, _) => (12, 20),
        (_, Street::Third) => (2, 65),
        (3, Street::Seventh) => (6, 30),
        (_, _) => (3, 45),
    };
    if has_best_board(view, me) { (raises + 12, folds / 2) } else { (raises, folds) }
}

fn has_best_board(view: &View, me: &SeatView) -> bool {
    let board = |seat: &SeatView| Low::of(seat.board.iter().copied().collect());
    let mut others = view.seats.iter().filter(|other| other.seat != me.seat && other.standing != Standing::Folded);
    others.all(|other| board(me) < board(other))
}
