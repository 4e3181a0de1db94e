//! Commits the few commands that need their own transaction: table changes, transfers, and hands that end as soon as
//! they are dealt. If batching is turned off, all commands are committed this way.

use sqlx::{AssertSqlSafe, Connection as _, PgConnection, query, query_as};

use super::statements;
use crate::engine::PlayerId;
use crate::store::interface::staff::{SuspensionCheck, SuspensionVerdict};
use crate::store::interface::{Commit, Deal, Epoch, NewTransfer, StoreError, TableChange, encode_guests};
use crate::store::postgres::error::Failure;
use crate::store::postgres::link::options::begin_sql;
use crate::store::postgres::link::pool::{Pool, Statement};
use crate::store::postgres::values::{to_i32, uuid};
use crate::store::postgres::warnings::capture_warning;
use crate::store::shared::batch::CommitResult;
use crate::store::shared::locks::Subject;
use crate::store::shared::staff::{ADD_PENDING, SELECT_SUSPENSION_STATE};
use crate::telemetry::{Batch, Step, Wait};

/// The maximum number of attempts for a transaction that keeps losing races with other sessions.
const MAX_ATTEMPTS: u32 = 8;

/// Commits one command in its own transaction, and retries if it loses a race.
pub(super) async fn commit_in_transaction(pool: &Pool, epoch: Epoch, commit: &Commit) -> CommitResult {
    let _wait = Wait::Commit.begin();
    let mut step = Step::commit();
    for _ in 0..MAX_ATTEMPTS {
        let measured = Batch::begin(std::iter::once(&mut step));
        let done = try_commit(pool, epoch, commit).await;
        drop(measured);
        match done {
            Ok(outcome) => return outcome,
            Err(Failure::Raced(_)) => {}
            Err(failure) => return Err(failure.into_commit_error()),
        }
    }
    Err(StoreError::Conflict)
}

/// Makes one attempt to commit. `Conflict` means that the command was based on state that has since changed.
/// The inner error is a refusal that this function decided on and rolled back. The outer error comes from the database
/// or the connection.
async fn try_commit(pool: &Pool, epoch: Epoch, commit: &Commit) -> Result<CommitResult, Failure> {
    let servers = &pool.servers;
    let settings = &pool.servers.settings;
    let mut borrowed = pool.borrow_pinged_connection().await?;

    let prepared = !settings.pooler;
    let session = &mut borrowed.reader.session;
    let database = session.server.identity.database;
    let begin = format!("{}; SET LOCAL lock_timeout = {}", begin_sql(settings), settings.lock_timeout().as_millis());
    let begin = session.check_identity_after(begin, settings);

    // The row that the transaction is waiting for, if it fails on a lock.
    let mut needed_row = Subject::of_commit(commit);
    let write = capture_warning(async {
        let mut transaction = session.conn.begin_with(AssertSqlSafe(begin)).await?;
        if !is_commit_allowed(&mut transaction, commit, prepared).await? {
            transaction.rollback().await?;
            return Ok(Err(StoreError::Suspended));
        }

        let is_written = match commit {
            Commit::Table(change) => {
                write_table_change(&mut transaction, epoch, change, prepared, &mut needed_row).await?
            }
            Commit::Transfer(new_transfer) => write_transfer(&mut transaction, epoch, new_transfer, prepared).await?,
            Commit::InternalPayment(sides) => {
                let [first, second] = &**sides;
                write_transfer(&mut transaction, epoch, first, prepared).await? && {
                    needed_row = Subject::Wallet(second.transfer.wallet());
                    write_transfer(&mut transaction, epoch, second, prepared).await?
                }
            }
            Commit::Deal(deal) => write_deal_and_end(&mut transaction, epoch, deal, prepared).await?,
            Commit::Act(_) => {
                !statements::write_actions(&mut transaction, database, &[(epoch, commit)], prepared).await?.is_empty()
            }
            Commit::End(_) => {
                !statements::write_hand_ends(&mut transaction, &[(epoch, commit)], prepared).await?.is_empty()
            }
        };

        if is_written {
            transaction.commit().await?;
            Ok(Ok(()))
        } else {
            transaction.rollback().await?;
            Ok(Err(StoreError::Conflict))
        }
    });

    let result = servers.with_timeout(session.server, settings.statement_timeout, write).await;
    let result = servers.confirm_commit_after_warning(session.server, result).await;
    pool.return_connection(borrowed, result.as_ref().err()).await;
    if matches!(result, Err(Failure::Locked)) {
        needed_row.report_lock_timeout();
    }
    result
}

