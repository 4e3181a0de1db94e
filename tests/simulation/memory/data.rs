//! The data of the in-memory store, and the code that applies each commit to it atomically.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use razz_dealer::internal::engine::{
    Chips, Currency, Event, Lease, Occupant, PerSeat, PlayerId, TableChips, TableEvent,
};
use razz_dealer::internal::evidence::Subject;
use razz_dealer::internal::ledger::{HandId, PlayerResult, Seq, TableId, Transfer, TransferKind, WalletKey};
use razz_dealer::internal::record::{ChainedRecord, HandRecord, Hash, Micros, Stream, TableRecord, Tip};
use razz_dealer::internal::store::{
    Act, Commit, Deal, End, Epoch, LatestHand, NewTransfer, RequestKey, SealedDeck, StoreError, StoredRecord,
    StoredTransfer, TableChange, Total,
};
use tokio::sync::Notify;

use super::AuditedLog;
use super::log::LogRows;
use super::staff::StaffRows;

/// The stored state of a table.
#[derive(Clone, Default)]
pub struct TableRow {
    pub records: Vec<StoredRecord>,
    pub players: PerSeat<Option<PlayerId>>,
    pub chips: TableChips,
    pub bank: i64,
    pub hands: u64,
    pub latest: Option<LatestHand>,
    pub last_hand: Hash,
    pub small_bet: i64,
    pub seat_count: u8,
    pub is_closed: bool,
    pub deal_after_ms: Option<u32>,
    pub leaving: bool,
    pub currency: Currency,
    pub frees_seats: bool,
    pub guests: Option<Vec<PlayerId>>,
}

/// The stored state of a hand.
pub struct HandRow {
    pub table: TableId,
    pub number: u64,
    pub deck: SealedDeck,
    pub wake_after_ms: u32,
    pub records: Vec<StoredRecord>,
    pub results: Vec<PlayerResult>,
}

/// The stored state of a wallet.
#[derive(Default)]
pub struct WalletRow {
    pub currency: Currency,
    pub tip: Tip,
    pub balance: i64,
    pub records: Vec<StoredTransfer>,
    /// The record of each deposit and withdrawal, by idempotency key.
    pub requests: BTreeMap<RequestKey, ChainedRecord>,
}

/// The contents of the in-memory store, together with its counters and fault switches.
#[derive(Default)]
pub struct Data {
    pub epoch: Epoch,
    /// Whether the database is unreachable.
    pub is_down: bool,
    /// Whether commits fail, although reads work.
    pub rejects_commits: bool,
    /// The number of commits, including those that failed.
    pub attempted_commits: u64,
    /// How many milliseconds the next trial commit takes.
    pub next_probe_ms: i64,
    /// The clock of the database, in microseconds since 1970.
    pub clock: i64,
    pub tables: BTreeMap<TableId, TableRow>,
    pub hands: BTreeMap<HandId, HandRow>,
    pub numbers: BTreeMap<(TableId, u64), HandId>,
    /// The finished hands, in the order in which they ended.
    pub ended: Vec<HandId>,
    /// The wallets, by wallet key.
    pub wallets: BTreeMap<WalletKey, WalletRow>,
    /// The IDs of previous deck sealing keys, and whether each key is retired.
    pub old_keys: BTreeMap<Vec<u8>, bool>,
    pub log: LogRows,
    pub staff: StaffRows,
    pub lease: Lease,
    /// The number of times that dealers have read the lease.
    pub lease_reads: u64,
    pub audited_log: AuditedLog,
    /// Deposits minus withdrawals, for each currency.
    pub deposited: BTreeMap<Currency, i64>,
    /// Whether commits skip [`Data::check_totals`]. A test with thousands of tables calls it once after its set-up
    /// instead.
    pub skips_totals: bool,
    /// The number of stored records.
    pub records: u64,
    /// The number of records that dealers have read.
    pub records_read: u64,
    /// The number of times that dealers have read a table's position.
    pub position_reads: u64,
    /// The simulated duration of a position read, for each table that is slow.
    pub position_millis: BTreeMap<TableId, i64>,
    /// If set, the next commit waits for this notification, and then fails with `StoreError::Busy`.
    pub fail_next_commit: Option<Arc<Notify>>,
    /// If set, the next commit waits for this notification, and then proceeds normally.
    pub delay_next_commit: Option<Arc<Notify>>,
    /// The hand, actor and request ID of each hand record, used to detect duplicates.
    pub requests: BTreeSet<(HandId, String, String)>,
    /// All commits with their times. Only runs that use [`Data::fail_over`] keep this journal.
    pub journal: Option<Vec<(i64, Commit)>>,
    /// While the standby is cut off, the number of commits that it lacks. They are visible, but not acknowledged.
    pub unconfirmed: Option<usize>,
}

