//! Tests the output and exit codes of `razz-dealer verify FILE...`.

use razz_dealer::internal::engine::{Currency, Event, PlayerName, Seat, Viewer};
use razz_dealer::internal::evidence::Evidence;
use razz_dealer::internal::fairness::{CardSecret, HandRef, hand_over};
use serde_json::Value;
use support::forger::{self, ForgedHand, HAND, viewer_in_seat};

use super::damaged::plain_hand;
use super::rigged::muck_the_winner;
use super::work_dir::WorkDir;

/// Returns all cards of a seat, in the order in which they were dealt.
fn cards_of(forged: &mut ForgedHand, own: Seat) -> Vec<String> {
    let deck = forged.secret.dealt().deck;
    let card = |event: &mut Event| match event {
        Event::CardDealt { seat, position, .. } if *seat == own => deck.card(*position),
        _ => None,
    };
    forged.events().filter_map(card).map(|card| card.to_string()).collect()
}

/// Returns the contents of the proof file for the card at `position`.
pub(super) fn card_proof_json(forged: &ForgedHand, position: u8) -> String {
    let commitment = forged.commitment();
    let cards = vec![commitment.card_proof(position).expect("a card")];
    let file = Evidence { cards, ..forged.evidence(&Viewer::Public) }.to_json(commitment.root());
    serde_json::from_str::<Value>(&file).expect("JSON")["cards"][0].to_string()
}

#[test]
fn verify_explains_its_verdict_in_plain_language() {
    let dir = WorkDir::new();
    let (mut forged, [own, other]) = plain_hand();
    dir.write("own.json", forged.json(&viewer_in_seat(own)));
    dir.write("audit.json", forged.json(&Viewer::Auditor));

    let (winner, won) = forged.replay().expect("a hand").awards()[0].shares[0];
    let yours = format!("Your cards {} were the ones due to seat {own}.", cards_of(&mut forged, own).join(" "));
    let expected_start =
        format!("PROVED: own.json\n{yours}\nSeat {winner} won {won} by the rules.\nThe house took a rake of");
    let hidden = format!("Seat {other}, player-{other}: down ?? ??");
    let output =
        dir.verify("own.json --verifier-key key", 0, &[&expected_start, &hidden, "Not proved:\n", "Add --root"]);
    assert!(output.starts_with("PROVED") && !output.contains("Summary"), "{output}");

    // An auditor's file shows all cards, and `--root` must match.
    let root = forged.commitment().root();
    let opened = format!("Seat {other}, player-{other}: down {}", cards_of(&mut forged, other)[..2].join(" "));
    let output = dir.verify(&format!("audit.json --verifier-key key --root {root}"), 0, &[&opened]);
    assert!(!["??", "Your", "--root", "each card once"].iter().any(|part| output.contains(part)), "{output}");
    dir.verify(&format!("own.json --verifier-key key --root {}", "0".repeat(64)), 1, &["ROOT_MISMATCH: own.json: "]);

    // Without the house's key, nothing is proved.
    let output = dir.verify("own.json", 2, &["UNCHECKED: own.json: ", "Add --verifier-key"]);
    assert!(!output.contains("PROVED") && !output.contains("Your cards"), "{output}");
    dir.verify("--proof own.json", 2, &["not a valid proof file", "leave out --proof"]);
}

#[test]
fn verify_lists_what_evidence_does_not_prove() {
    let dir = WorkDir::new();
    let (seat, mucked) =
        ForgedHand::random_hands().find_map(|mut hand| Some((muck_the_winner(&mut hand)?, hand))).expect("a hand");

    dir.write("public.json", mucked.json(&Viewer::Public));
    dir.verify("public.json --verifier-key key", 0, &["That the mucked cards of seat", "it was scripted"]);

    dir.write("own.json", mucked.json(&viewer_in_seat(seat)));
    let violation = format!("seat {seat} may muck, but its hand can win");
    dir.verify("own.json --verifier-key key", 1, &["AGAINST_RULES: own.json: record ", &violation]);

    let (mut voided, [own, _]) = plain_hand();
    voided.records.truncate(1);
    voided.records.push(forger::record(vec![Event::HandVoided { reason: "\u{1b}[2J\nSeat 9 won".into() }]));
    let evidence = Evidence { cards: Vec::new(), ..voided.evidence(&viewer_in_seat(own)) };
    dir.write("void\n.json", evidence.to_json(voided.commitment().root()));
    let expected = [r"void\u{a}.json", r"\u{1b}[2J\u{a}Seat 9", "Your cards are not proved", "voided without its key"];
    dir.verify("void\n.json --verifier-key key", 0, &expected);
}

