//! Decides which commits a suspension forbids. Each store checks this inside the commit's transaction, because an
//! earlier check could race with the suspension. An audit applies the same rule afterwards.

use super::commit::Commit;
use super::staff::StaffKind;
use crate::engine::{Chips, Currency, PlayerId, TableEvent};
use crate::ledger::{self, Transfer, TransferKind, WalletKey};
use crate::record::TableRecord;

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