type CommitResult = Result<(), StoreError>;

impl Data {
    pub fn check_reachable(&self) -> CommitResult {
        if self.is_down { Err(StoreError::Unreachable("the simulation".to_owned())) } else { Ok(()) }
    }

    pub fn check_writable(&self) -> Result<(), StoreError> {
        if self.rejects_commits {
            return Err(StoreError::Unreachable("no standby".to_owned()));
        }
        self.check_reachable()
    }

    /// Applies a commit, or returns an error and changes nothing.
    pub fn commit(&mut self, epoch: Epoch, commit: &Commit) -> CommitResult {
        self.commit_if_allowed(epoch, commit, self.check_suspension(commit))
    }

    /// Like `commit`, with the given result of `check_suspension`.
    pub(super) fn commit_if_allowed(
        &mut self,
        epoch: Epoch,
        commit: &Commit,
        verdict: Result<Option<PlayerId>, StoreError>,
    ) -> CommitResult {
        self.check_writable()?;
        let is_new_table = matches!(commit, Commit::Table(change) if change.record.seq == Seq(1));
        if epoch != self.epoch && !is_new_table {
            return Err(StoreError::Conflict);
        }

        let moved_player = verdict?;
        match commit {
            Commit::Act(act) => self.apply_act(act)?,
            Commit::Deal(deal) => self.apply_deal(deal)?,
            Commit::End(end) => self.apply_end(end)?,
            Commit::Table(change) => self.apply_table_change(change)?,
            Commit::Transfer(moved) => {
                self.check_transfer(moved)?;
                self.apply_transfer(moved);
            }
            Commit::InternalPayment(sides) => {
                sides.iter().try_for_each(|side| self.check_transfer(side))?;
                sides.iter().for_each(|side| self.apply_transfer(side));
            }
        }
        if let Some(player) = moved_player {
            self.staff.add_pending(player);
        }

        self.records += commit.records().len() as u64;
        if let Some(journal) = &mut self.journal {
            journal.push((self.clock, commit.clone()));
        }
        if !self.skips_totals && !matches!(commit, Commit::Act(_)) {
            self.check_totals(commit);
        }
        Ok(())
    }

    /// Fails over to a standby that lacks the last `lost` commits.
    pub fn fail_over(&mut self, lost: usize) {
        let journal = self.journal.take().expect("a journal");
        let epoch = Epoch(self.epoch.0 + 1);
        let mut standby = Data { epoch, journal: Some(Vec::new()), ..Data::default() };
        for (clock, commit) in &journal[..journal.len() - lost] {
            standby.clock = *clock;
            standby.commit(epoch, commit).expect("it was committed before");
        }
        *self = Data { clock: self.clock, ..standby };
    }

    /// Checks that the chips of each currency add up (promise 2). This reads all tables and wallets.
    pub fn check_totals(&self, after: &impl std::fmt::Debug) {
        let tables = self.tables.values().map(|table| &table.currency);
        for currency in self.deposited.keys().chain(tables).collect::<BTreeSet<_>>() {
            let Total { deposited, in_wallets, at_tables } = self.total(currency);
            assert_eq!(in_wallets + at_tables, deposited, "chips of {currency:?} were made or lost: {after:?}");
        }
    }

