//! Checks that a table can adopt a hand that was replayed separately, and that it rejects a hand or event that cannot
//! come next.

use std::sync::Arc;

use razz_dealer::internal::engine::{Chips, Currency, Event, Hand, Opening, PlayerName, Pledge, Table, TableEvent};
use razz_dealer::internal::lab::players::Dice;
use support::random_tables::NOW;

use super::game::{HandRun, event_for_offer};
use super::reference::{NextStep, Reference};

/// Checks that a copy of the table can adopt the finished hand in one step, followed by the table events from during
/// the hand. The copy must end up equal to the original table, including its chips.
pub fn assert_table_adopts_hand(play: &HandRun, table: &Table) {
    let mut replayed = play.before.clone();
    replayed.take_hand(table.hand().clone()).expect("what was played");
    for event in &play.table_events {
        replayed.apply(event, NOW).expect("what happened");
    }

    assert_eq!(format!("{replayed:?}"), format!("{table:?}"));
    assert!(replayed.take_hand(table.hand().clone()).is_err(), "the same hand twice");

    let Some(Event::HandOpened(opening)) = play.log.first() else { panic!("a log without an opening") };
    for changed in invalid_openings(opening) {
        let refused = play.before.clone().apply_to_hand(&Event::HandOpened(Arc::new(changed.clone())));
        assert!(refused.is_err(), "{changed:?} was accepted");
    }

    let first = &opening.dealt_in[0];
    let added = TableEvent::ChipsAdded { seat: first.seat, player: first.player.clone(), chips: Chips::ONE };
    let mut richer = play.before.clone();
    richer.apply(&added, NOW).expect("a seated player");
    assert!(richer.take_hand(table.hand().clone()).is_err(), "the hand begins with other chips");
}

/// Returns altered copies of `opening` that the table could not have produced.
fn invalid_openings(opening: &Opening) -> Vec<Opening> {
    let changes: [fn(&mut Opening); 11] = [
        |opening| opening.number += 1,
        |opening| opening.number -= 1,
        |opening| opening.settings.settle_after_ms += 1,
        |opening| opening.dealt_in[0].stack += Chips::ONE,
        |opening| opening.dealt_in[1].player = opening.dealt_in[0].player.clone(),
        |opening| opening.currency = Currency::new("other").expect("a currency"),
        |opening| opening.level = opening.level.xor(Some(1)),
        |opening| opening.dealt_in[0].name = PlayerName::new("Big C"),
        |opening| opening.cut_time_ms += 1,
        |opening| {
            let pledge = &mut opening.dealt_in[0].cut_pledge;
            *pledge = pledge.take().xor(Some(Pledge::new([1; 32])));
        },
        |opening| drop(opening.dealt_in.pop()),
    ];

    let other = |change: fn(&mut Opening)| {
        let mut opening = opening.clone();
        change(&mut opening);
        opening
    };
    changes.into_iter().map(other).collect()
}

/// After each event of the log, tries random events from the same log, some of them slightly altered. The hand may
/// accept one only if it could come next.
pub fn assert_forged_events_rejected(play: &HandRun, dice: &mut Dice) {
    let Some(Event::HandOpened(opening)) = play.log.first() else { panic!("a log without an opening") };
    let mut hand = Hand::default();
    let mut reference = Reference::new(opening);

    for (index, event) in play.log.iter().enumerate() {
        hand.apply(event).expect("what was played");
        let next = reference.next(&play.deck);
        if index > 0 {
            reference.apply(event);
        }
        let next = if index > 0 { reference.next(&play.deck) } else { next };

        for _ in 0..6 {
            let place = usize::try_from(dice.below(play.log.len() as u64)).expect("an index");
            let forged = mutate_event(&play.log[place], dice);
            let accepted = hand.clone().apply(&forged).is_ok();
            assert!(
                !accepted || can_come_next(&forged, &next, &reference, play),
                "{forged:?} was accepted; {next:?} is due"
            );
        }
    }
}

/// Returns a copy of `event`, sometimes with an amount that is off by one or with `all_in` inverted.
fn mutate_event(event: &Event, dice: &mut Dice) -> Event {
    let mut event = event.clone();
    let other = dice.below(3);
    let off = |amount: &mut Chips| match other {
        1 => *amount += Chips::ONE,
        2 => *amount = amount.less(Chips::ONE),
        _ => {}
    };

    match &mut event {
        Event::AntePosted { amount, .. } | Event::ExcessReturned { amount, .. } => off(amount),
        Event::Called { to, all_in, .. }
        | Event::BroughtIn { to, all_in, .. }
        | Event::Completed { to, all_in, .. }
        | Event::BetMade { to, all_in, .. }
        | Event::Raised { to, all_in, .. } => {
            off(to);
            *all_in ^= dice.chance(20);
        }
        Event::PotAwarded(award) => {
            off(&mut award.rake);
            if let Some(share) = award.shares.first_mut() {
                off(&mut share.1);
            }
        }
        Event::HandSettled { rake, .. } => off(rake),
        _ => {}
    }
    event
}

/// Whether `event` can come next, as far as a hand can know without the deck.
fn can_come_next(event: &Event, next: &NextStep, reference: &Reference, play: &HandRun) -> bool {
    match (event, next) {
        (_, NextStep::Over) => false,
        (Event::HandVoided { .. }, _) => true,
        // Whether a hand must be shown depends on its down cards, which are not known here.
        (Event::ShowOffered { seat }, NextStep::Dealer(Event::HandShown { seat: due, .. }))
        | (Event::TimedOut { seat, .. }, NextStep::Player(due, _)) => seat == due,
        (Event::CutMade { seat, .. }, NextStep::Cuts(awaited)) => awaited.contains(seat),
        (_, NextStep::Cuts(_)) => matches!(event, Event::DeckCut { .. }),
        (_, NextStep::Dealer(due)) => event == due,
        (_, NextStep::Player(seat, offers)) => {
            offers.iter().any(|&offer| event_for_offer(*seat, offer, reference, &play.deck) == *event)
        }
        (_, NextStep::PlayedOut) => reference.settlement() == *event,
    }
}
