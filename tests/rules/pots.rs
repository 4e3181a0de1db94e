//! Tests pots, unmatched bets, rake and splits (R21, R34 to R37) against manually calculated results. A reference
//! implementation, which counts chip by chip and shares no code with the engine's pots, must give the same results.

use std::cmp::Ordering;

use razz_dealer::internal::engine::pots::{self, Pot, Winner};
use razz_dealer::internal::engine::{Card, CardSet, Chips, OddChip, PerSeat, Seat, SeatSet, Suit, SuitOrder};

/// A pot in the reference implementation: its chips, and the live seats that can win it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReferencePot {
    pub chips: i64,
    /// The seats that can win the pot, in seat order.
    pub seats: Vec<Seat>,
}

/// The chips that one seat has put in.
#[derive(Clone, Copy, Debug)]
pub struct Contribution {
    pub seat: Seat,
    pub chips: i64,
    /// Whether the player is still in the hand.
    pub live: bool,
}

/// Builds the pots chip by chip (R34). Each pass takes one chip from every seat that has any left, and adds them to the
/// pot that the live seats among them can win. If all of those seats have folded, the chips go into the previous pot.
pub fn build_pots(mut put_in: Vec<Contribution>) -> Vec<ReferencePot> {
    let mut built: Vec<ReferencePot> = Vec::new();
    loop {
        put_in.retain(|entry| entry.chips > 0);
        if put_in.is_empty() {
            return built;
        }

        let seats: Vec<Seat> = put_in.iter().filter(|entry| entry.live).map(|entry| entry.seat).collect();
        if built.last().is_none_or(|pot| !seats.is_empty() && pot.seats != seats) {
            built.push(ReferencePot { chips: 0, seats });
        }
        for entry in &mut put_in {
            entry.chips -= 1;
            built.last_mut().expect("one at least").chips += 1;
        }
    }
}

/// Returns the seat with the highest wager and its unmatched chips, if there are any (R21). Counts down chip by chip
/// until another wager is as high.
pub fn unmatched_wager(wagers: &[(Seat, i64)]) -> Option<(Seat, i64)> {
    let &(seat, highest) = wagers.iter().max_by_key(|wager| wager.1)?;
    let mut matched = highest;
    while matched > 0 && wagers.iter().filter(|wager| wager.1 >= matched).count() == 1 {
        matched -= 1;
    }
    (matched < highest).then_some((seat, highest - matched))
}

/// Returns the rake (R37): `amount` for each full `step` of called chips, up to `cap`.
pub fn total_rake(mut called: i64, amount: i64, step: i64, cap: Option<i64>) -> i64 {
    let mut rake = 0;
    while called >= step {
        called -= step;
        rake += amount;
    }
    cap.map_or(rake, |cap| rake.min(cap))
}

/// Divides the rake among the pots (R37). Each pot pays its proportion, rounded down. The remainder is taken one chip
/// per pot, starting with the main pot.
pub fn rake_per_pot(pots: &[i64], rake: i64) -> Vec<i64> {
    let called: i64 = pots.iter().sum();
    let mut parts: Vec<i64> = pots
        .iter()
        .map(|&pot| {
            let mut part = 0;
            while called > 0 && (part + 1) * called <= pot * rake {
                part += 1;
            }
            part
        })
        .collect();

    let mut turn = 0;
    while parts.iter().sum::<i64>() < rake {
        parts[turn] += 1;
        turn += 1;
    }
    parts
}

/// A winner of a pot, with the cards that R36 needs to assign odd chips.
#[derive(Clone, Debug)]
pub struct PotWinner {
    pub seat: Seat,
    /// The winner's seven cards, or fewer if the hand ended without a showdown.
    pub cards: Vec<Card>,
    /// The distinct ranks of the five winning cards, with the ace as 1.
    pub ranks: Vec<u8>,
}

/// Returns the winners in the order in which they receive odd chips (R36).
pub fn odd_chip_order(mut winners: Vec<PotWinner>, rule: OddChip, suits: SuitOrder) -> Vec<Seat> {
    winners.sort_by_key(|winner| winner.seat);
    if rule == OddChip::HighCard {
        winners.sort_by(|a, b| compare_by_high_card(a, b, suits));
    }
    winners.into_iter().map(|winner| winner.seat).collect()
}

