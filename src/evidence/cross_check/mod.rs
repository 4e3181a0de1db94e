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
    facts: BTreeMap<FactKey, (FactValue, F)>,
    /// Used to check the order of each table's hands. The key is a table, a log and a hand number. The value is the
    /// hand's index in that log, or its `table_seq` if the log is `None`. It must not decrease as the hand number
    /// rises.
    order: BTreeMap<(TableId, Option<LogId>, u64), (u64, F)>,
    decks: BTreeMap<(HandId, [u8; 32]), DeckClaims<F>>,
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

impl<F> Default for CrossCheck<F> {
    fn default() -> CrossCheck<F> {
        CrossCheck { logs: BTreeMap::new(), facts: BTreeMap::new(), order: BTreeMap::new(), decks: BTreeMap::new() }
    }
}

impl<F: Copy> CrossCheck<F> {
    /// Adds the evidence of a hand, unless it contradicts an earlier file.
    pub(crate) fn add_hand(&mut self, file: F, checked: &CheckedHand) -> Result<(), Contradiction<F>> {
        let two_versions =
            |other_file: F, of: String| Contradiction { others: vec![other_file], failure: Failure::TwoVersions(of) };
        let next_log = self.logs.len();
        let log = *self.logs.entry(checked.logged.origin.clone()).or_insert(next_log);

        let mut new_facts = Vec::new();
        for (key, value) in facts::extract_facts(checked, log) {
            match self.facts.get(&key) {
                Some((known, other_file)) if *known != value => return Err(two_versions(*other_file, key.to_string())),
                Some(_) => {}
                None => new_facts.push((key, (value, file))),
            }
        }

        // A hand has a position among its table's records (keyed by `None`) and one in the log. Neither may decrease as
        // the hand number rises, so compare both with those of the nearest known hands.
        let table = checked.start.table;
        let number = checked.hand.number();
        let positions = [(None, checked.start.table_tip.seq.0), (Some(log), checked.logged.index)];
        for (log, position) in positions {
            let known_hands = |from, to| self.order.range((table, log, from)..=(table, log, to)).map(|(_, hand)| hand);
            let misplaced_earlier = known_hands(0, number).next_back().filter(|(earlier, _)| *earlier > position);
            let misplaced_later = known_hands(number, u64::MAX).next().filter(|(later, _)| *later < position);
            if let Some((_, other_file)) = misplaced_earlier.or(misplaced_later) {
                return Err(two_versions(*other_file, format!("the order of the hands of table {table}")));
            }
        }

        self.add_cards(file, checked.id, checked.deal.root, checked.known.cards(), &checked.records)?;
        self.facts.extend(new_facts);
        self.order.extend(positions.map(|(log, position)| ((table, log, number), (position, file))));
        Ok(())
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
