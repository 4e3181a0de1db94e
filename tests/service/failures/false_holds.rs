//! Tests that mistakes and damage, which look like a loss of the database, do not stop an honest room.

use std::path::Path;

use razz_dealer::pb;
use sqlx::{Connection as _, PgConnection};
use support::command::{Process, ServeProcess, command, run};
use support::database::{self, Cluster, Database};
use support::errors::assert_error;
use support::fleet::Fleet;
use support::requests::{deposit, player};
use support::test_dealer::TestDb;
use support::wait::{TIMEOUT, eventually};

support::on_both_stores!(damaged_log_is_no_proof_of_a_loss: slow);

/// Makes one payment through a dealer, and stops it, so that it saves its witness.
async fn pay_and_stop(serve: ServeProcess) {
    serve.client().await.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
    assert_eq!(serve.terminate(), Some(0));
}

/// Returns a room with two payments and a witness of both, and a copy of its database that has only the first.
async fn room_with_backup() -> (Fleet, Database) {
    let fleet = Fleet::create().await;
    pay_and_stop(fleet.serve()).await;
    let backup = fleet.database.copy().await;
    pay_and_stop(fleet.serve()).await;

    // Without stamps, only the witness can hold a dealer, as after a dump of 0.8.0.
    database::run(&backup.owner_url(), "DELETE FROM stamps").await;
    (fleet, backup)
}

