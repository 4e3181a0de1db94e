//! Tests which databases the list accepts, and that it neither changes them nor hides a failure.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;

use serde_json::Value;
use support::command::run;
use support::database::{self, Cluster, Database};
use support::fleet::Fleet;
use support::test_dealer::TestDb;

use super::{NO_DEPARTURES, assert_refused, deposit, list, lose, open_room, parse_list, run_list, send, send_all};

support::on_both_stores!(
    one_database_under_two_names_is_refused,
    unreadable_old_database_lists_nothing,
    findings_come_with_the_list,
    database_of_another_room_is_refused,
    payments_are_listed_although_the_old_lease_is_unreadable,
);

fn lost_deposit() -> [Value; 1] {
    [deposit("ann", 7, "lost")]
}

async fn one_database_under_two_names_is_refused(db: &TestDb) {
    send_all(open_room(db).await, &[]).await;
    let alias = match db {
        TestDb::Sqlite(folder) => {
            std::fs::hard_link(db.url(), folder.path().join("alias.db")).expect("a link");
            folder.path().join("alias.db").display().to_string()
        }
        TestDb::Postgres(fleet) => fleet.database.clerk_url(),
    };

    let output = run_list(&alias, &db.dealer_url(), NO_DEPARTURES);

    assert_refused(&output, "the old and the restored database are the same");
}

async fn unreadable_old_database_lists_nothing(old: &TestDb) {
    let revocation = serde_json::json!({"call": "RevokeTokens", "name": "till", "reason": "Stolen", "requestId": "r"});
    let restored = lose(old, &[], &[deposit("ann", 7, "lost"), revocation]).await;
    let mut cases = vec![("UPDATE staff_records SET kind = 'banish'", "staff record 1 has the unknown kind")];
    if let TestDb::Postgres(_) = old {
        cases.push(("ALTER TABLE staff_records ENABLE ROW LEVEL SECURITY", "row-level security"));
    }
    cases.push(("ALTER TABLE staff_records RENAME TO gone", "it has no table staff_records"));

    for (change, cause) in cases {
        let damaged = super::copy(old).await;
        match &damaged {
            // `tamper` would restore the triggers on the table's former name.
            TestDb::Sqlite(_) if change.contains("RENAME") => std::fs::write(damaged.url(), []).expect("emptied"),
            _ => damaged.tamper(change).await,
        }

        let output = run_list(&damaged.dealer_url(), &restored.dealer_url(), NO_DEPARTURES);

        assert_refused(&output, cause);
        assert!(output.err.contains("nothing was listed: the old database"), "{}", output.err);
    }
}

async fn database_of_another_room_is_refused(db: &TestDb) {
    let other = TestDb::sqlite();
    let server = open_room(db).await;
    server.dealer.log().catch_up().await.expect("a first leaf");
    server.stop().await;
    send_all(open_room(&other).await, &[deposit("stranger", 5, "in")]).await;

    let output = run_list(&other.dealer_url(), &db.dealer_url(), NO_DEPARTURES);

    assert_refused(&output, "the old database belongs to another room");
}

