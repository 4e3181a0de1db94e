//! Tests that a hand rejects the events that cannot have happened in its state.

use razz_dealer::internal::engine::Due::{self, Ante, Award, Bet, Choice, Cuts, Reveal, Settlement};
use razz_dealer::internal::engine::Event::{
    self, AntePosted, CardDealt, ClockRestarted, CutMade, DeckCut, HandMucked, HandSettled, HandShown, HandVoided,
    PotAwarded, ShowOffered, TimeBankUsed, TimedOut,
};
use razz_dealer::internal::engine::InvalidEvent::{self, CardTwice, NotDue, Wrong};
use razz_dealer::internal::engine::{Card, Chips, Cut, Hand, Opening, Pledge, Positions};
use support::test_dealer::{chips, player, seat};

use super::house::{LIMIT_MS, RAKE, STACK, cash, dealt_in, deck};

type OpeningChange = fn(&mut Opening);

fn open(change: OpeningChange) -> Result<Hand, InvalidEvent> {
    let mut opening = cash().next_opening();
    change(&mut opening);
    let mut hand = Hand::default();
    hand.apply(&Event::HandOpened(opening.into())).map(|()| hand)
}

/// Deals `count` players in, of whom the first has a pledge.
fn with_pledge(opening: &mut Opening, count: u8) {
    opening.dealt_in = (1..=count).map(|number| dealt_in(number, chips(STACK))).collect();
    opening.dealt_in[0].cut_pledge = Some(Pledge::new([1; 32]));
}

#[test]
fn r1_hand_rejects_an_impossible_set_of_players() {
    // Each case has a change to the opening, and its error. `InvalidEvent::Opening` holds the number of players.
    let cases: [(OpeningChange, _); 6] = [
        (|it| it.dealt_in[1].player = player(1), Some(InvalidEvent::Opening(2))),
        (|it| it.dealt_in[1].seat = seat(1), Some(InvalidEvent::Opening(2))),
        (|it| it.dealt_in[1].stack = Chips::ZERO, Some(InvalidEvent::Opening(2))),
        (|it| it.dealt_in.truncate(1), Some(InvalidEvent::Opening(1))),
        (|it| with_pledge(it, 7), None),
        (|it| with_pledge(it, 8), Some(InvalidEvent::Table { event: "a cut with eight players" })),
    ];

    for (index, (change, expected)) in cases.into_iter().enumerate() {
        assert_eq!(open(change).err(), expected, "case {index}");
    }
}

/// Applies `events` until `due` is the next step.
fn replay_until(events: &[Event], due: Due) -> Hand {
    let mut hand = Hand::default();
    let mut events = events.iter();
    while hand.due() != due {
        hand.apply(events.next().expect("the step becomes due")).expect("an honest event");
    }
    hand
}

fn after(hand: &Hand, event: &Event) -> Hand {
    let mut hand = hand.clone();
    hand.apply(event).expect("a possible event");
    hand
}

#[track_caller]
fn assert_wrong(hand: &Hand, event: &Event) {
    assert_eq!(hand.clone().apply(event), Err(Wrong { event: event.name(), due: hand.due() }));
}

#[track_caller]
fn assert_not_due(hand: &Hand, event: &Event) {
    assert_eq!(hand.clone().apply(event), Err(NotDue { event: event.name(), due: hand.due() }));
}

fn honest_events() -> Vec<Event> {
    cash().next_hand().events().map(|event| event.clone()).collect()
}

#[test]
fn r9_hand_rejects_a_wrongly_dealt_card() {
    let deal = |number, position, card| CardDealt { seat: seat(number), position, card };
    let first_card = replay_until(&honest_events(), Due::Card(seat(1)));
    // Positions 0 to 3 are the down cards of both seats, so position 4 is the first up card.
    let up_card = (0..4).fold(first_card.clone(), |hand, at| after(&hand, &deal(1 + at % 2, at, None)));
    let card = deck().card(4);

    assert_not_due(&first_card, &deal(2, 0, None));
    assert_wrong(&first_card, &deal(1, 1, None));
    assert_wrong(&first_card, &deal(1, 0, card));
    assert_wrong(&up_card, &deal(1, 4, None));
    assert_eq!(after(&up_card, &deal(1, 4, card)).apply(&deal(2, 5, card)), Err(CardTwice));
}

