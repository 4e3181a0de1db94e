//! A file with every acknowledged command. A crash test compares it with the record.

use std::fs::{File, OpenOptions};
use std::io::Write;
use std::path::Path;

use anyhow::Context;
use parking_lot::Mutex;

use crate::client::{Done, Request};

/// A file with a line for each acknowledged command: `hand ID REQUEST_ID`, `table ID REQUEST_ID` or
/// `wallet PLAYER REQUEST_ID`. The request id counts there.
pub(super) struct Journal(Mutex<File>);

impl Journal {
    /// Opens the file, or creates it. New lines are appended.
    pub fn open(path: &Path) -> anyhow::Result<Journal> {
        let file = OpenOptions::new().append(true).create(true).open(path);
        Ok(Journal(Mutex::new(file.with_context(|| format!("journal {}", path.display()))?)))
    }

    /// Writes the line of a command. The operating system has it when this returns, so it is kept even if this process
    /// is killed.
    pub fn add(&self, request: &Request, done: &Done) -> anyhow::Result<()> {
        let (kind, scope) = match (&done.hand, request) {
            (Some(hand), _) => ("hand", hand.hand_id.as_str()),
            (None, Request::Deposit(deposit)) => ("wallet", deposit.player_id.as_str()),
            (None, _) => ("table", request.scope()),
        };
        let line = format!("{kind} {scope} {}\n", request.id());
        let mut file = self.0.lock();
        // A single write, so that the file never has half a line.
        file.write_all(line.as_bytes()).and_then(|()| file.flush()).context("the journal cannot be written")
    }
}
