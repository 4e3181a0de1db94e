//! Reads the progress of open hands in batches. Postgres plans each read anew, and that costs far more than running it.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use parking_lot::Mutex;
use sqlx::types::Uuid;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::timeout;

use super::PostgresStore;
use super::link::pool::{Pool, TypedQuery};
use super::read::state::{decode_age, decode_position};
use super::values::{to_i32, uuid};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::ChainedRecord;
use crate::store::interface::{CatchUp, Progress, StoreError, StoredHand};
use crate::telemetry::in_current_call;

/// How long a batch keeps the next one waiting. The limit keeps a stalled connection from delaying every table.
const MAX_WAIT: Duration = Duration::from_millis(20);

type Outcome = Result<Option<Progress>, StoreError>;

/// The index of the request, the columns of a position, and a record's bytes and age.
type Row = (i64, i64, i32, Vec<u8>, Option<Uuid>, bool, Option<i32>, Option<Vec<u8>>, Option<Vec<u8>>, i64);

#[derive(Clone, Copy)]
struct Request {
    table: TableId,
    hand: HandId,
    seen: Seq,
}

/// The requests that wait for the next batch.
pub(super) struct ProgressQueue {
    waiting: Mutex<Vec<(Request, oneshot::Sender<Outcome>)>>,
    /// The running batch holds the only permit, for at most `MAX_WAIT`.
    running: Arc<Semaphore>,
}

impl ProgressQueue {
    pub fn new() -> ProgressQueue {
        ProgressQueue { waiting: Mutex::default(), running: Arc::new(Semaphore::new(1)) }
    }

    /// Queues the request for the next batch, which starts at once if none is running. A request never joins a read
    /// that has begun, because that read could miss a commit that was acknowledged before the request arrived.
    async fn read(&self, pool: &Arc<Pool>, request: Request) -> Outcome {
        let stopped = || Err(StoreError::Unreachable("the store is closed".to_owned()));
        let (responder, mut outcome) = oneshot::channel();
        self.waiting.lock().push((request, responder));

        // Wait for the permit to run a batch, unless the batch of another caller answers this request first.
        let permit = tokio::select! {
            biased;
            outcome = &mut outcome => return outcome.unwrap_or_else(|_| stopped()),
            permit = Arc::clone(&self.running).acquire_owned() => permit,
        };

        let batch = std::mem::take(&mut *self.waiting.lock());
        if batch.is_empty() {
            // Another caller has taken this request into its batch.
            drop(permit);
        } else {
            // Use a separate task, so that the other callers get their results even if this one stops waiting.
            let pool = Arc::clone(pool);
            tokio::spawn(in_current_call(async move {
                // Hold the permit for at most `MAX_WAIT`, so that a stalled read does not delay the next batch.
                let mut read = pin!(run_batch(&pool, batch));
                let is_slow = timeout(MAX_WAIT, &mut read).await.is_err();
                drop(permit);
                if is_slow {
                    read.await;
                }
            }));
        }

        outcome.await.unwrap_or_else(|_| stopped())
    }
}

#[async_trait]
impl CatchUp for PostgresStore {
    async fn read_progress(&self, table: TableId, hand: HandId, seen: Seq) -> Outcome {
        let request = Request { table, hand, seen };
        if self.is_in_old_partition(hand) {
            // Read it alone, because a lock on its partition would fail the whole batch.
            return decode_progress(self.pool.read_unless_locked(|| build_query(&[request])).await?);
        }
        self.progress_queue.read(&self.pool, request).await
    }
}

async fn run_batch(pool: &Arc<Pool>, batch: Vec<(Request, oneshot::Sender<Outcome>)>) {
    let (requests, responders): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
    let rows = pool.read(|| build_query(&requests)).await;
    for (responder, outcome) in responders.into_iter().zip(decode_outcomes(rows, requests.len())) {
        _ = responder.send(outcome);
    }
}

fn build_query(requests: &[Request]) -> TypedQuery<Row> {
    let hands = || requests.iter().map(|request| uuid(request.hand.0));
    sqlx::query_as(include_str!("read/sql/progress.sql"))
        .bind(requests.iter().map(|request| uuid(request.table.0)).collect::<Vec<_>>())
        .bind(hands().collect::<Vec<_>>())
        .bind(requests.iter().map(|request| to_i32(request.seen.0)).collect::<Vec<_>>())
        .bind(hands().min())
        .bind(hands().max())
}

/// Returns the outcome of each of the `count` requests. A damaged row fails only its own request.
fn decode_outcomes(rows: Result<Vec<Row>, StoreError>, count: usize) -> Vec<Outcome> {
    let rows = match rows {
        Ok(rows) => rows,
        Err(error) => return vec![Err(error); count],
    };
    let mut by_request = vec![Vec::new(); count];
    for row in rows {
        by_request[usize::try_from(row.0).unwrap_or_default()].push(row);
    }
    by_request.into_iter().map(decode_progress).collect()
}

fn decode_progress(mut rows: Vec<Row>) -> Outcome {
    rows.sort_unstable_by_key(|(.., hand_seq, _, _, _)| *hand_seq);
    let mut last = None;
    let mut added = StoredHand::default();
    for (_, epoch, seq, hash, hand, hand_open, hand_seq, hand_hash, bytes, age) in rows {
        let position = decode_position((epoch, seq, hash, hand, hand_open, hand_seq, hand_hash))?;
        if let Some(bytes) = bytes {
            added.records.push(ChainedRecord { seq: position.hand.seq, hash: position.hand.hash, bytes });
            added.idle = decode_age(age);
        }
        last = Some(position);
    }
    Ok(last.map(|position| Progress { position, added }))
}
