//! Checks a wallet: replays its transfers, and compares the result with the wallet's row.

use super::job::ReplayJob;
use crate::audit::checks::books::BooksEntry;
use crate::audit::checks::chips::compare_wallet;
use crate::audit::checks::log::leaves::{ComparedLeaves, LeafSequence};
use crate::audit::checks::log::series::LeafSeries;
use crate::audit::checks::pins::PinnedColumn;
use crate::audit::checks::transfers::{check_other_side, compare_with_table};
use crate::audit::context::{Inputs, PAGE, Rows};
use crate::audit::data::{Finding, FindingLocation, WalletBaseline};
use crate::engine::Chips;
use crate::evidence::{Leaf, Subject};
use crate::ledger::{Transfer, WalletKey};
use crate::record::{ChainedRecord, Micros, Seq, Stream, WalletRecord};
use crate::replay::{LatestTimestamp, PlayedWallet, check_payment_actor};
use crate::reports::count;
use crate::store::reports::Batch;
use crate::store::{StoreError, StoredTransfer, StoredWallet, TransferQuery, TransferScope};

/// Checks a wallet up to the point at which its row was read. If the row is unreadable, all transfers are still
/// replayed, but the result is not compared. `tables` tells which tables the audit has replayed.
pub async fn check_wallet(
    job: &mut ReplayJob<'_>,
    wallet_key: WalletKey,
    row: Option<&StoredWallet>,
    tables: &ComparedLeaves,
) -> Result<(), StoreError> {
    let at = FindingLocation::wallet(wallet_key.clone());
    let mut baseline =
        job.inputs.starting_baselines().and_then(|start| start.wallets.get(&wallet_key).copied()).unwrap_or_default();
    let tip = baseline.logged.link.tip();
    let balance = Chips::new(baseline.balance).unwrap_or_default();
    let wallet = PlayedWallet { key: wallet_key.clone(), balance, tip };

    match row {
        Some(row) if row.tip == tip && tip.seq > Seq(0) => compare_wallet(job.findings, &at, row, &wallet),
        _ => replay_wallet(job, at, wallet, &mut baseline, row, tables).await?,
    }

    job.unreported.wallets += 1;
    if job.inputs.earlier.is_some() {
        job.notes.wallets.insert(wallet_key, baseline);
    }
    Ok(())
}

/// Replays the wallet's transfers after `baseline`, and advances `baseline`.
async fn replay_wallet(
    job: &mut ReplayJob<'_>,
    at: FindingLocation,
    mut wallet: PlayedWallet,
    baseline: &mut WalletBaseline,
    row: Option<&StoredWallet>,
    tables: &ComparedLeaves,
) -> Result<(), StoreError> {
    let store = job.inputs.store;
    let key = wallet.key.clone();
    let baseline_seq = wallet.tip.seq.0;
    let query = TransferQuery::all(TransferScope::wallet(key.clone()));
    let seq_of = |stored: &StoredTransfer| stored.stored.record.seq.0;
    let mut transfers =
        Rows::new(baseline_seq, PAGE, seq_of, |after, limit| store.transfers(&query, Some(Seq(after)), limit))
            .with_all_rows(job.prefetched.transfers.take());
    let last_seq = row.map_or(u64::MAX, |row| row.tip.seq.0);
    // One timeline for the signed times, and one for `stored_at`.
    let mut timelines = [LatestTimestamp(baseline.time.map(Micros)); 2];
    let mut leaves = LeafSequence::new(job.inputs, LeafSeries::Wallet(key.clone()), baseline_seq)
        .with_all_leaves(job.prefetched.record_leaves.take());
    let mut stored_times = PinnedColumn::transfer_times(job.inputs, &key, baseline_seq);

    while let Some(next) = transfers.next_row(job.findings, &at, |next| seq_of(next) <= last_seq).await? {
        let findings_before = job.findings.count();
        let signed = replay_transfer(job, &at, &mut wallet, &mut timelines, &next);
        let ChainedRecord { seq, hash, .. } = next.stored.record;
        if !is_covered_by_table_check(job.inputs, tables, &next.transfer) {
            compare_with_table(job.inputs, job.findings, at.record(seq), &next).await?;
        }
        if let Some(record) = &signed {
            check_other_side(job.inputs, job.findings, at.record(seq), record).await?;
        }
        let position = leaves
            .compare_with_leaf(
                job.inputs,
                job.findings,
                &Leaf { subject: Subject::Wallet { key: key.clone(), seq }, hash },
            )
            .await?;

        let stored_at = next.stored.stored_at;
        stored_times.check_value(job.findings, seq.0, stored_at.0, leaves.is_logged(seq.0));
        let transfer = signed.as_ref().map(|record| &record.transfer);
        let add = transfer.map(|transfer| move |batch: &mut Batch, _| count::add_transfer(batch, stored_at, transfer));
        job.add_report_entry(position, findings_before, add);
        match transfer {
            Some(transfer) => {
                job.add_books_entry(&at.record(seq), BooksEntry::from_transfer(transfer, stored_at), position);
            }
            None => job.add_unreadable_entry(),
        }

        // The next audit may resume only after a transfer that is in the log.
        if leaves.is_logged(seq.0) {
            let [latest_signed, _] = timelines;
            let time = latest_signed.0.map(|time| time.0);
            *baseline = WalletBaseline { logged: leaves.logged, balance: wallet.balance.units(), time };
        }
    }
    leaves.finish(job.inputs, job.findings, &mut job.notes.leaves, None).await?;
    job.notes.pins.transfer_times.extend(stored_times.finish().map(|segments| (key.clone(), segments)));

    let Some(row) = row else { return Ok(()) };
    compare_wallet(job.findings, &at, row, &wallet);

    // Records that the wallet's row does not cover are valid only if they were stored after the row was read.
    let highest = transfers.highest_number(job.findings, &at).await?;
    if highest > last_seq {
        check_current_wallet_row_covers(job, at, &key, highest).await?;
    }
    Ok(())
}

