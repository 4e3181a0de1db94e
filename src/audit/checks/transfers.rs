//! Checks that each transfer matches its other side: a table's record, or the second wallet of an internal payment.

use super::chips::compare_currency;
use crate::audit::context::{CLOCK_GAP, Findings, Inputs, format_list};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::Currency;
use crate::ledger::{TableId, Transfer, transfer_of};
use crate::record::{Origin, Seq, TableRecord, WalletRecord};
use crate::store::{RequestKey, StoreError, StoredTransfer, TransferQuery, TransferScope};

/// Checks that a table record and the wallet record of its transfer come from the same request.
pub fn check_transfer_request_matches(record: &TableRecord, transfer: Option<&StoredTransfer>) -> Result<(), String> {
    let Some(transfer) = transfer else { return Ok(()) };
    // Skip an unreadable record, because the wallet replay reports it.
    let Ok(WalletRecord { origin, transfer, .. }) = WalletRecord::decode(&transfer.stored.record.bytes) else {
        return Ok(());
    };
    if transfer.reference.is_some() {
        return Err("its transfer has a reference, but only a deposit or a withdrawal can".to_owned());
    }
    let is_same = origin.at.0.abs_diff(record.origin.at.0) <= CLOCK_GAP
        && Origin { at: record.origin.at, ..origin } == record.origin;
    if is_same { Ok(()) } else { Err("the record of its transfer names another request or time".to_owned()) }
}

/// Checks a record's currency, and compares `found` with the transfer that the record must cause. Returns the latter.
pub fn check_currency_and_transfer(
    findings: &mut Findings,
    at: &FindingLocation,
    table: TableId,
    currency: &Currency,
    seq: Seq,
    record: &TableRecord,
    found: &[Transfer],
) -> Option<Transfer> {
    compare_currency(findings, at, "its currency", record.state.settings.currency.as_str(), currency);

    // Comparing the transfers as text also compares their currencies. A stored transfer gets its currency
    // from its wallet's key.
    let expected = transfer_of(currency, table, seq, &record.event);
    findings.compare_stored_value(at, "its transfer", &format_list(found), &format_list(&expected));
    expected
}

/// Checks a transfer against the table record that caused it. Without this check, a forged buy-in and a forged
/// cash-out could move chips between wallets while all totals still balance.
pub async fn compare_with_table(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    at: FindingLocation,
    stored: &StoredTransfer,
) -> Result<(), StoreError> {
    let Some((table, seq)) = stored.transfer.kind.table() else { return Ok(()) };

    let previous_seq = Seq(seq.0.saturating_sub(1));
    let query = TransferQuery::all(TransferScope::Table(table));
    let rows = inputs.store.table_records(table, previous_seq, 1).await;
    let row = findings.report_if_corrupt(&at, rows)?.unwrap_or_default().pop().filter(|row| row.record.seq == seq);
    let record = row.and_then(|row| TableRecord::decode(&row.record.bytes).ok());
    let is_expected = record.is_some_and(|record| {
        let expected = transfer_of(&record.state.settings.currency, table, seq, &record.event);
        expected.as_ref() == Some(&stored.transfer) && check_transfer_request_matches(&record, Some(stored)).is_ok()
    });

    // Exactly one transfer may claim the record. Reading two is enough to find a duplicate.
    let claims = inputs.store.transfers(&query, Some(previous_seq), 2).await;
    let claims = findings.report_if_corrupt(&at, claims)?.unwrap_or_default();
    let claim_count = claims.iter().filter(|row| row.transfer.kind.table() == Some((table, seq))).count();
    if !is_expected || claim_count != 1 {
        let what = format!("it is not the transfer of record {} of table {table}", seq.0);
        findings.add(Finding::Record { at, what });
    }
    Ok(())
}

// Checks that each internal payment is in both wallets.
//
// A dealer commits both sides together, so one alone is a finding, whatever its time. Without this check, a forged
// side in each of two wallets could move chips between them while all totals still balance.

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
