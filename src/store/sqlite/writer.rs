//! The task that writes commits to SQLite. Commands that arrive while a transaction is being written are batched into
//! the following transactions.

use std::collections::VecDeque;
use std::sync::Arc;

use sqlx::{Connection as _, SqliteConnection};
use tokio::sync::{Mutex, mpsc};

use super::connection::{Connection, begin_write};
use super::error::{to_store_error, write_failure_cause};
use super::{staff, statements};
use crate::record::Micros;
use crate::store::interface::{Commit, StoreError};
use crate::store::shared::batch::{CommitResult, PendingCommit, drain_queue, take_next_batch};
use crate::telemetry::Batch;

/// Writes queued commands in batches, until all senders have been dropped.
pub(super) async fn run_writer(connection: Arc<Mutex<Connection>>, mut queue: mpsc::Receiver<PendingCommit>) {
    let mut waiting = VecDeque::new();
    loop {
        if waiting.is_empty() {
            let Some(next) = queue.recv().await else { return };
            waiting.push_back(next);
        }

        // Yield, so that the previous batch's callers can add their next commands to this batch.
        tokio::task::yield_now().await;
        let mut connection = connection.lock().await;
        drain_queue(&mut waiting, &mut queue);
        let mut batch = take_next_batch(&mut waiting);
        // Put the hand commits first, as `write_batch` requires.
        batch.sort_by_key(|member| !is_hand_commit(&member.commit));

        let measured = Batch::begin(batch.iter_mut().map(|member| &mut member.step));
        let commits: Vec<&Commit> = batch.iter().map(|member| &member.commit).collect();
        let outcomes = match write_batch(&mut connection, &commits).await {
            Ok(outcomes) => outcomes,
            Err(error) => {
                connection.disconnect().await;
                vec![Err(error); commits.len()]
            }
        };
        drop(measured);

        batch.into_iter().zip(outcomes).for_each(|(member, outcome)| member.respond(outcome));
        if connection.wal_has_grown() {
            connection.truncate_wal().await;
        }
    }
}

/// Whether a commit starts, continues or ends a hand. Such commits are frequent, so they are written with multi-row
/// statements.
const fn is_hand_commit(commit: &Commit) -> bool {
    matches!(commit, Commit::Act(_) | Commit::Deal(_) | Commit::End(_))
}

/// Writes a batch in one transaction. Hand commits must come first in `commits`. On error, nothing was written.
async fn write_batch(connection: &mut Connection, commits: &[&Commit]) -> Result<Vec<CommitResult>, StoreError> {
    let at = connection.simulated_time();
    let mut transaction = begin_write(connection.get_or_reconnect().await?).await.map_err(to_store_error)?;

    let (hand_commits, others) = commits.split_at(commits.partition_point(|commit| is_hand_commit(commit)));
    let mut outcomes = Vec::with_capacity(commits.len());
    if !hand_commits.is_empty() {
        outcomes.extend(write_in_savepoint(&mut transaction, hand_commits, at).await?);
    }
    for other in others {
        outcomes.extend(write_in_savepoint(&mut transaction, &[other], at).await?);
    }

    if let Err(error) = transaction.commit().await {
        if write_failure_cause(&error).is_some() {
            return Err(to_store_error(error));
        }
        tracing::error!(%error, "a commit failed, and its outcome is not known");
        connection.disconnect().await;
        outcomes.iter_mut().filter(|outcome| outcome.is_ok()).for_each(|it| *it = Err(StoreError::OutcomeUnknown));
    }
    Ok(outcomes)
}

/// Writes commands together in one savepoint. If the database rejects any of them, retries each separately.
async fn write_in_savepoint(
    conn: &mut SqliteConnection,
    commits: &[&Commit],
    at: Option<Micros>,
) -> Result<Vec<CommitResult>, StoreError> {
    let mut savepoint = conn.begin().await.map_err(to_store_error)?;
    // A suspension can forbid only a table change or a transfer, and those are always written alone.
    let suspension_check =
        if let [commit] = commits { staff::check_suspension(&mut savepoint, commit).await } else { Ok(()) };
    let write_result = match (suspension_check, commits) {
        (Err(error), _) => Err(error),
        (Ok(()), [Commit::Table(change)]) => {
            statements::write_table_change(&mut savepoint, change, at).await.map(|()| vec![Ok(())])
        }
        (Ok(()), [Commit::Transfer(transfer)]) => {
            statements::write_transfer(&mut savepoint, transfer, at).await.map(|()| vec![Ok(())])
        }
        (Ok(()), [Commit::InternalPayment(sides)]) => {
            statements::write_internal_payment(&mut savepoint, sides, at).await.map(|()| vec![Ok(())])
        }
        (Ok(()), _) => statements::write_hand_commits(&mut savepoint, commits, at).await,
    };

    match write_result {
        Ok(outcomes) => {
            savepoint.commit().await.map_err(to_store_error)?;
            Ok(outcomes)
        }
        Err(error) if error.is_outage() => Err(error),
        Err(refusal) => {
            savepoint.rollback().await.map_err(to_store_error)?;
            if commits.len() == 1 { Ok(vec![Err(refusal)]) } else { write_separately(conn, commits, at).await }
        }
    }
}

/// Writes each command in its own savepoint, because the error for a group does not say which command was rejected.
async fn write_separately(
    conn: &mut SqliteConnection,
    commits: &[&Commit],
    at: Option<Micros>,
) -> Result<Vec<CommitResult>, StoreError> {
    let mut outcomes = Vec::with_capacity(commits.len());
    for commit in commits {
        outcomes.extend(Box::pin(write_in_savepoint(conn, &[commit], at)).await?);
    }
    Ok(outcomes)
}
