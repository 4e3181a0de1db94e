//! Checks that the service can replay hands exported as PHH, with the same results.

use std::fmt::Write;

use razz_dealer::internal::engine::Preset;
use razz_dealer::internal::history::EndedHand;
use razz_dealer::internal::history::phh::play::{ComparedStacks, FallbackRules, replay};
use razz_dealer::internal::history::phh::{self, RecordedHand};
use razz_dealer::internal::lab::playback::{Service, replay_parsed_hand};
use support::engine_hands::{SEED, export_sample_size, play_recorded, random_hands};
use support::phh::{
    ALL_IN_SHOWN, ANTE_STEAL, SHOWDOWN, eight_player_hand, hand_with_raises, parse_hand, recorded_hand,
};

/// Exports a hand and replays it through the real service. Returns a description of any difference.
async fn replay_difference(service: &mut Service, ended: &EndedHand) -> Option<String> {
    let text = phh::write(ended, None).expect("it was settled");
    let difference = match parse_hand(&text) {
        Ok(hand) => match replay_parsed_hand(Some(service), &hand, FallbackRules::Chosen(Preset::Romanian)).await {
            Ok(replayed) if replayed.compared == ComparedStacks::All && replayed.unfinished.is_none() => {
                replayed.difference
            }
            Ok(_) => Some("nothing was compared".to_owned()),
            Err(error) => Some(format!("{error:?}")),
        },
        Err(error) => Some(error),
    };
    difference.map(|difference| format!("{difference} in\n{text}\n"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an optimised build: tests/run"]
async fn random_hands_replay_identically_through_service() {
    let mut service = Service::start().await.expect("a service");
    let mut replayed = 0;
    let count = export_sample_size(100);

    for played in random_hands(SEED, true, count) {
        assert_eq!(replay_difference(&mut service, &played.ended).await, None);
        replayed += 1;
    }

    assert_eq!(replayed, count);
    service.shut_down().await.expect("no failure");
}

/// Other software ignores `_rules`, so the standard field alone must allow each raise that was made.
#[test]
fn standard_field_of_an_export_states_the_cap() {
    let cases = [
        ("'pokerstars'", 3, Some("4")),
        ("'pokerstars'\n_max_raises = 4", 4, None),
        ("'pokerstars'\n_max_raises = 20", 20, Some("21")),
        ("'wsop'", 30, Some("inf")),
    ];
    for (rules, raises, count) in cases {
        let hand = recorded_hand(&format!("{}_rules = {rules}\n", hand_with_raises(raises)));
        let written = phh::write(&play_recorded(&hand, Preset::Pokerstars).ended, None).expect("it was settled");

        let standard: String = written.split_inclusive('\n').filter(|line| !line.starts_with('_')).collect();
        let field = standard.lines().find_map(|line| line.strip_prefix("max_completion_betting_or_raising_count = "));
        assert_eq!(field, count, "{written}");
        let replayed = replay(&parse_hand(&standard).expect("a hand"), FallbackRules::Guessed(Preset::Pokerstars));
        assert_eq!(replayed.expect("a legal hand").difference, None, "{written}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn sample_hands_are_unchanged_by_export_and_replay() {
    let mut texts = [ANTE_STEAL, SHOWDOWN, ALL_IN_SHOWN].map(str::to_owned).to_vec();
    texts.push(eight_player_hand("d db Qh"));
    assert_export_round_trip(texts).await;
}

/// `RAZZ_RECORDED_HANDS` is a colon-separated list of folders with `.phh` files. The exports are written to
/// `target/tmp/recorded.phhs` for `PokerKit` to read.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs recorded hands: tests/run"]
async fn recorded_hands_are_unchanged_by_export_and_replay() {
    let mut texts = Vec::new();
    let folders = std::env::var_os("RAZZ_RECORDED_HANDS").expect("RAZZ_RECORDED_HANDS is set");
    for folder in std::env::split_paths(&folders).filter(|folder| !folder.is_empty()) {
        let files = std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
        let files = files.filter(|path| path.extension().is_some_and(|end| end == "phh"));
        texts.extend(files.map(|path| std::fs::read_to_string(path).expect("a file")));
    }
    assert!(!texts.is_empty(), "RAZZ_RECORDED_HANDS names no folder with hands");

    let exports = assert_export_round_trip(texts).await;
    std::fs::write(concat!(env!("CARGO_TARGET_TMPDIR"), "/recorded.phhs"), exports).expect("written");
}

/// Checks that each hand is unchanged by an export and a replay. Returns all exports as the text of one file.
async fn assert_export_round_trip(texts: Vec<String>) -> String {
    let mut exports = String::new();
    let mut service = Service::start().await.expect("a service");

    for (index, text) in (1..).zip(texts) {
        let hand = recorded_hand(&text);
        let played = play_recorded(&hand, Preset::Pokerstars);
        let stacks: Vec<i64> = played.ended.hand.stacks().iter().map(|(_, stack)| stack.units()).collect();
        assert_eq!(Some(&stacks), hand.expected.stacks.as_ref(), "{text}");
        assert_eq!(replay_difference(&mut service, &played.ended).await, None);

        let written = phh::write(&played.ended, None).expect("it was settled");
        // These hands all have the same ID, so name them by index in the file.
        writeln!(exports, "[{index}]\n{written}").expect("a text");
        let again = recorded_hand(&written);
        // Compare only the cards that were dealt, because a file does not contain the rest of the deck.
        let cards = |hand: &RecordedHand| {
            let dealt = played.ended.hand.players().map(|(_, player)| player.down().count() + player.board().count());
            hand.deck.order()[..dealt.sum()].to_vec()
        };
        assert_eq!(cards(&again), cards(&hand), "{text}");
    }

    service.shut_down().await.expect("no failure");
    exports
}
