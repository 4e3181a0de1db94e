//! Checks what the heartbeat cannot see on its own connection: whether logins work, where the address leads now, and
//! whether the statements of play succeed. [`super::condition`] says when a trial of those statements is due.
//!
//! This is a separate task, so that a slow login or statement never delays a beat.

use std::sync::Arc;
use std::time::Duration;

use sqlx::Connection as _;
use tokio::time::{sleep, timeout};

use super::condition::{Condition, Fault, Need, Observation};
use super::options::{ReadMode, Workload};
use super::pool::{Pool, Statement};
use super::primary::Primary;
use super::servers::{Deadline, Servers};
use super::session::Session;
use super::status_queries;
use crate::store::postgres::error::Failure;
use crate::world::Stopwatch;

const INTERVAL: Duration = Duration::from_secs(1);

/// The times between two test logins. An address can move while its old server keeps responding on the open
/// connections.
const FAST_ADDRESS_CHECK: Duration = Duration::from_secs(5);
const SLOW_ADDRESS_CHECK: Duration = Duration::from_secs(30);

/// The time between two warnings while logins fail.
const WARNING_INTERVAL: Duration = Duration::from_secs(30);

/// Builds the reads that play needs, for keys that match no row.
pub(crate) type TrialReads = fn() -> Result<Vec<Statement>, sqlx::Error>;

/// The outcome of a test login.
enum Login {
    Opened(Session),
    Failed(Failure),
    NotTried,
}

/// Runs the test logins and the trials, for as long as the store is open.
pub(crate) async fn run_trials(pool: Arc<Pool>, reads: TrialReads) {
    let servers = &pool.servers;
    let mut since_login = Stopwatch::start();
    let mut since_warning = None;

    loop {
        sleep(INTERVAL).await;
        let server = servers.wait_for_primary().await;
        // While beats fail, the dealer is not ready anyway, and a trial would only prolong that.
        let condition = if servers.beats_succeed() { servers.condition(server.index) } else { Condition::Working };

        let is_login_due = since_login.elapsed() >= time_between_logins(servers, server);
        let login = test_login(servers, server, &condition, is_login_due).await;
        if !matches!(login, Login::NotTried) {
            since_login = Stopwatch::start();
        }
        log_connect_error(servers, &mut since_warning);

        run_trial(&pool, server, &condition, login, reads).await;
    }
}

fn time_between_logins(servers: &Servers, server: Primary) -> Duration {
    // If a primary is required, each beat commits, which a synchronous server cannot do after a failover.
    let can_miss_failover =
        !servers.settings.needs_primary && servers.link.confirmations.is_synchronous(server.identity.start);

    if servers.readers.is_shrunk() {
        INTERVAL
    } else if can_miss_failover || servers.connect_error().is_some() {
        FAST_ADDRESS_CHECK
    } else {
        SLOW_ADDRESS_CHECK
    }
}

/// Opens a connection if one is due, or if the trial should have a new one. Only a new session has the role's current
/// settings, such as read-only. A mere suspicion of the reads is tried on the pool, where they failed.
async fn test_login(servers: &Servers, server: Primary, condition: &Condition, is_due: bool) -> Login {
    let is_required = is_due || condition.fault().is_some() || condition.need() == Some(Need::Login);
    if !is_required && condition.need() < Some(Need::Writes) {
        return Login::NotTried;
    }

    // The session limit holds for this connection too. A mere suspicion is not worth a working one.
    let has_room = servers.budget(server.index).free_permits() > 0 || (is_required && servers.readers.make_room());
    if !has_room {
        return Login::NotTried;
    }

    let workload = if condition.need() == Some(Need::Login) { Workload::Writes } else { Workload::Reads };
    match servers.connect(workload, Deadline::after(servers.acquire_timeout())).await {
        Ok(session) => Login::Opened(session),
        Err(failure) => Login::Failed(failure),
    }
}

