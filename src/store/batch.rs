//! Group commit: commands that wait while a transaction is written share the next one. There is no timer.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

use super::{Commit, Epoch, StoreError};
use crate::engine::PlayerId;
use crate::ledger::{HandId, TableId};
use crate::telemetry::Step;
use crate::world::Stopwatch;

/// The most commands in one transaction.
const MAX_BATCH: usize = 256;

/// The longest record, as in the schema: four times what the longest request can fill.
const MAX_RECORD_BYTES: usize = 256 * 1024;

/// How many commands can wait for the next transaction. Others wait until they can join the queue.
pub(super) const QUEUE: usize = 1_024;

/// How long a command can wait for its transaction. Its record says when it was decided, and must not be stored much
/// later.
const PATIENCE: Duration = Duration::from_secs(2);

/// How a commit has ended.
pub(super) type Outcome = Result<(), StoreError>;

/// A command, and the caller who waits for its outcome.
pub(super) struct Waiting {
    pub epoch: Epoch,
    pub commit: Commit,
    /// Runs since it was decided.
    since: Stopwatch,
    answer: oneshot::Sender<Outcome>,
    /// The span of the caller.
    pub step: Step,
}

impl Waiting {
    /// Tells the caller the outcome. If the caller has stopped waiting, the outcome is in the store.
    pub fn answer(self, outcome: Outcome) {
        drop(self.step);
        let _ = self.answer.send(outcome);
    }
}

/// What a command changes first. Two commands with the same subject never share a transaction.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Hand(HandId),
    Table(TableId),
    Wallet(PlayerId),
}

fn subject(commit: &Commit) -> Subject {
    match commit {
        Commit::Act(act) => Subject::Hand(act.hand),
        Commit::Deal(deal) => Subject::Table(deal.table),
        Commit::End(end) => Subject::Table(end.table),
        Commit::Table(change) => Subject::Table(change.table),
        Commit::Transfer(moved) => Subject::Wallet(moved.transfer.wallet()),
    }
}

/// Adds the commands that are in the queue now, up to the size of a batch.
pub(super) fn fill(waiting: &mut VecDeque<Waiting>, queue: &mut mpsc::Receiver<Waiting>) {
    while waiting.len() < MAX_BATCH
        && let Ok(next) = queue.try_recv()
    {
        waiting.push_back(next);
    }
}

/// Takes the oldest command of each subject. The others stay, in their order. Commands whose callers have stopped
/// waiting are dropped, because their callers may already have read the store. Those that have waited too long are
/// refused.
pub(super) fn next_batch(waiting: &mut VecDeque<Waiting>) -> Vec<Waiting> {
    let mut subjects = BTreeSet::new();
    let mut batch = Vec::with_capacity(waiting.len());
    for member in std::mem::take(waiting).into_iter().filter(|member| !member.answer.is_closed()) {
        if member.since.elapsed() > PATIENCE {
            member.answer(Err(StoreError::Busy));
        } else if subjects.insert(subject(&member.commit)) {
            batch.push(member);
        } else {
            waiting.push_back(member);
        }
    }
    batch
}

/// Queues a command, and waits for its outcome.
pub(super) async fn submit(queue: &mpsc::Sender<Waiting>, epoch: Epoch, commit: Commit) -> Outcome {
    let (answer, outcome) = oneshot::channel();
    let waiting = Waiting { epoch, commit, since: Stopwatch::start(), answer, step: Step::commit() };
    queue.send(waiting).await.map_err(|_| StoreError::Unreachable("the store is closed".to_owned()))?;
    // A writer that has stopped cannot say what became of the command.
    outcome.await.unwrap_or(Err(StoreError::OutcomeUnknown))
}

/// Refuses a command that no database could store.
pub(super) fn check(commit: &Commit) -> Outcome {
    for (stream, record) in commit.records() {
        if record.bytes.len() > MAX_RECORD_BYTES {
            return Err(StoreError::Corrupt(format!("a record of {stream} is longer than {MAX_RECORD_BYTES} bytes")));
        }
        if i32::try_from(record.seq.0).is_err() {
            return Err(StoreError::Corrupt(format!("{stream} has too many records")));
        }
    }
    let end = commit.as_end().or_else(|| commit.as_deal().and_then(|deal| deal.end.as_ref()));
    match end.filter(|end| end.results.is_empty()) {
        Some(end) => Err(StoreError::Corrupt(format!("hand {} ends without results", end.hand))),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use tokio::sync::oneshot;

    use super::{Outcome, Waiting, next_batch};
    use crate::ledger::{HandId, Seq};
    use crate::record::{Hash, Sealed};
    use crate::store::{Act, Commit, Epoch};
    use crate::telemetry::Step;
    use crate::world::Stopwatch;

    /// An action in the hand with this number. Its name is in its bytes.
    fn waiting(name: &str, hand: u8) -> (Waiting, oneshot::Receiver<Outcome>) {
        let record = Sealed { seq: Seq(1), hash: Hash([0; 32]), bytes: name.into() };
        let (answer, outcome) = oneshot::channel();
        let commit = Commit::Act(Act { hand: HandId([hand; 16]), record });
        (Waiting { epoch: Epoch(0), commit, since: Stopwatch::start(), answer, step: Step::default() }, outcome)
    }

    fn names(batch: &[Waiting]) -> String {
        let name = |member: &Waiting| String::from_utf8(member.commit.records()[0].1.bytes.clone()).expect("a name");
        batch.iter().map(name).collect()
    }

    #[test]
    fn a_batch_has_one_command_of_each_hand_in_the_order_of_their_arrival() {
        let commands = [("a", 1), ("b", 2), ("c", 1), ("d", 1), ("e", 3)];
        let (mut queue, _callers): (VecDeque<_>, Vec<_>) =
            commands.iter().map(|(name, hand)| waiting(name, *hand)).unzip();
        let mut batches = Vec::new();
        while !queue.is_empty() {
            batches.push(names(&next_batch(&mut queue)));
        }
        assert_eq!(batches, ["abe", "c", "d"]);
    }

    #[test]
    fn a_command_whose_caller_has_gone_is_not_written() {
        let ((gone, caller), (next, _caller)) = (waiting("a", 1), waiting("b", 1));
        drop(caller);
        let mut queue = VecDeque::from([gone, next]);
        assert_eq!(names(&next_batch(&mut queue)), "b");
        assert!(queue.is_empty());
    }
}