/// Reads the wallet's row again, and checks that it now covers record `highest`.
async fn check_current_wallet_row_covers(
    job: &mut ReplayJob<'_>,
    at: FindingLocation,
    wallet: &WalletKey,
    highest: u64,
) -> Result<(), StoreError> {
    let reread = job.inputs.store.wallet(wallet).await;
    if let Some((_, new_row)) =
        job.findings.report_if_corrupt(&at, reread)?.filter(|(_, new_row)| new_row.tip.seq.0 < highest)
    {
        let what = format!("there is a record {highest}, but the last one should be {}", new_row.tip.seq.0);
        job.findings.add(Finding::Record { at, what });
    }
    Ok(())
}

/// Whether a table's replay has checked the transfer. If the table is missing, a full audit reports orphans instead.
fn is_covered_by_table_check(inputs: &Inputs<'_>, tables: &ComparedLeaves, transfer: &Transfer) -> bool {
    let Some((table, seq)) = transfer.kind.table() else { return false };
    let baseline = inputs.starting_baselines().and_then(|start| start.tables.get(&table));
    let baseline_seq = baseline.map_or(0, |baseline| baseline.record.number);
    seq.0 > baseline_seq && (inputs.starting_baselines().is_none() || tables.was_replayed(&LeafSeries::Table(table)))
}

/// Replays the wallet's next transfer, and calls the checks on its signed record. Returns that record, if it is valid.
fn replay_transfer(
    job: &mut ReplayJob<'_>,
    at: &FindingLocation,
    wallet: &mut PlayedWallet,
    timelines: &mut [LatestTimestamp; 2],
    next: &StoredTransfer,
) -> Option<WalletRecord> {
    job.count_record();
    let sealed = &next.stored.record;
    match wallet.take(sealed) {
        Ok(record) => {
            let at = at.record(sealed.seq);
            job.notes.times.compare_origin(job.inputs, job.findings, &at, &record.origin, &next.stored);
            let times = [record.origin.at, next.stored.stored_at];
            job.notes.times.check_order(job.findings, &at, timelines, times, LatestTimestamp::observe_timestamp);
            // A suspension does not forbid a seizure, which is compared with its staff record instead.
            if record.is_seizure() {
                job.notes.seizures.push((at.clone(), record.clone()));
            } else {
                job.notes.exclusions.note_payment(job.shared.staff, &at, &record, next.stored.stored_at);
            }

            // Take the reference and the other player from the record, because the row has no columns for them.
            let Transfer { reference, other_player, .. } = record.transfer.clone();
            let copy = Transfer { reference, other_player, ..next.transfer.clone() };
            job.findings.compare_stored_value(&at, "the transfer in its row", &copy, &record.transfer);

            // Check the actor only for payments. A transfer at a table has the same actor as its table record.
            if record.transfer.kind.table().is_none()
                && let Err(what) = check_payment_actor(&record.origin)
            {
                job.findings.add(Finding::Replay { at, what });
            }
            Some(record)
        }
        Err(wrong) => {
            job.findings.report_invalid_record(at, &Stream::Wallet(wallet.key.clone()), wallet.tip, sealed, wrong);
            // Continue the replay with the copy of the transfer in the row's columns, because the chips were moved
            // according to that copy.
            let balance = Chips::new(wallet.balance.units().saturating_add(next.transfer.gain()));
            (wallet.balance, wallet.tip) = (balance.unwrap_or_default(), sealed.tip());
            None
        }
    }
}
