//! Connections to the server that is the primary, also after a failover.
//!
//! With one server, there is nothing to find. With several, each is asked again and again, and a server is used only
//! while it confirms commits. A former primary cannot do that: its commits wait for a standby that has left it. So a
//! dealer that reaches only the former primary stops, instead of showing what is out of date.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use sqlx::postgres::PgConnectOptions;
use sqlx::{Connection as _, PgConnection, Row as _};
use tokio::sync::{Notify, watch};

use super::PostgresSettings;
use super::connection::{Use, options};
use super::error::{Failure, no_connection};
use super::primary::{Confirmed, Known, Part, Primary, Unfit};
use super::warnings::with_warning;
use crate::store::StoreError;

/// How much longer than the server's own timeout the driver waits. Only a connection that no longer answers takes
/// longer.
const MARGIN: Duration = Duration::from_secs(2);

/// The time between two questions to a server, while there is a primary and while there is none.
const PAUSE: [Duration; 2] = [Duration::from_secs(1), Duration::from_millis(100)];

/// The servers of a database.
pub(super) struct Servers {
    pub settings: PostgresSettings,
    options: Vec<Options>,
    known: Mutex<Known>,
    in_use: watch::Sender<Option<Primary>>,
    /// Somebody could not connect to the server in use.
    doubts: Notify,
}

/// How to connect to a server.
struct Options {
    reads: PgConnectOptions,
    writes: PgConnectOptions,
}

impl Options {
    fn new(settings: &PostgresSettings, url: &str) -> Result<Options, StoreError> {
        Ok(Options { reads: options(settings, url, Use::Reads)?, writes: options(settings, url, Use::Writes)? })
    }

    const fn of(&self, for_use: Use) -> &PgConnectOptions {
        match for_use {
            Use::Reads => &self.reads,
            Use::Writes => &self.writes,
        }
    }
}

/// A connection, and the server that it leads to.
pub(super) struct Session {
    pub open: PgConnection,
    pub server: Primary,
}

/// The connection over which a server is asked.
#[derive(Default)]
struct Probe {
    open: Option<PgConnection>,
    /// The session on the server whose last commit was not confirmed.
    waits: Option<i32>,
}

impl Servers {
    pub fn new(settings: PostgresSettings) -> Result<Servers, StoreError> {
        let options = settings.urls.iter().map(|url| Options::new(&settings, url));
        let options = options.collect::<Result<Vec<_>, StoreError>>()?;
        let known = Mutex::new(Known::of(options.len()));
        let (in_use, _) = watch::channel((!settings.needs_primary).then(Primary::default));
        Ok(Servers { settings, options, known, in_use, doubts: Notify::new() })
    }

    /// Asks all servers once, and chooses one.
    pub async fn find(&self) -> Result<(), StoreError> {
        if !self.settings.needs_primary {
            return Ok(());
        }
        let mut why = Vec::new();
        for place in 0..self.options.len() {
            let answer = self.ask(place, &mut Probe::default()).await;
            match &answer {
                // Nobody but an operator can help.
                Err(Unfit::Failed(error @ StoreError::Unusable(_))) => return Err(error.clone()),
                Err(unfit) => why.push(format!("{}: {unfit}", self.name(place))),
                Ok(_) => {}
            }
            self.known().servers[place] = Some(answer);
        }
        self.choose();
        let found = self.in_use.borrow().is_some();
        let none = || StoreError::Unreachable(format!("no server is the primary; {}", why.join("; ")));
        if found { Ok(()) } else { Err(none()) }
    }

