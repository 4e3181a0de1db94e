//! `razz-dealer load` and `razz-dealer bots` refuse to write to a room that has other wallets.

use std::process::Stdio;

use razz_dealer::internal::client::{Address, Client};
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::command::{Process, ServeProcess, command, lines_with_timeout, run};
use support::requests::deposit;
use support::test_dealer::TestDb;

use crate::identity::auth_server::{AuthServer, issue_token, signing_key};

support::on_both_stores!(load_refuses_only_a_database_with_other_wallets: slow);

const LOAD: [&str; 5] = ["load", "--tables", "1", "--hands", "1"];
const ROLES: [Role; 2] = [Role::Platform, Role::Cashier];

async fn wallet_count(mut client: Client) -> usize {
    let all = pb::ListWalletsRequest { all_currencies: true, ..Default::default() };
    client.wallets.list_wallets(all).await.expect("a list").into_inner().wallets.len()
}

#[track_caller]
fn assert_refused(args: &[&str]) {
    let ended = run(args);
    assert!(ended.code == Some(2) && ended.err.contains("add --allow-live-room"), "{args:?}: {}", ended.err);
}

/// Runs `bots` until it reports its table.
fn assert_bots_start(options: &[&str]) {
    let mut child = command(&[&["bots"], options].concat()).spawn().expect("bots starts");
    let mut lines = lines_with_timeout(child.stdout.take().expect("piped"));
    let _bots = Process::from(child);
    assert!(lines.any(|line| line.contains("bots play at table")), "{options:?}");
}

async fn load_refuses_only_a_database_with_other_wallets(db: &TestDb) {
    let url = db.dealer_url();
    let load = [&LOAD[..], &["--database", &url]].concat();
    for _ in 0..2 {
        let ended = run(&load);
        assert_eq!((ended.code, ended.err.as_str()), (Some(0), ""));
    }
    let serve = db.serve();
    let in_euros = pb::DepositRequest { currency: "eur".to_owned(), ..deposit(1, 5) };
    serve.client().await.wallets.deposit(in_euros).await.expect("a deposit");
    serve.kill();

    assert_refused(&load);
    let allowed = run(&[&load[..], &["--allow-live-room"]].concat());

    assert_eq!(allowed.code, Some(0), "{}", allowed.err);
    let serve = db.serve();
    assert_eq!(wallet_count(serve.client().await).await, 3 * 6 + 1, "three runs of six players, and the euro wallet");
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_load_has_written_nothing() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("razz.db");
    let serve = ServeProcess::start(&path);
    serve.client().await.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
    assert_eq!(serve.terminate(), Some(0));
    let before = std::fs::read(&path).expect("the database");

    for option in ["--database", "--scratch"] {
        assert_refused(&["load", "--tables", "1", "--seconds", "1", option, &path.display().to_string()]);

        assert!(std::fs::read(&path).expect("the database") == before && !path.with_extension("db-wal").exists());
    }
}

#[test]
fn load_refuses_a_room_that_has_not_opened_yet() {
    let folder = tempfile::tempdir().expect("a folder");
    assert_eq!(run(&["init", &folder.path().display().to_string()]).code, Some(0));

    assert_refused(&[&LOAD[..], &["--database", &folder.path().join("razz.db").display().to_string()]].concat());
}

#[tokio::test(flavor = "multi_thread")]
async fn dealer_with_access_control_is_refused_once_it_has_other_wallets() {
    let server = AuthServer::start().await;
    let file = server.key_set_path().with_file_name("token");
    std::fs::write(&file, issue_token(&signing_key(1), &ROLES, "lobby", 3600)).expect("written");
    let (address, file) = (server.address().to_string(), file.display().to_string());
    let login = ["--connect", &address, "--token-file", &file];
    let load = [&LOAD[..], &login].concat();
    assert_eq!(run(&load).code, Some(0));
    let mut client = server.client(&ROLES, "lobby").await;
    client.wallets.deposit(deposit(1, 5)).await.expect("a deposit");

    assert_refused(&load);
    assert_refused(&[&["bots"][..], &login].concat());

    assert_eq!(wallet_count(client).await, 6 + 1, "the six players of the first run, and the real one");
    assert_bots_start(&[&login[..], &["--allow-live-room"]].concat());
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sandbox_with_access_control_is_never_refused() {
    let server = AuthServer::start().await;
    let token = server.key_set_path().with_file_name("token");
    std::fs::write(&token, issue_token(&signing_key(1), &ROLES, "lobby", 3600)).expect("written");
    let keys = server.key_set_path().display().to_string();
    let mut sandbox = command(&["sandbox", "--until-stdin-closes", "--token-keys", &keys]);
    let mut child = sandbox.stdin(Stdio::piped()).spawn().expect("the sandbox starts");
    let line = lines_with_timeout(child.stdout.take().expect("piped")).next().expect("the first line");
    let _sandbox = Process::from(child);
    let ready: serde_json::Value = serde_json::from_str(&line).expect("JSON");
    let address = ready["address"].as_str().expect("an address");
    let target = address.parse::<Address>().expect("an address").with_token(Some(token.clone()));
    Client::lazy(target).wallets.deposit(deposit(1, 5)).await.expect("a deposit");

    assert_bots_start(&["--connect", address, "--token-file", &token.display().to_string()]);
    server.stop().await;
}
