//! The state of a table's replay, and how it is saved as a resume point (a baseline) and resumed.

use super::hand_reader::HandReader;
use crate::audit::checks::conduct::ActivitySinceDeal;
use crate::audit::checks::decks::contents::DeckCheck;
use crate::audit::checks::staff::stops::DealsInStops;
use crate::audit::checks::times::Timelines;
use crate::audit::context::{Rows, Yielder};
use crate::audit::data::{ChainLink, Finding, FindingLocation, TableBaseline};
use crate::audit::replay::job::ReplayJob;
use crate::engine::{Chips, Currency, Hand, Table, TableChips, TableState};
use crate::ledger::{HandId, PlayerResult, TableId};
use crate::record::{ChainedRecord, Hash, Micros, Seq, Tip};
use crate::replay::{LatestTimestamp, PlayedHand, PlayedTable};
use crate::store::{LatestHand, StoreError, StoredRecord, StoredTable, StoredTransfer};

/// The readers for a table's stored records, hands and transfers.
pub struct TableReaders<'a, 'sweep> {
    pub records: Rows<'a, StoredRecord>,
    pub hands: HandReader<'a, 'sweep>,
    pub transfers: Rows<'a, StoredTransfer>,
}

/// The state of a table's replay.
pub struct TableReplay<'a> {
    pub id: TableId,
    /// The table's row, as read before the replay. `None` if it is unreadable.
    pub row: Option<&'a StoredTable>,
    /// The replayed table. `None` until a readable record is found.
    pub table: Option<PlayedTable>,
    /// The currency in the table's first readable record.
    pub currency: Option<Currency>,
    /// The number of the latest hand.
    pub hands: u64,
    /// The latest hand, and the hash of its last record.
    pub latest: Option<(HandId, Hash)>,
    /// The hash of the last record of the latest hand that had ended when the table's row was read.
    pub last_hand: Hash,
    /// Whether the latest hand has ended although the table's row shows it as open. Either it ended after the row was
    /// read, or the row is wrong.
    pub has_ended: bool,
    /// The results that the replay includes but the table's row does not, because the hand ended after the row was
    /// read.
    pub newer_results: Vec<PlayerResult>,
    /// The number of the hand that was open when the table's row was read.
    pub open: Option<u64>,
    /// The latest signed times, and the latest values of `stored_at`.
    pub timelines: [Timelines; 2],
    pub deals_in_stops: DealsInStops,
    pub decks: DeckCheck,
    pub since_deal: ActivitySinceDeal,
    /// The position at which the next audit will resume.
    pub baseline: TableBaseline,
    /// Whether `baseline` is still advancing with the replay. It stops at the first record or hand that has no leaf
    /// under the log's stored head.
    pub is_at_baseline: bool,
    pub yielder: Yielder,
}

impl TableReplay<'_> {
    pub fn new(id: TableId, row: Option<&StoredTable>) -> TableReplay<'_> {
        TableReplay {
            id,
            row,
            table: None,
            currency: None,
            hands: 0,
            latest: None,
            last_hand: Hash::default(),
            has_ended: false,
            newer_results: Vec::new(),
            open: None,
            timelines: [Timelines::default(); 2],
            deals_in_stops: DealsInStops::default(),
            decks: DeckCheck::default(),
            since_deal: ActivitySinceDeal::default(),
            baseline: TableBaseline::default(),
            is_at_baseline: true,
            yielder: Yielder::default(),
        }
    }

    /// Advances the next audit's resume point to the current state. Call this after each record or hand. `is_logged`
    /// says whether that record or hand has a leaf under the log's stored head. Once `is_logged` has been false, the
    /// resume point stops advancing.
    pub fn advance_baseline(&mut self, is_logged: bool) {
        self.is_at_baseline &= is_logged;
        let Some(PlayedTable { table, tip, .. }) = self.table.as_ref().filter(|_| self.is_at_baseline) else { return };
        let (hand, hash) = self.latest.unwrap_or_default();
        let baseline = &mut self.baseline;
        (baseline.record, baseline.hand, baseline.hand_id) =
            (ChainLink::from_tip(*tip), ChainLink { number: self.hands, hash: hash.0 }, hand.0);
        (baseline.rake, baseline.conduct) = (table.chips().rake.units(), self.since_deal.to_baseline());
        let [signed, _] = self.timelines;
        baseline.conduct.hands_time = signed.hands.0.map(|time| time.0);
        baseline.conduct.table_time = signed.table.0.map(|time| time.0);
        for (stack, (_, chips)) in baseline.stacks.iter_mut().zip(table.chips().seats.iter()) {
            *stack = chips.units();
        }
    }

    /// Restores the replay from `baseline`. `state` and `hand` must come from the record and the hand that the baseline
    /// refers to.
    fn restore_from_baseline(&mut self, baseline: &TableBaseline, state: TableState, hand: Hand) {
        let mut chips = TableChips { rake: Chips::new(baseline.rake).unwrap_or_default(), ..TableChips::default() };
        for ((_, chips), stack) in chips.seats.iter_mut().zip(baseline.stacks) {
            *chips = Chips::new(stack).unwrap_or_default();
        }
        (self.baseline, self.hands, self.last_hand) = (*baseline, baseline.hand.number, Hash(baseline.hand.hash));
        self.latest = (self.hands > 0).then_some((HandId(baseline.hand_id), self.last_hand));
        self.currency = Some(state.settings.currency.clone());
        self.since_deal = ActivitySinceDeal::from_baseline(self.hands, baseline.conduct);

        // The signed times also serve as `stored_at`, because the earlier audit has reported any difference.
        let times = [baseline.conduct.hands_time, baseline.conduct.table_time];
        let [hands, table] = times.map(|time| LatestTimestamp(time.map(Micros)));
        self.timelines = [Timelines { hands, table }; 2];

        let table = Table::restore(state, chips, self.hands, hand);
        self.table = Some(PlayedTable { id: self.id, table, tip: baseline.record.tip() });
    }

    /// Restores the replay from `baseline` if the table's row shows no activity since `baseline` was saved. Returns
    /// whether the replay was restored. If it was, only the row needs checking, so no hand is read.
    pub fn restore_idle_table(&mut self, baseline: &TableBaseline, row: &StoredTable) -> bool {
        let is_idle = (baseline.logged_record.link, baseline.logged_hand.link) == (baseline.record, baseline.hand)
            && row.hands == baseline.hand.number
            && row.latest.is_none_or(|hand| !hand.is_open);
        let Some(state) = state_at_baseline(self.id, baseline, &row.record, row.previous).filter(|_| is_idle) else {
            return false;
        };
        self.restore_from_baseline(baseline, state, Hand::default());
        true
    }
}

