//! The statements that write a commit: actions, deals, the ends of hands, table changes and transfers. A whole batch is
//! written with a few multi-row statements, because the overhead per statement is higher than the cost per row.

use std::collections::BTreeSet;

use sqlx::{QueryBuilder, SqliteConnection, query_as, query_scalar};

use super::error::to_store_error;
use super::rows::to_integer;
use crate::engine::Seat;
use crate::ledger::{HandId, TableId};
use crate::record::{ChainedRecord, Hash, Micros, Seq};
use crate::store::interface::{Commit, Deal, End, LatestHand, NewTransfer, StoreError, TableChange, encode_guests};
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

// Writes table changes and transfers. They are rare, so each is written with separate statements.

/// Writes a change to a table, and the transfer that belongs to it.
pub(super) async fn write_table_change(
    conn: &mut SqliteConnection,
    change: &TableChange,
    at: Option<Micros>,
) -> Result<(), StoreError> {
    check_preconditions(conn, change).await?;
    insert_table_record(conn, change, at).await?;

    // The database moves chips only for a seated player, so write a cash-out before updating the table, and a buy-in
    // afterwards.
    let (to_wallet, from_wallet) = match &change.transfer {
        Some(transfer) if transfer.transfer.kind.is_gain() => (Some(transfer), None),
        other => (None, other.as_ref()),
    };
    if let Some(transfer) = to_wallet {
        write_transfer(conn, transfer, at).await?;
    }
    update_table_row(conn, change, at).await?;
    if let Some(transfer) = from_wallet {
        write_transfer(conn, transfer, at).await?;
    }
    Ok(())
}

async fn insert_table_record(
    conn: &mut SqliteConnection,
    change: &TableChange,
    at: Option<Micros>,
) -> Result<(), StoreError> {
    let sql = "INSERT INTO table_records (table_id, seq, actor, request_id, hash, bytes, stored_at) \
               VALUES (?, ?, ?, ?, ?, ?, coalesce(?, CAST(unixepoch('subsec') * 1000000 AS INTEGER)))";
    let query = sqlx::query(sql)
        .bind(change.table)
        .bind(change.record.seq)
        .bind(&change.request.actor)
        .bind(&change.request.id)
        .bind(change.record.hash)
        .bind(&change.record.bytes[..])
        .bind(at);
    query.execute(conn).await.map_err(to_store_error)?;
    Ok(())
}

async fn update_table_row(
    conn: &mut SqliteConnection,
    change: &TableChange,
    at: Option<Micros>,
) -> Result<(), StoreError> {
    let mut query = sqlx::query(include_str!("change_table.sql"))
        .bind(change.table)
        .bind(change.record.seq)
        .bind(change.record.hash)
        .bind(change.small_bet)
        .bind(change.seat_count)
        .bind(change.closed)
        .bind(change.deal_after_ms)
        .bind(change.leaving)
        .bind(change.currency.as_str())
        .bind(change.frees_seats)
        .bind(change.guests.as_deref().map(encode_guests));
    for (_, player) in change.players.iter() {
        query = query.bind(player.as_ref().map(|player| player.as_str().to_owned()));
    }
    query.bind(at).execute(conn).await.map_err(to_store_error)?;
    Ok(())
}

/// Fails if the request is a duplicate, or if the table is not in the state that the change expects.
async fn check_preconditions(conn: &mut SqliteConnection, change: &TableChange) -> Result<(), StoreError> {
    let sql = "SELECT EXISTS (SELECT 1 FROM table_records WHERE table_id = ? AND actor = ? AND request_id = ?)";
    let query = query_scalar(sql).bind(change.table).bind(&change.request.actor).bind(&change.request.id);
    if query.fetch_one(&mut *conn).await.map_err(to_store_error)? {
        return Err(StoreError::DuplicateRequest);
    }
    let sql = "SELECT hash, hand, hand_open FROM tables WHERE id = ?";
    let row = query_as(sql).bind(change.table).fetch_optional(conn).await.map_err(to_store_error)?;
    let (hash, latest) = match row {
        Some((hash, hand, is_open)) => (hash, Option::map(hand, |id| LatestHand { id, is_open })),
        None => (Hash::default(), None),
    };
    if (hash, latest) == (change.previous, change.latest) { Ok(()) } else { Err(StoreError::Conflict) }
}

/// Writes both sides of an internal payment, with the same time.
pub(super) async fn write_internal_payment(
    conn: &mut SqliteConnection,
    sides: &[NewTransfer; 2],
    at: Option<Micros>,
) -> Result<(), StoreError> {
    let now = query_scalar("SELECT coalesce(?, CAST(unixepoch('subsec') * 1000000 AS INTEGER))").bind(at);
    let now = now.fetch_one(&mut *conn).await.map_err(to_store_error)?;
    for side in sides {
        write_transfer(conn, side, Some(Micros(now))).await?;
    }
    Ok(())
}

/// Writes a transfer. The database moves the chips.
pub(super) async fn write_transfer(
    conn: &mut SqliteConnection,
    new: &NewTransfer,
    at: Option<Micros>,
) -> Result<(), StoreError> {
    let wallet = new.transfer.wallet();
    let player = wallet.as_str();
    let kind = &new.transfer.kind;
    let (table, table_seq): (Option<TableId>, Option<Seq>) = kind.table().unzip();

    // Reject a repeated payment. A transfer at a table is checked with the table's record instead.
    if table.is_none() {
        let sql = "SELECT EXISTS ( \
                       SELECT 1 FROM wallet_records \
                       WHERE player = ? AND actor = ? AND request_id = ? AND table_id IS NULL \
                   )";
        let query = query_scalar(sql).bind(player).bind(&new.request.actor).bind(&new.request.id);
        if query.fetch_one(&mut *conn).await.map_err(to_store_error)? {
            return Err(StoreError::DuplicateRequest);
        }
    }

    let query = query_scalar("SELECT hash FROM wallets WHERE player = ?").bind(player);
    let hash: Option<Hash> = query.fetch_optional(&mut *conn).await.map_err(to_store_error)?;
    if hash.unwrap_or_default() != new.previous {
        return Err(StoreError::Conflict);
    }

    let sql = "INSERT INTO wallet_records \
                   (player, seq, actor, request_id, amount, table_id, table_seq, seat, purpose, hash, bytes, \
                    stored_at) \
               VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, \
                   coalesce(?, CAST(unixepoch('subsec') * 1000000 AS INTEGER)))";
    let query = sqlx::query(sql).bind(player).bind(new.record.seq).bind(&new.request.actor).bind(&new.request.id);
    // A collection of rake is stored with seat number 0.
    let seat = table.map(|_| kind.seat().map_or(0, Seat::number));
    let query = query.bind(new.transfer.gain()).bind(table).bind(table_seq).bind(seat);
    let query = query.bind(kind.purpose().map(|purpose| purpose as i64));
    query.bind(new.record.hash).bind(&new.record.bytes[..]).bind(at).execute(conn).await.map_err(to_store_error)?;
    Ok(())
}
