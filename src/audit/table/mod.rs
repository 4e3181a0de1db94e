//! Checks a table: replays its records, hands and transfers in order, and compares the result with the table's row.

mod baseline;
mod columns;
mod row;

pub(super) use columns::clamp_millis_to_i32;

use super::baselines::TableBaseline;
use super::conduct::{ActivitySinceDeal, check_transfer_request_matches};
use super::context::{Audit, format_list};
use super::deck::PendingDeck;
use super::hand_columns::ExpectedWakeTimes;
use super::log::{LeafSequence, LeafSeries};
use super::resume::{rebuild_table_after_bad_hand, rebuild_table_after_bad_record};
use super::rows::{PAGE, Rows};
use super::{Finding, FindingLocation};
use crate::engine::Currency;
use crate::evidence::{Leaf, Subject};
use crate::ledger::{HandId, PlayerResult, TableId, Transfer, currency_transfer};
use crate::record::{HandRecord, Hash, Seq, Stream, TableRecord, Tip};
use crate::replay::{PlayedHand, PlayedTable};
use crate::reports::count;
use crate::store::{
    AuditedHand, LatestHand, StoreError, StoredRecord, StoredTable, StoredTransfer, TransferQuery, TransferScope,
};

/// The number of hands read per page. It is small, because each record can cost a disk read, and statements have a
/// timeout.
const HANDS_PER_PAGE: u32 = 100;

/// The readers for a table's stored records, hands and transfers.
struct TableReaders<'a> {
    records: Rows<'a, StoredRecord>,
    hands: Rows<'a, AuditedHand>,
    transfers: Rows<'a, StoredTransfer>,
}

/// The state of a table's replay.
struct TableReplay<'a> {
    id: TableId,
    /// The table's row, as read before the replay. `None` if it is unreadable.
    row: Option<&'a StoredTable>,
    /// The replayed table. `None` until a readable record is found.
    table: Option<PlayedTable>,
    /// The currency in the table's first readable record.
    currency: Option<Currency>,
    /// The number of the latest hand.
    hands: u64,
    /// The latest hand, and the hash of its last record.
    latest: Option<(HandId, Hash)>,
    /// The hash of the last record of the latest hand that had ended when the table's row was read.
    last_hand: Hash,
    /// Whether the latest hand has ended although the table's row shows it as open. Either it ended after the row was
    /// read, or the row is wrong.
    has_ended: bool,
    /// The results that the replay includes but the table's row does not, because the hand ended after the row was
    /// read.
    newer_results: Vec<PlayerResult>,
    /// The number of the hand that was open when the table's row was read.
    open: Option<u64>,
    /// Recently replayed hands, whose decks are read in one batch.
    pending_decks: Vec<PendingDeck>,
    since_deal: ActivitySinceDeal,
    wake_times: ExpectedWakeTimes,
    /// The position at which the next audit will resume.
    baseline: TableBaseline,
    /// Whether `baseline` is still advancing with the replay. It stops at the first record or hand that has no leaf
    /// under the log's stored head.
    is_at_baseline: bool,
}

impl TableReplay<'_> {
    fn new(id: TableId, row: Option<&StoredTable>) -> TableReplay<'_> {
        let (table, latest, last_hand, newer_results, open, pending_decks, since_deal, wake_times) = Default::default();
        TableReplay {
            id,
            row,
            table,
            currency: None,
            hands: 0,
            latest,
            last_hand,
            has_ended: false,
            newer_results,
            open,
            pending_decks,
            since_deal,
            wake_times,
            baseline: TableBaseline::default(),
            is_at_baseline: true,
        }
    }
}