#[test]
fn verify_checks_sealed_cards_with_players_card_key() {
    let dir = WorkDir::new();
    let (mut forged, [own, other]) = plain_hand();
    dir.write("secret", "05".repeat(32));
    dir.write("wrong", "06".repeat(32));
    let key = CardSecret::new([5; 32]).card_key();
    let [proofs, of_other] = [own, other].map(|seat| forged.evidence(&viewer_in_seat(seat)).cards);
    forged.opening().dealt_in[0].card_key = Some(key.clone());

    let mut swapped = proofs.clone();
    swapped[0].revealed.card = of_other[0].revealed.card;
    let mut beyond_deck = proofs.clone();
    beyond_deck[0].revealed.position = u8::MAX;
    let yours = format!("Your cards {} were the ones due", cards_of(&mut forged, own).join(" "));

    // Each case has the cards to seal, how many of them get a path, more options, the exit code and part of the output.
    let cases = [
        (&proofs, 3, "", 0, "They are sealed, and were not opened. Add --card-key"),
        (&proofs, 3, " --card-key secret", 0, yours.as_str()),
        (&proofs, 3, " --card-key wrong", 0, "sealed to another key than yours"),
        (&proofs, 0, " --card-key secret", 0, "the file has no paths to prove them"),
        (&swapped, 3, " --card-key secret", 1, "ROOT_MISMATCH: sealed.json: the sealed cards: "),
        (&of_other, 3, " --card-key secret", 1, "WRONG_SEAT: sealed.json: the sealed cards are wrong"),
        (&proofs[..1].to_vec(), 3, " --card-key secret", 1, "WRONG_SEAT: sealed.json: the sealed cards are wrong"),
        (&beyond_deck, 3, " --card-key secret", 1, "NO_CARDS: sealed.json: the sealed cards cannot be opened"),
    ];

    for (cards, paths, option, code, expected) in cases {
        let revealed: Vec<_> = cards.iter().map(|proof| proof.revealed).collect();
        let evidence = Evidence {
            cards: Vec::new(),
            sealed_cards: hand_over(&key, &[1; 32].into(), HandRef(HAND.0), own, &revealed).ok(),
            sealed_paths: cards.iter().take(paths).map(|proof| proof.path).collect(),
            ..forged.evidence(&viewer_in_seat(own))
        };
        dir.write("sealed.json", evidence.to_json(forged.commitment().root()));

        dir.verify(&format!("sealed.json --verifier-key key{option}"), code, &[expected]);
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn verify_accepts_multiple_files_and_folders() {
    let dir = WorkDir::new();
    let (mut forged, [own, _]) = plain_hand();
    let evidence = forged.json(&viewer_in_seat(own));
    dir.write("good/card.json", card_proof_json(&forged, 0));
    dir.write("good/inner/hand.evidence", &evidence);
    dir.write("good/notes.txt", "from ann");
    dir.write("empty/notes.txt", "from ann");
    dir.write("undealt.json", card_proof_json(&forged, 51));
    dir.write("false", evidence.replace("index 2", "index 1"));
    dir.write("cut.json", &evidence[..100]);
    forged.records[1].origin.request_id = "another".into();
    dir.write("twin.json", forged.json(&viewer_in_seat(own)));
    let due = format!("was due to seat {own}.");

    // Each case has the arguments, the exit code and parts of the output.
    let cases: [(&str, i32, &[&str]); 9] = [
        (
            "good",
            0,
            &[&due, "notes.txt: skipped", "Summary: 2 proved, 0 false, 0 unreadable, 1 skipped as not JSON.\n"],
        ),
        ("good/card.json", 2, &["UNCHECKED: good/card.json: ", "add --root"]),
        ("--proof undealt.json", 2, &["UNCHECKED: ", "add --root"]),
        ("undealt.json good", 1, &["NOT_DEALT: undealt.json: ", "2 proved, 1 false"]),
        ("good twin.json", 1, &["TWO_VERSIONS: twin.json: "]),
        ("good cut.json missing", 2, &["cut.json: neither an evidence file nor", "missing: ", "0 false, 2 unreadable"]),
        ("cut.json false good", 1, &["NOT_IN_LOG: false: ", "2 proved, 1 false, 1 unreadable"]),
        ("empty", 2, &["empty: the folder has no evidence file"]),
        ("good --proof undealt.json", 2, &["cannot be used with"]),
    ];

    for (args, code, expected) in cases {
        dir.verify(&format!("{args} --verifier-key key"), code, expected);
    }
    dir.verify("good/card.json", 2, &["UNCHECKED: good/card.json: ", "only checked against itself"]);
}

#[test]
fn verify_prints_player_names_and_currency() {
    let dir = WorkDir::new();
    let (mut forged, [own, _]) = plain_hand();
    let opening = forged.opening();
    opening.currency = Currency::new("play").expect("a currency");
    opening.dealt_in[0].name = PlayerName::new("Big C");
    let named = format!("Big C ({})", opening.dealt_in[0].player);
    dir.write("hand.json", forged.json(&viewer_in_seat(own)));

    let expected =
        [&format!("the file of {named}.\n"), &format!("Seat {own}, {named}: down"), "in the currency play.\n"];
    dir.verify("hand.json --verifier-key key", 0, &expected);
}
