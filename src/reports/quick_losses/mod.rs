//! Finds players who quickly and steadily lose their buy-ins to a few other players.
//!
//! `player` separates a player's hands by stakes, and `rule` tests them. `docs/audit/fraud.md` describes the limits.
//! After changing the rule, update the tables on that page with
//! `cargo bench -p razz-dealer-bench --bench cheaters -- quick-losses`.

mod player;
mod rule;

use std::collections::HashMap;

use super::facts::Facts;
use super::period::DAY;
use super::{Period, Snapshot};
use crate::engine::{Currency, Micros};
use crate::ledger::{HandId, TableId};
use crate::store::StoreError;
use crate::store::reports::{SeatChange, Selection, Slice};
use player::LossTracker;
use rule::HandLoss;
pub use rule::Loss;

/// How long before the start of a period the report looks for players sitting down. Without this overlap, chip dumping
/// that spans midnight could be missed by both daily reports.
const LOOK_BACK: i64 = DAY;

/// A player whose losses meet the quick-loss rule.
#[derive(Clone, PartialEq, Debug)]
pub struct QuickLoss {
    /// The ID of the player who lost.
    pub player: String,
    /// The smallest set of players who together received at least 80% of the loss, largest share first.
    pub receivers: Vec<String>,
    /// The largest loss that met the rule.
    pub loss: Loss,
}

/// The quick losses found in a period.
#[derive(Clone, PartialEq, Debug)]
pub struct QuickLosses {
    /// The number of hands in the period.
    pub hands: i64,
    /// The losses, sorted by descending chips and then by player ID.
    pub losses: Vec<QuickLoss>,
}

/// Finds quick losses in hands and seat changes, which must be added in time order.
#[derive(Default)]
pub struct QuickLossFinder {
    /// The start of the period. Earlier hands count towards a loss, but only a hand within the period triggers a test
    /// of the rule.
    start: Micros,
    hands: i64,
    /// Maps each player ID to its index in `players`.
    numbers: HashMap<String, usize>,
    players: Vec<(String, LossTracker)>,
}

impl QuickLossFinder {
    /// Adds a seat change.
    pub fn add_seat_change(&mut self, at: Micros, table: TableId, player: &str, change: SeatChange, chips: i64) {
        let number = self.player_index(player);
        self.players[number].1.apply_seat_change(at, table, change, chips);
    }

    /// Adds a settled hand.
    pub fn add_hand(&mut self, at: Micros, table: TableId, id: HandId, facts: &Facts) {
        let at = (at >= self.start).then_some(at);
        self.hands += i64::from(at.is_some());
        let dealt_in: Vec<_> =
            facts.player_results().map(|(player, gain, _)| (self.player_index(player), gain)).collect();
        let mut paid = Vec::with_capacity(dealt_in.len());
        for (index, &(number, gain)) in dealt_in.iter().enumerate() {
            paid.clear();
            for flow in facts.chip_flows().filter(|flow| flow.from == index || flow.to == index) {
                let (other, chips) = if flow.from == index { (flow.to, flow.chips) } else { (flow.from, -flow.chips) };
                paid.extend(dealt_in.get(other).map(|&(opponent, _)| (opponent, chips)));
            }
            let loss = HandLoss { id, at, small_bet: facts.small_bet, chips: gain.saturating_neg(), paid: &paid };
            self.players[number].1.add_hand(table, &loss);
        }
    }

    /// Returns the players who met the rule.
    pub fn finish(self) -> QuickLosses {
        let listed = self.players.iter().filter_map(|(id, player)| {
            let mut loss = player.largest.as_deref()?.clone();
            let receivers = loss.receivers.drain(..).map(|number| self.players[number].0.clone()).collect();
            Some(QuickLoss { player: id.clone(), receivers, loss })
        });
        let mut losses: Vec<_> = listed.collect();
        losses.sort_by(|one, other| other.loss.chips.cmp(&one.loss.chips).then_with(|| one.player.cmp(&other.player)));
        QuickLosses { hands: self.hands, losses }
    }

    fn player_index(&mut self, player: &str) -> usize {
        self.numbers.get(player).copied().unwrap_or_else(|| {
            self.numbers.insert(player.to_owned(), self.players.len());
            self.players.push((player.to_owned(), LossTracker::default()));
            self.players.len() - 1
        })
    }

    fn add_hands_and_seat_changes(&mut self, slice: &Slice) -> Result<(), StoreError> {
        enum Row<'a> {
            Hand(HandId, &'a [u8]),
            Seat((&'a str, SeatChange, i64)),
        }

        let hands = slice.hand_locations()?.into_iter().zip(slice.facts()?);
        let mut rows: Vec<_> = hands.map(|((place, hand), bytes)| (place, Row::Hand(hand, bytes))).collect();
        rows.extend(slice.seat_change_locations()?.into_iter().zip(slice.seat_changes()?.into_iter().map(Row::Seat)));
        rows.sort_by_key(|(place, _)| *place);

        let mut facts = Facts::default();
        for (([at, _], table), row) in rows {
            match row {
                Row::Hand(hand, bytes) => self.add_hand(Micros(at), table, hand, facts.decode_in_place(bytes)?),
                Row::Seat((player, change, chips)) => self.add_seat_change(Micros(at), table, player, change, chips),
            }
        }
        Ok(())
    }
}

impl Snapshot<'_> {
    /// Returns the players who meet the quick-loss rule. The rule is tested after each hand that they played in the
    /// period.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn quick_losses(&self, currency: &Currency, period: &Period) -> Result<QuickLosses, StoreError> {
        let start = period.0.start;
        let longer = Period::new(Some(Micros(start.0 - LOOK_BACK)), Some(period.0.end));
        let selection = Selection { has_places: true, ..self.build_selection(currency, None, &longer) };
        Ok(self
            .fold_slices(
                &selection,
                QuickLossFinder { start, ..QuickLossFinder::default() },
                QuickLossFinder::add_hands_and_seat_changes,
            )
            .await?
            .finish())
    }
}
