//! Converts entries of the signed log into the rows and sums that the reports store.

use prost::Message;

use super::facts::Facts;
use crate::engine::{Currency, Event, Micros, Outcome, PlayerId, TableEvent};
use crate::ledger::{HandId, Seq, TableId, Transfer, TransferKind};
use crate::record::TableRecord;
use crate::replay::PlayedHand;
use crate::store::reports::{
    Batch, Figure, HandRow, OpeningRow, Scope, SeatChange, SeatRow, Span, Stamp, Subtotal, Sum, SumKey, TotalKey,
};
use crate::tlog::feed::Content;

pub(crate) fn add_log_entry(batch: &mut Batch, index: u64, content: &Content) {
    match content {
        Content::Hand(played, events, _) => add_finished_hand(batch, index, played, events),
        Content::Table { table, seq, record } => add_table_record(batch, index, *table, *seq, record),
        Content::Transfer { record, stored_at, .. } => add_transfer(batch, *stored_at, &record.transfer),
        Content::Unreadable { .. } => batch.unreadable += 1,
        Content::Unknown => {}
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

/// Adds a table record to the batch, if it moves a player's chips or opens a deck.
pub(crate) fn add_table_record(batch: &mut Batch, index: u64, table: TableId, seq: Seq, record: &TableRecord) {
    let (change, player, chips) = match &record.event {
        TableEvent::SeatTaken { player, chips, .. } => (SeatChange::Taken, player, chips),
        TableEvent::ChipsAdded { player, chips, .. } => (SeatChange::ChipsAdded, player, chips),
        TableEvent::SeatLeft { player, chips, .. } => (SeatChange::Left, player, chips),
        TableEvent::DeckOpened { .. } => return batch.openings.push(OpeningRow { index, table, seq }),
        _ => return,
    };
    let stamp = Stamp { index, at: record.origin.at, table, table_seq: seq };
    let row = SeatRow { stamp, change, chips: chips.units() };
    add_seat_change(batch, &record.state.settings.currency, player, row);
}

/// Adds a change to a player's seat to the batch.
pub fn add_seat_change(batch: &mut Batch, currency: &Currency, player: &PlayerId, row: SeatRow) {
    let key = total_key(currency, player.as_str(), Span::Day, row.stamp.at, Figure::SeatChanges);
    add_to_total(batch, key, row.change.seats_gained());
    batch.seats.push((currency.clone(), player.clone(), row));
}

/// Adds a transfer that was stored at the time `at` to the batch.
pub fn add_transfer(batch: &mut Batch, at: Micros, transfer: &Transfer) {
    let key = total_key(&transfer.currency, transfer.player.as_str(), Span::Instant, at, figure_of(transfer));
    add_to_total(batch, key, transfer.gain().into());
}

pub(crate) const fn figure_of(transfer: &Transfer) -> Figure {
    match transfer.kind {
        TransferKind::Deposit => Figure::Deposits,
        TransferKind::Withdrawal => Figure::Withdrawals,
        TransferKind::BuyIn { .. } | TransferKind::CashOut { .. } => Figure::SeatTransfers,
        TransferKind::Rake { .. } => Figure::CollectedRake,
        TransferKind::Received(purpose) | TransferKind::Paid(purpose) => Figure::of_payments(purpose),
    }
}

fn total_key(currency: &Currency, player: &str, span: Span, at: Micros, figure: Figure) -> TotalKey {
    TotalKey { currency: currency.clone(), player: player.to_owned(), span, start: span.round_down(at), figure }
}

fn add_to_total(batch: &mut Batch, key: TotalKey, amount: i128) {
    *batch.totals.entry(key).or_default() += Subtotal { amount, entries: 1 };
}

/// Adds a settled hand and its sums to the batch.
pub fn add_settled_hand(
    batch: &mut Batch,
    currency: &Currency,
    stamp: Stamp,
    hand: HandId,
    number: u64,
    facts: &Facts,
) {
    let start = Span::QuarterHour.round_down(stamp.at);
    for (scope, name, sum) in rake_sums_for_hand(stamp.table, facts) {
        *batch.sums.entry(SumKey { currency: currency.clone(), scope, is_day: false, start, name }).or_default() += sum;
    }
    for (player, gain, _) in facts.player_results() {
        add_to_total(batch, total_key(currency, player, Span::QuarterHour, start, Figure::Results), gain.into());
    }
    batch.hands.push((currency.clone(), HandRow { stamp, hand, number, facts: facts.encode_to_vec() }));
}

/// Returns what a hand adds to the sums of the room, of the hand's table, and of each player in the hand.
pub(super) fn rake_sums_for_hand(table: TableId, facts: &Facts) -> impl Iterator<Item = (Scope, String, Sum)> {
    let whole = Sum { rake: facts.rake().map(|(_, rake)| i128::from(rake)).sum(), hands: 1 };
    let players = facts.rake().map(|(id, rake)| (Scope::Player, id.to_owned(), Sum { rake: rake.into(), hands: 1 }));
    [(Scope::Room, String::new(), whole), (Scope::Table, table.to_string(), whole)].into_iter().chain(players)
}
