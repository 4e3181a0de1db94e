//! Looks for gaps in the audit with a property: if a full audit passes, no answer of the API, the reports or the views
//! has changed about what its state file had already seen.
//!
//! The owner of the database makes one alteration at a time. Only if the audit passes does a dealer start, and its
//! answers must then be those of the unaltered room, unless `exemptions` says why not.

mod alteration;
mod answers;
mod database;
mod exemptions;
mod named;
mod room;
mod rows;

use std::collections::BTreeMap;

use razz_dealer::internal::audit::Extent;
use razz_dealer::internal::lab::players::Dice;
use support::test_dealer::TestDb;
use support::{on_both_stores, sample};

use alteration::{Alteration, Applied, RowChange, Sandbox};
use answers::{Answers, changed_questions, describe_change};
use room::Room;

on_both_stores!(
    named_alterations_fail_the_audit_or_change_no_answer: slow,
    altered_rows_fail_the_audit_or_change_no_answer: slow,
    altered_subtree_hashes_fail_the_audit_or_change_no_answer: slow,
);

/// This table gets its first row at 256 leaves. It has a room of its own, because so long a log slows every audit.
const SUBTREE_HASHES: &str = "tlog_hashes";

/// How often the sweep checks that the undone alterations have left nothing behind, which would fail every later audit.
const CONTROL_INTERVAL: usize = 20;

/// The number of alterations at the start of a sweep that a nightly audit must find too.
const NIGHTLY_SAMPLE: usize = 300;

async fn named_alterations_fail_the_audit_or_change_no_answer(db: &TestDb) {
    let room = Room::build(db, 0).await;
    let mut sandbox = Sandbox::new(&room).await;
    let alterations = named::named_alterations(&mut sandbox.owner, &room).await;
    sandbox.close().await;

    sweep(&room, &alterations).await;
}

async fn altered_rows_fail_the_audit_or_change_no_answer(db: &TestDb) {
    let size = sample_size();
    // The stamps decide only whether a dealer serves, and no answer depends on them.
    sweep_rows(&Room::build(db, 0).await, |table| table != SUBTREE_HASHES && table != "stamps", size).await;
}

async fn altered_subtree_hashes_fail_the_audit_or_change_no_answer(db: &TestDb) {
    let size = sample_size().div_ceil(25);
    sweep_rows(&Room::build(db, 256).await, |table| table == SUBTREE_HASHES, size).await;
}

/// There are about 4,000 alterations of rows on each store, and `tests/run --long` tries them all.
fn sample_size() -> usize {
    sample::size("RAZZ_ALTERED_ROWS", 20, 75)
}

/// Tries a seeded sample of `size` alterations of the rows in the tables that `includes` accepts.
async fn sweep_rows(room: &Room, includes: fn(&str) -> bool, size: usize) {
    let mut sandbox = Sandbox::new(room).await;
    let mut changes = rows::row_changes(&mut sandbox.owner, room, includes).await;
    sandbox.close().await;

    Dice::new(5, 0).shuffle(&mut changes);
    let alterations: Vec<Alteration> = changes.into_iter().take(size).map(Alteration::Row).collect();
    sweep(room, &alterations).await;
}

/// Tries each alteration, and fails with a list of all that the audit missed.
async fn sweep(room: &Room, alterations: &[Alteration]) {
    let expected = expected_answers(room).await;

    let mut sandbox = Sandbox::new(room).await;
    let mut counts = BTreeMap::<&str, usize>::new();
    let mut misses = Vec::new();
    for (index, alteration) in alterations.iter().enumerate() {
        let outcome = match try_alteration(room, &mut sandbox, alteration, &expected, index < NIGHTLY_SAMPLE).await {
            Ok(outcome) => outcome,
            Err(miss) => {
                misses.push(format!("{alteration:?}\n  dropped: {:.300}\n  {miss}", sandbox.dropped.join("; ")));
                "missed"
            }
        };
        *counts.entry(outcome).or_default() += 1;

        sandbox = sandbox.reset(room).await;
        if index % CONTROL_INTERVAL == 0 {
            assert_eq!(full_audit(room, &mut sandbox).await, [""; 0], "after undoing {alteration:?}");
        }
    }
    sandbox.close().await;

    println!("{counts:#?}");
    assert!(misses.is_empty(), "the audit missed {} alterations:\n{}", misses.len(), misses.join("\n"));
}

