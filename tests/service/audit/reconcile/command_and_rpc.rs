//! Tests the two ways to request an audit: the `reconcile` command and the `Reconcile` RPC.

use std::path::Path;

use razz_dealer::pb;
use support::command::{RunOutput, ServeProcess, run};
use support::database::tamper;
use support::errors::assert_error;
use support::wait::WithTimeout;
use tonic::Status;

use super::played_db::{EMPTY_TABLE, PlayedDb, TABLE};

const DAMAGE: &str = "UPDATE wallets SET balance = balance - 5 WHERE player = 'p1-of-2'";
const UNKNOWN_TABLE: &str = "99999999-9999-9999-9999-999999999999";

fn reconcile(path: &Path, more: &[&str]) -> RunOutput {
    let url = format!("sqlite:{}", path.display());
    run(&[&["reconcile", "--database", &url], more].concat())
}

pub fn assert_exit(ended: &RunOutput, code: i32, words: &[&str]) {
    assert_eq!(ended.code, Some(code), "{}{}", ended.out, ended.err);
    for word in words {
        assert!(ended.out.contains(word) || ended.err.contains(word), "{word:?} in {}{}", ended.out, ended.err);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reconcile_exit_code_distinguishes_findings_from_errors() {
    let played = PlayedDb::new().await;
    let path = played.copy();

    assert_exit(&reconcile(&path, &[]), 0, &["2 tables, 4 hands, 5 wallets, ", " chips: 0 findings\n"]);
    assert_exit(&reconcile(&path, &[]), 0, &["not checked: the reports", "not checked: the positions of webhooks"]);
    assert_exit(
        &reconcile(&path, &["--table", &TABLE.to_string()]),
        0,
        &["1 table, 4 hands, 0 wallets, ", ": 0 findings\n"],
    );
    assert_exit(&reconcile(&path, &["--table", "nine"]), 2, &["expected a table ID"]);
    assert_exit(&reconcile(&path, &["--table", UNKNOWN_TABLE]), 1, &["there is no such table\n", ": 1 finding\n"]);
    assert_exit(&run(&["reconcile", "--database", "mysql://127.0.0.1/razz"]), 2, &["sqlite:PATH"]);

    tamper(&path, DAMAGE).await;
    let words = ["wallet of p1-of-2: the balance is 95, replay gives 100\n", ": 2 findings\n"];
    assert_exit(&reconcile(&path, &[]), 1, &words);

    let output = reconcile(&path, &["--json"]);
    assert_eq!(output.code, Some(1));
    let lines: Vec<serde_json::Value> = output.out.lines().map(|line| line.parse().expect("JSON")).collect();
    let [balance, total, summary] = lines.as_slice() else { panic!("{lines:?}") };
    assert_eq!((&balance["type"], &balance["player"]), (&"balance".into(), &"p1-of-2".into()));
    assert_eq!((&total["type"], &summary["findings"], &summary["hands"]), (&"total".into(), &2.into(), &4.into()));
}

/// Operators identify a hand by its table and number, while programs use its ID.
#[tokio::test(flavor = "multi_thread")]
async fn finding_includes_the_hands_number_and_id() {
    let played = PlayedDb::new().await;
    let path = played.damaged_copy("UPDATE hand_records SET hash = zeroblob(32) WHERE hand = :H2 AND seq = 3").await;
    let id = played.names.expand_sql(":H2", ToString::to_string);

    let output = reconcile(&path, &[]);
    assert!(output.out.contains(&format!("table {TABLE} hand 2 ({id}), record 3: ")), "{}", output.out);

    let output = reconcile(&path, &["--json"]).out;
    let first: serde_json::Value = output.lines().next().expect("a finding").parse().expect("JSON");
    assert_eq!((&first["hand"], &first["hand_number"]), (&id.into(), &2.into()));
}

#[test]
fn non_database_files_are_rejected_and_left_unchanged() {
    let folder = tempfile::tempdir().expect("a folder");
    let missing = folder.path().join("missing.db");
    assert_exit(&reconcile(&missing, &[]), 2, &["missing.db", "No such file"]);
    assert!(!missing.exists(), "no database is made");

    let files = [("empty.db", &b""[..]), ("letter.txt", b"Dear auditor"), ("short.db", b"SQLite format 3\0")];
    for (name, content) in files {
        let other = folder.path().join(name);
        std::fs::write(&other, content).expect("a file");
        for command in [&["reconcile"][..], &["recover"], &["keys", "list"]] {
            let url = format!("sqlite:{}", other.display());
            assert_exit(
                &run(&[command, &["--database", &url]].concat()),
                2,
                &[name, "it is not a database of this service"],
            );
            assert_eq!(std::fs::read(&other).expect("the file"), content, "{name} is left alone by {command:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reconcile_rpc_returns_findings_and_summary() {
    let played = PlayedDb::new().await;
    let path = played.copy();
    assert_exit(&reconcile(&path, &[]), 0, &[]);
    assert_exit(&run(&["recover", "--moved", "--database", &path.display().to_string()]), 0, &[]);
    let serve = ServeProcess::start(&path);

    let (findings, summary) = reconcile_by_rpc(&serve, "").await.expect("an answer");
    assert_eq!(findings, []);
    assert_eq!((summary.table_count, summary.hand_count, summary.wallet_count), (2, 4, 5));

    let (findings, summary) = reconcile_by_rpc(&serve, &TABLE.to_string()).await.expect("an answer");
    assert_eq!((findings, summary.table_count, summary.wallet_count), (vec![], 1, 0));

    assert_error(&reconcile_by_rpc(&serve, "nine").await.expect_err("no id"), "InvalidArgument FIELD_INVALID");
    assert_error(&reconcile_by_rpc(&serve, UNKNOWN_TABLE).await.expect_err("no table"), "NotFound TABLE_NOT_FOUND");
    assert_eq!(serve.terminate(), Some(0));

    tamper(&path, DAMAGE).await;
    let serve = ServeProcess::start(&path);
    let (findings, _) = reconcile_by_rpc(&serve, "").await.expect("an answer");
    let types: Vec<pb::FindingType> = findings.iter().map(pb::Finding::r#type).collect();
    assert_eq!(types, [pb::FindingType::Balance, pb::FindingType::Total]);
    assert_eq!(findings[0].player_id, "p1-of-2");
    assert_eq!(findings[0].text, "wallet of p1-of-2: the balance is 95, replay gives 100");

    let (findings, _) = reconcile_by_rpc(&serve, &EMPTY_TABLE.to_string()).await.expect("an answer");
    assert_eq!(findings, [], "the damage is elsewhere");
    assert_eq!(serve.terminate(), Some(0));
}

/// Calls `Reconcile` and returns all findings and the summary, which must be in the last message.
async fn reconcile_by_rpc(
    serve: &ServeProcess,
    table_id: &str,
) -> Result<(Vec<pb::Finding>, pb::ReconcileSummary), Status> {
    let mut client = serve.client().await;
    let request = pb::ReconcileRequest { table_id: table_id.to_owned(), ..pb::ReconcileRequest::default() };
    let mut responses = client.audits.reconcile(request).await?.into_inner();

    let mut findings = Vec::new();
    let mut summary = None;
    while let Some(response) = responses.message().with_timeout("a message").await? {
        assert_eq!(summary, None, "something comes after the summary");
        assert!(response.records_checked <= response.records_total, "{response:?}");
        assert_eq!(response.not_checked.iter().any(|what| what.contains("webhooks")), response.summary.is_some());
        findings.extend(response.findings);
        summary = response.summary;
    }

    let summary = summary.expect("a summary");
    assert_eq!(usize::try_from(summary.finding_count), Ok(findings.len()));
    Ok((findings, summary))
}
