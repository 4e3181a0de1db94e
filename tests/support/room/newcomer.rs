//! Simulates the first hands of a new account, played by an honest novice or by someone who dumps a deposit.

use chacha20::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use super::session::{SHORT_STACK, SeatedPlayer, Session};
use super::{Cheat, Style};
use razz_dealer::internal::engine::{Chips, Event, Hand};

/// A newcomer leaves a table after this many hands, even if they still have chips.
const MAX_HANDS: usize = 120;

/// How a newcomer plays.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NewcomerStrategy {
    /// Plays honestly, but has no skill and calls too often.
    Novice,
    /// Plays honestly, but never folds.
    NeverFolds,
    /// Plays honestly, and stays in every hand until seventh street. On that street, the newcomer calls only with a low
    /// of this rank or better (ace is 1).
    Chaser(u8),
    /// Dumps with [`Cheat::BuildAndFold`].
    DumpByFolding,
    /// Dumps with [`Cheat::PayOff`].
    DumpByCalling,
    /// Dumps as fast as possible, with [`Cheat::RaiseAndFold`].
    DumpByRaising,
}

impl NewcomerStrategy {
    /// Returns the strategies that the newcomer and an accomplice use when cheating, or `None` if the newcomer is
    /// honest.
    const fn cheat_strategies(self) -> Option<[Cheat; 2]> {
        match self {
            NewcomerStrategy::Novice | NewcomerStrategy::NeverFolds | NewcomerStrategy::Chaser(_) => None,
            NewcomerStrategy::DumpByFolding => Some([Cheat::BuildAndFold, Cheat::Collect]),
            NewcomerStrategy::DumpByCalling => Some([Cheat::PayOff, Cheat::Collect]),
            NewcomerStrategy::DumpByRaising => Some([Cheat::RaiseAndFold, Cheat::Raise]),
        }
    }
}

/// A new account that plays until its deposit is gone. The newcomer is player 0, and the accomplices are numbered from
/// 1.
#[derive(Clone, Copy, Debug)]
pub struct Newcomer {
    /// How the newcomer plays.
    pub manner: NewcomerStrategy,
    /// The number of players at each table.
    pub seats: usize,
    /// The number of players who take turns to collect the newcomer's chips, at least 1. They play honestly if `manner`
    /// is an honest strategy.
    pub accomplices: usize,
    /// The small bet of each table that the newcomer visits, in order.
    pub tables: &'static [i64],
    /// The number of times that the newcomer buys in at each table.
    pub buy_ins: u32,
    /// The size of each buy-in, in small bets.
    pub buy_in_bets: i64,
    /// The fraction of hands in which the newcomer cheats. The rest are played honestly as cover.
    pub cheating: f64,
}

impl Newcomer {
    /// Plays the newcomer's hands, and returns each settled hand with its events. Hand numbers start at 1 at each
    /// table.
    ///
    /// # Panics
    /// If a table cannot have this number of seats or these amounts.
    pub fn simulate_hands(&self, seed: u64) -> Vec<(Hand, Vec<Event>)> {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut hands = Vec::new();

        for (table, &small_bet) in self.tables.iter().enumerate() {
            let guests = (0..self.seats).map(|seat| self.create_player(table, seat, &mut random)).collect();
            let mut session = Session::new(guests, small_bet, self.cheating, ChaCha8Rng::from_rng(&mut random));
            let bets = |count: i64| Chips::new(small_bet * count).expect("a small amount");
            let mut buy_ins = 0..self.buy_ins;

            for collector in (1..=self.accomplices).cycle().take(MAX_HANDS) {
                if session.players[0].stack < bets(SHORT_STACK) {
                    if buy_ins.next().is_none() {
                        break;
                    }
                    session.players[0].stack += bets(self.buy_in_bets);
                }

                for (seat, guest) in session.players.iter_mut().enumerate() {
                    let part = [0, collector].iter().position(|cheater| *cheater == seat);
                    guest.cheat = self.manner.cheat_strategies().zip(part).map(|(cheats, part)| cheats[part]);
                }
                hands.extend(session.next());
            }
        }
        hands
    }

    /// Creates the player for a seat. The accomplices follow the newcomer to each table, and the other players differ
    /// from table to table.
    fn create_player(&self, table: usize, seat: usize, random: &mut ChaCha8Rng) -> SeatedPlayer {
        let (skill, curiosity) = match (seat, self.manner) {
            (0, NewcomerStrategy::Novice) => (0.0, random.random_range(0.1..0.7)),
            (0, NewcomerStrategy::NeverFolds) => (0.0, 1.0),
            _ => (random.random(), 0.0),
        };
        let number = if seat <= self.accomplices { seat } else { table * self.seats + seat };
        let mut guest = SeatedPlayer::new(number, Style::random(skill, random), None);
        guest.loose_call_rate = curiosity;
        if let (0, NewcomerStrategy::Chaser(rank)) = (seat, self.manner) {
            guest.chase_rank = Some(rank);
        }
        guest
    }
}
