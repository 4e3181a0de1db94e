//! Checks that an action is accepted if and only if it is legal (promise 1 in `docs/guarantees.md`).

use razz_dealer::internal::engine::{
    Action, Chips, Command, DecideError, Deck, Hand, Offer, Outcome, Rejection, Seat, decide,
};
use razz_dealer::internal::lab::players::{self, Dice};

use super::game::HandRun;
use super::reference::NextStep;

const ACTIONS: [Action; 9] = [
    Action::Fold,
    Action::Check,
    Action::Call,
    Action::BringIn,
    Action::Complete,
    Action::Bet,
    Action::Raise,
    Action::Show,
    Action::Muck,
];

/// Checks that `legal` offers the same actions as the reference, and that `decide` accepts exactly those. If `thorough`
/// is set, tries every action for every seat, with several amounts. Otherwise tries every action for the player to act,
/// and one for a random seat.
///
/// A rejection cannot change the hand, because [`decide`] only reads it.
pub fn assert_accepted_iff_legal(hand: &Hand, play: &HandRun, next: &NextStep, thorough: bool, dice: &mut Dice) {
    let legal = hand.legal();
    let (turn, offers): (Option<Seat>, &[Offer]) = match next {
        NextStep::Player(seat, offers) => (Some(*seat), offers),
        _ => (None, &[]),
    };

    assert_eq!(legal.seat, turn, "after {:?}", play.log);
    assert_eq!(legal.offers().collect::<Vec<_>>(), offers, "after {:?}", play.log);
    assert_offer_amounts(hand, turn, offers);

    // A rejection must not depend on the deck, so rejected commands are also tried with another hand's deck.
    let other_deck = players::deck(dice.below(1000), 1);
    let mut try_action = |seat: Seat, action: Action| {
        let offer = offers.iter().find(|offer| offer.action == action && turn == Some(seat));
        let right = offer.map_or_else(|| i64::try_from(dice.below(50)).expect("small"), |offer| offer.to.units());
        let amounts = [None, Some(right), Some(right + 1), Some(right - 1), Some(0)];
        for to in &amounts[..if thorough { 5 } else { 3 }] {
            let Some(to) = to.map_or(Some(None), |units| Chips::new(units).map(Some)) else { continue };
            let command = Command::Act { seat, action, to };
            assert_action_result(hand, &play.deck, &other_deck, &command, (turn, offer));
        }
    };

    for seat in Seat::all().filter(|&seat| thorough || turn == Some(seat)) {
        for action in ACTIONS {
            try_action(seat, action);
        }
    }
    if !thorough {
        let seats: Vec<Seat> = Seat::all().collect();
        let seat = dice.pick(&seats).expect("eight");
        let action = dice.pick(&ACTIONS).expect("nine");
        let offer = offers.iter().find(|offer| offer.action == action && turn == Some(seat));
        let command = Command::Act { seat, action, to: None };
        assert_action_result(hand, &play.deck, &other_deck, &command, (turn, offer));
    }

    assert_settle_and_time_out(hand, &play.deck, turn);
}

/// Checks that every offer can be paid, and that it is marked as all-in if and only if it takes the last chip.
fn assert_offer_amounts(hand: &Hand, turn: Option<Seat>, offers: &[Offer]) {
    let Some(player) = turn.and_then(|seat| hand.player(seat)) else { return };
    let moves = offers.iter().filter(|offer| !offer.to.is_zero());
    for offer in moves {
        let everything = player.wager + player.stack;
        assert!(offer.to > player.wager && offer.to <= everything, "{offer:?}");
        assert_eq!(offer.all_in, offer.to == everything, "{offer:?}");
    }
}

/// Checks the engine's decision on one action. `due` holds the player to act, and the matching offer if there is one.
fn assert_action_result(
    hand: &Hand,
    deck: &Deck,
    other_deck: &Deck,
    command: &Command,
    due: (Option<Seat>, Option<&Offer>),
) {
    let Command::Act { seat, action, to } = *command else { panic!("not an action") };
    let result = decide(hand, deck, command);
    let fits = due.1.filter(|offer| to.is_none_or(|to| to == offer.to));
    if fits.is_some() {
        assert!(result.is_ok(), "{command:?} is offered, but {result:?}");
        return;
    }

    let Err(DecideError::Rejected(rejection)) = result else { panic!("{command:?} is not offered, but {result:?}") };
    let legal = hand.legal();
    let right = match (due.0, due.1) {
        (None, _) => rejection == rejection_after_play(hand),
        (Some(_), _) if hand.player(seat).is_none() => rejection == Rejection::NotDealtIn { seat },
        (Some(turn), _) if turn != seat => rejection == Rejection::OutOfTurn { expected: turn },
        (Some(_), Some(offer)) => {
            Some(rejection) == to.map(|given| Rejection::WrongAmount { action, given, right: offer.to, legal })
        }
        (Some(_), None) => match rejection {
            Rejection::ActionNotLegal { action: named, legal: shown } => named == action && shown == legal,
            Rejection::CapReached { legal: shown, .. }
            | Rejection::OpponentsAllIn { legal: shown }
            | Rejection::NotReopened { legal: shown } => {
                shown == legal && matches!(action, Action::Complete | Action::Bet | Action::Raise)
            }
            _ => false,
        },
    };

    assert!(right, "{command:?}: {rejection:?}");
    assert_eq!(decide(hand, other_deck, command), Err(rejection.into()), "a refusal depends on the deck");
}

/// Checks that a hand can be settled only once it is played out, and can time out only during a player's turn.
fn assert_settle_and_time_out(hand: &Hand, deck: &Deck, turn: Option<Seat>) {
    let settled = decide(hand, deck, &Command::Settle);
    let timed_out = decide(hand, deck, &Command::TimeOut);
    if let Some(waits_for) = turn {
        assert_eq!(settled, Err(Rejection::StillPlaying { waits_for }.into()));
        assert!(timed_out.is_ok(), "{timed_out:?}");
    } else if hand.is_open() {
        assert!(settled.is_ok(), "{settled:?}");
        assert_eq!(timed_out, Err(Rejection::HandOver { hand: hand.number() }.into()));
    }
}

/// Returns the rejection to expect when it is no player's turn.
fn rejection_after_play(hand: &Hand) -> Rejection {
    let number = hand.number();
    match hand.outcome() {
        None => Rejection::HandOver { hand: number },
        Some(Outcome::Settled) => Rejection::HandSettled { hand: number },
        Some(Outcome::Voided(_)) => Rejection::HandVoided { hand: number },
    }
}
