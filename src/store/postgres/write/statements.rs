//! The statements that write a batch. Their parameters are arrays with one element per command, or per player's result.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::PgConnection;
use sqlx::types::Uuid;

use crate::engine::{PerSeat, Seat};
use crate::ledger::{HandId, PlayerResult, TableId};
use crate::record::ChainedRecord;
use crate::store::interface::{Act, Commit, Deal, End, Epoch};
use crate::store::postgres::values::{to_i32, uuid};

/// The IDs of the hands whose commands a statement wrote.
pub(super) type WrittenHands = BTreeSet<HandId>;

/// Collects one value from each row, to be bound as an array parameter.
fn collect_column<'a, T, U>(rows: &'a [T], value: impl Fn(&'a T) -> U) -> Vec<U> {
    rows.iter().map(value).collect()
}

fn record_seq(record: &ChainedRecord) -> i32 {
    to_i32(record.seq.0)
}

/// Runs `query` and collects the hand IDs that it returns.
async fn fetch_hand_ids(
    conn: &mut PgConnection,
    query: sqlx::query::QueryAs<'_, sqlx::Postgres, (Uuid,), sqlx::postgres::PgArguments>,
) -> Result<WrittenHands, sqlx::Error> {
    let rows = query.fetch_all(conn).await?;
    Ok(rows.into_iter().map(|(hand,)| HandId(hand.into_bytes())).collect())
}

