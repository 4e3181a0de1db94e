//! A wallet, replayed from its records.

use super::{Wrong, check_chain};
use crate::engine::{Chips, PlayerId};
use crate::ledger::Transfer;
use crate::record::{Sealed, Stream, Tip, WalletRecord};

/// A wallet as its records leave it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlayedWallet {
    /// The key of the wallet. In the default currency, that is the id of its player.
    pub player: PlayerId,
    /// What it holds.
    pub balance: Chips,
    /// Its last record.
    pub tip: Tip,
}

impl PlayedWallet {
    /// A wallet before its first record.
    pub fn empty(player: PlayerId) -> PlayedWallet {
        PlayedWallet { player, balance: Chips::ZERO, tip: Tip::default() }
    }

    /// Adds the next record.
    ///
    /// # Errors
    /// [`Wrong`] if it does not follow from the records before. Then the wallet must be dropped.
    pub fn take(&mut self, sealed: &Sealed) -> Result<WalletRecord, Wrong> {
        let wrong = |what: &dyn std::fmt::Display| Wrong::new(sealed.seq, what);
        check_chain(sealed, &Stream::Wallet(self.player.clone()), self.tip)?;
        let record = WalletRecord::decode(&sealed.bytes).map_err(|why| wrong(&why))?;
        let Transfer { player, currency, .. } = &record.transfer;
        if *player != self.player.owner() {
            return Err(wrong(&format!("it is a transfer of {player}")));
        }
        if *currency != self.player.currency() {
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
