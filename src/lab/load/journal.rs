//! A journal of every acknowledged command, which a crash test compares with the stored records.

use std::fs::{File, OpenOptions};
use std::io::Write;
use std::path::Path;

use anyhow::Context;
use parking_lot::Mutex;

use crate::client::{Request, SuccessfulCall};

/// A file with one line per acknowledged command: `hand ID REQUEST_ID`, `table ID REQUEST_ID` or
/// `wallet PLAYER REQUEST_ID`. The first two words identify the stream, because a request ID is unique only within its
/// stream.
pub(super) struct Journal(Mutex<File>);

impl Journal {
    /// Opens the file for appending, and creates it if necessary.
    pub fn open(path: &Path) -> anyhow::Result<Journal> {
        let file = OpenOptions::new().append(true).create(true).open(path);
        Ok(Journal(Mutex::new(file.with_context(|| format!("journal {}", path.display()))?)))
    }

    /// Appends the line for a command. The write is unbuffered, so the line survives even if this process is killed.
    pub fn append(&self, request: &Request, done: &SuccessfulCall) -> anyhow::Result<()> {
        let (kind, scope) = match (&done.hand, request) {
            (Some(hand), _) => ("hand", hand.hand_id.as_str()),
            (None, Request::Deposit(deposit)) => ("wallet", deposit.player_id.as_str()),
            (None, _) => ("table", request.scope()),
        };
        let line = format!("{kind} {scope} {}\n", request.id());
        let mut file = self.0.lock();
        // Write the whole line in one call, so that the file never contains a partial line.
        file.write_all(line.as_bytes()).and_then(|()| file.flush()).context("cannot write to the journal")
    }
}
