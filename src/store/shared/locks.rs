//! Names the row that a commit has found locked, in the log and in the error of the call.

use std::fmt;

use crate::ledger::{HandId, TableId, WalletKey};
use crate::store::interface::Commit;
use crate::telemetry::{self, LineClass};

/// The hand, table or wallet that a command applies to. For a deal or the end of a hand, this is the table.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::store) enum Subject {
    Hand(HandId),
    Table(TableId),
    Wallet(WalletKey),
}

impl Subject {
    pub fn of_commit(commit: &Commit) -> Subject {
        match commit {
            Commit::Act(act) => Subject::Hand(act.hand),
            Commit::Deal(deal) => Subject::Table(deal.table),
            Commit::End(end) => Subject::Table(end.table),
            Commit::Table(change) => Subject::Table(change.table),
            Commit::Transfer(moved) => Subject::Wallet(moved.transfer.wallet()),
            Commit::InternalPayment(sides) => Subject::Wallet(sides[0].transfer.wallet()),
        }
    }

    /// Adds the lock to the log line and the error of the current call.
    pub fn note_lock(&self) {
        telemetry::describe_call(|call| call.lock = Some(self.to_string()));
    }

    /// Reports that a commit has stopped waiting for the lock. This needs its own line, because the dealer's own
    /// commands belong to no call.
    pub fn report_lock_timeout(&self) {
        self.note_lock();

        let lock = self.to_string();
        if LineClass::Storage.admit("ROW_LOCKED", &lock) {
            tracing::warn!(lock, "a commit failed, because another database session holds a lock");
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Subject::Hand(hand) => write!(f, "hand {hand}"),
            Subject::Table(table) => write!(f, "table {table}"),
            Subject::Wallet(key) if key.currency().is_default() => write!(f, "the wallet of {key}"),
            Subject::Wallet(key) => write!(f, "the {} wallet of {}", key.currency(), key.owner()),
        }
    }
}
