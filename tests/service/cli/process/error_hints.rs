//! Error messages suggest a fix for common connection mistakes and for files of the wrong type.

use std::path::Path;
use std::process::Command;

use support::command::{Process, RunOutput, ServeProcess, command, free_address};
use support::database::Database;
use support::wait::TIMEOUT;
use tempfile::TempDir;

use super::assert_contains;
use crate::network::certificates::Authority;

/// One command for each way of calling a dealer. `health`, `console` and a `load` that plays are left out, because
/// their options or exit codes differ.
pub const CLIENT_COMMANDS: [&str; 13] = [
    "tables",
    "show ID",
    "void ID --reason test",
    "proof --hand ID --out proofs",
    "evidence ID --out -",
    "export --format csv --out -",
    "reconcile",
    "watch ID",
    "bots",
    "cut ID --player ann --receipts receipts",
    "tlog checkpoint",
    "tlog watch --once --out checkpoints",
    "load --watchers 1 --tables 1 --seconds 1",
];
const LOAD: &str = "load --tables 1 --hands 1";
pub const CONSOLE: &str = "console --listen 127.0.0.1:0";
const ID: &str = "0198c0de-0000-7000-8000-000000000001";

pub struct WorkDir(TempDir);

impl WorkDir {
    pub fn new() -> WorkDir {
        WorkDir(tempfile::tempdir().expect("a folder"))
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }

    pub fn command(&self, line: &str) -> Command {
        let mut command = command(&line.replace("ID", ID).split_whitespace().collect::<Vec<_>>());
        command.current_dir(self.0.path());
        command
    }

    pub fn serve(&self, options: &str) -> ServeProcess {
        ServeProcess::spawn(self.command(&format!("serve --listen 127.0.0.1:0 --log-json {options}")))
    }

    pub fn run(&self, line: &str, code: i32) -> RunOutput {
        let ended = Process::spawn(self.command(line)).finish(TIMEOUT);
        assert_eq!(ended.code, Some(code), "{line}: {}{}", ended.out, ended.err);
        ended
    }

    pub fn write(&self, name: &str, text: &str) {
        std::fs::write(self.0.path().join(name), text).expect("written");
    }

