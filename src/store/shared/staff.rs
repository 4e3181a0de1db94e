//! The SQL for staff records, and the decoding of their rows.

use sqlx::AssertSqlSafe;

use crate::record::Micros;
use crate::store::interface::StoreError;
use crate::store::interface::staff::{StaffKind, StaffQuery, StaffRecord, StaffRequest};

pub(in crate::store) const ADD_PENDING: &str = "INSERT INTO pending_suspensions (player) VALUES ($1)";
pub(in crate::store) const SELECT_PENDING: &str =
    "SELECT id, player FROM pending_suspensions WHERE $1 IS NULL OR player = $1 ORDER BY id";
pub(in crate::store) const REMOVE_PENDING: &str = "DELETE FROM pending_suspensions WHERE id = $1";

/// Selects one row if the case `$2` of the player `$1` is open.
pub(in crate::store) const SELECT_OPEN_CASE: &str = "SELECT 1 FROM ( \
        SELECT coalesce(case_kind, kind) AS requested FROM staff_records \
        WHERE subject = $1 AND case_id = $2 AND kind IN ('suspend', 'freeze', 'reinstate') \
        ORDER BY number DESC LIMIT 1 \
    ) AS newest WHERE requested <> 'reinstate'";

const COLUMNS: &str = "number, kind, subject, reason, caller, request_id, request_hash";

/// The first schema with the [`CASE_COLUMNS`].
pub(crate) const FIRST_SCHEMA_WITH_CASES: i64 = 20;
pub(in crate::store) const CASE_COLUMNS: &str = "case_id, case_kind";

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
pub(in crate::store) type StaffRow =
    (i64, i64, String, String, String, String, String, Vec<u8>, String, Option<String>);

/// Builds the statement that inserts a staff record. Its parameters are the fields of `StaffRequest`, in order. `time`
/// is the store's expression for `stored_at` in microseconds.
///
/// Inserts run one at a time, so each sees all of the player's other cases. `min` picks the strictest of those cases,
/// because `freeze` sorts before `suspend`.
pub(in crate::store) fn build_insert_sql(time: &str) -> AssertSqlSafe<String> {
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
    pub(in crate::store) fn build_select_sql(
        self,
        time: &str,
        cases: &str,
    ) -> (AssertSqlSafe<String>, i64, &'a str, &'a str) {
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

pub(in crate::store) fn decode_record(row: StaffRow) -> Result<StaffRecord, StoreError> {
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

/// Selects the `SuspensionState` of player `$1` with wallet `$2`. Returns no row if the player was never suspended.
pub(in crate::store) const SELECT_SUSPENSION_STATE: &str = "\
    SELECT kind, ( \
        SELECT (SELECT bytes FROM table_records WHERE table_id = last.table_id AND seq = last.table_seq) \
        FROM wallet_records AS last \
        WHERE player = $2 AND (table_id IS NOT NULL OR amount < 0) ORDER BY last.seq DESC LIMIT 1 \
    ) \
    FROM staff_records WHERE subject = $1 AND kind IN ('suspend', 'freeze', 'reinstate') \
    ORDER BY number DESC LIMIT 1";
