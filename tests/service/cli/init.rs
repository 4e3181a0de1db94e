//! `razz-dealer init` never loses or replaces a key, and never signs an existing history.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

use razz_dealer::internal::client::Address;
use razz_dealer::internal::client::Client;
use support::command::{Process, RunOutput, ServeProcess, command, run};
use support::database::{self, Database};
use support::errors::reason;
use support::relay::{Relay, host_and_port};
use support::requests::deposit;
use support::six_max::{NO_DELAY, SixMaxTable, send_ok, set_up_table};
use support::test_dealer::TestDb;
use support::wait::{TIMEOUT, eventually};

support::on_both_stores!(
    second_init_changes_nothing,
    init_rejects_database_in_use,
    concurrent_inits_agree_on_one_set_of_keys
);

/// The files that `init` writes, in the order in which it creates them.
const FILES: [&str; 7] =
    ["deck.key", "tlog.key", "token-key.pem", "token-keys.json", "tlog.key.pub", "platform.token", "razz.toml"];
const DIR: &str = "ann's room";

/// A temporary working directory in which to run `init DIR`, and the options to pass to it.
struct InitDir {
    folder: tempfile::TempDir,
    options: Vec<String>,
}

impl InitDir {
    fn new(options: &[&str]) -> InitDir {
        let options = options.iter().map(ToString::to_string).collect();
        InitDir { folder: tempfile::tempdir().expect("a folder"), options }
    }

    fn for_database(db: &TestDb) -> InitDir {
        let dealer = db.dealer_url();
        let owner = db.url();
        if dealer.starts_with("sqlite") {
            InitDir::new(&["--database", &dealer])
        } else {
            InitDir::new(&["--database", &dealer, "--owner-database", &owner])
        }
    }

    fn path(&self, file: &str) -> PathBuf {
        self.folder.path().join(DIR).join(file)
    }

    fn command(&self, more: &[&str]) -> Command {
        let mut init = command(&["init", DIR, "--listen=127.0.0.1:0", "--log-json", "--database-wait-ms=30000"]);
        init.args(&self.options).args(more).current_dir(self.folder.path()).env_clear();
        init.env("RAZZ_CONFIG", self.path("razz.toml"));
        init
    }

    /// Runs `init`, checks its exit code and that its output contains `words`, and returns the output.
    #[track_caller]
    fn init(&self, more: &[&str], expected: i32, words: &str) -> String {
        let RunOutput { code, out, err } = Process::spawn(self.command(more)).finish(TIMEOUT);
        let text = out + &err;
        assert!(code == Some(expected) && text.contains(words), "{more:?}: {code:?}, expected {words:?}: {text}");
        text
    }

    fn files(&self) -> BTreeMap<&'static str, String> {
        FILES.into_iter().filter_map(|file| Some((file, fs::read_to_string(self.path(file)).ok()?))).collect()
    }

    /// Starts a dealer with the generated configuration, from a different working directory.
    fn serve(&self) -> ServeProcess {
        ServeProcess::spawn(command(&["serve", "--config", &self.path("razz.toml").display().to_string()]))
    }

    /// Builds a `serve` command that runs in the folder, with only these options.
    fn serve_command(&self, options: &str) -> Command {
        let mut serve = command(&["serve", "--listen=127.0.0.1:0", "--log-json"]);
        serve.args(options.split_whitespace()).current_dir(self.path(""));
        serve
    }

    /// Checks that the dealer requires and accepts the generated token, and that the published key verifies its log.
    async fn assert_dealer_works(&self) {
        let serve = self.serve();
        let refused = serve.client().await.wallets.deposit(deposit(1, 5)).await.expect_err("no token");
        assert_eq!(reason(&refused), "NOT_AUTHENTICATED");

        let address = Address::from(serve.addr()).with_token(Some(self.path("platform.token")));
        Client::connect(address).await.expect("a client").wallets.deposit(deposit(1, 5)).await.expect("booked");

        let mut check = command(&["tlog", "checkpoint", "--token-file=platform.token", "--verifier-key=tlog.key.pub"]);
        check.arg(format!("--connect={}", serve.addr())).current_dir(self.path(""));
        let ended = Process::spawn(check).finish(TIMEOUT);
        assert_eq!((ended.code, serve.terminate()), (Some(0), Some(0)), "{}", ended.err);
    }

    async fn assert_rerun_keeps_keys(&self) {
        let before = self.files();
        self.init(&[], 0, "razz-dealer serve --config '/");
        let after = self.files();
        assert!(after.len() == FILES.len() && before.iter().all(|(file, text)| after[file] == *text));
        self.assert_dealer_works().await;
    }
}

