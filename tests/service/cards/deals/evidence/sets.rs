//! Tests sets of files that each verify but contradict one another. Both the Rust and the Python verifier must detect
//! this.

use razz_dealer::internal::engine::{CardKey, Currency, Event, PlayerId, PlayerName, Stakes, TimeUsed, Viewer};
use razz_dealer::internal::evidence::Signer;
use razz_dealer::internal::fairness::Root;
use razz_dealer::internal::ledger::{HandId, Seq};
use razz_dealer::internal::record::{HandRecord, HandStart};
use support::command::{OutputWithTimeout, command};
use support::forger::{self, ForgedHand, HAND};
use support::model::chips;
use support::verifiers::verdict;

use super::command::card_proof_json;
use super::damaged::plain_hand;
use super::rigged::{muck_the_winner, void_without_key};
use crate::log::second_opinion::python_example;

/// A hand and its position in a signed log.
#[derive(Clone)]
struct LoggedHand {
    id: HandId,
    hand: ForgedHand,
    index: usize,
    size: usize,
    /// The number at the end of the log's name.
    log: u8,
    /// The index of a leaf at which this hand's log differs from the other hand's log.
    forks_at: Option<usize>,
}

fn signer(log: u8) -> Signer {
    Signer::new(&format!("poker.example/razz/{log}"), &[3; 32]).expect("a key")
}

impl LoggedHand {
    fn start_mut(&mut self) -> &mut HandStart {
        self.hand.records[0].start.as_mut().expect("a start")
    }

    fn encoded_records(&self) -> Vec<Vec<u8>> {
        self.hand.records.iter().map(HandRecord::encode).collect()
    }

    fn evidence_json(&self, other: &LoggedHand) -> String {
        let mut leaves = vec![b"a leaf".to_vec(); 16];
        for logged in [other, self] {
            leaves[logged.index] = forger::encode_leaf(logged.id, &logged.encoded_records());
        }
        self.forks_at.inspect(|at| leaves[*at].push(0));
        let mut evidence = forger::signed_evidence(self.id, self.encoded_records());
        evidence.ended = forger::inclusion_proof(&leaves[..self.size], self.index, signer(self.log));
        evidence.to_json(Root([0; 32]))
    }
}

/// Returns hands 1 and 2 of a table. Both were voided without their keys, so no proof binds them to their IDs.
fn two_hands() -> [LoggedHand; 2] {
    let mut first = LoggedHand { id: HAND, hand: plain_hand().0, index: 2, size: 7, log: 1, forks_at: None };
    void_without_key(&mut first.hand).expect("voided");
    first.start_mut().table_tip.seq = Seq(5);
    let mut second = LoggedHand { id: HandId([2; 16]), index: 7, size: 11, ..first.clone() };
    second.hand.opening().number = 2;
    second.start_mut().previous_hand = forger::chain_records(HAND, &first.encoded_records())[1].hash;
    [first, second]
}

