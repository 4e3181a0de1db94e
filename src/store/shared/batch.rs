//! Group commit. Commands that arrive while a transaction is being written are batched into the next one. No timer
//! delays a batch.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

use super::locks::Subject;
use crate::store::interface::{Commit, Epoch, StoreError};
use crate::telemetry::{Step, Wait};
use crate::world::Stopwatch;
use crate::world::test_timeouts::queue_timeout;

/// The maximum number of commands in one transaction.
const MAX_BATCH: usize = 256;

/// The maximum size of a record, matching the schema. It is four times what the largest request can produce.
const MAX_RECORD_BYTES: usize = 256 * 1024;

/// The number of commands that can be queued for the next transaction. Further callers wait for a free slot.
pub(in crate::store) const QUEUE_CAPACITY: usize = 1_024;

/// How long a command may wait for its transaction. The wait is limited because the record's timestamp is set before
/// the command is queued, and must be close to the time of the commit.
const MAX_QUEUE_TIME: Duration = Duration::from_secs(2);

/// The pause before a command tries a locked row again. It doubles with each attempt. Other dealers hold a row for
/// about a millisecond.
const MIN_LOCK_BACKOFF: Duration = Duration::from_millis(1);
const MAX_LOCK_BACKOFF: Duration = Duration::from_millis(250);

/// The result that a writer sends back to the caller of a queued command.
pub(in crate::store) type CommitResult = Result<(), StoreError>;

/// What a writer sends to the caller of a queued command.
enum Reply {
    Done(CommitResult),
    /// The table's row is locked. The caller gets its command back, so that its pause delays no other command.
    Locked(Box<(Commit, Step)>),
}

/// A queued command, with the channel on which its caller awaits the result.
pub(in crate::store) struct PendingCommit {
    pub epoch: Epoch,
    pub commit: Commit,
    /// Measures the time since the command was submitted.
    queued_for: Stopwatch,
    responder: oneshot::Sender<Reply>,
    /// The caller's tracing span.
    pub step: Step,
}

impl PendingCommit {
    /// Sends the result to the caller. A caller that has stopped waiting can learn the result from the store.
    pub fn respond(self, outcome: CommitResult) {
        drop(self.step);
        let _ = self.responder.send(Reply::Done(outcome));
    }

    /// Returns the command to its caller, who queues it again after a pause.
    pub fn return_as_locked(self) {
        let _ = self.responder.send(Reply::Locked(Box::new((self.commit, self.step))));
    }
}

/// Moves commands from `queue` to `waiting` without blocking, until a batch is full.
pub(in crate::store) fn drain_queue(waiting: &mut VecDeque<PendingCommit>, queue: &mut mpsc::Receiver<PendingCommit>) {
    while waiting.len() < MAX_BATCH
        && let Ok(next) = queue.try_recv()
    {
        waiting.push_back(next);
    }
}

/// Builds the next batch from the oldest command of each `Subject`, and leaves the rest queued in order.
///
/// A command that has waited too long fails with `Busy`. A command whose caller has stopped waiting is dropped, because
/// that caller may already have read the store to learn the outcome.
pub(in crate::store) fn take_next_batch(waiting: &mut VecDeque<PendingCommit>) -> Vec<PendingCommit> {
    let mut subjects = BTreeSet::new();
    let mut batch = Vec::with_capacity(waiting.len());
    for member in std::mem::take(waiting).into_iter().filter(|member| !member.responder.is_closed()) {
        if member.queued_for.elapsed() > queue_timeout(MAX_QUEUE_TIME) {
            member.respond(Err(StoreError::Busy));
        } else if subjects.insert(Subject::of_commit(&member.commit)) {
            batch.push(member);
        } else {
            waiting.push_back(member);
        }
    }
    batch
}

/// Queues a command, and waits for its outcome.
pub(in crate::store) async fn submit_commit(
    queue: &mpsc::Sender<PendingCommit>,
    epoch: Epoch,
    mut commit: Commit,
) -> CommitResult {
    let _wait = Wait::Commit.begin();
    let queued_for = Stopwatch::start();
    let mut step = Step::commit();
    let mut backoff = MIN_LOCK_BACKOFF;

    loop {
        let (responder, reply) = oneshot::channel();
        let waiting = PendingCommit { epoch, commit, queued_for, responder, step };
        queue.send(waiting).await.map_err(|_| StoreError::Unreachable("the store is closed".to_owned()))?;
        (commit, step) = match reply.await {
            Ok(Reply::Done(result)) => return result,
            Ok(Reply::Locked(returned)) => *returned,
            // If the writer has stopped, there is no way to know whether the command was committed.
            Err(_) => return Err(StoreError::OutcomeUnknown),
        };

        let subject = Subject::of_commit(&commit);
        if queued_for.elapsed() + backoff >= queue_timeout(MAX_QUEUE_TIME) {
            subject.report_lock_timeout();
            return Err(StoreError::Busy);
        }
        subject.note_lock();
        tokio::time::sleep(backoff).await;
        backoff = MAX_LOCK_BACKOFF.min(backoff * 2);
    }
}

