//! Tests which log lines appear at each level, and which appear only if the filter names their crate.

use std::collections::BTreeMap;
use std::fs::{File, read_to_string};

use razz_dealer::internal::client::Client;
use serde_json::Value;
use support::command::{Process, command, run};
use support::wait::{TIMEOUT, eventually};

use super::{play_out, seat_and_deal};

/// Plays a hand on a service with the given log filter, and returns all its log lines.
async fn log_lines_after_hand(filter: &str) -> Vec<Value> {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("x.db").display());
    let log = folder.path().join("log");
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json", "--log", filter]);
    serve.stderr(File::create(&log).expect("a file"));
    let serve = Process::spawn(serve);

    let lines = || {
        let text = read_to_string(&log).expect("the log");
        text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()).collect::<Vec<_>>()
    };
    let address = async || lines().iter().find_map(|line| line["fields"]["address"].as_str().map(str::to_owned));
    let address: std::net::SocketAddr = eventually("the address", address).await.parse().expect("an address");
    let mut client = Client::connect(address).await.expect("it listens");

    let mut table = seat_and_deal(&mut client, 500).await;
    play_out(&mut client, &mut table).await;
    table.deal(2).send(&mut client).await.expect("dealt");
    table.deal(3).send(&mut client).await.expect_err("one hand at a time");

    drop(client);
    serve.signal("TERM");
    assert_eq!(serve.finish(TIMEOUT).code, Some(0));
    lines()
}

/// Counts the log lines of each crate.
fn count_by_crate(lines: &[Value]) -> BTreeMap<String, usize> {
    let mut found = BTreeMap::new();
    for line in lines {
        let target = line["target"].as_str().expect("a target");
        *found.entry(target.split("::").next().expect("a name").to_owned()).or_default() += 1;
    }
    found
}

fn lines_with_message<'a>(lines: &'a [Value], message: &str) -> Vec<&'a Value> {
    lines.iter().map(|line| &line["fields"]).filter(|fields| fields["message"] == message).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn info_level_logs_each_hand_but_no_commands() {
    let info = log_lines_after_hand("info").await;
    let [ended] = lines_with_message(&info, "hand settled")[..] else { panic!("one line for the hand: {info:#?}") };
    assert_eq!((&ended["hand"], &ended["players"]), (&1.into(), &6.into()), "{ended}");
    assert!(ended["pot"].as_i64() > Some(0) && ended["winners"] != "" && ended["rake"].is_i64(), "{ended}");
    assert!(ended["hand_id"].is_string(), "{ended}");
    assert!(lines_with_message(&info, "command").is_empty(), "{info:#?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn debug_level_logs_each_command_but_no_other_crates() {
    let debug = log_lines_after_hand("debug").await;
    assert_eq!(count_by_crate(&debug).into_keys().collect::<Vec<_>>(), ["razz_dealer"]);
    let commands = lines_with_message(&debug, "command");
    let deals = commands.iter().filter(|one| one["rpc"] == "razz.dealer.v1.DealerService/Deal");
    let deals: Vec<_> = deals.map(|one| one["outcome"].as_str().expect("an outcome")).collect();
    assert_eq!(deals, ["OK", "OK", "HAND_IN_PROGRESS"], "{debug:#?}");
    assert!(commands.iter().all(|one| one["request_id"] != "" && one["micros"].is_u64()), "{commands:#?}");
    assert!(commands.iter().filter(|one| one["table"].is_string()).count() > 10, "{commands:#?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn log_filter_enables_the_crates_that_it_names() {
    let named = count_by_crate(&log_lines_after_hand("info,h2=debug").await);
    assert!(named["h2"] > 100, "whoever names a crate gets its lines: {named:?}");
}

#[test]
fn invalid_otlp_endpoint_exits_with_code_2() {
    for endpoint in ["collector:4317", "tcp://u:SECRET@collector:4317", "http://", "http://u:SECRET@"] {
        let ended = run(&["serve", "--listen", "127.0.0.1:0", "--otlp-endpoint", endpoint]);
        assert_eq!(ended.code, Some(2), "{}", ended.err);
        assert!(ended.err.contains("http://HOST:PORT") && !ended.err.contains("SECRET"), "{}", ended.err);
    }
}
