//! Postgres databases for the tests. Each test gets a copy of a template database that the role `owner` has migrated.
//! Dealers connect as the role `dealer`, which has only the privileges of `razz_dealer` and `razz_cashier`.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore, migrate};
use razz_dealer::internal::world::World;
use sqlx::{AssertSqlSafe, Connection, Executor, PgConnection, SqliteConnection};
use tokio::sync::OnceCell;

use crate::command::OutputWithTimeout;
use crate::wait::TIMEOUT;

/// The environment variable with the URL of the server's superuser. `tests/run` sets it.
const SERVER_URL_VAR: &str = "RAZZ_TEST_POSTGRES_URL";

/// How long a dealer waits for a database connection, except in the tests of that timeout.
pub const ACQUIRE_TIMEOUT: Duration = Duration::from_secs(30);

static TEMPLATE: OnceCell<String> = OnceCell::const_new();

/// A Postgres database for one test. Dropping this value deletes the database.
pub struct Database {
    server: String,
    name: String,
}

fn server_url() -> String {
    std::env::var(SERVER_URL_VAR)
        .unwrap_or_else(|_| panic!("{SERVER_URL_VAR} is not set: this test needs Postgres, which tests/run starts"))
}

/// Builds the URL with which `role` connects to `database` on `server`. A `role` of `None` means the superuser.
pub fn url(server: &str, role: Option<&str>, database: &str) -> String {
    let (scheme, rest) = server.split_once("://").expect("a URL");
    let (authority, path) = rest.split_once('/').expect("a URL with a database");
    let (user, host) = authority.rsplit_once('@').expect("a URL with a role");
    let query = path.split_once('?').map_or_default(|(_, query)| format!("?{query}"));
    // The test roles have the same password as the superuser, if the superuser has one.
    let role = role.map_or_else(
        || user.to_owned(),
        |role| user.split_once(':').map_or(role.to_owned(), |(_, password)| format!("{role}:{password}")),
    );
    format!("{scheme}://{role}@{host}/{database}{query}")
}

/// Executes SQL statements in the Postgres database at `url`.
pub async fn run(url: &str, sql: &str) {
    let mut conn = PgConnection::connect(url).await.expect("the server");
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut conn).await.unwrap_or_else(|error| panic!("{sql:.999}: {error}"));
    conn.close().await.expect("closed");
}

fn random_database_name() -> String {
    let random: [u8; 8] = World::system().random().expect("randomness");
    format!("razz_test_{:016x}", u64::from_be_bytes(random))
}

/// Creates the test roles and a template database that `owner` has migrated. Returns the template's name.
async fn create_template(server: &str) -> String {
    let password = server.split_once("://").and_then(|(_, rest)| rest.split_once('@')).map(|(user, _)| user);
    let password = password.and_then(|user| user.split_once(':')).map(|(_, password)| password);
    let password = password.map_or_default(|password| format!("PASSWORD '{password}'"));
    for role in ["owner", "dealer", "clerk"] {
        run(
            server,
            &format!(
                "DO $$ BEGIN CREATE ROLE {role} LOGIN CREATEROLE {password}; \
                 EXCEPTION WHEN duplicate_object OR unique_violation THEN NULL; END $$"
            ),
        )
        .await;
    }
    run(server, "ALTER ROLE dealer NOCREATEROLE; ALTER ROLE clerk NOCREATEROLE").await;
    let name = format!("{}_template", random_database_name());
    run(server, &format!("CREATE DATABASE {name} OWNER owner")).await;
    run(&url(server, None, &name), "ALTER SCHEMA public OWNER TO owner").await;
    migrate(&PostgresSettings::new(&url(server, Some("owner"), &name))).await.expect("migrated");
    run(server, "GRANT razz_dealer, razz_cashier TO dealer; GRANT razz_dealer TO clerk").await;
    name
}

impl Database {
    /// Creates a migrated database on the shared test server.
    pub async fn create() -> Database {
        let server = server_url();
        let template = TEMPLATE.get_or_init(async || create_template(&server).await).await;
        let name = random_database_name();
        run(&server, &format!("CREATE DATABASE {name} TEMPLATE {template} OWNER owner")).await;
        Database { server, name }
    }

    /// Points this handle at `cluster`, after that server has taken over the database.
    pub fn move_to(&mut self, cluster: &Cluster) {
        self.server.clone_from(&cluster.url);
    }

    /// Creates a copy of this database. The original must have no open connections.
    pub async fn copy(&self) -> Database {
        let name = random_database_name();
        run(&self.server, &format!("CREATE DATABASE {name} TEMPLATE {} OWNER owner", self.name)).await;
        Database { server: self.server.clone(), name }
    }

    /// Returns the superuser's URL for the shared test server.
    pub fn server_url() -> String {
        server_url()
    }

    /// The name of the database.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the URL with which dealers connect.
    pub fn dealer_url(&self) -> String {
        url(&self.server, Some("dealer"), &self.name)
    }

    /// Returns the URL for the role `clerk`, which cannot deposit or withdraw chips.
    pub fn clerk_url(&self) -> String {
        url(&self.server, Some("clerk"), &self.name)
    }

    /// Returns the URL with which the schema's owner connects.
    pub fn owner_url(&self) -> String {
        url(&self.server, Some("owner"), &self.name)
    }

    /// Opens a store on this database.
    pub async fn store(&self) -> Arc<PostgresStore> {
        Arc::new(self.connect().await)
    }

