//! Tests of the `razz-dealer` process: its exit codes, messages, options and shutdown.

mod config;
mod empty_options;
mod error_hints;
mod exposure;
mod help;
mod plain_http;
#[cfg(target_os = "linux")]
mod systemd;

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{ConnectOptions, Connection};
use support::command::{OutputWithTimeout, Process, RunOutput, ServeProcess, command, run};
use support::errors::reason;
use support::six_max::{SixMaxTable, decode_view, void_latest_hand};
use support::test_dealer::HOUR_MS;
use support::wait::TIMEOUT;

fn run_expecting(args: &[&str], code: i32) -> RunOutput {
    let ended = run(args);
    assert_eq!(ended.code, Some(code), "{args:?}: {}{}", ended.out, ended.err);
    ended
}

fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in: {text}");
    }
}

fn sqlite_url(path: &Path) -> String {
    format!("sqlite:{}", path.display())
}

#[test]
fn help_and_version_print_expected_text() {
    let help = run_expecting(&["--help"], 0).out;
    assert_contains(&help, &["Exit codes: 0 success, 1 a problem was found, 2 invalid usage or unreadable input"]);
    assert_contains(
        &help,
        &["serve", "demo", "replay", "reconcile", "load", "verify", "razz-dealer demo", "reflection"],
    );

    let help = run_expecting(&["serve", "--help"], 0).out;
    assert_contains(&help, &["RAZZ_LISTEN", "RAZZ_DATABASE", "RAZZ_KEY_FILE", "127.0.0.1:50051", "razz-dealer.db"]);

    let version = run_expecting(&["--version"], 0).out;
    let manifest = include_str!("../../../../Cargo.toml");
    let expected = manifest.lines().find_map(|line| line.strip_prefix("version = ")).expect("a version");
    assert_eq!(version, format!("razz-dealer {}\n", expected.trim_matches('"')));
}

#[test]
fn usage_errors_exit_with_code_2() {
    assert_contains(&run_expecting(&["serve", "--deck", "x"], 2).err, &["--deck", "Usage"]);
    assert_contains(&run_expecting(&["serve", "--listen", "nowhere"], 2).err, &["--listen", "nowhere"]);
    assert_contains(&run_expecting(&["serve", "--log", "loud=shouting"], 2).err, &["loud=shouting", "expected"]);
    assert_contains(&run_expecting(&["serve", "--log", "bogus"], 2).err, &["bogus", "expected"]);
    run_expecting(&["shuffle"], 2);
    run_expecting(&[], 2);

    let postgres =
        run_expecting(&["serve", "--listen", "127.0.0.1:0", "--database", "postgres://127.0.0.1/razz"], 2).err;
    assert_contains(&postgres, &["--key-file"]);
    let mysql = run_expecting(&["serve", "--listen", "127.0.0.1:0", "--database", "mysql://127.0.0.1/razz"], 2).err;
    assert_contains(&mysql, &["mysql://127.0.0.1/razz", "sqlite:PATH", "postgres://"]);
}

