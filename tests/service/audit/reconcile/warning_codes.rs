//! Tests the codes of warnings, in the JSON of `reconcile` and through `Reconcile`.

use std::collections::BTreeSet;

use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::{audit, pb};
use serde_json::{Value, json};
use support::command::{RunOutput, ServeProcess, run};
use support::forged_db::{ForgedDb, Operation, Step};
use support::model::player;

use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, FIXED_START, history, step};
use super::service::reconcile_with_response;

const MANUAL: &str = include_str!("../../../../docs/audit/reconcile-reference.md");

/// Returns the summary of a run with `--json`.
pub fn summary_of(ended: &RunOutput) -> Value {
    let last = ended.out.lines().last().unwrap_or_else(|| panic!("no summary: {}", ended.err));
    last.parse().expect("JSON")
}

fn reconcile(source: &str, value: &str) -> Value {
    summary_of(&run(&["reconcile", source, value, "--json"]))
}

/// Returns the codes whose count is not 0.
fn counted_codes(summary: &Value) -> BTreeSet<&str> {
    let counts = summary["warning_counts"].as_object().expect("counts");
    counts.iter().filter(|(_, count)| **count != 0).map(|(code, _)| code.as_str()).collect()
}

fn listed_codes(summary: &Value) -> Vec<&str> {
    let codes = summary["warning_codes"].as_array().expect("codes");
    codes.iter().map(|code| code.as_str().expect("a code")).collect()
}

/// Returns the SQL that adds staff records, each given by its kind, its subject and its time in seconds.
fn staff_records_sql(owner: &DbOwner, records: &[(&str, &str, i64)]) -> String {
    let inserts = (1..).zip(records).map(|(number, (kind, subject, seconds))| {
        let at = owner.start.0 + seconds * 1_000_000;
        format!(
            "INSERT INTO staff_records (number, stored_at, kind, subject, reason, caller, request_id, request_hash) \
             VALUES ({number}, {at}, '{kind}', '{subject}', 'why', 'desk', 'id {number}', zeroblob(32))"
        )
    });
    inserts.collect::<Vec<_>>().join("; ")
}

