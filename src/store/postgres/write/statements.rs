//! The statements that write a batch. Their parameters are arrays with one element per command.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::PgConnection;
use sqlx::types::Uuid;

use crate::engine::{PerSeat, Seat};
use crate::ledger::{HandId, PlayerResult, TableId};
use crate::record::Sealed;
use crate::store::postgres::values::{to_i32, uuid};
use crate::store::{Act, Commit, Deal, End, Epoch, StoreError};

/// The IDs of the hands whose commands a statement wrote.
pub(super) type Done = BTreeSet<HandId>;

/// Collects one value from each row, to be bound as an array parameter.
fn column<'a, T, U>(rows: &'a [T], value: impl Fn(&'a T) -> U) -> Vec<U> {
    rows.iter().map(value).collect()
}

fn number(record: &Sealed) -> i32 {
    to_i32(record.seq.0)
}

/// Runs `query` and collects the hand IDs that it returns.
async fn hands(
    conn: &mut PgConnection,
    query: sqlx::query::QueryAs<'_, sqlx::Postgres, (Uuid,), sqlx::postgres::PgArguments>,
) -> Result<Done, sqlx::Error> {
    let rows = query.fetch_all(conn).await?;
    Ok(rows.into_iter().map(|(hand,)| HandId(hand.into_bytes())).collect())
}

