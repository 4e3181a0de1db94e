//! Checks a wallet: replays its transfers, and compares the result with the wallet's row.

use super::baselines::WalletBaseline;
use super::conduct::check_transfer_request_matches;
use super::context::Audit;
use super::log::LeafSeries;
use super::rows::{PAGE, Rows};
use super::{Finding, FindingLocation};
use crate::engine::{Chips, PlayerId};
use crate::evidence::{Leaf, Subject};
use crate::ledger::{TableId, Transfer, currency_transfer};
use crate::record::{ChainedRecord, Micros, Seq, Stream, TableRecord};
use crate::replay::{LatestTimestamp, PlayedWallet, check_payment_actor};
use crate::store::{StoreError, StoredTransfer, StoredWallet, TransferQuery, TransferScope};

impl Audit<'_> {
    /// Checks a wallet up to the point at which its row was read. If the row is unreadable, all transfers are still
    /// replayed, but the result is not compared.
    pub(super) async fn check_wallet(
        &mut self,
        player: PlayerId,
        row: Option<&StoredWallet>,
    ) -> Result<(), StoreError> {
        let at = FindingLocation::wallet(player.clone());
        let mut baseline =
            self.starting_baselines().and_then(|start| start.wallets.get(&player).copied()).unwrap_or_default();
        let tip = baseline.logged.link.tip();
        let balance = Chips::new(baseline.balance).unwrap_or_default();
        let wallet = PlayedWallet { player: player.clone(), balance, tip };

        match row {
            Some(row) if row.tip == tip && tip.seq > Seq(0) => self.compare_wallet(&at, row, &wallet),
            _ => self.replay_wallet(at, wallet, &mut baseline, row).await?,
        }

        self.unreported.wallets += 1;
        self.with_next_baselines(|reached| reached.wallets.insert(player, baseline));
        Ok(())
    }

    fn compare_wallet(&mut self, at: &FindingLocation, row: &StoredWallet, wallet: &PlayedWallet) {
        if row.tip.seq == Seq(0) {
            self.add_finding(Finding::Record { at: at.clone(), what: "it has no records".to_owned() });
        }
        self.compare_tip(at, row.tip, wallet.tip);
        self.compare_balance(at, "the balance", row.balance, wallet.balance.units());
    }

    /// Replays the wallet's transfers after `baseline`, and advances `baseline`.
    async fn replay_wallet(
        &mut self,
        at: FindingLocation,
        mut wallet: PlayedWallet,
        baseline: &mut WalletBaseline,
        row: Option<&StoredWallet>,
    ) -> Result<(), StoreError> {
        let store = self.store;
        let player = wallet.player.clone();
        let baseline_seq = wallet.tip.seq.0;
        let query = TransferQuery::all(TransferScope::wallet(player.clone()));
        let seq_of = |stored: &StoredTransfer| stored.stored.record.seq.0;
        let mut transfers =
            Rows::new(baseline_seq, PAGE, seq_of, |after, limit| store.transfers(&query, Some(Seq(after)), limit));
        let last_seq = row.map_or(u64::MAX, |row| row.tip.seq.0);
        // One timeline for the signed times, and one for `stored_at`.
        let mut timelines = [LatestTimestamp(baseline.time.map(Micros)); 2];
        let mut leaves = self.leaf_sequence(LeafSeries::Wallet(player.clone()), baseline_seq);

        while let Some(next) = self.next_row(&at, &mut transfers, |next| seq_of(next) <= last_seq).await? {
            self.replay_transfer(&at, &mut wallet, &mut timelines, &next);
            let ChainedRecord { seq, hash, .. } = next.stored.record;
            self.compare_with_table(at.record(seq), &next).await?;
            self.compare_with_leaf(
                &mut leaves,
                &Leaf { subject: Subject::Wallet { player: player.clone(), seq }, hash },
            )
            .await?;

            // The next audit may resume only after a transfer that is in the log.
            if leaves.is_logged(seq.0) {
                let [latest_signed, _] = timelines;
                let time = latest_signed.0.map(|time| time.0);
                *baseline = WalletBaseline { logged: leaves.logged, balance: wallet.balance.units(), time };
            }
        }
        self.finish_sequence(leaves, None).await?;

        let Some(row) = row else { return Ok(()) };
        self.compare_wallet(&at, row, &wallet);

        // Records that the wallet's row does not cover are valid only if they were stored after the row was read.
        let highest = self.highest_row_number(&at, &mut transfers).await?;
        if highest > last_seq {
            self.check_current_wallet_row_covers(at, &player, highest).await?;
        }
        Ok(())
    }

    /// Reads the wallet's row again, and checks that it now covers record `highest`.
    async fn check_current_wallet_row_covers(
        &mut self,
        at: FindingLocation,
        player: &PlayerId,
        highest: u64,
    ) -> Result<(), StoreError> {
        let reread = self.store.wallet(player).await;
        if let Some((_, new_row)) =
            self.report_if_corrupt(&at, reread)?.filter(|(_, new_row)| new_row.tip.seq.0 < highest)
        {
            let what = format!("there is a record {highest}, but the last one should be {}", new_row.tip.seq.0);
            self.add_finding(Finding::Record { at, what });
        }
        Ok(())
    }

    /// Checks a transfer against the table record that caused it, unless the table's replay has already done so.
    /// Without this check, a forged buy-in and a forged cash-out could move chips between wallets while all totals
    /// still balance.
    async fn compare_with_table(&mut self, at: FindingLocation, stored: &StoredTransfer) -> Result<(), StoreError> {
        let Some((table, seq)) = stored.transfer.kind.table() else { return Ok(()) };
        if self.is_covered_by_table_check(table, seq) {
            return Ok(());
        }

        let previous_seq = Seq(seq.0.saturating_sub(1));
        let query = TransferQuery::all(TransferScope::Table(table));
        let rows = self.store.table_records(table, previous_seq, 1).await;
        let row = self.report_if_corrupt(&at, rows)?.unwrap_or_default().pop().filter(|row| row.record.seq == seq);
        let record = row.and_then(|row| TableRecord::decode(&row.record.bytes).ok());
        let is_expected = record.is_some_and(|record| {
            let expected = currency_transfer(&record.state.settings.currency, table, seq, &record.event);
            expected.as_ref() == Some(&stored.transfer) && check_transfer_request_matches(&record, Some(stored)).is_ok()
        });

        // Exactly one transfer may claim the record. Reading two is enough to find a duplicate.
        let claims = self.store.transfers(&query, Some(previous_seq), 2).await;
        let claims = self.report_if_corrupt(&at, claims)?.unwrap_or_default();
        let claim_count = claims.iter().filter(|row| row.transfer.kind.table() == Some((table, seq))).count();
        if !is_expected || claim_count != 1 {
            let what = format!("it is not the transfer of record {} of table {table}", seq.0);
            self.add_finding(Finding::Record { at, what });
        }
        Ok(())
    }

    /// Whether the table's replay covers the transfer of record `seq`. If the table is missing, a full audit reports
    /// its transfers as orphans.
    fn is_covered_by_table_check(&self, table: TableId, seq: Seq) -> bool {
        let baseline = self.starting_baselines().and_then(|start| start.tables.get(&table));
        let baseline_seq = baseline.map_or(0, |baseline| baseline.record.number);
        seq.0 > baseline_seq && (self.starting_baselines().is_none() || self.was_replayed(&LeafSeries::Table(table)))
    }

    /// Replays the wallet's next transfer, and compares it with the copy in its row's columns.
    fn replay_transfer(
        &mut self,
        at: &FindingLocation,
        wallet: &mut PlayedWallet,
        timelines: &mut [LatestTimestamp; 2],
        next: &StoredTransfer,
    ) {
        self.count_record();
        let sealed = &next.stored.record;
        match wallet.take(sealed) {
            Ok(record) => {
                let at = at.record(sealed.seq);
                self.compare_origin(&at, &record.origin, &next.stored);
                let times = [record.origin.at, next.stored.stored_at];
                self.check_order(&at, timelines, times, LatestTimestamp::observe_timestamp);
                self.note_withdrawal(&at, &record, next.stored.stored_at);

                // Take the reference from the record, because the row has no column for it.
                let copy = Transfer { reference: record.transfer.reference.clone(), ..next.transfer.clone() };
                self.compare_stored_value(&at, "the transfer in its row", &copy, &record.transfer);

                // Check the actor only for deposits and withdrawals. A transfer at a table has the same actor as its
                // table record.
                if record.transfer.kind.table().is_none()
                    && let Err(what) = check_payment_actor(&record.origin)
                {
                    self.add_finding(Finding::Replay { at, what });
                }
            }
            Err(wrong) => {
                self.report_invalid_record(at, &Stream::Wallet(wallet.player.clone()), wallet.tip, sealed, wrong);
                // Continue the replay with the copy of the transfer in the row's columns, because the chips were moved
                // according to that copy.
                let balance = Chips::new(wallet.balance.units().saturating_add(next.transfer.gain()));
                (wallet.balance, wallet.tip) = (balance.unwrap_or_default(), sealed.tip());
            }
        }
    }
}
