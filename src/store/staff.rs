//! The records of suspensions, revocations and pauses. Both stores run the statements here.

use async_trait::async_trait;
use sqlx::AssertSqlSafe;

use super::StoreError;
use crate::engine::PlayerId;
use crate::record::Micros;

/// What a member of staff has asked for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum StaffKind {
    Suspend,
    /// A suspension that also blocks withdrawals.
    Freeze,
    Reinstate,
    Revoke,
    Restore,
    Pause,
    Resume,
}

impl StaffKind {
    /// As it is stored.
    pub const fn name(self) -> &'static str {
        match self {
            StaffKind::Suspend => "suspend",
            StaffKind::Freeze => "freeze",
            StaffKind::Reinstate => "reinstate",
            StaffKind::Revoke => "revoke",
            StaffKind::Restore => "restore",
            StaffKind::Pause => "pause",
            StaffKind::Resume => "resume",
        }
    }

    pub(super) fn named(name: &str) -> Option<StaffKind> {
        use StaffKind::{Freeze, Pause, Reinstate, Restore, Resume, Revoke, Suspend};
        [Suspend, Freeze, Reinstate, Revoke, Restore, Pause, Resume].into_iter().find(|kind| kind.name() == name)
    }

    pub const fn suspends(self) -> bool {
        matches!(self, StaffKind::Suspend | StaffKind::Freeze)
    }
}

/// A staff record before it is stored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StaffRequest {
    pub kind: StaffKind,
    /// A player, the name of a caller, or a table.
    pub subject: String,
    pub reason: String,
    pub caller: String,
    /// Unique for its subject.
    pub id: String,
    pub hash: Vec<u8>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StaffRecord {
    /// From 1, without gaps, in the order of the commits.
    pub number: i64,
    pub at: Micros,
    pub request: StaffRequest,
}

/// Which records to read.
#[derive(Clone, Copy)]
pub(crate) enum StaffQuery<'a> {
    /// Those before a number, newest first. An empty subject matches all.
    Before { number: i64, subject: &'a str },
    /// Revocations and their ends from this number on, oldest first.
    Revocations(i64),
    /// A player's suspensions and their ends, newest first.
    Suspensions(&'a PlayerId),
    /// The one with the subject and id of this request.
    Request(&'a StaffRequest),
}

/// A suspended player who may still have to leave a seat or sit out.
pub(crate) struct Pending {
    /// Random.
    pub id: String,
    pub player: PlayerId,
}

#[async_trait]
pub(crate) trait StaffStore: Send + Sync {
    /// Adds a record, and for a suspension a [`Pending`] row. After that, no commit succeeds that the suspension
    /// forbids. `DuplicateRequest` if the id was used before.
    async fn add_staff_record(&self, request: &StaffRequest) -> Result<StaffRecord, StoreError>;

    async fn staff_records(&self, query: StaffQuery<'_>, limit: u32) -> Result<Vec<StaffRecord>, StoreError>;

    /// Those of one player, or all.
    async fn pending_suspensions(&self, player: Option<&PlayerId>) -> Result<Vec<Pending>, StoreError>;

    async fn remove_pending(&self, id: &str) -> Result<(), StoreError>;
}

pub(super) const ADD_PENDING: &str = "INSERT INTO pending_suspensions (player) VALUES ($1)";
pub(super) const PENDING: &str =
    "SELECT id, player FROM pending_suspensions WHERE $1 IS NULL OR player = $1 ORDER BY id";
pub(super) const REMOVE_PENDING: &str = "DELETE FROM pending_suspensions WHERE id = $1";

const COLUMNS: &str = "number, kind, subject, reason, caller, request_id, request_hash";

/// The time, and then [`COLUMNS`].
pub(super) type StaffRow = (i64, i64, String, String, String, String, String, Vec<u8>);

/// Takes the fields of a request in their order. `time` is the store's expression for `stored_at` in microseconds.
pub(super) fn insert(time: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(
        "INSERT INTO staff_records ({COLUMNS}) \
         SELECT coalesce(max(number), 0) + 1, $1, $2, $3, $4, $5, $6 FROM staff_records RETURNING {time}, {COLUMNS}"
    ))
}

impl<'a> StaffQuery<'a> {
    /// The statement, and its first three values. The fourth is the limit.
    pub(super) fn select(self, time: &str) -> (AssertSqlSafe<String>, i64, &'a str, &'a str) {
        let (clause, number, subject, id) = match self {
            StaffQuery::Before { number, subject: "" } => ("number < $1 ORDER BY number DESC", number, "", ""),
            StaffQuery::Before { number, subject } => {
                ("subject = $2 AND number < $1 ORDER BY number DESC", number, subject, "")
            }
            StaffQuery::Revocations(from) => {
                ("kind IN ('revoke', 'restore') AND number >= $1 ORDER BY number", from, "", "")
            }
            StaffQuery::Suspensions(of) => {
                ("subject = $2 AND kind IN ('suspend', 'freeze', 'reinstate') ORDER BY number DESC", 0, of.as_str(), "")
            }
            StaffQuery::Request(request) => ("subject = $2 AND request_id = $3", 0, &*request.subject, &*request.id),
        };
        let sql = format!("SELECT {time}, {COLUMNS} FROM staff_records WHERE {clause} LIMIT $4");
        (AssertSqlSafe(sql), number, subject, id)
    }
}

pub(super) fn record_of(row: StaffRow) -> Result<StaffRecord, StoreError> {
    let (at, number, kind, subject, reason, caller, id, hash) = row;
    let unknown = || StoreError::Corrupt(format!("staff record {number} has the unknown kind {kind:?}"));
    let request =
        StaffRequest { kind: StaffKind::named(&kind).ok_or_else(unknown)?, subject, reason, caller, id, hash };
    Ok(StaffRecord { number, at: Micros(at), request })
}
