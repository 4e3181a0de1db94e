//! Checks that the engine can replay a hand exported as PHH, and that the export hides what the viewer may not see.

use std::fmt::Write;

use razz_dealer::internal::engine::{Preset, Viewer};
use razz_dealer::internal::history::phh;
use razz_dealer::internal::ledger::results;
use support::engine_hands::{SEED, export_sample_size, play_recorded, random_hand, random_hands};
use support::phh::{SHOWDOWN, recorded_hand, replace_once};

/// Returns the lines that must stay the same when other players replay the hand at another time.
fn stable_lines(text: &str) -> Vec<&str> {
    let other = ["hand =", "table =", "players =", "year =", "month =", "day =", "time ="];
    let lines = text.lines().filter(|line| !other.iter().any(|start| line.starts_with(start)));
    // Strip comments such as "time is up", because no player times out in the replay.
    lines.map(|line| line.split(" #").next().unwrap_or_default().trim_end_matches("',")).collect()
}

/// Writes some of the hands to `target/tmp/random.phhs`, which `tests/clients/python/read_phh.py` reads.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn random_hands_are_unchanged_by_phh_round_trip() {
    let mut file = String::new();
    let for_pokerkit = export_sample_size(1_000);
    let replayed = support::sample::size("RAZZ_REPLAYED_HANDS", 500, 2_000);

    for (index, played) in random_hands(SEED, true, replayed.max(for_pokerkit)).enumerate() {
        let text = phh::write(&played.ended, None).expect("it was settled");
        let again = play_recorded(&recorded_hand(&text), Preset::Romanian);
        let again = phh::write(&again.ended, None).expect("it was settled");
        assert_eq!(stable_lines(&again), stable_lines(&text), "{text}");

        if index < for_pokerkit {
            file += &phh::write_table(&played.ended, None).expect("it was settled");
        }
    }

    std::fs::write(concat!(env!("CARGO_TARGET_TMPDIR"), "/random.phhs"), file).expect("written");
}

#[test]
fn phh_export_writes_hidden_cards_as_question_marks() {
    let mut hidden = 0;
    for played in random_hands(SEED, false, 200) {
        let hand = &played.ended.hand;
        let own = hand.opening().dealt_in[0].player.clone();

        for viewer in [Viewer::Public, Viewer::Player(own)] {
            let text = phh::write(&played.seen_by(&viewer), None).expect("it was settled");
            let actions = text.split(['[', ']']).find(|part| part.contains("d dh")).expect("the actions");

            let mut wrong_cards = String::new();
            for position in 0..52 {
                let card = played.deck.card(position).expect("52 cards").to_string();
                let may_see = hand.visible(&viewer).contains(&position);
                if actions.contains(&card) != may_see {
                    writeln!(wrong_cards, "{card}: {may_see}").expect("a text");
                }
            }
            assert!(wrong_cards.is_empty(), "{viewer:?} {wrong_cards} in\n{text}");

            hidden += text.matches("??").count();
        }
    }

    // The sample proves something only if it hides many cards.
    assert!(hidden > 500, "only {hidden} cards were hidden");
}

#[test]
fn phh_export_of_an_open_deck_hides_no_card() {
    let open_decks = true;
    let played = random_hand(SEED, 0, open_decks);

    let text = played.map(|played| phh::write(&played.ended, None).expect("settled"));

    assert!(text.is_none_or(|text| !text.contains("??")));
}

/// R37: each pot's rake is attributed to the players in proportion to what they put into that pot.
#[test]
fn r37_rake_of_each_pot_is_attributed_to_its_contributors() {
    // All four players share the main pot's rake of 4. The last three share the first side pot's rake of 2.
    let three_pots = include_str!("../../fuzz/inputs/histories/r37-rake-over-three-pots.phh");
    // Both players put 11 chips into the pot, whose rake of 1 cannot be divided.
    let heads_up = replace_once(SHOWDOWN, "'p2 pb', 'p1 cc'", "'p2 pb', 'p1 cbr 10', 'p2 cc'");
    let heads_up = heads_up + "_rake_amount = 1\n_rake_step = 20\n";

    // Each case has a hand and the rake of each player.
    for (text, expected) in [(three_pots, &[1, 2, 2, 1][..]), (&heads_up, &[1, 0])] {
        let played = play_recorded(&recorded_hand(text), Preset::Pokerstars);
        let parts: Vec<i64> = results(&played.ended.hand).iter().map(|result| result.rake.units()).collect();
        assert_eq!(parts, expected);
    }
}
