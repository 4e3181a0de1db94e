//! Tests the audit of the log's tree against checkpoints and earlier audits, and while the log changes.

use std::assert_matches;

use razz_dealer::internal::audit::{AuditResult, Baselines, Report, Scope};
use razz_dealer::internal::evidence::{Head, TreeHash};

use super::assert_log_findings;
use crate::log::signed_db::{OVER_ONE_TILE, SignedDb};

/// The size of a short log. Its leaves 8 to 11 are those of Cy's records 1 to 4.
const LEAVES: usize = 12;

/// Returns SQL that adds leaf 12, for a record of Cy's with the number `seq` and a hash of zeros.
fn append_leaf_sql(seq: u64) -> String {
    format!("INSERT INTO tlog_leaves VALUES ({LEAVES}, unhex(printf('5702%s%016x%064x', hex('cy'), {seq}, 0)))")
}

/// Returns a scope with checkpoints of these sizes. Those in `forged` have a wrong root.
fn with_checkpoints(db: &SignedDb, intact: &[usize], forged: &[u64]) -> Scope {
    let forged = forged.iter().map(|&size| Head { size, root: TreeHash([0; 32]) });
    Scope { checkpoints: intact.iter().map(|&size| db.books.head(size)).chain(forged).collect(), ..Scope::default() }
}

async fn audit_for_baselines(db: &mut SignedDb) -> Baselines {
    db.audit(&Scope::default(), None, "").await.1.expect("a whole audit").expect("an intact log")
}

async fn audit_damage(db: &mut SignedDb, damage: &str, scope: &Scope, earlier: Option<&Baselines>) -> Report {
    db.restore_and_run(damage).await;
    let (report, ended) = db.audit(scope, earlier, "").await;
    ended.expect("a whole audit");
    report
}

