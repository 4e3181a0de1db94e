//! Emits metrics and a log line for each hand that this dealer settles or voids. Neither contains any cards.

use std::collections::BTreeSet;

use crate::dealer::state::CachedTable;
use crate::engine::{Hand, Outcome, Seat};
use crate::telemetry::{self, Ending};

/// Whether a command has settled or voided the table's hand.
pub(super) fn ends_hand(before: &CachedTable, after: &CachedTable) -> bool {
    let (old, hand) = (before.table.hand(), after.table.hand());
    let had_ended = old.number() == hand.number() && !old.is_open();
    hand.outcome().is_some() && !had_ended
}

/// Counts and logs the table's latest hand, which has just ended.
pub(super) fn report_finished_hand(table: &CachedTable) {
    let hand = table.table.hand();
    let (ending, rake) = match hand.outcome() {
        Some(Outcome::Settled) => (Ending::Settled, hand.rake_taken().units()),
        Some(Outcome::Voided(_)) => (Ending::Voided, 0),
        None => return,
    };
    // Count rake only in the default currency. Currencies must not be summed, and a label per currency would add a time
    // series with every tournament.
    let counted_rake = if hand.opening().currency.is_default() { rake.unsigned_abs() } else { 0 };
    telemetry::count_hand(ending, counted_rake);
    tracing::info!(
        table = %table.id,
        hand = hand.number(),
        players = hand.players().count(),
        pot = hand.total_pot().units(),
        rake,
        winners = if ending == Ending::Settled { format_winners(hand) } else { String::new() },
        "hand {}",
        ending.name()
    );
}

/// Formats the seats that won a share of any pot, such as `2,5`.
fn format_winners(hand: &Hand) -> String {
    let seats: BTreeSet<Seat> = hand.awards().iter().flat_map(|award| &award.shares).map(|share| share.0).collect();
    seats.iter().map(Seat::to_string).collect::<Vec<_>>().join(",")
}