/// Appends the record of each action to its hand. `database` is the hash that identifies the expected database.
pub(super) async fn write_actions(
    conn: &mut PgConnection,
    database: i32,
    commits: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<WrittenHands, sqlx::Error> {
    let mut rows: Vec<(Epoch, &Act)> =
        commits.iter().filter_map(|(epoch, one)| Some((*epoch, one.as_act()?))).collect();
    rows.sort_unstable_by_key(|(_, act)| act.hand);
    let query = sqlx::query_as(include_str!("sql/acts.sql"))
        .bind(collect_column(&rows, |(epoch, _)| epoch.0))
        .bind(collect_column(&rows, |(_, act)| uuid(act.hand.0)))
        .bind(collect_column(&rows, |(_, act)| record_seq(&act.record)))
        .bind(collect_column(&rows, |(_, act)| &act.record.hash.0[..]))
        .bind(collect_column(&rows, |(_, act)| &act.record.bytes[..]))
        .bind(database);
    fetch_hand_ids(conn, query.persistent(prepared)).await
}

/// Writes the deals in the batch, each of which starts a hand.
pub(super) async fn write_deals(
    conn: &mut PgConnection,
    commits: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<WrittenHands, sqlx::Error> {
    let mut rows: Vec<(Epoch, &Deal)> =
        commits.iter().filter_map(|(epoch, one)| Some((*epoch, one.as_deal()?))).collect();
    rows.sort_unstable_by_key(|(_, deal)| deal.table);

    let query = sqlx::query_as(include_str!("sql/deals.sql"))
        .bind(collect_column(&rows, |(epoch, _)| epoch.0))
        .bind(collect_column(&rows, |(_, deal)| uuid(deal.table.0)))
        .bind(collect_column(&rows, |(_, deal)| &deal.table_hash.0[..]))
        .bind(collect_column(&rows, |(_, deal)| to_i32(deal.number)))
        .bind(collect_column(&rows, |(_, deal)| uuid(deal.hand.0)))
        .bind(collect_column(&rows, |(_, deal)| &deal.record.hash.0[..]))
        .bind(collect_column(&rows, |(_, deal)| &deal.record.bytes[..]))
        .bind(collect_column(&rows, |(_, deal)| &deal.deck.key_id[..]))
        .bind(collect_column(&rows, |(_, deal)| &deal.deck.sealed[..]))
        .bind(collect_column(&rows, |(_, deal)| i32::try_from(deal.wake_after_ms).unwrap_or(i32::MAX)));
    fetch_hand_ids(conn, query.persistent(prepared)).await
}

/// Writes the `Commit::End` commands in the batch, and updates the chips at their tables.
pub(super) async fn write_hand_ends(
    conn: &mut PgConnection,
    commits: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<WrittenHands, sqlx::Error> {
    let mut rows: Vec<(Epoch, &End)> =
        commits.iter().filter_map(|(epoch, one)| Some((*epoch, one.as_end()?))).collect();
    rows.sort_unstable_by_key(|(_, end)| end.table);
    let results: Vec<(HandId, &PlayerResult)> =
        rows.iter().flat_map(|(_, end)| end.results.iter().map(|result| (end.hand, result))).collect();
    let gains: Vec<PerSeat<i64>> = rows.iter().map(|(_, end)| gains_per_seat(&end.results)).collect();
    let rake = |end: &End| end.results.iter().map(|result| result.rake.units()).sum::<i64>();

    let mut query = sqlx::query_as(include_str!("sql/ends.sql"))
        .bind(collect_column(&rows, |(epoch, _)| epoch.0))
        .bind(collect_column(&rows, |(_, end)| uuid(end.table.0)))
        .bind(collect_column(&rows, |(_, end)| uuid(end.hand.0)))
        .bind(collect_column(&rows, |(_, end)| record_seq(&end.record)))
        .bind(collect_column(&rows, |(_, end)| &end.record.hash.0[..]))
        .bind(collect_column(&rows, |(_, end)| &end.record.bytes[..]))
        .bind(collect_column(&rows, |(_, end)| rake(end)));
    for seat in Seat::all() {
        query = query.bind(collect_column(&gains, |gains| gains[seat]));
    }
    let query = query
        .bind(collect_column(&results, |(hand, _)| uuid(hand.0)))
        .bind(collect_column(&results, |(_, result)| i16::from(result.seat.number())))
        .bind(collect_column(&results, |(_, result)| result.player.as_str()))
        .bind(collect_column(&results, |(_, result)| result.put_in.units()))
        .bind(collect_column(&results, |(_, result)| result.won.units()))
        .bind(collect_column(&results, |(_, result)| result.rake.units()));

    fetch_hand_ids(conn, query.persistent(prepared)).await
}

/// Returns each seat's net gain, which is negative for a loss.
fn gains_per_seat(results: &[PlayerResult]) -> PerSeat<i64> {
    let mut gains = PerSeat::default();
    for result in results {
        gains[result.seat] = result.gain();
    }
    gains
}

/// A `Commit::Deal` or `Commit::End` that the batch statement did not write.
struct SkippedCommit<'a> {
    epoch: Epoch,
    table: TableId,
    hand: HandId,
    seq: i32,
    /// `None` for the end of a hand.
    deal: Option<&'a Deal>,
}

impl<'a> SkippedCommit<'a> {
    /// Describes a skipped `Commit::Deal` or `Commit::End`. Returns `None` for an action, because locks never cause an
    /// action to be skipped. An action is skipped because it came too late or the epoch has changed.
    fn from_commit(epoch: Epoch, commit: &'a Commit) -> Option<SkippedCommit<'a>> {
        if let Some(deal) = commit.as_deal() {
            return Some(SkippedCommit { epoch, table: deal.table, hand: deal.hand, seq: 1, deal: Some(deal) });
        }
        let end = commit.as_end()?;
        Some(SkippedCommit { epoch, table: end.table, hand: end.hand, seq: record_seq(&end.record), deal: None })
    }
}

/// Why a deal or the end of a hand was not written.
pub(super) enum SkipReason {
    /// Another session had locked the table's row, but has not changed it.
    Locked,
    KeyRetired,
    Conflict,
}

pub(super) type SkipReasons = BTreeMap<HandId, SkipReason>;

/// Finds out why each skipped deal or hand end was not written.
pub(super) async fn find_skip_reasons(
    conn: &mut PgConnection,
    skipped: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<SkipReasons, sqlx::Error> {
    let skipped: Vec<SkippedCommit<'_>> =
        skipped.iter().filter_map(|(epoch, one)| SkippedCommit::from_commit(*epoch, one)).collect();
    if skipped.is_empty() {
        return Ok(BTreeMap::new());
    }

    let query = sqlx::query_as(include_str!("sql/why_missed.sql"))
        .bind(collect_column(&skipped, |one| one.epoch.0))
        .bind(collect_column(&skipped, |one| uuid(one.table.0)))
        .bind(collect_column(&skipped, |one| one.deal.map(|deal| &deal.table_hash.0[..])))
        .bind(collect_column(&skipped, |one| one.deal.map(|deal| to_i32(deal.number))))
        .bind(collect_column(&skipped, |one| uuid(one.hand.0)))
        .bind(collect_column(&skipped, |one| one.seq))
        .bind(collect_column(&skipped, |one| one.deal.map(|deal| &deal.deck.key_id[..])));
    let rows: Vec<(Uuid, Option<bool>, bool)> = query.persistent(prepared).fetch_all(conn).await?;

    let mut reasons = BTreeMap::new();
    for (hand, was_locked, key_is_retired) in rows {
        let why = match (key_is_retired, was_locked) {
            (true, _) => SkipReason::KeyRetired,
            (false, Some(true)) => SkipReason::Locked,
            (false, _) => SkipReason::Conflict,
        };
        reasons.insert(HandId(hand.into_bytes()), why);
    }
    Ok(reasons)
}