async fn drop_schema(owner: &str) {
    if owner.starts_with("postgres") {
        database::run(
            owner,
            "DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC",
        )
        .await;
    }
}

async fn second_init_changes_nothing(db: &TestDb) {
    drop_schema(&db.url()).await;
    let mut dir = InitDir::for_database(db);
    let options = ["--tlog-name=poker.example/1", "--token-issuer=us", "--token-audience=room"];

    let output = dir.init(&options, 0, "above all deck.key and tlog.key");

    let files = dir.files();
    assert!(output.contains("It expires at 20") && !output.contains("warning"), "{output}");
    assert!(files["tlog.key.pub"].starts_with("poker.example/1+") && !files["razz.toml"].contains("owner"));
    // Secret files are private, and none of their long words, which may be keys, is printed.
    for file in ["deck.key", "tlog.key", "token-key.pem", "platform.token", "razz.toml"] {
        assert_eq!(dir.path(file).metadata().expect(file).permissions().mode() & 0o777, 0o600, "{file}");
        assert!(files[file].split_whitespace().all(|word| word.len() < 40 || !output.contains(word)), "{file}");
    }

    // A second run neither replaces a key that was moved away, nor signs a log that has lost its checkpoint.
    fs::remove_file(dir.path("token-key.pem")).expect("moved to another machine");
    dir.assert_dealer_works().await;
    let files = dir.files();
    db.tamper("UPDATE tlog_head SET checkpoint = NULL").await;
    assert!(!dir.init(&options, 0, "Nothing was changed").contains("warning"));
    dir.init(&["--http-json"], 0, "--http-json differs from razz.toml");

    let databases = std::mem::take(&mut dir.options);
    dir.init(&["--database=other.db"], 2, "use another folder");
    assert_eq!(dir.files(), files);

    // Lost files are not created again.
    dir.options = databases;
    fs::remove_file(dir.path("deck.key")).expect("lost");
    dir.init(&[], 2, "is missing: restore it from a backup");
    fs::remove_file(dir.path("razz.toml")).expect("lost");
    dir.init(&[], 2, "already in use");
    assert_eq!(db.store().await.parts().log.read_log_state().await.expect("its state").checkpoint, None);
}

async fn init_rejects_database_in_use(db: &TestDb) {
    let [first, second] = [db; 2].map(InitDir::for_database);
    first.init(&[], 0, "is ready");

    // A second folder cannot take the database over.
    let serve = first.serve();
    second.init(&[], 2, "copy the first dealer's folder");
    assert_eq!(serve.terminate(), Some(0));
    first.assert_dealer_works().await;

    // Nor does the first folder get a new deck key after losing its own.
    for file in ["razz.toml", "deck.key"] {
        fs::remove_file(first.path(file)).expect("lost");
    }
    first.init(&[], 2, "deck.key does not exist");

    // Erasing the signed log does not make the database look unused.
    db.tamper("DELETE FROM tlog_leaves; UPDATE tlog_head SET size = 0, checkpoint = NULL").await;
    second.init(&[], 2, "already in use");
    assert!(second.files().is_empty() && !first.path("deck.key").exists());
}

