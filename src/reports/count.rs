//! Converts entries of the signed log into the rows and sums that the reports store.

use prost::Message;

use super::facts::Facts;
use super::period::{DAY, QUARTER_HOUR, round_down};
use crate::engine::{Currency, Event, Outcome, TableEvent};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::TableRecord;
use crate::replay::PlayedHand;
use crate::store::reports::{Batch, HandRow, Scope, SeatChange, SeatRow, Stamp, Sum, SumKey};
use crate::tlog::feed::Content;

pub(crate) fn add_log_entry(batch: &mut Batch, index: u64, content: &Content) {
    match content {
        Content::Hand(played, events, _) => add_finished_hand(batch, index, played, events),
        Content::Table { table, seq, record } => add_table_record(batch, index, *table, *seq, record),
        Content::Unreadable { .. } => batch.unreadable += 1,
        Content::Transfer { .. } | Content::Unknown => {}
    }
}

/// Adds a finished hand to the batch, unless it was voided.
pub(crate) fn add_finished_hand(batch: &mut Batch, index: u64, played: &PlayedHand, events: &[Event]) {
    if played.hand.outcome() == Some(&Outcome::Settled) {
        let start = played.start;
        let facts = Facts::from_hand(&played.hand, events);
        let stamp = Stamp { index, at: played.log.at, table: start.table, table_seq: start.table_tip.seq };
        add_settled_hand(batch, &played.hand.opening().currency, stamp, played.log.id, played.hand.number(), &facts);
    }
}

/// Adds a table record to the batch, if it moves a player's chips.
pub(crate) fn add_table_record(batch: &mut Batch, index: u64, table: TableId, seq: Seq, record: &TableRecord) {
    let (change, player, chips) = match &record.event {
        TableEvent::SeatTaken { player, chips, .. } => (SeatChange::Taken, player, chips),
        TableEvent::ChipsAdded { player, chips, .. } => (SeatChange::ChipsAdded, player, chips),
        TableEvent::SeatLeft { player, chips, .. } => (SeatChange::Left, player, chips),
        _ => return,
    };
    let stamp = Stamp { index, at: record.origin.at, table, table_seq: seq };
    let row = SeatRow { stamp, change, chips: chips.units() };
    batch.seats.push((record.state.settings.currency.clone(), player.clone(), row));
}

/// Adds a settled hand and its rake sums to the batch.
pub fn add_settled_hand(
    batch: &mut Batch,
    currency: &Currency,
    stamp: Stamp,
    hand: HandId,
    number: u64,
    facts: &Facts,
) {
    for (scope, name, sum) in rake_sums_for_hand(stamp.table, facts) {
        for (is_day, unit, name) in [(false, QUARTER_HOUR, name.clone()), (true, DAY, name)] {
            let key = SumKey { currency: currency.clone(), scope, is_day, start: round_down(stamp.at, unit), name };
            *batch.sums.entry(key).or_default() += sum;
        }
    }
    batch.hands.push((currency.clone(), HandRow { stamp, hand, number, facts: facts.encode_to_vec() }));
}

/// Returns what a hand adds to the sums of the room, of the hand's table, and of each player in the hand.
pub(super) fn rake_sums_for_hand(table: TableId, facts: &Facts) -> impl Iterator<Item = (Scope, String, Sum)> {
    let whole = Sum { rake: facts.rake().map(|(_, rake)| i128::from(rake)).sum(), hands: 1 };
    let players = facts.rake().map(|(id, rake)| (Scope::Player, id.to_owned(), Sum { rake: rake.into(), hands: 1 }));
    [(Scope::Room, String::new(), whole), (Scope::Table, table.to_string(), whole)].into_iter().chain(players)
}
