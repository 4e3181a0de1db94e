//! Checks that each internal payment is in both wallets.
//!
//! A dealer commits both sides together, so one alone is a finding, whatever its time. Without this check, a forged
//! side in each of two wallets could move chips between them while all totals still balance.

use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{Finding, FindingLocation};
use crate::record::WalletRecord;
use crate::store::{RequestKey, StoreError};

/// Compares a side of an internal payment with the other one. The replay of the other wallet vouches for that
/// record and its row. Does nothing for any other transfer.
pub async fn check_other_side(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    at: FindingLocation,
    WalletRecord { origin, transfer, .. }: &WalletRecord,
) -> Result<(), StoreError> {
    let Some((expected, purpose)) = transfer.other_side().zip(transfer.kind.purpose()) else { return Ok(()) };

    let key = RequestKey { actor: origin.actor.clone(), id: origin.request_id.clone() };
    let found = inputs.store.wallet_request(&expected.wallet(), &key).await;
    let found = findings.report_if_corrupt(&at, found)?.flatten();
    let found = found.and_then(|row| WalletRecord::decode(&row.bytes).ok());

    if !found.is_some_and(|other| other.transfer == expected && other.origin == *origin) {
        let payer = purpose.parties().0.describe();
        let what = format!("it is a payment from {payer}, but no record of {} matches it", expected.player);
        findings.add(Finding::Record { at, what });
    }
    Ok(())
}
