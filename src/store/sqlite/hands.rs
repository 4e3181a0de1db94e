//! Writes actions, deals and the ends of hands. A whole batch is written with a few multi-row statements, because the
//! overhead per statement is higher than the cost per row.

use std::collections::BTreeSet;

use sqlx::{QueryBuilder, SqliteConnection};

use super::error::to_store_error;
use super::types::to_integer;
use crate::ledger::HandId;
use crate::record::{ChainedRecord, Hash, Micros};
use crate::store::interface::{Commit, Deal, End, StoreError};
use crate::store::shared::batch::CommitResult;

/// Writes the commands whose preconditions hold. On error, the caller must roll back.
pub(super) async fn write_hand_commits(
    conn: &mut SqliteConnection,
    commits: &[&Commit],
    at: Option<Micros>,
) -> Result<Vec<CommitResult>, StoreError> {
    let mut records = Vec::new();
    let mut deals = Vec::new();
    let mut ends = Vec::new();
    for commit in commits {
        match commit {
            Commit::Act(act) => records.push((act.hand, &act.record)),
            Commit::Deal(deal) => deals.push(&**deal),
            Commit::End(end) => ends.push(&**end),
            // Table changes and transfers are written separately.
            Commit::Table(_) | Commit::Transfer(_) | Commit::InternalPayment(_) => {}
        }
    }

    let inserted_hands = insert_hands(conn, &deals).await?;
    // From here on, `deals` holds only the deals whose hands were inserted.
    deals.retain(|deal| inserted_hands.contains(&deal.hand));
    // A deal may also end its hand in the same commit.
    ends.extend(deals.iter().filter_map(|deal| deal.end.as_ref()));

    records.extend(deals.iter().map(|deal| (deal.hand, &deal.record)));
    records.extend(ends.iter().map(|end| (end.hand, &end.record)));
    // The hashes show which records were stored. Each is unique, because the hand ID and sequence number are hashed
    // too.
    let stored_hashes = insert_records(conn, &records, at).await?;
    let is_stored = |record: &ChainedRecord| stored_hashes.contains(&record.hash.0);

    // A hand ends only if its last record was stored.
    ends.retain(|end| is_stored(&end.record));
    end_hands(conn, &ends).await?;

    // An inserted hand must not remain without its records, so fail and let the caller roll back.
    let is_fully_stored = |deal: &&Deal| is_stored(&deal.record) && deal.end.iter().all(|end| is_stored(&end.record));
    if !deals.iter().all(is_fully_stored) {
        return Err(StoreError::Conflict);
    }

    let is_written = |commit: &Commit| match commit {
        Commit::Act(act) => is_stored(&act.record),
        Commit::End(end) => is_stored(&end.record),
        Commit::Deal(deal) => inserted_hands.contains(&deal.hand),
        Commit::Table(_) | Commit::Transfer(_) | Commit::InternalPayment(_) => false,
    };
    Ok(commits.iter().map(|commit| if is_written(commit) { Ok(()) } else { Err(StoreError::Conflict) }).collect())
}

/// Inserts a hand for each deal whose table is still in the expected state. Returns the IDs of the inserted hands.
async fn insert_hands(conn: &mut SqliteConnection, deals: &[&Deal]) -> Result<BTreeSet<HandId>, StoreError> {
    if deals.is_empty() {
        return Ok(BTreeSet::new());
    }

    // SQLite names the columns of a `VALUES` list by position:
    //   column1: hand      column2: table          column3: hand number
    //   column4: key ID    column5: sealed deck    column6: expected table hash    column7: wake_after
    let mut sql = QueryBuilder::new(
        "INSERT INTO hands (hand, table_id, number, key_id, sealed, wake_after) \
         SELECT column1, column2, column3, column4, column5, column7 FROM (",
    );
    sql.push_values(deals, |mut row, deal| {
        row.push_bind(deal.hand)
            .push_bind(deal.table)
            .push_bind(to_integer(deal.number))
            .push_bind(&deal.deck.key_id[..])
            .push_bind(&deal.deck.sealed[..])
            .push_bind(deal.table_hash)
            .push_bind(deal.wake_after_ms);
    });
    // The deal's table must be at the previous hand number, have the expected hash, and have no open hand.
    sql.push(
        ") CROSS JOIN tables \
         WHERE tables.id = column2 AND tables.hands = column3 - 1 AND tables.hash = column6 AND NOT tables.hand_open \
         ON CONFLICT DO NOTHING RETURNING hand",
    );

    let hands = sql.build_query_scalar().fetch_all(conn).await.map_err(to_store_error)?;
    Ok(hands.into_iter().collect())
}

/// Inserts the records whose sequence numbers are still unused. Returns their hashes.
async fn insert_records(
    conn: &mut SqliteConnection,
    records: &[(HandId, &ChainedRecord)],
    at: Option<Micros>,
) -> Result<BTreeSet<[u8; 32]>, StoreError> {
    if records.is_empty() {
        return Ok(BTreeSet::new());
    }

    let mut sql = QueryBuilder::new(match at {
        None => "INSERT INTO hand_records (hand, seq, hash, bytes) ",
        Some(_) => "INSERT INTO hand_records (hand, seq, hash, bytes, stored_at) ",
    });
    sql.push_values(records, |mut row, (hand, record)| {
        row.push_bind(*hand).push_bind(record.seq).push_bind(record.hash).push_bind(&record.bytes[..]);
        if let Some(at) = at {
            row.push_bind(at);
        }
    });
    sql.push(" ON CONFLICT DO NOTHING RETURNING hash");

    let hashes: Vec<Hash> = sql.build_query_scalar().fetch_all(conn).await.map_err(to_store_error)?;
    Ok(hashes.into_iter().map(|hash| hash.0).collect())
}

/// Marks hands as ended. Their last records must already be stored. Fails with `Conflict` if any of the hands was not
/// open.
async fn end_hands(conn: &mut SqliteConnection, ends: &[&End]) -> Result<(), StoreError> {
    if ends.is_empty() {
        return Ok(());
    }

    // The `ended` column numbers the hands in the order in which they ended.
    let query = sqlx::query_scalar("SELECT coalesce(max(ended), 0) + 1 FROM hand_players");
    let next_end_number: i64 = query.fetch_one(&mut *conn).await.map_err(to_store_error)?;
    let numbered = (next_end_number..).zip(ends);
    let results =
        numbered.flat_map(|(end_number, end)| end.results.iter().map(move |result| (end_number, end.hand, result)));

    let mut sql = QueryBuilder::new("INSERT INTO hand_players (hand, seat, player, put_in, won, rake, ended) ");
    sql.push_values(results, |mut row, (end_number, hand, result)| {
        row.push_bind(hand)
            .push_bind(result.seat.number())
            .push_bind(result.player.as_str())
            .push_bind(result.put_in)
            .push_bind(result.won)
            .push_bind(result.rake)
            .push_bind(end_number);
    });
    sql.push(" ON CONFLICT DO NOTHING");
    sql.build().execute(&mut *conn).await.map_err(to_store_error)?;

    let hands: Vec<String> = ends.iter().map(|end| end.hand.to_string()).collect();
    let query = sqlx::query(include_str!("end_hands.sql")).bind(serde_json::json!(hands).to_string());
    let ended_count = query.execute(conn).await.map_err(to_store_error)?.rows_affected();
    if ended_count == ends.len() as u64 { Ok(()) } else { Err(StoreError::Conflict) }
}