async fn count_stamps(database: &Database) -> i64 {
    let mut conn = PgConnection::connect(&database.owner_url()).await.expect("the server");
    sqlx::query_scalar("SELECT count(*) FROM stamps").fetch_one(&mut conn).await.expect("a count")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_with_the_url_of_an_old_copy_holds_only_itself() {
    let (fleet, backup) = room_with_backup().await;

    let mistaken = fleet.serve_with(&backup.dealer_url(), &[]);
    let refusal = mistaken.client().await.wallets.deposit(deposit(1, 100)).await.expect_err("a hold");

    assert_error(&refusal, "Unavailable ROOM_HELD");
    assert!(refusal.message().contains("Check that --database names the right one"), "{refusal}");
    assert_eq!(count_stamps(&backup).await, 0);
    pay_and_stop(fleet.serve()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn witness_that_is_damaged_or_of_another_key_is_ignored() {
    let (fleet, backup) = room_with_backup().await;
    let file = fleet.path("razz.key.witness");
    let saved = std::fs::read_to_string(&file).expect("a witness");

    for text in ["", &saved[..saved.len() / 2], &saved.replace(r#""key": ""#, r#""key": "other"#)] {
        std::fs::write(&file, text).expect("written");

        pay_and_stop(fleet.serve_with(&backup.dealer_url(), &[])).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn witness_of_an_unsigned_room_outlasts_a_new_deck_key() {
    let (fleet, backup) = room_with_backup().await;
    let new_key = fleet.path("new.key").display().to_string();
    assert_eq!(run(&["keys", "new", &new_key]).code, Some(0));
    let keys = [new_key, fleet.key_file()].map(|file| std::fs::read_to_string(file).expect("a key"));
    std::fs::write(fleet.key_file(), keys.concat()).expect("written");

    let serve = fleet.serve_with(&backup.dealer_url(), &[]);

    let refusal = serve.client().await.wallets.deposit(deposit(1, 100)).await.expect_err("a hold");
    assert_error(&refusal, "Unavailable ROOM_HELD");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn two_rooms_can_share_a_deck_key() {
    let (fleet, other) = (Fleet::create().await, Database::create().await);

    for database in [&fleet.database, &fleet.database, &other, &fleet.database, &other] {
        pay_and_stop(fleet.serve_with(&database.dealer_url(), &[])).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_of_another_room_or_log_key_at_the_same_address_holds_only_itself() {
    let production = Fleet::create().await;
    let (production_key, _) = production.start_log();
    let serve_production =
        || production.serve_with(&production.database.dealer_url(), &["--tlog-key-file", &production_key]);
    pay_and_stop(serve_production()).await;
    let staging_copy = Fleet::with_database(production.database.copy().await);
    database::run(&staging_copy.database.owner_url(), "DELETE FROM stamps").await;

    for staging in [Fleet::create().await, staging_copy] {
        let (url, key) = (staging.database.dealer_url(), staging.path("staging.key").display().to_string());
        assert_eq!(run(&["tlog", "new-key", &key, "--name", "staging.example/razz"]).code, Some(0));
        assert_eq!(run(&["tlog", "start", "--database", &url, "--tlog-key-file", &key]).code, Some(0));
        pay_and_stop(staging.serve_with(&url, &["--tlog-key-file", &key])).await;
        // Behind a pooler, both rooms would have had production's address.
        let witness = std::fs::read_to_string(format!("{key}.witness")).expect("a witness");
        let witness = witness.replace(staging.database.name(), production.database.name());
        std::fs::write(format!("{key}.witness"), witness).expect("written");

        let mistaken = staging.serve_with(&production.database.dealer_url(), &["--tlog-key-file", &key]);

        mistaken.wait_for_log(r#""cause":"behind""#);
        pay_and_stop(serve_production()).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_without_a_place_for_its_witness_starts_only_with_none() {
    let fleet = Fleet::create().await;
    let keys = std::fs::read_to_string(fleet.key_file()).expect("a key");
    let unwritable = Path::new(&fleet.key_file()).join("witness").display().to_string();
    let serve = |witness: &str| {
        let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--witness-file", witness]);
        serve.env("RAZZ_DATABASE", fleet.database.dealer_url()).env("RAZZ_KEYS", &keys);
        serve
    };

    for (witness, cause) in [("", "no key is in a file"), (&unwritable, "cannot be written")] {
        let refused = Process::spawn(serve(witness)).finish(TIMEOUT);

        assert_eq!(refused.code, Some(2), "{}", refused.err);
        assert!(refused.err.contains(cause) && refused.err.contains("`--witness-file none`"), "{}", refused.err);
    }
    pay_and_stop(ServeProcess::spawn(serve("none"))).await;
    assert!(!Path::new("none").exists());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn lock_on_the_stamps_and_the_log_stops_no_payment() {
    let fleet = Fleet::create().await;
    let serve = fleet.serve();
    let mut client = serve.client().await;
    let mut admin = PgConnection::connect(&database::url(&Database::server_url(), None, fleet.database.name()))
        .await
        .expect("the server");

    // New connections make the dealer check which database it has reached.
    let lock_and_disconnect = "BEGIN; LOCK stamps, tlog_leaves; SELECT pg_terminate_backend(pid, 10000) \
                               FROM pg_stat_activity WHERE datname = current_database() AND usename = 'dealer'";
    sqlx::raw_sql(lock_and_disconnect).execute(&mut admin).await.expect("a lock");

    let request = deposit(1, 100);
    eventually("a deposit", async || client.wallets.deposit(request.clone()).await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn standby_that_lags_behind_the_witness_is_held_only_once_it_is_promoted() {
    let primary = Cluster::start();
    let fleet = Fleet::with_database(primary.create_database().await);
    pay_and_stop(fleet.serve()).await;
    let standby = primary.start_standby();
    standby.crash();
    let release_commits = "ALTER SYSTEM SET synchronous_standby_names = ''";
    for sql in [release_commits, "SELECT pg_reload_conf()"] {
        database::run(primary.url(), sql).await;
    }
    pay_and_stop(fleet.serve()).await;
    primary.crash();
    let url = database::url(&standby.restart(), Some("dealer"), fleet.database.name());

    let serve = fleet.serve_with(&url, &[]);
    let request = pb::GetWalletRequest { player_id: player(1), ..Default::default() };
    let wallet = serve.client().await.wallets.get_wallet(request).await.expect("a read").into_inner().wallet;
    standby.promote();

    assert_eq!(wallet.map(|wallet| wallet.balance), Some(100), "the standby lacks the second payment");
    serve.wait_for_log("the database lacks what this dealer has seen");
    assert_eq!(serve.wait_for_exit(), Some(3));
    primary.restart();
}

async fn damaged_log_is_no_proof_of_a_loss(db: &TestDb) {
    pay_and_stop(db.serve()).await;
    pay_and_stop(db.serve()).await;
    db.tamper("DELETE FROM tlog_leaves WHERE n = 0").await;

    let serve = db.serve();

    serve.wait_for_log("but play continues");
    serve.client().await.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
}