async fn payments_are_listed_although_the_old_lease_is_unreadable(old: &TestDb) {
    let restored = lose(old, &[], &lost_deposit()).await;
    old.tamper("ALTER TABLE platform_lease RENAME renewed_at TO damaged").await;

    let output = run_list(&old.dealer_url(), &restored.dealer_url(), NO_DEPARTURES);

    assert_eq!(output.code, Some(1), "{}", output.err);
    assert!(output.out.contains("Deposit") && !output.out.contains(r#""end""#), "{}", output.out);
    assert!(output.err.contains("may be incomplete, because the lease cannot be read"), "{}", output.err);
}

async fn findings_come_with_the_list(old: &TestDb) {
    let restored = lose(old, &[deposit("ann", 100, "kept")], &lost_deposit()).await;
    restored.tamper("UPDATE wallets SET balance = 101").await;

    let (lines, notes) = list(old, &restored, NO_DEPARTURES);

    assert_eq!(lines, lost_deposit());
    assert!(notes.contains("finding: ") && notes.contains("If they are new, try an older backup"), "{notes}");
}

fn read_folder(folder: &Path) -> BTreeMap<OsString, Vec<u8>> {
    let files = std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry"));
    files.map(|file| (file.file_name(), std::fs::read(file.path()).expect("a file"))).collect()
}

/// A killed dealer leaves its latest commits in the `-wal` file, and the `-shm` file may not have been moved with it.
#[tokio::test(flavor = "multi_thread")]
async fn write_ahead_log_is_read_and_no_file_changes() {
    let running = TestDb::sqlite();
    let restored = lose(&running, &[], &[]).await;
    let mut server = super::start_server(&running).await;
    send(&mut server, &lost_deposit()[0]).await.expect("deposited");

    for suffixes in [&["", "-wal", "-shm"][..], &["", "-wal"]] {
        let folder = tempfile::tempdir().expect("a folder");
        let old = folder.path().join("old.db").display().to_string();
        for suffix in suffixes {
            std::fs::copy(running.url() + suffix, old.clone() + suffix).expect("a copy");
        }
        let before = read_folder(folder.path());

        let (lines, _) = parse_list(run_list(&old, &restored.url(), NO_DEPARTURES));

        assert_eq!(lines, lost_deposit(), "{suffixes:?}");
        assert!(read_folder(folder.path()) == before, "{suffixes:?}");
    }
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn old_database_may_be_a_standby_of_another_kind_of_store() {
    let primary = Cluster::start();
    let old = TestDb::Postgres(Fleet::with_database(primary.create_database().await));
    send_all(open_room(&old).await, &lost_deposit()).await;
    let standby = primary.start_standby();
    let TestDb::Postgres(fleet) = &old else { unreachable!("it was created on Postgres") };
    let restored = TestDb::sqlite();
    restored.store().await.close().await;

    let url = database::url(standby.url(), Some("dealer"), fleet.database.name());
    let output = run_list(&url, &restored.url(), NO_DEPARTURES);
    // Dropping the database is a commit, which waits for the standby.
    drop(old);

    let (lines, notes) = parse_list(output);
    assert_eq!(lines, lost_deposit());
    assert!(notes.contains("the old database is a standby"), "{notes}");
}

/// The dealer takes `127.1`, which is the loopback address, for the name of another machine.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn remote_old_database_needs_tls_or_sslmode() {
    let old = TestDb::Postgres(Fleet::with_database(Database::create().await));
    let restored = lose(&old, &[], &lost_deposit()).await;
    let url = old.dealer_url().replace("127.0.0.1", "127.1");
    let url = url.split('?').next().expect("a URL");

    let by_default = run_list(url, &restored.dealer_url(), NO_DEPARTURES);
    let (lines, _) = parse_list(run_list(&format!("{url}?sslmode=disable"), &restored.dealer_url(), NO_DEPARTURES));

    assert_refused(&by_default, "add sslmode=disable");
    assert_eq!(lines, lost_deposit());
}

#[test]
fn wrong_usage_is_refused_without_printing_a_password() {
    let url = "postgres://dealer:hunter2@127.0.0.1:1/razz_old";
    let cases: [(&[&str], &str); 5] = [
        (&["--old", url], "--departures"),
        (&["--departures", ""], "--old"),
        (&["--old", url, "--departures", "", "--no-departures"], "cannot be used with"),
        (&["--old", "old.db", "--departures", "", url], "--departures: expected currencies"),
        (&["--old", &format!("{url}?sslmode=sometimes"), "--no-departures"], "sslmode"),
    ];

    for (options, cause) in cases {
        let output = run(&[&["recover", "--database", "restored.db"], options].concat());

        assert_refused(&output, cause);
        assert!(!output.err.contains("hunter2"), "{}", output.err);
    }
}
