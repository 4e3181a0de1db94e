//! Checks that amounts are exact: a hand plays out the same way when all amounts are scaled up to the maximum.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Chips, Command, DealtIn, Event, Hand, HouseRules, Opening, Settings, Stakes, decide,
};

use super::game::HandRun;

/// Replays the commands with all amounts multiplied, so that nearly `Chips::MAX` is in play. Rake and split pots
/// involve rounding, so awards are compared only by pot size and winners.
pub fn assert_scale_invariant(play: &HandRun) {
    let Some(Event::HandOpened(opening)) = play.log.first() else { panic!("a log without an opening") };
    let brought: Chips = opening.dealt_in.iter().map(|dealt| dealt.stack).sum();
    // The scaled big bet must also fit in `Chips`, even if it exceeds all stacks together.
    let most = brought.max(opening.settings.stakes.big_bet());
    let unit = Chips::MAX.count_of(most);
    let large = Command::Deal(Arc::new(scale_opening(opening, unit)));

    let mut hand = Hand::default();
    for (command, begin) in &play.commands {
        let command = match command {
            Command::Deal(_) => large.clone(),
            Command::Act { seat, action, to } => {
                Command::Act { seat: *seat, action: *action, to: to.map(|to| to.times(unit)) }
            }
            other => other.clone(),
        };

        let small = &play.log[*begin..];
        for (event, small) in decide(&hand, &play.deck, &command).expect("the same is legal").iter().zip(small) {
            match (event, small) {
                (Event::HandOpened(_), _) | (Event::HandSettled { .. }, Event::HandSettled { .. }) => {}
                // Ignore `away`, because only the table knows who is absent.
                (Event::TimedOut { seat, .. }, Event::TimedOut { seat: same, .. }) => assert_eq!(seat, same),
                (Event::PotAwarded(large), Event::PotAwarded(small)) => {
                    assert_eq!((large.pot, large.amount), (small.pot, small.amount.times(unit)));
                    assert!(large.shares.iter().map(|share| share.0).eq(small.shares.iter().map(|share| share.0)));
                }
                _ => assert_eq!(*event, scale_event(small, unit)),
            }
            hand.apply(event).expect("what was decided");
        }
    }

    assert!(!hand.is_open());
}

fn scale_opening(opening: &Opening, unit: i64) -> Opening {
    let Settings { stakes, rules, .. } = opening.settings;
    let [ante, bring_in, small_bet] =
        [stakes.ante(), stakes.bring_in(), stakes.small_bet()].map(|amount| amount.times(unit));
    let stakes = Stakes::new(ante, bring_in, small_bet).expect("within all that there is");
    let dealt_in = opening.dealt_in.iter().map(|dealt| DealtIn { stack: dealt.stack.times(unit), ..dealt.clone() });
    Opening {
        settings: Settings { stakes, rules: HouseRules { rake: None, ..rules }, ..opening.settings },
        dealt_in: dealt_in.collect(),
        ..opening.clone()
    }
}

/// Returns `event` with every amount multiplied by `unit`.
fn scale_event(event: &Event, unit: i64) -> Event {
    let mut event = event.clone();
    match &mut event {
        Event::AntePosted { amount, .. } | Event::ExcessReturned { amount, .. } => *amount = amount.times(unit),
        Event::Called { to, .. }
        | Event::BroughtIn { to, .. }
        | Event::Completed { to, .. }
        | Event::BetMade { to, .. }
        | Event::Raised { to, .. } => *to = to.times(unit),
        _ => {}
    }
    event
}
