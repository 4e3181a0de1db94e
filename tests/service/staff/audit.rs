//! Tests that an audit replays the suspension cases, and reports what a player did while suspended.

use std::assert_matches;
use std::time::Duration;

use razz_dealer::internal::audit::{Baselines, Extent, Scope, check, check_since};
use razz_dealer::internal::dealer::Decks;
use razz_dealer::pb;
use support::requests::{add_chips, leave_seat, settings, sit_in, sit_out, take_seat, withdraw};
use support::test_dealer::{TestDb, TestDealer, sealing_key};
use support::test_server::TestServer;

use super::{reinstate, suspend};

support::on_both_stores!(
    audit_reports_play_inside_a_suspension: slow,
    audit_reports_a_suspended_player_who_is_still_dealt_in: slow,
    audit_reports_staff_records_with_impossible_times: slow,
    audit_replays_the_cases: slow,
);

/// The records of player 1 that a freeze forbids, in the order in which an audit reports them.
const FORBIDDEN: [&str; 4] = [
    "record 2: player-1 bought in",
    "record 3: player-1 bought in",
    "record 5: player-1 sat in",
    "record 4: player-1 withdrew chips",
];

/// Staff records of player 1 that the owner plants after the play. Each is a kind and a time in minutes from now. Then
/// follow the numbers of `FORBIDDEN` records that must be findings and warnings, and a part of another warning.
type Case = (&'static [(&'static str, i64)], usize, usize, &'static str);
const CASES: [Case; 9] = [
    (&[("freeze", -600)], 4, 0, ""),
    (&[("suspend", -600)], 3, 0, ""),
    (&[("suspend", -600), ("freeze", -30)], 3, 1, ""),
    (&[("freeze", -600), ("reinstate", -300)], 0, 0, ""),
    // A clock step or a stall can explain a record near either end.
    (&[("freeze", -30)], 0, 4, ""),
    (&[("freeze", -600), ("reinstate", 30)], 0, 4, "is in the future"),
    // Here the staff records show that the clock was set back.
    (&[("revoke", -10), ("freeze", -600)], 0, 4, "staff record 2: its time is"),
    // Anyone who can append a staff record could fake this step.
    (&[("freeze", -600), ("revoke", 0), ("revoke", -900)], 4, 0, "staff record 3: its time is"),
    (&[("freeze", 600)], 0, 0, "is in the future"),
];

/// Runs `sql` while no dealer serves, because one that saw a staff record vanish would hold the room. Returns a new
/// server, which has seen none.
async fn tamper_and_restart(db: &TestDb, server: TestServer, sql: &str) -> TestServer {
    let store = server.stop_server().await;
    db.tamper(sql).await;
    let dealer = TestDealer::with_store(store, sealing_key(1), Decks::OsEntropy);
    TestServer::serve(dealer.store, dealer.dealer, Into::into).await
}

/// Replaces all staff records with these rows of `kind`, `case_id`, `case_kind` and minutes from now.
async fn plant_staff_records(
    db: &TestDb,
    server: TestServer,
    rows: impl Iterator<Item = (&str, &str, &str, i64)>,
) -> TestServer {
    let mut sql = "DELETE FROM staff_records;".to_owned();
    for (number, (kind, case_id, case_kind, minutes)) in (1..).zip(rows) {
        let (time, hash) = match db {
            TestDb::Sqlite(_) => (format!("(unixepoch() + {minutes} * 60) * 1000000"), "zeroblob(32)"),
            TestDb::Postgres(_) => (format!("now() + interval '{minutes} min'"), "sha256('')"),
        };
        sql += &[
            "INSERT INTO staff_records VALUES ",
            &format!("({number}, {time}, '{kind}', 'player-1', '', '', 'id {number}', {hash}, "),
            &format!("'{case_id}', nullif('{case_kind}', ''));"),
        ]
        .concat();
    }
    tamper_and_restart(db, server, &sql).await
}

/// Returns the findings and warnings of a full audit, after checking that an audit with a state file agrees.
async fn audit(server: &TestServer) -> (Vec<String>, Vec<String>) {
    let scope = Scope::default();
    let (report, ended) = check(&*server.store, &scope, &mut |_| {}).await;
    ended.expect("a whole audit");
    let first =
        check_since(&*server.store, &scope, Some(&Baselines::default()), Extent::New, None, &mut |_| {}).await.0;
    assert_eq!(first.records.findings, report.records.findings);
    (
        report.records.findings.iter().map(ToString::to_string).collect(),
        report.warnings.into_iter().map(|warning| warning.text).collect(),
    )
}

/// Starts a server whose records have the real time.
async fn start_server(db: &TestDb) -> TestServer {
    let dealer = TestDealer::open(db, sealing_key(1)).await;
    let mut server = TestServer::serve(dealer.store, dealer.dealer, Into::into).await;
    server.create_table(settings(pb::RulesPreset::Club)).await;
    server.deposit(1, 1_000).await;
    server
}

