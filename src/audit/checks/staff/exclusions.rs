//! Checks that no player bought in, sat in, was dealt in at a cash table or made a forbidden payment while suspended.
//!
//! Staff records are not in the signed log, so only times say whether a record lies inside a suspension. A stalled
//! dealer can commit a record after the suspension has ended, and a clock that is set back can put the two in the wrong
//! order. Such a record is therefore a finding only if neither can explain it, and otherwise a warning.

use super::records::{Cases, StaffHistory, Suspension, read_staff_records};
use crate::audit::checks::times::ClockStep;
use crate::audit::context::{CLOCK_GAP, Findings, Inputs};
use crate::audit::data::{Finding, FindingLocation, WarningKind};
use crate::engine::{Currency, Opening, PlayerId, TableEvent, TableState};
use crate::history::rfc3339;
use crate::ledger::TransferKind;
use crate::record::{Micros, Seq, TableRecord, WalletRecord};
use crate::store::staff::{StaffKind, StaffQuery, SuspensionCheck, SuspensionVerdict};
use crate::store::{StoreError, StoredTransfer, TransferQuery, TransferScope};

/// The longest stall or clock step, in microseconds, that is assumed to be possible although no record shows it.
const MAX_UNRECORDED_ERROR: u64 = 3_600_000_000;

const DEALT_IN: &str = "was dealt in";

const INNOCENT_CAUSE: &str = "A stalled dealer or a clock that was set back can cause this";

/// A record that a suspension would forbid.
struct PlayerRecord {
    at: FindingLocation,
    verb: &'static str,
    check: SuspensionCheck,
    signed_at: Micros,
    stored_at: Micros,
    /// For a new seat at a tournament table, the sequence number of its buy-in in the player's wallet.
    tournament_buy_in: Option<Seq>,
    /// For a deal, the times of the player's later hands at the same table and in the same suspension.
    later_deals: Vec<Micros>,
}

impl PlayerRecord {
    /// Returns the suspension that contains one of the record's two times.
    fn find_suspension(&self, cases: &Cases) -> Option<Suspension> {
        let forbids = |kind| self.verdict(kind, None) == SuspensionVerdict::Forbidden;
        // The database stamps both the row and the staff records, so those times need no tolerance.
        let contains = |it: &Suspension| it.contains(self.stored_at, 0) || it.contains(self.signed_at, CLOCK_GAP);
        cases.suspensions(self.check.player.as_str(), forbids).into_iter().find(contains)
    }

    /// Returns a sentence about the later hands, or nothing if there are none.
    fn describe_later_deals(&self, suspension: Suspension) -> String {
        // The suspension may have ended since these hands were noted.
        let inside = self.later_deals.iter().filter(|time| suspension.contains(**time, CLOCK_GAP));
        let Some(last) = inside.clone().max() else { return String::new() };
        format!(
            " That was the first of {} such hands, and the last was dealt at {}.",
            inside.count() + 1,
            rfc3339(*last)
        )
    }

    fn warning_kind(&self) -> WarningKind {
        if self.check.is_withdrawal() { WarningKind::WithdrawalInSuspension } else { WarningKind::PlayInSuspension }
    }

    fn verdict(&self, kind: StaffKind, last_table_record: Option<Vec<u8>>) -> SuspensionVerdict {
        self.check.verdict(Some((kind.name().to_owned(), last_table_record)))
    }
}

/// The records that lie inside a suspension. They can be judged only after the whole replay.
#[derive(Default)]
pub struct Exclusions {
    suspended: Vec<PlayerRecord>,
}

impl Exclusions {
    pub fn merge(&mut self, other: Exclusions) {
        self.suspended.extend(other.suspended);
    }

    pub const fn is_empty(&self) -> bool {
        self.suspended.is_empty()
    }

    /// Keeps a table record for `check_exclusions` if it lies inside a suspension. `transfer` is the wallet transfer
    /// that the record caused.
    pub fn note_table_record(
        &mut self,
        staff: Option<&StaffHistory>,
        at: &FindingLocation,
        record: &TableRecord,
        stored_at: Micros,
        transfer: Option<&StoredTransfer>,
    ) {
        let Some(check) = SuspensionCheck::for_table_record(record) else { return };

        let verb = if matches!(record.event, TableEvent::SatOut { .. }) { "sat in" } else { "bought in" };
        let may_be_move =
            matches!(record.event, TableEvent::SeatTaken { .. }) && record.state.settings.tournament.is_some();
        let tournament_buy_in = transfer.filter(|_| may_be_move).map(|transfer| transfer.stored.record.seq);

        let at = FindingLocation { player: Some(check.wallet.clone()), ..at.clone() };
        self.defer_if_suspended(
            staff,
            PlayerRecord {
                at,
                verb,
                check,
                signed_at: record.origin.at,
                stored_at,
                tournament_buy_in,
                later_deals: Vec::new(),
            },
        );
    }

