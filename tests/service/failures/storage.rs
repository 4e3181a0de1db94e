//! Tests that the dealer reports a full disk, a read-only or lost database, and missing keys.

use std::fs;
use std::path::Path;

use razz_dealer::pb;
use sqlx::{Connection, PgConnection};
use support::command::{ServeProcess, command, run};
use support::database::{self, Database};
use support::errors::reason;
use support::fleet::Fleet;
use support::requests::deposit;
use support::six_max::{SixMaxTable, void_latest_hand};
use support::test_dealer::HOUR_MS;
use support::wait::eventually;
use tokio::task::block_in_place;

const SQLITE_PAGE_BYTES: u64 = 4096;

async fn wait_until(what: &str, serve: &ServeProcess, condition: impl Fn() -> bool) {
    eventually(what, async || block_in_place(&condition).ok_or_else(|| serve.log())).await;
}

fn is_healthy(serve: &ServeProcess, options: &[&str]) -> bool {
    run(&[&["health", "--connect", &serve.addr().to_string()], options].concat()).code == Some(0)
}

/// Waits until the dealer has logged `cause` and is alive but not ready.
async fn expect_not_ready(serve: &ServeProcess, cause: &str) {
    let is_logged = || serve.log().lines().any(|line| line.contains("not ready") && line.contains(cause));
    wait_until(cause, serve, is_logged).await;
    wait_until("alive, but not ready", serve, || !is_healthy(serve, &[]) && is_healthy(serve, &["--live"])).await;

    let http = crate::json::HttpClient::new(serve.addr(), false);
    assert_eq!((http.probe("GET", "/readyz").await, http.probe("GET", "/healthz").await), (503, 200));
}