    /// Saves the request key of a hand record, and checks that the request has not been executed before.
    fn remember_request(&mut self, hand: HandId, record: &ChainedRecord) {
        let HandRecord { origin, .. } = HandRecord::decode(&record.bytes).expect("a record can be read");
        let name = format!("{} of {}", origin.request_id, origin.actor);
        assert!(self.requests.insert((hand, origin.actor, origin.request_id)), "{name} was carried out twice");
    }

    fn stored_record(&self, record: &ChainedRecord, request: Option<&RequestKey>) -> StoredRecord {
        StoredRecord { record: record.clone(), stored_at: Micros(self.clock), request: request.cloned() }
    }

    /// Returns the hand's row if `record` is its next record, and a conflict otherwise.
    fn hand_for_append(&mut self, hand: HandId, record: &ChainedRecord) -> Result<&mut HandRow, StoreError> {
        let row = self.hands.get_mut(&hand).ok_or(StoreError::Conflict)?;
        let tip = row.records.last().map_or(Tip::default(), |last| last.record.tip());
        if record.seq <= tip.seq {
            return Err(StoreError::Conflict);
        }
        assert!(record.follows(&Stream::Hand(hand), tip), "record {} of hand {hand} breaks its chain", record.seq.0);
        Ok(row)
    }

    /// Checks that a time-out applies to a player who is away or out of time, not to one whose turn has just begun.
    fn check_time_out(&self, hand: HandId, record: &ChainedRecord) {
        let decode = |record: &ChainedRecord| HandRecord::decode(&record.bytes).expect("a record can be read");
        let now = decode(record);
        let timed_out = now.events.iter().find_map(|event| match event {
            Event::TimedOut { seat, .. } => Some(*seat),
            _ => None,
        });
        let Some(seat) = timed_out else { return };
        let row = &self.hands[&hand];

        let mut is_absent = false;
        for stored in self.tables[&row.table].records.iter().rev().take(2) {
            let TableRecord { event, state, .. } = TableRecord::decode(&stored.record.bytes).expect("a record");
            let sits_out = |player: &Occupant| player.sitting_out && state.settings.tournament.is_some();
            let is_away = |player: &Occupant| {
                player.leaving && !player.plays_on || player.absent_in == row.number || sits_out(player)
            };
            is_absent |= state.seats[seat].as_ref().is_none_or(is_away);
            // Also check the previous state, because a player can return between the dealer's decision and its commit.
            match event {
                TableEvent::SatOut { seat: at, .. } | TableEvent::LeavesAfterPlay { seat: at, .. } if at == seat => {}
                _ => break,
            }
        }

        let first = decode(&row.records[0].record);
        let Some(Event::HandOpened(opening)) = first.events.first() else { panic!("a hand opens") };
        let took = now.origin.at.0 - decode(&row.records.last().expect("a record").record).origin.at.0;
        let time = i64::from(opening.settings.clock.time_to_act_ms) * 1000;
        assert!(is_absent || !(0..time).contains(&took), "seat {seat} of hand {hand} had only {took} microseconds");
    }

    fn apply_act(&mut self, act: &Act) -> CommitResult {
        let stored = self.stored_record(&act.record, None);
        self.hand_for_append(act.hand, &act.record)?;
        self.check_time_out(act.hand, &act.record);
        self.hand_for_append(act.hand, &act.record)?.records.push(stored);
        self.remember_request(act.hand, &act.record);
        Ok(())
    }

