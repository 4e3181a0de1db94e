//! Tests which cards the API lists as a player's low, and in what order (R28, R33).

use razz_dealer::internal::engine::{Card, View, Viewer};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::pb;
use support::engine_hands::random_hands;
use support::low_cards::{find_mismatch, hand_message};

fn single_seat_view() -> View {
    let played = random_hands(33, false, 1).next().expect("a hand");
    let mut view = View::of(&played.ended.hand, &Viewer::Public, None);
    view.seats.truncate(1);
    view
}

/// Builds the API message for a hand whose only seat was dealt `cards`. `None` is a hidden card.
fn message_with_cards(mut view: View, cards: &[Option<Card>], common: Option<Card>) -> pb::Hand {
    let at = |places: &[usize]| places.iter().filter_map(|&place| *cards.get(place)?).collect::<Vec<_>>();
    let seat = &mut view.seats[0];
    (seat.down, seat.board) = (at(&[0, 1, 6]), at(&[2, 3, 4, 5]));
    seat.down_count = cards.len() - seat.board.len();
    view.common = common;
    hand_message(view)
}

#[test]
fn r33_low_cards_are_ordered_like_the_hand_description() {
    // Each case has a name, the seat's cards in dealing order, the common card and the expected low.
    let cases = [
        ("before the deal", "", "", ""),
        ("third street", "As 7d 3c", "", "7d 3c As"),
        ("an opponent on third street", "?? ?? Kc", "", "Kc"),
        ("a pair in a partial low", "Ad Th Ac", "", "Ad Ac Th"),
        ("an opponent on seventh street", "?? ?? 2c Kd 2h 9s ??", "", "2c 2h Kd 9s"),
        ("five different ranks", "Kc 5s Ac 9c Kd 6h 7d", "", "9c 7d 6h 5s Ac"),
        ("the earlier card of a rank", "Ah 2d As 3c 4c 5h 5c", "", "5h 4c 3c 2d Ah"),
        ("the lowest of three pairs", "9c 9d 4h 4s Kc 2s 2c", "", "2s 2c Kc 9c 4h"),
        ("two pair instead of trips", "4h 4s 4c 9c Kc 9d Kd", "", "9c 9d 4h 4s Kc"),
        ("trips", "6h 2c 6c Qs 6d", "", "6h 6c 6d Qs 2c"),
        ("a full house instead of quads", "5s 5c 5d 3c 3d 3h 3s", "", "3c 3d 3h 5s 5c"),
        ("quads", "Kc 7s 7d 7h 7c", "", "7s 7d 7h 7c Kc"),
        ("the common card counts", "?? ?? 8c 6d 4h 2s", "5c", "8c 6d 5c 4h 2s"),
        ("the common card is dealt last", "Ah Kd 8c 6d 4h 2s", "Ac", "8c 6d 4h 2s Ah"),
    ];

    for (name, dealt, common, expected) in cases {
        let cards: Vec<_> = dealt.split_whitespace().map(|card| card.parse().ok()).collect();
        let hand = message_with_cards(single_seat_view(), &cards, common.parse().ok());

        assert_eq!(hand.players[0].cards.join(" "), dealt, "{name}");
        assert_eq!(hand.players[0].low_cards.join(" "), expected, "{name}");
        assert_eq!(find_mismatch(&hand), None, "{name}");
    }
}

/// Most of these decks have only a few ranks, because hands with many pairs are rare in a full deck.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn r28_low_cards_form_best_hand_on_every_street() {
    let view = single_seat_view();
    let mut dice = Dice::new(28, 5);

    for round in 0..3_000 {
        let ranks = 2 + round % 12;
        let mut deck: Vec<_> = Card::all().take(4 * ranks).map(Some).collect();
        dice.shuffle(&mut deck);

        // Each street has the number of the seat's own cards, and the common card.
        for (count, common) in [(3, None), (4, None), (5, None), (6, None), (7, None), (6, deck[6])] {
            assert_eq!(find_mismatch(&message_with_cards(view.clone(), &deck[..count], common)), None);
        }
    }
}
