//! Reports a player's sessions at tables.
//!
//! A hand is assigned to a session by the sequence numbers of its table's records. Timestamps are not used, because a
//! clock can go backwards. Neither is the order of the signed log, which is preserved only within each stream.

use std::collections::BTreeMap;
use std::ops::Range;

use super::snapshot::RANGES_PER_READ;
use super::{Period, Snapshot};
use crate::engine::{Currency, Micros, PlayerId};
use crate::ledger::{Seq, TableId};
use crate::store::StoreError;
use crate::store::reports::{SeatChange, SeatRow, Sum};

/// The placeholder end of a session that is still open.
const OPEN_SESSION_END: Seq = Seq(u64::MAX);

/// A stay at a table.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Session {
    /// The ID of the table.
    pub table: TableId,
    /// The range of table records during which the player is seated.
    pub seqs: Range<Seq>,
    /// When the player sat down.
    pub began_at: Micros,
    /// When the player left, or `None` if they are still seated.
    pub ended_at: Option<Micros>,
    /// All chips that the player brought to the table.
    pub bought_in: i128,
    /// The chips that the player left with.
    pub cashed_out: i64,
    /// The number of hands played, and the player's share of their rake.
    pub played: Sum,
    /// The player's net winnings in the session.
    pub result: i128,
}

impl Snapshot<'_> {
    /// Returns a player's sessions that overlap a period, newest first. Call [`Snapshot::fill_in_results`] to fill in
    /// `played` and `result`.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn sessions(
        &self,
        currency: &Currency,
        player: &PlayerId,
        period: &Period,
    ) -> Result<Vec<Session>, StoreError> {
        let changes = self.store.seat_changes(currency, player).await?;
        let sessions =
            sessions_from_seat_changes(changes.into_iter().filter(|row| row.stamp.index < self.coverage.entries));
        let Range { start, end } = period.0;
        let overlaps_period =
            |session: &Session| session.began_at < end && session.ended_at.is_none_or(|at| at >= start);
        Ok(sessions.into_iter().rev().filter(overlaps_period).collect())
    }

    /// Fills in `played` and `result` for the given sessions of `player`.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn fill_in_results(&self, player: &PlayerId, sessions: &mut [Session]) -> Result<(), StoreError> {
        for sessions in sessions.chunks_mut(RANGES_PER_READ) {
            let stretches: Vec<_> = sessions.iter().map(|session| (session.table, session.seqs.clone())).collect();
            for (row, facts) in self.hands_in_ranges(&stretches, &Period::new(None, None)).await? {
                let stamp = row.stamp;
                let owning_session =
                    sessions.iter_mut().find(|it| it.table == stamp.table && it.seqs.contains(&stamp.table_seq));
                if let Some((session, (gain, rake))) = owning_session.zip(facts.gain_and_rake_of(player.as_str())) {
                    session.played += Sum { rake: rake.into(), hands: 1 };
                    session.result += i128::from(gain);
                }
            }
        }
        Ok(())
    }
}

/// Builds a player's sessions from their seat changes, oldest first. Sessions at one table never overlap, even if a log
/// entry was unreadable.
fn sessions_from_seat_changes(changes: impl Iterator<Item = SeatRow>) -> Vec<Session> {
    let mut sessions = Vec::<Session>::new();
    let mut open_index_by_table = BTreeMap::<TableId, usize>::new();
    for SeatRow { stamp, change, chips } in changes {
        if let Some(session) = open_index_by_table.get(&stamp.table).map(|index| &mut sessions[*index]) {
            if change == SeatChange::ChipsAdded {
                session.bought_in += i128::from(chips);
            } else {
                // `Taken` also ends an open session: its `Left` entry is missing, so the cash-out is unknown.
                session.seqs.end = stamp.table_seq;
                session.ended_at = Some(stamp.at);
                session.cashed_out = if change == SeatChange::Left { chips } else { 0 };
                open_index_by_table.remove(&stamp.table);
            }
        }

        if change == SeatChange::Taken {
            open_index_by_table.insert(stamp.table, sessions.len());
            sessions.push(Session {
                table: stamp.table,
                seqs: stamp.table_seq..OPEN_SESSION_END,
                began_at: stamp.at,
                ended_at: None,
                bought_in: chips.into(),
                cashed_out: 0,
                played: Sum::default(),
                result: 0,
            });
        }
    }
    sessions
}