    fn apply_deal(&mut self, deal: &Deal) -> CommitResult {
        if self.old_keys.get(&deal.deck.key_id) == Some(&true) {
            return Err(StoreError::KeyRetired);
        }

        let first = self.stored_record(&deal.record, None);
        let table = self.tables.get_mut(&deal.table).ok_or(StoreError::Conflict)?;
        let tip = table.records.last().map(|last| last.record.hash);
        let is_open = table.latest.is_some_and(|latest| latest.is_open);
        if tip != Some(deal.table_hash) || table.hands + 1 != deal.number || is_open || table.is_closed {
            return Err(StoreError::Conflict);
        }
        table.hands = deal.number;
        table.latest = Some(LatestHand { id: deal.hand, is_open: true });

        let deck = deal.deck.clone();
        let wake_after_ms = deal.wake_after_ms;
        let records = vec![first];
        let table = deal.table;
        let number = deal.number;
        let results = Vec::new();
        let before = self.hands.insert(deal.hand, HandRow { table, number, deck, wake_after_ms, records, results });
        assert!(before.is_none(), "hand {} was dealt twice", deal.hand);
        self.numbers.insert((table, number), deal.hand);
        self.remember_request(deal.hand, &deal.record);
        // Ending the hand cannot conflict, because no other dealer knows the new hand yet.
        deal.end.as_ref().map_or(Ok(()), |end| self.apply_end(end))
    }

    fn apply_end(&mut self, end: &End) -> CommitResult {
        let is_open = |latest: LatestHand| latest == LatestHand { id: end.hand, is_open: true };
        if !self.tables.get(&end.table).and_then(|table| table.latest).is_some_and(is_open) {
            return Err(StoreError::Conflict);
        }

        let last = self.stored_record(&end.record, None);
        self.hand_for_append(end.hand, &end.record)?;
        self.check_time_out(end.hand, &end.record);
        let hand = self.hand_for_append(end.hand, &end.record)?;
        hand.records.push(last);
        hand.results.clone_from(&end.results);
        self.remember_request(end.hand, &end.record);

        let table = self.tables.get_mut(&end.table).ok_or(StoreError::Conflict)?;
        table.latest = Some(LatestHand { id: end.hand, is_open: false });
        table.last_hand = end.record.hash;
        self.ended.push(end.hand);
        self.log.enqueue(Subject::Hand { table: end.table, number: table.hands, hand: end.hand }, end.record.hash);

        for result in &end.results {
            let chips = &mut table.chips.seats[result.seat];
            *chips = Chips::new(chips.units() + result.gain()).expect("nobody loses more than they have");
            table.chips.rake += result.rake;
        }
        assert_eq!(table.chips.total().units(), table.bank, "hand {} has made or lost chips", end.hand);
        Ok(())
    }

    fn apply_table_change(&mut self, change: &TableChange) -> CommitResult {
        let tip = |table: &TableRow| table.records.last().map_or(Tip::default(), |last| last.record.tip());
        let is_new = change.record.seq == Seq(1);
        let default = TableRow::default();
        let table = self.tables.get(&change.table);
        if table.is_some_and(|table| table.records.iter().any(|at| at.request.as_ref() == Some(&change.request))) {
            return Err(StoreError::DuplicateRequest);
        }

        let table = match table {
            None if is_new => &default,
            Some(table) if !is_new => table,
            _ => return Err(StoreError::Conflict),
        };
        let tip = tip(table);
        if tip.hash != change.previous || table.latest != change.latest {
            return Err(StoreError::Conflict);
        }

        let stream = Stream::Table(change.table);
        assert!(change.record.follows(&stream, tip), "record {} of {stream} breaks its chain", change.record.seq.0);
        assert!(is_new || table.currency == change.currency, "the currency of {stream} changes");
        if let Some(moved) = &change.transfer {
            assert_eq!(moved.transfer.wallet().currency(), change.currency, "chips cross currencies at {stream}");
            if table.bank - moved.transfer.gain() > Chips::MAX.units() {
                return Err(StoreError::ChipLimit);
            }
            self.check_transfer(moved)?;
        }

        let stored = self.stored_record(&change.record, Some(&change.request));
        let table = self.tables.entry(change.table).or_default();
        table.records.push(stored);
        self.log.enqueue(Subject::Table { table: change.table, seq: change.record.seq }, change.record.hash);
        table.players.clone_from(&change.players);
        (table.small_bet, table.seat_count, table.is_closed) = (change.small_bet, change.seat_count, change.closed);
        (table.deal_after_ms, table.leaving) = (change.deal_after_ms, change.leaving);
        (table.currency, table.frees_seats) = (change.currency.clone(), change.frees_seats);
        table.guests = change.guests.as_deref().map(<[_]>::to_vec);
        change.transfer.iter().for_each(|moved| self.apply_transfer(moved));
        Ok(())
    }