/// Reads the record and the hand that `baseline` refers to, and resumes the replay there. If either differs from
/// what the earlier audit checked, the replay starts from the table's first record in order to locate the damage.
pub async fn resume_from_baseline(
    job: &mut ReplayJob<'_>,
    replay: &mut TableReplay<'_>,
    baseline: &TableBaseline,
) -> Result<(), StoreError> {
    let id = replay.id;
    let hand_number = baseline.hand.number;

    let (record_hash_matches, intact_state) = read_baseline_record(job, id, baseline).await?;

    // Load the last hand instead of using a placeholder. Otherwise the replay would accept whatever time banks and
    // missed turns the next hand claims.
    let (hand_hash_matches, intact_hand) =
        if hand_number == 0 { (true, Some(Hand::default())) } else { read_baseline_hand(job, id, baseline).await? };

    // Resume if both are intact, which implies that their hashes match. Otherwise report the one that has changed.
    let changed_at = match (intact_state, intact_hand) {
        (Some(state), Some(hand)) => {
            replay.restore_from_baseline(baseline, state, hand);
            // The baseline's hand has ended, so note if the table's row still shows it as open.
            let as_open = Some(LatestHand { id: HandId(baseline.hand_id), is_open: true });
            replay.has_ended = replay.row.is_some_and(|row| row.latest == as_open);
            return Ok(());
        }
        _ if !record_hash_matches => FindingLocation::table(id).record(Seq(baseline.record.number)),
        _ if !hand_hash_matches => FindingLocation::hand(id, hand_number, HandId(baseline.hand_id)),
        // The hashes match, but the record or hand is damaged. Report nothing here, because the last audit may have
        // seen the same damage, and the auditor may have acknowledged it.
        _ => return Ok(()),
    };

    job.findings.add(Finding::Record {
        at: changed_at,
        what: "the last check ended here, but it is missing or changed".to_owned(),
    });
    Ok(())
}

/// Reads the record that `baseline` refers to. Returns whether its hash matches, and the table's state if the
/// record is intact.
async fn read_baseline_record(
    job: &mut ReplayJob<'_>,
    id: TableId,
    baseline: &TableBaseline,
) -> Result<(bool, Option<TableState>), StoreError> {
    let seq = baseline.record.number;
    // Read record `seq` and its predecessor, if any, whose hash is needed to verify the chain.
    let before_predecessor = Seq(seq.saturating_sub(2));
    let limit = if seq > 1 { 2 } else { 1 };
    let records = job.inputs.store.table_records(id, before_predecessor, limit).await;
    let mut records = job.findings.report_if_corrupt(&FindingLocation::table(id), records)?.unwrap_or_default();

    let last = records.pop();
    let previous_tip = records.pop().map(|stored| stored.record.tip());
    let record_hash_matches = last.as_ref().is_some_and(|last| last.record.tip() == baseline.record.tip());
    let state = last.and_then(|last| state_at_baseline(id, baseline, &last.record, previous_tip.unwrap_or_default()));
    Ok((record_hash_matches, state))
}

/// Reads the hand that `baseline` refers to, and returns whether its last hash matches `baseline`. Also returns the
/// hand if the hash matches and the hand can be replayed.
async fn read_baseline_hand(
    job: &mut ReplayJob<'_>,
    table: TableId,
    baseline: &TableBaseline,
) -> Result<(bool, Option<Hand>), StoreError> {
    let hands = job.inputs.store.hands_of(table, baseline.hand.number - 1, 1).await;
    let hands = job.findings.report_if_corrupt(&FindingLocation::table(table), hands)?.unwrap_or_default();
    let records: Vec<ChainedRecord> = hands.into_iter().flat_map(|hand| hand.records).map(|row| row.record).collect();
    let played = PlayedHand::replay(HandId(baseline.hand_id), &records).ok();
    let has_hash = records.last().is_some_and(|last| last.hash.0 == baseline.hand.hash);
    Ok((has_hash, played.filter(|_| has_hash).map(|played| played.hand)))
}

/// Returns the table state in `record`, if the record is intact and its hash matches `baseline`.
fn state_at_baseline(
    id: TableId,
    baseline: &TableBaseline,
    record: &ChainedRecord,
    previous: Tip,
) -> Option<TableState> {
    PlayedTable::read(id, record, previous)
        .ok()
        .filter(|_| record.tip() == baseline.record.tip())
        .map(|decoded| decoded.state)
}