/// An unusable file or folder is a usage error rather than an outage, because waiting will not fix it.
#[test]
fn unreadable_or_uncreatable_file_exits_with_code_2() {
    let folder = tempfile::tempdir().expect("a folder");
    let here = folder.path().display().to_string();
    let none = folder.path().join("none").display().to_string();
    let hand = "abababab-abab-abab-abab-abababababab";
    let cards = ["cards", "open", "--hand", hand, "--seat", "1", "--sealed", "00", "--key"];
    let proof = ["proof", "--hand", hand, "--out", &here, "--database"];
    let new_database = sqlite_url(&folder.path().join("made.db"));
    let serve = ["serve", "--listen", "127.0.0.1:0", "--database", &new_database, "--key-file"];

    for file in [&here, &none] {
        for command in [
            &cards[..],
            &proof,
            &["verify", "--proof"],
            &["replay"],
            &["reconcile", "--database"],
            &["recover", "--database"],
            &["keys", "list", "--database"],
            &serve,
        ] {
            let ended = run_expecting(&[command, &[file]].concat(), 2);
            assert_contains(&(ended.out + &ended.err), &[file]);
        }
    }

    assert_contains(
        &run_expecting(&[&serve[..], &[&none]].concat(), 2).err,
        &["does not exist", "`razz-dealer keys new "],
    );
    assert!(!folder.path().join("made.db").exists(), "a failed start leaves no database");

    run_expecting(&["cards", "new-key", &here], 2);
    run_expecting(&["cards", "new-key", &format!("{none}/key")], 2);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn unavailable_resource_exits_with_code_3() {
    let folder = tempfile::tempdir().expect("a folder");
    let held = folder.path().join("held.db");
    let serve = ServeProcess::start(&held);

    let second = run_expecting(&["serve", "--listen", "127.0.0.1:0", "--database", &sqlite_url(&held)], 3).err;
    assert_contains(&second, &["another process is using the database", "held.db"]);

    let taken = serve.addr().to_string();
    let other = sqlite_url(&folder.path().join("other.db"));
    assert_contains(&run_expecting(&["serve", "--listen", &taken, "--database", &other], 3).err, &["address", &taken]);
    assert!(!folder.path().join("other.db").exists(), "a failed start leaves no file");

    // `/dev/full` acts like a full disk.
    let full = std::fs::File::options().write(true).open("/dev/full").expect("a full disk");
    let demo = Process::from(command(&["demo", "--seed", "7"]).stdout(full).spawn().expect("the demo")).finish(TIMEOUT);
    assert_eq!(demo.code, Some(3), "the demo fails if it cannot write its output");

    let nowhere = sqlite_url(&folder.path().join("no/such/folder/x.db"));
    assert_contains(
        &run_expecting(&["serve", "--listen", "127.0.0.1:0", "--database", &nowhere], 3).err,
        &["no/such/folder/x.db"],
    );
    assert_eq!(serve.terminate(), Some(0));
}

#[test]
fn non_database_file_exits_with_code_2() {
    let folder = tempfile::tempdir().expect("a folder");
    let text = folder.path().join("text.db");
    std::fs::write(&text, "no database at all, but long enough to be looked at\n".repeat(100)).expect("written");

    assert_contains(
        &run_expecting(&["serve", "--listen", "127.0.0.1:0", "--database", &sqlite_url(&text)], 2).err,
        &["text.db"],
    );
    assert!(std::fs::read_to_string(&text).expect("the file").starts_with("no database"), "the file was touched");
}

#[tokio::test]
async fn newer_database_format_exits_with_code_2() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("newer.db");
    assert_eq!(ServeProcess::start(&path).terminate(), Some(0));
    let mut file = SqliteConnectOptions::new().filename(&path).connect().await.expect("the file");
    let raise = "UPDATE _sqlx_migrations SET version = 900 WHERE version = (SELECT max(version) FROM _sqlx_migrations)";
    sqlx::raw_sql(raise).execute(&mut file).await.expect("raised");
    file.close().await.expect("closed");
    let before = std::fs::read(&path).expect("the file");

    let newer = run_expecting(&["serve", "--listen", "127.0.0.1:0", "--database", &sqlite_url(&path)], 2).err;

    assert_contains(&newer, &["newer.db", "format 900"]);
    assert!(before == std::fs::read(&path).expect("the file"), "the file was touched");
}

#[tokio::test]
async fn serve_reads_options_from_environment_variables() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("env.db");
    let key = folder.path().join("env.key");
    run_expecting(&["keys", "new", &key.display().to_string()], 0);

    let mut serve_command = command(&["serve"]);
    serve_command
        .env("RAZZ_LISTEN", "127.0.0.1:0")
        .env("RAZZ_DATABASE", sqlite_url(&database))
        .env("RAZZ_KEY_FILE", &key);
    serve_command.env("RAZZ_LOG", "info").env("RAZZ_LOG_JSON", "on");

    let serve = ServeProcess::spawn(serve_command);

    assert_ne!(serve.addr().port(), 50051, "the default port");
    let mut client = serve.client().await;
    client.tables.list_tables(pb::ListTablesRequest::default()).await.expect("it answers");
    assert!(database.is_file(), "the database is at the given path");
    assert!(!folder.path().join("env.db.key").exists(), "no second key file is made");
    let mode = std::fs::metadata(&key).expect("the key file").permissions().mode();
    assert_eq!(mode & 0o7777, 0o600, "only the owner can use the key file");
    let mode = std::fs::metadata(&database).expect("the database").permissions().mode();
    assert_eq!(mode & 0o7777, 0o600, "only the owner can use the database");

    // An idle client connection must not prevent the shutdown.
    assert_eq!(serve.terminate(), Some(0));
}

#[test]
fn serve_rejects_an_invalid_environment_variable() {
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0"]);

    let invalid = serve.env("RAZZ_MIGRATE", "maybe").output_with_timeout().expect("an end");

    assert_eq!(invalid.status.code(), Some(2));
    assert_contains(&String::from_utf8_lossy(&invalid.stderr), &["maybe", "--migrate", "expected 1 or 0"]);
}

