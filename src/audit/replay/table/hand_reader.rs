//! Gives a table's replay its hands in the order of their numbers, from a sweep or from the store.
//!
//! A sweep only saves time. The replay still lists its hands by number, and takes a hand from the sweep only while that
//! list is as a dealer writes it. From the first irregular or damaged hand on, it reads its own pages, and so finds
//! what it would have found without the sweep.

use std::collections::{BTreeMap, VecDeque};

use crate::audit::checks::decks::contents::deck_reader;
use crate::audit::context::{Findings, Inputs, Rows};
use crate::audit::data::FindingLocation;
use crate::audit::replay::inbox::{Arrival, Inbox};
use crate::audit::replay::prefetch::{GROUP_SIZE, PREFETCH_LIMIT, is_from_start, unless_damaged};
use crate::ledger::{HandId, TableId};
use crate::record::HandRecord;
use crate::store::{AuditedHand, HandColumns, SealedDeck, StoreError, StoredRecord, StoredTable, SweptHand};

/// The number of hands read per page. It is small, because each record can cost a disk read, and statements have a
/// timeout.
const HANDS_PER_PAGE: u32 = 100;

/// The number of IDs that a replay in a sweep lists at once.
const IDS_PER_PAGE: u32 = 200;

/// A hand, with those of its other rows that are known already.
pub struct ReadHand {
    pub stored: AuditedHand,
    /// The first record, if it can be decoded.
    pub first: Option<HandRecord>,
    pub deck: Option<SealedDeck>,
    pub columns: Option<HandColumns>,
}

impl ReadHand {
    fn new(stored: AuditedHand, deck: Option<SealedDeck>, columns: Option<HandColumns>) -> ReadHand {
        let first = stored.records.first().and_then(|first| HandRecord::decode(&first.record.bytes).ok());
        ReadHand { stored, first, deck, columns }
    }

    /// Whether the hand began before a table record. If the hand's first record is unusable, falls back to the times at
    /// which the two were stored.
    pub fn begins_before(&self, record: &StoredRecord) -> bool {
        let Some(first) = self.stored.records.first() else { return true };
        let start = self.first.as_ref().and_then(|record| record.start);
        start.map_or(first.stored_at <= record.stored_at, |start| start.table_tip.seq < record.record.seq)
    }
}

pub struct HandReader<'a, 'sweep> {
    /// The hands that come first. `None` once the replay reads its own pages.
    swept: Option<SweptHands<'a, 'sweep>>,
    pub pages: Rows<'a, ReadHand>,
}

