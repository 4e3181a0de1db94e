//! Replays a wallet from its records.

use super::{InvalidRecord, check_chain};
use crate::engine::Chips;
use crate::ledger::{Transfer, WalletKey};
use crate::record::{ChainedRecord, Stream, Tip, WalletRecord};

/// A wallet that was rebuilt from its records.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlayedWallet {
    /// The wallet's key.
    pub key: WalletKey,
    /// The wallet's balance.
    pub balance: Chips,
    /// The number and hash of the wallet's last record.
    pub tip: Tip,
}

impl PlayedWallet {
    /// Creates a wallet that has no records yet.
    pub fn empty(wallet: WalletKey) -> PlayedWallet {
        PlayedWallet { key: wallet, balance: Chips::ZERO, tip: Tip::default() }
    }

    /// Applies the next record, and returns it decoded.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record does not follow from the earlier ones. The wallet must then be discarded.
    pub fn take(&mut self, sealed: &ChainedRecord) -> Result<WalletRecord, InvalidRecord> {
        let wrong = |what: &dyn std::fmt::Display| InvalidRecord::new(sealed.seq, what);
        check_chain(sealed, &Stream::Wallet(self.key.clone()), self.tip)?;
        let record = WalletRecord::decode(&sealed.bytes).map_err(|why| InvalidRecord::unread(sealed.seq, &why))?;

        let Transfer { player, currency, .. } = &record.transfer;
        if *player != self.key.owner() {
            return Err(wrong(&format!("it is a transfer of {player}")));
        }
        if *currency != self.key.currency() {
            return Err(wrong(&format!("it is a transfer in another currency, {:?}", currency.as_str())));
        }

        let expected = record.transfer.balance_after(self.balance);
        let expected = expected.ok_or_else(|| wrong(&format!("the wallet held only {}", self.balance)))?;
        if record.balance != expected {
            return Err(wrong(&format!("balance is {}, replay gives {expected}", record.balance)));
        }

        self.balance = expected;
        self.tip = sealed.tip();
        Ok(record)
    }
}
