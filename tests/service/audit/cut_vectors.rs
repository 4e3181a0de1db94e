//! Checks the cut against `docs/audit/cut-vectors.json`, whose values come from a separate implementation.
//!
//! The openings in the vectors are not hashes of real records. The formulas are therefore checked with the vectors as
//! they are, while `verify` gets each case adapted to a real hand.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Command, Cut, DealtIn, Event, Hand, Opening, Pledge, Positions, Seat, Viewer, decide,
};
use razz_dealer::internal::fairness::{DeckSecret, Seed, positions_of};
use serde_json::{Value, json};
use support::command::{Process, RunOutput, command_for, program};
use support::forger::{self, ForgedHand, HAND};
use support::random_tables::player;
use support::test_dealer::{chips, settings};
use support::wait::TIMEOUT;

fn parse_hash(hex: &Value) -> Option<[u8; 32]> {
    let hex = hex.as_str().filter(|hex| !hex.is_empty())?;
    Some(std::array::from_fn(|at| u8::from_str_radix(&hex[2 * at..][..2], 16).expect("hex")))
}

fn parse_byte(number: &Value) -> u8 {
    number.as_u64().and_then(|number| number.try_into().ok()).expect("a byte")
}

fn parse_seat(number: &Value) -> Seat {
    Seat::new(parse_byte(number)).expect("a seat")
}

fn array_items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().expect("a list").iter()
}

fn parse_cuts(case: &Value) -> impl Iterator<Item = (Seat, Cut)> {
    array_items(&case["cuts"]).map(|entry| (parse_seat(&entry["seat"]), Cut(parse_hash(&entry["cut"]).expect("a cut"))))
}

fn claimed_positions(case: &Value) -> Positions {
    Positions::new(std::array::from_fn(|at| parse_byte(&case["positions"][at])))
}

/// Builds the first record of a case's hand. The ante takes each player's last chip, so all cards are dealt at once.
fn forge_first_record(case: &Value) -> ForgedHand {
    let mut forged = ForgedHand::random_hands().next().expect("a hand");
    let mut settings = settings();
    settings.clock.time_to_act_ms = 1000;
    settings.settle_after_ms = 0;
    settings.rules.open_all_in_hands = true;
    let dealt_in = array_items(&case["dealt_in"]).map(|dealt| {
        let seat = parse_seat(&dealt["seat"]);
        let cut_pledge = parse_hash(&dealt["pledge"]).map(Pledge::new);
        DealtIn { seat, player: player(seat), stack: chips(1), card_key: None, name: None, cut_pledge }
    });
    let opening = Opening {
        number: 1,
        settings,
        dealt_in: dealt_in.collect(),
        cut_time_ms: 100,
        ..Hand::default().opening().clone()
    };

    forged.secret = DeckSecret::Seed(Seed::new(parse_hash(&case["deck_seed"]).unwrap_or_default()));
    forged.records.truncate(1);
    forged.records[0].events = vec![Event::HandOpened(Arc::new(opening))];
    forged.write_proofs();
    forged
}

/// Builds the whole hand for a case. If the engine rejects the cuts, they are recorded anyway and the hand is voided.
fn forge_hand(case: &Value, positions: Positions) -> ForgedHand {
    let mut forged = forge_first_record(case);
    let deck = forged.secret.dealt().deck;
    let events = |forged: &ForgedHand, command| decide(&forged.replay()?, &deck, &command).ok();

    for (seat, cut) in parse_cuts(case) {
        let command = Command::Cut { seat, cut, next_pledge: None, positions: positions.clone() };
        let Some(events) = events(&forged, command) else {
            forged.records.truncate(1);
            let cut_events = parse_cuts(case).map(|(seat, cut)| Event::CutMade { seat, cut, next_pledge: None });
            let all = cut_events.chain([Event::DeckCut { positions }, Event::HandVoided { reason: "false".into() }]);
            forged.records.extend(all.map(|event| forger::record(vec![event])));
            return forged;
        };
        forged.records.push(forger::record(events));
    }

    if let Some(mut record) = events(&forged, Command::EndCut { positions }).map(forger::record) {
        // The dealer ends the wait after the 100 ms of `cut_time`.
        "dealer".clone_into(&mut record.origin.actor);
        record.origin.at.0 += 100_000;
        forged.records.push(record);
    }
    forged.write_proofs();
    forged
}