impl<'a, 'sweep> HandReader<'a, 'sweep> {
    /// Creates a reader for the hands after the number `after`. `prefetched` has all of them, if they are known.
    pub async fn new(
        inputs: &'a Inputs<'a>,
        table: TableId,
        after: u64,
        prefetched: Option<Vec<AuditedHand>>,
        sweep: Option<(&'a mut Inbox<'sweep>, &'a StoredTable)>,
    ) -> Result<HandReader<'a, 'sweep>, StoreError> {
        // In a store that is not shared, reading hands blocks commits, so use smaller pages.
        let page_size = if inputs.store.is_shared() { HANDS_PER_PAGE } else { HANDS_PER_PAGE / 2 };
        // Without a sweep, a small table's hands are prefetched as one page. The pages must be the same here, because
        // they decide which of two hands with one number is replayed, and which surplus hand a finding names.
        let is_small = |row: &StoredTable| row.record.seq.0.saturating_add(row.hands) <= GROUP_SIZE;
        let is_one_page = is_from_start(inputs, table) && sweep.as_ref().is_some_and(|(_, row)| is_small(row));
        let limit = if is_one_page { PREFETCH_LIMIT } else { page_size };

        let prefetched = match prefetched {
            Some(hands) => Some(add_decks(inputs, hands).await?),
            None => None,
        };
        let number = |hand: &ReadHand| hand.stored.number;
        let pages =
            Rows::new(after, limit, number, move |after, limit| Box::pin(read_hands(inputs, table, after, limit)))
                .in_parts_of(page_size);

        let (listed, ready) = Default::default();
        let swept = sweep.map(|(inbox, row)| SweptHands { inputs, table, row, inbox, last: after, listed, ready });
        Ok(HandReader { swept, pages: pages.with_all_rows(prefetched) })
    }

    /// Returns the next hand if it satisfies `condition`. Unreadable hands are reported and skipped.
    pub async fn next_hand(
        &mut self,
        findings: &mut Findings,
        at: &FindingLocation,
        condition: impl Fn(&ReadHand) -> bool,
    ) -> Result<Option<ReadHand>, StoreError> {
        if let Some(swept) = &mut self.swept {
            if swept.ready.is_empty() {
                swept.fetch_next().await?;
            }
            if !swept.ready.is_empty() {
                return Ok(swept.ready.pop_front_if(|hand| condition(hand)));
            }

            swept.inbox.close();
            self.pages.skip_to(swept.last);
            self.swept = None;
        }
        self.pages.next_row(findings, at, condition).await
    }
}

struct SweptHands<'a, 'sweep> {
    inputs: &'a Inputs<'a>,
    table: TableId,
    row: &'a StoredTable,
    inbox: &'a mut Inbox<'sweep>,
    /// The number of the last hand that was fetched.
    last: u64,
    /// The IDs and numbers of the hands after it.
    listed: VecDeque<(HandId, u64)>,
    ready: VecDeque<ReadHand>,
}

impl SweptHands<'_, '_> {
    /// Fetches at least one more hand, unless the replay must read its own pages from here on.
    async fn fetch_next(&mut self) -> Result<(), StoreError> {
        if self.listed.len() < 2
            && self.last.saturating_add(1) < self.row.hands
            && let Some(reads) = self.inputs.store.parts().hand_sweep
        {
            let listed = unless_damaged(reads.hand_ids_of(self.table, self.last, IDS_PER_PAGE).await)?;
            self.listed = listed.unwrap_or_default().into();
        }
        let Some(id) = self.regular_hands().next() else { return Ok(()) };

        match self.inbox.take(id).await? {
            Arrival::Hand(hand) if hand.stored.number == self.last + 1 => {
                let SweptHand { stored, deck, columns, .. } = *hand;
                self.ready.push_back(ReadHand::new(stored, Some(deck), Some(columns)));
            }
            Arrival::Hand(_) => {}
            Arrival::Passed(next) => self.read_passed_hands(next).await?,
        }
        self.last += self.ready.len() as u64;
        self.listed.drain(..self.ready.len());
        Ok(())
    }

    /// Reads the next hands from the store, up to the one that the sweep delivers `next`.
    async fn read_passed_hands(&mut self, next: Option<HandId>) -> Result<(), StoreError> {
        let passed = self.regular_hands().take_while(|id| next.is_none_or(|next| *id < next));
        let count = (1..=HANDS_PER_PAGE).zip(passed).last().map_or(0, |(count, _)| count);

        let hands = unless_damaged(read_hands(self.inputs, self.table, self.last, count).await)?.unwrap_or_default();
        if hands.iter().zip(&self.listed).all(|(hand, listed)| (hand.stored.id, hand.stored.number) == *listed) {
            self.ready = hands.into();
        }
        Ok(())
    }

    /// Returns the IDs of the next hands, as long as each has the next number, and no other hand has it. Stops before
    /// the row's latest hand, which may be open, and whose columns differ.
    fn regular_hands(&self) -> impl Iterator<Item = HandId> {
        let latest = self.row.latest.map(|latest| latest.id);
        let with_next = self.listed.iter().zip(self.listed.iter().skip(1));
        let numbers = self.last.saturating_add(1)..self.row.hands;
        numbers.zip(with_next).map_while(move |(due, (&(id, number), &(_, next)))| {
            (number == due && next == due + 1 && Some(id) != latest).then_some(id)
        })
    }
}

async fn read_hands(inputs: &Inputs<'_>, table: TableId, after: u64, limit: u32) -> Result<Vec<ReadHand>, StoreError> {
    add_decks(inputs, inputs.store.hands_of(table, after, limit).await?).await
}

/// Reads the decks of `hands` with one statement, if the audit needs them. After damage, the check reads each singly.
async fn add_decks(inputs: &Inputs<'_>, hands: Vec<AuditedHand>) -> Result<Vec<ReadHand>, StoreError> {
    let mut decks = BTreeMap::new();
    if let Some(reads) = deck_reader(inputs).filter(|_| !hands.is_empty()) {
        let ids: Vec<HandId> = hands.iter().map(|hand| hand.id).collect();
        // If a hand has two decks, the first one counts.
        decks.extend(unless_damaged(reads.decks_of(&ids).await)?.into_iter().flatten().rev());
    }

    let with_deck = |hand: AuditedHand| {
        let deck = decks.remove(&hand.id);
        ReadHand::new(hand, deck, None)
    };
    Ok(hands.into_iter().map(with_deck).collect())
}
