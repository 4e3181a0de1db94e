//! Searches for quick losses among simulated players. The `cheaters` benchmark also uses this module.

use std::collections::BTreeMap;
use std::ops::Range;

use razz_dealer::engine::{Event, Hand, Micros};
use razz_dealer::lab::room::{Newcomer, NewcomerStrategy, player_id};
use razz_dealer::ledger::{HandId, TableId};
use razz_dealer::reports::facts::Facts;
use razz_dealer::reports::quick_losses::{QuickLoss, QuickLossFinder};
use razz_dealer::store::reports::SeatChange;

/// Returns a newcomer who buys in once at one table.
pub const fn newcomer(manner: NewcomerStrategy, seats: usize) -> Newcomer {
    Newcomer { manner, seats, accomplices: 1, tables: &[20], buy_ins: 1, buy_in_bets: 150, cheating: 1.0 }
}

/// Finds the quick losses in `hands`. All players take their seats before each hand numbered 1. A stack that grows
/// between two hands counts as another buy-in.
pub fn examine(hands: impl IntoIterator<Item = (Hand, Vec<Event>)>) -> Vec<QuickLoss> {
    let mut finder = QuickLossFinder::default();
    let mut stacks = BTreeMap::new();
    // No player sits at two tables at once, so all tables can share one ID.
    let table = TableId([0; 16]);

    for (at, (hand, events)) in (0..).map(Micros).zip(hands) {
        for (dealt, (_, after)) in hand.opening().dealt_in.iter().zip(hand.stacks()) {
            let (change, before) = match stacks.insert(dealt.seat, after.units()) {
                Some(before) if hand.number() > 1 => (SeatChange::ChipsAdded, before),
                _ => (SeatChange::Taken, 0),
            };
            finder.add_seat_change(at, table, dealt.player.as_str(), change, dealt.stack.units() - before);
        }
        finder.add_hand(at, table, HandId::first_at(at), &Facts::from_hand(&hand, &events));
    }

    finder.finish().losses
}

/// Counts the seeds for which the newcomer is flagged. A dump counts only if an accomplice is also named.
pub fn count_flagged(newcomer: &Newcomer, seeds: Range<u64>) -> usize {
    let is_honest = matches!(
        newcomer.manner,
        NewcomerStrategy::Novice | NewcomerStrategy::NeverFolds | NewcomerStrategy::Chaser(_)
    );
    let counts = |found: &QuickLoss| {
        let mut accomplices = (1..=newcomer.accomplices).map(player_id);
        found.player == player_id(0) && (is_honest || accomplices.any(|id| found.receivers.contains(&id)))
    };
    seeds.filter(|seed| examine(newcomer.simulate_hands(*seed)).iter().any(counts)).count()
}