/// Runs `program verify` on the case, after replacing its opening with the hash of a real first record.
fn run_verify(program: &str, case: &Value, has_receipt: bool) -> RunOutput {
    let first = forge_first_record(case).records.remove(0);
    let real = forger::chain_records(HAND, &[first.encode()])[0].hash;
    let matches_formula =
        positions_of(&parse_hash(&case["opening"]).expect("an opening"), parse_cuts(case)) == claimed_positions(case);
    let forged = forge_hand(
        case,
        if matches_formula { positions_of(&real.0, parse_cuts(case)) } else { claimed_positions(case) },
    );

    let mut receipt = case["receipt"].clone();
    if receipt["opening"] == case["opening"] {
        receipt["opening"] = json!(real.to_string());
    }
    receipt["table_id"] = json!(first.start.expect("a start").table.to_string());
    receipt["hand_number"] = json!(1);
    receipt["hand_id"] = json!(HAND.to_string());
    receipt["player_id"] = json!(player(parse_seat(&case["player_seat"])).as_str());

    let folder = tempfile::tempdir().expect("a folder");
    std::fs::create_dir(folder.path().join("hands")).expect("a folder");
    std::fs::write(folder.path().join("hands/1.json"), forged.json(&Viewer::Public)).expect("written");
    std::fs::write(folder.path().join("receipts"), receipt.to_string()).expect("written");

    let key = forger::signer().verifier().to_string();
    let mut command = command_for(program, &["verify", "hands", "--verifier-key", &key]);
    command.args(has_receipt.then_some("--receipts=receipts")).current_dir(folder.path());
    Process::spawn(command).finish(TIMEOUT)
}

fn load_cases() -> Vec<Value> {
    let text = std::fs::read(support::root().join("docs/audit/cut-vectors.json")).expect("the vectors of the cut");
    let cases: Vec<Value> =
        array_items(&serde_json::from_slice::<Value>(&text).expect("JSON")["cases"]).cloned().collect();
    assert_eq!(cases.len(), 16);
    cases
}

#[test]
fn cut_vectors_give_expected_positions_cards_and_verdict() {
    for case in load_cases() {
        let name = &case["name"];
        let expected = case["expected"].as_str().expect("a word");

        let ended = run_verify(&program(), &case, true);

        // A case without cards is a forgery, which must be rejected.
        let Some(cards) = case["cards"].as_object() else {
            assert!(ended.code == Some(1) && ended.out.starts_with(expected), "{name}: {}{}", ended.out, ended.err);
            assert!(ended.out.contains("Cuts: 0 of 1 hands count as full.\n  1 false"), "{name}: {}", ended.out);
            continue;
        };

        let start = format!("PROVED: hands/1.json\nCut: {expected}.");
        assert!(ended.code == Some(0) && ended.out.starts_with(&start), "{name}: {}{}", ended.out, ended.err);
        assert_eq!(ended.out.contains("Cuts: 1 of 1 hands"), expected == "full", "{name}");

        assert_eq!(
            positions_of(&parse_hash(&case["opening"]).expect("an opening"), parse_cuts(&case)),
            claimed_positions(&case),
            "{name}"
        );

        let mut forged = forge_hand(&case, claimed_positions(&case));
        let deck = forged.secret.dealt().deck;
        for (owner, expected_cards) in cards {
            let dealt = forged.events().filter_map(|event| match event {
                Event::CardDealt { seat, position, .. } if seat.to_string() == *owner => deck.card(*position),
                _ => None,
            });
            assert_eq!(*expected_cards, dealt.map(|card| card.to_string()).collect::<Vec<_>>().join(" "), "{name}");
        }
    }
}

#[test]
#[ignore = "needs a build of a release: tests/upgrade/release"]
fn released_verifier_never_misjudges_a_cut_vector() {
    let release = std::env::var("RAZZ_RELEASED_DEALER").expect("the release");
    let supports_cuts =
        Process::spawn(command_for(&release, &["verify", "--help"])).finish(TIMEOUT).out.contains("--receipts");

    for case in load_cases() {
        let ended = run_verify(&release, &case, supports_cuts);
        if supports_cuts {
            let code = i32::from(!case["cards"].is_object());
            let word = case["expected"].as_str().expect("a word");
            let start = if code == 0 { format!("PROVED: hands/1.json\nCut: {word}.") } else { word.to_owned() };
            assert!(ended.code == Some(code) && ended.out.starts_with(&start), "{}: {}", case["name"], ended.out);
            continue;
        }

        // The first release cannot read evidence at all.
        let says_why = ["Use a newer razz-dealer", "unexpected argument"].iter().any(|why| ended.err.contains(why));
        assert!(ended.code == Some(2) && says_why, "{}: {}{}", case["name"], ended.out, ended.err);
    }
}