#[tokio::test(flavor = "multi_thread")]
async fn finding_about_a_checkpoint_locates_the_first_change() {
    let mut db = SignedDb::with_leaves(LEAVES).await;
    // Each case has the sizes of the intact and the forged checkpoints, and the finding after "the checkpoint".
    let cases: &[(&[usize], &[u64], &str)] = &[
        (&[], &[10], "of size 10 * give. The first change is in leaves 0 to 9, where the log has: wallet of ann"),
        (&[], &[11, 12], "of size 11 * give. The first change is in leaves 0 to 10. Later * that fail too: 1"),
        (&[1], &[2], "of size 2 * of size 1 matches. The first change is in leaf 1, where the log has: wallet of bob"),
        (&[2], &[2], "of size 2 * The checkpoint of size 2 matches, so two different logs were signed"),
        (&[3], &[2], "of size 2 * The checkpoint of size 3 matches, so two different logs were signed"),
        (&[12], &[13], "has the size 13, but the log has only 12 leaves. * in leaf 12, where the log has: nothing"),
    ];

    for (intact, forged, expected) in cases {
        let scope = with_checkpoints(&db, intact, forged);

        let report = audit_damage(&mut db, "", &scope, None).await;

        assert_log_findings(&report, &[&format!("log: the checkpoint {expected}")], &format!("{forged:?}"));
        assert_eq!(report.log[0].what.contains("Later checkpoints"), forged.len() > 1, "{forged:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn log_may_grow_but_not_shrink_during_an_audit() {
    let mut db = SignedDb::with_leaves(LEAVES).await;
    let hash_until =
        |size| format!("INSERT INTO tlog_hashes VALUES (1, 0, zeroblob(32)); UPDATE tlog_head SET size = {size}");
    // Each case has SQL that runs during the audit, and the expected findings. A stored hash covers 256 leaves.
    let cases: &[(&str, &[&str])] = &[
        (&append_leaf_sql(5), &[]),
        (&hash_until(256), &[]),
        (&hash_until(255), &["log: there is a hash of leaves 0 to 255, but the stored head has 255 leaves"]),
        (
            "DELETE FROM tlog_leaves WHERE n = 11",
            &[
                "wallet of cy, record 4: it is not in the log",
                "log: there is a gap at leaf 11",
                "log: the stored head has the size 12, but the log has only 11 leaves",
                "log: the stored checkpoint has the size 12, but the log has only 11 leaves",
            ],
        ),
    ];

    for (meanwhile, expected) in cases {
        db.restore_and_run("").await;

        let (report, ended) = db.audit(&Scope::default(), None, meanwhile).await;

        ended.expect("a whole audit");
        assert_log_findings(&report, expected, meanwhile);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn incremental_audit_reports_lost_and_surplus_leaves() {
    const SHRUNK: &str = "log: it had 12 hashed leaves at the last check, but has only 11, as after a restore";
    const UNMATCHED: &str = "log: some of its leaves belong to no table or wallet";
    let mut db = SignedDb::with_leaves(LEAVES).await;
    let earlier = audit_for_baselines(&mut db).await;
    let cases: &[(&str, &[&str])] = &[
        ("", &[]),
        ("DELETE FROM tlog_leaves WHERE n = 11", &[SHRUNK]),
        ("UPDATE tlog_head SET size = 11", &[SHRUNK]),
        (
            "UPDATE tlog_head SET root = zeroblob(32)",
            &["log: the stored head of size 12 * The first 12 were taken from the last check, and may have changed"],
        ),
        (&append_leaf_sql(0), &[UNMATCHED]),
        (&append_leaf_sql(1), &["wallet of cy, record 1: it is logged again since the last check", UNMATCHED]),
        (&append_leaf_sql(4), &["wallet of cy, record 4: it is logged again since the last check", UNMATCHED]),
        (&append_leaf_sql(5), &["wallet of cy, record 5: it is missing, but it is in leaf 12 of the log"]),
        (&append_leaf_sql(6), &[UNMATCHED]),
    ];

    for (damage, expected) in cases {
        let report = audit_damage(&mut db, damage, &Scope::default(), Some(&earlier)).await;

        assert_log_findings(&report, expected, damage);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn incremental_audit_accepts_an_older_checkpoint_only_with_a_proof() {
    const MISMATCH: &[&str] = &["log: the checkpoint of size 258 has the root *, which the leaves do not give"];
    let mut db = SignedDb::with_leaves(OVER_ONE_TILE).await;
    let earlier = audit_for_baselines(&mut db).await;
    let intact = with_checkpoints(&db, &[258], &[]);
    let forged = with_checkpoints(&db, &[100], &[258]);
    let cases = [
        ("", &intact, &[][..]),
        ("", &forged, MISMATCH),
        ("DELETE FROM tlog_hashes", &intact, MISMATCH),
        ("UPDATE tlog_hashes SET hash = x'00'", &intact, MISMATCH),
    ];

    for (damage, scope, expected) in cases {
        let report = audit_damage(&mut db, damage, scope, Some(&earlier)).await;

        assert_log_findings(&report, expected, damage);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_read_of_a_proof_ends_the_audit_without_a_finding() {
    let mut db = SignedDb::with_leaves(LEAVES).await;
    let earlier = audit_for_baselines(&mut db).await;
    let scope = with_checkpoints(&db, &[LEAVES - 1], &[]);

    // Nothing was logged since the earlier audit, so only the proof reads leaves.
    let (report, ended) = db.audit(&scope, Some(&earlier), "DROP TABLE tlog_leaves").await;

    let error = ended.expect_err("the leaves cannot be read");
    assert!(error.to_string().contains("no such table: tlog_leaves"), "{error}");
    assert_eq!(report.log, []);
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_that_finds_a_damaged_hash_saves_no_baselines() {
    let mut db = SignedDb::with_leaves(OVER_ONE_TILE).await;
    let cases = [
        ("DELETE FROM tlog_hashes", "the stored hash of leaves 0 to 255 is missing"),
        ("UPDATE tlog_hashes SET hash = zeroblob(32)", "the stored hash of leaves 0 to 255 is wrong"),
        ("UPDATE tlog_hashes SET hash = x'00'", "a stored hash does not have 32 bytes"),
        ("INSERT INTO tlog_hashes VALUES (4, 0, x'00')", "a stored hash does not have 32 bytes"),
    ];

    for (damage, expected) in cases {
        db.restore_and_run(damage).await;

        let (report, baselines) = db.audit(&Scope::default(), None, "").await;

        let findings = AuditResult::from(report).findings;
        assert_matches!(&findings[..], [one] if one.to_string().ends_with(expected), "{damage}: {findings:#?}");
        assert_eq!(baselines, Ok(None), "{damage}");
    }
}
