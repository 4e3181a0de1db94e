//! Tests how `verify --receipts` reads receipts, compares them with a hand, and grades the cut. The rules are in
//! `docs/audit/cut-format.md`.

use std::sync::Arc;

use razz_dealer::internal::engine::{Action, Command, Cut, DealtIn, Event, Hand, Opening, Seat, Viewer, decide};
use razz_dealer::internal::fairness::{pledge_of, positions_of};
use razz_dealer::internal::record::{HandRecord, Hash};
use serde_json::{Value, json};
use support::forger::{self, ForgedHand, HAND, viewer_in_seat};
use support::random_tables::player;
use support::test_dealer::{chips, settings};

use super::damaged::{parse_json, plain_hand};
use super::work_dir::{FALSE, UNUSABLE, VALID, WorkDir};

const OWN: Seat = Seat::new(1).expect("a seat");
const OTHER: Seat = Seat::new(2).expect("a seat");
const OTHER_ID: &str = "02020202-0202-0202-0202-020202020202";
const OTHER_HASH: &str = "0202020202020202020202020202020202020202020202020202020202020202";
const MAX_HAND_NUMBER: u32 = (1 << 31) - 1;

fn cut_of(seat: Seat) -> Cut {
    Cut([seat.number(); 32])
}

fn pledge_in_hex(seat: Seat) -> String {
    Hash(*pledge_of(&cut_of(seat)).bytes()).to_string()
}

/// An honest hand of two players who have both pledged a cut. All such hands have the same first record.
struct CutHand(ForgedHand);

impl CutHand {
    fn open() -> CutHand {
        let mut settings = settings();
        (settings.clock.time_to_act_ms, settings.settle_after_ms) = (1000, 0);
        let dealt_in = [OWN, OTHER].map(|seat| {
            let cut_pledge = Some(pledge_of(&cut_of(seat)));
            DealtIn { seat, player: player(seat), stack: chips(100), card_key: None, name: None, cut_pledge }
        });
        let default = Hand::default().opening().clone();
        let opening = Opening { number: 1, settings, dealt_in: dealt_in.into(), cut_time_ms: 100, ..default };

        let (mut forged, _) = plain_hand();
        forged.records.truncate(1);
        forged.records[0].events = vec![Event::HandOpened(Arc::new(opening))];
        forged.write_proofs();
        CutHand(forged)
    }

    /// Deals a hand in which the cuts of `seats` have arrived.
    fn cut_by(seats: &[Seat]) -> CutHand {
        let mut hand = CutHand::open();
        let positions = positions_of(&hand.opening().0, seats.iter().map(|&seat| (seat, cut_of(seat))));
        for &seat in seats {
            let cut = Command::Cut { seat, cut: cut_of(seat), next_pledge: None, positions: positions.clone() };
            hand.try_command(&cut).expect("a legal cut");
        }
        if let Some(record) = hand.try_command(&Command::EndCut { positions }) {
            record.origin.actor = "dealer".into();
        }
        hand
    }

    fn opening(&self) -> Hash {
        forger::chain_records(HAND, &[self.0.records[0].encode()])[0].hash
    }

    /// Adds and returns the record of `command`, if the rules allow it.
    fn try_command(&mut self, command: &Command) -> Option<&mut HandRecord> {
        let events = decide(&self.0.replay()?, &self.0.secret.dealt().deck, command).ok()?;
        self.0.records.push(forger::record(events));
        self.0.records.last_mut()
    }

    /// Plays to the end. The player in `idle` times out at each turn. Any other player bets, or folds to a bet.
    fn play(mut self, idle: Option<Seat>) -> ForgedHand {
        while let Some(seat) = self.0.replay().expect("a hand").waits_for() {
            let actions = [Action::Complete, Action::Fold].map(|action| Command::Act { seat, action, to: None });
            let commands = if idle == Some(seat) { &[Command::TimeOut][..] } else { &actions };
            assert!(commands.iter().any(|command| self.try_command(command).is_some()));
        }
        self.0.write_proofs();
        self.0
    }

    fn void(mut self) -> ForgedHand {
        self.try_command(&Command::Void { reason: "a test".into() }).expect("a legal void");
        self.0.write_proofs();
        self.0
    }
}

