//! Reports the hands that two players played together. The hands are found where the players' sessions overlap.

use std::cmp::Reverse;

use super::snapshot::RANGES_PER_READ;
use super::{Period, Session, Snapshot};
use crate::engine::{Currency, PlayerId};
use crate::ledger::HandId;
use crate::store::StoreError;
use crate::store::reports::{Stamp, TableRange};

/// A hand that both players were dealt into.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SharedHand {
    /// The time, table and log index of the hand's settlement.
    pub stamp: Stamp,
    /// The ID of the hand.
    pub hand: HandId,
    /// The hand's number at its table.
    pub number: u64,
    /// The chips that the first player lost to the second, minus those that they won from the second.
    pub net_flow: i128,
}

/// The shared hands of two players, and the chips that moved between them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PairReport {
    /// The shared hands, newest first.
    pub hands: Vec<SharedHand>,
    /// The chips that went from the first player to the second.
    pub lost: i128,
    /// The chips that went from the second player to the first.
    pub won: i128,
}

impl Snapshot<'_> {
    /// Returns the hands that two players shared in a period, and the chips that moved between them.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn pair_report(
        &self,
        currency: &Currency,
        players: [&PlayerId; 2],
        period: &Period,
    ) -> Result<PairReport, StoreError> {
        let always = Period::new(None, None);
        let mut sessions = self.sessions(currency, players[0], &always, usize::MAX).await?;
        sessions.extend(self.sessions(currency, players[1], &always, usize::MAX).await?);

        let mut report = PairReport::default();
        for stretches in overlapping_ranges(sessions).chunks(RANGES_PER_READ) {
            for (row, facts) in self.hands_in_ranges(stretches, period).await? {
                let indexes = players.map(|player| facts.players().position(|id| id == player.as_str()));
                let [Some(one), Some(other)] = indexes else { continue };
                let [lost, won] = [(one, other), (other, one)].map(|way| {
                    facts.chip_flows().find(|flow| (flow.from, flow.to) == way).map_or(0, |flow| i128::from(flow.chips))
                });

                report.lost += lost;
                report.won += won;
                let net_flow = lost - won;
                report.hands.push(SharedHand { stamp: row.stamp, hand: row.hand, number: row.number, net_flow });
            }
        }

        report.hands.sort_by_key(|hand| Reverse((hand.stamp.at, hand.stamp.index)));
        Ok(report)
    }
}

/// Returns the ranges of table records in which two players' sessions overlap. One player's sessions never overlap each
/// other.
fn overlapping_ranges(mut sessions: Vec<Session>) -> Vec<TableRange> {
    sessions.sort_by_key(|session| (session.table, session.seqs.start));
    let mut overlaps = Vec::new();
    for at_table in sessions.chunk_by(|one, other| one.table == other.table) {
        let mut reached = at_table[0].seqs.end;
        for Session { table, seqs, .. } in &at_table[1..] {
            if seqs.start < reached {
                overlaps.push((*table, seqs.start..seqs.end.min(reached)));
            }
            reached = reached.max(seqs.end);
        }
    }
    overlaps
}
