//! Keeps a dealer's witness in a file, so that it can still prove a loss after a restart.
//!
//! The file names the dealer's key. A witness of another key is of another room, or of a log that an operator has
//! replaced, so it is ignored.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::evidence::{Head, TreeHash};
use crate::os::{files, input};
use crate::record::Micros;
use crate::store::stamps::StaffMark;
use crate::tlog::hold::{Guard, Witness};

const SAVE_INTERVAL: Duration = Duration::from_secs(1);
const MAX_KIB: usize = 64;

/// The contents of the file.
#[derive(Serialize, Deserialize)]
struct SavedWitness {
    key: String,
    address: String,
    first_leaf: Option<String>,
    released_at: Option<i64>,
    size: u64,
    root: String,
    staff_record: Option<SavedStaffRecord>,
}

#[derive(Serialize, Deserialize)]
struct SavedStaffRecord {
    number: i64,
    stored_at: i64,
}

pub(crate) struct WitnessFile {
    path: PathBuf,
    state: Mutex<SaveState>,
}

#[derive(Default)]
struct SaveState {
    saved: Option<Witness>,
    has_failed: bool,
}

impl WitnessFile {
    pub fn new(path: PathBuf) -> WitnessFile {
        WitnessFile { path, state: Mutex::default() }
    }

    /// Returns the default file. It is beside a key, because keys are not restored together with the database.
    pub fn beside(key_file: &Path) -> WitnessFile {
        WitnessFile::new(key_file.with_added_extension("witness"))
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Fails if the witness could never be saved. A full disk passes, because a dealer must outlast that.
    pub fn check_writable(&self) -> io::Result<()> {
        match files::check_writable(&self.path) {
            Err(error) if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) => Ok(()),
            checked => checked,
        }
    }

    /// Returns the saved witness, if it is of one of these keys. A damaged one proves nothing, so it is ignored.
    pub fn load(&self, keys: &[String]) -> Option<Witness> {
        let path = self.path.display();
        let bytes = input::read_file_with_limit(&self.path, MAX_KIB);
        if bytes.as_ref().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return None;
        }

        let Some((saved_key, witness)) = bytes.ok().and_then(|bytes| decode(&bytes)) else {
            tracing::warn!(witness_file = %path, "the witness file is damaged or unreadable, so it is ignored");
            return None;
        };
        keys.contains(&saved_key).then_some(witness)
    }

    /// Saves the witness whenever it has changed, but at most once a second. Never returns.
    pub async fn keep_saving(&self, guard: &Guard, key: &str) {
        loop {
            self.save(guard.witness(false).await, key).await;
            tokio::time::sleep(SAVE_INTERVAL).await;
        }
    }

    /// Saves the witness of a dealer that has stopped serving.
    pub async fn save_final(&self, guard: &Guard, key: &str) {
        self.save(guard.witness(true).await, key).await;
    }

    /// A failure is only logged, because a full disk on one machine must not stop play.
    async fn save(&self, witness: Option<Witness>, key: &str) {
        let Some(witness) = witness.filter(|witness| self.state.lock().saved.as_ref() != Some(witness)) else { return };

        let (path, bytes) = (self.path.clone(), encode(key, &witness));
        let written = tokio::task::spawn_blocking(move || files::replace(&path, &bytes)).await;
        let written = written.unwrap_or_else(|error| Err(error.into()));

        let mut state = self.state.lock();
        let had_failed = std::mem::replace(&mut state.has_failed, written.is_err());
        match written {
            Ok(()) => state.saved = Some(witness),
            Err(_) if had_failed => {}
            Err(error) => tracing::warn!(
                %error,
                witness_file = %self.path.display(),
                "the witness cannot be saved, so after a restart this dealer notices fewer losses of its database: \
                 name a writable file with --witness-file"
            ),
        }
    }
}

fn encode(key: &str, witness: &Witness) -> Vec<u8> {
    let saved = SavedWitness {
        key: key.to_owned(),
        address: witness.address.clone(),
        first_leaf: witness.first_leaf.map(|hash| hash.to_string()),
        released_at: witness.release.map(|time| time.0),
        size: witness.head.size,
        root: witness.head.root.to_string(),
        staff_record: witness.staff_record.map(|mark| SavedStaffRecord { number: mark.number, stored_at: mark.at.0 }),
    };
    format!("{:#}\n", serde_json::json!(saved)).into_bytes()
}

/// Returns the name of the key, and the witness.
fn decode(bytes: &[u8]) -> Option<(String, Witness)> {
    let saved: SavedWitness = serde_json::from_slice(bytes).ok()?;
    let witness = Witness {
        address: saved.address,
        first_leaf: saved.first_leaf.as_deref().and_then(TreeHash::from_base64),
        release: saved.released_at.map(Micros),
        head: Head { size: saved.size, root: TreeHash::from_base64(&saved.root)? },
        staff_record: saved.staff_record.map(|it| StaffMark { number: it.number, at: Micros(it.stored_at) }),
    };
    Some((saved.key, witness))
}