/// Appends the record of each action to its hand.
pub(super) async fn acts(
    conn: &mut PgConnection,
    all: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<Done, sqlx::Error> {
    let mut rows: Vec<(Epoch, &Act)> = all.iter().filter_map(|(epoch, one)| Some((*epoch, one.as_act()?))).collect();
    rows.sort_unstable_by_key(|(_, act)| act.hand);
    let query = sqlx::query_as(include_str!("sql/acts.sql"))
        .bind(column(&rows, |(epoch, _)| epoch.0))
        .bind(column(&rows, |(_, act)| uuid(act.hand.0)))
        .bind(column(&rows, |(_, act)| number(&act.record)))
        .bind(column(&rows, |(_, act)| &act.record.hash.0[..]))
        .bind(column(&rows, |(_, act)| &act.record.bytes[..]));
    hands(conn, query.persistent(prepared)).await
}

/// Writes the deals in the batch, each of which starts a hand.
pub(super) async fn deals(
    conn: &mut PgConnection,
    all: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<Done, sqlx::Error> {
    let mut rows: Vec<(Epoch, &Deal)> = all.iter().filter_map(|(epoch, one)| Some((*epoch, one.as_deal()?))).collect();
    rows.sort_unstable_by_key(|(_, deal)| deal.table);
    let query = sqlx::query_as(include_str!("sql/deals.sql"))
        .bind(column(&rows, |(epoch, _)| epoch.0))
        .bind(column(&rows, |(_, deal)| uuid(deal.table.0)))
        .bind(column(&rows, |(_, deal)| &deal.table_hash.0[..]))
        .bind(column(&rows, |(_, deal)| to_i32(deal.number)))
        .bind(column(&rows, |(_, deal)| uuid(deal.hand.0)))
        .bind(column(&rows, |(_, deal)| &deal.record.hash.0[..]))
        .bind(column(&rows, |(_, deal)| &deal.record.bytes[..]))
        .bind(column(&rows, |(_, deal)| &deal.deck.key_id[..]))
        .bind(column(&rows, |(_, deal)| &deal.deck.sealed[..]))
        .bind(column(&rows, |(_, deal)| i32::try_from(deal.wake_after_ms).unwrap_or(i32::MAX)));
    hands(conn, query.persistent(prepared)).await
}

/// Writes the hand ends in the batch, and updates the chips at their tables.
pub(super) async fn ends(
    conn: &mut PgConnection,
    all: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<Done, sqlx::Error> {
    let mut rows: Vec<(Epoch, &End)> = all.iter().filter_map(|(epoch, one)| Some((*epoch, one.as_end()?))).collect();
    rows.sort_unstable_by_key(|(_, end)| end.table);
    let results: Vec<(HandId, &PlayerResult)> =
        rows.iter().flat_map(|(_, end)| end.results.iter().map(|result| (end.hand, result))).collect();
    let gains: Vec<PerSeat<i64>> = rows.iter().map(|(_, end)| gains(&end.results)).collect();
    let rake = |end: &End| end.results.iter().map(|result| result.rake.units()).sum::<i64>();
    let mut query = sqlx::query_as(include_str!("sql/ends.sql"))
        .bind(column(&rows, |(epoch, _)| epoch.0))
        .bind(column(&rows, |(_, end)| uuid(end.table.0)))
        .bind(column(&rows, |(_, end)| uuid(end.hand.0)))
        .bind(column(&rows, |(_, end)| number(&end.record)))
        .bind(column(&rows, |(_, end)| &end.record.hash.0[..]))
        .bind(column(&rows, |(_, end)| &end.record.bytes[..]))
        .bind(column(&rows, |(_, end)| rake(end)));
    for seat in Seat::all() {
        query = query.bind(column(&gains, |gains| gains[seat]));
    }
    let query = query
        .bind(column(&results, |(hand, _)| uuid(hand.0)))
        .bind(column(&results, |(_, result)| i16::from(result.seat.number())))
        .bind(column(&results, |(_, result)| result.player.as_str()))
        .bind(column(&results, |(_, result)| result.put_in.units()))
        .bind(column(&results, |(_, result)| result.won.units()))
        .bind(column(&results, |(_, result)| result.rake.units()));
    hands(conn, query.persistent(prepared)).await
}

/// Returns each seat's net gain, which is negative for a loss.
fn gains(results: &[PlayerResult]) -> PerSeat<i64> {
    let mut gains = PerSeat::default();
    for result in results {
        gains[result.seat] = result.gain();
    }
    gains
}

/// A deal or hand end that the batch statement did not write.
struct Missed<'a> {
    epoch: Epoch,
    table: TableId,
    hand: HandId,
    seq: i32,
    /// For a deal, the table's hash, the hand number and the deck's key ID.
    deal: Option<(&'a [u8], u64, &'a [u8])>,
}

impl<'a> Missed<'a> {
    /// Describes a deal or hand end. Returns `None` for an action, which is never skipped because of a lock: it is
    /// either written or too late.
    fn of(epoch: Epoch, commit: &'a Commit) -> Option<Missed<'a>> {
        if let Some(deal) = commit.as_deal() {
            let facts = (&deal.table_hash.0[..], deal.number, &deal.deck.key_id[..]);
            return Some(Missed { epoch, table: deal.table, hand: deal.hand, seq: 1, deal: Some(facts) });
        }
        let end = commit.as_end()?;
        Some(Missed { epoch, table: end.table, hand: end.hand, seq: number(&end.record), deal: None })
    }
}

/// Finds out why each deal or hand end was not written. `None` means that another session had locked the table.
pub(super) async fn why_missed(
    conn: &mut PgConnection,
    missed: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<BTreeMap<HandId, Option<StoreError>>, sqlx::Error> {
    let missed: Vec<Missed<'_>> = missed.iter().filter_map(|(epoch, one)| Missed::of(*epoch, one)).collect();
    if missed.is_empty() {
        return Ok(BTreeMap::new());
    }
    let query = sqlx::query_as(include_str!("sql/why_missed.sql"))
        .bind(column(&missed, |one| one.epoch.0))
        .bind(column(&missed, |one| uuid(one.table.0)))
        .bind(column(&missed, |one| one.deal.map(|(hash, ..)| hash)))
        .bind(column(&missed, |one| one.deal.map(|(_, number, _)| to_i32(number))))
        .bind(column(&missed, |one| uuid(one.hand.0)))
        .bind(column(&missed, |one| one.seq))
        .bind(column(&missed, |one| one.deal.map(|(.., key)| key)));
    let rows: Vec<(Uuid, Option<bool>, bool)> = query.persistent(prepared).fetch_all(conn).await?;
    let why = |(hand, was_locked, key_is_retired): (Uuid, Option<bool>, bool)| {
        let why = match (key_is_retired, was_locked) {
            (true, _) => Some(StoreError::KeyRetired),
            (false, Some(true)) => None,
            (false, _) => Some(StoreError::Conflict),
        };
        (HandId(hand.into_bytes()), why)
    };
    Ok(rows.into_iter().map(why).collect())
}
