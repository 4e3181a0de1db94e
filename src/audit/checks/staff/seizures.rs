//! Checks that the withdrawals and the staff records of seizures match one to one.
//!
//! The database's owner can append any staff record, so only the request hash in the signed wallet record makes a
//! withdrawal a seizure. A dealer commits both records together, so either one alone is a finding, whatever its time.

use super::records::{StaffHistory, read_staff_records};
use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::PlayerId;
use crate::ledger::WalletKey;
use crate::record::{PLATFORM, WalletRecord, seizure_staff_hash};
use crate::store::staff::{StaffKind, StaffRecord, StaffRequest, is_unnamed_case};
use crate::store::{RequestKey, StoreError};

/// The withdrawals of the seizures that an audit has replayed.
pub type Withdrawals = Vec<(FindingLocation, WalletRecord)>;

/// Reports the seizures that lack one of their two records. Call this after all wallets have been replayed.
pub async fn check_seizures(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    staff: Option<&StaffHistory>,
    mut unmatched: Withdrawals,
) -> Result<(), StoreError> {
    let Some(staff) = staff else { return Ok(()) };
    // The report must not depend on the order in which the database lists wallets.
    unmatched.sort_by_key(|(at, _)| (at.player.clone(), at.seq));

    // These records were read before the wallets, so their withdrawals cannot be too new for this audit.
    for StaffRecord { number, request, .. } in &staff.seizures {
        let is_matched =
            has_audited_withdrawal(inputs, findings, request).await? || remove_match(&mut unmatched, request);
        if !is_matched {
            let player = &request.subject;
            let what = format!("staff record {number} seizes chips of {player:?}, but no withdrawal matches it");
            findings.add(Finding::Replay { at: FindingLocation::default(), what });
        }
    }

    if !unmatched.is_empty() {
        remove_new_seizures(inputs, findings, staff, &mut unmatched).await?;
    }
    for (at, _) in unmatched {
        let what = "it is a seizure, but no staff record in an open case matches it".to_owned();
        findings.add(Finding::Replay { at, what });
    }
    Ok(())
}

/// Whether the withdrawal of `request` precedes a wallet's resume point, so that this audit has not replayed it.
async fn has_audited_withdrawal(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    request: &StaffRequest,
) -> Result<bool, StoreError> {
    let (Some(start), Some(player)) = (inputs.starting_baselines(), PlayerId::new(&request.subject)) else {
        return Ok(false);
    };
    let key = RequestKey { actor: PLATFORM.to_owned(), id: request.id.clone() };

    // A staff record names no currency. The keys of a player's wallets sort directly after the player's ID.
    let wallets: Vec<_> = start
        .wallets
        .range(WalletKey::in_default_currency(&player)..)
        .take_while(|(key, _)| key.owner() == player)
        .collect();
    for (wallet, baseline) in wallets {
        let found = inputs.store.wallet_request(wallet, &key).await;
        if let Some(Some(row)) = findings.report_if_corrupt(&FindingLocation::wallet(wallet.clone()), found)?
            && row.seq.0 <= baseline.logged.link.number
            && WalletRecord::decode(&row.bytes).is_ok_and(|withdrawal| is_match(&withdrawal, request))
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Removes the withdrawals of the seizures that dealers have committed since the staff records were read.
async fn remove_new_seizures(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    staff: &StaffHistory,
    unmatched: &mut Withdrawals,
) -> Result<(), StoreError> {
    let mut cases = staff.cases.clone();
    for record in read_staff_records(inputs, findings, staff.last_number()).await? {
        let is_valid = cases.apply(&record).is_ok();
        if is_valid && record.request.kind == StaffKind::Seize {
            remove_match(unmatched, &record.request);
        }
    }
    Ok(())
}

/// Removes the first withdrawal that matches `request`. Returns whether there was one.
fn remove_match(withdrawals: &mut Withdrawals, request: &StaffRequest) -> bool {
    let Some(index) = withdrawals.iter().position(|(_, withdrawal)| is_match(withdrawal, request)) else {
        return false;
    };
    withdrawals.remove(index);
    true
}

fn is_match(withdrawal: &WalletRecord, request: &StaffRequest) -> bool {
    let WalletRecord { origin, transfer, .. } = withdrawal;
    let is_hashed_with = |case_id: &str| request.hash == seizure_staff_hash(transfer, case_id, &request.reason);
    // The hash has the case as the caller sent it, and a seizure without an ID is stored in an unnamed case.
    let is_hash_right = is_hashed_with(&request.case_id) || is_unnamed_case(&request.case_id) && is_hashed_with("");

    origin.request_id == request.id
        && origin.caller == request.caller
        && transfer.player.as_str() == request.subject
        && withdrawal.is_seizure()
        && is_hash_right
}
