//! Kills a command at one of its writes, so that a test can try each of them in turn.

use std::process::{Command, Stdio};

use sqlx::{Connection, Executor, PgConnection};

use crate::command::{Process, RunOutput};
use crate::database::{self, Database};
use crate::test_dealer::TestDb;
use crate::wait::{TIMEOUT, eventually};

/// The system calls that sync a file. SQLite commits on one thread, and syncs each commit.
pub const SYNCS: &str = "fsync,fdatasync";
/// The system calls that rename a file, as a pattern for strace.
pub const RENAMES: &str = "/^rename";

/// Makes the transaction that is the `NTH` to write wait for the advisory lock 1.
const BLOCK_WRITE: &str = "
    CREATE SEQUENCE writes;
    CREATE FUNCTION block_write() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
        IF current_setting('test.counted', true) IS DISTINCT FROM 'yes' THEN
            PERFORM set_config('test.counted', 'yes', true), set_config('lock_timeout', '0', true);
            IF nextval('public.writes') = NTH THEN PERFORM pg_advisory_xact_lock(1); END IF;
        END IF;
        RETURN NULL;
    END $$;
    DO $$ DECLARE name text; BEGIN
        FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = 'public' LOOP
            EXECUTE format('CREATE TRIGGER block_write BEFORE INSERT OR UPDATE OR DELETE ON %I '
                           'EXECUTE FUNCTION block_write()', name);
        END LOOP;
    END $$;
    SELECT pg_advisory_lock(1)";

/// A session that keeps one write to a Postgres database from beginning.
pub struct WriteBlocker(PgConnection);

impl WriteBlocker {
    pub async fn install(database: &Database, nth: u32) -> WriteBlocker {
        let url = database::url(&Database::server_url(), None, database.name());
        let mut session = PgConnection::connect(&url).await.expect("the server");
        session.execute(sqlx::AssertSqlSafe(BLOCK_WRITE.replace("NTH", &nth.to_string()))).await.expect("triggers");
        WriteBlocker(session)
    }

    /// Waits until `process` is blocked or has ended. Returns the ID of the blocked server process.
    pub async fn wait_for(&mut self, process: &mut Process) -> Option<i32> {
        let sql = "SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'advisory'";
        eventually("a blocked write", async || {
            let blocked = sqlx::query_scalar(sql).fetch_optional(&mut self.0).await.expect("the sessions");
            (blocked.is_some() || !process.is_running()).then_some(blocked)
        })
        .await
    }

    pub async fn unblock(&mut self) {
        self.0.execute("SELECT pg_advisory_unlock(1)").await.expect("unlocked");
    }

    async fn remove(mut self, blocked: Option<i32>) {
        sqlx::query("SELECT pg_terminate_backend($1)").bind(blocked).execute(&mut self.0).await.expect("ended");
        self.0.execute("DROP FUNCTION block_write CASCADE; DROP SEQUENCE writes").await.expect("no triggers");
        self.0.close().await.expect("closed");
    }
}

/// Runs `command`, and kills it at its `nth` write, if it has that many.
pub async fn run_until_write(db: &TestDb, command: Command, nth: u32) -> RunOutput {
    let TestDb::Postgres(fleet) = db else { return Process::spawn(kill_at_call(&command, SYNCS, nth)).finish(TIMEOUT) };
    let mut blocker = WriteBlocker::install(&fleet.database, nth).await;
    let mut process = Process::spawn(command);

    let waiting_session = blocker.wait_for(&mut process).await;
    if waiting_session.is_some() {
        process.signal("KILL");
    }
    let ended = process.finish(TIMEOUT);
    blocker.remove(waiting_session).await;
    ended
}

/// Wraps `command` so that it is killed when one of its threads makes one of these system calls for the `nth` time.
pub fn kill_at_call(command: &Command, calls: &str, nth: u32) -> Command {
    // `--seccomp-bpf` would be faster, but strace then delivers no signal.
    let inject = format!("inject={calls}:signal=KILL:when={nth}");
    with_strace(command, &["-o", "/dev/null", "-e", &format!("trace={calls}"), "-e", &inject])
}

/// Wraps `command` so that strace follows all of its threads.
pub fn with_strace(command: &Command, options: &[&str]) -> Command {
    let mut strace = Command::new("strace");
    strace.arg("-f").args(options).arg(command.get_program()).args(command.get_args());
    strace.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());

    if let Some(folder) = command.get_current_dir() {
        strace.current_dir(folder);
    }
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => strace.env(name, value),
            None => strace.env_remove(name),
        };
    }
    strace
}
