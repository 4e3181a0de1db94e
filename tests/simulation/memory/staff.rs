//! In-memory staff records. Like a dealer's other store calls, these go through the scheduler.

use std::collections::{BTreeMap, BTreeSet};

use async_trait::async_trait;
use razz_dealer::internal::engine::{Micros, PlayerId, TournamentClock, TournamentKey};
use razz_dealer::internal::store::staff::{
    PendingSuspension, StaffKind, StaffQuery, StaffRecord, StaffRequest, StaffStore, SuspensionCheck, SuspensionVerdict,
};
use razz_dealer::internal::store::tournaments::ClockChange;
use razz_dealer::internal::store::{Commit, Epoch, NewTransfer, StoreError};

use super::{Data, MemoryStore, page};
use crate::scheduler::SimulatedStore;

#[derive(Default)]
pub struct StaffRows {
    pub records: Vec<StaffRecord>,
    pub pending: BTreeMap<String, PlayerId>,
    pending_count: u64,
    /// Each tournament's clock, and the version that has been copied to all its tables.
    pub clocks: BTreeMap<TournamentKey, (TournamentClock, u32)>,
}

impl StaffRows {
    pub fn add_pending(&mut self, player: PlayerId) {
        self.pending_count += 1;
        self.pending.insert(format!("pending {}", self.pending_count), player);
    }

    /// Returns the newest record of each of a player's cases, newest first.
    pub fn cases(&self, player: &str) -> impl Iterator<Item = &StaffRecord> {
        let mut seen = BTreeSet::new();
        self.records.iter().rev().filter(move |record| {
            let StaffRequest { kind, subject, case_id, .. } = &record.request;
            subject == player && (kind.is_suspension() || *kind == StaffKind::Reinstate) && seen.insert(case_id.clone())
        })
    }

    pub fn last_change_of_play(&self) -> Option<&StaffRecord> {
        let mut last = None::<&StaffRecord>;
        for record in self.records.iter().filter(|record| record.request.subject.is_empty()) {
            if record.request.kind != last.map_or(StaffKind::Reopen, |last| last.request.kind) {
                last = Some(record);
            }
        }
        last
    }

    fn find_request(&self, request: &StaffRequest) -> Option<&StaffRecord> {
        self.records.iter().find(|record| record.request.subject == request.subject && record.request.id == request.id)
    }

    pub fn is_current(&self, change: ClockChange<'_>) -> bool {
        self.clocks.get(change.key).is_none_or(|(clock, _)| *clock == change.old)
    }

    pub fn compare_and_swap(&mut self, change: ClockChange<'_>) -> bool {
        let is_current = self.is_current(change);
        if is_current {
            self.clocks.entry(change.key.clone()).or_insert((change.new, 0)).0 = change.new;
        }
        is_current
    }
}

impl Data {
    /// Rejects a commit that a suspension forbids. If the commit moves a suspended player within a tournament, returns
    /// that player.
    pub(super) fn check_suspension(&self, commit: &Commit) -> Result<Option<PlayerId>, StoreError> {
        let Some(check) = SuspensionCheck::for_commit(commit) else { return Ok(None) };
        let Some(newest) = self.staff.cases(check.player.as_str()).next() else { return Ok(None) };
        let transfers = self.wallets.get(&check.wallet).into_iter().flat_map(|wallet| &wallet.records);
        let last =
            transfers.map(|entry| &entry.transfer).rfind(|entry| entry.kind.table().is_some() || entry.gain() < 0);
        let at_table = last.and_then(|entry| entry.kind.table());
        let record =
            at_table.and_then(|(id, seq)| self.tables[&id].records.iter().find(|entry| entry.record.seq == seq));

        match check
            .verdict(Some((newest.effective_kind.name().to_owned(), record.map(|entry| entry.record.bytes.clone()))))
        {
            SuspensionVerdict::Allowed => Ok(None),
            SuspensionVerdict::TournamentMove => Ok(Some(check.player)),
            SuspensionVerdict::Forbidden => Err(StoreError::Suspended),
        }
    }

