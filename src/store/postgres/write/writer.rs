//! Group commit. Commands that arrive while a batch is being written are all written by the next statement.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use tokio::sync::{Mutex, mpsc};

use super::statements::{self, SkipReason, SkipReasons, WrittenHands};
use crate::store::interface::{Commit, Epoch, StoreError};
use crate::store::postgres::error::Failure;
use crate::store::postgres::link::connection::WriterConnection;
use crate::store::postgres::link::options::begin_sql;
use crate::store::postgres::settings::PostgresSettings;
use crate::store::postgres::warnings::capture_warning;
use crate::store::shared::batch::{CommitResult, PendingCommit, drain_queue, take_next_batch};
use crate::telemetry::Batch;

/// How long a connection may be idle before it is pinged. The ping detects a broken connection early, so that the next
/// commit does not fail with an unknown outcome.
const PING_AFTER_IDLE: Duration = Duration::from_secs(1);

/// The delay before retrying a batch in which every command must be retried.
const RETRY_INTERVAL: Duration = Duration::from_millis(1);

/// Values for the `prepared` argument of a statement. A prepared statement does not work through a pooler.
const PREPARED: bool = true;
const UNPREPARED: bool = false;

/// The kind of command that a writer handles. Actions have their own writers, because they are frequent and cheap.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum WriterKind {
    /// Players' actions.
    Acts,
    /// Deals, which start new hands.
    Deals,
    /// Settlements and voids, which end hands.
    Ends,
}

/// What happened to one command of a batch.
#[derive(Clone, PartialEq, Eq)]
enum Outcome {
    Done(CommitResult),
    /// Nothing was written, for example because the statement lost a race. The command joins the next batch.
    Retry,
    /// Another session has locked the table's row.
    Locked,
}

