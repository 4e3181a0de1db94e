//! Searches for quick losses among simulated players. The `cheaters` benchmark also uses this module.

use std::collections::BTreeMap;
use std::ops::Range;

use razz_dealer::internal::engine::{Event, Hand, Micros, PlayerId};
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::reports::quick_losses::{QuickLoss, QuickLossFinder};
use razz_dealer::internal::store::reports::SeatChange;
use support::room::{Newcomer, NewcomerStrategy, player_id};

/// Returns a newcomer who buys in once at one table.
pub const fn newcomer(manner: NewcomerStrategy, seats: usize) -> Newcomer {
    Newcomer { manner, seats, accomplices: 1, tables: &[20], buy_ins: 1, buy_in_bets: 150, cheating: 1.0 }
}

/// The number of hands for each seat of a player who never moves.
pub const STAYS: u64 = u64::MAX;

/// Finds the quick losses in `hands`. All players leave before each hand numbered 1, and after every `hands_per_seat`
/// hands, and then sit down again. A stack that grows between two hands counts as another buy-in.
pub fn examine(hands: impl IntoIterator<Item = (Hand, Vec<Event>)>, hands_per_seat: u64) -> Vec<QuickLoss> {
    let mut finder = QuickLossFinder::default();
    let mut stacks = BTreeMap::new();
    // No player sits at two tables at once, so all tables can share one ID.
    let table = TableId([0; 16]);

    for (at, (hand, events)) in (0..).map(Micros).zip(hands) {
        if (hand.number() - 1) % hands_per_seat == 0 {
            for (player, stack) in std::mem::take(&mut stacks) {
                finder.add_seat_change(at, table, PlayerId::as_str(&player), SeatChange::Left, stack);
            }
        }

        for (dealt, (_, after)) in hand.opening().dealt_in.iter().zip(hand.stacks()) {
            let (change, before) = match stacks.insert(dealt.player.clone(), after.units()) {
                Some(before) => (SeatChange::ChipsAdded, before),
                None => (SeatChange::Taken, 0),
            };
            finder.add_seat_change(at, table, dealt.player.as_str(), change, dealt.stack.units() - before);
        }
        finder.add_hand(at, table, HandId::first_at(at), &Facts::from_hand(&hand, &events));
    }

    finder.finish().losses
}

/// Counts the seeds for which the newcomer is flagged. A dump counts only if an accomplice is also named.
pub fn count_flagged(newcomer: &Newcomer, hands_per_seat: u64, seeds: Range<u64>) -> usize {
    let is_honest = matches!(
        newcomer.manner,
        NewcomerStrategy::Novice | NewcomerStrategy::NeverFolds | NewcomerStrategy::Chaser(_)
    );
    let counts = |found: &QuickLoss| {
        let mut accomplices = (1..=newcomer.accomplices).map(player_id);
        found.player == player_id(0) && (is_honest || accomplices.any(|id| found.receivers.contains(&id)))
    };
    seeds.filter(|seed| examine(newcomer.simulate_hands(*seed), hands_per_seat).iter().any(counts)).count()
}
