//! Tests that seeded bots and decks behave the same on every machine, that the bots use all kinds of actions, and that
//! no card is dealt twice.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Card, CardSet, Command, Deck, DeckOrigin, Event, Hand, Opening, Preset, RULES_REVISION, RecordedDeck, Seat,
    Settings, Stakes, View, Viewer, decide,
};
use razz_dealer::internal::lab::players::{self, Bots, Dice};
use support::random_tables::{chips, player};

fn opening(count: u64, stack: u64, rules: Preset) -> Arc<Opening> {
    let dealt_in = |seat: Seat| razz_dealer::internal::engine::DealtIn {
        seat,
        player: player(seat),
        stack: chips(stack),
        card_key: None,
        cut_pledge: None,
        name: None,
    };
    let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("as R7 has it");
    Arc::new(Opening {
        number: 1,
        rules_revision: RULES_REVISION,
        settings: Settings::new(stakes, rules.rules()),
        dealt_in: Seat::all().filter(|seat| u64::from(seat.number()) <= count).map(dealt_in).collect(),
        time_used: Vec::new(),
        bond: RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] },
        currency: razz_dealer::internal::engine::Currency::default(),
        level: None,
        cut_time_ms: 0,
    })
}

/// All eight players are all-in from the ante, so every hand is dealt to the last card. `RAZZ_DEALT_HANDS` sets the
/// number of hands, which is a million in `tests/run --long`.
#[test]
fn r3_eight_player_hands_never_repeat_a_card() {
    let hands = support::sample::size("RAZZ_DEALT_HANDS", 2_000, 100_000);
    let threads = std::thread::available_parallelism().map_or(2, usize::from);
    let deal = &Command::Deal(opening(8, 1, Preset::Wsop));

    std::thread::scope(|scope| {
        for first in 0..threads as u64 {
            let numbers = (first..hands).step_by(threads);
            scope.spawn(move || numbers.for_each(|number| assert_no_card_dealt_twice(deal, number)));
        }
    });
}

/// Asserts that the 48 cards up to sixth street and the common card (R27) are all distinct and come from distinct deck
/// positions.
fn assert_no_card_dealt_twice(deal: &Command, number: u64) {
    let deck = players::deck(3, number);
    let mut places = 0u64;
    let mut cards = CardSet::EMPTY;
    let mut place = |position: u8| {
        assert_eq!(places & 1 << position, 0, "place {position} comes twice in hand {number}");
        places |= 1 << position;
    };
    let mut see = |position: u8, card: Card| {
        assert_eq!(deck.card(position), Some(card));
        assert!(cards.insert(card), "{card} comes twice in hand {number}");
    };

    for event in decide(&Hand::default(), &deck, deal).expect("a hand") {
        match event {
            Event::CardDealt { position, card, .. } => {
                place(position);
                if let Some(card) = card {
                    see(position, card);
                }
            }
            Event::CommonCardDealt { position, card } => {
                place(position);
                see(position, card);
            }
            Event::HandShown { cards, .. } => {
                for (position, card) in cards {
                    see(position, card);
                }
            }
            _ => {}
        }
    }

    assert_eq!((places.count_ones(), cards.len()), (49, 49));
}

/// Plays a hand with seeded bots, each of which sees only its own view. Returns the number of actions and the events.
fn play_with_bots(bots: &mut Bots, deck: &Deck) -> (u32, Vec<Event>) {
    let mut hand = Hand::default();
    let mut command = Command::Deal(opening(6, 2000, Preset::Pokerstars));
    let mut acts = 0;
    let mut log = Vec::new();

    loop {
        for event in decide(&hand, deck, &command).expect("what the players do is legal") {
            hand.apply(&event).expect("what was decided");
            log.push(event);
        }

        let viewer = hand.waits_for().map_or(Viewer::Public, |seat| Viewer::Player(player(seat)));
        let Some((seat, action)) = bots.choose(&View::of(&hand, &viewer, Some(deck))) else { return (acts, log) };
        command = Command::Act { seat, action, to: None };
        acts += 1;
        assert!(acts < 500, "a hand without end");
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn seeded_bots_are_deterministic_and_use_varied_actions() {
    const HANDS: u32 = 500;
    const MIN_ACTS_PER_HAND: u32 = 15;
    let mut bots = Bots::new(7);
    let mut twins = Bots::new(7);
    let mut acts = 0;
    let mut shown = 0;
    let mut raises = 0;
    let mut folds = 0;

    for number in 0..u64::from(HANDS) {
        let deck = players::deck(7, number);
        let (more, log) = play_with_bots(&mut bots, &deck);
        assert_eq!(log, play_with_bots(&mut twins, &deck).1);
        acts += more;
        shown += u32::from(log.iter().any(|event| matches!(event, Event::HandShown { .. })));
        raises += u32::from(log.iter().any(|event| matches!(event, Event::Raised { .. })));
        folds += u32::from(log.iter().any(|event| matches!(event, Event::Folded { .. })));
    }

    println!("{acts} acts, {shown} hands shown, {raises} raised, {folds} folded in {HANDS} hands");
    assert!(acts >= MIN_ACTS_PER_HAND * HANDS, "{acts} acts in {HANDS} hands");
    let half = HANDS / 2;
    assert!(shown > half && raises > half && folds > half, "{shown} shown, {raises} raised, {folds} folded");
}

/// A seed must always give the same game, so that old runs can be reproduced.
#[test]
fn seeded_decks_and_random_numbers_match_pinned_values() {
    let first: Vec<String> = players::deck(1, 1).order()[..8].iter().map(Card::to_string).collect();
    assert_eq!(first.join(" "), "Td 6h 9c 2s 5c 9s 6d Ac");
    assert_ne!(players::deck(1, 1), players::deck(1, 2));
    assert_ne!(players::deck(1, 1), players::deck(2, 1));

    let mut dice = Dice::new(1, 1);
    let draws: Vec<u64> = (0..8).map(|_| dice.below(100)).collect();
    assert_eq!(draws, [5, 29, 50, 26, 92, 55, 30, 16]);
    assert_eq!((dice.below(1), dice.below(0)), (0, 0));
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn top_card_of_seeded_decks_is_uniform() {
    let mut tops = [0u32; Card::COUNT];

    for number in 0..52_000 {
        let top_card = players::deck(5, number).order()[0];
        tops[usize::from(top_card.index())] += 1;
    }

    // Expect each card 1,000 times, within six standard deviations of 31.
    assert!(tops.iter().all(|count| count.abs_diff(1000) < 190), "{tops:?}");
}