#[test]
fn r30_hand_rejects_an_impossible_showdown() {
    let (winner, loser) = (seat(1), seat(2));
    let events = honest_events();
    let [winner_reveals, loser_reveals, mut loser_chooses] =
        [Reveal(winner), Reveal(loser), Choice(loser)].map(|due| replay_until(&events, due));
    let show = |seat, owner| HandShown { seat, cards: winner_reveals.down_cards(owner, &deck()) };
    let mut with_winners_card = winner_reveals.down_cards(loser, &deck());
    with_winners_card[0].1 = deck().order()[0];

    assert_wrong(&winner_reveals, &show(winner, loser));
    assert_wrong(&after(&winner_reveals, &ShowOffered { seat: winner }), &show(winner, winner));
    assert_wrong(&loser_reveals, &show(loser, loser));
    assert_not_due(&loser_reveals, &HandMucked { seat: loser });
    assert_eq!(loser_chooses.apply(&HandShown { seat: loser, cards: with_winners_card }), Err(CardTwice));
}

#[test]
fn hand_rejects_a_wrong_payment() {
    let events = honest_events();
    let [anteing, awarding, settling, settled] =
        [Ante(seat(1)), Award(0), Settlement, Due::Nothing].map(|due| replay_until(&events, due));
    let mut to_loser = settling.awards()[0].clone();
    to_loser.shares[0].0 = seat(2);
    let mut one_chip_more = settling.stacks();
    one_chip_more[1].1 += Chips::ONE;

    assert_wrong(&anteing, &AntePosted { seat: seat(1), amount: Chips::ZERO });
    assert_wrong(&awarding, &PotAwarded(to_loser));
    assert_wrong(&settling, &HandSettled { stacks: one_chip_more, rake: chips(RAKE) });
    assert_wrong(&settling, &HandSettled { stacks: settling.stacks(), rake: chips(RAKE + 1) });
    assert_not_due(&settled, &HandVoided { reason: "too late".into() });
}

#[test]
fn r38_hand_rejects_an_impossible_use_of_the_clock() {
    let use_bank = |millis| TimeBankUsed { seat: seat(2), millis };
    let timed = replay_until(&honest_events(), Bet(seat(2)));
    let without_clock = cash().set(|it| (it.hand.clock.time_to_act_ms, it.cut_time_ms) = (0, 0)).next_hand();
    let untimed = replay_until(&without_clock.records[0].events, Bet(seat(2)));

    assert_not_due(&timed, &TimedOut { seat: seat(1), away: false });
    assert_wrong(&timed, &use_bank(0));
    assert_wrong(&timed, &use_bank(LIMIT_MS + 1));
    assert_wrong(&after(&timed, &use_bank(LIMIT_MS)), &use_bank(1));
    assert_wrong(&untimed, &use_bank(1));
    assert_wrong(&untimed, &ClockRestarted { seat: seat(2) });
}

#[test]
fn r46_hand_rejects_an_impossible_cut() {
    let waiting = open(|it| with_pledge(it, 2)).expect("an opening");
    let cut_by = |number| CutMade { seat: seat(number), cut: Cut([1; 32]), next_pledge: None };
    let deck_cut = DeckCut { positions: Positions::new(deck().order().map(Card::index)) };

    assert_eq!(waiting.due(), Cuts);
    assert_not_due(&waiting, &cut_by(2));
    assert_not_due(&after(&waiting, &cut_by(1)), &cut_by(1));
    assert_not_due(&after(&waiting, &deck_cut), &cut_by(1));
    assert_not_due(&after(&waiting, &deck_cut), &deck_cut);
    assert_wrong(&waiting, &DeckCut { positions: Positions::new([0; Card::COUNT]) });
}