    /// Opens a store like [`Database::store`], but does not wrap it in an `Arc`.
    pub async fn connect(&self) -> PostgresStore {
        PostgresStore::open(self.settings()).await.expect("a store")
    }

    /// Returns the default store settings with a longer connection timeout, because a busy machine can need more than
    /// the default two seconds.
    pub fn settings(&self) -> PostgresSettings {
        PostgresSettings { acquire_timeout: ACQUIRE_TIMEOUT, ..PostgresSettings::new(&self.dealer_url()) }
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        let sql = format!("DROP DATABASE IF EXISTS {} WITH (FORCE)", self.name);
        let server = self.server.clone();
        // Use another thread, because the runtime of the test may be shutting down.
        let dropped = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
            runtime.block_on(run(&server, &sql));
        });
        assert!(dropped.join().is_ok() || std::thread::panicking(), "the test's database was not dropped");
    }
}

/// A local Postgres server for one test, which the test may crash. The server and its files are removed however the
/// test ends.
pub struct Cluster {
    folder: PathBuf,
    url: String,
    cleanup: Child,
}

impl Cluster {
    /// Starts a new Postgres server.
    pub fn start() -> Cluster {
        Cluster::new("start", &[])
    }

    /// Starts a server with the Postgres version in `RAZZ_TEST_NEWER_POSTGRES`, or the usual version if that is unset.
    pub fn start_newer() -> Cluster {
        Cluster::new("newer", &[])
    }

    /// Returns the directory that contains this server's Postgres binaries.
    pub fn bin_dir(&self) -> String {
        run_script("programs", &[&self.folder])
    }

    /// Starts a synchronous standby of this server. Later commits wait for the standby.
    pub fn start_standby(&self) -> Cluster {
        Cluster::new("standby", &[&self.folder])
    }

    /// Takes a base backup and starts archiving the write-ahead log. This restarts the server.
    pub fn start_archiving(&self) {
        run_script("archive", &[&self.folder]);
    }

    /// Starts a new server from this server's backup, recovered to the point in time `time`.
    pub fn restore(&self, time: &str) -> Cluster {
        Cluster::new("restore", &[&self.folder, Path::new(time)])
    }

    fn new(verb: &str, more: &[&Path]) -> Cluster {
        // Panic unless `tests/run` has set up the environment. Otherwise a test that lacks its `#[ignore]` would pass
        // `cargo test` wherever Postgres is installed.
        server_url();
        let folder = tempfile::Builder::new().prefix("razz-cluster-").tempdir().expect("a folder").keep();
        let cleanup = script_command("keep", &[&folder]).stdin(Stdio::piped()).spawn().expect("the keeper starts");
        let mut cluster = Cluster { folder, url: String::new(), cleanup };
        cluster.url = run_script(verb, &[&[&*cluster.folder], more].concat());
        cluster
    }

    /// Creates a database on this server, migrated by the role `owner`.
    pub async fn create_database(&self) -> Database {
        Database { server: self.url.clone(), name: create_template(&self.url).await }
    }

    /// The superuser's URL for this server.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The directory that holds this server's files.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Stops the server abruptly, as a power cut would.
    pub fn crash(&self) {
        run_script("crash", &[&self.folder]);
    }

    /// Promotes this standby to primary.
    pub fn promote(&self) {
        run_script("promote", &[&self.folder]);
    }

    /// Restarts the server at the same address after a crash, and returns its URL.
    pub fn restart(&self) -> String {
        run_script("start", &[&self.folder])
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        drop(self.cleanup.stdin.take());
        // Ignore the cleanup script's exit code, because the folder is checked below.
        crate::command::wait(&mut self.cleanup, TIMEOUT);
        let is_gone = !self.folder.exists();
        assert!(is_gone || std::thread::panicking(), "{} was not removed", self.folder.display());
    }
}

fn script_command(verb: &str, folders: &[&Path]) -> Command {
    let mut command = Command::new(crate::root().join("tests/postgres"));
    command.arg(verb).args(folders);
    command
}

fn run_script(verb: &str, folders: &[&Path]) -> String {
    let output = script_command(verb, folders).output_with_timeout().expect("tests/postgres starts");
    assert!(output.status.success(), "tests/postgres {verb}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text").trim().to_owned()
}

/// Runs SQL on an SQLite file with its triggers and constraints disabled, as the file's owner could.
pub async fn tamper(path: &Path, changes: &str) {
    let options = sqlx::sqlite::SqliteConnectOptions::new().filename(path).foreign_keys(false);
    let options = options.synchronous(sqlx::sqlite::SqliteSynchronous::Off);
    let mut connection = SqliteConnection::connect_with(&options).await.expect("the file");
    let triggers: Vec<(String, String)> = sqlx::query_as("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'")
        .fetch_all(&mut connection)
        .await
        .expect("names");
    for (trigger, _) in &triggers {
        connection.execute(AssertSqlSafe(format!("DROP TRIGGER {trigger}"))).await.expect("no guard");
    }
    let changes = format!("PRAGMA ignore_check_constraints = ON; {changes}");
    connection.execute(AssertSqlSafe(changes)).await.expect("the change");
    for (_, trigger) in triggers {
        connection.execute(AssertSqlSafe(trigger)).await.expect("the guard again");
    }
    connection.close().await.expect("closed");
}
