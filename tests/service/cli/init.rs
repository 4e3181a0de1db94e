//! `razz-dealer init` never loses or replaces a key, and never signs an existing history.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

use razz_dealer::client::{Address, Client, reason};
use support::command::{Ended, Running, Serve, command, run};
use support::database::{self, Database};
use support::house::Ground;
use support::relay::{Relay, server_of};
use support::requests::deposit;
use support::sixes::{AT_ONCE, Sixes, seated, sent};
use support::wait::{PATIENCE, eventually};

support::on_both!(a_second_run_changes_nothing, a_database_in_use_is_refused, racing_runs_agree_on_one_set_of_keys);

/// The files that `init` writes, in the order in which it creates them.
const FILES: [&str; 7] =
    ["deck.key", "tlog.key", "token-key.pem", "token-keys.json", "tlog.key.pub", "platform.token", "razz.toml"];
const DIR: &str = "ann's room";

/// A temporary working directory in which to run `init DIR`, and the options to pass to it.
struct Machine(tempfile::TempDir, Vec<String>);

impl Machine {
    fn new(options: &[&str]) -> Machine {
        Machine(tempfile::tempdir().expect("a folder"), options.iter().map(ToString::to_string).collect())
    }

    fn of(ground: &Ground) -> Machine {
        let (dealer, owner) = (ground.dealer_url(), ground.url());
        Machine::new(
            &["--database", &dealer, "--owner-database", &owner][..if dealer.starts_with("sqlite") { 2 } else { 4 }],
        )
    }

    fn path(&self, file: &str) -> PathBuf {
        self.0.path().join(DIR).join(file)
    }

    fn command(&self, more: &[&str]) -> Command {
        let mut init = command(&["init", DIR, "--listen=127.0.0.1:0", "--log-json", "--database-wait-ms=30000"]);
        init.args(&self.1).args(more).current_dir(self.0.path()).env_clear();
        init.env("RAZZ_CONFIG", self.path("razz.toml"));
        init
    }

    /// Runs `init`, checks its exit code and that its output contains `words`, and returns the output.
    #[track_caller]
    fn init(&self, more: &[&str], expected: i32, words: &str) -> String {
        let Ended { code, out, err } = Running::spawn(self.command(more)).ended(PATIENCE);
        let text = out + &err;
        assert!(code == Some(expected) && text.contains(words), "{more:?}: {code:?}, expected {words:?}: {text}");
        text
    }

