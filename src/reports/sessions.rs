//! Reports a player's sessions at tables.
//!
//! A hand is assigned to a session by the sequence numbers of its table's records. Timestamps are not used, because a
//! clock can go backwards. Neither is the order of the signed log, which is preserved only within each stream.

use std::collections::BTreeMap;
use std::ops::Range;

use super::snapshot::RANGES_PER_READ;
use super::totals::ALL_TIME;
use super::{Period, Snapshot};
use crate::engine::{Currency, Micros, PlayerId};
use crate::ledger::{Seq, TableId};
use crate::store::StoreError;
use crate::store::reports::{Figure, SeatChange, SeatRow, Span, Sum, TotalsQuery};

/// The placeholder end of a session that is still open.
const OPEN_SESSION_END: Seq = Seq(u64::MAX);
/// The number of seat changes in the first read.
const FIRST_PAGE: u32 = 64;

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

/// The counts of a player's older seat changes, which a search from the newest one has not reached yet.
#[derive(Clone, Copy)]
struct UnreadChanges {
    /// The start of the UTC day in which the period begins.
    first_day: Micros,
    /// The number of seats that the player has after these changes.
    open_seats: i128,
    /// The number of these changes with a time from `first_day` on. A clock that was set back can put them anywhere.
    recent: i64,
}

impl UnreadChanges {
    fn without(self, row: &SeatRow) -> UnreadChanges {
        let recent = self.recent - i64::from(row.stamp.at >= self.first_day);
        UnreadChanges { open_seats: self.open_seats - row.change.seats_gained(), recent, ..self }
    }

    /// Whether every session that these changes begin also ends among them, and before the period.
    const fn are_irrelevant(self) -> bool {
        self.open_seats == 0 && self.recent == 0
    }
}

impl Snapshot<'_> {
    /// Returns a player's newest sessions that overlap a period, newest first. The list ends after `limit` sessions.
    /// Call [`Snapshot::fill_in_results`] to fill in `played` and `result`.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn sessions(
        &self,
        currency: &Currency,
        player: &PlayerId,
        period: &Period,
        limit: usize,
    ) -> Result<Vec<Session>, StoreError> {
        let Range { start, end } = period.0;
        let overlaps_period =
            |session: &Session| session.began_at < end && session.ended_at.is_none_or(|at| at >= start);

        let (mut before, mut unread) = self.count_seat_changes(currency, player, start).await?;
        let mut changes = Vec::new();
        let mut page_size = FIRST_PAGE;
        loop {
            let page = self.store.seat_changes(currency, player, before, page_size).await?;
            let mut has_all = page.len() < page_size as usize;
            for row in page {
                before = row.stamp.index;
                if before < self.coverage.entries {
                    has_all |= unread.is_some_and(UnreadChanges::are_irrelevant);
                    changes.push(row);
                }
                unread = unread.map(|unread| unread.without(&row));
            }

            // Each page is twice as long as the one before, so building the sessions again costs little.
            let sessions = sessions_from_seat_changes(changes.iter().rev().copied());
            let sessions: Vec<_> = sessions.into_iter().rev().filter(overlaps_period).take(limit).collect();
            if has_all || sessions.len() == limit {
                return Ok(sessions);
            }
            page_size = page_size.saturating_mul(2);
        }
    }

    /// Returns a log index, and the counts of the player's seat changes below it. There are no counts if all changes
    /// are needed anyway, or if some may be missing.
    async fn count_seat_changes(
        &self,
        currency: &Currency,
        player: &PlayerId,
        start: Micros,
    ) -> Result<(u64, Option<UnreadChanges>), StoreError> {
        let first_day = Span::Day.round_down(start);
        if first_day == Micros(0) {
            return Ok((self.coverage.entries, None));
        }

        let ranges = vec![ALL_TIME, (Span::Day, first_day..Micros(i64::MAX))];
        let players = Some(vec![player.to_string()]);
        let query = TotalsQuery { currency: currency.clone(), players, ranges, by_quarter_hour: false };
        let totals = self.store.read_totals(&query).await?;

        let find = |span| totals.rows.iter().find(|(key, _)| (key.span, key.figure) == (span, Figure::SeatChanges));
        let [all_time, recent] = [Span::AllTime, Span::Day].map(|span| find(span).map_or_default(|row| row.1));
        let unread = UnreadChanges { first_day, open_seats: all_time.amount, recent: recent.entries };
        Ok((totals.size, (totals.unreadable == 0).then_some(unread)))
    }

    /// Returns the time and gain of each hand of `player` in `period`, if its session overlaps that period too.
    pub(super) async fn results_in_sessions(
        &self,
        currency: &Currency,
        player: &PlayerId,
        period: &Period,
    ) -> Result<Vec<(Micros, i64)>, StoreError> {
        let sessions = self.sessions(currency, player, period, usize::MAX).await?;
        let stretches: Vec<_> = sessions.into_iter().map(|session| (session.table, session.seqs)).collect();

        let mut results = Vec::new();
        for stretches in stretches.chunks(RANGES_PER_READ) {
            for (row, facts) in self.hands_in_ranges(stretches, period).await? {
                results.extend(facts.gain_and_rake_of(player.as_str()).map(|(gain, _)| (row.stamp.at, gain)));
            }
        }
        Ok(results)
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
