//! Tests that an acknowledged finding does not fail a check, and does not hide other findings.

use serde_json::Value;
use support::command::RunOutput;
use support::forged_db::{Operation, Step};
use support::model::player;

use super::command_and_rpc::assert_exit;
use super::owner::history;
use super::state::AuditedDb;

const LAST_HAND: &str = "hand = (SELECT hand FROM hands WHERE number = 2)";

impl AuditedDb {
    /// Runs a full check and returns the IDs of its findings.
    pub fn finding_ids(&self) -> Vec<String> {
        let id = |line: &str| line.parse::<Value>().expect("JSON")["id"].as_str().map(str::to_owned);
        self.check(&["--full", "--json"]).out.lines().filter_map(id).collect()
    }

    pub fn acknowledge(&self, ids: &[String]) -> RunOutput {
        self.check(&["--acknowledge", &ids.join(","), "--reason", "ticket 7\u{1b}[2J"])
    }

    /// Runs an incremental check and then a full check. Both must exit with `code` and print all of `words`.
    pub fn assert_both_checks_exit(&self, code: i32, words: &[&str]) {
        for options in [&[][..], &["--full"]] {
            assert_exit(&self.check(options), code, words);
        }
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn acknowledged_finding_is_tolerated_until_the_damage_changes() {
    let early = "stored_at = stored_at - 9000000";
    let zeros = "bytes = zeroblob(9)";
    let of_hand = format!("{LAST_HAND} AND seq = 2");
    let of_ann = "player = 'ann' AND seq = 1";

    // Each case has an SQL table, the rows to damage, the damage to acknowledge, and further damage.
    // The further damage changes the text of the finding only in the first case.
    for (table, rows, damage, further) in [
        ("wallets", "player = 'cy'", "balance = 301", "balance = 302"),
        ("wallet_records", of_ann, early, "stored_at = stored_at - 1"),
        ("table_records", "request_id = '3'", early, "stored_at = stored_at - 1"),
        ("hand_records", &of_hand, early, "stored_at = stored_at - 1"),
        ("hand_records", &of_hand, zeros, "bytes = zeroblob(10)"),
        ("hands", LAST_HAND, "sealed = zeroblob(9)", "sealed = x'000000000000000001'"),
    ] {
        let mut audited = AuditedDb::new().await;
        audited.owner.run(&format!("UPDATE {table} SET {damage} WHERE {rows}")).await;
        let ids = audited.finding_ids();

        let accepted = audited.acknowledge(&ids);
        assert_exit(&accepted, 0, &[&format!("[id {}] (at 20", ids[0]), "ticket 7"]);
        assert!(!accepted.out.contains('\u{1b}'));
        audited.assert_both_checks_exit(
            0,
            &["acknowledged: ", &format!("acknowledged findings: {}\n", ids.len()), ": 0 findings\n"],
        );
        let summary: Value = audited.check(&["--json"]).out.parse().expect("only a summary");
        assert_eq!(summary["acknowledged_count"], ids.len());
        assert_eq!(summary["acknowledged"][0]["reason"], "ticket 7\u{1b}[2J");

        audited.owner.run(&format!("UPDATE {table} SET {further} WHERE {rows}")).await;
        audited.assert_both_checks_exit(1, &[]);
        assert_exit(&audited.acknowledge(&ids), 2, &["no finding has the ID"]);

        // Once the damage is repaired, the acknowledgement is no longer mentioned.
        audited.owner.write_and_sign(&audited.honest).await;
        let fixed = audited.check(&["--full"]);
        assert_eq!((fixed.code, fixed.out.contains("acknowledged")), (Some(0), false), "{damage}: {}", fixed.out);
    }
}

#[tokio::test]
async fn acknowledgement_stays_valid_after_further_play() {
    let mut audited = AuditedDb::new().await;
    let mut steps = history();
    let damage = format!("UPDATE hand_records SET bytes = zeroblob(9) WHERE {LAST_HAND} AND seq = 2");
    audited.owner.run(&damage).await;
    assert_exit(&audited.acknowledge(&audited.finding_ids()), 0, &[]);

    // Adding a hand rewrites the database, so the same damage is applied again.
    steps.push(Step { id: 50, operation: Operation::Hand { table: 1, seed: 4, calls: 1 } });
    audited.owner.write_and_sign(&audited.owner.books(&steps)).await;
    audited.owner.run(&damage).await;
    audited.assert_both_checks_exit(0, &["acknowledged findings: 1\n"]);

    audited.owner.run(&damage.replace("seq = 2", "seq = 3")).await;
    audited.assert_both_checks_exit(1, &["(changed since it was acknowledged at 20"]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn rejected_acknowledgement_leaves_state_file_unchanged() {
    let mut audited = AuditedDb::new().await;

    for (damage, why) in [
        ("INSERT INTO report_rake VALUES ('', 0, false, 0, '', 1, 1)", "the finding is about the reports"),
        (
            "DELETE FROM report_rake; DELETE FROM tlog_leaves WHERE n = 3",
            "the finding is about the signed log or a checkpoint",
        ),
    ] {
        audited.owner.run(damage).await;
        let ids = audited.finding_ids();
        let before = audited.saved_state();
        assert_ne!(ids, [""; 0]);
        for id in ids.chunks(1) {
            assert_exit(&audited.acknowledge(id), 2, &["is unchanged", why]);
        }
        assert_eq!(audited.saved_state(), before);
    }

    let id = "0123456789abcdef";
    for (options, why) in [
        (&["--acknowledge", id][..], "--reason"),
        (&["--reason", "why"], "--acknowledge"),
        (&["--acknowledge", id, "--reason", " "], "expected 1 to 500 characters"),
        (&["--acknowledge", "all", "--reason", "why"], "expected the 16 hex digits"),
    ] {
        assert_exit(&audited.check(options), 2, &[why]);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn findings_beyond_state_file_limit_still_fail_the_check() {
    let mut audited = AuditedDb::new().await;
    let mut steps = history();
    // The state file keeps 1,000 findings, and these deposits cause 1,001.
    steps.extend((100..1_101).map(|id| Step { id, operation: Operation::Deposit(player("dee"), 1) }));
    audited.owner.write_and_sign(&audited.owner.books(&steps)).await;
    audited.owner.run("UPDATE wallet_records SET stored_at = stored_at - 9000000 WHERE player = 'dee'").await;

    assert_exit(&audited.acknowledge(&audited.finding_ids()), 1, &["more findings than the state file keeps"]);
    assert_exit(&audited.acknowledge(&audited.finding_ids()), 0, &["acknowledged findings: 1001\n"]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn each_lost_staff_record_is_a_separate_finding() {
    let mut audited = AuditedDb::new().await;
    let add = |number: u8, subject: &str| {
        format!(
            "INSERT INTO staff_records (number, kind, subject, reason, caller, request_id, request_hash) \
             VALUES ({number}, 'suspend', '{subject}', 'why', 'desk', 'id', zeroblob(32))"
        )
    };
    audited.owner.run(&[add(1, "ann"), add(2, "bob")].join(";")).await;
    assert_exit(&audited.check(&[]), 0, &["not checked: 2 staff records that no earlier check has seen"]);
    audited.assert_both_checks_exit(0, &["checked: 2 staff records against the state file"]);

    for (lost, next) in [("bob", "cy"), ("cy", "dee")] {
        audited.owner.run("DELETE FROM staff_records WHERE number = 2").await;
        audited.assert_both_checks_exit(
            1,
            &["staff record 2 is missing or changed", &format!("`suspend` of \"{lost}\" by \"desk\"")],
        );
        assert_exit(&audited.acknowledge(&audited.finding_ids()), 0, &[]);
        // The next record reuses the number of the deleted record.
        audited.owner.run(&add(2, next)).await;
        audited.assert_both_checks_exit(0, &[]);
    }

    audited.owner.run(&add(5, "eve")).await;
    audited.assert_both_checks_exit(1, &["staff records 3 to 4 are missing"]);
}

#[tokio::test]
async fn changed_report_version_fails_the_full_check() {
    let mut audited = AuditedDb::new().await;
    assert_exit(&audited.check(&["--full"]), 0, &["checked: the reports"]);

    audited.owner.run("UPDATE report_cursor SET version = version + 1").await;
    assert_exit(&audited.check(&[]), 0, &[]);
    assert_exit(
        &audited.check(&["--full"]),
        2,
        &["another version of the dealer", "an earlier check compared the reports"],
    );

    audited.owner.run("UPDATE report_cursor SET version = version - 1").await;
    audited.assert_both_checks_exit(0, &[]);
}
