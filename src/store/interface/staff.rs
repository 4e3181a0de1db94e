//! Staff records of suspensions, seizures, revocations, pauses and stops.

use async_trait::async_trait;
use sha2::{Digest, Sha256};

use super::commit::{Commit, NewTransfer};
use super::error::StoreError;
use super::state::Epoch;
use crate::engine::{Chips, Currency, PlayerId, TableEvent};
use crate::ledger;
use crate::ledger::{Transfer, TransferKind, WalletKey};
use crate::record::{Micros, TableRecord};

/// The action that a member of staff requested.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StaffKind {
    Suspend,
    /// A suspension that also blocks withdrawals.
    Freeze,
    Reinstate,
    Revoke,
    Restore,
    Pause,
    Resume,
    /// A stop of play at all tables.
    Stop,
    /// The end of a stop.
    Reopen,
    /// A seizure of chips. It names a case, but does not change it.
    Seize,
}

impl StaffKind {
    /// Returns the name under which this kind is stored.
    pub const fn name(self) -> &'static str {
        match self {
            StaffKind::Suspend => "suspend",
            StaffKind::Freeze => "freeze",
            StaffKind::Reinstate => "reinstate",
            StaffKind::Revoke => "revoke",
            StaffKind::Restore => "restore",
            StaffKind::Pause => "pause",
            StaffKind::Resume => "resume",
            StaffKind::Stop => "stop",
            StaffKind::Reopen => "reopen",
            StaffKind::Seize => "seize",
        }
    }

    pub(in crate::store) fn from_name(name: &str) -> Option<StaffKind> {
        use StaffKind::{Freeze, Pause, Reinstate, Reopen, Restore, Resume, Revoke, Seize, Stop, Suspend};
        [Suspend, Freeze, Reinstate, Revoke, Restore, Pause, Resume, Stop, Reopen, Seize]
            .into_iter()
            .find(|kind| kind.name() == name)
    }

    pub const fn is_suspension(self) -> bool {
        matches!(self, StaffKind::Suspend | StaffKind::Freeze)
    }
}

/// The name by which a request selects the shared case, whose stored ID is empty. Before release 0.9.0, that case
/// received all suspensions without an ID. No other ID contains a space.
pub const SHARED_CASE: &str = "shared case";

const UNNAMED_CASE_PREFIX: &str = "unnamed-";
/// The number of bytes whose hexadecimal digits follow the prefix.
const UNNAMED_CASE_BYTES: usize = 8;

/// Returns the ID of the case that a suspension without a case ID opens. It depends only on the request's ID, so a
/// repetition after a restore opens the same case.
pub fn unnamed_case_id(request_id: &str) -> String {
    format!("{UNNAMED_CASE_PREFIX}{}", hex::encode(&Sha256::digest(request_id)[..UNNAMED_CASE_BYTES]))
}

/// Whether this stored ID belongs to the shared case, or to a case that a suspension without an ID has opened.
pub fn is_unnamed_case(id: &str) -> bool {
    let is_digest = |digits: &str| {
        digits.len() == 2 * UNNAMED_CASE_BYTES && digits.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
    };
    id.is_empty() || id.strip_prefix(UNNAMED_CASE_PREFIX).is_some_and(is_digest)
}

/// A staff record before it is stored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StaffRequest {
    pub kind: StaffKind,
    /// The player, caller name or table that the request applies to. Empty for a stop and its end.
    pub subject: String,
    pub reason: String,
    pub caller: String,
    /// The request ID, which is unique per subject.
    pub id: String,
    pub hash: Vec<u8>,
    /// The ID of the suspension case. Empty for the shared case, and for revocations, pauses and stops.
    pub case_id: String,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StaffRecord {
    /// The record's number. Numbers start at 1 and follow commit order, without gaps.
    pub number: i64,
    pub at: Micros,
    pub request: StaffRequest,
    /// The kind that is in effect for the subject after this record. It is the request's kind, unless another open case
    /// is stricter.
    pub effective_kind: StaffKind,
}

impl StaffRecord {
    /// Returns the SHA-256 of all stored columns, each prefixed with its length. Audit state files depend on this
    /// format.
    pub fn digest(&self) -> [u8; 32] {
        let StaffRecord { number, at, request, effective_kind } = self;
        let StaffRequest { kind, subject, reason, caller, id, hash, case_id } = request;
        let number = number.to_be_bytes();
        let at = at.0.to_be_bytes();
        let texts: [&str; 7] = [effective_kind.name(), subject, reason, caller, id, case_id, kind.name()];
        let mut sha = Sha256::new_with_prefix(b"razz.staff-record.v1");
        for column in [&number[..], &at[..], &hash[..]].into_iter().chain(texts.map(str::as_bytes)) {
            sha.update((column.len() as u64).to_be_bytes());
            sha.update(column);
        }
        sha.finalize().into()
    }
}

