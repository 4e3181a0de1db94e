//! Staff records in SQLite. The file has one writer, so no commit can race with a suspension.

use async_trait::async_trait;
use sqlx::query::Query;
use sqlx::sqlite::SqliteArguments;
use sqlx::{Sqlite, SqliteConnection, query, query_as};

use super::connection::begin_write;
use super::error::{to_store_error, write_failure_cause};
use super::{SqliteStore, statements};
use crate::engine::PlayerId;
use crate::store::interface::staff::{
    PendingSuspension, StaffQuery, StaffRecord, StaffRequest, StaffStore, SuspensionCheck, SuspensionVerdict,
};
use crate::store::interface::{Commit, Epoch, NewTransfer, StoreError};
use crate::store::shared::staff::{self, SELECT_SUSPENSION_STATE};

const TIME_COLUMN: &str = "stored_at";

/// The first schema with staff records.
const FIRST_SCHEMA_WITH_STAFF: i64 = 17;

/// Rejects `commit` if a suspension forbids it. Call this in the transaction that writes the commit.
pub(super) async fn check_suspension(conn: &mut SqliteConnection, commit: &Commit) -> Result<(), StoreError> {
    let Some(check) = SuspensionCheck::for_commit(commit) else { return Ok(()) };
    let suspension = query_as(SELECT_SUSPENSION_STATE).bind(&check.player).bind(&check.wallet);
    match check.verdict(suspension.fetch_optional(&mut *conn).await.map_err(to_store_error)?) {
        SuspensionVerdict::Allowed => Ok(()),
        SuspensionVerdict::TournamentMove => {
            query(staff::ADD_PENDING).bind(check.player).execute(conn).await.map(drop).map_err(to_store_error)
        }
        SuspensionVerdict::Forbidden => Err(StoreError::Suspended),
    }
}

impl SqliteStore {
    /// Runs the statements in `first` and then adds a staff record, in one transaction. If the request is a duplicate,
    /// everything is rolled back. Fails with `Conflict` if one of the statements affects no row.
    pub(super) async fn write_with_staff_record(
        &self,
        first: Vec<Query<'static, Sqlite, SqliteArguments>>,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        self.write_staff_transaction(first, None, request).await
    }

    /// Like `write_with_staff_record`, but can also write the withdrawal of a seizure.
    async fn write_staff_transaction(
        &self,
        first: Vec<Query<'static, Sqlite, SqliteArguments>>,
        seized: Option<&NewTransfer>,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        let mut connection = self.connection.lock().await;
        let at = connection.simulated_time();
        // Every error in this block ends up in `result`, so that an outage always drops the connection.
        let write = async {
            let mut transaction = begin_write(connection.get_or_reconnect().await?).await.map_err(to_store_error)?;
            for statement in first {
                if statement.execute(&mut *transaction).await.map_err(to_store_error)?.rows_affected() == 0 {
                    return Err(StoreError::Conflict);
                }
            }

            if let Some(withdrawal) = seized {
                let open_case = query(staff::SELECT_OPEN_CASE).bind(&request.subject).bind(&request.case_id);
                if open_case.fetch_optional(&mut *transaction).await.map_err(to_store_error)?.is_none() {
                    return Err(StoreError::Conflict);
                }
                statements::write_transfer(&mut transaction, withdrawal, at).await?;
            }

            let StaffRequest { kind, subject, reason, caller, id, hash, case_id } = request;
            let insert = query_as(staff::build_insert_sql(TIME_COLUMN))
                .bind(kind.name())
                .bind(subject)
                .bind(reason)
                .bind(caller);
            let mut rows =
                insert.bind(id).bind(hash).bind(case_id).fetch_all(&mut *transaction).await.map_err(to_store_error)?;

            match transaction.commit().await {
                Ok(()) => staff::decode_record(rows.pop().ok_or(StoreError::OutcomeUnknown)?),
                // The commit has definitely failed only if the disk rejected the write.
                Err(error) if write_failure_cause(&error).is_some() => Err(to_store_error(error)),
                Err(_) => Err(StoreError::OutcomeUnknown),
            }
        };

        let result = write.await;
        if result.as_ref().is_err_and(StoreError::is_outage) {
            connection.disconnect().await;
        }
        result
    }
}

#[async_trait]
impl StaffStore for SqliteStore {
    async fn add_staff_record(&self, request: &StaffRequest) -> Result<StaffRecord, StoreError> {
        let pending = request.kind.is_suspension().then(|| query(staff::ADD_PENDING).bind(request.subject.clone()));
        self.write_with_staff_record(Vec::from_iter(pending), request).await
    }

    async fn commit_seizure(
        &self,
        _: Epoch,
        withdrawal: &NewTransfer,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        self.write_staff_transaction(Vec::new(), Some(withdrawal), request).await
    }

    async fn staff_records(&self, query: StaffQuery<'_>, limit: u32) -> Result<Vec<StaffRecord>, StoreError> {
        let mut cases = staff::CASE_COLUMNS;
        // An audit may run this query on an unmigrated file, which can lack the staff table or the case columns.
        if let StaffQuery::From(_) = query {
            let schema = query_as::<_, (i64,)>("SELECT max(version) FROM _sqlx_migrations");
            match self.connection.lock().await.fetch_rows(schema).await?.pop() {
                Some((..FIRST_SCHEMA_WITH_STAFF,)) => return Ok(Vec::new()),
                Some((FIRST_SCHEMA_WITH_STAFF..staff::FIRST_SCHEMA_WITH_CASES,)) => cases = "'', NULL",
                _ => {}
            }
        }
        let (sql, number, subject, id) = query.build_select_sql(TIME_COLUMN, cases);
        let select = query_as(sql).bind(number).bind(subject).bind(id).bind(limit);
        self.connection.lock().await.fetch_rows(select).await?.into_iter().map(staff::decode_record).collect()
    }

    async fn pending_suspensions(&self, player: Option<&PlayerId>) -> Result<Vec<PendingSuspension>, StoreError> {
        let rows = self.connection.lock().await.fetch_rows(query_as(staff::SELECT_PENDING).bind(player)).await?;
        Ok(rows.into_iter().map(|(id, player)| PendingSuspension { id, player }).collect())
    }

    async fn clear_pending_suspension(&self, id: &str) -> Result<(), StoreError> {
        self.connection.lock().await.fetch_rows(query_as::<_, ()>(staff::REMOVE_PENDING).bind(id)).await.map(drop)
    }
}
