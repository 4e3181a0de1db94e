//! Tests the message of each check that `verify` applies to signed records.

use razz_dealer::internal::engine::{DeckOrigin, Event, Viewer};
use razz_dealer::internal::evidence::verdict_with_warnings;
use razz_dealer::internal::fairness::{DeckSecret, SaltsKey};
use razz_dealer::internal::record::{HandRecord, OpenDeck};
use support::forger::{self, ForgedHand, signer};

use super::damaged::plain_hand;
use super::work_dir::{FALSE, assert_messages};

type Change = fn(&mut ForgedHand);

const HOUR_US: i64 = 3_600_000_000;

fn last_record(forged: &mut ForgedHand) -> &mut HandRecord {
    forged.records.last_mut().expect("a record")
}

fn open_decks(forged: &mut ForgedHand) -> &mut ForgedHand {
    forged.opening().settings.open_decks = true;
    forged.write_proofs();
    forged
}

fn script_deck(forged: &mut ForgedHand) -> &mut ForgedHand {
    forged.secret = DeckSecret::Script { deck: forged.secret.dealt().deck, salts: SaltsKey::new([5; 32]) };
    forged.opening().bond.origin = DeckOrigin::Scripted;
    forged.write_proofs();
    forged
}

/// Replaces the settlement, if there is one, with a void.
fn void_at_end(forged: &mut ForgedHand) -> &mut ForgedHand {
    last_record(forged).events.pop_if(|event| matches!(event, Event::HandSettled { .. }));
    forged.records.retain(|record| !record.events.is_empty());
    forged.records.push(forger::record(vec![Event::HandVoided { reason: "a test".into() }]));
    forged.write_proofs();
    forged
}

fn void_after_deal(forged: &mut ForgedHand) -> &mut ForgedHand {
    forged.records.truncate(1);
    void_at_end(forged)
}

fn remove_proof_nodes(forged: &mut ForgedHand) {
    for record in &mut forged.records {
        record.proof.nodes.clear();
    }
}

fn changed_evidence(change: Change) -> String {
    let (mut forged, _) = plain_hand();
    change(&mut forged);
    forged.json(&Viewer::Public)
}

#[test]
fn false_record_is_rejected_with_its_reason() {
    let other_origin = "WRONG_DECK_ORIGIN: the opened deck and the first record disagree";
    let cases: [(Change, &str); _] = [
        (|it| it.opening().dealt_in.reverse(), "BAD_RECORD: record 1: hands are numbered from 1, and each list"),
        (|it| it.records.truncate(1), "NOT_ENDED: the hand is incomplete"),
        (|it| it.records[1].origin.actor = "dealer".into(), "WRONG_ACTOR: record 2: it says that"),
        (|it| it.records[0].proof.salts[0][0] ^= 1, "ROOT_MISMATCH: the revealed cards: "),
        (|it| void_after_deal(it).records[0].proof.salts[0][0] ^= 1, "ROOT_MISMATCH: the revealed cards: "),
        (remove_proof_nodes, "MISSING_NODES: the revealed cards: "),
        (|it| remove_proof_nodes(void_at_end(it)), "MISSING_NODES: the revealed cards: "),
        (|it| it.records[0].proof.nodes.push([0; 32]), "MISPLACED_PROOF: record 1: it has a proof of the cards"),
        (|it| open_decks(it).opening().settings.open_decks = false, "it opens the deck, but it is no settlement"),
        (
            |it| open_decks(it).records[1].proof.deck = Some(forger::open_deck(&it.secret)),
            "MISPLACED_PROOF: record 2: it opens the deck",
        ),
        (
            |it| last_record(open_decks(it)).proof.deck = Some(OpenDeck::Seed([0; 32])),
            "ROOT_MISMATCH: the deck in the records: ",
        ),
        (|it| open_decks(it).opening().bond.origin = DeckOrigin::Scripted, other_origin),
        (|it| open_decks(script_deck(it)).opening().bond.origin = DeckOrigin::OsEntropy, other_origin),
    ];

    let files = cases.map(|(change, message)| (changed_evidence(change), message));

    assert_messages(&files, FALSE);
}

#[test]
fn valid_hand_gets_only_the_warnings_that_apply() {
    let cases: [(Change, &[&str]); _] = [
        (|it| _ = open_decks(it), &[]),
        (|it| _ = void_after_deal(it), &[]),
        (|it| _ = void_at_end(it), &["voided after the win"]),
        (|it| _ = script_deck(it), &["scripted deck"]),
        (|it| it.records[0].origin.at.0 += HOUR_US, &["time runs backwards"]),
    ];

    for (change, warnings) in cases {
        let verdict = verdict_with_warnings(changed_evidence(change), &[signer().verifier().clone()]);
        assert_eq!(verdict, ("PROVED", warnings.to_vec()));
    }
}
