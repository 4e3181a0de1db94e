//! Tests that `reconcile` totals each currency separately, and detects chips that have moved between currencies.

use razz_dealer::internal::store::Total;
use serde_json::{Value, json};
use support::command::run;
use support::database::{self, Database, tamper};
use support::test_dealer::TestDb;

use super::{populate_tables, table_id};

/// Each case has SQL that damages the database, SQL that repairs it, and the substrings expected in each finding,
/// separated by ` & `.
const DAMAGE: [(&str, &str, &[&str]); 3] = [
    (
        // The sum over all currencies stays the same.
        "UPDATE wallets SET balance = 301 WHERE player = 'player-1'; \
         UPDATE wallets SET balance = 299 WHERE player = 'player-1 cup'",
        "UPDATE wallets SET balance = 300 WHERE player IN ('player-1', 'player-1 cup')",
        &[
            r#""player":"player-1" & wallet of player-1: the balance is 301"#,
            r#""player":"player-1" & "currency":"cup" & wallet of player-1 in cup: the balance is 299"#,
            r#""type":"total" & "wallets have 601 chips and tables 400"#,
            r#""type":"total" & "currency":"cup" & currency cup: wallets have 599 chips and tables 400"#,
        ],
    ),
    (
        "UPDATE tables SET currency = 'mug' WHERE currency = 'cup'",
        "UPDATE tables SET currency = 'cup' WHERE currency = 'mug'",
        &[
            r#"the currency in its row is \"mug\", replay gives \"cup\""#,
            "currency cup: wallets have 600 chips and tables 0,",
            "currency mug: wallets have 0 chips and tables 400,",
        ],
    ),
    (
        "UPDATE tables SET frees_seats = NOT frees_seats, leaving = NOT leaving WHERE currency = 'cup'",
        "UPDATE tables SET frees_seats = NOT frees_seats, leaving = NOT leaving WHERE currency = 'cup'",
        &["`leaving` in its row is true", "`frees_seats` in its row is true"],
    ),
];

/// Runs `sql` with the triggers that would reject it disabled.
async fn run_without_triggers(db: &TestDb, sql: &str) {
    match db {
        TestDb::Sqlite(folder) => tamper(&folder.path().join("x.db"), sql).await,
        TestDb::Postgres(fleet) => {
            let superuser = database::url(&Database::server_url(), None, fleet.database.name());
            database::run(&superuser, &format!("SET session_replication_role = replica; {sql}")).await;
        }
    }
}

/// Checks the totals. For each table, 1,000 chips were deposited and 400 bought in. Two tables use "play".
fn check_summaries(source: [&str; 2]) {
    let reconcile = |more: &[&str]| run(&[&["reconcile"], &source[..], more].concat()).out;

    let text = reconcile(&[]);
    assert!(
        text.contains("\ncurrency cup: 1000 chips\ncurrency play: 2000 chips\n4 tables, 8 hands, 6 wallets"),
        "{text}"
    );
    assert!(text.ends_with(" 1000 chips: 0 findings\n"), "{text}");

    let text = reconcile(&["--table", &table_id(2)]);
    assert!(text.contains("\ncurrency cup: 400 chips\n1 table") && text.ends_with(" 0 chips: 0 findings\n"), "{text}");
    assert!(text.contains("only the default currency, so it leaves out these chips:\ncurrency cup"), "{text}");

    let summary: Value = serde_json::from_str(&reconcile(&["--json"])).expect("one object");
    assert_eq!((&summary["chips"], &summary["currencies"]), (&json!(1000), &json!({"cup": 1000, "play": 2000})));
}

async fn reconcile_totals_each_currency_separately(db: &TestDb) {
    let serve = db.serve();
    populate_tables(&mut serve.client().await).await;

    check_summaries(["--connect", &serve.addr().to_string()]);
    assert_eq!(serve.terminate(), Some(0));
    let url = db.dealer_url();
    check_summaries(["--database", &url]);

    let store = db.store().await;
    assert_eq!(
        store.parts().log_audit.chip_totals_by_currency().await.expect("totals").remove("").unwrap_or_default(),
        Total { deposited: 1000, in_wallets: 600, at_tables: 400 }
    );
    store.close().await;

    for (damage, repair, expected) in DAMAGE {
        run_without_triggers(db, damage).await;
        let ended = run(&["reconcile", "--database", &url, "--json"]);
        assert_eq!((ended.code, ended.out.lines().count()), (Some(1), expected.len() + 1), "{}", ended.out);
        for (line, parts) in ended.out.lines().zip(expected) {
            assert!(parts.split(" & ").all(|part| line.contains(part)), "{parts} in {line}");
        }
        run_without_triggers(db, repair).await;
    }
}

support::on_both_stores!(reconcile_totals_each_currency_separately: slow);