    fn expect_hint(&self, commands: &[&str], connect: &str, code: i32, hint: &str) {
        for command in commands {
            let error = self.run(&format!("{command} --connect {connect}"), code).err;
            let has_debug_text = ["::", "Error(", "transport error", "{"].iter().any(|text| error.contains(text));
            assert!(error.contains(hint) && !has_debug_text, "{command} {connect}: {error}");
        }
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn wrong_port_error_suggests_a_fix() {
    let folder = WorkDir::new();
    let console = free_address();
    let metrics = free_address();
    let _dealer = folder.serve(&format!("--console {console} --metrics-listen {metrics}"));

    folder.expect_hint(&CLIENT_COMMANDS, &free_address().to_string(), 3, "start it with `razz-dealer serve`");
    folder.expect_hint(&CLIENT_COMMANDS, &console.to_string(), 3, "console and metrics ports");
    folder.expect_hint(&["show ID", CONSOLE, LOAD], &metrics.to_string(), 3, "console and metrics ports");
}

#[test]
fn likely_guess_at_an_option_or_a_command_names_the_right_one() {
    let cases = [
        ("serve --port 8080", "--listen IP:PORT"),
        ("serve --port=8080", "--listen IP:PORT"),
        ("sandbox -p 8080", "--listen IP:PORT"),
        ("tables --host localhost", "--connect HOST:PORT"),
        ("tables --tls", "--ca FILE"),
        ("deposit ann 100", "WalletService/Deposit"),
        ("withdraw ann 100", "--console"),
    ];

    for (line, tip) in cases {
        let error = WorkDir::new().run(line, 2).err;

        assert!(error.contains(tip) && !error.contains("similar"), "{line}: {error}");
    }
}

#[test]
fn busy_port_names_the_option_that_changes_it() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let taken = listener.local_addr().expect("an address");
    let cases = [
        ("serve", "--listen"),
        ("serve --listen 127.0.0.1:0", "--console"),
        ("serve --listen 127.0.0.1:0", "--metrics-listen"),
        ("sandbox", "--listen"),
        ("demo --web", "--listen"),
    ];

    for (start, option) in cases {
        let error = WorkDir::new().run(&format!("{start} {option} {taken}"), 3).err;

        assert_contains(&error, &[&taken.to_string(), &format!("with {option}")]);
    }
}

#[test]
#[ignore = "needs Postgres: tests/run"]
fn connecting_to_postgres_port_is_diagnosed() {
    let server: sqlx::postgres::PgConnectOptions = Database::server_url().parse().expect("a URL");
    let address = format!("{}:{}", server.get_host(), server.get_port());
    WorkDir::new().expect_hint(&["show ID", "watch ID"], &address, 3, "is Postgres, not a dealer");
}

#[test]
#[ignore = "needs openssl and an idle machine: tests/run"]
fn each_tls_error_suggests_a_fix() {
    let folder = WorkDir::new();
    let ca = Authority::new(folder.0.path(), "ca");
    ca.sign("good", 2);
    ca.sign("old", -1);
    Authority::new(folder.0.path(), "other").sign("foreign", 2);
    let tls = |name| format!("--database {name}.db --tls-certificate {name}.pem --tls-key {name}.key");
    let dealers = [tls("good") + " --client-ca ca.pem", tls("old"), tls("ca"), String::new()];
    let dealers = dealers.map(|options| folder.serve(&options));
    let [mutual, expired, self_signed, plain] = dealers.each_ref().map(|dealer| dealer.addr().to_string());

    folder.expect_hint(&[&CLIENT_COMMANDS[..], &[LOAD, CONSOLE]].concat(), &mutual, 3, "use --connect https://");
    let client = |name, key| format!("{mutual} --ca ca.pem --certificate {name}.pem --certificate-key {key}.key");
    for (connect, hint) in [
        (format!("{plain} --ca ca.pem"), "connect without --ca"),
        (format!("https://{mutual}"), "add --ca FILE"),
        (format!("{mutual} --ca other.pem"), "give --ca the CA that signed it"),
        (format!("{mutual} --ca ca.key"), "ca.key is a PEM private key"),
        (mutual.replace("127.0.0.1", "localhost") + " --ca ca.pem", "another host name (127.0.0.1)"),
        (format!("{expired} --ca ca.pem"), "has expired: renew"),
        (format!("{self_signed} --ca ca.pem"), "CA:FALSE"),
        (format!("{mutual} --ca ca.pem"), "add --certificate FILE"),
        (client("foreign", "foreign"), "--client-ca"),
        (client("old", "old"), "renew the --certificate file"),
        (client("good", "old"), "--certificate-key its"),
    ] {
        folder.expect_hint(&["show ID", "watch ID", "tlog checkpoint"], &connect, 3, hint);
    }

    folder.expect_hint(&["health"], &mutual, 3, "add --tls");
    folder.expect_hint(&["health --tls"], &plain, 3, "without --tls");
    folder.expect_hint(&["health --tls"], &mutual, 3, "add --certificate FILE");
    folder.expect_hint(&[CONSOLE], &format!("{mutual} --ca ca.pem"), 3, "--token-keys");
    folder.expect_hint(&["tables --tls", "health --ca ca.pem"], &mutual, 2, "`health` takes --tls");
}

#[test]
#[ignore = "needs openssl: tests/run"]
fn unsupported_tls_key_is_not_called_the_wrong_key() {
    for kind in ["rsa:1024", "ed448"] {
        let folder = WorkDir::new();
        let request = format!("req -x509 -newkey {kind} -nodes -subj /CN=localhost -keyout own.key -out own.pem");
        let mut openssl = std::process::Command::new("openssl");
        let created = openssl.args(request.split(' ')).current_dir(folder.0.path()).output().expect("openssl");
        assert!(created.status.success(), "{created:?}");

        let dealer = folder.run("serve --listen 127.0.0.1:0 --tls-certificate own.pem --tls-key own.key", 2);
        let client = folder.run("tables --ca own.pem --certificate own.pem --certificate-key own.key", 3);

        for error in [dealer.err, client.err] {
            assert_contains(&error, &["must be RSA with at least 2048 bits"]);
        }
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn token_errors_explain_how_to_get_a_valid_token() {
    let folder = WorkDir::new();
    for key in ["own", "other"] {
        folder.run(&format!("tokens new-key {key}.pem --jwks {key}.json"), 0);
        folder.write(key, &folder.run(&format!("tokens issue --key {key}.pem --role cashier --name desk"), 0).out);
    }
    let dealer = folder.serve("--token-keys own.json");
    let address = dealer.addr().to_string();

    folder.expect_hint(&CLIENT_COMMANDS, &address, 2, "add --token-file FILE");
    folder.expect_hint(&CLIENT_COMMANDS, &format!("{address} --token-file other"), 2, "tokens issue");
    folder.expect_hint(&["reconcile"], &format!("{address} --token-file own"), 2, "a suitable role");
    folder.expect_hint(&["tables"], &format!("{address} --token-file own.pem"), 2, "expects a token");
    folder.expect_hint(&[LOAD], &address, 1, "--token-file");
}

#[test]
fn creating_deck_key_prints_backup_reminder() {
    let folder = WorkDir::new();
    assert_contains(&folder.run("keys new deck.key", 0).err, &["back it up", "cannot be replaced"]);

    for is_first in [true, false] {
        let dealer = folder.serve("");
        assert_eq!(dealer.log().contains("created the deck key: back it up"), is_first, "{}", dealer.log());
        dealer.kill();
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn wrong_file_type_error_suggests_the_right_command() {
    let folder = WorkDir::new();
    let dealer = folder.serve("--database x");
    let run_client = |line: &str| folder.run(&format!("{line} --connect {}", dealer.addr()), 0).out;
    run_client(LOAD);
    for format in ["phh", "pokerstars", "json", "csv"] {
        run_client(&format!("export --format {format} --out {format}"));
    }
    let hands = run_client("hands --csv");
    run_client(&format!("evidence {} --out evidence", &hands.lines().nth(1).expect("a hand")[..ID.len()]));
    folder.write("checkpoint", &run_client("tlog checkpoint"));
    folder.write("receipts", &format!(r#"{{"table_id":"{ID}","hand_number":1,"player_id":"ann","seat":1}}"#));

    for (line, hints) in [
        ("replay pokerstars", ["--format phh", "PokerStars text"]),
        ("replay json", ["--format phh", "a JSON export"]),
        ("replay csv", ["--format phh", "a CSV export"]),
        ("replay evidence", ["--format phh", "razz-dealer verify"]),
        ("replay x", ["--format phh", "--database"]),
        ("show evidence", ["expected a hand ID", "razz-dealer verify"]),
        ("verify phh", ["razz-dealer evidence", "razz-dealer replay"]),
        ("verify receipts", ["razz-dealer evidence", "--receipts"]),
        ("verify --proof checkpoint", ["razz-dealer proof", "reconcile --checkpoint"]),
        ("verify evidence --verifier-key x.key", ["tlog verifier-key", "--key-file"]),
        ("verify evidence --receipts evidence", ["razz-dealer cut", "razz-dealer verify"]),
        ("tlog verifier-key x.tlog-key.pub", ["tlog new-key", "--verifier-key"]),
        ("tokens issue --role cashier --name desk --key x.tlog-key", ["PEM private key", "--tlog-key-file"]),
        ("reconcile --database sqlite:phh", ["SQLite", "razz-dealer replay"]),
        ("config print --config x", ["config print", "--database"]),
    ] {
        assert_contains(&folder.run(line, 2).err, &hints);
    }

    assert_eq!(folder.run("replay phh missing", 2).err, "", "the right kind needs no hint");
}

#[test]
fn export_accepts_the_same_time_formats_as_lists() {
    let folder = WorkDir::new();
    let dealer = folder.serve("");
    let run_client = |line: &str| folder.run(&format!("{line} --connect {}", dealer.addr()), 0);
    run_client(LOAD);
    let hands = run_client("hands --csv --time-zone UTC").out;
    let start = hands.lines().nth(1).and_then(|hand| hand.split(',').nth(1)).expect("a start time");
    let day = &start[.."YYYY-MM-DD".len()];
    let minute = &start[.."YYYY-MM-DDTHH:MM".len()];

    for (period, has_hand) in [
        ("--from yesterday --until now", true),
        ("--until yesterday", false),
        ("--from 12h --until 9999-12-31", true),
        ("--day 7d --time-zone UTC", false),
        (&format!("--day {day} --time-zone UTC"), true),
        (&format!("--day {start} --time-zone Asia/Tokyo"), true),
        (&format!("--from {minute}"), true),
        (&format!("--from {minute} --time-zone America/Lima"), false),
    ] {
        assert_eq!(!run_client(&format!("export --format json --out - {period}")).out.is_empty(), has_hand, "{period}");
    }
}