async fn audit_reports_play_inside_a_suspension(db: &TestDb) {
    let mut server = start_server(db).await;
    server.client.tables.take_seat(take_seat(1, 200)).await.expect("a seat");
    server.client.tables.add_chips(add_chips(1, 10)).await.expect("chips");
    server.client.tables.sit_out(sit_out(1)).await.expect("out");
    server.client.tables.sit_in(sit_in(1)).await.expect("in");
    server.client.wallets.withdraw(withdraw(1, 10)).await.expect("withdrawn");
    let count_forbidden =
        |lines: &[String]| lines.iter().filter(|line| FORBIDDEN.iter().any(|it| line.contains(it))).count();

    // No clock explains that a suspended player is still playing.
    server = plant_staff_records(db, server, [("freeze", "", "", -1)].into_iter()).await;
    let (findings, warnings) = audit(&server).await;
    // The three table records are findings, and the withdrawal is a warning.
    assert_eq!((count_forbidden(&findings), count_forbidden(&warnings)), (3, 1), "{findings:#?} {warnings:#?}");

    server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    for (records, finding_count, warning_count, other) in CASES {
        server = plant_staff_records(db, server, records.iter().map(|&(kind, minutes)| (kind, "", "", minutes))).await;
        let (findings, warnings) = audit(&server).await;

        let context = format!("{records:?}: {findings:#?} {warnings:#?}");
        assert_eq!(
            [findings.len(), count_forbidden(&findings), count_forbidden(&warnings)],
            [finding_count, finding_count, warning_count],
            "{context}"
        );
        assert!(other.is_empty() || warnings.iter().any(|warning| warning.contains(other)), "{context}");
    }
    server.stop().await;
}

async fn audit_reports_a_suspended_player_who_is_still_dealt_in(db: &TestDb) {
    let mut server = start_server(db).await;
    server.deposit(2, 1_000).await;
    for number in [1, 2] {
        server.client.tables.take_seat(take_seat(number, 200)).await.expect("a seat");
    }

    // The suspension must begin after the buy-ins, and more than the audit's tolerance before the deal.
    tokio::time::sleep(Duration::from_secs(1)).await;
    server = plant_staff_records(db, server, [("suspend", "", "", 0)].into_iter()).await;
    tokio::time::sleep(Duration::from_secs(6)).await;
    for _ in 0..2 {
        let hand = server.deal().await;
        server.play_out(hand).await;
    }

    let is_deal = |lines: &[String]| matches!(lines, [only] if only.contains("player-1 was dealt in"));
    let (findings, warnings) = audit(&server).await;
    assert!(is_deal(&findings) && warnings.is_empty(), "{findings:#?} {warnings:#?}");

    // A stall can explain the deals once the player has left.
    server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    let (findings, warnings) = audit(&server).await;
    assert!(findings.is_empty() && is_deal(&warnings), "{findings:#?} {warnings:#?}");
    server.stop().await;
}

async fn audit_reports_staff_records_with_impossible_times(db: &TestDb) {
    let mut server = start_server(db).await;
    server.dealer.log().catch_up().await.expect("hashed");
    let records = [("suspend", "", "", -600), ("reinstate", "", "", -300)];

    let mut baselines = Baselines::default();
    // Both records are hours old. That is suspicious only for the second, which the first audit did not see.
    for (count, is_backdated) in [(1, false), (2, true)] {
        server = plant_staff_records(db, server, records[..count].iter().copied()).await;
        let (report, next) =
            check_since(&*server.store, &Scope::default(), Some(&baselines), Extent::New, None, &mut |_| {}).await;
        assert_eq!(
            report.warnings.iter().any(|warning| warning.text.contains("is before the last check")),
            is_backdated,
            "{report:#?}"
        );
        baselines = next.expect("a whole audit").expect("baselines");
    }

    let infinity = if matches!(db, TestDb::Sqlite(_)) { "9223372036854775807" } else { "'infinity'" };
    let misdate = format!("UPDATE staff_records SET stored_at = {infinity} WHERE number = 2");
    server = tamper_and_restart(db, server, &misdate).await;
    assert_eq!(audit(&server).await.0, ["database: staff record 2 has an invalid time"]);
    server.stop().await;
}

async fn audit_replays_the_cases(db: &TestDb) {
    let mut server = start_server(db).await;
    let freeze = pb::SuspendPlayerRequest { case_id: "card".to_owned(), block_withdrawals: true, ..suspend(1) };
    server.client.staff.reinstate_player(reinstate(1)).await.expect("the shared case always exists");
    server.client.staff.suspend_player(freeze).await.expect("suspended");
    server.client.staff.suspend_player(suspend(1)).await.expect("suspended");
    server.client.staff.reinstate_player(reinstate(1)).await.expect("reinstated");
    assert_eq!(audit(&server).await, (vec![], vec![]));

    // Each planted record follows this suspension, and comes with a part of its finding. A record has a kind, a case
    // ID, a kind within the case, and a time in minutes from now.
    let open = ("suspend", "self", "", -2);
    for (planted, expected) in [
        (
            ("reinstate", "other", "", -1),
            "record 2 reinstates \"player-1\" in the case \"other\", which was never opened",
        ),
        (("reinstate", "", "", -1), "has the kind `reinstate`, replay gives `suspend`"),
        (("freeze", "self", "suspend", -1), "has the kind `freeze`, replay gives `suspend`"),
        (("revoke", "card", "freeze", -1), "has the kind `revoke`, replay gives `freeze`"),
        (("reinstate", "", "restore", -1), "has the kind `reinstate`, replay gives `restore`"),
    ] {
        server = plant_staff_records(db, server, [open, planted].into_iter()).await;
        let (findings, _) = audit(&server).await;
        assert_matches!(&findings[..], [only] if only.contains(expected), "{planted:?}: {findings:#?}");
    }
    server.stop().await;
}
