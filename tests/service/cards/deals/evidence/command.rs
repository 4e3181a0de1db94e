//! Tests the output and exit codes of `razz-dealer verify FILE...`.

use std::fs;

use razz_dealer::engine::{Currency, Event, PlayerName, Seat, Viewer};
use razz_dealer::evidence::Evidence;
use razz_dealer::fairness::{CardSecret, HandRef, hand_over};
use serde_json::Value;
use support::command::{Ended, Running, command};
use support::forger::{self, Forged, HAND, view_of};
use support::wait::PATIENCE;
use tempfile::TempDir;

use super::damaged::plain_hand;
use super::rigged::muck_the_winner;

/// A temporary working directory for the command, with the verifier key in the file `key`.
struct Desk(TempDir);

impl Desk {
    fn new() -> Desk {
        let desk = Desk(tempfile::tempdir().expect("a folder"));
        desk.write("key", &format!("{}\n", forger::signer().verifier()));
        desk
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path().join(name);
        fs::create_dir_all(path.parent().expect("a folder")).and_then(|()| fs::write(path, text)).expect("written");
    }

    /// Runs `verify`, checks its exit code and that its output contains every string in `says`, and returns the output.
    #[track_caller]
    fn verify(&self, args: &str, code: i32, says: &[&str]) -> String {
        let mut verify = command(&["verify"]);
        verify.args(args.split(' ')).current_dir(self.0.path()).env_remove("RAZZ_VERIFIER_KEY");
        let Ended { code: found, out, err } = Running::spawn(verify).ended(PATIENCE);
        let said = out + &err;
        assert_eq!(found, Some(code), "{args}: {said}");
        assert!(says.iter().all(|part| said.contains(part)), "{args}: {says:?} in {said}");
        said
    }
}

/// Returns all cards of a seat, in the order in which they were dealt.
fn cards_of(forged: &mut Forged, own: Seat) -> Vec<String> {
    let deck = forged.secret.dealt().deck;
    let card = |event: &mut Event| match event {
        Event::CardDealt { seat, position, .. } if *seat == own => deck.card(*position),
        _ => None,
    };
    forged.events().filter_map(card).map(|card| card.to_string()).collect()
}

/// Returns the contents of the proof file for the card at `position`.
pub(super) fn card_proof(forged: &Forged, position: u8) -> String {
    let commitment = forged.commitment();
    let cards = vec![commitment.card_proof(position).expect("a card")];
    let file = Evidence { cards, ..forged.evidence(&Viewer::Public) }.to_json(commitment.root());
    serde_json::from_str::<Value>(&file).expect("JSON")["cards"][0].to_string()
}

#[test]
fn it_answers_in_the_words_of_a_player() {
    let (desk, (mut forged, [own, other])) = (Desk::new(), plain_hand());
    desk.write("own.json", &forged.json(&view_of(own)));
    desk.write("audit.json", &forged.json(&Viewer::Auditor));
    let (winner, won) = forged.replayed().expect("a hand").awards()[0].shares[0];
    let yours = format!("Your cards {} were the ones due to seat {own}.", cards_of(&mut forged, own).join(" "));
    let answer = format!("PROVED: own.json\n{yours}\nSeat {winner} won {won} by the rules.\nThe house took a rake of");
    let hidden = format!("Seat {other}, player-{other}: down ?? ??");
    let said = desk.verify("own.json --verifier-key key", 0, &[&answer, &hidden, "Not proved:\n", "Add --root"]);
    assert!(said.starts_with("PROVED") && !said.contains("Summary"), "{said}");

    let root = forged.commitment().root();
    let opened = format!("Seat {other}, player-{other}: down {}", cards_of(&mut forged, other)[..2].join(" "));
    let said = desk.verify(&format!("audit.json --verifier-key key --root {root}"), 0, &[&opened]);
    assert!(!["??", "Your", "--root", "each card once"].iter().any(|part| said.contains(part)), "{said}");
    desk.verify(&format!("own.json --verifier-key key --root {}", "0".repeat(64)), 1, &["ROOT_MISMATCH: own.json: "]);

    let said = desk.verify("own.json", 2, &["UNCHECKED: own.json: ", "Add --verifier-key"]);
    assert!(!said.contains("PROVED") && !said.contains("Your cards"), "{said}");
    desk.verify("--proof own.json", 2, &["not a valid proof file", "leave out --proof"]);
}

#[test]
fn it_says_what_this_file_does_not_prove() {
    let desk = Desk::new();
    let (seat, mucked) = Forged::randoms().find_map(|mut it| Some((muck_the_winner(&mut it)?, it))).expect("a hand");
    desk.write("public.json", &mucked.json(&Viewer::Public));
    desk.verify("public.json --verifier-key key", 0, &["That the mucked cards of seat", "it was scripted"]);
    desk.write("own.json", &mucked.json(&view_of(seat)));
    let foul = format!("seat {seat} may muck, but its hand can win");
    desk.verify("own.json --verifier-key key", 1, &["AGAINST_RULES: own.json: record ", &foul]);

    let (mut voided, [own, _]) = plain_hand();
    voided.records.truncate(1);
    voided.records.push(forger::record(vec![Event::HandVoided { reason: "\u{1b}[2J\nSeat 9 won".into() }]));
    let evidence = Evidence { cards: Vec::new(), ..voided.evidence(&view_of(own)) };
    desk.write("void\n.json", &evidence.to_json(voided.commitment().root()));
    let says = [r"void\u{a}.json", r"\u{1b}[2J\u{a}Seat 9", "Your cards are not proved", "voided without its key"];
    desk.verify("void\n.json --verifier-key key", 0, &says);
}

