//! The check of a wallet: its transfers, and the row that says where it stands.

use super::log::{Series, Trail};
use super::rows::{PAGE, Rows};
use super::walk::Audit;
use super::{Finding, Place};
use crate::engine::{Chips, PlayerId};
use crate::evidence::{Leaf, Subject};
use crate::ledger::Transfer;
use crate::record::{Sealed, Seq, Stream};
use crate::replay::{PlayedWallet, Timeline, check_payment_actor};
use crate::store::{StoreError, StoredTransfer, StoredWallet, TransferQuery, TransfersOf};

impl Audit<'_> {
    /// Checks the wallet with this key up to the moment at which its row was read. If the row cannot be read,
    /// everything is replayed, and compared with nothing.
    pub(super) async fn wallet(&mut self, player: PlayerId, row: Option<&StoredWallet>) -> Result<(), StoreError> {
        let (store, at) = (self.store, Place::wallet(player.clone()));
        let all = TransferQuery::all(TransfersOf::wallet(player.clone()));
        let seq = |stored: &StoredTransfer| stored.stored.record.seq.0;
        let mut transfers = Rows::new(PAGE, seq, |after, limit| store.transfers(&all, Some(Seq(after)), limit));
        let last = row.map_or(u64::MAX, |row| row.tip.seq.0);
        let (mut wallet, mut timeline) = (PlayedWallet::empty(player.clone()), Timeline::default());
        let mut trail = Trail::new(Series::Wallet(player.clone()));
        while let Some(next) = self.next(&at, &mut transfers, |next| seq(next) <= last).await? {
            self.take_transfer(&at, &mut wallet, &mut timeline, &next);
            let Sealed { seq, hash, .. } = next.stored.record;
            self.follow(&mut trail, &Leaf { subject: Subject::Wallet { player: player.clone(), seq }, hash }).await?;
        }
        self.end_trail(trail, None).await?;
        self.untold.wallets += 1;
        let Some(row) = row else { return Ok(()) };
        if row.tip.seq == Seq(0) {
            self.find(Finding::Record { at: at.clone(), what: "it has no records".to_owned() });
        }
        self.compare_tip(&at, row.tip, wallet.tip);
        self.compare_balance(&at, "the balance", row.balance, wallet.balance.units());
        // What comes after the row must have been stored since the row was read.
        let highest = self.highest(&at, &mut transfers).await?;
        if highest > last {
            let now = store.wallet(&player).await;
            if let Some((_, now)) = self.readable(&at, now)?.filter(|(_, now)| now.tip.seq.0 < highest) {
                let what = format!("there is a record {highest}, but the last one should be {}", now.tip.seq.0);
                self.find(Finding::Record { at, what });
            }
        }
        Ok(())
    }

    /// Replays the next transfer, and compares it with the copy beside it.
    fn take_transfer(&mut self, at: &Place, wallet: &mut PlayedWallet, timeline: &mut Timeline, next: &StoredTransfer) {
        self.count_record();
        let sealed = &next.stored.record;
        match wallet.take(sealed) {
            Ok(record) => {
                let at = at.record(sealed.seq);
                self.compare_origin(&at, &record.origin, &next.stored);
                self.warn_of_order(&at, timeline.step(record.origin.at));
                // The row has no column for the reference.
                let copy = Transfer { reference: record.transfer.reference.clone(), ..next.transfer.clone() };
                self.compare(&at, "the transfer in its row", &copy, &record.transfer);
                // A transfer at a table has the actor of the table's record.
                if record.transfer.kind.table().is_none()
                    && let Err(what) = check_payment_actor(&record.origin)
                {
                    self.find(Finding::Replay { at, what });
                }
            }
            Err(wrong) => {
                self.wrong(at, &Stream::Wallet(wallet.player.clone()), wallet.tip, sealed, wrong);
                // The copy has moved the chips, so the replay can go on with it.
                let balance = Chips::new(wallet.balance.units().saturating_add(next.transfer.gain()));
                (wallet.balance, wallet.tip) = (balance.unwrap_or_default(), sealed.tip());
            }
        }
    }
}
