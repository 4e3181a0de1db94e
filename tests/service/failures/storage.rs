//! Tests that the dealer reports a full disk, a read-only or lost database, and missing keys.

use std::fs;
use std::path::Path;

use razz_dealer::client::reason;
use razz_dealer::pb;
use support::command::{Serve, command, run};
use support::database::{self, Database};
use support::fleet::Fleet;
use support::house::AN_HOUR;
use support::requests::deposit;
use support::sixes::{Sixes, void};
use support::wait::eventually;
use tokio::task::block_in_place;

async fn comes(what: &str, serve: &Serve, is_so: impl Fn() -> bool) {
    eventually(what, async || block_in_place(&is_so).then_some(()).ok_or_else(|| serve.log())).await;
}

fn is_healthy(serve: &Serve, options: &[&str]) -> bool {
    run(&[&["health", "--connect", &serve.addr().to_string()], options].concat()).code == Some(0)
}

/// Waits until the dealer has logged `cause` and is alive but not ready.
async fn is_not_ready(serve: &Serve, cause: &str) {
    let is_logged = || serve.log().lines().any(|line| line.contains("not ready") && line.contains(cause));
    comes(cause, serve, is_logged).await;
    comes("alive, but not ready", serve, || !is_healthy(serve, &[]) && is_healthy(serve, &["--live"])).await;
}

