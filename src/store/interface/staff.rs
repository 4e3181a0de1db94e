//! Staff records of suspensions, seizures, revocations, pauses and stops.

use async_trait::async_trait;
use sha2::{Digest, Sha256};

use super::commit::NewTransfer;
use super::error::StoreError;
use super::state::Epoch;
use crate::engine::PlayerId;
use crate::record::Micros;

/// The action that a member of staff requested.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StaffKind {
    Suspend,
    /// A suspension that also blocks withdrawals.
    Freeze,
    Reinstate,
    Revoke,
    Restore,
    Pause,
    Resume,
    /// A stop of play at all tables.
    Stop,
    /// The end of a stop.
    Reopen,
    /// A seizure of chips. It names a case, but does not change it.
    Seize,
}

impl StaffKind {
    /// Returns the name under which this kind is stored.
    pub const fn name(self) -> &'static str {
        match self {
            StaffKind::Suspend => "suspend",
            StaffKind::Freeze => "freeze",
            StaffKind::Reinstate => "reinstate",
            StaffKind::Revoke => "revoke",
            StaffKind::Restore => "restore",
            StaffKind::Pause => "pause",
            StaffKind::Resume => "resume",
            StaffKind::Stop => "stop",
            StaffKind::Reopen => "reopen",
            StaffKind::Seize => "seize",
        }
    }

    pub(in crate::store) fn from_name(name: &str) -> Option<StaffKind> {
        use StaffKind::{Freeze, Pause, Reinstate, Reopen, Restore, Resume, Revoke, Seize, Stop, Suspend};
        [Suspend, Freeze, Reinstate, Revoke, Restore, Pause, Resume, Stop, Reopen, Seize]
            .into_iter()
            .find(|kind| kind.name() == name)
    }

    pub const fn is_suspension(self) -> bool {
        matches!(self, StaffKind::Suspend | StaffKind::Freeze)
    }
}

/// The name by which a request selects the shared case, whose stored ID is empty. Before release 0.9.0, that case
/// received all suspensions without an ID. No other ID contains a space.
pub const SHARED_CASE: &str = "shared case";

const UNNAMED_CASE_PREFIX: &str = "unnamed-";
/// The number of bytes whose hexadecimal digits follow the prefix.
const UNNAMED_CASE_BYTES: usize = 8;

/// Returns the ID of the case that a suspension without a case ID opens. It depends only on the request's ID, so a
/// repetition after a restore opens the same case.
pub fn unnamed_case_id(request_id: &str) -> String {
    format!("{UNNAMED_CASE_PREFIX}{}", hex::encode(&Sha256::digest(request_id)[..UNNAMED_CASE_BYTES]))
}

/// Whether this stored ID belongs to the shared case, or to a case that a suspension without an ID has opened.
pub fn is_unnamed_case(id: &str) -> bool {
    let is_digest = |digits: &str| {
        digits.len() == 2 * UNNAMED_CASE_BYTES && digits.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
    };
    id.is_empty() || id.strip_prefix(UNNAMED_CASE_PREFIX).is_some_and(is_digest)
}

/// A staff record before it is stored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StaffRequest {
    pub kind: StaffKind,
    /// The player, caller name or table that the request applies to. Empty for a stop and its end.
    pub subject: String,
    pub reason: String,
    pub caller: String,
    /// The request ID, which is unique per subject.
    pub id: String,
    pub hash: Vec<u8>,
    /// The ID of the suspension case. Empty for the shared case, and for revocations, pauses and stops.
    pub case_id: String,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StaffRecord {
    /// The record's number. Numbers start at 1 and follow commit order, without gaps.
    pub number: i64,
    pub at: Micros,
    pub request: StaffRequest,
    /// The kind that is in effect for the subject after this record. It is the request's kind, unless another open case
    /// is stricter.
    pub effective_kind: StaffKind,
}

impl StaffRecord {
    /// Returns the SHA-256 of all stored columns, each prefixed with its length. Audit state files depend on this
    /// format.
    pub fn digest(&self) -> [u8; 32] {
        let StaffRecord { number, at, request, effective_kind } = self;
        let StaffRequest { kind, subject, reason, caller, id, hash, case_id } = request;
        let number = number.to_be_bytes();
        let at = at.0.to_be_bytes();
        let texts: [&str; 7] = [effective_kind.name(), subject, reason, caller, id, case_id, kind.name()];
        let mut sha = Sha256::new_with_prefix(b"razz.staff-record.v1");
        for column in [&number[..], &at[..], &hash[..]].into_iter().chain(texts.map(str::as_bytes)) {
            sha.update((column.len() as u64).to_be_bytes());
            sha.update(column);
        }
        sha.finalize().into()
    }
}

/// A query for staff records.
#[derive(Clone, Copy)]
pub enum StaffQuery<'a> {
    /// The records before `number`, newest first. An empty subject matches every record.
    Before { number: i64, subject: &'a str },
    /// Revocations and restorations from this number onwards, oldest first.
    Revocations(i64),
    /// All records from this number onwards, oldest first. This query also works on an SQLite file with an older
    /// schema.
    From(i64),
    /// The newest record of each of a player's cases, including ended cases, newest first.
    Cases(&'a str),
    /// The record with the same subject and ID as this request.
    Request(&'a StaffRequest),
    /// The record that last stopped or resumed play, followed by the repetitions that changed nothing. There is none if
    /// play was never stopped.
    PlayStatus,
}

/// A suspension that the dealer has not fully enforced yet: the player may still have to leave a seat or sit out.
pub struct PendingSuspension {
    /// A random ID for this row.
    pub id: String,
    pub player: PlayerId,
}

#[async_trait]
pub trait StaffStore: Send + Sync {
    /// Adds a staff record. For a suspension, also adds a [`PendingSuspension`] row, and the store then rejects any
    /// commit that the suspension forbids. Returns `DuplicateRequest` if the request ID has already been used for the
    /// same subject.
    async fn add_staff_record(&self, request: &StaffRequest) -> Result<StaffRecord, StoreError>;

    /// Commits a withdrawal and its staff record in one transaction, even if withdrawals are blocked. Returns
    /// `Conflict` if the wallet has changed or the request's case is not open, and `DuplicateRequest` if the request ID
    /// has already been used for the wallet or the subject.
    async fn commit_seizure(
        &self,
        epoch: Epoch,
        withdrawal: &NewTransfer,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError>;

    async fn staff_records(&self, query: StaffQuery<'_>, limit: u32) -> Result<Vec<StaffRecord>, StoreError>;

    /// Lists the pending suspensions of one player, or of all players if `player` is `None`.
    async fn pending_suspensions(&self, player: Option<&PlayerId>) -> Result<Vec<PendingSuspension>, StoreError>;

    async fn clear_pending_suspension(&self, id: &str) -> Result<(), StoreError>;
}
