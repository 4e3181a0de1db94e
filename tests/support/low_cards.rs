//! A brute-force oracle for `HandPlayer.low_cards`. It reads only the API message and shares no code with the engine,
//! so a low that matches the oracle cannot reveal hidden cards (promise 3 in `docs/guarantees.md`).

use std::cmp::Reverse;

use razz_dealer::internal::dealer::{HandHistory, HandResponse};
use razz_dealer::internal::engine::{Hand, Micros, View};
use razz_dealer::internal::history::KnownCards;
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::record::Tip;
use razz_dealer::internal::{grpc, pb};

/// Describes the first seat whose `low_cards` are not the best low of its visible cards, if there is such a seat.
pub fn find_mismatch(hand: &pb::Hand) -> Option<String> {
    hand.players.iter().find_map(|player| {
        let held = player.cards.iter().chain([&hand.common_card]).map(String::as_str);
        let visible: Vec<&str> = held.filter(|card| !matches!(*card, "" | "??")).collect();
        let seat = player.seat;
        let found = &player.low_cards;
        let expected = best_low(&visible);
        (*found != expected).then(|| format!("low_cards of seat {seat}: {found:?}, but {visible:?} make {expected:?}"))
    })
}

/// Finds the best low by trying every choice of five cards, or uses all cards if there are fewer. Ties go to the
/// earliest cards.
fn best_low<'a>(cards: &[&'a str]) -> Vec<&'a str> {
    let rank = |card: &str| "A23456789TJQK".find(&card[..1]).expect("a rank");
    let masks = (0..1_u32 << cards.len()).filter(|mask| mask.count_ones() as usize == cards.len().min(5));
    let choices = masks.map(|mask| {
        let chosen = (0..cards.len()).filter(|index| mask & (1 << index) != 0).map(|index| cards[index]);
        let key = |card: &str| (chosen.clone().filter(|other| other[..1] == card[..1]).count(), rank(card));
        let mut sorted: Vec<&str> = chosen.clone().collect();
        sorted.sort_by_key(|card| Reverse(key(card)));
        let (group_sizes, ranks): (Vec<_>, Vec<_>) = sorted.iter().map(|card| key(card)).unzip();
        ((group_sizes, ranks, mask), sorted)
    });
    choices.min().expect("at least one choice").1
}

/// Converts a view to the API's `Hand` message, for tests that run no server.
pub fn hand_message(view: View) -> pb::Hand {
    let hand = HandResponse {
        id: HandId([0; 16]),
        table: TableId([0; 16]),
        tip: Tip::default(),
        began_at: Micros(0),
        ended_at: None,
        settles_at: None,
        clock: None,
        view,
        sealed: None,
        cut: None,
    };
    let known = KnownCards::default();
    let played = Hand::default();
    let history = HandHistory { hand, events: Vec::new(), known, played, table_name: "".into() };
    grpc::hand_history(&history).hand.expect("a hand")
}