    pub fn add_staff_record(&mut self, request: &StaffRequest) -> Result<StaffRecord, StoreError> {
        let staff = &mut self.staff;
        if staff.find_request(request).is_some() {
            return Err(StoreError::DuplicateRequest);
        }

        let others = staff.cases(&request.subject).filter(|case| case.request.case_id != request.case_id);
        let kinds: Vec<_> = others.map(|case| case.request.kind).chain([request.kind]).collect();
        let strictest = [StaffKind::Freeze, StaffKind::Suspend].into_iter().find(|kind| kinds.contains(kind));
        let record = StaffRecord {
            number: staff.records.last().map_or(1, |last| last.number + 1),
            at: Micros(self.clock),
            request: request.clone(),
            effective_kind: strictest.filter(|_| request.kind != StaffKind::Seize).unwrap_or(request.kind),
        };

        if request.kind.is_suspension() {
            staff.add_pending(PlayerId::new(&request.subject).expect("a player"));
        }
        staff.records.push(record.clone());
        Ok(record)
    }
}

#[async_trait]
impl StaffStore for MemoryStore {
    async fn add_staff_record(&self, request: &StaffRequest) -> Result<StaffRecord, StoreError> {
        self.data().add_staff_record(request)
    }

    async fn commit_seizure(
        &self,
        epoch: Epoch,
        withdrawal: &NewTransfer,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        let mut data = self.data();
        let case = data.staff.cases(&request.subject).find(|case| case.request.case_id == request.case_id);
        if !case.is_some_and(|case| case.request.kind.is_suspension()) {
            return Err(StoreError::Conflict);
        }
        if data.staff.find_request(request).is_some() {
            return Err(StoreError::DuplicateRequest);
        }

        data.commit_if_allowed(epoch, &Commit::Transfer(Box::new(withdrawal.clone())), Ok(None))?;
        data.add_staff_record(request)
    }

    async fn staff_records(&self, query: StaffQuery<'_>, limit: u32) -> Result<Vec<StaffRecord>, StoreError> {
        let staff = &self.data().staff;
        Ok(match query {
            StaffQuery::Cases(player) => page(staff.cases(player).cloned(), limit),
            StaffQuery::Request(request) => Vec::from_iter(staff.find_request(request).cloned()),
            StaffQuery::From(first) => page(staff.records.iter().filter(|it| it.number >= first).cloned(), limit),
            StaffQuery::PlayStatus => Vec::from_iter(staff.last_change_of_play().cloned()),
            _ => unimplemented!("neither a command nor an audit needs the other queries"),
        })
    }

    async fn pending_suspensions(&self, player: Option<&PlayerId>) -> Result<Vec<PendingSuspension>, StoreError> {
        let all = self.data().staff.pending.clone().into_iter().map(|(id, player)| PendingSuspension { id, player });
        Ok(all.filter(|pending| player.is_none_or(|player| *player == pending.player)).collect())
    }

    async fn clear_pending_suspension(&self, id: &str) -> Result<(), StoreError> {
        self.data().staff.pending.remove(id);
        Ok(())
    }
}

#[async_trait]
impl StaffStore for SimulatedStore {
    async fn add_staff_record(&self, request: &StaffRequest) -> Result<StaffRecord, StoreError> {
        self.write(self.store.add_staff_record(request)).await
    }

    async fn commit_seizure(
        &self,
        epoch: Epoch,
        withdrawal: &NewTransfer,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        self.write(self.store.commit_seizure(epoch, withdrawal, request)).await
    }

    async fn staff_records(&self, query: StaffQuery<'_>, limit: u32) -> Result<Vec<StaffRecord>, StoreError> {
        self.read(self.store.staff_records(query, limit)).await
    }

    async fn pending_suspensions(&self, player: Option<&PlayerId>) -> Result<Vec<PendingSuspension>, StoreError> {
        self.read(self.store.pending_suspensions(player)).await
    }

    async fn clear_pending_suspension(&self, id: &str) -> Result<(), StoreError> {
        self.write(self.store.clear_pending_suspension(id)).await
    }
}