#[tokio::test]
async fn manual_lists_exactly_the_codes_of_the_api_and_the_json() {
    let owner = DbOwner::sqlite().await;
    let section = MANUAL.split("\n## ").find(|section| section.starts_with("Warnings\n")).expect("a section");

    let in_manual: BTreeSet<String> =
        section.lines().filter_map(|row| Some(row.strip_prefix("| `")?.split_once('`')?.0.to_owned())).collect();
    let in_api: BTreeSet<String> = (1..1_000)
        .filter_map(|number| pb::WarningCode::try_from(number).ok())
        .map(|code| code.as_str_name().trim_start_matches("WARNING_CODE_").to_lowercase())
        .collect();
    let summary = reconcile("--database", &owner.url());
    let in_json: BTreeSet<String> = summary["warning_counts"].as_object().expect("counts").keys().cloned().collect();

    assert_eq!(in_manual, in_api);
    assert_eq!(in_json, in_api);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn each_anomaly_has_its_own_code() {
    let mut owner = DbOwner::sqlite().await;
    owner.start = FIXED_START;
    // The players sit down at once. A hand is dealt after 20 seconds, and cy, who has no seat, withdraws after 40.
    let mut steps = history()[..step::FIRST_HAND].to_vec();
    steps.extend([
        Step { id: 100, operation: Operation::Deposit(player("cy"), 300) },
        Step { id: 20_000, operation: Operation::Hand { table: 1, seed: 1, calls: 1 } },
        Step { id: 40_000, operation: Operation::Deposit(player("cy"), -50) },
    ]);
    let books = owner.books(&steps);
    let delay = |table: &str| format!("UPDATE {table} SET stored_at = stored_at + 7000000");
    let staff = |records: &[(&str, &str, i64)]| staff_records_sql(&owner, records);

    // Each case has the SQL that causes the warning, its code, and a part of its text.
    let cases = [
        (delay("hand_records"), "record_stored_late", "7 s late"),
        (delay("wallet_records"), "transfer_stored_late", "7 s late"),
        (staff(&[("suspend", "ann", 10), ("reinstate", "ann", 90)]), "play_in_suspension", "ann was dealt in"),
        (staff(&[("suspend", "ann", -9), ("reinstate", "ann", 9)]), "play_in_suspension", "ann bought in"),
        (staff(&[("freeze", "cy", 10), ("reinstate", "cy", 90)]), "withdrawal_in_suspension", "cy withdrew"),
        (staff(&[("stop", "", 0)]), "deal_in_stop", "during the stop of play"),
        (staff(&[("revoke", "ann", 90), ("revoke", "bob", 50)]), "staff_record_misdated", "staff record 2"),
    ];

    for (sql, code, words) in cases {
        owner.write_and_sign(&books).await;
        owner.run(&format!("DELETE FROM staff_records; {sql}")).await;

        let summary = reconcile("--database", &owner.url());
        let strict = run(&["reconcile", "--database", &owner.url(), "--fail-on-warnings"]);

        assert_exit(&strict, if code.ends_with("stored_late") { 0 } else { 4 }, &[words]);
        assert_eq!(counted_codes(&summary), [code].into(), "{summary}");
        assert_eq!(summary["warning_counts"][code], summary["warning_count"], "{summary}");
        assert_eq!(listed_codes(&summary)[0], code, "{summary}");
        assert!(summary["warnings"][0].as_str().is_some_and(|text| text.contains(words)), "{summary}");
    }
}

#[tokio::test]
async fn warning_about_a_record_fails_one_run_of_a_state_file() {
    let mut owner = DbOwner::sqlite().await;
    owner.start = FIXED_START;
    let withdrawal = |id| Step { id, operation: Operation::Deposit(player("cy"), -50) };
    let steps =
        [Step { id: 100, operation: Operation::Deposit(player("cy"), 300) }, withdrawal(40_000), withdrawal(50_000)];
    let freeze = staff_records_sql(&owner, &[("freeze", "cy", 10), ("reinstate", "cy", 90)]);
    let folder = tempfile::tempdir().expect("a folder");
    let [url, state] = [owner.url(), folder.path().join("state").display().to_string()];

    // Each run has the number of steps in the database, its options and its exit code.
    let runs: [(usize, &[&str], i32); 5] = [
        (2, &["--full"], 0),
        (2, &["--full", "--fail-on-warnings"], 4),
        (2, &["--full", "--fail-on-warnings"], 0),
        (3, &["--fail-on-warnings"], 4),
        (3, &["--full", "--fail-on-warnings"], 0),
    ];
    for (count, options, code) in runs {
        owner.write_and_sign(&owner.books(&steps[..count])).await;
        owner.run(&format!("DELETE FROM staff_records; {freeze}")).await;

        let ended = run(&[&["reconcile", "--database", &url, "--state", &state], options].concat());

        assert_exit(&ended, code, &["cy withdrew"]);
        assert_eq!(ended.err.matches("investigate this warning").count(), usize::from(code == 4), "{}", ended.err);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn part_that_was_not_checked_fails_on_warnings() {
    let count = pb::WarningCount { code: pb::WarningCode::SchemaNotChecked.into(), count: 1 };
    let summary = Some(empty_summary());
    let response = pb::ReconcileResponse { summary, warning_counts: vec![count], ..pb::ReconcileResponse::default() };

    let ended = reconcile_with_response(response, &["--fail-on-warnings"]).await;

    assert_exit(&ended, 4, &["investigate this warning: schema_not_checked"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn warnings_beyond_the_cap_are_counted_directly_by_a_service_and_by_the_library() {
    const MISDATED: usize = 1_005;
    let mut owner = DbOwner::sqlite().await;
    owner.start = FIXED_START;
    let books = owner.books(&history()[..step::FIRST_HAND]);
    owner.write(&books, &books, &ForgedDb::default()).await;
    // Staff records from the next century fill the list, so the late record of the table has no room. The two late
    // deposits are always listed, and a service sends them in a message of their own.
    owner.run(&staff_records_sql(&owner, &vec![("revoke", "eve", 3_000_000_000); MISDATED])).await;
    owner.run("UPDATE table_records SET stored_at = stored_at + 7000000 WHERE seq = 3").await;
    owner.run("UPDATE wallet_records SET stored_at = stored_at + 7000000 WHERE seq = 1").await;

    let direct = reconcile("--database", &owner.url());
    let serve = ServeProcess::start(owner.url().trim_start_matches("sqlite:").as_ref());
    let remote = reconcile("--connect", &serve.addr().to_string());

    let counts = &direct["warning_counts"];
    assert_eq!(counts["staff_record_misdated"], MISDATED, "{counts}");
    assert_eq!((&counts["record_stored_late"], &counts["transfer_stored_late"]), (&1.into(), &2.into()));
    assert_eq!(listed_codes(&direct), [vec!["staff_record_misdated"; 1_000], vec!["transfer_stored_late"; 2]].concat());
    for field in ["warnings", "warning_codes", "warning_count", "warning_counts"] {
        assert_eq!(remote[field], direct[field], "{field}");
    }

    // The library gives the same warnings.
    let store = SqliteStore::open_reader(owner.url().trim_start_matches("sqlite:").as_ref()).await.expect("a store");
    let audit = audit::reconcile_with_warnings(&store, None, &mut |_| {}).await.expect("an audit");
    let name = |code: pb::WarningCode| code.as_str_name().trim_start_matches("WARNING_CODE_").to_lowercase();
    assert_eq!(
        audit.warnings.iter().map(|warning| name(warning.kind.into())).collect::<Vec<_>>(),
        listed_codes(&direct)
    );
    assert_eq!(audit.warnings.last().map(|warning| warning.text.as_str()), direct["warnings"][1_001].as_str());
    assert_eq!(audit.warning_count, direct["warning_count"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn warning_codes_of_a_newer_service_are_counted_as_unknown() {
    let response = pb::ReconcileResponse {
        summary: Some(empty_summary()),
        warnings: vec!["something is odd".to_owned()],
        warning_codes: vec![999],
        warning_counts: vec![pb::WarningCount { code: 998, count: 1 }, pb::WarningCount { code: 999, count: 2 }],
        ..pb::ReconcileResponse::default()
    };

    let summary = summary_of(&reconcile_with_response(response, &["--json"]).await);

    assert_eq!(json!([summary["warning_codes"], summary["warning_counts"]]), json!([["unknown"], {"unknown": 3}]));
    assert_eq!(summary["warnings"], json!(["something is odd"]));
}

fn empty_summary() -> pb::ReconcileSummary {
    pb::ReconcileSummary { coverage: Some(pb::ReconcileCoverage::default()), ..pb::ReconcileSummary::default() }
}
