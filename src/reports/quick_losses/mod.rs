//! Finds players who lose their buy-ins quickly and steadily, to a few others.
//!
//! `rule` follows one player. `docs/audit/quick-losses.md` has its limits. After a change, update the tables there with
//! `cargo bench --bench cheaters -- quick-losses`.

mod rule;

use std::collections::HashMap;

use super::facts::Facts;
use super::period::DAY;
use super::{Period, Snapshot};
use crate::engine::{Currency, Micros};
use crate::ledger::HandId;
use crate::store::StoreError;
use crate::store::reports::{SeatChange, Selection, Slice};
pub use rule::Loss;
use rule::{Player, in_bets};

/// Seatings count from so long before a period. Otherwise two daily reports could both miss a dump at midnight.
const LOOK_BACK: i64 = DAY;

/// A player who meets the rule.
#[derive(Clone, PartialEq, Debug)]
pub struct QuickLoss {
    /// Who lost.
    pub player: String,
    /// The fewest players who got 80% of it, the largest part first.
    pub receivers: Vec<String>,
    /// The largest loss that met the rule.
    pub loss: Loss,
}

/// What was found in a period.
#[derive(Clone, PartialEq, Debug)]
pub struct QuickLosses {
    /// How many hands the period has.
    pub hands: i64,
    /// The most chips first, and equal ones by id.
    pub losses: Vec<QuickLoss>,
}

/// Takes hands and changes of seats in the order of time.
#[derive(Default)]
pub struct Finder {
    /// The rule is tested from this time on.
    start: Micros,
    hands: i64,
    /// Indexes into `players`.
    numbers: HashMap<String, usize>,
    players: Vec<(String, Player)>,
}

impl Finder {
    /// Adds a change of a seat.
    pub fn seat(&mut self, at: Micros, player: &str, change: SeatChange, chips: i64) {
        let number = self.number(player);
        match change {
            SeatChange::Taken => self.players[number].1.sit_down(at, chips),
            SeatChange::ChipsAdded => self.players[number].1.buy_in(chips),
            SeatChange::Left => {}
        }
    }

    /// Adds a settled hand.
    pub fn hand(&mut self, at: Micros, hand: HandId, facts: &Facts) {
        let is_in_period = at >= self.start;
        self.hands += i64::from(is_in_period);
        let dealt_in: Vec<_> = facts.results().map(|(player, gain, _)| (self.number(player), gain)).collect();
        for flow in facts.flows() {
            if let (Some(&(from, _)), Some(&(to, _))) = (dealt_in.get(flow.from), dealt_in.get(flow.to)) {
                let bets = in_bets(flow.chips, facts.small_bet);
                self.players[from].1.pay(to, bets);
                self.players[to].1.pay(from, -bets);
            }
        }
        for (number, gain) in dealt_in {
            self.players[number].1.end_hand(hand, gain.saturating_neg(), facts.small_bet, is_in_period.then_some(at));
        }
    }

    /// Who has met the rule.
    pub fn finish(self) -> QuickLosses {
        let listed = self.players.iter().filter_map(|(id, player)| {
            let loss = player.largest()?.clone();
            let receivers = loss.receivers.iter().map(|number| self.players[*number].0.clone()).collect();
            Some(QuickLoss { player: id.clone(), receivers, loss })
        });
        let mut losses: Vec<_> = listed.collect();
        losses.sort_by(|one, other| other.loss.chips.cmp(&one.loss.chips).then_with(|| one.player.cmp(&other.player)));
        QuickLosses { hands: self.hands, losses }
    }

    fn number(&mut self, player: &str) -> usize {
        self.numbers.get(player).copied().unwrap_or_else(|| {
            self.numbers.insert(player.to_owned(), self.players.len());
            self.players.push((player.to_owned(), Player::default()));
            self.players.len() - 1
        })
    }

    fn add(&mut self, slice: &Slice) -> Result<(), StoreError> {
        enum Row<'a> {
            Hand(HandId, &'a [u8]),
            Seat((&'a str, SeatChange, i64)),
        }
        let hands = slice.hand_places()?.into_iter().zip(slice.facts()?);
        let mut rows: Vec<_> = hands.map(|((place, hand), bytes)| (place, Row::Hand(hand, bytes))).collect();
        rows.extend(slice.seat_places()?.into_iter().zip(slice.seats()?.into_iter().map(Row::Seat)));
        rows.sort_by_key(|(place, _)| *place);
        let mut facts = Facts::default();
        for ([at, _], row) in rows {
            match row {
                Row::Hand(hand, bytes) => self.hand(Micros(at), hand, facts.read(bytes)?),
                Row::Seat((player, change, chips)) => self.seat(Micros(at), player, change, chips),
            }
        }
        Ok(())
    }
}

impl Snapshot<'_> {
    /// The players who meet the rule after one of their hands in a period.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn quick_losses(&self, currency: &Currency, period: &Period) -> Result<QuickLosses, StoreError> {
        let start = period.0.start;
        let longer = Period::new(Some(Micros(start.0 - LOOK_BACK)), Some(period.0.end));
        let selection = Selection { has_places: true, ..self.select(currency, None, &longer) };
        Ok(self.fold(&selection, Finder { start, ..Finder::default() }, Finder::add).await?.finish())
    }
}
