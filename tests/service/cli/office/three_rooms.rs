//! Runs every command, console page and dashboard query that has a currency in three rooms. None may answer with zeros
//! or nothing where the room has an answer, unless it fails and names the currencies.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::command::{ServeProcess, command, free_address};
use support::requests::{create, deposit, tournament_settings};
use support::test_dealer::TestDb;
use support::wait::{WithTimeout, eventually};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::{OfficeCli, assert_contains, run_expecting};
use crate::reports::compare::wait_for_reports;
use crate::telemetry::currencies::play_raked_hand;
use crate::telemetry::prometheus::metric_value;

/// The cash currencies that are played for, whether there is a trial, and the number of tournaments.
const ROOMS: [(&[&str], bool, u32); 3] = [(&[""], false, 0), (&["eur"], true, 0), (&["eur", "usd"], false, 200)];

/// The commands that cover one currency, each with a part of its answer. Three players have deposited 200 chips each,
/// and played one hand.
const OF_ONE_CURRENCY: [(&str, &str); 16] = [
    ("tables --csv", "player-1 player-2"),
    ("hands --json", "player-1"),
    ("wallets --csv", "player-1"),
    ("payments --csv", "deposit,200"),
    ("report rake --json", r#""hand_count":1,"#),
    ("report results", "player-1"),
    ("report sessions player-1 --csv", "player-1"),
    ("report pair player-1 player-2 --json", r#""hand_count":1,"#),
    ("report suspicious --json", r#""hand_count":1,"#),
    ("report quick-losses --json", r#""hand_count":1,"#),
    ("report books --from 2020-01-01", " 600\n"),
    ("report books --from 2020-01-01 --csv", ",600,"),
    ("report statement player-1", " 200\n"),
    ("report balances --at now", "player-1"),
    ("export --format csv --out -", "player-1"),
    ("export --format phh --out - --player player-1", "player-1"),
];

/// The commands that cover all currencies unless one is given.
const OF_ALL_CURRENCIES: [(&str, &str); 9] = [
    ("tables", "player-1"),
    ("hands", "settled"),
    ("wallets", "player-1"),
    ("transfers --player player-1 --csv", "deposit,200"),
    ("payments --all-types", "player-1"),
    ("report books", " 600"),
    ("report books --csv", "600,"),
    ("report books --json", r#""deposits":600"#),
    ("evidence --from 2020-01-01 --until 2020-01-02 --out hands", "Hands from"),
];

const PAGES: [(&str, &str); 22] = [
    ("/?wait=1", "Every chip is accounted for"),
    ("/players", "player-1"),
    ("/player?id=player-1&wait=1", "Buy-in"),
    ("/hands", "player-"),
    ("/pair?a=player-1&b=player-2", "/hands/"),
    ("/results?from=2020-01-01", "player-1"),
    ("/books?from=2020-01-01", "600"),
    ("/statement?id=player-1&from=2020-01-01", "200"),
    ("/suspicious?from=2020-01-01", "No pair"),
    ("/payments?", "deposit"),
    ("/do/create-table", "Small bet"),
    ("/do/new-game", "Stakes"),
    ("/do/deposit", "Amount"),
    ("/tables.csv", "player-1"),
    ("/hands.csv", "player-1"),
    ("/wallets.csv", "player-1"),
    ("/transfers.csv?id=player-1", "deposit,200"),
    ("/sessions.csv?id=player-1", "player-1"),
    ("/results.csv", "player-1"),
    ("/books.csv", ",600,"),
    ("/statement.csv?id=player-1", ",200,"),
    ("/rake.csv", ",1,"),
];

async fn get(address: SocketAddr, path: &str) -> String {
    let response = fetch(address, path).await;
    assert!(response.lines().next().is_some_and(|status| status.contains(" 200 ")), "{path}: {response}");
    response
}

async fn fetch(address: SocketAddr, path: &str) -> String {
    let mut socket = tokio::net::TcpStream::connect(address).await.expect("somebody listens");
    socket.write_all(format!("GET {path} HTTP/1.0\r\nHost: {address}\r\n\r\n").as_bytes()).await.expect("written");
    let mut response = String::new();
    socket.read_to_string(&mut response).with_timeout("the end of the answer").await.expect("text");
    response
}

/// Returns the rake in each of `cash`.
async fn fill_room(client: &mut Client, (cash, has_trial, tournaments): (&[&str], bool, u32)) -> Vec<i64> {
    let table_id = |number: u32| format!("0198c0de-0000-7000-8000-{number:012}");
    for number in 0..tournaments {
        // These names sort before the cash currencies.
        let currency = format!("cup-{number}");
        client
            .tables
            .create_table(create(&table_id(100 + number), tournament_settings(&currency)))
            .await
            .expect("a table");
        client.wallets.deposit(pb::DepositRequest { currency, ..deposit(1, 1500) }).await.expect("starting chips");
    }
    for number in (4..9).filter(|_| has_trial) {
        client
            .wallets
            .deposit(pb::DepositRequest { currency: "trial".to_owned(), ..deposit(number, 4) })
            .await
            .expect("paid");
    }

    let mut rakes = Vec::new();
    for (number, currency) in (1..).zip(cash) {
        rakes.push(play_raked_hand(client, &table_id(number), currency).await);
    }
    wait_for_reports(client).await;
    rakes
}

fn check_commands(office: &OfficeCli, db: &TestDb, cash: &[&str]) {
    let folder = tempfile::tempdir().expect("a folder");
    let run = |line: &str, code| {
        let mut command = office.command(line);
        command.current_dir(folder.path());
        run_expecting(command, code)
    };
    let (last, names) = (cash[cash.len() - 1], cash.join(", "));

    for (line, answer) in OF_ONE_CURRENCY {
        if cash.len() == 1 {
            assert_contains(&run(line, 0).out, &[answer]);
        } else {
            assert_contains(&run(line, 2).err, &["--currency", &names, "200 tournaments"]);
            assert_contains(&run(&format!("{line} --currency={last}"), 0).out, &[answer]);
        }
    }
    for (line, answer) in OF_ALL_CURRENCIES {
        assert_contains(&run(line, 0).out, &[answer]);
    }
    for (line, _) in OF_ONE_CURRENCY.iter().chain(&OF_ALL_CURRENCIES) {
        // A room without the default currency refuses that like a typing error.
        let unused = if cash.len() == 1 { "eru" } else { "" };
        let refused = run(&format!("{line} --currency={unused}"), 2);
        assert_contains(&refused.err, &["The room uses", &names]);
        assert_eq!(refused.out, "", "{line}");
    }

    let audit = |options: &[&str], code| {
        let mut command = command(&[&["reconcile", "--database", &db.url()], options].concat());
        command.current_dir(folder.path());
        run_expecting(command, code)
    };
    for text in [run("reconcile", 0).out, audit(&[], 0).out, run("report books", 0).out] {
        assert!(text.lines().count() < 30 && text.contains(" 600"), "{text}");
        assert_eq!(text.contains("of tournaments"), cash.len() > 1, "{text}");
        assert_eq!(text.contains(" 0 chips: "), cash.len() > 1 && text.contains("findings"), "{text}");
    }
    let books = ["--books=books.csv", "--until=2020-01-01T00:00Z"];
    assert_contains(&audit(&books, if cash.len() == 1 { 0 } else { 2 }).err, &[&names]);
}

async fn check_pages(console: SocketAddr, cash: &[&str]) {
    for (path, answer) in PAGES {
        let page = get(console, path).await;

        assert!(page.contains(answer), "{path} in {cash:?}: {page}");
        for empty in
            ["Nothing was deposited", "were no chips", "shared no hand", "Nobody has played", "No hand was played"]
        {
            assert!(!page.contains(empty), "{path} in {cash:?}: {page}");
        }
        assert!(!page.contains(r#"value="cup-"#), "{path} offers a tournament's currency");
        if path.starts_with("/do/") && cash != [""] {
            let field = page.find(r#"currency" value="eur""#).unwrap_or_else(|| panic!("{path}: {page}"));
            assert!(!page[..field].contains("<summary>More"), "{path} hides its currency");
        }
    }
    let mistyped = fetch(console, "/books.csv?currency=eru").await;
    assert!(mistyped.contains("Check the spelling") && !mistyped.contains("text/csv"), "{mistyped}");
}

/// Returns the metric of each query in the dashboard that counts chips. Each must keep the currencies apart.
fn chip_metrics_of_dashboard() -> BTreeSet<String> {
    let dashboard =
        std::fs::read_to_string(support::root().join("deploy/grafana/dashboard.json")).expect("the dashboard");
    let queries = dashboard.lines().filter_map(|line| Some(line.split_once(r#""expr": "#)?.1));
    let of_chips = queries.filter(|query| ["rake", "chips", "cash"].iter().any(|word| query.contains(word)));
    let metric = |query: &str| {
        assert!(query.contains(" by (currency) "), "{query}");
        query[query.find("razz_").expect("a metric")..].split(['[', ')']).next().expect("a name").to_owned()
    };
    of_chips.map(metric).collect()
}

/// Returns the value of a metric in each cash currency, and checks that it has no other label.
fn read_by_currency(metrics: &str, name: &str, cash: &[&str]) -> Option<Vec<i64>> {
    assert!(!metrics.contains("cup-"), "{metrics}");
    let labels = cash.iter().map(|&currency| if currency.is_empty() { "(default)" } else { currency });
    labels.map(|label| metric_value(metrics, name, &[("currency", label)])).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn no_answer_is_empty_because_of_its_currency() {
    assert_eq!(chip_metrics_of_dashboard(), ["razz_cash_in_play", "razz_cash_rake_total"].map(str::to_owned).into());

    for room @ (cash, ..) in ROOMS {
        let db = TestDb::sqlite();
        let [console, metrics] = [(); 2].map(|()| free_address());
        let options = [format!("--console={console}"), format!("--metrics-listen={metrics}")];
        let serve = || {
            ServeProcess::spawn(command(&[
                "serve",
                "--listen=127.0.0.1:0",
                "--database",
                &db.url(),
                "--log-json",
                &options[0],
                &options[1],
            ]))
        };
        let dealer = serve();
        let rakes = fill_room(&mut dealer.client().await, room).await;

        tokio::task::block_in_place(|| check_commands(&OfficeCli(dealer.addr()), &db, cash));
        check_pages(console, cash).await;
        assert_eq!(
            read_by_currency(&get(metrics, "/metrics").await, "razz_cash_rake_total", cash),
            Some(rakes.clone())
        );

        // A new process refreshes its gauges at once.
        assert_eq!(dealer.terminate(), Some(0));
        let _dealer = serve();
        let in_play = eventually("the gauges", async || {
            read_by_currency(&get(metrics, "/metrics").await, "razz_cash_in_play", cash)
        });
        assert_eq!(in_play.await, rakes.iter().map(|rake| 600 - rake).collect::<Vec<_>>());
    }
}

#[test]
fn every_command_with_a_currency_is_in_the_three_rooms() {
    let reference = std::fs::read_to_string(support::root().join("docs/commands.md")).expect("the reference");
    let with_currency = reference.split("\n## ").filter(|section| section.contains("--currency <"));
    let is_run = |name: &str| OF_ONE_CURRENCY.iter().chain(&OF_ALL_CURRENCIES).any(|(line, _)| line.starts_with(name));

    let missing: Vec<_> =
        with_currency.filter_map(|section| section.lines().next()).filter(|name| !is_run(name)).collect();

    // The audit is run separately, and a seizure reads nothing.
    assert_eq!(missing, ["seize", "reconcile"]);
}