    fn check_transfer(&self, moved: &NewTransfer) -> CommitResult {
        let wallet = self.wallets.get(&moved.transfer.wallet());
        let (tip, balance) = wallet.map_or((Tip::default(), 0), |wallet| (wallet.tip, wallet.balance));
        let is_outside = moved.transfer.kind.table().is_none();
        if is_outside && wallet.is_some_and(|wallet| wallet.requests.contains_key(&moved.request)) {
            return Err(StoreError::DuplicateRequest);
        }
        if tip.hash != moved.previous || moved.record.seq != tip.seq.next() {
            return Err(StoreError::Conflict);
        }

        let stream = Stream::Wallet(moved.transfer.wallet());
        assert!(moved.record.follows(&stream, tip), "record {} of the {stream} breaks its chain", moved.record.seq.0);
        match balance + moved.transfer.gain() {
            ..0 => Err(StoreError::BalanceTooLow),
            after if after > Chips::MAX.units() => Err(StoreError::ChipLimit),
            _ => Ok(()),
        }
    }

    fn apply_transfer(&mut self, moved: &NewTransfer) {
        let stored = self.stored_record(&moved.record, Some(&moved.request));
        let gain = moved.transfer.gain();
        let subject = Subject::Wallet { key: moved.transfer.wallet(), seq: moved.record.seq };
        self.log.enqueue(subject, moved.record.hash);

        let wallet = self.wallets.entry(moved.transfer.wallet()).or_default();
        wallet.currency = moved.transfer.currency.clone();
        wallet.balance += gain;
        wallet.tip = moved.record.tip();
        wallet
            .records
            .push(StoredTransfer { stored, transfer: Transfer { other_player: None, ..moved.transfer.clone() } });
        let Some((id, _)) = moved.transfer.kind.table() else {
            wallet.requests.insert(moved.request.clone(), moved.record.clone());
            *self.deposited.entry(moved.transfer.currency.clone()).or_default() += gain;
            return;
        };

        let table = self.tables.get_mut(&id).expect("chips move at a table that exists");
        table.bank -= gain;
        let chips = match moved.transfer.kind {
            TransferKind::BuyIn { seat, .. } | TransferKind::CashOut { seat, .. } => &mut table.chips.seats[seat],
            _ => &mut table.chips.rake,
        };
        *chips = Chips::new(chips.units() - gain).expect("nobody takes more than there is");
    }

    /// Returns the chip totals of one currency.
    pub fn total(&self, currency: &Currency) -> Total {
        let wallets = self.wallets.values().filter(|wallet| wallet.currency == *currency);
        let tables = self.tables.values().filter(|table| table.currency == *currency);
        Total {
            deposited: self.deposited.get(currency).map_or(0, |chips| i128::from(*chips)),
            in_wallets: wallets.map(|wallet| i128::from(wallet.balance)).sum(),
            at_tables: tables.map(|table| i128::from(table.chips.total().units())).sum(),
        }
    }

    /// Returns the IDs of the keys that seal the stored decks.
    pub fn sealing_key_ids(&self) -> BTreeSet<&[u8]> {
        self.hands.values().map(|hand| &hand.deck.key_id[..]).collect()
    }
}