    /// Like `note_table_record`, for a wallet's record.
    pub fn note_payment(
        &mut self,
        staff: Option<&StaffHistory>,
        at: &FindingLocation,
        record: &WalletRecord,
        stored_at: Micros,
    ) {
        let Some(check) = SuspensionCheck::for_transfer(&record.transfer) else { return };
        let signed_at = record.origin.at;
        self.defer_if_suspended(
            staff,
            PlayerRecord {
                at: at.clone(),
                verb: if record.transfer.kind == TransferKind::Withdrawal { "withdrew chips" } else { "paid chips" },
                check,
                signed_at,
                stored_at,
                tournament_buy_in: None,
                later_deals: Vec::new(),
            },
        );
    }

    /// Like `note_table_record`, for the players of a hand. A tournament keeps dealing to a suspended player.
    pub fn note_deal(
        &mut self,
        staff: Option<&StaffHistory>,
        at: &FindingLocation,
        opening: &Opening,
        dealt_at: Micros,
    ) {
        let is_cash_game = opening.level.is_none();
        let Some(staff) = staff.filter(|_| is_cash_game) else { return };

        for player in opening.dealt_in.iter().map(|dealt| &dealt.player) {
            // The dealer removes a player just after the suspension, so one more deal can come first.
            let covers_deal = |suspension: &Suspension| suspension.contains(dealt_at, CLOCK_GAP);
            let Some(suspension) =
                staff.cases.suspensions(player.as_str(), StaffKind::is_suspension).into_iter().find(covers_deal)
            else {
                continue;
            };

            self.note_suspended_deal(at, player, &opening.currency, suspension, dealt_at);
        }
    }

    /// Notes a deal to a suspended player. A player's deals at one table during one suspension are reported together.
    fn note_suspended_deal(
        &mut self,
        at: &FindingLocation,
        player: &PlayerId,
        currency: &Currency,
        suspension: Suspension,
        dealt_at: Micros,
    ) {
        let is_first_deal = |earlier: &&mut PlayerRecord| {
            earlier.verb == DEALT_IN
                && earlier.at.table == at.table
                && earlier.check.player == *player
                && suspension.contains(earlier.signed_at, 0)
        };
        if let Some(first) = self.suspended.iter_mut().find(is_first_deal) {
            first.later_deals.push(dealt_at);
        } else {
            let check = SuspensionCheck::for_play(player, currency);
            self.suspended.push(PlayerRecord {
                at: FindingLocation { player: Some(check.wallet.clone()), ..at.clone() },
                verb: DEALT_IN,
                check,
                signed_at: dealt_at,
                stored_at: dealt_at,
                tournament_buy_in: None,
                later_deals: Vec::new(),
            });
        }
    }

    fn defer_if_suspended(&mut self, staff: Option<&StaffHistory>, entry: PlayerRecord) {
        if staff.is_some_and(|staff| entry.find_suspension(&staff.cases).is_some()) {
            self.suspended.push(entry);
        }
    }

    /// Reports the records that lie inside a suspension. Call this after all tables and wallets have been replayed.
    pub async fn check_exclusions(
        self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        staff: Option<&StaffHistory>,
        clock_steps: &[ClockStep],
    ) -> Result<(), StoreError> {
        let Some(staff) = staff.filter(|_| !self.suspended.is_empty()) else { return Ok(()) };

        // A player may have been reinstated, and may have played again, since the staff records were read.
        let mut cases = staff.cases.clone();
        for record in read_staff_records(inputs, findings, staff.last_number()).await? {
            // The next audit reports an invalid record.
            _ = cases.apply(&record);
        }

        for entry in self.suspended {
            let Some(suspension) = entry.find_suspension(&cases) else { continue };
            // A suspension allows a move between a tournament's tables. Also skip the record if corrupt data leaves
            // that question open.
            let is_move = is_tournament_move(inputs, &entry).await;
            if findings.report_if_corrupt(&entry.at, is_move)? != Some(false) {
                continue;
            }

            let what = format!(
                "{} {} at {}, during the suspension that staff record {} began at {}",
                entry.check.player,
                entry.verb,
                rfc3339(entry.signed_at),
                suspension.number,
                rfc3339(suspension.start)
            );

            // No time is conclusive for a deal, because the removal of a player can stall for any length of time.
            let is_conclusive =
                entry.verb != DEALT_IN && are_times_conclusive(inputs, staff, clock_steps, &entry, suspension);
            if is_conclusive || is_still_playing(inputs, &entry, suspension).await? {
                findings.add(Finding::Replay { at: entry.at, what });
            } else {
                let later = entry.describe_later_deals(suspension);
                let warning = format!("{}: {what}.{later} {INNOCENT_CAUSE}", entry.at);
                findings.warn_without_limit(entry.warning_kind(), warning);
            }
        }

        Ok(())
    }
}

