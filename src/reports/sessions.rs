//! A player's stays at tables.
//!
//! A hand belongs to a session by the records of its table, never by time or by the order of the log: a clock can go
//! back, and the log orders only each stream by itself.

use std::collections::BTreeMap;
use std::ops::Range;

use super::snapshot::STRETCHES_PER_READ;
use super::{Period, Snapshot};
use crate::engine::{Currency, Micros, PlayerId};
use crate::ledger::{Seq, TableId};
use crate::store::StoreError;
use crate::store::reports::{SeatChange, SeatRow, Sum};

/// The end of a session that goes on.
const OPEN: Seq = Seq(u64::MAX);

/// A stay at a table.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Session {
    /// The table.
    pub table: TableId,
    /// The records of the table in which the player has the seat.
    pub seqs: Range<Seq>,
    /// When they sat down.
    pub began_at: Micros,
    /// When they left.
    pub ended_at: Option<Micros>,
    /// All chips that they brought.
    pub bought_in: i128,
    /// The chips that they left with.
    pub cashed_out: i64,
    /// Their hands, and their part of the rake.
    pub played: Sum,
    /// Their gain in those hands.
    pub result: i128,
}

impl Snapshot<'_> {
    /// The sessions that touch a period, the newest first. [`Snapshot::add_hands`] sets `played` and `result`.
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
        let sessions = fold(changes.into_iter().filter(|row| row.stamp.index < self.coverage.entries));
        let Range { start, end } = period.0;
        let touches = |session: &Session| session.began_at < end && session.ended_at.is_none_or(|at| at >= start);
        Ok(sessions.into_iter().rev().filter(touches).collect())
    }

    /// Adds up the hands of some of a player's sessions.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn add_hands(&self, player: &PlayerId, sessions: &mut [Session]) -> Result<(), StoreError> {
        for sessions in sessions.chunks_mut(STRETCHES_PER_READ) {
            let stretches: Vec<_> = sessions.iter().map(|session| (session.table, session.seqs.clone())).collect();
            for (row, facts) in self.hands_of(&stretches, &Period::new(None, None)).await? {
                let stamp = row.stamp;
                let own = sessions.iter_mut().find(|it| it.table == stamp.table && it.seqs.contains(&stamp.table_seq));
                if let Some((session, (gain, rake))) = own.zip(facts.result(player.as_str())) {
                    session.played += Sum { rake: rake.into(), hands: 1 };
                    session.result += i128::from(gain);
                }
            }
        }
        Ok(())
    }
}

/// The sessions of one player, the oldest first. Those of one table never overlap, even if an entry was unreadable.
fn fold(changes: impl Iterator<Item = SeatRow>) -> Vec<Session> {
    let (mut sessions, mut open) = (Vec::<Session>::new(), BTreeMap::<TableId, usize>::new());
    for SeatRow { stamp, change, chips } in changes {
        if let Some(session) = open.get(&stamp.table).map(|index| &mut sessions[*index]) {
            if change == SeatChange::ChipsAdded {
                session.bought_in += i128::from(chips);
            } else {
                (session.seqs.end, session.ended_at) = (stamp.table_seq, Some(stamp.at));
                session.cashed_out = if change == SeatChange::Left { chips } else { 0 };
                open.remove(&stamp.table);
            }
        }
        if change == SeatChange::Taken {
            open.insert(stamp.table, sessions.len());
            sessions.push(Session {
                table: stamp.table,
                seqs: stamp.table_seq..OPEN,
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