    /// Follows a server for as long as the store is open.
    pub async fn follow(self: Arc<Servers>, place: usize) {
        let (mut probe, mut in_use) = (Probe::default(), self.in_use.subscribe());
        loop {
            let answer = self.ask(place, &mut probe).await;
            self.known().servers[place] = Some(answer);
            self.choose();
            let pause = PAUSE[usize::from(in_use.borrow_and_update().is_none())];
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                () = self.doubts.notified() => {}
                _ = in_use.changed() => {}
            }
        }
    }

    /// A new connection to the primary. If there is none, this waits for it.
    pub async fn connect(&self, for_use: Use) -> Result<Session, Failure> {
        loop {
            let server = self.primary().await;
            let opened = PgConnection::connect_with(self.options[server.place].of(for_use)).await;
            match opened.map_err(|error| no_connection(&error)) {
                Ok(mut open) => {
                    if self.is_still(server, &mut open).await {
                        return Ok(Session { open, server });
                    }
                }
                Err(error) if !self.settings.needs_primary || !matches!(error, StoreError::Unreachable(_)) => {
                    return Err(Failure::NotDone(error));
                }
                Err(_) => {}
            }
            // Perhaps it was restarted, or another one is about to take over.
            self.doubts.notify_waiters();
            tokio::time::sleep(PAUSE[1]).await;
        }
    }

    /// Whether this is the server that was asked, and not another start of it. What a server shows after a crash is
    /// perhaps not on its standby yet.
    async fn is_still(&self, server: Primary, open: &mut PgConnection) -> bool {
        let sql = "SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint";
        !self.settings.needs_primary
            || sqlx::query_scalar::<_, i64>(sql).persistent(false).fetch_one(open).await.ok() == Some(server.start)
    }

    /// The server in use. Waits until there is one.
    pub async fn primary(&self) -> Primary {
        let mut in_use = self.in_use.subscribe();
        loop {
            let now = *in_use.borrow_and_update();
            if let Some(server) = now {
                return server;
            }
            // The other end is in this struct.
            let _ = in_use.changed().await;
        }
    }

    /// How to connect to a server for reads.
    pub fn reads_of(&self, server: Primary) -> PgConnectOptions {
        self.options[server.place].of(Use::Reads).clone()
    }

    pub fn is_in_use(&self, server: Primary) -> bool {
        *self.in_use.borrow() == Some(server)
    }

    /// Ends when this server is no longer in use.
    pub async fn is_left(&self, server: Primary) {
        let mut in_use = self.in_use.subscribe();
        // The other end is in this struct.
        let _ = in_use.wait_for(|now| *now != Some(server)).await;
    }

    /// Runs statements for as long as the server may take, and a little longer. Gives up when another server takes
    /// over.
    pub async fn in_time<T>(
        &self,
        server: Primary,
        limit: Duration,
        work: impl Future<Output = Result<T, sqlx::Error>>,
    ) -> Result<T, Failure> {
        tokio::select! {
            biased;
            done = work => Ok(done?),
            () = self.is_left(server) => Err(Failure::Lost("the server is no longer the primary".to_owned())),
            () = tokio::time::sleep(limit + MARGIN) => {
                Err(Failure::Lost("the database did not answer in time".to_owned()))
            }
        }
    }

    /// Runs a commit. If the server warns of something, it must confirm another commit: then it has kept this one too.
    pub async fn confirmed<T>(
        &self,
        session: &mut Session,
        (done, warning): (T, Option<String>),
    ) -> Result<T, Failure> {
        if let Some(warning) = warning {
            tracing::warn!(warning, "the database has warned of a commit, and must confirm it");
            let confirmed = self.in_time(session.server, self.settings.statement_timeout, confirm(&mut session.open));
            confirmed.await.map_err(|failure| Failure::Lost(failure.to_string()))?;
        }
        Ok(done)
    }

    /// Asks a server what it is, and lets it confirm a commit.
    async fn ask(&self, place: usize, probe: &mut Probe) -> Result<Confirmed, Unfit> {
        // It is kept only if the server answers.
        let mut open = match probe.open.take() {
            Some(open) => open,
            None => self.soon(PgConnection::connect_with(self.options[place].of(Use::Writes))).await?,
        };
        let state = sqlx::query_as(include_str!("sql/server_state.sql")).persistent(false);
        let (start, timeline, is_synchronous, session) = self.soon(state.fetch_one(&mut open)).await?;
        let Some(timeline) = timeline else {
            probe.open = Some(open);
            return Err(Unfit::Standby);
        };
        // A session that waits for a standby does not notice that its client is gone. They must not pile up.
        if let Some(waits) = probe.waits.replace(session) {
            let sql =
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = $1 AND wait_event = 'SyncRep'";
            self.soon(sqlx::query(sql).bind(waits).persistent(false).execute(&mut open)).await?;
        }
        let confirmed = tokio::time::timeout(self.settings.statement_timeout, confirm(&mut open)).await;
        let confirmed = confirmed.map_err(|_| Unfit::Unconfirmed)?;
        confirmed.map_err(|error| Unfit::Failed(no_connection(&error)))?;
        *probe = Probe { open: Some(open), waits: None };
        Ok(Confirmed { start, timeline, is_synchronous })
    }

    async fn soon<T>(&self, answer: impl Future<Output = Result<T, sqlx::Error>>) -> Result<T, Unfit> {
        let answer = tokio::time::timeout(self.settings.acquire_timeout, answer).await;
        let silent = || Unfit::Failed(StoreError::Unreachable("it does not answer".to_owned()));
        answer.map_err(|_| silent())?.map_err(|error| Unfit::Failed(no_connection(&error)))
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Host and port of a server.
    fn name(&self, place: usize) -> String {
        let options = self.options[place].of(Use::Reads);
        format!("{}:{}", options.get_host(), options.get_port())
    }

    /// Chooses the server to use by what is known now, and logs what has changed.
    fn choose(&self) {
        let mut known = self.known();
        let changed = self.in_use.send_if_modified(|in_use| {
            let next = known.choose(*in_use);
            std::mem::replace(in_use, next) != next
        });
        let in_use = *self.in_use.borrow();
        if changed && in_use.is_none() {
            tracing::error!("the database has no primary that confirms commits: requests wait or fail");
        }
        for place in 0..self.options.len() {
            let part = known.part(place, in_use);
            if part != known.told[place] {
                self.tell(place, part.as_ref(), known.servers[place].as_ref());
                known.told[place] = part;
            }
        }
    }

    /// Logs what part a server plays from now on.
    fn tell(&self, place: usize, part: Option<&Part>, answer: Option<&Result<Confirmed, Unfit>>) {
        let server = self.name(place);
        match part {
            Some(Part::Primary) => {
                tracing::info!(server, "this server of the database is the primary");
                if answer.is_some_and(|answer| answer.as_ref().is_ok_and(|server| !server.is_synchronous)) {
                    tracing::warn!(server, "it waits for no standby: a failover can lose acknowledged commands");
                }
            }
            Some(Part::Former) => {
                tracing::error!(server, "this server is a former primary, and is not used: make it a standby");
            }
            Some(Part::Rival) => tracing::error!(server, "this server is not used: another one is the primary too"),
            Some(Part::Unfit(Unfit::Standby)) => tracing::info!(server, "this server of the database is a standby"),
            Some(Part::Unfit(why)) => tracing::warn!(server, %why, "this server of the database cannot be used"),
            None => {}
        }
    }
}

/// An empty commit. If it succeeds, the server has kept all earlier ones, and so has its synchronous standby. Returns
/// the start of the server.
pub(super) async fn confirm(open: &mut PgConnection) -> Result<i64, sqlx::Error> {
    // One message, so that a pooler cannot send parts of it to different sessions.
    let empty = sqlx::raw_sql(include_str!("sql/confirm.sql"));
    // `fetch_one` would return before the commit.
    match with_warning(empty.fetch_all(open)).await? {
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
        let has = |for_use, mode| options.of(for_use).get_options().is_some_and(|all| all.contains(mode));
        assert!(has(Use::Writes, "plan_cache_mode=force_generic_plan"));
        assert!(has(Use::Reads, "plan_cache_mode=force_custom_plan"));
    }
}