/// Whether the record moved a player to another table of a tournament, which a suspension allows. Like the store,
/// this looks at the wallet's previous transfer that is not a payment into it.
async fn is_tournament_move(inputs: &Inputs<'_>, entry: &PlayerRecord) -> Result<bool, StoreError> {
    let Some(mut seq) = entry.tournament_buy_in else { return Ok(false) };
    let wallet = TransferScope::wallet(entry.check.wallet.clone());
    let newest_first = TransferQuery { oldest_first: false, ..TransferQuery::all(wallet) };
    while let Some(previous) = inputs.store.transfers(&newest_first, Some(seq), 1).await?.pop() {
        seq = previous.stored.record.seq;
        if matches!(previous.transfer.kind, TransferKind::Deposit | TransferKind::Received(_)) {
            continue;
        }
        let Some((table, seq)) = previous.transfer.kind.table() else { break };
        let record = inputs.store.table_records(table, Seq(seq.0.saturating_sub(1)), 1).await?.pop();
        let verdict = entry.verdict(StaffKind::Suspend, record.map(|row| row.record.bytes));
        return Ok(verdict == SuspensionVerdict::TournamentMove);
    }
    Ok(false)
}

/// Whether both of the record's times are so far inside the suspension that no stall or step of the clock explains
/// them.
fn are_times_conclusive(
    inputs: &Inputs<'_>,
    staff: &StaffHistory,
    clock_steps: &[ClockStep],
    entry: &PlayerRecord,
    suspension: Suspension,
) -> bool {
    let time = entry.signed_at;
    let is_near = |step: &&ClockStep| time.0.abs_diff(time.clamp(step.to, step.from).0) <= MAX_UNRECORDED_ERROR;
    let longest_step = clock_steps.iter().filter(is_near).map(|step| step.length()).max();
    let margin = MAX_UNRECORDED_ERROR.saturating_add(longest_step.unwrap_or_default());

    // If the suspension began just after a step, a record from before the step can seem that much further inside.
    // Other staff records are no evidence of a step, because the database's owner can append one with any time.
    let own_step = staff.steps.get(&suspension.number);
    let start = own_step.map(|step| step.from).filter(|from| from.is_in_range()).unwrap_or(suspension.start);
    let after_step = Suspension { start, ..suspension };

    !inputs.is_in_future(time)
        && [time, entry.stored_at]
            .iter()
            .all(|&time| suspension.contains(time, margin) && after_step.contains(time, MAX_UNRECORDED_ERROR))
}

/// Whether the player is still suspended, and still active at the record's cash table. No clock explains that. If
/// the record preceded the suspension, the dealer would have removed the player, or the removal would be pending.
async fn is_still_playing(
    inputs: &Inputs<'_>,
    entry: &PlayerRecord,
    suspension: Suspension,
) -> Result<bool, StoreError> {
    let player = &entry.check.player;
    let staff = inputs.store.parts().staff;
    let (Some(table), None) = (entry.at.table, suspension.end) else {
        return Ok(false);
    };

    let read_is_playing = async {
        // Dealers are running, so the order matters. They remove the player before they clear the pending work, and
        // the second read of the cases detects a reinstatement in between.
        let cases = staff.staff_records(StaffQuery::Cases(player.as_str()), 1).await?;
        let is_pending = !staff.pending_suspensions(Some(player)).await?.is_empty();
        let record = inputs.store.table(table).await?.and_then(|row| TableRecord::decode(&row.record.bytes).ok());
        let is_unchanged = staff.staff_records(StaffQuery::Cases(player.as_str()), 1).await? == cases;

        let is_suspended = cases.iter().any(|newest| newest.effective_kind.is_suspension());
        let is_active = record.is_some_and(|record| is_active_at_cash_table(&record.state, player));
        Ok(is_suspended && is_unchanged && !is_pending && is_active)
    };

    match read_is_playing.await {
        // Damage is reported elsewhere. The auditor's login may also lack the right to read the pending work.
        Err(StoreError::Corrupt(_) | StoreError::Unusable(_) | StoreError::UnstorableText(_)) => Ok(false),
        result => result,
    }
}

fn is_active_at_cash_table(state: &TableState, player: &PlayerId) -> bool {
    let mut seated = state.seats.iter().filter_map(|(_, occupant)| occupant.as_ref());
    state.settings.tournament.is_none()
        && !state.closed
        && seated.any(|occupant| occupant.player == *player && !occupant.leaving && !occupant.sitting_out)
}