/// Checks that a write fails with `cause`, and that after `mend` the dealer becomes ready again without any API call.
async fn fails_until_mended(serve: Serve, cause: &str, mend: impl AsyncFnOnce()) {
    let (mut client, request) = (serve.client().await, deposit(1, 100));
    let refused = client.wallets.deposit(request.clone()).await.expect_err("no write");
    assert!(reason(&refused) == "DATABASE_UNAVAILABLE" && refused.message().contains(cause), "{refused:?}");
    is_not_ready(&serve, cause).await;
    mend().await;
    comes("ready again", &serve, || is_healthy(&serve, &[])).await;
    let wallet = client.wallets.deposit(request).await.expect("a write").into_inner().wallet;
    assert_eq!(wallet.expect("a wallet").balance, 100);
    assert_eq!(serve.terminate(), Some(0));
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread")]
async fn sqlite_without_room_is_not_ready() {
    use rustix::process::{Pid, Resource, Rlimit, prlimit};

    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("x.db");
    let serve = Serve::start(&path);
    let pid = Pid::from_raw(i32::try_from(serve.pid()).expect("a pid"));
    // The limit leaves room for one page, like a disk with a few free blocks.
    let before = prlimit(pid, Resource::Fsize, Rlimit { current: Some(6_000), maximum: None }).expect("limited");
    fails_until_mended(serve, "the disk", async || _ = prlimit(pid, Resource::Fsize, before).expect("lifted")).await;
    assert_eq!(run(&["reconcile", "--database", &path.display().to_string()]).code, Some(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite_whose_file_is_deleted_is_not_ready() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = Serve::start(&folder.path().join("x.db"));
    fs::remove_file(folder.path().join("x.db")).expect("deleted");
    is_not_ready(&serve, "deleted or replaced").await;
}

/// Breaks a database with one SQL script and repairs it with another. `{}` is replaced with the database's name.
async fn postgres_fails(breaks: &str, cause: &str, mends: &str) {
    let fleet = Fleet::fresh().await;
    let name = fleet.database.name();
    let admin = database::url(&Database::server(), None, name);
    database::run(&admin, &breaks.replace("{}", name)).await;
    let mend = async || database::run(&admin, &mends.replace("{}", name)).await;
    fails_until_mended(fleet.serve(), cause, mend).await;
    fleet.reconcile().await;
}

/// Only root can give Postgres a small disk, so triggers simulate the error that it reports for a full disk.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn postgres_without_room_is_not_ready() {
    let full = "CREATE FUNCTION is_full() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN \
                    RAISE disk_full USING MESSAGE = 'could not extend file: No space left on device'; END $$; \
                CREATE TRIGGER is_full BEFORE INSERT ON wallet_records EXECUTE FUNCTION is_full(); \
                CREATE TRIGGER is_full BEFORE INSERT ON hand_records EXECUTE FUNCTION is_full()";
    postgres_fails(full, "No space left on device", "DROP FUNCTION is_full CASCADE").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn postgres_that_is_read_only_is_not_ready() {
    let read_only = "ALTER ROLE dealer IN DATABASE {} SET default_transaction_read_only = on";
    postgres_fails(read_only, "read-only", "ALTER ROLE dealer IN DATABASE {} RESET ALL").await;
}

fn truncate(path: &Path, bytes: u64) {
    fs::File::options().write(true).open(path).and_then(|file| file.set_len(bytes)).expect("truncated");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn a_lost_file_does_not_start_as_an_empty_house() {
    type Damage = fn(&Path);
    // Each row holds whether the previous dealer crashed, the damage to the file, and the expected error from `serve`.
    let table: [(bool, Damage, &str); 9] = [
        (false, |path| truncate(path, 0), "is empty"),
        (false, |path| truncate(path, 1), "is empty"),
        (false, |path| truncate(path, 4096), "is empty"),
        (false, |path| truncate(path, 8192), "damaged"),
        (false, |path| truncate(path, fs::metadata(path).expect("a file").len() - 1), "cut off"),
        (false, |path| fs::remove_file(path).expect("deleted"), "is missing"),
        (true, |path| fs::remove_file(path.with_extension("db-wal")).expect("deleted"), "is empty"),
        (true, |path| truncate(path, 0), "is empty"),
        // The first release writes no marker file, so only the key file shows that a database existed.
        (false, |path| (truncate(path, 0), fs::remove_file(path.with_extension("db.created"))).1.expect("one"), "key"),
    ];
    for (row, (has_crashed, damage, message)) in table.into_iter().enumerate() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("x.db");
        let serve = Serve::start(&path);
        if has_crashed {
            serve.kill();
        } else {
            assert_eq!(serve.terminate(), Some(0));
        }
        damage(&path);
        let files = || [fs::read(&path).ok(), fs::read(path.with_extension("db-wal")).ok().filter(|it| !it.is_empty())];
        let (before, url) = (files(), path.display().to_string());
        let refused = run(&["serve", "--listen", "127.0.0.1:0", "--database", &url]);
        assert!(refused.code == Some(2) && refused.err.contains(message), "row {row}: {}", refused.err);
        for other in [&["reconcile"][..], &["recover"], &["keys", "list"]] {
            assert_eq!(run(&[other, &["--database", &url]].concat()).code, Some(2), "row {row}: {other:?}");
        }
        assert!(files() == before, "row {row}: the files were changed");
    }
}

#[test]
fn a_new_house_can_be_started_on_purpose() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = |name: &str| folder.path().join(name);
    assert_eq!(run(&["keys", "new", &file("x.db.key").display().to_string()]).code, Some(0));
    for deleted in [&[][..], &["x.db", "x.db.created"], &["x.db", "x.db.key"]] {
        for name in deleted {
            fs::remove_file(file(name)).expect("deleted");
        }
        assert_eq!(Serve::start(&file("x.db")).terminate(), Some(0), "without {deleted:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn missing_keys_of_ended_hands_are_reported() {
    let fleet = Fleet::fresh().await;
    let [old, new] = ["old.key", "new.key"].map(|name| fleet.path(name).display().to_string());
    for key in [&old, &new] {
        assert_eq!(run(&["keys", "new", key]).code, Some(0));
    }
    for url in [fleet.path("x.db").display().to_string(), fleet.database.dealer()] {
        let mut table = Sixes::new(1, 500, AN_HOUR);
        for (hand, keys, expected) in [(1, &old, None), (2, &new, Some("decrypt none")), (3, &new, Some("only some"))] {
            let args = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &url, "--key-file", keys];
            let serve = Serve::spawn(command(&args));
            if let Some(expected) = expected {
                let is_logged = || serve.log().lines().any(|line| line.contains("ERROR") && line.contains(expected));
                comes(expected, &serve, is_logged).await;
            }
            let mut client = serve.client().await;
            for request in if hand == 1 { table.set_up() } else { Vec::new() } {
                request.send(&mut client).await.expect("seated");
            }
            table.deal(hand).send(&mut client).await.expect("dealt");
            assert_eq!(void(&mut client, &table).await.status(), pb::HandStatus::Voided);
            assert_eq!(serve.log().contains("finished hands"), expected.is_some(), "{}", serve.log());
            assert_eq!(serve.terminate(), Some(0));
        }
    }
}