impl Audit<'_> {
    /// Checks a table and its hands up to the point at which its row was read, and returns its last hash. If the row is
    /// unreadable, everything is still replayed, but the result is not compared.
    pub(super) async fn check_table(&mut self, id: TableId, row: Option<&StoredTable>) -> Result<Hash, StoreError> {
        let mut replay = TableReplay::new(id, row);
        if let Some(baseline) =
            self.starting_baselines().and_then(|start| start.tables.get(&id)).filter(|saved| saved.record.number > 0)
        {
            // If the table has been idle since the baseline, only its row needs checking.
            if let Some(row) = row
                && replay.restore_idle_table(baseline, row)
            {
                self.compare_with_row(&replay, row).await?;
                return Ok(self.finish_table(replay));
            }
            self.resume_from_baseline(&mut replay, baseline).await?;
        }

        let seq = replay.baseline.record.number;
        let number = replay.baseline.hand.number;
        let store = self.store;
        let query = TransferQuery::all(TransferScope::Table(id));
        // In a store that is not shared, reading hands blocks commits, so use smaller pages and do not prefetch.
        let page_size = if store.is_shared() { HANDS_PER_PAGE } else { HANDS_PER_PAGE / 2 };
        let mut readers = TableReaders {
            records: Rows::new(seq, PAGE, record_seq, |after, limit| store.table_records(id, Seq(after), limit)),
            hands: Rows::new(number, page_size, |hand| hand.number, |after, limit| store.hands_of(id, after, limit)),
            transfers: Rows::new(seq, PAGE, table_seq, |after, limit| store.transfers(&query, Some(Seq(after)), limit)),
        };

        if !store.is_shared() {
            return self.replay_table(replay, &mut readers).await;
        }
        // `prefetch` never completes. It only has to be polled while the replay runs.
        let prefetch = readers.hands.read_ahead();
        tokio::select! {
            biased;
            never = prefetch => match never {},
            hash = self.replay_table(replay, &mut readers) => hash,
        }
    }

    async fn replay_table(
        &mut self,
        mut replay: TableReplay<'_>,
        readers: &mut TableReaders<'_>,
    ) -> Result<Hash, StoreError> {
        let TableReplay { id, row, baseline: initial_baseline, .. } = replay;
        let at = FindingLocation::table(id);
        let (last_record_seq, last_hand_number) = row.map_or((u64::MAX, u64::MAX), |row| (row.record.seq.0, row.hands));
        let mut record_leaves = self.leaf_sequence(LeafSeries::Table(id), initial_baseline.record.number);
        let mut hand_leaves = self.leaf_sequence(LeafSeries::Hands(id), initial_baseline.hand.number);

        // Merge the three streams: each table record comes after the hands that began before it, and with its
        // transfers.
        while let Some(record) =
            self.next_row(&at, &mut readers.records, |next| record_seq(next) <= last_record_seq).await?
        {
            let precedes_record = |hand: &AuditedHand| hand.number <= last_hand_number && begins_before(hand, &record);
            while let Some(hand) = self.next_row(&at, &mut readers.hands, precedes_record).await? {
                self.check_hand(&mut replay, &mut hand_leaves, hand).await?;
            }

            let mut transfers = Vec::new();
            let belongs_to_record = |next: &StoredTransfer| table_seq(next) <= record_seq(&record);
            while let Some(next) = self.next_row(&at, &mut readers.transfers, belongs_to_record).await? {
                transfers.push(next);
            }
            let applied = self.replay_record(&mut replay, &record, &transfers);

            let subject = Subject::Table { table: id, seq: record.record.seq };
            let index = self.compare_with_leaf(&mut record_leaves, &Leaf { subject, hash: record.record.hash }).await?;
            if let Some(applied) = applied {
                self.add_to_expected_reports(index, |batch, index| {
                    count::add_table_record(batch, index, id, record.record.seq, &applied);
                });
            }
            replay.advance_baseline(record_leaves.is_logged(record_seq(&record)));
        }

        // Check the hands that began after the table's last record.
        while let Some(hand) = self.next_row(&at, &mut readers.hands, |hand| hand.number <= last_hand_number).await? {
            self.check_hand(&mut replay, &mut hand_leaves, hand).await?;
        }

        // A time-out in an open hand may be justified by a table record that is newer than the row.
        if let Some(played) = replay.table.as_ref().filter(|_| replay.open.is_some()) {
            self.observe_newer_records(&mut replay.since_deal, id, played.tip.seq).await?;
        }
        self.check_suspect_timeouts(&mut replay.since_deal);
        self.warn_of_deals_in_stops();

        replay.baseline.opened_decks += self.check_decks(id, std::mem::take(&mut replay.pending_decks)).await?;
        self.compare_deck_count(id);

        replay.baseline.logged_record = record_leaves.logged;
        replay.baseline.logged_hand = hand_leaves.logged;
        self.finish_sequence(record_leaves, None).await?;
        self.finish_sequence(hand_leaves, replay.open).await?;

        if let Some(row) = row {
            self.check_records_newer_than_row(&mut replay, row, readers).await?;
            self.compare_with_row(&replay, row).await?;
        }
        self.check_hand_columns(id, initial_baseline.hand.number, &replay.wake_times).await?;

        Ok(self.finish_table(replay))
    }

    /// Saves the table's resume point for the next audit, and returns the table's last hash.
    fn finish_table(&mut self, replay: TableReplay<'_>) -> Hash {
        self.unreported.tables += 1;
        self.with_next_baselines(|reached| reached.tables.insert(replay.id, replay.baseline));
        let table = replay.table.map_or(Hash::default(), |table| table.tip.hash);
        replay.latest.map_or(table, |latest| latest.1)
    }

    /// Checks the next hand against its table, its leaf and its deck.
    async fn check_hand(
        &mut self,
        replay: &mut TableReplay<'_>,
        leaves: &mut LeafSequence,
        stored: AuditedHand,
    ) -> Result<(), StoreError> {
        let table = replay.id;
        let id = stored.id;
        let number = stored.number;
        self.unreported.hands += 1;

        let state = replay.table.as_ref().map(|played| played.table.state());
        let (played, events) =
            self.replay_hand(&FindingLocation::hand(table, number, id), &stored, state, &mut replay.since_deal).unzip();
        if played.is_none() {
            replay.since_deal.set_damaged();
        }

        self.apply_hand(replay, &stored, played.as_ref());
        replay.wake_times.add_hand(number, played.as_ref());
        let bond = played.as_ref().map(|played| played.hand.opening().bond);

        // A hand must have a leaf only if it had ended by the time the table's row was read, so let the row decide
        // whether the hand counts as open.
        let has_no_results = stored.results.is_empty();
        let is_open = replay.row.map_or(has_no_results, |row| row.latest == Some(LatestHand { id, is_open: true }));
        if is_open {
            replay.open = Some(number);
            self.report.coverage.open_hands += 1;
        } else if let Some(last) = stored.records.last() {
            // Track the lowest ID of a finished hand, which the check for reused seeds needs.
            self.with_next_baselines(|next| next.first_hand = next.first_hand.into_iter().chain([id]).min());
            let subject = Subject::Hand { table, number, hand: id };
            let index = self.compare_with_leaf(leaves, &Leaf { subject, hash: last.record.hash }).await?;
            if let Some((played, events)) = played.as_ref().zip(events) {
                self.add_to_expected_reports(index, |batch, index| {
                    count::add_finished_hand(batch, index, played, &events);
                });
            }
        }
        replay.advance_baseline(leaves.is_logged(number));

        if self.deck_reader().is_some() {
            replay.pending_decks.push(PendingDeck { stored, bond, is_in_baseline: replay.is_at_baseline });
        }
        if replay.pending_decks.len() >= HANDS_PER_PAGE as usize {
            replay.baseline.opened_decks += self.check_decks(table, std::mem::take(&mut replay.pending_decks)).await?;
        }

        self.yield_periodically().await;
        Ok(())
    }

    /// Replays the table's next record, and compares it with its transfer. Returns the decoded record if it could be
    /// replayed.
    fn replay_record(
        &mut self,
        replay: &mut TableReplay<'_>,
        stored: &StoredRecord,
        transfers: &[StoredTransfer],
    ) -> Option<TableRecord> {
        let found_transfers: Vec<Transfer> = transfers.iter().map(|row| row.transfer.clone()).collect();
        self.count_record();
        let chained = &stored.record;
        let at = FindingLocation::table(replay.id);
        let replayed = match replay.table.clone() {
            None => PlayedTable::begin(replay.id, chained),
            Some(mut table) => table.take(chained).map(|record| (table, record)),
        };

        let applied = match replayed {
            Ok((table, record)) => {
                let at = at.record(chained.seq);
                self.compare_origin(&at, &record.origin, stored);

                let due_transfer =
                    self.check_currency_and_transfer(&at, replay, chained.seq, &record, &found_transfers);

                let times = [record.origin.at, stored.stored_at];
                self.check_order(&at, &mut replay.since_deal.order, times, |order, time| {
                    order.check_table_time(table.table.hand(), &record, time)
                });

                let table_before = replay.table.replace(table).map(|played| played.table);
                let own_transfer = transfers.iter().find(|row| Some(&row.transfer) == due_transfer.as_ref());
                self.note_table_record(&at, &record, stored.stored_at, own_transfer);

                let conduct_result = replay.since_deal.check_table_record(table_before.as_ref(), &record);
                if let Err(what) = conduct_result.and_then(|()| check_transfer_request_matches(&record, own_transfer)) {
                    self.add_finding(Finding::Replay { at, what });
                }
                Some(record)
            }
            Err(invalid) => {
                let previous_tip = replay.table.as_ref().map_or(Tip::default(), |table| table.tip);
                self.report_invalid_record(&at, &Stream::Table(replay.id), previous_tip, chained, invalid);
                replay.table =
                    rebuild_table_after_bad_record(replay.id, replay.table.take(), chained, &found_transfers);
                None
            }
        };

        if let Some(played) = &replay.table {
            replay.since_deal.observe_table(played.table.state());
        }
        applied
    }

    /// Checks a record's currency, and compares `found` with the transfer that the record must cause, which it returns.
    fn check_currency_and_transfer(
        &mut self,
        at: &FindingLocation,
        replay: &mut TableReplay<'_>,
        seq: Seq,
        record: &TableRecord,
        found: &[Transfer],
    ) -> Option<Transfer> {
        let record_currency = &record.state.settings.currency;
        let currency = replay.currency.get_or_insert_with(|| record_currency.clone());
        self.compare_currency(at, "its currency", record_currency.as_str(), currency);

        // Comparing the transfers as text also compares their currencies. A stored transfer gets its currency
        // from its wallet's key.
        let expected = currency_transfer(currency, replay.id, seq, &record.event);
        self.compare_stored_value(at, "its transfer", &format_list(found), &format_list(&expected));
        expected
    }

    /// Applies the next hand's outcome to the replayed table. `played` is `None` if the hand cannot be replayed.
    fn apply_hand(&mut self, replay: &mut TableReplay<'_>, stored: &AuditedHand, played: Option<&PlayedHand>) {
        let at = FindingLocation::hand(replay.id, stored.number, stored.id);
        let hash = stored.records.last().map_or(Hash::default(), |last| last.record.hash);
        let is_next = self.advance_hand_chain(&at, replay, stored, played, hash);

        // The table's row was read before the hand, so the hand may have ended in between. The reverse means that
        // records are missing.
        let is_open_in_replay = played.is_some_and(|played| played.hand.is_open());
        let is_open_in_row =
            replay.row.is_none_or(|row| row.latest == Some(LatestHand { id: stored.id, is_open: true }));
        if is_open_in_row {
            let has_replayed_end = played.is_some() && !is_open_in_replay;
            replay.has_ended = !stored.results.is_empty() || has_replayed_end;
            replay.newer_results = if is_open_in_replay { Vec::new() } else { stored.results.clone() };
        } else if is_open_in_replay {
            self.add_finding(Finding::Record { at: at.clone(), what: "its end is missing".to_owned() });
        } else {
            replay.last_hand = hash;
        }

        let Some(table) = &mut replay.table else { return };
        let has_no_missing_end = is_open_in_row || !is_open_in_replay;
        let can_apply = is_next && has_no_missing_end;
        // After any `Err`, the table must be rebuilt. The `Err` holds the cause only if that has no finding yet.
        let applied = match played {
            Some(played) if can_apply => table.take_hand(played).map_err(Some),
            _ => Err(None),
        };
        if let Err(unreported_error) = applied {
            table.table = rebuild_table_after_bad_hand(&table.table, stored, played);
            if let Some(invalid) = unreported_error {
                self.add_finding(Finding::Replay { at: at.record(invalid.seq), what: invalid.what });
            }
        }
    }

    /// Makes `stored`, whose last record has `hash`, the replay's latest hand, and checks that it follows the hand
    /// before. Returns whether it has the next number.
    fn advance_hand_chain(
        &mut self,
        at: &FindingLocation,
        replay: &mut TableReplay<'_>,
        stored: &AuditedHand,
        played: Option<&PlayedHand>,
        hash: Hash,
    ) -> bool {
        let previous_number = std::mem::replace(&mut replay.hands, stored.number);
        let is_next = stored.number == previous_number + 1;
        if !is_next {
            let what = format!("it has number {}, but the hand before has {previous_number}", stored.number);
            self.add_finding(Finding::Record { at: at.clone(), what });
        }

        let previous_hash = replay.latest.replace((stored.id, hash)).map_or(Hash::default(), |(_, hash)| hash);
        if is_next && played.is_some_and(|played| played.start.previous_hand != previous_hash) {
            let what = "it does not continue the chain of the hand before".to_owned();
            self.add_finding(Finding::Record { at: at.record(Seq(1)), what });
        }
        is_next
    }
}

fn record_seq(stored: &StoredRecord) -> u64 {
    stored.record.seq.0
}

/// Returns the sequence number of the table record that a transfer belongs to.
fn table_seq(stored: &StoredTransfer) -> u64 {
    stored.transfer.kind.table().map_or(0, |(_, seq)| seq.0)
}

/// Whether a hand began before the given table record. If the hand's first record is unusable, falls back to the times
/// at which the hand and the table record were stored.
fn begins_before(hand: &AuditedHand, record: &StoredRecord) -> bool {
    let Some(first) = hand.records.first() else { return true };
    let start = HandRecord::decode(&first.record.bytes).ok().and_then(|record| record.start);
    start.map_or(first.stored_at <= record.stored_at, |start| start.table_tip.seq < record.record.seq)
}