/// Writes a deal. If no player can act in the new hand, also writes its settlement.
async fn write_deal_and_end(
    conn: &mut PgConnection,
    epoch: Epoch,
    deal: &Deal,
    prepared: bool,
) -> Result<bool, sqlx::Error> {
    let deal_commit = Commit::Deal(Box::new(deal.clone()));
    if statements::write_deals(conn, &[(epoch, &deal_commit)], prepared).await?.is_empty() {
        return Ok(false);
    }
    let Some(end) = &deal.end else { return Ok(true) };
    let end_commit = Commit::End(Box::new(end.clone()));
    Ok(!statements::write_hand_ends(conn, &[(epoch, &end_commit)], prepared).await?.is_empty())
}

/// Creates or changes a table. The database moves chips only for a seated player, so a buy-in is written after the
/// table change, and a cash-out before it. Returns `false` on a conflict, and the caller must then roll back.
async fn write_table_change(
    conn: &mut PgConnection,
    epoch: Epoch,
    change: &TableChange,
    prepared: bool,
    needed_row: &mut Subject,
) -> Result<bool, sqlx::Error> {
    let is_new = change.record.seq.0 == 1;
    let guests = change.guests.as_deref().map(encode_guests);

    // Neither statement returns a row on a conflict: the ID is taken, or the table has changed since it was read.
    let create_or_lock =
        if is_new { create_table_query(change, guests.as_deref()) } else { lock_table_query(change, epoch) };
    if create_or_lock.persistent(prepared).fetch_all(&mut *conn).await?.is_empty() {
        return Ok(false);
    }

    if let Some(moved) = &change.transfer {
        *needed_row = Subject::Wallet(moved.transfer.wallet());
    }
    if let Some(to_wallet) = &change.transfer
        && to_wallet.transfer.kind.is_gain()
        && !write_transfer(conn, epoch, to_wallet, prepared).await?
    {
        return Ok(false);
    }

    if !is_new {
        update_table_query(change, guests.as_deref()).persistent(prepared).execute(&mut *conn).await?;
    }
    insert_table_record_query(change).persistent(prepared).execute(&mut *conn).await?;

    match &change.transfer {
        Some(buy_in) if !buy_in.transfer.kind.is_gain() => write_transfer(conn, epoch, buy_in, prepared).await,
        _ => Ok(true),
    }
}

fn create_table_query(change: &TableChange, guests: Option<&str>) -> Statement {
    sqlx::query(include_str!("sql/new_table.sql"))
        .bind(uuid(change.table.0))
        .bind(&change.record.hash.0[..])
        .bind(change.small_bet)
        .bind(i16::from(change.seat_count))
        .bind(change.currency.as_str())
        .bind(change.frees_seats)
        .bind(guests)
}

fn lock_table_query(change: &TableChange, epoch: Epoch) -> Statement {
    let latest = change.latest.as_ref();
    sqlx::query(include_str!("sql/lock_table.sql"))
        .bind(uuid(change.table.0))
        .bind(&change.previous.0[..])
        .bind(latest.map(|hand| uuid(hand.id.0)))
        .bind(latest.is_some_and(|hand| hand.is_open))
        .bind(epoch.0)
}

