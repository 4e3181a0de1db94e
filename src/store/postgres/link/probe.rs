//! Probes the health of one server over a dedicated connection.

use std::time::Duration;

use sqlx::PgConnection;

use super::budget::{Activity, Budget};
use super::endpoint::Endpoint;
use super::options::Workload;
use super::primary::{Confirmed, Unfit};
use super::questions;
use crate::store::StoreError;
use crate::store::postgres::error::no_connection;
use crate::store::postgres::settings::PostgresSettings;
use crate::world::Stopwatch;

pub(super) struct Probe<'a> {
    settings: &'a PostgresSettings,
    endpoint: &'a Endpoint,
    budget: &'a Budget,
    /// The timeout for opening the connection.
    pub connect_timeout: Duration,
    /// The probe's connection, which is kept only while the server responds.
    conn: Option<PgConnection>,
    /// The time since this probe's last commit, if that commit was not confirmed.
    unconfirmed: Option<Stopwatch>,
    /// The cached system identifier, and the server's start time when it was read.
    system: Option<(i64, i64)>,
}

impl<'a> Probe<'a> {
    pub const fn new(settings: &'a PostgresSettings, endpoint: &'a Endpoint, budget: &'a Budget) -> Probe<'a> {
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
    pub async fn confirm(&mut self) -> Result<Confirmed, Unfit> {
        let activity = self.activity().await?;
        let mut conn = self.connection().await?;
        let (start, timeline, is_synchronous) = self.step(questions::state(&mut conn)).await?;
        // Skip the test commit on a stalled server. Each probe, and each restart of the dealer, would add another
        // waiting session.
        let is_stalled = activity.oldest_wait > self.settings.statement_timeout
            || self.unconfirmed.is_some_and(|since| activity.may_include(since));
        let Some(timeline) = timeline.filter(|_| !is_stalled) else {
            self.conn = Some(conn);
            return Err(if timeline.is_some() { Unfit::Unconfirmed } else { Unfit::Standby });
        };
        let system = match self.system {
            Some((system, of_start)) if of_start == start => system,
            _ => self.step(questions::system(&mut conn)).await?,
        };
        self.system = Some((system, start));
        let confirmed = tokio::time::timeout(self.settings.statement_timeout, questions::confirm(&mut conn)).await;
        self.unconfirmed = (!matches!(confirmed, Ok(Ok(_)))).then(Stopwatch::start);
        confirmed.map_err(|_| Unfit::Unconfirmed)?.map_err(|error| Unfit::Failed(no_connection(&error)))?;
        self.conn = Some(conn);
        Ok(Confirmed { start, system, timeline, is_synchronous })
    }

    /// Queries the writes in progress, and releases the permits of abandoned sessions that have ended.
    pub async fn activity(&mut self) -> Result<Activity, Unfit> {
        let mut conn = self.connection().await?;
        let activity = self.step(questions::activity(&mut conn)).await?;
        self.budget.release_ended(&activity);
        self.conn = Some(conn);
        Ok(activity)
    }

    pub fn disconnect(&mut self) {
        self.conn = None;
    }

    async fn connection(&mut self) -> Result<PgConnection, Unfit> {
        if let Some(conn) = self.conn.take() {
            return Ok(conn);
        }
        let opened = tokio::time::timeout(self.connect_timeout, self.endpoint.connect(Workload::Writes)).await;
        opened.map_err(|_| silent())?.map_err(Unfit::Failed)
    }

    /// Runs a statement with a timeout.
    async fn step<T>(&self, answer: impl Future<Output = Result<T, sqlx::Error>>) -> Result<T, Unfit> {
        let answer = tokio::time::timeout(self.settings.acquire_timeout, answer).await;
        answer.map_err(|_| silent())?.map_err(|error| Unfit::Failed(no_connection(&error)))
    }
}

fn silent() -> Unfit {
    Unfit::Failed(StoreError::Unreachable("the server does not respond".to_owned()))
}
