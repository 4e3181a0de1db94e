//! Checks several files against each other. Files can each be valid and still contradict one another.

mod facts;

use std::collections::BTreeMap;

use self::facts::{FactKey, FactValue, LogId};
use super::check::{CheckedHand, Failure};
use super::proof_file::ProofFile;
use crate::engine::{Card, Event};
use crate::fairness::Root;
use crate::ledger::{HandId, TableId};
use crate::record::HandRecord;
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
        for (key, value) in facts::extract_facts(checked, log) {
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
