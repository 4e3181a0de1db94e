//! Connections to the server that is the primary, also after a failover.
//!
//! With one server, there is nothing to find. With several, each is probed regularly, and a server is used only
//! while it confirms commits. A former primary cannot do that: its commits wait for a standby that has left it. So a
//! dealer that reaches only the former primary stops, instead of showing what is out of date.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sqlx::postgres::PgConnectOptions;
use sqlx::{Connection as _, PgConnection, Row as _};
use tokio::sync::{Notify, watch};

use super::options::{Workload, options};
use super::primary::{Cluster, Confirmed, Primary, Status, Unfit};
use crate::store::StoreError;
use crate::store::postgres::error::{Failure, no_connection};
use crate::store::postgres::settings::PostgresSettings;
use crate::store::postgres::warnings::with_warning;

/// How much longer than the server's own timeout the driver waits. Only a connection that no longer answers takes
/// longer.
const MARGIN: Duration = Duration::from_secs(2);

/// The time between two probes of a server.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// The time between two probes, or two attempts to connect, while there is no primary.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The servers of a database.
pub(crate) struct Servers {
    pub settings: PostgresSettings,
    options: Vec<Options>,
    cluster: Mutex<Cluster>,
    in_use: watch::Sender<Option<Primary>>,
    /// Wakes the probes when a connection to the server in use fails.
    probe_now: Notify,
}

/// How to connect to a server.
struct Options {
    reads: PgConnectOptions,
    writes: PgConnectOptions,
}

impl Options {
    fn new(settings: &PostgresSettings, url: &str) -> Result<Options, StoreError> {
        let of = |workload| options(settings, url, workload);
        Ok(Options { reads: of(Workload::Reads)?, writes: of(Workload::Writes)? })
    }

    const fn of(&self, workload: Workload) -> &PgConnectOptions {
        match workload {
            Workload::Reads => &self.reads,
            Workload::Writes => &self.writes,
        }
    }
}

/// A connection, and the server that it leads to.
pub(crate) struct Session {
    pub conn: PgConnection,
    pub server: Primary,
}

/// The connection over which a server is probed.
#[derive(Default)]
struct Probe {
    conn: Option<PgConnection>,
    /// The session on the server whose last commit was not confirmed.
    unconfirmed_pid: Option<i32>,
}

impl Servers {
    pub fn new(settings: PostgresSettings) -> Result<Servers, StoreError> {
        let options = settings.urls.iter().map(|url| Options::new(&settings, url));
        let options = options.collect::<Result<Vec<_>, StoreError>>()?;
        let cluster = Mutex::new(Cluster::new(options.len()));
        let (in_use, _) = watch::channel((!settings.needs_primary).then(Primary::default));
        Ok(Servers { settings, options, cluster, in_use, probe_now: Notify::new() })
    }

    /// Probes all servers once, and chooses one.
    pub async fn find_primary(&self) -> Result<(), StoreError> {
        if !self.settings.needs_primary {
            return Ok(());
        }
        let mut why = Vec::new();
        for index in 0..self.options.len() {
            let answer = self.probe(index, &mut Probe::default()).await;
            match &answer {
                // A retry cannot help.
                Err(Unfit::Failed(error @ StoreError::Unusable(_))) => return Err(error.clone()),
                Err(unfit) => why.push(format!("{}: {unfit}", self.name(index))),
                Ok(_) => {}
            }
            self.cluster.lock().servers[index] = Some(answer);
        }
        self.choose();
        let found = self.in_use.borrow().is_some();
        let none = || StoreError::Unreachable(format!("no server is the primary; {}", why.join("; ")));
        if found { Ok(()) } else { Err(none()) }
    }

