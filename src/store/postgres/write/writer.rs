//! Group commit: commands that arrive while a batch is being written share the next statement.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use tokio::sync::{Mutex, mpsc};

use super::statements::{self, Done};
use crate::store::batch::{Outcome, Waiting, fill, next_batch};
use crate::store::postgres::error::Failure;
use crate::store::postgres::link::connection::Connection;
use crate::store::postgres::link::options::begin;
use crate::store::postgres::warnings::with_warning;
use crate::store::{Commit, Epoch, StoreError};
use crate::telemetry::Batch;

/// How long a connection may be idle before it is pinged. Finding a broken connection while it is idle avoids a commit
/// with an unknown outcome.
const IDLE: Duration = Duration::from_secs(1);

/// The delay before a retry, when other sessions have locked the tables of all commands in a batch.
const RETRY_INTERVAL: Duration = Duration::from_millis(1);

/// The kind of command that a writer handles. Actions have their own writers, because they are frequent and cheap.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Kind {
    /// Players' actions.
    Acts,
    /// Deals, which start new hands.
    Deals,
    /// The ends of hands.
    Ends,
}

/// The outcome of each command in a batch. `None` means that its table was locked by another session.
type Outcomes = Vec<Option<Outcome>>;

/// Writes batches from the queue until the store is closed. Several writers can share a queue.
pub(super) async fn run(kind: Kind, mut connection: Connection, queue: Arc<Mutex<mpsc::Receiver<Waiting>>>) {
    let mut waiting = VecDeque::new();
    loop {
        if waiting.is_empty() {
            let next = tokio::time::timeout(IDLE, async { queue.lock().await.recv().await }).await;
            match next {
                Ok(Some(next)) => waiting.push_back(next),
                Ok(None) => break,
                Err(_) => {
                    connection.check().await;
                    continue;
                }
            }
            // Yield, so that other ready tasks can add commands to this batch.
            tokio::task::yield_now().await;
        }
        if let Ok(mut queue) = queue.try_lock() {
            fill(&mut waiting, &mut queue);
        }
        let mut batch = next_batch(&mut waiting);
        if batch.is_empty() {
            continue;
        }
        let measured = Batch::begin(batch.iter_mut().map(|member| &mut member.step));
        let outcomes = write(kind, &mut connection, &batch).await;
        drop(measured);
        let all_locked = outcomes.iter().all(Option::is_none);
        // Requeue at the front in reverse order, so that retried commands keep their order.
        for (member, outcome) in batch.into_iter().zip(outcomes).rev() {
            match outcome {
                Some(outcome) => member.answer(outcome),
                None => waiting.push_front(member),
            }
        }
        if all_locked {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }
    connection.close().await;
}

/// Writes a batch. If the database rejects it because of one command, the commands are written one by one.
async fn write(kind: Kind, connection: &mut Connection, batch: &[Waiting]) -> Outcomes {
    let all: Vec<(Epoch, &Commit)> = batch.iter().map(|member| (member.epoch, &member.commit)).collect();
    match attempt(kind, connection, &all).await {
        Ok(outcomes) => return outcomes,
        Err(Failure::Refused(error)) if all.len() == 1 => return vec![Some(Err(error))],
        Err(Failure::Refused(_)) => {}
        Err(failure) => return vec![outcome_of(connection, failure); all.len()],
    }
    let mut outcomes = Vec::with_capacity(all.len());
    for one in &all {
        outcomes.push(match attempt(kind, connection, std::slice::from_ref(one)).await {
            Ok(mut outcomes) => outcomes.pop().flatten(),
            Err(failure) => outcome_of(connection, failure),
        });
    }
    outcomes
}

/// Converts a batch's failure to the outcome of each of its commands, and drops the connection if it is suspect. `None`
/// means that the commands should be retried.
fn outcome_of(connection: &mut Connection, failure: Failure) -> Option<Outcome> {
    match &failure {
        Failure::Refused(_) => {}
        Failure::Raced | Failure::Locked => return None,
        // Reconnect, because the problem may be specific to this session. For example, it may be read-only.
        Failure::NotDone(_) => connection.discard(),
        Failure::Lost(_) => connection.report_lost(),
    }
    Some(Err(failure.of_commit()))
}

/// Writes the commands with one statement. A second query finds out why any were skipped, because another session may
/// merely have locked their table.
async fn attempt(kind: Kind, connection: &mut Connection, all: &[(Epoch, &Commit)]) -> Result<Outcomes, Failure> {
    let servers = Arc::clone(&connection.servers);
    let settings = &servers.settings;
    let session = connection.get().await?;
    let (server, conn) = (session.server, &mut session.conn);
    let done = with_warning(Box::pin(async {
        if !settings.pooler {
            return statement(kind, conn, all, true).await;
        }
        let mut transaction = conn.begin_with(AssertSqlSafe(begin(settings))).await?;
        let done = statement(kind, &mut transaction, all, false).await?;
        transaction.commit().await?;
        Ok(done)
    }));
    let done = servers.with_timeout(server, settings.statement_timeout, done).await;
    let done = servers.confirm_if_warned(session, done).await?;
    let missed: Vec<(Epoch, &Commit)> = all.iter().filter(|(_, one)| !one.is_among(&done)).copied().collect();
    let why = if missed.is_empty() {
        Ok(BTreeMap::new())
    } else {
        let conn = &mut session.conn;
        let why = async {
            if !settings.pooler {
                return statements::why_missed(conn, &missed, true).await;
            }
            let mut transaction = conn.begin_with(AssertSqlSafe(begin(settings))).await?;
            let why = statements::why_missed(&mut transaction, &missed, false).await?;
            transaction.rollback().await?;
            Ok(why)
        };
        servers.with_timeout(server, settings.statement_timeout, why).await
    };
    // If the second query fails, the written commands are still committed, and the others are retried.
    if why.is_err() {
        connection.discard();
    }
    let reason = |one: &Commit| match (&why, one.hand()) {
        (Ok(why), Some(hand)) => why.get(&hand).cloned().unwrap_or(Some(StoreError::Conflict)),
        _ => None,
    };
    let outcome = |(_, one): &(Epoch, &Commit)| if one.is_among(&done) { Some(Ok(())) } else { reason(one).map(Err) };
    Ok(all.iter().map(outcome).collect())
}

async fn statement(
    kind: Kind,
    conn: &mut PgConnection,
    all: &[(Epoch, &Commit)],
    prepared: bool,
) -> Result<Done, sqlx::Error> {
    match kind {
        Kind::Acts => statements::acts(conn, all, prepared).await,
        Kind::Deals => statements::deals(conn, all, prepared).await,
        Kind::Ends => statements::ends(conn, all, prepared).await,
    }
}
