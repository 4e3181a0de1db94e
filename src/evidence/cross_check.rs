//! Checks several files against each other. Files can each be valid and still contradict one another.

use std::collections::BTreeMap;
use std::fmt;

use super::check::{CheckedHand, Failure};
use super::proof_file::ProofFile;
use crate::engine::{Card, CardKey, Chips, Currency, Event, Hand, PlayerId, PlayerName, Seat, Settings, Stakes};
use crate::evidence::tree::TreeHash;
use crate::fairness::Root;
use crate::ledger::{HandId, TableId};
use crate::record::{HandRecord, Hash};
use crate::replay::{KnownDeck, check_hand_follows_rules};

/// The combined claims of all files accepted so far. `F` identifies a file.
pub(crate) struct CrossCheck<F> {
    logs: BTreeMap<String, LogId>,
    facts: BTreeMap<FactKey, Claim<FactValue, F>>,
    /// The position of each hand in each sequence. It must not decrease as a table's hand number rises.
    order: BTreeMap<OrderKey, Claim<u64, F>>,
    decks: BTreeMap<(HandId, [u8; 32]), DeckClaims<F>>,
}

/// A value, and the file that states it.
struct Claim<T, F> {
    value: T,
    file: F,
}

/// A hand in a sequence. The order of the fields keeps a table's hands in one sequence together, sorted by number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct OrderKey {
    table: TableId,
    sequence: Sequence,
    number: u64,
}

/// A sequence in which a hand has a position.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Sequence {
    /// The position is the hand's `table_seq`.
    TableRecords,
    /// The position is the hand's index in this log.
    Log(LogId),
}

/// The known cards of one deck.
struct DeckClaims<F> {
    known: KnownDeck,
    /// The files that contributed cards.
    files: Vec<F>,
    /// The hand's records, kept only if a player was allowed to muck. They are checked again when a later file adds
    /// cards, which may prove that the rules required the player to show.
    records: Vec<HandRecord>,
}

/// A contradiction between a file and earlier files.
pub(crate) struct Contradiction<F> {
    pub(crate) others: Vec<F>,
    pub(crate) failure: Failure,
}

impl<F> Contradiction<F> {
    fn two_versions(other_file: F, of: String) -> Contradiction<F> {
        Contradiction { others: vec![other_file], failure: Failure::TwoVersions(of) }
    }
}

impl<F> Default for CrossCheck<F> {
    fn default() -> CrossCheck<F> {
        CrossCheck { logs: BTreeMap::new(), facts: BTreeMap::new(), order: BTreeMap::new(), decks: BTreeMap::new() }
    }
}

impl<F: Copy> CrossCheck<F> {
    /// Adds the evidence of a hand, unless it contradicts an earlier file.
    pub(crate) fn add_hand(&mut self, file: F, checked: &CheckedHand) -> Result<(), Contradiction<F>> {
        let next_log = self.logs.len();
        let log = *self.logs.entry(checked.logged.origin.clone()).or_insert(next_log);

        let mut new_facts = Vec::new();
        for (key, value) in extract_facts(checked, log) {
            match self.facts.get(&key) {
                Some(known) if known.value != value => {
                    return Err(Contradiction::two_versions(known.file, key.to_string()));
                }
                Some(_) => {}
                None => new_facts.push((key, Claim { value, file })),
            }
        }

        let table = checked.start.table;
        let number = checked.hand.number();
        let positions = [
            (OrderKey { table, sequence: Sequence::TableRecords, number }, checked.start.table_tip.seq.0),
            (OrderKey { table, sequence: Sequence::Log(log), number }, checked.logged.index),
        ];
        for (key, position) in positions {
            self.check_order(key, position)?;
        }

        self.add_cards(file, checked.id, checked.deal.root, checked.known.cards(), &checked.records)?;
        self.facts.extend(new_facts);
        self.order.extend(positions.map(|(key, position)| (key, Claim { value: position, file })));
        Ok(())
    }

    /// Checks that a hand's position lies between those of the nearest known hands of its table.
    fn check_order(&self, key: OrderKey, position: u64) -> Result<(), Contradiction<F>> {
        let first = OrderKey { number: 0, ..key };
        let last = OrderKey { number: u64::MAX, ..key };
        let misplaced_earlier = self.order.range(first..=key).next_back().filter(|(_, known)| known.value > position);
        let misplaced_later = self.order.range(key..=last).next().filter(|(_, known)| known.value < position);

        let Some((_, misplaced)) = misplaced_earlier.or(misplaced_later) else { return Ok(()) };
        Err(Contradiction::two_versions(misplaced.file, format!("the order of the hands of table {}", key.table)))
    }

    /// Adds a valid proof file, unless it contradicts an earlier file. If there is evidence for the same hand, the
    /// caller must add that first.
    pub(crate) fn add_proof(&mut self, file: F, proof: &ProofFile) -> Result<(), Contradiction<F>> {
        self.add_cards(file, HandId(proof.hand.0), proof.root, proof.cards().into_iter(), &[])
    }

    fn add_cards(
        &mut self,
        file: F,
        hand: HandId,
        root: Root,
        cards: impl Iterator<Item = (u8, Card)>,
        records: &[HandRecord],
    ) -> Result<(), Contradiction<F>> {
        let deck = self.decks.entry((hand, root.0)).or_insert_with(|| DeckClaims {
            known: KnownDeck::UNKNOWN,
            files: Vec::new(),
            records: Vec::new(),
        });

        let contradiction = |failure: Failure| Contradiction { others: deck.files.clone(), failure };
        let known = KnownDeck::from_cards(deck.known.cards().chain(cards)).map_err(|why| contradiction(why.into()))?;
        if known == deck.known {
            return Ok(());
        }

        // New cards may prove that a player who was allowed to muck had to show. So keep the records of such a hand,
        // and check them again whenever a file adds cards.
        if !deck.records.is_empty() {
            check_hand_follows_rules(&deck.records, &known).map_err(|why| contradiction(why.into()))?;
        } else if records.iter().any(|record| matches!(record.events.last(), Some(Event::ShowOffered { .. }))) {
            deck.records = records.to_vec();
        }

        deck.known = known;
        deck.files.push(file);
        Ok(())
    }
}

/// A number that stands for the name of a log, so that facts need not store the name.
type LogId = usize;

/// A table, and the sequence number of one of its records.
type TableRecordId = (TableId, u64);

/// The subject of a fact. If the house is honest, all files give the same `FactValue` for each key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum FactKey {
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
enum FactValue {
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
fn extract_facts(checked: &CheckedHand, log: LogId) -> Vec<(FactKey, FactValue)> {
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