/// Writes batches from the queue until the store is closed. Several writers can share a queue.
pub(super) async fn run_writer(
    kind: WriterKind,
    mut connection: WriterConnection,
    queue: Arc<Mutex<mpsc::Receiver<PendingCommit>>>,
) {
    let mut waiting = VecDeque::new();
    loop {
        if waiting.is_empty() {
            let next = tokio::time::timeout(PING_AFTER_IDLE, async { queue.lock().await.recv().await }).await;
            match next {
                Ok(Some(next)) => waiting.push_back(next),
                Ok(None) => break,
                Err(_elapsed) => {
                    connection.drop_if_broken().await;
                    continue;
                }
            }
            // Yield, so that other ready tasks can add commands to this batch.
            tokio::task::yield_now().await;
        }

        // Do not wait for the lock, because an idle writer holds it while it waits for a command.
        if let Ok(mut queue) = queue.try_lock() {
            drain_queue(&mut waiting, &mut queue);
        }
        let mut batch = take_next_batch(&mut waiting);
        if batch.is_empty() {
            continue;
        }

        let measured = Batch::begin(batch.iter_mut().map(|member| &mut member.step));
        let outcomes = write_batch(kind, &mut connection, &batch).await;
        drop(measured);

        let retries_all = outcomes.iter().all(|outcome| *outcome == Outcome::Retry);
        // Requeue at the front in reverse order, so that retried commands keep their order.
        for (member, outcome) in batch.into_iter().zip(outcomes).rev() {
            match outcome {
                Outcome::Done(result) => member.respond(result),
                Outcome::Retry => waiting.push_front(member),
                Outcome::Locked => member.return_as_locked(),
            }
        }
        if retries_all {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    connection.close().await;
}

/// Writes a batch. If the database rejects it because of one command, the commands are written one by one.
async fn write_batch(kind: WriterKind, connection: &mut WriterConnection, batch: &[PendingCommit]) -> Vec<Outcome> {
    let commits: Vec<(Epoch, &Commit)> = batch.iter().map(|member| (member.epoch, &member.commit)).collect();
    match try_write_commits(kind, connection, &commits).await {
        Ok(outcomes) => return outcomes,
        Err(Failure::Rejected(error)) if commits.len() == 1 => return vec![Outcome::Done(Err(error))],
        Err(Failure::Rejected(_)) => {}
        Err(failure) => return vec![failure_outcome(failure); commits.len()],
    }
    let mut outcomes = Vec::with_capacity(commits.len());
    for commit in &commits {
        match try_write_commits(kind, connection, std::slice::from_ref(commit)).await {
            Ok(outcome) => outcomes.extend(outcome),
            Err(failure) => outcomes.push(failure_outcome(failure)),
        }
    }
    outcomes
}

/// Converts a batch's failure to the outcome that all of its commands get.
fn failure_outcome(failure: Failure) -> Outcome {
    match failure {
        Failure::Raced(_) | Failure::Locked => Outcome::Retry,
        failure => Outcome::Done(Err(failure.into_commit_error())),
    }
}

/// Writes the commands with one statement. If any are skipped, a second query finds out why, because a command whose
/// table was merely locked can be retried.
async fn try_write_commits(
    kind: WriterKind,
    connection: &mut WriterConnection,
    commits: &[(Epoch, &Commit)],
) -> Result<Vec<Outcome>, Failure> {
    let servers = Arc::clone(&connection.servers);
    let settings = &servers.settings;
    let session = connection.session().await?;
    let server = session.server;
    let database = server.identity.database;

    // Behind a pooler, each statement needs an explicit transaction, which applies the session settings.
    let write = capture_warning(Box::pin(async {
        if !settings.pooler {
            return run_batch_statement(kind, &mut session.conn, database, commits, PREPARED).await;
        }

        // The statement for actions checks its server and database itself.
        let mut begin = begin_sql(settings);
        if kind != WriterKind::Acts {
            begin = session.check_identity_after(begin, settings);
        }
        let mut transaction = session.conn.begin_with(AssertSqlSafe(begin)).await?;
        let written = run_batch_statement(kind, &mut transaction, database, commits, UNPREPARED).await?;
        transaction.commit().await?;
        Ok(written)
    }));
    let write_result = servers.with_timeout(server, settings.statement_timeout, write).await;
    let written = match servers.confirm_commit_after_warning(server, write_result).await {
        Ok(written) => written,
        Err(failure) => {
            connection.recover_from(&failure).await;
            return Err(failure);
        }
    };

    let skipped: Vec<(Epoch, &Commit)> =
        commits.iter().filter(|(_, commit)| !commit.is_among(&written)).copied().collect();
    if skipped.is_empty() {
        return Ok(vec![Outcome::Done(Ok(())); commits.len()]);
    }

    let read_reasons = read_skip_reasons(&mut session.conn, settings, &skipped);
    let reasons = match servers.with_timeout(server, settings.statement_timeout, read_reasons).await {
        Ok(reasons) => reasons,
        Err(failure) => {
            connection.recover_from(&failure).await;
            // The written commands are still committed, and the others are retried.
            let outcome = |it: &Commit| if it.is_among(&written) { Outcome::Done(Ok(())) } else { Outcome::Retry };
            return Ok(commits.iter().map(|(_, commit)| outcome(commit)).collect());
        }
    };
    Ok(commits.iter().map(|(_, commit)| commit_outcome(commit, &written, &reasons)).collect())
}

/// Runs [`statements::find_skip_reasons`], in an explicit transaction if there is a pooler.
async fn read_skip_reasons(
    conn: &mut PgConnection,
    settings: &PostgresSettings,
    skipped: &[(Epoch, &Commit)],
) -> Result<SkipReasons, sqlx::Error> {
    if !settings.pooler {
        return statements::find_skip_reasons(conn, skipped, PREPARED).await;
    }
    let mut transaction = conn.begin_with(AssertSqlSafe(begin_sql(settings))).await?;
    let reasons = statements::find_skip_reasons(&mut transaction, skipped, UNPREPARED).await?;
    transaction.rollback().await?;
    Ok(reasons)
}

fn commit_outcome(commit: &Commit, written: &WrittenHands, reasons: &SkipReasons) -> Outcome {
    if commit.is_among(written) {
        return Outcome::Done(Ok(()));
    }

    match commit.hand().and_then(|hand| reasons.get(&hand)) {
        Some(SkipReason::Locked) => Outcome::Locked,
        Some(SkipReason::KeyRetired) => Outcome::Done(Err(StoreError::KeyRetired)),
        // No reason is looked up for an action, because only a conflict causes one to be skipped.
        Some(SkipReason::Conflict) | None => Outcome::Done(Err(StoreError::Conflict)),
    }
}

async fn run_batch_statement(
    kind: WriterKind,
    conn: &mut PgConnection,
    database: i32,
    commits: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<WrittenHands, sqlx::Error> {
    match kind {
        WriterKind::Acts => statements::write_actions(conn, database, commits, prepared).await,
        WriterKind::Deals => statements::write_deals(conn, commits, prepared).await,
        WriterKind::Ends => statements::write_hand_ends(conn, commits, prepared).await,
    }
}
