//! Checks that one honest cutter is enough for a fair deal. The house uses a sorted deck, and repeats the same opening
//! and the same cuts for the other six seats.

use razz_dealer::internal::engine::{Cut, Seat};
use razz_dealer::internal::lab::players::Dice;

use super::{finding_names, run_report};
use crate::cut::CutHand;

const HANDS: u64 = 100_000;

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn random_cut_makes_an_unshuffled_deck_random() {
    let seats: Vec<Seat> = Seat::all().take(Cut::MAX_SEATS.into()).collect();
    // The antes put all seats all-in, so the last cut deals 49 cards.
    let mut waiting = CutHand::open(&seats, 1, true);
    let honest = seats[3];
    for &seat in seats.iter().filter(|&&seat| seat != honest) {
        waiting.cut(seat, Cut([seat.number(); 32]));
    }
    let deal = |cut| {
        let mut hand = waiting.clone();
        let order = hand.cut(honest, cut);
        assert_eq!(hand.dealt.len(), 49);
        // The report needs all 52 cards, so add the undealt ones. In a sorted deck, a card's position equals its index.
        std::array::from_fn(|place| hand.dealt.get(place).map_or(order[place], |(_, card)| card.index()))
    };

    let random_cuts = run_report(HANDS, |hand| {
        let mut dice = Dice::new(46, hand);
        deal(Cut(std::array::from_fn(|_| dice.below(256).to_le_bytes()[0])))
    });
    assert!(random_cuts.passes(), "{:?}: {:?}", finding_names(&random_cuts), random_cuts.kolmogorov_smirnov);

    // Control: if that seat repeats its cut too, the report fails.
    let chosen = deal(Cut([0; 32]));
    let fixed_cut = run_report(HANDS, |_| chosen);
    assert!(!fixed_cut.passes() && finding_names(&fixed_cut).contains(&"position by card"));
}