    fn files(&self) -> BTreeMap<&'static str, String> {
        FILES.into_iter().filter_map(|file| Some((file, fs::read_to_string(self.path(file)).ok()?))).collect()
    }

    /// Starts a dealer with the generated configuration, from a different working directory.
    fn serve(&self) -> Serve {
        Serve::spawn(command(&["serve", "--config", &self.path("razz.toml").display().to_string()]))
    }

    /// Checks that the dealer requires and accepts the generated token, and that the published key verifies its log.
    async fn works(&self) {
        let serve = self.serve();
        let refused = serve.client().await.wallets.deposit(deposit(1, 5)).await.expect_err("no token");
        assert_eq!(reason(&refused), "NOT_AUTHENTICATED");
        let address = Address::from(serve.addr()).with_token(Some(self.path("platform.token")));
        Client::connect(address).await.expect("a client").wallets.deposit(deposit(1, 5)).await.expect("booked");
        let mut check = command(&["tlog", "checkpoint", "--token-file=platform.token", "--verifier-key=tlog.key.pub"]);
        check.arg(format!("--connect={}", serve.addr())).current_dir(self.path(""));
        let ended = Running::spawn(check).ended(PATIENCE);
        assert_eq!((ended.code, serve.terminate()), (Some(0), Some(0)), "{}", ended.err);
    }

    async fn finishes_with_the_same_keys(&self) {
        let before = self.files();
        self.init(&[], 0, "razz-dealer serve --config '/");
        let after = self.files();
        assert!(after.len() == FILES.len() && before.iter().all(|(file, text)| after[file] == *text));
        self.works().await;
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

async fn a_second_run_changes_nothing(ground: &Ground) {
    drop_schema(&ground.url()).await;
    let mut machine = Machine::of(ground);
    let options = ["--tlog-name=poker.example/1", "--token-issuer=us", "--token-audience=room"];
    let (output, files) = (machine.init(&options, 0, "above all deck.key and tlog.key"), machine.files());
    assert!(output.contains("It expires at 20") && !output.contains("warning"), "{output}");
    assert!(files["tlog.key.pub"].starts_with("poker.example/1+") && !files["razz.toml"].contains("owner"));
    for file in ["deck.key", "tlog.key", "token-key.pem", "platform.token", "razz.toml"] {
        assert_eq!(machine.path(file).metadata().expect(file).permissions().mode() & 0o777, 0o600, "{file}");
        assert!(files[file].split_whitespace().all(|word| word.len() < 40 || !output.contains(word)), "{file}");
    }
    fs::remove_file(machine.path("token-key.pem")).expect("moved to another machine");
    machine.works().await;
    let files = machine.files();
    ground.damage("UPDATE tlog_head SET checkpoint = NULL").await;
    assert!(!machine.init(&options, 0, "Nothing was changed").contains("warning"));
    machine.init(&["--http-json"], 0, "--http-json differs from razz.toml");
    let databases = std::mem::take(&mut machine.1);
    machine.init(&["--database=other.db"], 2, "use another folder");
    assert_eq!(machine.files(), files);
    machine.1 = databases;
    fs::remove_file(machine.path("deck.key")).expect("lost");
    machine.init(&[], 2, "is missing: restore it from a backup");
    fs::remove_file(machine.path("razz.toml")).expect("lost");
    machine.init(&[], 2, "already in use");
    assert_eq!(ground.store().await.log().expect("a log").state().await.expect("its state").checkpoint, None);
}

async fn a_database_in_use_is_refused(ground: &Ground) {
    let [first, second] = [ground; 2].map(Machine::of);
    first.init(&[], 0, "is ready");
    let serve = first.serve();
    second.init(&[], 2, "copy the first dealer's folder");
    assert_eq!(serve.terminate(), Some(0));
    first.works().await;
    for file in ["razz.toml", "deck.key"] {
        fs::remove_file(first.path(file)).expect("lost");
    }
    first.init(&[], 2, "deck.key does not exist");
    ground.damage("DELETE FROM tlog_leaves; UPDATE tlog_head SET size = 0, checkpoint = NULL").await;
    second.init(&[], 2, "already in use");
    assert!(second.files().is_empty() && !first.path("deck.key").exists());
}

async fn racing_runs_agree_on_one_set_of_keys(ground: &Ground) {
    drop_schema(&ground.url()).await;
    let machines = [ground; 2].map(Machine::of);
    let runs = [0, 1, 0, 1].map(|index| Running::spawn(machines[index].command(&[])));
    let ended = runs.map(|running| running.ended(PATIENCE)).map(|ended| (ended.code, ended.err));
    let winner = ended.iter().position(|(code, _)| *code == Some(0)).unwrap_or_else(|| panic!("{ended:?}")) % 2;
    machines[1 - winner].init(&[], 2, "already in use");
    machines[winner].finishes_with_the_same_keys().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn a_run_that_is_killed_after_any_file_is_finished_by_the_next() {
    for file in FILES.into_iter().chain(["", "razz.db", "razz.db-wal", "razz.db.created"]) {
        let machine = Machine::new(&[]);
        let mut running = Running::spawn(machine.command(&[]));
        // The kill may arrive slightly after the file appears, which must not affect the result.
        while !machine.path(file).exists() && running.is_running() {
            std::thread::yield_now();
        }
        drop(running);
        machine.finishes_with_the_same_keys().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_run_that_is_killed_at_any_statement_is_finished_by_the_next() {
    for statement in ["to_regclass", "CREATE TABLE tlog_head", "IMMUTABLE RETURN 2", "razz-dealer/"] {
        let database = Database::fresh().await;
        drop_schema(&database.owner()).await;
        let relay = Relay::start(server_of(&database.owner())).await;
        let [dealer, owner] = [database.dealer(), database.owner()].map(|url| relay.before(&url));
        let machine = Machine::new(&["--database", &dealer, "--owner-database", &owner]);
        relay.stop_at(statement.as_bytes());
        let running = Running::spawn(machine.command(&[]));
        eventually(statement, async || relay.has_stopped()).await;
        drop(running);
        relay.cut();
        relay.restore();
        machine.finishes_with_the_same_keys().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn wrong_urls_and_missing_rights_are_explained() {
    let (database, machine) = (Database::fresh().await, Machine::new(&[]));
    let (dealer, owner) = (database.dealer(), database.owner());
    let init = |url: &str, owner: &str, words| machine.init(&["--database", url, "--owner-database", owner], 2, words);
    database::run(&owner, "DELETE FROM _sqlx_migrations WHERE version > 19").await;
    init(&dealer, &owner, "an earlier release");
    drop_schema(&owner).await;
    let elsewhere = dealer.replace(database.name(), "nothing");
    init(&elsewhere, &elsewhere, "\"nothing\" does not exist");
    init(&dealer, &elsewhere, "the same Postgres database");
    init(&dealer, &owner.replace("//owner", "//nobody"), "\"nobody\"");
    assert!(machine.files().is_empty());
    init(&dealer, &dealer, "--owner-database");
    machine.init(&["--database", &database.clerk(), "--owner-database", &owner], 0, "GRANT razz_cashier");
    fs::remove_file(machine.path("razz.toml")).expect("removed");
    database::run(&owner, "REVOKE ALL ON tlog_head FROM razz_dealer").await;
    init(&dealer, &owner, "member of razz_dealer");
    fs::write(machine.0.path().join("pass words"), "").expect("written");
    let url = format!("{owner}{}passfile=pass%20words", if owner.contains('?') { '&' } else { '?' });
    machine.init(&["--database", &url], 0, "A separate role can only add records");
    assert!(machine.files()["razz.toml"].contains("/pass%20words"));
}

#[test]
fn wrong_options_leave_no_configuration_and_paths_become_absolute() {
    let machine = Machine::new(&[]);
    let [key, key_set] = ["own.pem", "own.json"].map(|file| machine.0.path().join(file).display().to_string());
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
        assert!(!machine.init(&["--token-keys=own.json", option], 2, words).contains("hunter2"));
        assert!(!machine.path("razz.toml").exists() && !machine.path("razz.db").exists(), "{option}");
    }
    let secret = format!("whsec_{}", "A".repeat(32));
    fs::write(machine.0.path().join("secret"), secret).expect("written");
    fs::set_permissions(machine.0.path().join("secret"), fs::Permissions::from_mode(0o600)).expect("private");
    let options = "--token-keys=own.json --database=sqlite:own.db --grpc-web-origin=http://a.test,http://b.test \
                   --webhook-url=books=http://127.0.0.1:1 --webhook-secret-file=books=secret";
    machine.init(&options.split(' ').collect::<Vec<_>>(), 0, "/own.db is ready");
    assert!(machine.files().into_keys().eq(["deck.key", "razz.toml", "tlog.key", "tlog.key.pub"]));
    let printed = run(&["config", "print", "--strict", "--config", &machine.path("razz.toml").display().to_string()]);
    assert!(printed.out.contains(r#"["http://a.test", "http://b.test"]"#), "{}", printed.err);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restored_or_copied_folder_must_fit_its_database() {
    let (machine, other) = (Machine::new(&[]), Machine::new(&[]));
    fs::create_dir(machine.path("")).expect("created");
    machine.init(&["--database=ann's room/../own.db"], 0, "is ready");
    assert!(!machine.files()["razz.toml"].contains(".."));
    let (serve, mut table) = (machine.serve(), Sixes::new(1, 100, AT_ONCE));
    let address = Address::from(serve.addr()).with_token(Some(machine.path("platform.token")));
    let mut client = Client::connect(address).await.expect("a client");
    seated(&mut client, &mut table).await;
    sent(&mut client, &table.deal(1)).await;
    serve.kill();
    other.init(&[], 0, "is ready");
    fs::rename(machine.path("razz.toml"), other.path("razz.toml")).expect("moved");
    other.init(&[], 0, "correct its paths");
    machine.init(&["--database=staging.db"], 2, "never sign two logs");
    fs::copy(other.path("deck.key"), machine.path("deck.key")).expect("copied");
    machine.init(&["--database=own.db"], 2, "restore the right deck.key");
    fs::remove_file(machine.path("token-keys.json")).expect("lost");
    machine.init(&["--database=own.db"], 2, "tokens new-key");
    fs::write(machine.path("razz-dealer.db"), "").expect("written");
    machine.init(&[], 2, "a dealer already uses");
}

#[test]
fn a_secret_in_the_wrong_place_is_neither_printed_nor_sent() {
    let machine = Machine::new(&[]);
    machine.init(&[], 0, "is ready");
    let (serve, token) = (machine.serve(), machine.files()["platform.token"].trim().to_owned());
    let [deck_key, log_key] = ["deck.key", "tlog.key"].map(|file| machine.path(file).display().to_string());
    for (value, words) in [(&token, "not the token itself"), (&deck_key, "was not sent"), (&log_key, "was not sent")] {
        let Ended { code, err, .. } = run(&["tables", "--connect", &serve.addr().to_string(), "--token-file", value]);
        assert!(code == Some(2) && err.contains(words) && !err.contains(&token), "{err}");
    }
    let Ended { err, .. } = run(&["init", "postgres://ann:hunter2@127.0.0.1/razz"]);
    assert!(err.contains("--database URL") && !err.contains("hunter2"), "{err}");
}
