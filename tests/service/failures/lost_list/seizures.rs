//! Tests the lines of seizures, cases and stops, also if their records are damaged.

use razz_dealer::internal::store::staff::unnamed_case_id;
use serde_json::{Value, json};
use support::test_dealer::TestDb;

use super::{NO_DEPARTURES, assert_refused, copy, deposit, list, lose, run_list, send_all, start_server, without};

support::on_both_stores!(
    half_a_seizure_is_never_listed_as_a_withdrawal: slow,
    seizure_keeps_its_place_after_a_clock_step: slow,
    each_line_keeps_the_case_of_its_record: slow,
    only_a_stop_that_has_not_ended_is_noted,
);

/// Max's requests after the backup. His first withdrawal has the reference of a seizure, and the request ID of the
/// seizure in the other currency.
fn lost_requests() -> [Value; 7] {
    let request = |call: &str, id: &str, mut fields: Value| {
        let mut names = vec![("call", call), ("requestId", id), ("playerId", "max")];
        if call != "Deposit" && call != "Withdraw" {
            names.extend([("caseId", "fraud-17"), ("reason", "Collusion")]);
        }
        for (name, value) in names {
            fields[name] = value.into();
        }
        fields
    };
    [
        request("Withdraw", "second", json!({"amount": 10, "reference": "seizure"})),
        request("SuspendPlayer", "freeze", json!({"blockWithdrawals": true, "allowNoWallet": true})),
        request("SeizeChips", "first", json!({"amount": 600})),
        request("Deposit", "bonus", json!({"amount": 300, "currency": "play"})),
        request("SeizeChips", "second", json!({"amount": 300, "currency": "play"})),
        request("ReinstatePlayer", "end", json!({})),
        request("Withdraw", "rest", json!({"amount": 10})),
    ]
}

/// Returns the restored database. The lost requests are a second apart, so that their order is certain.
async fn lose_seizures(old: &TestDb) -> TestDb {
    let restored = lose(old, &[deposit("max", 1_000, "kept")], &lost_requests()).await;
    let mut updates = Vec::new();
    for (request, second) in lost_requests().iter().zip(1..) {
        let (time, id) = (old.time_literal(second * 1_000_000), request["requestId"].as_str().expect("an ID"));
        let wallet = if request["currency"].is_null() { "max" } else { "max play" };
        let change = format!("SET stored_at = {time} WHERE request_id = '{id}'");
        updates.push(format!("UPDATE staff_records {change}; UPDATE wallet_records {change} AND player = '{wallet}'"));
    }
    old.tamper(&updates.join("; ")).await;
    restored
}

async fn changed_copy(db: &TestDb, sql: &str) -> TestDb {
    let changed = copy(db).await;
    changed.tamper(sql).await;
    changed
}

async fn half_a_seizure_is_never_listed_as_a_withdrawal(old: &TestDb) {
    let restored = lose_seizures(old).await;
    let cases: [(&str, &[&str], &str); 4] = [
        ("SELECT 1 FROM staff_records", &[], "the victims already have those chips back"),
        ("DELETE FROM staff_records", &["caseId", "reason"], "'first' of 'max' has no lost staff record"),
        ("DELETE FROM wallet_records", &["amount"], "'first' of 'max' has no lost withdrawal"),
        ("UPDATE wallet_records SET bytes = hash", &[], "'first' of 'max' is damaged"),
    ];

    for (change, unknown_fields, note) in cases {
        let damaged = changed_copy(old, &format!("{change} WHERE request_id = 'first'")).await;

        let (lines, notes) = list(&damaged, &restored, NO_DEPARTURES);

        let mut expected = lost_requests();
        expected[2] = without(&expected[2], unknown_fields);
        assert_eq!(lines, expected, "{change}");
        assert!(notes.contains(note), "{change}: {notes}");
    }
}

async fn seizure_keeps_its_place_after_a_clock_step(old: &TestDb) {
    let restored = lose_seizures(old).await;
    let [withdrawal, freeze, first, bonus, second, end, rest] = lost_requests();
    let streams = [vec![&freeze, &first, &second, &end], vec![&withdrawal, &first, &rest], vec![&bonus, &second]];
    let backdate = |table: &str| format!("UPDATE {table} SET stored_at = {};", old.time_literal(0));

    for change in [backdate("staff_records"), backdate("wallet_records")] {
        let (lines, _) = list(&changed_copy(old, &change).await, &restored, NO_DEPARTURES);

        for stream in &streams {
            assert_eq!(&lines.iter().filter(|line| stream.contains(line)).collect::<Vec<_>>(), stream, "{change}");
        }
    }

    // If all times are equal, the first withdrawal must still come before the block, and the last one after its end.
    let simultaneous = changed_copy(old, &(backdate("staff_records") + &backdate("wallet_records"))).await;
    let (lines, _) = list(&simultaneous, &restored, NO_DEPARTURES);
    assert_eq!((lines.first(), lines.last()), (Some(&withdrawal), Some(&rest)));
}

#[tokio::test(flavor = "multi_thread")]
async fn seizures_in_contradictory_orders_fail_the_list() {
    let old = TestDb::sqlite();
    let [_, freeze, first, ..] = lost_requests();
    let mut later = first.clone();
    later["requestId"] = "later".into();
    let restored = lose(&old, &[deposit("max", 2_000, "kept")], &[freeze, first, later]).await;
    old.tamper("UPDATE staff_records SET number = 99 WHERE request_id = 'first'").await;

    let output = run_list(&old.url(), &restored.url(), NO_DEPARTURES);

    assert_refused(&output, "in one order in a wallet, and in another elsewhere");
}

/// Only the suspension that opened an unnamed case is listed without an ID, because it opens the same case again.
async fn each_line_keeps_the_case_of_its_record(old: &TestDb) {
    let restored = lose_seizures(old).await;
    let (unnamed, shared) = (unnamed_case_id("freeze"), Some("shared case"));
    let cases = [
        ("UPDATE staff_records SET case_id = ''".to_owned(), [shared; 4]),
        (
            format!("UPDATE staff_records SET case_id = '{unnamed}'"),
            [None, Some(&*unnamed), Some(&*unnamed), Some(&*unnamed)],
        ),
        // Schemas before 20 have no cases.
        (
            ["case_id", "case_kind"].map(|name| format!("ALTER TABLE staff_records DROP COLUMN {name};")).concat(),
            [shared; 4],
        ),
    ];

    for (change, expected) in cases {
        let (lines, _) = list(&changed_copy(old, &change).await, &restored, NO_DEPARTURES);

        let staff_lines = lines.iter().filter(|line| line["reason"].is_string());
        assert_eq!(staff_lines.map(|line| line["caseId"].as_str()).collect::<Vec<_>>(), expected, "{change}");
    }
}

async fn only_a_stop_that_has_not_ended_is_noted(old: &TestDb) {
    let stop = |reason: &str| json!({"call": "StopPlay", "reason": reason, "requestId": reason});
    let restored = lose(old, &[], &[stop("drill"), json!({"call": "ResumePlay", "requestId": "end"})]).await;

    let (_, after_drill) = list(old, &restored, NO_DEPARTURES);
    send_all(start_server(old).await, &[stop("intruder")]).await;
    let (lines, during_stop) = list(old, &restored, NO_DEPARTURES);

    assert_eq!(lines, [] as [Value; 0]);
    assert!(!after_drill.contains("play was stopped"), "{after_drill}");
    assert!(during_stop.contains("play was stopped in the old database, with the reason 'intruder'"), "{during_stop}");
}