/// Returns a line with the true receipt of seat `OWN`, after overwriting it with the JSON fields in `changes`. A null
/// removes its field, and `ID` and `HASH` stand for an unrelated ID and hash.
fn receipt(changes: &str) -> String {
    let hand = CutHand::open();
    let mut line = json!({
        "table_id": hand.0.records[0].start.expect("a start").table.to_string(),
        "hand_number": 1,
        "hand_id": HAND.to_string(),
        "player_id": player(OWN).as_str(),
        "seat": OWN.number(),
        "opening": hand.opening().to_string(),
        "pledge": pledge_in_hex(OWN),
    });

    let changes = changes.replace("ID", OTHER_ID).replace("HASH", OTHER_HASH);
    let Value::Object(changes) = parse_json(&format!("{{{changes}}}")) else { panic!("an object") };
    let fields = line.as_object_mut().expect("an object");
    fields.extend(changes);
    fields.retain(|_, value| !value.is_null());
    format!("{line}\n")
}

fn receipt_without_cut(changes: &str) -> String {
    receipt(format!(r#""opening": null, "pledge": null,{changes}"#).trim_end_matches(','))
}

fn range_line(first: u32, last: u32) -> String {
    receipt_without_cut(&format!(r#""hand_id": null, "not_counted_from": {first}, "not_counted_to": {last}"#))
}

fn own_evidence(forged: &ForgedHand) -> String {
    forged.json(&viewer_in_seat(OWN))
}

fn fully_cut_hand() -> ForgedHand {
    CutHand::cut_by(&[OWN, OTHER]).play(None)
}

#[track_caller]
fn assert_output(files: &[&str], receipts: &str, code: i32, expected: &[&str]) {
    let dir = WorkDir::new();
    dir.write("receipts", receipts);
    for (number, file) in files.iter().enumerate() {
        dir.write(&format!("hands/{number}.json"), file);
    }
    dir.verify("hands --verifier-key key --receipts receipts", code, expected);
}

#[test]
fn hand_must_match_each_field_of_each_receipt() {
    let file = own_evidence(&fully_cut_hand());
    let cases = [
        (receipt(r#""table_id": "ID""#), "it is not hand 1 of table 0202"),
        (receipt(r#""hand_number": 2"#), "it is not hand 2 of table"),
        (receipt(r#""seat": 2"#), "it does not have player-1 in seat 2"),
        (receipt(r#""player_id": "player-2""#), "it does not have player-2 in seat 1"),
        (receipt(r#""pledge": "HASH""#), "it does not have your pledge in seat 1"),
        (receipt(r#""opening": "HASH""#), "its hash is not the opening 0202"),
        (receipt_without_cut(r#""other_opening": "HASH""#), "its hash is not the opening 0202"),
    ];

    for (second, message) in cases {
        assert_output(&[&file], &(receipt("") + &second), FALSE, &["NOT_YOUR_CUT: ", message]);
    }
}

#[test]
fn grade_and_summary_name_the_flaw_of_a_hand() {
    let dealt = || CutHand::cut_by(&[OWN, OTHER]);
    let mut away = dealt().play(Some(OWN));
    for event in away.events() {
        if let Event::TimedOut { away, .. } = event {
            *away = true;
        }
    }
    // Each case has a hand, its grade and a line of the summary.
    let cases = [
        (dealt().play(Some(OTHER)), "Cut: full.", "Cuts: 1 of 1 hands"),
        (dealt().play(Some(OWN)), "Cut: full.", "  1 timed out: hand 1"),
        (away, "Cut: full.", "  1 timed out: hand 1"),
        (dealt().void(), "Cut: full.", "  1 voided: hand 1"),
        (CutHand::open().void(), "Cut: none. The hand was voided before", "  1 voided: hand 1"),
        (CutHand::cut_by(&[OTHER]).play(None), "Cut: none. Your cut is not in the records", "  1 none: hand 1"),
        (CutHand::cut_by(&[OWN]).play(None), "missing: seat 2. The house had up to 2 deals", "  1 partial: hand 1"),
    ];

    for (hand, grade, summary) in cases {
        assert_output(&[&own_evidence(&hand)], &receipt(""), VALID, &[grade, summary]);
    }
}

#[test]
fn grade_and_summary_take_every_receipt_into_account() {
    let file = own_evidence(&fully_cut_hand());
    let own = receipt("");
    let also = |changes| own.clone() + &receipt_without_cut(changes);
    let reused = receipt(r#""hand_number": 2, "hand_id": "ID", "opening": "HASH""#);
    let second_opening = receipt(r#""hand_number": 2, "hand_id": "ID""#);
    let rival = receipt_without_cut(r#""hand_number": 2, "hand_id": "03030303-0303-0303-0303-030303030303""#);
    // Each case has the receipts and parts of the output.
    let cases: [(String, &[&str]); _] = [
        (own.repeat(2), &["Cuts: 1 of 1 hands"]),
        (String::new(), &["Cut: none. You gave no receipt", "  1 none: hand 1"]),
        (receipt_without_cut(""), &["Cut: none. Your program did not cut"]),
        (also(r#""seat": 2, "player_id": "player-2""#), &["Cut: none. Your program did not cut"]),
        (own.clone() + &reused, &["used this cut for another opening", "  1 without evidence: hand 2"]),
        (reused.clone() + &second_opening, &["  2 without evidence: hands 2, 2"]),
        (also(r#""hand_id": "ID""#), &["against the house: replaced", "  2 replaced: hands 1, 1"]),
        (receipt(r#""hand_id": "ID""#), &["  1 replaced: hand 1"]),
        (reused + &rival, &["  2 replaced: hands 2, 2"]),
        (also(r#""hand_id": null, "hand_number": 2"#), &["Cuts: 1 of 2 hands", "  1 without evidence: hand 2"]),
        (receipt_without_cut(r#""hand_id": null"#), &["Cuts: 0 of 1 hands"]),
        (own.clone() + "{\"table_id\"\n\0", &["torn lines in the receipts: 2", "  2 without evidence\n"]),
        (own.clone() + &range_line(2, 2), &["Cuts: 1 of 1 hands", "Not counted: 1 before or after"]),
        (also(&format!(r#""hand_id": null, "hand_number": {MAX_HAND_NUMBER}"#)), &["Cuts: 1 of 2 hands"]),
    ];

    for (receipts, expected) in cases {
        assert_output(&[&file], &receipts, VALID, expected);
    }
}

#[test]
fn summary_combines_all_files_of_a_hand() {
    let hand = fully_cut_hand();
    let own = own_evidence(&hand);
    let public = hand.json(&Viewer::Public);
    let not_in_log = own.replace("index 2", "index 1");
    let cases = [
        ([&public, &public], VALID, "  1 down cards not proved: hand 1"),
        ([&public, &own], VALID, "Cuts: 1 of 1 hands"),
        ([&own, &public], VALID, "Cuts: 1 of 1 hands"),
        ([&not_in_log, &own], FALSE, "  1 false: hand 1"),
    ];

    for ([first, second], code, summary) in cases {
        assert_output(&[first, second], &receipt(""), code, &[summary]);
    }
}

#[test]
fn malformed_receipt_is_rejected_with_its_reason() {
    let wrong_number = r#""hand_number" to be a whole number from 1"#;
    let wrong_cut = r#""hand_id" with both "opening" and "pledge""#;
    let wrong_range = r#"a range from "not_counted_from""#;
    let cases = [
        ("text".to_owned(), "one JSON object in each line"),
        (receipt("").trim_end().repeat(2), "one JSON object in each line"),
        ("[]".to_owned(), "a JSON object"),
        (receipt(r#""hand_number": 0"#), wrong_number),
        (receipt(&format!(r#""hand_number": {}"#, MAX_HAND_NUMBER + 1)), wrong_number),
        (receipt(r#""player_id": "a b""#), r#""player_id" to be a player's id"#),
        (receipt(r#""seat": 9"#), r#""seat" to be a whole number from 1 to 8"#),
        (receipt(r#""hand_id": null"#), wrong_cut),
        (receipt(r#""opening": null"#), wrong_cut),
        (receipt(r#""pledge": null"#), wrong_cut),
        (receipt(r#""other_opening": "HASH""#), wrong_cut),
        (range_line(2, 1), wrong_range),
        (receipt(r#""not_counted_from": 1, "not_counted_to": 2"#), wrong_range),
        (receipt_without_cut(r#""hand_id": null, "not_counted_from": 1"#), wrong_range),
    ];

    for (line, expected) in cases {
        assert_output(&[], &line, UNUSABLE, &[&format!("line 1 is not a receipt: expected {expected}")]);
    }
}