/// Orders two winners by the suit of their highest winning rank, best suit first. If both have the same best card of
/// that rank, it must be the common card, and the next rank decides.
fn compare_by_high_card(a: &PotWinner, b: &PotWinner, suits: SuitOrder) -> Ordering {
    let highest_first = match suits {
        SuitOrder::SpadesHigh => [Suit::Spades, Suit::Hearts, Suit::Diamonds, Suit::Clubs],
        SuitOrder::ClubsHigh => [Suit::Clubs, Suit::Diamonds, Suit::Hearts, Suit::Spades],
    };
    let place = |holder: &PotWinner, rank: u8| {
        let held = |suit: Suit| holder.cards.iter().any(|card| card.rank().index() + 1 == rank && card.suit() == suit);
        highest_first.iter().position(|&suit| held(suit))
    };

    let mut ranks = a.ranks.clone();
    ranks.sort_unstable();
    let places = ranks.into_iter().rev().map(|rank| (place(a, rank), place(b, rank)));
    places.map(|(a, b)| a.cmp(&b)).find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
}

/// Hands out `chips` one at a time, cycling through the seats in `order` (R35, R36). Returns the shares in seat order.
pub fn distribute_chips(chips: i64, order: &[Seat]) -> Vec<(Seat, i64)> {
    let mut shares: Vec<(Seat, i64)> = order.iter().map(|&seat| (seat, 0)).collect();
    (0..chips).zip((0..order.len()).cycle()).for_each(|(_, turn)| shares[turn].1 += 1);
    shares.sort_unstable();
    shares
}

fn seat(number: u8) -> Seat {
    Seat::new(number).expect("1 to 8")
}

fn chips(units: i64) -> Chips {
    Chips::new(units).expect("an amount")
}

fn seats(numbers: &[u8]) -> SeatSet {
    numbers.iter().map(|&number| seat(number)).collect()
}

/// Assigns `amounts` to seats 1, 2 and so on, as the chips that each has put in.
fn chips_per_seat(amounts: &[i64]) -> PerSeat<Chips> {
    PerSeat::from_fn(|seat| amounts.get(usize::from(seat.number()) - 1).map_or(Chips::ZERO, |&units| chips(units)))
}

/// Asserts that both the engine and the reference build the expected pots. `amounts` holds what seats 1, 2 and so on
/// have put in, and `live` the seats that have not folded. Each pot has its chips and the seats that can win it.
fn assert_pots(amounts: &[i64], live: &[u8], expected: &[(i64, &[u8])]) {
    let pots = pots::layers(&chips_per_seat(amounts), seats(live));
    let wanted: Vec<Pot> =
        expected.iter().map(|&(amount, numbers)| Pot { amount: chips(amount), seats: seats(numbers) }).collect();
    assert_eq!(pots, wanted);
    assert_eq!(pots.iter().map(|pot| pot.amount.units()).sum::<i64>(), amounts.iter().sum::<i64>(), "no chip vanishes");

    let entry = |(number, &chips): (u8, &i64)| Contribution { seat: seat(number), chips, live: live.contains(&number) };
    let reference = build_pots((1..).zip(amounts).map(entry).collect());
    let wanted: Vec<ReferencePot> = expected
        .iter()
        .map(|&(chips, numbers)| ReferencePot { chips, seats: numbers.iter().map(|&number| seat(number)).collect() })
        .collect();
    assert_eq!(reference, wanted, "the reference");
}

#[test]
fn r34_equal_contributions_form_one_pot() {
    assert_pots(&[10, 10, 10], &[1, 2, 3], &[(30, &[1, 2, 3])]);
    assert_pots(&[0, 10, 0, 10], &[2, 4], &[(20, &[2, 4])]);
    assert_pots(&[0, 0], &[1, 2], &[]);
}

#[test]
fn r34_three_all_in_levels_form_three_pots() {
    // The pots are 4 x 5 from all seats, 3 x 7 from seats 2 to 4, and 2 x 18 from seats 3 and 4.
    assert_pots(&[5, 12, 30, 30], &[1, 2, 3, 4], &[(20, &[1, 2, 3, 4]), (21, &[2, 3, 4]), (36, &[3, 4])]);
}

#[test]
fn r34_chips_of_folded_players_stay_in_their_pots() {
    // Seat 4 put in 8 and folded: 5 of them are in the main pot, 3 in the side pot.
    assert_pots(&[5, 12, 12, 8], &[1, 2, 3], &[(20, &[1, 2, 3]), (17, &[2, 3])]);
    // Seat 2 put in 3 and folded. That is less than any live seat put in, and creates no extra pot.
    assert_pots(&[10, 3, 10], &[1, 3], &[(23, &[1, 3])]);
}