#[test]
fn serve_rejects_a_key_file_that_others_can_read() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("x.db");
    let key = folder.path().join("deck.key");
    let path = key.display().to_string();
    run_expecting(&["keys", "new", &path], 0);
    std::fs::set_permissions(&key, PermissionsExt::from_mode(0o644)).expect("its mode");

    let args = ["serve", "--listen", "127.0.0.1:0", "--database", &sqlite_url(&database), "--key-file", &path];
    assert_contains(&run_expecting(&args, 2).err, &[&path, "0644", "chmod 600"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_committed_call_gets_a_response_during_graceful_shutdown() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("stop.db");
    let mut acknowledged = 0;
    for signal in ["TERM", "INT"] {
        // On a busy machine, the calls can take longer than the usual grace period.
        let mut patient = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--database"]);
        patient.arg(sqlite_url(&path)).env(support::timeouts::VARIABLE, "queue,shutdown");
        let serve = ServeProcess::spawn(patient);
        let client = serve.client().await;
        let deposit = |number: u32| {
            let mut client = client.clone();
            let request_id = format!("{signal}-{number}");
            let request = pb::DepositRequest {
                player_id: format!("p{}", number % 8),
                amount: 1,
                request_id,
                ..Default::default()
            };
            tokio::spawn(async move { client.wallets.deposit(request).await })
        };

        // The signal arrives after the first response, while the other deposits are in flight.
        let mut calls: Vec<_> = (0..400).map(deposit).collect();
        calls.remove(0).await.expect("a call").expect("answered before the signal");
        serve.signal(signal);

        acknowledged += 1;
        for call in calls {
            match call.await.expect("a call") {
                Ok(_) => acknowledged += 1,
                // The call was sent too late to reach the service. An error from the service itself would have a
                // reason.
                Err(status) => assert_eq!(reason(&status), "", "{status:?}"),
            }
        }
        assert_eq!(serve.wait_for_exit(), Some(0));

        let serve = ServeProcess::start(&path);
        let recorded = total_balance(&mut serve.client().await).await;
        assert_eq!(recorded, acknowledged, "exactly the answered deposits are recorded");
        assert_eq!(serve.terminate(), Some(0));
    }
}

/// Returns the total balance of the eight players' wallets.
async fn total_balance(client: &mut Client) -> i64 {
    let mut sum = 0;
    for number in 0..8 {
        let request = pb::GetWalletRequest { player_id: format!("p{number}"), ..Default::default() };
        sum += client.wallets.get_wallet(request).await.expect("an answer").into_inner().wallet.expect("it").balance;
    }
    sum
}

#[tokio::test]
async fn open_hand_with_lost_key_can_only_be_voided() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("lost.db");
    let serve = ServeProcess::start(&path);
    let mut client = serve.client().await;
    let mut table = SixMaxTable::new(1, 500, HOUR_MS);
    for request in table.setup_requests() {
        request.send(&mut client).await.expect("seated");
    }
    let dealt = table.deal(1).send(&mut client).await.expect("dealt").hand.expect("a hand");

    serve.kill();
    std::fs::remove_file(folder.path().join("lost.db.key")).expect("the key file is deleted");
    let serve = ServeProcess::start(&path);
    let mut client = serve.client().await;

    assert_eq!(table.get_hand(&mut client, "").await.expect("the public view needs no key"), dealt);
    let action = decode_view(&dealt).legal.offers().next().expect("somebody must open").action;
    let refused = table.act(&dealt, action, "").send(&mut client).await.expect_err("no action without the deck");
    assert_eq!((reason(&refused).as_str(), refused.code()), ("DECK_UNREADABLE", tonic::Code::DataLoss));
    let own = table.get_hand(&mut client, &table.player(1)).await.expect_err("no down cards without the deck");
    assert_eq!(reason(&own), "DECK_UNREADABLE");

    let voided = void_latest_hand(&mut client, &table).await;
    assert_eq!(voided.status(), pb::HandStatus::Voided);
    assert!(voided.players.iter().all(|player| player.stack == 500), "every chip went back: {voided:?}");

    // The next hand's deck is sealed with the new key.
    let next = table.deal(2).send(&mut client).await.expect("dealt").hand.expect("a hand");
    assert_eq!(next.hand_number, 2);
    table.get_hand(&mut client, &table.player(1)).await.expect("with down cards");
    assert_eq!(serve.terminate(), Some(0));
}

#[test]
fn demo_names_winners_and_amounts_paid_and_ends_with_a_command() {
    let output = run_expecting(&["demo", "--seed", "14"], 0).out;

    // Dora has bet 40 before the raise to 101.
    for part in ["Dora calls 61.", "Main pot: Chen wins 386", "Side pot 1: Ada wins 77"] {
        assert!(output.contains(part), "{part}: {output}");
    }
    assert!(output.ends_with(" demo --web\n"), "{output}");
}

#[test]
fn demo_output_is_deterministic_for_a_seed() {
    run_expecting(&["demo"], 0);
    let output = run_expecting(&["demo", "--seed", "7"], 0).out;
    assert_eq!(output, run_expecting(&["demo", "--seed", "7"], 0).out);
    assert_ne!(output, run_expecting(&["demo", "--seed", "8"], 0).out);
}