/// Rejects a command that neither SQLite nor Postgres could store.
pub(in crate::store) fn validate_commit(commit: &Commit) -> CommitResult {
    for (stream, record) in commit.records() {
        if record.bytes.len() > MAX_RECORD_BYTES {
            return Err(StoreError::RejectedChange(format!(
                "a record of {stream} is longer than {MAX_RECORD_BYTES} bytes"
            )));
        }
        if i32::try_from(record.seq.0).is_err() {
            return Err(StoreError::RejectedChange(format!("{stream} has too many records")));
        }
    }
    let end = commit.as_end().or_else(|| commit.as_deal().and_then(|deal| deal.end.as_ref()));
    match end.filter(|end| end.results.is_empty()) {
        Some(end) => Err(StoreError::RejectedChange(format!("hand {} ends without results", end.hand))),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;
    use std::time::Duration;

    use tokio::sync::{mpsc, oneshot};

    use super::{PendingCommit, Reply, submit_commit, take_next_batch};
    use crate::ledger::{HandId, Seq};
    use crate::record::{ChainedRecord, Hash};
    use crate::store::interface::{Act, Commit, Epoch, StoreError};
    use crate::telemetry::Step;
    use crate::world::Stopwatch;

    /// Creates a queued action in hand `hand`, with `name` as the bytes of its record.
    fn pending_action(name: &str, hand: u8) -> (PendingCommit, oneshot::Receiver<Reply>) {
        let record = ChainedRecord { seq: Seq(1), hash: Hash([0; 32]), bytes: name.into() };
        let (responder, outcome) = oneshot::channel();
        let commit = Commit::Act(Act { hand: HandId([hand; 16]), record });
        (
            PendingCommit { epoch: Epoch(0), commit, queued_for: Stopwatch::start(), responder, step: Step::default() },
            outcome,
        )
    }

    fn command_names(batch: &[PendingCommit]) -> String {
        let name =
            |member: &PendingCommit| String::from_utf8(member.commit.records()[0].1.bytes.clone()).expect("a name");
        batch.iter().map(name).collect()
    }

    #[test]
    fn batch_contains_only_the_first_command_of_each_hand() {
        let commands = [("a", 1), ("b", 2), ("c", 1), ("d", 1), ("e", 3)];
        let (mut queue, _callers): (VecDeque<_>, Vec<_>) =
            commands.iter().map(|(name, hand)| pending_action(name, *hand)).unzip();

        let mut batches = Vec::new();
        while !queue.is_empty() {
            batches.push(command_names(&take_next_batch(&mut queue)));
        }

        assert_eq!(batches, ["abe", "c", "d"]);
    }

    #[test]
    fn abandoned_command_is_dropped_from_batch() {
        let (gone, caller) = pending_action("a", 1);
        let (next, _caller) = pending_action("b", 1);
        drop(caller);
        let mut queue = VecDeque::from([gone, next]);

        assert_eq!(command_names(&take_next_batch(&mut queue)), "b");
        assert!(queue.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn command_that_has_waited_over_two_seconds_is_rejected() {
        let (late, mut late_caller) = pending_action("a", 1);
        tokio::time::advance(Duration::from_millis(1)).await;
        let (timely, _caller) = pending_action("b", 2);
        tokio::time::advance(Duration::from_secs(2)).await;

        let batch = take_next_batch(&mut VecDeque::from([late, timely]));

        assert_eq!(command_names(&batch), "b");
        assert!(matches!(late_caller.try_recv(), Ok(Reply::Done(Err(StoreError::Busy)))));
    }

    #[tokio::test(start_paused = true)]
    async fn command_backs_off_from_a_locked_row() {
        let (queue, mut received) = mpsc::channel::<PendingCommit>(1);
        let caller = async move { submit_commit(&queue, Epoch(0), pending_action("a", 1).0.commit).await };
        let mut attempts = 0;
        let writer = async {
            while let Some(command) = received.recv().await {
                attempts += 1;
                command.return_as_locked();
            }
        };

        let (result, ()) = tokio::join!(caller, writer);

        // Eight doubling pauses take 255 ms, and six more of 250 ms fit into the two seconds.
        assert_eq!((result, attempts), (Err(StoreError::Busy), 1 + 8 + 6));
    }
}