/// A query for staff records.
#[derive(Clone, Copy)]
pub enum StaffQuery<'a> {
    /// The records before `number`, newest first. An empty subject matches every record.
    Before { number: i64, subject: &'a str },
    /// Revocations and restorations from this number onwards, oldest first.
    Revocations(i64),
    /// All records from this number onwards, oldest first. This query also works on an SQLite file with an older
    /// schema.
    From(i64),
    /// The newest record of each of a player's cases, including ended cases, newest first.
    Cases(&'a str),
    /// The record with the same subject and ID as this request.
    Request(&'a StaffRequest),
    /// The record that last stopped or resumed play, followed by the repetitions that changed nothing. There is none if
    /// play was never stopped.
    PlayStatus,
}

/// A suspension that the dealer has not fully enforced yet: the player may still have to leave a seat or sit out.
pub struct PendingSuspension {
    /// A random ID for this row.
    pub id: String,
    pub player: PlayerId,
}

#[async_trait]
pub trait StaffStore: Send + Sync {
    /// Adds a staff record. For a suspension, also adds a [`PendingSuspension`] row, and the store then rejects any
    /// commit that the suspension forbids. Returns `DuplicateRequest` if the request ID has already been used for the
    /// same subject.
    async fn add_staff_record(&self, request: &StaffRequest) -> Result<StaffRecord, StoreError>;

    /// Commits a withdrawal and its staff record in one transaction, even if withdrawals are blocked. Returns
    /// `Conflict` if the wallet has changed or the request's case is not open, and `DuplicateRequest` if the request ID
    /// has already been used for the wallet or the subject.
    async fn commit_seizure(
        &self,
        epoch: Epoch,
        withdrawal: &NewTransfer,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError>;

    async fn staff_records(&self, query: StaffQuery<'_>, limit: u32) -> Result<Vec<StaffRecord>, StoreError>;

    /// Lists the pending suspensions of one player, or of all players if `player` is `None`.
    async fn pending_suspensions(&self, player: Option<&PlayerId>) -> Result<Vec<PendingSuspension>, StoreError>;

    async fn clear_pending_suspension(&self, id: &str) -> Result<(), StoreError>;
}

// Decides which commits a suspension forbids. Each store checks this inside the commit's transaction, because an
// earlier check could race with the suspension. An audit applies the same rule afterwards.

/// The `kind` of the player's newest suspension or reinstatement, and an encoded table record. The table record belongs
/// to the wallet's latest transfer, ignoring payments into it. It is `None` if there is no such transfer, or if the
/// transfer involved no table.
pub type SuspensionState = (String, Option<Vec<u8>>);

/// A commit that may be forbidden if its player is suspended.
pub struct SuspensionCheck {
    pub player: PlayerId,
    pub wallet: WalletKey,
    purpose: Purpose,
}

enum Purpose {
    Play,
    TournamentSeat(Chips),
    Withdrawal,
}

#[derive(PartialEq, Eq)]
pub enum SuspensionVerdict {
    Allowed,
    /// The commit moves a suspended player to another seat in a tournament. It is allowed, but the dealer must make the
    /// player sit out again.
    TournamentMove,
    Forbidden,
}

impl SuspensionCheck {
    pub fn for_commit(commit: &Commit) -> Option<SuspensionCheck> {
        match commit {
            Commit::Transfer(new) => SuspensionCheck::for_transfer(&new.transfer),
            Commit::InternalPayment(sides) => SuspensionCheck::for_transfer(&sides[1].transfer),
            Commit::Table(change) => {
                SuspensionCheck::for_table_record(&TableRecord::decode(&change.record.bytes).ok()?)
            }
            _ => None,
        }
    }

    pub(crate) fn for_transfer(transfer: &Transfer) -> Option<SuspensionCheck> {
        let purpose = match transfer.kind {
            TransferKind::Withdrawal | TransferKind::Paid(ledger::Purpose::Correction) => Purpose::Withdrawal,
            TransferKind::Paid(ledger::Purpose::Entry | ledger::Purpose::Fee) => Purpose::Play,
            _ => return None,
        };
        Some(SuspensionCheck { player: transfer.player.clone(), wallet: transfer.wallet(), purpose })
    }

    /// Whether only a block of withdrawals forbids the commit.
    pub(crate) const fn is_withdrawal(&self) -> bool {
        matches!(self.purpose, Purpose::Withdrawal)
    }

    pub(crate) fn for_play(player: &PlayerId, currency: &Currency) -> SuspensionCheck {
        SuspensionCheck { player: player.clone(), wallet: WalletKey::new(player, currency), purpose: Purpose::Play }
    }

    pub(crate) fn for_table_record(TableRecord { event, state, .. }: &TableRecord) -> Option<SuspensionCheck> {
        let (seat, purpose) = match *event {
            TableEvent::SeatTaken { seat, chips, .. } if state.settings.tournament.is_some() => {
                (seat, Purpose::TournamentSeat(chips))
            }
            TableEvent::SeatTaken { seat, .. }
            | TableEvent::ChipsAdded { seat, .. }
            | TableEvent::SatOut { seat, sitting_out: false } => (seat, Purpose::Play),
            _ => return None,
        };
        let player = state.seats[seat].as_ref()?.player.clone();
        Some(SuspensionCheck { wallet: WalletKey::new(&player, &state.settings.currency), player, purpose })
    }

    pub fn verdict(&self, suspension: Option<SuspensionState>) -> SuspensionVerdict {
        let Some((kind, last)) = suspension else { return SuspensionVerdict::Allowed };
        match (StaffKind::from_name(&kind), &self.purpose) {
            (Some(StaffKind::Reinstate), _) | (Some(StaffKind::Suspend), Purpose::Withdrawal) => {
                SuspensionVerdict::Allowed
            }
            // Allow a move between tournament seats. It brings no new chips into play, and rejecting it would stall the
            // whole tournament.
            (_, Purpose::TournamentSeat(chips)) if last.as_deref().and_then(tournament_exit_chips) >= Some(*chips) => {
                SuspensionVerdict::TournamentMove
            }
            _ => SuspensionVerdict::Forbidden,
        }
    }
}

fn tournament_exit_chips(record: &[u8]) -> Option<Chips> {
    let TableRecord { event, state, .. } = TableRecord::decode(record).ok()?;
    let TableEvent::SeatLeft { chips, .. } = event else { return None };
    state.settings.tournament.map(|_| chips)
}