/// Returns the answers of the unaltered room, after checking that they show a harmful alteration.
async fn expected_answers(room: &Room) -> Answers {
    let mut sandbox = Sandbox::new(room).await;
    let expected = answers::collect(room, &mut sandbox).await;

    sandbox = sandbox.reset(room).await;
    let harmful = "UPDATE wallet_records SET amount = amount + 1 WHERE player = 'ann' AND seq = 1; \
                   UPDATE report_totals SET units = units + 1; DELETE FROM report_openings";
    sandbox.apply(&Alteration::Script(harmful.to_owned())).await;
    let altered = answers::collect(room, &mut sandbox).await;
    sandbox.close().await;

    let changed = changed_questions(&expected, &altered);
    for call in ["GetBooks", "GetPeriodBooks", "GetStatement", "ListBalances", "ListDeckOpenings"] {
        assert!(changed.iter().any(|question| question.contains(call)), "{call}: {changed:#?}");
    }
    expected
}

/// Returns the name of the outcome, or a description of what the audit missed.
async fn try_alteration(
    room: &Room,
    sandbox: &mut Sandbox,
    alteration: &Alteration,
    expected: &Answers,
    includes_nightly: bool,
) -> Result<&'static str, String> {
    if sandbox.apply(alteration).await == Applied::Impossible {
        return Ok("impossible");
    }

    let findings = full_audit(room, sandbox).await;
    if !findings.is_empty() {
        if let (Alteration::Row(change), true) = (alteration, includes_nightly) {
            check_nightly_audit(room, sandbox, change, &findings).await?;
        }
        return Ok("found");
    }

    let answers = answers::collect(room, sandbox).await;
    let changed = changed_questions(expected, &answers);
    let Some(first) = changed.first() else { return Ok("harmless") };
    exemptions::find_exemption(room, alteration, &changed).ok_or_else(|| {
        let mut methods: Vec<&str> = changed.iter().filter_map(|question| question.split(' ').next()).collect();
        methods.dedup();
        format!("changed: {}\n  first: {}", methods.join(", "), describe_change(first, expected, &answers))
    })
}

async fn full_audit(room: &Room, sandbox: &mut Sandbox) -> Vec<String> {
    match sandbox.audit_store().await {
        Ok(store) => room.audit(&*store, &room.baselines, Extent::Full).await,
        Err(error) => vec![format!("error: {error}")],
    }
}

/// Checks that a nightly audit finds what the full one did, if the row is one that it reads. It reads the rows of all
/// tables and wallets, and every hand since its baselines, but does not look for stray rows or compare pinned columns.
async fn check_nightly_audit(
    room: &Room,
    sandbox: &mut Sandbox,
    change: &RowChange,
    findings: &[String],
) -> Result<(), String> {
    let baselines = match change.table.as_str() {
        "tables" | "wallets" | "tlog_head" | "staff_records" => &room.baselines,
        "hands" | "hand_records" | "hand_players" | "table_records" => &room.early_baselines,
        _ => return Ok(()),
    };
    let is_stray = change.target == alteration::COPY || findings.iter().all(|finding| finding.starts_with("stray"));
    let is_pinned = ["stored_at", "ended"].contains(&change.target.as_str());
    if is_stray || is_pinned || !sandbox.dropped.is_empty() {
        return Ok(());
    }

    let store = sandbox.audit_store().await.map_err(|error| error.to_string())?;
    if room.audit(&*store, baselines, Extent::New).await.is_empty() {
        return Err(format!("only a full audit finds: {findings:?}"));
    }
    Ok(())
}
