//! Probes the health of one server over a dedicated connection.

use std::time::Duration;

use sqlx::PgConnection;

use super::budget::{SessionBudget, WriteActivity};
use super::endpoint::Endpoint;
use super::options::Workload;
use super::primary::{ConfirmedServer, UnusableServer};
use super::status_queries;
use crate::store::StoreError;
use crate::store::postgres::error::connect_error;
use crate::store::postgres::settings::PostgresSettings;
use crate::world::Stopwatch;

pub(super) struct Probe<'a> {
    settings: &'a PostgresSettings,
    endpoint: &'a Endpoint,
    budget: &'a SessionBudget,
    /// The timeout for opening the connection.
    pub connect_timeout: Duration,
    /// The probe's connection, which is kept only while the server responds.
    conn: Option<PgConnection>,
    /// The time since this probe's last commit failed or timed out. `None` if that commit was confirmed, or there was
    /// none.
    unconfirmed: Option<Stopwatch>,
    /// The cached system identifier, and the server's start time when it was read.
    system: Option<(i64, i64)>,
}

impl<'a> Probe<'a> {
    pub const fn new(settings: &'a PostgresSettings, endpoint: &'a Endpoint, budget: &'a SessionBudget) -> Probe<'a> {
        Probe {
            settings,
            endpoint,
            budget,
            connect_timeout: settings.acquire_timeout,
            conn: None,
            unconfirmed: None,
            system: None,
        }
    }

    /// Reads the server's state, and checks that it confirms a commit.
    pub async fn verify_server(&mut self) -> Result<ConfirmedServer, UnusableServer> {
        let activity = self.read_activity().await?;
        let mut conn = self.take_or_connect().await?;
        let (start, timeline, is_synchronous) =
            self.with_timeout(status_queries::query_server_state(&mut conn)).await?;

        let Some(timeline) = timeline else {
            self.conn = Some(conn);
            return Err(UnusableServer::Standby);
        };

        // Skip the test commit if earlier commits are stuck. Otherwise each probe, and each restart of the dealer,
        // would leave one more session waiting on the server.
        let is_stalled = activity.oldest_wait > self.settings.statement_timeout
            || self.unconfirmed.is_some_and(|since| activity.may_include_abandoned_write(since));
        if is_stalled {
            self.conn = Some(conn);
            return Err(UnusableServer::Unconfirmed);
        }

        let system = match self.system {
            Some((system, cached_start)) if cached_start == start => system,
            _ => self.with_timeout(status_queries::system_identifier(&mut conn)).await?,
        };
        self.system = Some((system, start));

        self.make_test_commit(&mut conn).await?;
        self.conn = Some(conn);
        Ok(ConfirmedServer { start, system, timeline, is_synchronous })
    }

    /// Checks that the server confirms a commit in time. If it does not, remembers when the attempt failed.
    async fn make_test_commit(&mut self, conn: &mut PgConnection) -> Result<(), UnusableServer> {
        let result = tokio::time::timeout(self.settings.statement_timeout, status_queries::confirm_commits(conn)).await;
        self.unconfirmed = if matches!(result, Ok(Ok(_))) { None } else { Some(Stopwatch::start()) };
        match result {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(UnusableServer::Failed(connect_error(&error))),
            Err(_elapsed) => Err(UnusableServer::Unconfirmed),
        }
    }

    /// Queries the writes in progress, and releases the permits of abandoned sessions that have ended.
    pub async fn read_activity(&mut self) -> Result<WriteActivity, UnusableServer> {
        let mut conn = self.take_or_connect().await?;
        let activity = self.with_timeout(status_queries::query_write_activity(&mut conn)).await?;
        self.budget.release_ended_sessions(&activity);
        self.conn = Some(conn);
        Ok(activity)
    }

    pub fn disconnect(&mut self) {
        self.conn = None;
    }

    async fn take_or_connect(&mut self) -> Result<PgConnection, UnusableServer> {
        if let Some(conn) = self.conn.take() {
            return Ok(conn);
        }
        let opened = tokio::time::timeout(self.connect_timeout, self.endpoint.connect(Workload::Writes)).await;
        opened.map_err(|_| no_response_error())?.map_err(UnusableServer::Failed)
    }

    /// Runs a statement with a timeout.
    async fn with_timeout<T>(
        &self,
        response: impl Future<Output = Result<T, sqlx::Error>>,
    ) -> Result<T, UnusableServer> {
        let response = tokio::time::timeout(self.settings.acquire_timeout, response).await;
        response.map_err(|_| no_response_error())?.map_err(|error| UnusableServer::Failed(connect_error(&error)))
    }
}

fn no_response_error() -> UnusableServer {
    UnusableServer::Failed(StoreError::Unreachable("the server does not respond".to_owned()))
}