/// A change to the second hand, and the subject of the `TWO_VERSIONS` error that it causes, if any.
type Change = (fn(&mut LoggedHand), Option<&'static str>);

const CHANGES: &[Change] = &[
    (|_| {}, None),
    (|it| (it.log, it.forks_at) = (2, Some(0)), None),
    (|it| it.forks_at = Some(9), None),
    (|it| (it.start_mut().table_tip.seq, it.hand.opening().dealt_in[0].stack) = (Seq(6), chips(99_999)), None),
    (|it| it.id = HAND, Some("hand 01010101")),
    (|it| (it.id, it.log, it.start_mut().table.0[0]) = (HAND, 2, 0), Some("hand 01010101")),
    (|it| (it.hand.opening().number, it.log) = (1, 2), Some("hand 1 of table")),
    (|it| it.start_mut().previous_hand.0[0] ^= 1, Some("hand 1 of table")),
    (|it| it.hand.opening().currency = Currency::new("play").expect("a currency"), Some("the currency")),
    (|it| it.start_mut().table_tip.hash.0[0] ^= 1, Some("record 5 of table")),
    (|it| it.hand.opening().settings.rules.rake = None, Some("record 5 of table")),
    (|it| double_the_bets(&mut it.hand.opening().settings.stakes), Some("the stakes")),
    (|it| it.hand.opening().dealt_in[0].player = PlayerId::new("other").expect("an id"), Some("the player in seat")),
    (|it| it.hand.opening().dealt_in[0].name = PlayerName::new("Other"), Some("the player in seat")),
    (|it| it.hand.opening().dealt_in[0].card_key = Some(CardKey::new([5; 32])), Some("the player in seat")),
    (|it| it.hand.opening().dealt_in[0].stack = chips(99_999), Some("the stack or the time bank")),
    (
        |it| {
            let opening = it.hand.opening();
            opening.time_used.push((opening.dealt_in[0].seat, TimeUsed { bank_ms: 1, missed_turns: 0 }));
        },
        Some("the stack or the time bank"),
    ),
    (|it| it.start_mut().table_tip.seq = Seq(4), Some("the order of the hands")),
    (|it| it.index = 1, Some("the order of the hands")),
    (|it| *it = LoggedHand { index: 5, ..two_hands()[0].clone() }, Some("the place of hand")),
    (|it| (it.index, it.size, it.forks_at) = (3, 7, Some(6)), Some("the first 7 entries")),
    (|it| (it.index, it.forks_at) = (5, Some(0)), Some("the first 4 entries")),
    // The two inclusion proofs share no range that contains leaf 6.
    (|it| it.forks_at = Some(6), Some("the first 7 entries")),
];

fn double_the_bets(stakes: &mut Stakes) {
    *stakes = Stakes::new(stakes.ante(), stakes.bring_in(), stakes.big_bet()).expect("stakes");
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Verifier {
    Rust,
    Python,
}

/// Writes `files` as `0.json`, `1.json` and so on, and checks that the verifier gives the expected verdict for each.
/// Returns its output.
#[track_caller]
fn assert_verdicts(verifier: Verifier, files: &[&str], verdicts: &[&str]) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    for (index, file) in files.iter().enumerate() {
        std::fs::write(folder.path().join(format!("{index}.json")), file).expect("written");
    }

    let mut program = match verifier {
        Verifier::Rust => command(&["verify"]),
        Verifier::Python => python_example("verify_evidence.py"),
    };
    program.args([1, 2].map(|log| format!("--verifier-key={}", signer(log).verifier())));
    let ended = program.arg(folder.path()).output_with_timeout().expect("it runs");
    let out = String::from_utf8_lossy(&ended.stdout).replace(&format!("{}/", folder.path().display()), "");

    for (index, word) in verdicts.iter().enumerate() {
        let prefix = format!("{word}: {index}.json");
        assert!(out.lines().any(|line| line.starts_with(&prefix)), "{prefix} from {verifier:?}:\n{out}");
    }
    let code = match verdicts.iter().find(|word| **word != "PROVED") {
        None => 0,
        Some(&"UNCHECKED") => 2,
        Some(_) => 1,
    };
    assert_eq!(ended.status.code(), Some(code), "{verifier:?}:\n{out}");
    out
}

#[test]
fn conflicting_evidence_files_are_detected_in_either_order() {
    assert_conflicts_are_detected(Verifier::Rust);
}

fn assert_conflicts_are_detected(verifier: Verifier) {
    for (change, topic) in CHANGES {
        let [first, mut second] = two_hands();
        change(&mut second);
        let (first, second) = (first.evidence_json(&second), second.evidence_json(&first));

        for files in [[&*first, &second], [&second, &first]] {
            let out = assert_verdicts(verifier, &files, &["PROVED", topic.map_or("PROVED", |_| "TWO_VERSIONS")]);
            let Some(topic) = topic else { continue };
            if verifier == Verifier::Rust {
                assert!(out.contains(&format!("two versions of {topic}")), "{topic}: {out}");
            }
            let (_, details) = out.split_once("TWO_VERSIONS").expect("an answer");
            assert!(["0.json", "restore", "signed with the key"].iter().all(|it| details.contains(it)), "{out}");
        }
    }
}

#[test]
fn folder_names_its_gaps_and_does_not_claim_to_be_complete() {
    for (number, gap) in [(2, None), (5, Some("hands 1 to 5: no proof of 2 to 4.\n"))] {
        let [first, mut last] = two_hands();
        last.hand.opening().number = number;
        let files = [first.evidence_json(&last), last.evidence_json(&first)];

        let out = assert_verdicts(Verifier::Rust, &[&files[0], &files[1]], &["PROVED"; 2]);

        assert!(out.contains("A folder cannot prove that it is complete"), "{out}");
        assert!(gap.map_or(!out.contains("no proof of"), |gap| out.contains(gap)), "{out}");
    }
}

#[test]
fn proof_file_is_checked_against_evidence_of_same_hand() {
    assert_proofs_are_compared_with_evidence(Verifier::Rust);
}

fn assert_proofs_are_compared_with_evidence(verifier: Verifier) {
    let [LoggedHand { mut hand, .. }, _] = two_hands();
    let honest = hand.json(&Viewer::Public);
    let up = hand.records[0].revealed()[0].0;

    assert_verdicts(verifier, &[&card_proof_json(&hand, 0)], &["UNCHECKED"]);
    assert_verdicts(
        verifier,
        &[&card_proof_json(&hand, 51), &card_proof_json(&hand, 0), &honest],
        &["NOT_DEALT", "PROVED", "PROVED"],
    );

    // The house deals a copy of a hidden card face up to another seat.
    let hidden = hand.secret.dealt().deck.card(0).expect("a card");
    let shown = hand.events().find_map(|it| if let Event::CardDealt { card, .. } = it { card.as_mut() } else { None });
    *shown.expect("an up card") = hidden;
    let files = [&*hand.json(&Viewer::Public), &card_proof_json(&hand, 0), &card_proof_json(&hand, up)];
    assert_verdicts(verifier, &files, &["PROVED", "REPEATED_CARD", "CARD_MISMATCH"]);

    let (_, mucked) =
        ForgedHand::random_hands().find_map(|mut it| Some((muck_the_winner(&mut it)?, it))).expect("a hand");
    let opened: serde_json::Value = serde_json::from_str(&mucked.json(&Viewer::Auditor)).expect("JSON");
    let files = [&*mucked.json(&Viewer::Public), &opened["deck"].to_string()];
    let out = assert_verdicts(verifier, &files, &["PROVED", "AGAINST_RULES"]);
    if verifier == Verifier::Rust {
        assert!(out.contains("may muck, but its hand can win"), "{out}");
    }
}

#[test]
fn verify_prints_warnings_for_valid_evidence() {
    assert_warnings_are_printed(Verifier::Rust);
}

fn assert_warnings_are_printed(verifier: Verifier) {
    let is_voided_win = |it: &ForgedHand| {
        let is_voided = it.records.last().is_some_and(|last| last.events[0].name() == "HandVoided");
        let times_out = it.records.iter().any(|it| matches!(it.events[0], Event::TimedOut { away: false, .. }));
        is_voided && times_out && it.replay().is_some_and(|hand| hand.awards().len() == 1)
    };
    let hand = ForgedHand::random_hands().find(is_voided_win).expect("a hand");
    let file = hand.json(&Viewer::Public);
    let (seat, won) = hand.replay().expect("a hand").awards()[0].shares[0];
    assert_eq!(verdict(file.clone()), "PROVED");

    let key = signer(1).verifier().to_string();
    let won = format!("seat {seat} had won {won}");
    // The output shortens the key to its name and ID.
    let key = format!("signed with the key {}.\n", &key[.."poker.example/razz/1+01234567".len()]);
    let expected = ["PROVED: 0.json\nWARNING: ", "WARNING: early time-out: record ", "0.1.0", &won, &key];

    let out = assert_verdicts(verifier, &[&file], &["PROVED"]);

    assert!(expected.iter().all(|part| out.contains(part)), "{expected:?} in {out}");
    assert!(out.lines().last().is_some_and(|summary| summary.contains(", 1 voided after the win")), "{out}");
}

#[test]
#[ignore = "needs Python: tests/run"]
fn python_verifier_reports_the_same_conflicts_and_warnings() {
    assert_conflicts_are_detected(Verifier::Python);
    assert_proofs_are_compared_with_evidence(Verifier::Python);
    assert_warnings_are_printed(Verifier::Python);
}