#[test]
fn r34_side_pot_keeps_chips_of_folded_contributors() {
    // Seats 2 and 3 paid the layer from 20 to 60. Seat 3 then folded, so only seat 2 can win it.
    assert_pots(&[20, 60, 60], &[1, 2], &[(60, &[1, 2]), (80, &[2])]);
    // Seats 2 and 3 have both folded, so their layer merges into the main pot.
    assert_pots(&[20, 60, 60, 20], &[1, 4], &[(160, &[1, 4])]);
    // Seats 2 and 5 folded with amounts between the live levels 20 and 60. Their chips above 20 belong to the side pot.
    assert_pots(&[20, 40, 60, 60, 50], &[1, 3, 4], &[(100, &[1, 3, 4]), (130, &[3, 4])]);
}

#[test]
fn r34_folded_players_excess_chips_go_into_last_pot() {
    // Seat 3 put in 45 and folded. The highest live amount is 30.
    assert_pots(&[10, 30, 45], &[1, 2], &[(30, &[1, 2]), (55, &[2])]);
    assert_pots(&[30, 30, 45, 45], &[1, 2], &[(150, &[1, 2])]);
}

#[test]
fn r34_single_live_seat_gets_one_pot() {
    assert_pots(&[7, 20, 12, 20], &[2], &[(59, &[2])]);
}

#[test]
fn r21_only_unmatched_chips_are_returned() {
    // Each case has the wagers of seats 1, 2 and so on, and then the seat that gets chips back, with their number.
    let cases = [
        (&[15, 14][..], Some((1, 1))),
        (&[10, 10], None),
        (&[5, 30, 12], Some((2, 18))),
        (&[5, 30, 30], None),
        (&[0, 8, 0], Some((2, 8))),
        (&[0, 0, 0], None),
    ];

    for (amounts, expected) in cases {
        let unmatched = pots::unmatched(&chips_per_seat(amounts)).map(|(seat, amount)| (seat.number(), amount.units()));
        assert_eq!(unmatched, expected, "{amounts:?}");

        let wagers: Vec<(Seat, i64)> = (1..).zip(amounts).map(|(number, &chips)| (seat(number), chips)).collect();
        let reference = unmatched_wager(&wagers).map(|(seat, amount)| (seat.number(), amount));
        assert_eq!(reference, expected, "the reference of {amounts:?}");
    }
}

/// Asserts that both the engine and the reference take the `expected` parts of `rake` from pots of these `amounts`.
fn assert_rake(amounts: &[i64], rake: i64, expected: &[i64]) {
    let pots: Vec<Pot> = amounts.iter().map(|&amount| Pot { amount: chips(amount), seats: SeatSet::EMPTY }).collect();
    let parts: Vec<i64> = pots::share_rake(&pots, chips(rake)).into_iter().map(Chips::units).collect();
    assert_eq!(parts, expected);
    assert_eq!(rake_per_pot(amounts, rake), expected, "the reference");
}

#[test]
fn r37_rake_is_taken_from_pots_proportionally() {
    // A rake of 5 from pots of 60 and 40 is exactly 3 and 2.
    assert_rake(&[60, 40], 5, &[3, 2]);
    // A rake of 4 splits into 2.4 and 1.6, which round down to 2 and 1. The main pot pays the remaining chip.
    assert_rake(&[60, 40], 4, &[3, 1]);
    // A rake of 2 from three equal pots rounds down to 0 for each, so the first two pots pay one chip each.
    assert_rake(&[33, 33, 33], 2, &[1, 1, 0]);
    // A rake of 5 from 101 chips splits into 0.54, 4.45 and 0.
    assert_rake(&[11, 90, 0], 5, &[1, 4, 0]);
    assert_rake(&[60, 40], 0, &[0, 0]);
}

#[test]
fn r37_rake_can_empty_every_pot() {
    assert_rake(&[61, 40, 7], 61 + 40 + 7, &[61, 40, 7]);
    assert_rake(&[], 0, &[]);
}

#[test]
fn r37_reference_implementation_charges_rake_only_on_full_increments() {
    let one_per_twenty = |pot, cap| total_rake(pot, 1, 20, cap);
    let every_chip = |pot| total_rake(pot, 1, 1, None);

    assert_eq!([19, 20, 39, 40].map(|pot| one_per_twenty(pot, None)), [0, 1, 1, 2]);
    assert_eq!(one_per_twenty(100, Some(3)), 3);
    assert_eq!(every_chip(7), 7);
}