async fn concurrent_inits_agree_on_one_set_of_keys(db: &TestDb) {
    drop_schema(&db.url()).await;
    let dirs = [db; 2].map(InitDir::for_database);

    // Two processes run in each of the two folders.
    let runs = [0, 1, 0, 1].map(|index| Process::spawn(dirs[index].command(&[])));
    let ended = runs.map(|running| running.finish(TIMEOUT)).map(|ended| (ended.code, ended.err));

    let first_success = ended.iter().position(|(code, _)| *code == Some(0)).unwrap_or_else(|| panic!("{ended:?}"));
    let winner = first_success % dirs.len();
    dirs[1 - winner].init(&[], 2, "already in use");
    dirs[winner].assert_rerun_keeps_keys().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn init_can_resume_after_writing_any_file() {
    for file in FILES.into_iter().chain(["", "razz.db", "razz.db-wal", "razz.db.created"]) {
        let dir = InitDir::new(&[]);
        let mut running = Process::spawn(dir.command(&[]));
        // The kill may arrive slightly after the file appears, which must not affect the result.
        while !dir.path(file).exists() && running.is_running() {
            std::thread::yield_now();
        }
        drop(running);

        dir.assert_rerun_keeps_keys().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn init_can_resume_after_any_sql_statement() {
    for statement in ["to_regclass", "CREATE TABLE tlog_head", "IMMUTABLE RETURN 2", "razz-dealer/"] {
        let database = Database::create().await;
        drop_schema(&database.owner_url()).await;
        let relay = Relay::start(host_and_port(&database.owner_url())).await;
        let [dealer, owner] = [database.dealer_url(), database.owner_url()].map(|url| relay.proxied_url(&url));
        let dir = InitDir::new(&["--database", &dealer, "--owner-database", &owner]);

        relay.stop_at(statement.as_bytes());
        let running = Process::spawn(dir.command(&[]));
        eventually(statement, async || relay.has_stopped()).await;
        drop(running);
        relay.cut();
        relay.restore();

        dir.assert_rerun_keeps_keys().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn init_explains_wrong_urls_and_missing_privileges() {
    let database = Database::create().await;
    let dir = InitDir::new(&[]);
    let dealer = database.dealer_url();
    let owner = database.owner_url();
    let init = |url: &str, owner: &str, words| dir.init(&["--database", url, "--owner-database", owner], 2, words);

    database::run(&owner, "DELETE FROM _sqlx_migrations WHERE version > 19").await;
    init(&dealer, &owner, "an earlier release");

    // A wrong database or role leaves no files behind.
    drop_schema(&owner).await;
    let elsewhere = dealer.replace(database.name(), "nothing");
    init(&elsewhere, &elsewhere, "\"nothing\" does not exist");
    init(&dealer, &elsewhere, "the same Postgres database");
    init(&dealer, &owner.replace("//owner", "//nobody"), "\"nobody\"");
    assert!(dir.files().is_empty());

    // Each missing privilege is named.
    init(&dealer, &dealer, "--owner-database");
    dir.init(&["--database", &database.clerk_url(), "--owner-database", &owner], 0, "GRANT razz_cashier");

    fs::remove_file(dir.path("razz.toml")).expect("removed");
    database::run(&owner, "REVOKE ALL ON tlog_head FROM razz_dealer").await;
    init(&dealer, &owner, "member of razz_dealer");

    // The owner's role works too, with advice. A relative path in its URL is made absolute.
    fs::write(dir.folder.path().join("pass words"), "").expect("written");
    let url = format!("{owner}{}passfile=pass%20words", if owner.contains('?') { '&' } else { '?' });
    dir.init(&["--database", &url], 0, "A separate role can only add records");
    assert!(dir.files()["razz.toml"].contains("/pass%20words"));
}

#[test]
fn init_rejects_invalid_options() {
    let dir = InitDir::new(&[]);
    let [key, key_set] = ["own.pem", "own.json"].map(|file| dir.folder.path().join(file).display().to_string());
    assert_eq!(run(&["tokens", "new-key", &key, "--jwks", &key_set]).code, Some(0));

    for (option, words) in [
        ("--database=postgres:/ann:hunter2@db/razz", "postgres://ROLE@HOST"),
        ("--owner-database=postgres://ann:hunter2@127.0.0.1/razz", "the same Postgres database"),
        ("--trust-callers", "access control"),
        ("--key-file=deck.key", "DIR/deck.key"),
        ("--config=razz.toml", "remove --config"),
        ("--tlog-name=a b", "--tlog-name"),
        ("--tls-key=missing.pem", "--tls-certificate"),
    ] {
        assert!(!dir.init(&["--token-keys=own.json", option], 2, words).contains("hunter2"));
        assert!(!dir.path("razz.toml").exists() && !dir.path("razz.db").exists(), "{option}");
    }

    // After those failures, valid options still work, and are saved.
    let secret = format!("whsec_{}", "A".repeat(32));
    fs::write(dir.folder.path().join("secret"), secret).expect("written");
    fs::set_permissions(dir.folder.path().join("secret"), fs::Permissions::from_mode(0o600)).expect("private");
    let options = "--token-keys=own.json --database=sqlite:own.db --grpc-web-origin=http://a.test,http://b.test \
                   --webhook-url=books=http://127.0.0.1:1 --webhook-secret-file=books=secret";

    dir.init(&options.split(' ').collect::<Vec<_>>(), 0, "/own.db is ready");

    assert!(dir.files().into_keys().eq(["deck.key", "razz.toml", "tlog.key", "tlog.key.pub"]));
    let printed = run(&["config", "print", "--strict", "--config", &dir.path("razz.toml").display().to_string()]);
    assert!(printed.out.contains(r#"["http://a.test", "http://b.test"]"#), "{}", printed.err);
}

#[tokio::test(flavor = "multi_thread")]
async fn init_checks_restored_folder_against_its_database() {
    let dir = InitDir::new(&[]);
    let other = InitDir::new(&[]);
    fs::create_dir(dir.path("")).expect("created");
    dir.init(&["--database=ann's room/../own.db"], 0, "is ready");
    assert!(!dir.files()["razz.toml"].contains(".."));

    // Deal a hand, so that the database needs this folder's deck key.
    let serve = dir.serve();
    let mut table = SixMaxTable::new(1, 100, NO_DELAY);
    let address = Address::from(serve.addr()).with_token(Some(dir.path("platform.token")));
    let mut client = Client::connect(address).await.expect("a client");
    set_up_table(&mut client, &mut table).await;
    send_ok(&mut client, &table.deal(1)).await;
    serve.kill();

    // Each mistake in restoring the folder gets its own advice.
    other.init(&[], 0, "is ready");
    fs::rename(dir.path("razz.toml"), other.path("razz.toml")).expect("moved");
    other.init(&[], 0, "correct its paths");

    dir.init(&["--database=staging.db"], 2, "never sign two logs");
    fs::copy(other.path("deck.key"), dir.path("deck.key")).expect("copied");
    dir.init(&["--database=own.db"], 2, "restore the right deck.key");
    fs::remove_file(dir.path("token-keys.json")).expect("lost");
    dir.init(&["--database=own.db"], 2, "tokens new-key");
    fs::write(dir.path("razz-dealer.db"), "").expect("written");
    dir.init(&[], 2, "a dealer already uses");
}

#[test]
fn init_finds_its_deck_key_in_a_list_of_key_files() {
    let dir = InitDir::new(&[]);
    let other = InitDir::new(&[]);
    dir.init(&[], 0, "is ready");
    other.init(&[], 0, "is ready");
    let list = format!("deck.key:{}", other.path("deck.key").display());
    fs::write(dir.path("razz.toml"), dir.files()["razz.toml"].replace("deck.key", &list)).expect("written");

    let output = dir.init(&[], 0, "razz.toml");

    assert!(!output.contains("correct its paths"), "{output}");
}

#[test]
fn secret_passed_as_wrong_argument_is_neither_printed_nor_sent() {
    let dir = InitDir::new(&[]);
    dir.init(&[], 0, "is ready");
    let serve = dir.serve();
    let token = dir.files()["platform.token"].trim().to_owned();
    let [deck_key, log_key] = ["deck.key", "tlog.key"].map(|file| dir.path(file).display().to_string());

    for (value, words) in [(&token, "not the token itself"), (&deck_key, "was not sent"), (&log_key, "was not sent")] {
        let RunOutput { code, err, .. } =
            run(&["tables", "--connect", &serve.addr().to_string(), "--token-file", value]);
        assert!(code == Some(2) && err.contains(words) && !err.contains(&token), "{err}");
    }

    let RunOutput { err, .. } = run(&["init", "postgres://ann:hunter2@127.0.0.1/razz"]);
    assert!(err.contains("--database URL") && !err.contains("hunter2"), "{err}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn init_checks_the_database_before_it_creates_anything() {
    let foreign = "CREATE TABLE customers (name text); GRANT INSERT ON customers TO razz_dealer";
    // Each case has the database's encoding, SQL that prepares it, the exit code and a part of the output.
    for (encoding, tables, code, words) in [
        ("LATIN1", "", 2, "the encoding LATIN1, which cannot store the signed log"),
        ("WIN1252", "", 0, "warning: the database has the encoding WIN1252"),
        ("SQL_ASCII", "", 0, "is ready"),
        ("UTF8", "CREATE TABLE wallets (); CREATE VIEW lobby AS SELECT 1", 2, "needs (\"lobby\", \"wallets\")"),
        (
            "UTF8",
            "CREATE TABLE _sqlx_migrations AS SELECT 3 AS version, sha256('') AS checksum",
            2,
            "another application",
        ),
        ("UTF8", foreign, 0, "warning: the database has tables of another application (\"customers\")"),
    ] {
        let database = Database::create().await;
        let (name, owner) = (database.name(), database.owner_url());
        let create = format!("CREATE DATABASE {name} OWNER owner ENCODING '{encoding}' LOCALE 'C' TEMPLATE template0");
        for sql in [format!("DROP DATABASE {name}"), create] {
            database::run(&Database::server_url(), &sql).await;
        }
        database::run(&owner, tables).await;
        let dir = InitDir::new(&["--database", &database.dealer_url(), "--owner-database", &owner]);

        dir.init(&[], code, words);

        let mut check = format!("ASSERT (to_regclass('hands') IS NULL) = {};", code != 0);
        if code != 0 {
            let migrated = run(&["migrate", "--database", &owner]);
            assert!(migrated.code == Some(2) && migrated.err.contains(words), "{}", migrated.err);
            assert!(dir.files().is_empty());
        } else if tables == foreign {
            check += "ASSERT has_table_privilege('razz_dealer', 'customers', 'INSERT'); \
                      ASSERT NOT has_table_privilege('razz_dealer', 'customers', 'SELECT');";
        }
        database::run(&owner, &format!("DO $$ BEGIN {check} END $$")).await;
    }
}

#[test]
fn serve_refuses_if_the_configuration_file_is_forgotten() {
    const EFFECTS: [&str; 3] = ["another database", "without a token", "a second key"];
    let dir = InitDir::new(&[]);
    dir.init(&[], 0, "is ready");

    for (options, effects) in [
        ("--database ../other.db --key-file deck.key", [false, true, false]),
        ("--database razz.db --token-keys token-keys.json", [false, false, true]),
        ("--database razz.db", [false, true, true]),
        ("--key-file deck.key --token-keys token-keys.json", [true, false, false]),
        ("", [true, true, true]),
    ] {
        let RunOutput { code, err, .. } = Process::spawn(dir.serve_command(options)).finish(TIMEOUT);

        assert_eq!((code, EFFECTS.map(|words| err.contains(words))), (Some(2), effects), "{options}: {err}");
        assert!(err.contains("run `razz-dealer serve --config '/"), "{err}");
    }
    assert!(!dir.path("razz-dealer.db").exists() && !dir.path("razz.db.key").exists());
}

#[test]
fn serve_starts_beside_a_configuration_file_if_it_misses_nothing() {
    let dir = InitDir::new(&[]);
    dir.init(&[], 0, "is ready");
    let plain = InitDir::new(&[]);
    fs::create_dir(plain.path("")).expect("created");
    fs::write(plain.path("razz.toml"), "database = 'sqlite:razz-dealer.db'").expect("written");

    for (dir, options) in [
        (&dir, "--config razz.toml"),
        (&dir, "--database razz.db --key-file deck.key --token-keys token-keys.json"),
        (&dir, "--database razz.db --key-file deck.key --trust-callers"),
        (&dir, "--database ../other.db"),
        (&plain, "--config razz.toml"),
    ] {
        assert_eq!(ServeProcess::spawn(dir.serve_command(options)).terminate(), Some(0), "{options}");
    }
}

#[test]
fn serve_refuses_a_database_outside_the_folder_without_its_configuration_file() {
    let dir = InitDir::new(&["--database", "outside.db"]);
    dir.init(&[], 0, "is ready");

    let RunOutput { code, err, .. } = Process::spawn(dir.serve_command("--database=../outside.db")).finish(TIMEOUT);

    assert!(code == Some(2) && err.contains("without a token") && err.contains("a second key"), "{err}");
}