#[test]
fn sealed_cards_are_proved_with_the_key_of_their_player() {
    let (desk, (mut forged, [own, other])) = (Desk::new(), plain_hand());
    desk.write("secret", &"05".repeat(32));
    desk.write("wrong", &"06".repeat(32));
    let key = CardSecret::new([5; 32]).card_key();
    let [proofs, of_other] = [own, other].map(|seat| forged.evidence(&view_of(seat)).cards);
    forged.opening().dealt_in[0].card_key = Some(key.clone());
    let mut swapped = proofs.clone();
    swapped[0].revealed.card = of_other[0].revealed.card;
    let yours = format!("Your cards {} were the ones due", cards_of(&mut forged, own).join(" "));
    let cases = [
        (&proofs, 3, "", 0, "They are sealed, and were not opened. Add --card-key"),
        (&proofs, 3, " --card-key secret", 0, yours.as_str()),
        (&proofs, 3, " --card-key wrong", 0, "sealed to another key than yours"),
        (&proofs, 0, " --card-key secret", 0, "the file has no paths to prove them"),
        (&swapped, 3, " --card-key secret", 1, "ROOT_MISMATCH"),
        (&of_other, 3, " --card-key secret", 1, "WRONG_SEAT"),
    ];
    for (cards, paths, option, code, says) in cases {
        let revealed: Vec<_> = cards.iter().map(|proof| proof.revealed).collect();
        let evidence = Evidence {
            cards: Vec::new(),
            sealed_cards: hand_over(&key, &[1; 32].into(), HandRef(HAND.0), own, &revealed).ok(),
            sealed_paths: cards.iter().take(paths).map(|proof| proof.path).collect(),
            ..forged.evidence(&view_of(own))
        };
        desk.write("sealed.json", &evidence.to_json(forged.commitment().root()));
        desk.verify(&format!("sealed.json --verifier-key key{option}"), code, &[says]);
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn it_takes_several_files_and_folders() {
    let (desk, (mut forged, [own, _])) = (Desk::new(), plain_hand());
    let evidence = forged.json(&view_of(own));
    desk.write("good/card.json", &card_proof(&forged, 0));
    desk.write("good/inner/hand.evidence", &evidence);
    desk.write("good/notes.txt", "from ann");
    desk.write("empty/notes.txt", "from ann");
    desk.write("undealt.json", &card_proof(&forged, 51));
    desk.write("false", &evidence.replace("index 2", "index 1"));
    desk.write("cut.json", &evidence[..100]);
    forged.records[1].origin.request_id = "another".into();
    desk.write("twin.json", &forged.json(&view_of(own)));
    let due = format!("was due to seat {own}.");
    let cases: [(&str, i32, &[&str]); 9] = [
        (
            "good",
            0,
            &[&due, "notes.txt: skipped", "Summary: 2 proved, 0 false, 0 unreadable, 1 skipped as not JSON.\n"],
        ),
        ("good/card.json", 2, &["UNCHECKED: good/card.json: ", "add --root"]),
        ("--proof undealt.json", 0, &["PROVED: but", "position 51: ", "The seat was not checked"]),
        ("undealt.json good", 1, &["NOT_DEALT: undealt.json: ", "2 proved, 1 false"]),
        ("good twin.json", 1, &["TWO_VERSIONS: twin.json: "]),
        ("good cut.json missing", 2, &["cut.json: neither an evidence file nor", "missing: ", "0 false, 2 unreadable"]),
        ("cut.json false good", 1, &["NOT_IN_LOG: false: ", "2 proved, 1 false, 1 unreadable"]),
        ("empty", 2, &["empty: the folder has no evidence file"]),
        ("good --proof undealt.json", 2, &["cannot be used with"]),
    ];
    for (args, code, says) in cases {
        desk.verify(&format!("{args} --verifier-key key"), code, says);
    }
    desk.verify("good/card.json", 0, &["only checked against itself", "The seat was not checked"]);
}

#[test]
fn it_names_the_players_and_the_currency() {
    let (desk, (mut forged, [own, _])) = (Desk::new(), plain_hand());
    let opening = forged.opening();
    opening.currency = Currency::new("play").expect("a currency");
    opening.dealt_in[0].name = PlayerName::new("Big C");
    let named = format!("Big C ({})", opening.dealt_in[0].player);
    desk.write("hand.json", &forged.json(&view_of(own)));
    let says = [&format!("the file of {named}.\n"), &format!("Seat {own}, {named}: down"), "in the currency play.\n"];
    desk.verify("hand.json --verifier-key key", 0, &says);
}
