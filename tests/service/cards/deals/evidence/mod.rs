//! Tests promise 4: the evidence of an honest hand verifies, and any other evidence fails with a verdict that says why.

mod command;
mod damaged;
mod receipts;
mod records;
mod rigged;
mod sets;
mod unreadable;
mod work_dir;

use std::collections::BTreeSet;
use std::process::Command;

use razz_dealer::internal::engine::{Event, Outcome, PlayerName, Viewer};
use razz_dealer::internal::fairness::Root;
use razz_dealer::internal::ledger::HandId;
use sqlx::{Connection, SqliteConnection};
use support::command::OutputWithTimeout;
use support::forger::{self, ForgedHand, viewer_in_seat};
use support::verifiers::verdict;

/// Returns the number of hands to test, which `RAZZ_EVIDENCE_HANDS` overrides.
fn hand_count() -> usize {
    std::env::var("RAZZ_EVIDENCE_HANDS").map_or(400, |text| text.parse().expect("a number"))
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn evidence_of_random_honest_hands_verifies() {
    let mut events = BTreeSet::new();
    let mut presets = BTreeSet::new();
    let mut has_no_pot = false;

    for (index, mut forged) in (0..).filter_map(ForgedHand::random).take(hand_count()).enumerate() {
        let opening = forged.opening().clone();
        let seat = opening.dealt_in[index % opening.dealt_in.len()].seat;
        for viewer in [Viewer::Public, viewer_in_seat(seat), Viewer::Auditor] {
            assert_eq!(verdict(forged.json(&viewer)), "PROVED", "hand {index} for {viewer:?}");
        }

        presets.insert((opening.settings.rules.preset.name(), opening.rules_revision));
        events.extend(forged.events().map(|event| event.name()));
        has_no_pot |=
            forged.replay().is_some_and(|hand| hand.outcome() == Some(&Outcome::Settled) && hand.awards().is_empty());

        // A record that only voids or settles the hand can be written without the key, so it need not contain a proof.
        let last = forged.records.last_mut().expect("a record");
        if matches!(last.events[..], [Event::HandVoided { .. } | Event::HandSettled { .. }]) {
            (last.proof.nodes, last.proof.deck) = (Vec::new(), None);
            assert_eq!(verdict(forged.json(&Viewer::Public)), "PROVED", "hand {index} without its key");
        }
    }

    // The sample has 21 kinds of event, and each of five presets in two revisions of the rules.
    assert_eq!((events.len(), presets.len()), (21, 10), "all kinds occur: {events:?} {presets:?}");
    assert!(has_no_pot, "in some hand, all fold before there is a pot");
}

/// The test of the players' page searches for the strings used here.
#[test]
fn evidence_with_markup_in_strings_verifies() {
    let (mut forged, [own, _]) = damaged::plain_hand();
    forged.opening().dealt_in[0].name = PlayerName::new("<img src=x> \"Al\"\u{200f}!");
    forged.records.truncate(1);
    forged.records.push(forger::record(vec![Event::HandVoided { reason: "</dd>\u{202e}&amp;".into() }]));
    forged.write_proofs();

    assert_eq!(verdict(forged.json(&viewer_in_seat(own))), "PROVED");
}

#[tokio::test]
async fn finished_hands_from_released_version_verify() {
    let folder = tempfile::tempdir().expect("a folder");
    let packed = support::root().join("tests/compat/releases/00c8bfa/sqlite/database.db.gz");
    let path = folder.path().join("release.db");
    std::fs::write(&path, Command::new("gzip").arg("-dc").arg(packed).output_with_timeout().expect("gzip").stdout)
        .expect("written");
    let mut database = SqliteConnection::connect(&format!("sqlite:{}", path.display())).await.expect("a database");
    let query = sqlx::query_as("SELECT hand, bytes FROM hand_records ORDER BY hand, seq");
    let rows: Vec<(Vec<u8>, Vec<u8>)> = query.fetch_all(&mut database).await.expect("the records");

    let verdict_of = |rows: &[(Vec<u8>, Vec<u8>)]| {
        let hand = HandId(rows[0].0[..].try_into().expect("an id"));
        verdict(forger::signed_evidence(hand, rows.iter().map(|row| row.1.clone()).collect()).to_json(Root([0; 32])))
    };
    let verdicts: Vec<&str> = rows.chunk_by(|one, other| one.0 == other.0).map(verdict_of).collect();

    // Some hands in the released version's database are still open.
    assert_eq!(verdicts, ["PROVED", "PROVED", "PROVED", "NOT_ENDED", "PROVED", "NOT_ENDED", "NOT_ENDED"]);
}
