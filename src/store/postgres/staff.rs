//! Stores staff records. These statements use the gameplay connections, so that a slow list cannot delay a revocation.

use std::time::Duration;

use async_trait::async_trait;
use sqlx::{query, query_as};

use super::link::pool::{DecodeRow, Statement, TypedQuery};
use super::write::transaction::{LOCK_PLAYER, insert_transfer_query};
use super::{PostgresStore, values};
use crate::engine::PlayerId;
use crate::store::interface::staff::{PendingSuspension, StaffQuery, StaffRecord, StaffRequest, StaffStore};
use crate::store::interface::{Epoch, NewTransfer, StoreError};
use crate::store::shared::locks::Subject;
use crate::store::shared::staff;

/// A damaged timestamp, such as infinity, must not fail the statement. It is clamped to a value that is out of range.
const STORED_AT_MICROS: &str = "(least(greatest(extract(epoch FROM stored_at), -1), 1e12) * 1000000)::bigint";

/// Until the transaction commits, this lock keeps other sessions from numbering a staff record or changing a case.
const LOCK_STAFF_RECORDS: &str = "SELECT pg_advisory_xact_lock(hashtext('razz_staff_records'))";

fn set_lock_timeout(timeout: Duration) -> Statement {
    query("SELECT set_config('lock_timeout', $1, true)").bind(timeout.as_millis().to_string())
}

pub(super) fn records_query<T: DecodeRow>(query: StaffQuery<'_>, limit: u32) -> TypedQuery<T> {
    let (sql, number, subject, id) = query.build_select_sql(STORED_AT_MICROS, staff::CASE_COLUMNS);
    query_as(sql).bind(number).bind(subject.to_owned()).bind(id.to_owned()).bind(i64::from(limit))
}

impl PostgresStore {
    /// Runs the statements in `first` and then adds a staff record, in one transaction. If the request is a duplicate,
    /// everything is rolled back. Returns `Conflict` if one of the statements matches no row.
    pub(super) async fn write_with_staff_record(
        &self,
        mut first: Vec<Statement>,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        first.push(query(LOCK_STAFF_RECORDS));
        let StaffRequest { kind, subject, reason, caller, id, hash, case_id } = request.clone();
        let insert = query_as(staff::build_insert_sql(STORED_AT_MICROS)).bind(kind.name()).bind(subject).bind(reason);
        let mut rows =
            self.pool.write_with_preconditions(first, insert.bind(caller).bind(id).bind(hash).bind(case_id)).await?;
        staff::decode_record(rows.pop().ok_or(StoreError::Conflict)?)
    }
}

#[async_trait]
impl StaffStore for PostgresStore {
    async fn add_staff_record(&self, request: &StaffRequest) -> Result<StaffRecord, StoreError> {
        let first = if request.kind.is_suspension() { &[LOCK_PLAYER, staff::ADD_PENDING][..] } else { &[] };
        let first = first.iter().map(|sql| query(*sql).bind(request.subject.clone())).collect();
        self.write_with_staff_record(first, request).await
    }

    async fn commit_seizure(
        &self,
        epoch: Epoch,
        withdrawal: &NewTransfer,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        // Write the withdrawal before taking the lock, so that a wait for the wallet does not delay a revocation.
        let settings = &self.pool.servers.settings;
        let first = vec![
            set_lock_timeout(settings.lock_timeout()),
            insert_transfer_query(epoch, withdrawal),
            set_lock_timeout(settings.statement_timeout),
            query(LOCK_STAFF_RECORDS),
            query(staff::SELECT_OPEN_CASE).bind(request.subject.clone()).bind(request.case_id.clone()),
        ];

        let result = self.write_with_staff_record(first, request).await;
        if result == Err(StoreError::Busy) {
            Subject::Wallet(withdrawal.transfer.wallet()).report_lock_timeout();
        }
        result
    }

    async fn staff_records(&self, query: StaffQuery<'_>, limit: u32) -> Result<Vec<StaffRecord>, StoreError> {
        let select = || records_query(query, limit);
        let rows = match query {
            // This poll matches few rows, so it can do without the transaction that forces an order.
            StaffQuery::PlayStatus => self.pool.read(select).await?,
            // Without statistics, as after a restore, the planner would sort all rows for each page.
            _ => self.pool.read_in_index_order(select).await?,
        };
        rows.into_iter().map(staff::decode_record).collect()
    }

    async fn pending_suspensions(&self, player: Option<&PlayerId>) -> Result<Vec<PendingSuspension>, StoreError> {
        let select = || query_as::<_, (String, String)>(staff::SELECT_PENDING).bind(player.map(ToString::to_string));
        let rows = self.pool.read(select).await?;
        rows.into_iter()
            .map(|(id, player)| Ok(PendingSuspension { id, player: values::decode_player(&player)? }))
            .collect()
    }

    async fn clear_pending_suspension(&self, id: &str) -> Result<(), StoreError> {
        self.pool.write(query_as::<_, ()>(staff::REMOVE_PENDING).bind(id.to_owned())).await.map(drop)
    }
}
