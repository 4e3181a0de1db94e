//! Extracts the claims in a hand's evidence that other files could contradict.

use std::fmt;

use crate::engine::{CardKey, Chips, Currency, Hand, PlayerId, PlayerName, Seat, Settings, Stakes};
use crate::evidence::check::CheckedHand;
use crate::evidence::tree::TreeHash;
use crate::ledger::{HandId, TableId};
use crate::record::Hash;

/// A number that stands for the name of a log, so that facts need not store the name.
pub(super) type LogId = usize;

/// A table, and the sequence number of one of its records.
type TableRecordId = (TableId, u64);

/// The subject of a fact. If the house is honest, all files give the same `FactValue` for each key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum FactKey {
    Hand(HandId),
    /// The hand that has this number at this table.
    HandNumber(TableId, u64),
    Currency(TableId),
    TableRecord(TableRecordId),
    Stakes(TableRecordId, Option<u32>),
    Player(TableRecordId, Seat),
    /// A seat's stack after the hand with this number. The key includes the latest table record, because only a table
    /// record can change a stack between two hands.
    Stack(TableRecordId, Seat, u64),
    Leaf(LogId, HandId),
    /// The root of the log at this size.
    Root(LogId, u64),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum FactValue {
    LastRecord(Hash),
    Currency(Currency),
    /// The hash of the table record, the table's settings without the stakes, and whether it is a tournament table.
    TableRecord(Box<(Hash, Settings, bool)>),
    Stakes(Stakes),
    Player(Box<(PlayerId, Option<CardKey>, Option<PlayerName>)>),
    /// The stack, and the milliseconds used from the time bank.
    Stack(Chips, u32),
    Index(u64),
    Root(TreeHash),
}

/// Returns all facts about a hand. Only the first contradiction is reported, so the facts that give the clearest
/// message come first.
pub(super) fn extract_facts(checked: &CheckedHand, log: LogId) -> Vec<(FactKey, FactValue)> {
    let CheckedHand { id, logged, start, hand, .. } = checked;
    let table = start.table;
    let opening = hand.opening();
    let number = hand.number();
    let table_record = (table, start.table_tip.seq.0);

    let mut facts = vec![
        (FactKey::Hand(*id), FactValue::LastRecord(logged.last_hash)),
        (FactKey::HandNumber(table, number), FactValue::LastRecord(logged.last_hash)),
    ];
    facts.extend(
        (number > 1).then(|| (FactKey::HandNumber(table, number - 1), FactValue::LastRecord(start.previous_hand))),
    );

    // Compare the stakes separately, because in a tournament they change without a table record.
    let without_stakes = Settings { stakes: *Hand::default().stakes(), ..opening.settings };
    let is_tournament = opening.level.is_some();
    facts.extend([
        (FactKey::Currency(table), FactValue::Currency(opening.currency.clone())),
        (
            FactKey::TableRecord(table_record),
            FactValue::TableRecord(Box::new((start.table_tip.hash, without_stakes, is_tournament))),
        ),
        (FactKey::Stakes(table_record, opening.level), FactValue::Stakes(opening.settings.stakes)),
    ]);

    // Unless a table record came in between, a seat starts with the stack and time bank that the previous hand left.
    for (dealt, (seat, final_stack)) in opening.dealt_in.iter().zip(hand.stacks()) {
        let player = Box::new((dealt.player.clone(), dealt.card_key.clone(), dealt.name.clone()));
        let bank_ms_before = opening.time_used.iter().find(|(of, _)| *of == seat).map_or(0, |(_, used)| used.bank_ms);
        facts.extend([
            (FactKey::Player(table_record, seat), FactValue::Player(player)),
            (FactKey::Stack(table_record, seat, number - 1), FactValue::Stack(dealt.stack, bank_ms_before)),
            (FactKey::Stack(table_record, seat, number), FactValue::Stack(final_stack, hand.time_used(seat).bank_ms)),
        ]);
    }

    facts.extend(logged.heads.iter().rev().map(|head| (FactKey::Root(log, head.size), FactValue::Root(head.root))));
    facts.push((FactKey::Leaf(log, *id), FactValue::Index(logged.index)));
    facts
}

impl fmt::Display for FactKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FactKey::Hand(hand) => write!(f, "hand {hand}"),
            FactKey::HandNumber(table, number) => write!(f, "hand {number} of table {table}"),
            FactKey::Currency(table) => write!(f, "the currency of table {table}"),
            FactKey::TableRecord((table, seq)) => write!(f, "record {seq} of table {table}, or of its settings"),
            FactKey::Stakes((table, _), _) => write!(f, "the stakes of table {table}"),
            FactKey::Player((table, _), seat) => write!(f, "the player in seat {seat} of table {table}"),
            FactKey::Stack((table, _), seat, number) => {
                write!(f, "the stack or the time bank of seat {seat} after hand {number} of table {table}")
            }
            FactKey::Leaf(_, hand) => write!(f, "the place of hand {hand} in its log"),
            FactKey::Root(_, size) => write!(f, "the first {size} entries of its log"),
        }
    }
}