/// Asserts that both the engine and the reference split a pot into the expected shares. Each winner is a seat with its
/// cards, and each share is a seat with its chips.
fn assert_split(amount: i64, winners: &[(u8, &str)], rules: (OddChip, SuitOrder), expected: &[(u8, i64)]) {
    let held = |cards: &str| -> Vec<Card> { cards.split(' ').map(|card| card.parse().expect("a card")).collect() };

    let engine_winners: Vec<Winner> = winners
        .iter()
        .map(|&(number, cards)| Winner { seat: seat(number), cards: held(cards).into_iter().collect::<CardSet>() })
        .collect();
    let shares = pots::split(chips(amount), &engine_winners, rules.0, rules.1);
    let shares: Vec<(u8, i64)> = shares.into_iter().map(|(seat, share)| (seat.number(), share.units())).collect();
    assert_eq!(shares, expected);

    let reference = winners
        .iter()
        .map(|&(number, cards)| PotWinner {
            seat: seat(number),
            cards: held(cards),
            ranks: super::low::best_value(&held(cards)).1,
        })
        .collect();
    let shares = distribute_chips(amount, &odd_chip_order(reference, rules.0, rules.1));
    let shares: Vec<(u8, i64)> = shares.into_iter().map(|(seat, share)| (seat.number(), share)).collect();
    assert_eq!(shares, expected, "the reference");
}

const LOWEST_SEAT: (OddChip, SuitOrder) = (OddChip::LowestSeat, SuitOrder::SpadesHigh);
const SPADES_HIGH: (OddChip, SuitOrder) = (OddChip::HighCard, SuitOrder::SpadesHigh);
const CLUBS_HIGH: (OddChip, SuitOrder) = (OddChip::HighCard, SuitOrder::ClubsHigh);

#[test]
fn r36_odd_chips_go_to_lowest_seat_or_high_card() {
    let winners = [(2, "7h 5c 4c 3c Ac Kc Qc"), (5, "7c 5d 4d 3d Ad Kd Qd"), (8, "7s 5h 4h 3h Ah Kh Qh")];

    assert_split(30, &winners, LOWEST_SEAT, &[(2, 10), (5, 10), (8, 10)]);
    assert_split(31, &winners, LOWEST_SEAT, &[(2, 11), (5, 10), (8, 10)]);
    assert_split(32, &winners, LOWEST_SEAT, &[(2, 11), (5, 11), (8, 10)]);

    // The sevens decide: spades, then hearts, then clubs. If clubs are highest, the order is reversed. The kings are
    // not among the five cards that win, so they do not count.
    assert_split(31, &winners, SPADES_HIGH, &[(2, 10), (5, 10), (8, 11)]);
    assert_split(32, &winners, SPADES_HIGH, &[(2, 11), (5, 10), (8, 11)]);
    assert_split(31, &winners, CLUBS_HIGH, &[(2, 10), (5, 11), (8, 10)]);

    // The pot has fewer chips than winners.
    assert_split(2, &winners, LOWEST_SEAT, &[(2, 1), (5, 1), (8, 0)]);
}

#[test]
fn r36_odd_chip_tiebreak_compares_suits_of_all_seven_cards() {
    // One seat holds two sevens. The better suit, spades, counts even though only one seven is among the best five.
    assert_split(21, &[(1, "7c 7s 5c 4c 3c Ac Kc"), (3, "7h 5d 4d 3d Ad Kd Qd")], SPADES_HIGH, &[(1, 11), (3, 10)]);
    assert_split(21, &[(1, "7h 5c 4c 3c Ac Kc Qc"), (3, "7d 7s 5d 4d 3d Ad Kd")], SPADES_HIGH, &[(1, 10), (3, 11)]);
}

#[test]
fn r36_odd_chip_tiebreak_skips_shared_common_card() {
    // The only seven of either seat is the common card, so the sixes decide: spades beat hearts.
    assert_split(21, &[(1, "6h 4c 3c Ac Kc Qc 7s"), (3, "6s 4d 3d Ad Kd Qd 7s")], SPADES_HIGH, &[(1, 10), (3, 11)]);
    // Seat 1 has only the common seven of clubs. Seat 3 also has the seven of diamonds, which is better, so the sevens
    // decide.
    assert_split(21, &[(1, "6s 4c 3c Ac Kc Qc 7c"), (3, "6h 7d 4d 3d Ad Kd 7c")], SPADES_HIGH, &[(1, 10), (3, 11)]);
}

#[test]
fn r35_r36_single_winner_takes_whole_pot() {
    assert_split(31, &[(4, "7h 5c 4c 3c Ac Kc Qc")], SPADES_HIGH, &[(4, 31)]);
}