fn update_table_query(change: &TableChange, guests: Option<&str>) -> Statement {
    let players = change.players.iter().map(|(_, player)| player.as_ref().map(PlayerId::as_str));
    sqlx::query(include_str!("sql/change_table.sql"))
        .bind(uuid(change.table.0))
        .bind(to_i32(change.record.seq.0))
        .bind(&change.record.hash.0[..])
        .bind(players.collect::<Vec<_>>())
        .bind(change.small_bet)
        .bind(i16::from(change.seat_count))
        .bind(change.closed)
        .bind(change.deal_after_ms.map(|pause| i32::try_from(pause).unwrap_or(i32::MAX)))
        .bind(change.leaving)
        .bind(change.frees_seats)
        .bind(guests)
}

fn insert_table_record_query(change: &TableChange) -> Statement {
    sqlx::query(include_str!("sql/table_record.sql"))
        .bind(uuid(change.table.0))
        .bind(to_i32(change.record.seq.0))
        .bind(&change.request.actor)
        .bind(&change.request.id)
        .bind(&change.record.hash.0[..])
        .bind(&change.record.bytes[..])
}

/// Inserts a transfer's wallet record. A trigger then moves the chips.
async fn write_transfer(
    conn: &mut PgConnection,
    epoch: Epoch,
    new_transfer: &NewTransfer,
    prepared: bool,
) -> Result<bool, sqlx::Error> {
    Ok(insert_transfer_query(epoch, new_transfer).persistent(prepared).execute(conn).await?.rows_affected() == 1)
}

pub(in crate::store::postgres) fn insert_transfer_query(epoch: Epoch, new_transfer: &NewTransfer) -> Statement {
    let wallet = new_transfer.transfer.wallet();
    let kind = new_transfer.transfer.kind;
    let (table, seq) = kind.table().unzip();
    // A collection of rake has a table but no seat, and is stored with seat number 0.
    let seat = table.map(|_| kind.seat().map_or(0, |seat| i16::from(seat.number())));

    sqlx::query(include_str!("sql/transfer.sql"))
        .bind(epoch.0)
        .bind(&new_transfer.previous.0[..])
        .bind(wallet.as_str())
        .bind(to_i32(new_transfer.record.seq.0))
        .bind(&new_transfer.request.actor)
        .bind(&new_transfer.request.id)
        .bind(new_transfer.transfer.gain())
        .bind(table.map(|table| uuid(table.0)))
        .bind(seq.map(|seq| to_i32(seq.0)))
        .bind(seat)
        .bind(&new_transfer.record.hash.0[..])
        .bind(&new_transfer.record.bytes[..])
        .bind(kind.purpose().map(|purpose| purpose as i16))
}

// Keeps a player's commits from racing with that player's suspension, across all dealers. A commit that depends on the
// player's suspension status takes a shared lock on the player, and a suspension takes an exclusive lock. As a result,
// either the commit sees the suspension, or the suspension sees the player's new seat.

const LOCK_PLAYER_SHARED: &str = "SELECT pg_advisory_xact_lock_shared(hashtext('razz_player'), hashtext($1))";
pub(crate) const LOCK_PLAYER: &str = "SELECT pg_advisory_xact_lock(hashtext('razz_player'), hashtext($1))";

/// Returns whether the player's suspension status allows `commit`. The caller must then write `commit` in the same
/// transaction.
async fn is_commit_allowed(conn: &mut PgConnection, commit: &Commit, prepared: bool) -> Result<bool, sqlx::Error> {
    let Some(check) = SuspensionCheck::for_commit(commit) else { return Ok(true) };
    let player = check.player.as_str();
    query(LOCK_PLAYER_SHARED).bind(player).persistent(prepared).execute(&mut *conn).await?;
    // Read the suspension in a separate statement. The locking statement took its snapshot before it waited for the
    // lock, so it could miss a new suspension.
    let standing = query_as(SELECT_SUSPENSION_STATE).bind(player).bind(check.wallet.as_str()).persistent(prepared);
    let verdict = check.verdict(standing.fetch_all(&mut *conn).await?.pop());
    if verdict == SuspensionVerdict::TournamentMove {
        query(ADD_PENDING).bind(player).persistent(prepared).execute(conn).await?;
    }
    Ok(verdict != SuspensionVerdict::Forbidden)
}
