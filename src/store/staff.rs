//! Staff records of suspensions, seizures, revocations, pauses and stops, and the SQL that both stores use for them.

use async_trait::async_trait;
use sha2::{Digest, Sha256};
use sqlx::AssertSqlSafe;

use super::{Epoch, NewTransfer, StoreError};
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

    pub(super) fn from_name(name: &str) -> Option<StaffKind> {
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

pub(super) const ADD_PENDING: &str = "INSERT INTO pending_suspensions (player) VALUES ($1)";
pub(super) const SELECT_PENDING: &str =
    "SELECT id, player FROM pending_suspensions WHERE $1 IS NULL OR player = $1 ORDER BY id";
pub(super) const REMOVE_PENDING: &str = "DELETE FROM pending_suspensions WHERE id = $1";

/// Selects one row if the case `$2` of the player `$1` is open.
pub(super) const SELECT_OPEN_CASE: &str = "SELECT 1 FROM ( \
        SELECT coalesce(case_kind, kind) AS requested FROM staff_records \
        WHERE subject = $1 AND case_id = $2 AND kind IN ('suspend', 'freeze', 'reinstate') \
        ORDER BY number DESC LIMIT 1 \
    ) AS newest WHERE requested <> 'reinstate'";

const COLUMNS: &str = "number, kind, subject, reason, caller, request_id, request_hash";

/// The first schema with the [`CASE_COLUMNS`].
pub(crate) const FIRST_SCHEMA_WITH_CASES: i64 = 20;
pub(super) const CASE_COLUMNS: &str = "case_id, case_kind";

/// Matches the newest record of each case of the player `$2`.
const NEWEST_PER_CASE: &str = "number IN (SELECT max(number) FROM staff_records \
    WHERE subject = $2 AND kind IN ('suspend', 'freeze', 'reinstate') GROUP BY case_id)";

/// Matches the stops after the last reopening, or else the reopenings after the last stop. No other kind of record has
/// an empty subject, so the index of subjects finds them.
const SINCE_PLAY_CHANGED: &str = "subject = '' AND ( \
    number > (SELECT max(number) FROM staff_records WHERE subject = '' AND kind = 'stop') \
    OR number > (SELECT coalesce(max(number), 0) FROM staff_records WHERE subject = '' AND kind = 'reopen') \
    ) AND kind IN ('stop', 'reopen') ORDER BY number";

/// A staff record's row: `stored_at` in microseconds, followed by [`COLUMNS`] and [`CASE_COLUMNS`].
pub(super) type StaffRow = (i64, i64, String, String, String, String, String, Vec<u8>, String, Option<String>);

/// Builds the statement that inserts a staff record. Its parameters are the fields of `StaffRequest`, in order. `time`
/// is the store's expression for `stored_at` in microseconds.
///
/// Inserts run one at a time, so each sees all of the player's other cases. `min` picks the strictest of those cases,
/// because `freeze` sorts before `suspend`.
pub(super) fn build_insert_sql(time: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(
        "INSERT INTO staff_records ({COLUMNS}, {CASE_COLUMNS}) \
         SELECT (SELECT coalesce(max(number), 0) + 1 FROM staff_records), coalesce(stricter, $1), \
             $2, $3, $4, $5, $6, $7, CASE WHEN stricter IS NOT NULL THEN $1 END \
         FROM ( \
             SELECT min(coalesce(case_kind, kind)) AS stricter FROM staff_records \
             WHERE {NEWEST_PER_CASE} AND case_id <> $7 AND (coalesce(case_kind, kind), $1) \
                 IN (VALUES ('freeze', 'suspend'), ('freeze', 'reinstate'), ('suspend', 'reinstate')) \
         ) AS other_cases \
         RETURNING {time}, {COLUMNS}, {CASE_COLUMNS}"
    ))
}

impl<'a> StaffQuery<'a> {
    /// Returns the statement and its first three parameters. The caller binds the limit as the fourth. `cases` is the
    /// SQL that selects the [`CASE_COLUMNS`].
    pub(super) fn build_select_sql(self, time: &str, cases: &str) -> (AssertSqlSafe<String>, i64, &'a str, &'a str) {
        let newest_of_cases = format!("{NEWEST_PER_CASE} ORDER BY number DESC");
        let (clause, number, subject, id) = match self {
            StaffQuery::Before { number, subject: "" } => ("number < $1 ORDER BY number DESC", number, "", ""),
            StaffQuery::Before { number, subject } => {
                ("subject = $2 AND number < $1 ORDER BY number DESC", number, subject, "")
            }
            StaffQuery::Revocations(from) => {
                ("kind IN ('revoke', 'restore') AND number >= $1 ORDER BY number", from, "", "")
            }
            StaffQuery::From(from) => ("number >= $1 ORDER BY number", from, "", ""),
            StaffQuery::PlayStatus => (SINCE_PLAY_CHANGED, 0, "", ""),
            StaffQuery::Cases(player) => (newest_of_cases.as_str(), 0, player, ""),
            StaffQuery::Request(request) => ("subject = $2 AND request_id = $3", 0, &*request.subject, &*request.id),
        };

        let sql = format!("SELECT {time}, {COLUMNS}, {cases} FROM staff_records WHERE {clause} LIMIT $4");
        (AssertSqlSafe(sql), number, subject, id)
    }
}

pub(super) fn decode_record(row: StaffRow) -> Result<StaffRecord, StoreError> {
    let (at, number, kind, subject, reason, caller, id, hash, case_id, case_kind) = row;
    let damaged = |what: String| StoreError::Corrupt(format!("staff record {number} has {what}"));
    let effective_kind = StaffKind::from_name(&kind).ok_or_else(|| damaged(format!("the unknown kind {kind:?}")))?;
    let kind = match case_kind {
        None => effective_kind,
        Some(name) => StaffKind::from_name(&name)
            .filter(|requested| *requested != effective_kind)
            .ok_or_else(|| damaged(format!("the invalid case_kind {name:?}")))?,
    };
    let request = StaffRequest { kind, subject, reason, caller, id, hash, case_id };
    Ok(StaffRecord { number, at: Micros(at), request, effective_kind })
}