fn log_connect_error(servers: &Servers, since_warning: &mut Option<Stopwatch>) {
    match servers.connect_error() {
        Some(error) if servers.beats_succeed() && since_warning.is_none_or(|it| it.elapsed() >= WARNING_INTERVAL) => {
            tracing::warn!(error, "new database connections fail, so this dealer cannot replace one that it loses");
            *since_warning = Some(Stopwatch::start());
        }
        None if since_warning.take().is_some() => tracing::info!("new database connections work again"),
        _ => {}
    }
}

/// Runs the trial that is due, if any, on the new connection or else on one of the pool's. Closes the new one.
async fn run_trial(pool: &Pool, server: Primary, condition: &Condition, login: Login, reads: TrialReads) {
    let servers = &pool.servers;
    let no_connection = |failure: Failure| Observation::Found(Fault::NoConnection, failure.to_string());

    let observation = match (login, condition.need()) {
        (Login::Opened(session), None) => return close(servers, session).await,
        (_, None) | (Login::NotTried, Some(Need::Login)) => return,
        (Login::Failed(failure), Some(Need::Login)) => no_connection(failure),
        (Login::Opened(mut session), Some(need)) => {
            let (observation, _) = try_statements(servers, &mut session, need, reads).await;
            close(servers, session).await;

            // Sessions that began during the fault may keep it, for example as a setting of their role. It is safe to
            // close them, because logins work.
            let is_repaired = condition.clone().after(observation.clone()).fault().is_none();
            if is_repaired && condition.fault() > Some(Fault::NoConnection) {
                servers.replace_sessions();
            }
            observation
        }
        (Login::Failed(_) | Login::NotTried, Some(need)) => match pool.borrow_connection(true).await {
            Ok(mut borrowed) => {
                let (observation, result) = try_statements(servers, &mut borrowed.reader.session, need, reads).await;
                pool.return_connection(borrowed, result.as_ref().err()).await;
                observation
            }
            Err(failure) if servers.readers.count() == 0 => no_connection(failure),
            // A busy pool says nothing about the database, so the last result stands.
            Err(_) => return,
        },
    };

    // After a change of the server, the result may be another address's.
    if servers.is_in_use(server) {
        servers.observe(server.index, observation);
    }
}

/// Returns what the trial has shown, and the result of its last statement.
async fn try_statements(
    servers: &Servers,
    session: &mut Session,
    need: Need,
    reads: TrialReads,
) -> (Observation, Result<(), Failure>) {
    let found = |fault, failure: Failure| {
        (Observation::Found(fault, failure.clone().into_read_error().to_string()), Err(failure))
    };
    if let Err(failure) = try_reads(servers, session, reads).await {
        return found(Fault::FailedRead, failure);
    }
    if need == Need::Reads {
        return (Observation::Passed(Need::Reads), Ok(()));
    }

    let settings = &servers.settings;
    let write = status_queries::run_trial_write(&mut session.conn, settings);
    match servers.with_timeout(session.server, settings.statement_timeout, write).await {
        Ok(None) => (Observation::Passed(Need::Writes), Ok(())),
        Ok(Some(right)) => {
            let cause = format!("this dealer's role lacks the right {right}: run `razz-dealer migrate` to restore it");
            (Observation::Found(Fault::FailedWrite, cause), Ok(()))
        }
        Err(Failure::Locked) => (Observation::Passed(Need::Reads), Err(Failure::Locked)),
        Err(failure) => found(Fault::FailedWrite, failure),
    }
}

/// Runs each read by itself, so that a lock on one table hides no fault of another. A lock or a damaged row is no
/// fault, because all dealers meet it alike, and other calls still work.
async fn try_reads(servers: &Servers, session: &mut Session, reads: TrialReads) -> Result<(), Failure> {
    for read in reads()? {
        let Err(failure) = super::pool::run_read(servers, session, read, ReadMode::UnlessLocked, false).await else {
            continue;
        };
        if failure.may_be_outage() || !servers.keeps(session, Some(&failure)).await {
            return Err(failure);
        }
    }
    Ok(())
}

async fn close(servers: &Servers, session: Session) {
    _ = timeout(servers.acquire_timeout(), session.conn.close()).await;
}