/// Checks that a write fails with `cause`, and that after `repair` the dealer becomes ready again without any API call.
async fn expect_failure_until_repaired(serve: ServeProcess, cause: &str, repair: impl AsyncFnOnce()) {
    let mut client = serve.client().await;
    let request = deposit(1, 100);

    let refused = client.wallets.deposit(request.clone()).await.expect_err("no write");
    assert!(reason(&refused) == "DATABASE_UNAVAILABLE" && refused.message().contains(cause), "{refused:?}");
    expect_not_ready(&serve, cause).await;

    repair().await;
    wait_until("ready again", &serve, || is_healthy(&serve, &[])).await;
    let wallet = client.wallets.deposit(request).await.expect("a write").into_inner().wallet;
    assert_eq!(wallet.expect("a wallet").balance, 100);
    assert_eq!(serve.terminate(), Some(0));
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread")]
async fn full_sqlite_disk_makes_dealer_unready() {
    use rustix::process::{Pid, Resource, Rlimit, prlimit};

    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("x.db");
    let serve = ServeProcess::start(&path);
    let pid = Pid::from_raw(i32::try_from(serve.pid()).expect("a pid"));

    // The limit leaves room for one page, like a disk with a few free blocks.
    let before = prlimit(pid, Resource::Fsize, Rlimit { current: Some(6_000), maximum: None }).expect("limited");

    expect_failure_until_repaired(serve, "the disk", async || {
        _ = prlimit(pid, Resource::Fsize, before).expect("lifted");
    })
    .await;
    assert_eq!(run(&["reconcile", "--database", &path.display().to_string()]).code, Some(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_sqlite_file_makes_dealer_unready_and_stops_payments() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    fs::remove_file(folder.path().join("x.db")).expect("deleted");
    expect_not_ready(&serve, "deleted or replaced").await;

    let refusal = serve.client().await.wallets.deposit(deposit(1, 100)).await.expect_err("no file would have it");
    assert!(refusal.message().contains("deleted or replaced"), "{refusal}");
}

/// Breaks a database with one SQL script and repairs it with another. `{}` is replaced with the database's name.
async fn check_postgres_failure(break_sql: &str, cause: &str, repair_sql: &str) {
    let fleet = Fleet::create().await;
    let name = fleet.database.name();
    let admin = database::url(&Database::server_url(), None, name);
    database::run(&admin, &break_sql.replace("{}", name)).await;
    let repair = async || database::run(&admin, &repair_sql.replace("{}", name)).await;
    expect_failure_until_repaired(fleet.serve(), cause, repair).await;
    fleet.reconcile().await;
}

/// Only root can give Postgres a small disk, so triggers simulate the error that it reports for a full disk.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn full_postgres_disk_makes_dealer_unready() {
    let full = "CREATE FUNCTION is_full() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN \
                    RAISE disk_full USING MESSAGE = 'could not extend file: No space left on device'; END $$; \
                CREATE TRIGGER is_full BEFORE INSERT ON wallet_records EXECUTE FUNCTION is_full(); \
                CREATE TRIGGER is_full BEFORE INSERT ON hand_records EXECUTE FUNCTION is_full()";
    check_postgres_failure(full, "No space left on device", "DROP FUNCTION is_full CASCADE").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn read_only_postgres_makes_dealer_unready() {
    let read_only = "ALTER ROLE dealer IN DATABASE {} SET default_transaction_read_only = on";
    check_postgres_failure(read_only, "read-only", "ALTER ROLE dealer IN DATABASE {} RESET ALL").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn read_only_session_that_is_busy_during_the_repair_is_not_used_again() {
    let fleet = Fleet::create().await;
    let name = fleet.database.name();
    let admin = database::url(&Database::server_url(), None, name);
    database::run(&admin, &format!("ALTER ROLE dealer IN DATABASE {name} SET default_transaction_read_only = on"))
        .await;
    let serve = fleet.serve_with(&fleet.database.dealer_url(), &["--database-timeout-ms", "120000"]);
    let mut client = serve.client().await;
    let refused = client.wallets.deposit(deposit(1, 100)).await.expect_err("no write");
    assert!(reason(&refused) == "DATABASE_UNAVAILABLE" && refused.message().contains("read-only"), "{refused:?}");
    expect_not_ready(&serve, "read-only").await;

    // A lock keeps one read waiting until the dealer is ready again.
    let mut holder = PgConnection::connect(&admin).await.expect("the server");
    sqlx::raw_sql("BEGIN; LOCK wallets").execute(&mut holder).await.expect("locked");
    let read = pb::GetWalletRequest { player_id: deposit(1, 100).player_id, ..Default::default() };
    let repair = async {
        let waits = "SELECT EXISTS (SELECT FROM pg_locks WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid)))";
        let is_waiting = async || sqlx::query_scalar::<_, bool>(waits).fetch_one(&mut holder).await.expect("read");
        eventually("a waiting read", is_waiting).await;
        database::run(&admin, &format!("ALTER ROLE dealer IN DATABASE {name} RESET ALL")).await;
        wait_until("ready again", &serve, || is_healthy(&serve, &[])).await;
        sqlx::raw_sql("ROLLBACK").execute(&mut holder).await.expect("unlocked");
    };
    let _ = tokio::join!(client.wallets.get_wallet(read), repair);

    client.wallets.deposit(deposit(1, 100)).await.expect("a write");
}

fn truncate(path: &Path, bytes: u64) {
    fs::File::options().write(true).open(path).and_then(|file| file.set_len(bytes)).expect("truncated");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn lost_or_truncated_sqlite_file_is_rejected() {
    type Damage = fn(&Path);
    let empty_without_marker: Damage = |path| {
        truncate(path, 0);
        fs::remove_file(path.with_extension("db.created")).expect("deleted");
    };
    // Each row holds whether the previous dealer crashed, the damage to the file, and the expected error from `serve`.
    let cases: [(bool, Damage, &str); 9] = [
        (false, |path| truncate(path, 0), "is empty"),
        (false, |path| truncate(path, 1), "is empty"),
        (false, |path| truncate(path, SQLITE_PAGE_BYTES), "is empty"),
        (false, |path| truncate(path, 2 * SQLITE_PAGE_BYTES), "damaged"),
        (false, |path| truncate(path, fs::metadata(path).expect("a file").len() - 1), "cut off"),
        (false, |path| fs::remove_file(path).expect("deleted"), "is missing"),
        (true, |path| fs::remove_file(path.with_extension("db-wal")).expect("deleted"), "is empty"),
        (true, |path| truncate(path, 0), "is empty"),
        // The first release writes no marker file, so only the key file shows that a database existed.
        (false, empty_without_marker, "key"),
    ];

    for (row, (has_crashed, damage, message)) in cases.into_iter().enumerate() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("x.db");
        let serve = ServeProcess::start(&path);
        if has_crashed {
            serve.kill();
        } else {
            assert_eq!(serve.terminate(), Some(0));
        }

        damage(&path);
        let files = || [fs::read(&path).ok(), fs::read(path.with_extension("db-wal")).ok().filter(|it| !it.is_empty())];
        let before = files();
        let url = path.display().to_string();

        let refused = run(&["serve", "--listen", "127.0.0.1:0", "--database", &url]);
        assert!(refused.code == Some(2) && refused.err.contains(message), "row {row}: {}", refused.err);

        // The other commands never create a database, so they look for neither the marker nor the key.
        let message = match message {
            "is missing" => "No such file",
            "key" => "is empty",
            same => same,
        };
        let copy = folder.path().join("copy.db");
        let backup = ["backup", "--out", copy.to_str().expect("UTF-8")];
        for other in [&["reconcile"][..], &["recover"], &["keys", "list"], &backup] {
            let refused = run(&[other, &["--database", &url]].concat());
            assert!(refused.code == Some(2) && refused.err.contains(message), "row {row}: {other:?}: {}", refused.err);
        }
        assert!(!copy.exists(), "row {row}: a backup was written");
        assert!(files() == before, "row {row}: the files were changed");
    }
}

#[test]
fn new_database_is_created_if_old_one_was_deliberately_deleted() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = |name: &str| folder.path().join(name);
    assert_eq!(run(&["keys", "new", &file("x.db.key").display().to_string()]).code, Some(0));

    // The first start creates the database. The others follow its deletion together with its marker or its key.
    for deleted in [&[][..], &["x.db", "x.db.created"], &["x.db", "x.db.key"]] {
        for name in deleted {
            fs::remove_file(file(name)).expect("deleted");
        }
        assert_eq!(ServeProcess::start(&file("x.db")).terminate(), Some(0), "without {deleted:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn serve_logs_error_if_keys_of_finished_hands_are_missing() {
    let fleet = Fleet::create().await;
    let [old, new] = ["old.key", "new.key"].map(|name| fleet.path(name).display().to_string());
    for key in [&old, &new] {
        assert_eq!(run(&["keys", "new", key]).code, Some(0));
    }

    for url in [fleet.path("x.db").display().to_string(), fleet.database.dealer_url()] {
        let mut table = SixMaxTable::new(1, 500, HOUR_MS);
        // Each start deals one hand. The new key first decrypts none of the finished hands, and then only the second.
        for (hand, keys, expected) in [(1, &old, None), (2, &new, Some("decrypt none")), (3, &new, Some("only some"))] {
            let args = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &url, "--key-file", keys];
            let serve = ServeProcess::spawn(command(&args));

            if let Some(expected) = expected {
                let is_logged = || serve.log().lines().any(|line| line.contains("ERROR") && line.contains(expected));
                wait_until(expected, &serve, is_logged).await;
            }

            let mut client = serve.client().await;
            for request in if hand == 1 { table.setup_requests() } else { Vec::new() } {
                request.send(&mut client).await.expect("seated");
            }
            table.deal(hand).send(&mut client).await.expect("dealt");
            assert_eq!(void_latest_hand(&mut client, &table).await.status(), pb::HandStatus::Voided);

            assert_eq!(serve.log().contains("finished hands"), expected.is_some(), "{}", serve.log());
            assert_eq!(serve.terminate(), Some(0));
        }
    }
}
