//! Hands that are written as PHH can be replayed, and end as they did.

use std::fmt::Write;

use razz_dealer::engine::{Preset, Viewer};
use razz_dealer::history::EndedHand;
use razz_dealer::history::phh::{self, RecordedHand};
use razz_dealer::lab::playback::{Service, play};
use razz_dealer::ledger::results;

use super::play::{random, randoms, recorded};
use crate::replay::scene::{SHOWDOWN, STOLEN, TABLED, changed, eight_players};

const SEED: u64 = 1301;

/// How many random hands the engine plays again, at least.
const HANDS: usize = 10_000;

/// How many random hands the service plays again, or `PokerKit` reads. `RAZZ_EXPORT_HANDS` sets both.
fn hands(usual: usize) -> usize {
    std::env::var("RAZZ_EXPORT_HANDS").ok().and_then(|text| text.parse().ok()).unwrap_or(usual)
}

fn read(text: &str) -> Result<RecordedHand, String> {
    let entry = phh::read("hand.phh", text).next().expect("a hand");
    entry.hand.map_err(|error| error.to_string())
}

/// Replays an exported hand through the real service. Returns what is different.
async fn difference(service: &mut Service, ended: &EndedHand) -> Option<String> {
    let text = phh::write(ended).expect("it was settled");
    let difference = match read(&text) {
        Ok(hand) => match play(service, &hand).await {
            Ok(replayed) if replayed.compared => replayed.difference,
            Ok(_) => Some("nothing was compared".to_owned()),
            Err(error) => Some(format!("{error:?}")),
        },
        Err(error) => Some(error),
    };
    difference.map(|difference| format!("{difference} in\n{text}\n"))
}

/// The lines that must be the same when the hand is played again by other players at another time.
fn lasting(text: &str) -> Vec<&str> {
    let other = ["hand =", "table =", "players =", "year =", "month =", "day =", "time ="];
    let lines = text.lines().filter(|line| !other.iter().any(|start| line.starts_with(start)));
    // Who acts again has not run out of time.
    lines.map(|line| line.split(" #").next().unwrap_or_default().trim_end_matches("',")).collect()
}

/// Also writes some of the hands to `target/tmp/random.phhs`. `tests/clients/python/read_phh.py` reads that file.
#[test]
fn random_hands_are_the_same_when_they_are_played_again() {
    let (mut file, for_pokerkit) = (String::new(), hands(1_000));
    for (index, played) in randoms(SEED, true, HANDS.max(for_pokerkit)).enumerate() {
        let text = phh::write(&played.ended).expect("it was settled");
        let again = recorded(&read(&text).expect("a hand"), Preset::Romanian);
        let again = phh::write(&again.ended).expect("it was settled");
        assert_eq!(lasting(&again), lasting(&text), "{text}");
        if index < for_pokerkit {
            file += &phh::write_table(&played.ended).expect("it was settled");
        }
    }
    std::fs::write(concat!(env!("CARGO_TARGET_TMPDIR"), "/random.phhs"), file).expect("written");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_hands_survive_a_replay() {
    // The preset is for hands that name no rules. All of these do.
    let mut service = Service::start(Preset::Romanian).await.expect("a service");
    let (mut replayed, count) = (0, hands(100));
    for played in randoms(SEED, true, count) {
        assert_eq!(difference(&mut service, &played.ended).await, None);
        replayed += 1;
    }
    assert_eq!(replayed, count);
    service.shut_down().await.expect("no failure");
}

/// `RAZZ_RECORDED_HANDS` names folders with more `.phh` files, with colons between them. Their exports are written to
/// `target/tmp/recorded.phhs`, for `PokerKit`.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recorded_hands_survive_an_export() {
    let mut texts = [STOLEN, SHOWDOWN, TABLED].map(str::to_owned).to_vec();
    texts.push(eight_players("d db Qh"));
    let (built_in, mut exports) = (texts.len(), String::new());
    let folders = std::env::var_os("RAZZ_RECORDED_HANDS").unwrap_or_default();
    for folder in std::env::split_paths(&folders).filter(|folder| !folder.as_os_str().is_empty()) {
        let files = std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
        let files = files.filter(|path| path.extension().is_some_and(|end| end == "phh"));
        texts.extend(files.map(|path| std::fs::read_to_string(path).expect("a file")));
    }
    let mut service = Service::start(Preset::Romanian).await.expect("a service");
    for (index, text) in texts.into_iter().enumerate() {
        let hand = read(&text).expect("a hand");
        let played = recorded(&hand, Preset::Pokerstars);
        let stacks: Vec<i64> = played.ended.hand.stacks().iter().map(|(_, stack)| stack.units()).collect();
        assert_eq!(Some(&stacks), hand.expected.stacks.as_ref(), "{text}");
        assert_eq!(difference(&mut service, &played.ended).await, None);
        let written = phh::write(&played.ended).expect("it was settled");
        if index >= built_in {
            // These hands all have the same id, so it cannot be their name in the file.
            writeln!(exports, "[{index}]\n{written}").expect("a text");
        }
        let again = read(&written).expect("a hand");
        // The deck is compared as far as it was dealt: the rest is not in a file.
        let cards = |hand: &RecordedHand| {
            let dealt = played.ended.hand.players().map(|(_, player)| player.down().count() + player.board().count());
            hand.deck.order()[..dealt.sum()].to_vec()
        };
        assert_eq!(cards(&again), cards(&hand), "{text}");
    }
    std::fs::write(concat!(env!("CARGO_TARGET_TMPDIR"), "/recorded.phhs"), exports).expect("written");
    service.shut_down().await.expect("no failure");
}

#[test]
fn hidden_cards_are_question_marks() {
    let mut hidden = 0;
    for played in randoms(SEED, false, 200) {
        let hand = &played.ended.hand;
        let own = hand.opening().dealt_in[0].player.clone();
        for viewer in [Viewer::Public, Viewer::Player(own)] {
            let text = phh::write(&played.seen_by(&viewer)).expect("it was settled");
            let actions = text.split(['[', ']']).find(|part| part.contains("d dh")).expect("the actions");
            let mut expected = String::new();
            for position in 0..52 {
                let card = played.deck.card(position).expect("52 cards").to_string();
                let may_see = hand.visible(&viewer).contains(&position);
                if actions.contains(&card) != may_see {
                    writeln!(expected, "{card}: {may_see}").expect("a text");
                }
            }
            assert!(expected.is_empty(), "{viewer:?} {expected} in\n{text}");
            hidden += text.matches("??").count();
        }
    }
    assert!(hidden > 500, "only {hidden} cards were hidden");
    assert!(random(SEED, 0, true).is_none_or(|played| !phh::write(&played.ended).expect("settled").contains("??")));
}

/// R37: of each pot's rake in proportion to what the player put into that pot, odd units in seat order.
#[test]
fn each_player_has_a_part_of_the_rake_of_each_pot() {
    let three_pots = include_str!("../../fuzz/inputs/histories/r37-rake-over-three-pots.phh");
    let heads_up = changed(SHOWDOWN, "'p2 pb', 'p1 cc'", "'p2 pb', 'p1 cbr 10', 'p2 cc'");
    let heads_up = heads_up + "_rake_amount = 1\n_rake_step = 20\n";
    for (text, expected) in [(three_pots, &[1, 2, 2, 1][..]), (&heads_up, &[1, 0])] {
        let played = recorded(&read(text).expect("a hand"), Preset::Pokerstars);
        let parts: Vec<i64> = results(&played.ended.hand).iter().map(|result| result.rake.units()).collect();
        assert_eq!(parts, expected);
    }
}