    /// Probes a server for as long as the store is open.
    pub async fn monitor(self: Arc<Servers>, index: usize) {
        let (mut probe, mut in_use) = (Probe::default(), self.in_use.subscribe());
        loop {
            let answer = self.probe(index, &mut probe).await;
            self.cluster.lock().servers[index] = Some(answer);
            self.choose();
            let pause = if in_use.borrow_and_update().is_none() { RETRY_INTERVAL } else { PROBE_INTERVAL };
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                () = self.probe_now.notified() => {}
                _ = in_use.changed() => {}
            }
        }
    }

    /// A new connection to the primary. If there is none, this waits for it.
    pub async fn connect(&self, workload: Workload) -> Result<Session, Failure> {
        loop {
            let server = self.primary().await;
            let opened = PgConnection::connect_with(self.options[server.index].of(workload)).await;
            match opened.map_err(|error| no_connection(&error)) {
                Ok(mut conn) => {
                    if self.is_same_start(server, &mut conn).await {
                        return Ok(Session { conn, server });
                    }
                }
                Err(error) if !self.settings.needs_primary || !matches!(error, StoreError::Unreachable(_)) => {
                    return Err(Failure::NotDone(error));
                }
                Err(_) => {}
            }
            // Perhaps it was restarted, or another one is about to take over.
            self.probe_now.notify_waiters();
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    /// Whether the server has not restarted since it was probed. After a crash, it may show commits that its standby
    /// does not have yet.
    async fn is_same_start(&self, server: Primary, conn: &mut PgConnection) -> bool {
        let sql = "SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint";
        !self.settings.needs_primary
            || sqlx::query_scalar::<_, i64>(sql).persistent(false).fetch_one(conn).await.ok() == Some(server.start)
    }

    /// The server in use. Waits until there is one.
    pub async fn primary(&self) -> Primary {
        let mut in_use = self.in_use.subscribe();
        loop {
            let now = *in_use.borrow_and_update();
            if let Some(server) = now {
                return server;
            }
            // This cannot fail: `self` holds the sender.
            let _ = in_use.changed().await;
        }
    }

    /// How to connect to a server for reads.
    pub fn read_options(&self, server: Primary) -> PgConnectOptions {
        self.options[server.index].of(Workload::Reads).clone()
    }

    pub fn is_in_use(&self, server: Primary) -> bool {
        *self.in_use.borrow() == Some(server)
    }

    /// Waits until this server is out of use.
    pub async fn until_out_of_use(&self, server: Primary) {
        let mut in_use = self.in_use.subscribe();
        // This cannot fail: `self` holds the sender.
        let _ = in_use.wait_for(|now| *now != Some(server)).await;
    }

    /// Runs statements for as long as the server may take, and a little longer. Gives up when another server takes
    /// over.
    pub async fn with_timeout<T>(
        &self,
        server: Primary,
        limit: Duration,
        work: impl Future<Output = Result<T, sqlx::Error>>,
    ) -> Result<T, Failure> {
        tokio::select! {
            biased;
            done = work => Ok(done?),
            () = self.until_out_of_use(server) => Err(Failure::Lost("the server is no longer the primary".to_owned())),
            () = tokio::time::sleep(limit + MARGIN) => {
                Err(Failure::Lost("the database did not answer in time".to_owned()))
            }
        }
    }

    /// Finishes a commit. After a warning, the server must confirm an empty commit, which makes this one durable too.
    pub async fn confirm_if_warned<T>(
        &self,
        session: &mut Session,
        committed: Result<(T, Option<String>), Failure>,
    ) -> Result<T, Failure> {
        let (done, warning) = committed?;
        if let Some(warning) = warning {
            tracing::warn!(warning, "the database has warned of a commit, and must confirm it");
            let confirmed =
                self.with_timeout(session.server, self.settings.statement_timeout, confirm(&mut session.conn));
            confirmed.await.map_err(|failure| Failure::Lost(failure.to_string()))?;
        }
        Ok(done)
    }

    /// Reads the state of a server, and checks that it confirms a commit.
    async fn probe(&self, index: usize, probe: &mut Probe) -> Result<Confirmed, Unfit> {
        // It is kept only if the server answers.
        let mut conn = match probe.conn.take() {
            Some(conn) => conn,
            None => self.probe_step(PgConnection::connect_with(self.options[index].of(Workload::Writes))).await?,
        };
        let state = sqlx::query_as(include_str!("sql/server_state.sql")).persistent(false);
        let (start, timeline, is_synchronous, pid) = self.probe_step(state.fetch_one(&mut conn)).await?;
        let Some(timeline) = timeline else {
            probe.conn = Some(conn);
            return Err(Unfit::Standby);
        };
        // A session that waits for a standby does not notice that its client is gone. They must not pile up.
        if let Some(earlier) = probe.unconfirmed_pid.replace(pid) {
            let sql =
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = $1 AND wait_event = 'SyncRep'";
            self.probe_step(sqlx::query(sql).bind(earlier).persistent(false).execute(&mut conn)).await?;
        }
        let confirmed = tokio::time::timeout(self.settings.statement_timeout, confirm(&mut conn)).await;
        let confirmed = confirmed.map_err(|_| Unfit::Unconfirmed)?;
        confirmed.map_err(|error| Unfit::Failed(no_connection(&error)))?;
        *probe = Probe { conn: Some(conn), unconfirmed_pid: None };
        Ok(Confirmed { start, timeline, is_synchronous })
    }

    /// Runs one step of a probe, with a timeout.
    async fn probe_step<T>(&self, answer: impl Future<Output = Result<T, sqlx::Error>>) -> Result<T, Unfit> {
        let answer = tokio::time::timeout(self.settings.acquire_timeout, answer).await;
        let silent = || Unfit::Failed(StoreError::Unreachable("it does not answer".to_owned()));
        answer.map_err(|_| silent())?.map_err(|error| Unfit::Failed(no_connection(&error)))
    }

    /// Host and port of a server.
    fn name(&self, index: usize) -> String {
        let options = self.options[index].of(Workload::Reads);
        format!("{}:{}", options.get_host(), options.get_port())
    }

    /// Chooses the server to use by what is known now, and logs what has changed.
    fn choose(&self) {
        let mut cluster = self.cluster.lock();
        let changed = self.in_use.send_if_modified(|in_use| {
            let next = cluster.choose(*in_use);
            std::mem::replace(in_use, next) != next
        });
        let in_use = *self.in_use.borrow();
        if changed && in_use.is_none() {
            tracing::error!("the database has no primary that confirms commits: requests wait or fail");
        }
        for index in 0..self.options.len() {
            let status = cluster.status(index, in_use);
            if status != cluster.logged[index] {
                self.log_status(index, status.as_ref(), cluster.servers[index].as_ref());
                cluster.logged[index] = status;
            }
        }
    }

    /// Logs the new status of a server.
    fn log_status(&self, index: usize, status: Option<&Status>, answer: Option<&Result<Confirmed, Unfit>>) {
        let server = self.name(index);
        match status {
            Some(Status::Primary) => {
                tracing::info!(server, "this server of the database is the primary");
                if answer.is_some_and(|answer| answer.as_ref().is_ok_and(|server| !server.is_synchronous)) {
                    tracing::warn!(server, "it waits for no standby: a failover can lose acknowledged commands");
                }
            }
            Some(Status::Former) => {
                tracing::error!(server, "this server is a former primary, and is not used: make it a standby");
            }
            Some(Status::Rival) => tracing::error!(server, "this server is not used: another one is the primary too"),
            Some(Status::Unfit(Unfit::Standby)) => tracing::info!(server, "this server of the database is a standby"),
            Some(Status::Unfit(why)) => tracing::warn!(server, %why, "this server of the database cannot be used"),
            None => {}
        }
    }
}

/// An empty commit. If it succeeds, the server has kept all earlier ones, and so has its synchronous standby. Returns
/// the start of the server.
pub(crate) async fn confirm(conn: &mut PgConnection) -> Result<i64, sqlx::Error> {
    // One message, so that a pooler cannot send parts of it to different sessions.
    let empty = sqlx::raw_sql(include_str!("sql/confirm.sql"));
    // `fetch_one` would return before the commit.
    match with_warning(empty.fetch_all(conn)).await? {
        (rows, None) => rows.first().ok_or(sqlx::Error::RowNotFound)?.try_get(0),
        (_, Some(warning)) => Err(sqlx::Error::Protocol(warning)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Planning a statement takes as long as carrying it out, so writers plan each statement only once.
    #[test]
    fn only_writers_keep_their_plans() {
        let settings = PostgresSettings::new("postgres://razz@127.0.0.1/razz");
        let options = Options::new(&settings, &settings.urls[0]).expect("a URL");
        let has = |workload, mode| options.of(workload).get_options().is_some_and(|all| all.contains(mode));
        assert!(has(Workload::Writes, "plan_cache_mode=force_generic_plan"));
        assert!(has(Workload::Reads, "plan_cache_mode=force_custom_plan"));
    }
}
