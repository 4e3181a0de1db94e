//! Writes table changes and transfers. They are rare, so each is written with separate statements.

use sqlx::{SqliteConnection, query_as, query_scalar};

use super::error::to_store_error;
use crate::engine::Seat;
use crate::ledger::TableId;
use crate::record::{Hash, Micros, Seq};
use crate::store::interface::{LatestHand, NewTransfer, StoreError, TableChange, encode_guests};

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
        self::write_transfer(conn, transfer, at).await?;
    }
    update_table_row(conn, change, at).await?;
    if let Some(transfer) = from_wallet {
        self::write_transfer(conn, transfer, at).await?;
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
