//! Tests that an acknowledged finding does not fail a check, and does not hide other findings.

use serde_json::Value;
use support::books::{Step, What};
use support::command::Ended;
use support::model::player;

use super::asked::ends;
use super::owner::history;
use super::state::Audited;

const LAST_HAND: &str = "hand = (SELECT hand FROM hands WHERE number = 2)";

impl Audited {
    /// Runs a full check and returns the IDs of its findings.
    fn ids(&self) -> Vec<String> {
        let id = |line: &str| line.parse::<Value>().expect("JSON")["id"].as_str().map(str::to_owned);
        self.check(&["--full", "--json"]).out.lines().filter_map(id).collect()
    }

    fn acknowledge(&self, ids: &[String]) -> Ended {
        self.check(&["--acknowledge", &ids.join(","), "--reason", "ticket 7\u{1b}[2J"])
    }

    /// Runs an incremental check and then a full check. Both must exit with `code` and print all of `words`.
    fn both_end(&self, code: i32, words: &[&str]) {
        for options in [&[][..], &["--full"]] {
            ends(&self.check(options), code, words);
        }
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn a_finding_is_listed_but_passes_until_it_changes() {
    let (early, zeros) = ("stored_at = stored_at - 9000000", "bytes = zeroblob(9)");
    let (of_hand, of_ann) = (format!("{LAST_HAND} AND seq = 2"), "player = 'ann' AND seq = 1");
    // The further damage changes the text of the finding only in the first case.
    for (table, rows, damage, further) in [
        ("wallets", "player = 'cy'", "balance = 301", "balance = 302"),
        ("wallet_records", of_ann, early, "stored_at = stored_at - 1"),
        ("table_records", "request_id = '3'", early, "stored_at = stored_at - 1"),
        ("hand_records", &of_hand, early, "stored_at = stored_at - 1"),
        ("hand_records", &of_hand, zeros, "bytes = zeroblob(10)"),
        ("hands", LAST_HAND, "sealed = zeroblob(9)", "sealed = x'000000000000000001'"),
    ] {
        let mut house = Audited::new().await;
        house.owner.run(&format!("UPDATE {table} SET {damage} WHERE {rows}")).await;
        let ids = house.ids();
        let accepted = house.acknowledge(&ids);
        ends(&accepted, 0, &[&format!("[id {}] (at 20", ids[0]), "ticket 7"]);
        assert!(!accepted.out.contains('\u{1b}'));
        house.both_end(0, &["acknowledged: ", &format!("acknowledged findings: {}\n", ids.len()), ": 0 findings\n"]);
        let summary: Value = house.check(&["--json"]).out.parse().expect("only a summary");
        assert_eq!(summary["acknowledged_count"], ids.len());
        assert_eq!(summary["acknowledged"][0]["reason"], "ticket 7\u{1b}[2J");

        house.owner.run(&format!("UPDATE {table} SET {further} WHERE {rows}")).await;
        house.both_end(1, &[]);
        ends(&house.acknowledge(&ids), 2, &["no finding has the ID"]);
        house.owner.sign(&house.honest).await;
        let fixed = house.check(&["--full"]);
        assert_eq!((fixed.code, fixed.out.contains("acknowledged")), (Some(0), false), "{damage}: {}", fixed.out);
    }
}

#[tokio::test]
async fn play_goes_on_after_a_damaged_hand_whose_rest_stays_covered() {
    let (mut house, mut steps) = (Audited::new().await, history());
    let damage = format!("UPDATE hand_records SET bytes = zeroblob(9) WHERE {LAST_HAND} AND seq = 2");
    house.owner.run(&damage).await;
    ends(&house.acknowledge(&house.ids()), 0, &[]);
    steps.push(Step { id: 50, what: What::Hand { table: 1, seed: 4, calls: 1 } });
    house.owner.sign(&house.owner.books(&steps)).await;
    house.owner.run(&damage).await;
    house.both_end(0, &["acknowledged findings: 1\n"]);
    house.owner.run(&damage.replace("seq = 2", "seq = 3")).await;
    house.both_end(1, &["(changed since it was acknowledged at 20"]);
}

#[tokio::test]
async fn a_refused_acknowledgement_leaves_the_file_unchanged() {
    let mut house = Audited::new().await;
    for (damage, why) in [
        ("INSERT INTO report_rake VALUES ('', 0, false, 0, '', 1, 1)", "it is about the reports"),
        ("DELETE FROM report_rake; DELETE FROM tlog_leaves WHERE n = 3", "it is about the signed log or a checkpoint"),
    ] {
        house.owner.run(damage).await;
        let (ids, before) = (house.ids(), house.saved());
        assert!(!ids.is_empty());
        for id in ids.chunks(1) {
            ends(&house.acknowledge(id), 2, &["is unchanged", why]);
        }
        assert_eq!(house.saved(), before);
    }
    let id = "0123456789abcdef";
    for (options, why) in [
        (&["--acknowledge", id][..], "--reason"),
        (&["--reason", "why"], "--acknowledge"),
        (&["--acknowledge", id, "--reason", " "], "expected 1 to 500 characters"),
        (&["--acknowledge", "all", "--reason", "why"], "expected the 16 hex digits"),
    ] {
        ends(&house.check(options), 2, &[why]);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn findings_that_the_file_had_no_room_for_still_fail() {
    let (mut house, mut steps) = (Audited::new().await, history());
    steps.extend((100..1_101).map(|id| Step { id, what: What::Deposit(player("dee"), 1) }));
    house.owner.sign(&house.owner.books(&steps)).await;
    house.owner.run("UPDATE wallet_records SET stored_at = stored_at - 9000000 WHERE player = 'dee'").await;
    ends(&house.acknowledge(&house.ids()), 1, &["more findings than the state file keeps"]);
    ends(&house.acknowledge(&house.ids()), 0, &["acknowledged findings: 1001\n"]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn each_loss_of_a_staff_record_is_a_finding_of_its_own() {
    let mut house = Audited::new().await;
    let add = |number: u8, subject: &str| {
        format!(
            "INSERT INTO staff_records (number, kind, subject, reason, caller, request_id, request_hash) \
             VALUES ({number}, 'suspend', '{subject}', 'why', 'desk', 'id', zeroblob(32))"
        )
    };
    house.owner.run(&[add(1, "ann"), add(2, "bob")].join(";")).await;
    ends(&house.check(&[]), 0, &["not checked: 2 staff records that no earlier check has seen"]);
    house.both_end(0, &["checked: 2 staff records against the state file"]);
    for (lost, next) in [("bob", "cy"), ("cy", "dee")] {
        house.owner.run("DELETE FROM staff_records WHERE number = 2").await;
        house.both_end(1, &["staff record 2 is missing or changed", &format!("`suspend` of \"{lost}\" by \"desk\"")]);
        ends(&house.acknowledge(&house.ids()), 0, &[]);
        // The next record reuses the number of the deleted record.
        house.owner.run(&add(2, next)).await;
        house.both_end(0, &[]);
    }
    house.owner.run(&add(5, "eve")).await;
    house.both_end(1, &["staff records 3 to 4 are missing"]);
}

#[tokio::test]
async fn a_full_check_fails_once_it_can_no_longer_compare_the_reports() {
    let mut house = Audited::new().await;
    ends(&house.check(&["--full"]), 0, &["checked: the reports"]);
    house.owner.run("UPDATE report_cursor SET version = version + 1").await;
    ends(&house.check(&[]), 0, &[]);
    ends(&house.check(&["--full"]), 2, &["another version of the dealer", "an earlier check compared the reports"]);
    house.owner.run("UPDATE report_cursor SET version = version - 1").await;
    house.both_end(0, &[]);
}
