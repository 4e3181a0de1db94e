//! The first hands of a new account: an honest novice, or somebody who dumps a deposit.

use chacha20::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use super::session::{Guest, SHORT_STACK, Session};
use super::{Cheat, Style};
use crate::engine::{Chips, Event, Hand};

/// A newcomer leaves a table after so many hands, also with chips.
const MAX_HANDS: usize = 120;

/// How a newcomer plays.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Manner {
    /// Honest, without skill, and calls too often.
    Novice,
    /// Honest, and never folds.
    NeverFolds,
    /// Honest. Chases every hand to seventh street, and folds there without a low of this rank or better (ace is 1).
    Chaser(u8),
    /// Dumps with [`Cheat::BuildAndFold`].
    DumpByFolding,
    /// Dumps with [`Cheat::PayOff`].
    DumpByCalling,
    /// Dumps as fast as possible, with [`Cheat::RaiseAndFold`].
    DumpByRaising,
}

impl Manner {
    /// What the newcomer and an accomplice do in a hand in which they cheat.
    const fn cheats(self) -> Option<[Cheat; 2]> {
        match self {
            Manner::Novice | Manner::NeverFolds | Manner::Chaser(_) => None,
            Manner::DumpByFolding => Some([Cheat::BuildAndFold, Cheat::Collect]),
            Manner::DumpByCalling => Some([Cheat::PayOff, Cheat::Collect]),
            Manner::DumpByRaising => Some([Cheat::RaiseAndFold, Cheat::Raise]),
        }
    }
}

/// A new account that plays until its deposit is gone. It is player 0, and its accomplices have the next numbers.
#[derive(Clone, Copy, Debug)]
pub struct Newcomer {
    /// How it plays.
    pub manner: Manner,
    /// How many players each table has.
    pub seats: usize,
    /// How many of them take turns to collect, at least 1. For an honest manner they are honest too.
    pub accomplices: usize,
    /// The small bet of each table that it visits, one after the other.
    pub tables: &'static [i64],
    /// How often it brings chips to each table.
    pub buy_ins: u32,
    /// How much it brings each time, in small bets.
    pub buy_in_bets: i64,
    /// The share of hands in which it cheats. The others are cover.
    pub cheating: f64,
}

impl Newcomer {
    /// Each settled hand with its events. At each table, the numbers of hands begin at 1.
    ///
    /// # Panics
    /// If the seats or the amounts are not possible at a table.
    pub fn play(&self, seed: u64) -> Vec<(Hand, Vec<Event>)> {
        let (mut random, mut hands) = (ChaCha8Rng::seed_from_u64(seed), Vec::new());
        for (table, &small_bet) in self.tables.iter().enumerate() {
            let guests = (0..self.seats).map(|seat| self.guest(table, seat, &mut random)).collect();
            let mut session = Session::new(guests, small_bet, self.cheating, ChaCha8Rng::from_rng(&mut random));
            let bets = |count: i64| Chips::new(small_bet * count).expect("a small amount");
            let mut buy_ins = 0..self.buy_ins;
            for collector in (1..=self.accomplices).cycle().take(MAX_HANDS) {
                if session.guests[0].stack < bets(SHORT_STACK) {
                    if buy_ins.next().is_none() {
                        break;
                    }
                    session.guests[0].stack += bets(self.buy_in_bets);
                }
                for (seat, guest) in session.guests.iter_mut().enumerate() {
                    let part = [0, collector].iter().position(|cheater| *cheater == seat);
                    guest.cheat = self.manner.cheats().zip(part).map(|(cheats, part)| cheats[part]);
                }
                hands.extend(session.next());
            }
        }
        hands
    }

    /// Accomplices follow the newcomer to the next table. Others stay.
    fn guest(&self, table: usize, seat: usize, random: &mut ChaCha8Rng) -> Guest {
        let (skill, curiosity) = match (seat, self.manner) {
            (0, Manner::Novice) => (0.0, random.random_range(0.1..0.7)),
            (0, Manner::NeverFolds) => (0.0, 1.0),
            _ => (random.random(), 0.0),
        };
        let number = if seat <= self.accomplices { seat } else { table * self.seats + seat };
        let mut guest = Guest::new(number, Style::random(skill, random), None);
        guest.curiosity = curiosity;
        if let (0, Manner::Chaser(rank)) = (seat, self.manner) {
            guest.chases = Some(rank);
        }
        guest
    }
}
