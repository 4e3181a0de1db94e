//! The keys of wallets.

use std::fmt;
use std::sync::Arc;

use crate::engine::{Currency, PlayerId};

/// Identifies a player's wallet in one currency. Its text is the player's ID, a space and the name of the currency, or
/// just the ID in the default currency. IDs contain no spaces, so the keys of two players never collide.
///
/// The text is stored, hashed and signed, and keys are ordered by it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WalletKey(Arc<str>);

impl WalletKey {
    /// Returns the key of a player's wallet in `currency`.
    pub fn new(owner: &PlayerId, currency: &Currency) -> WalletKey {
        if currency.is_default() {
            WalletKey::in_default_currency(owner)
        } else {
            WalletKey(format!("{owner} {currency}").into())
        }
    }

    /// Returns the key of a player's wallet in the default currency, which sorts directly before their other keys.
    pub fn in_default_currency(owner: &PlayerId) -> WalletKey {
        WalletKey(owner.as_str().into())
    }

    /// Parses the text of a key, or returns `None` if it is invalid.
    pub fn parse(text: &str) -> Option<WalletKey> {
        let is_valid = match text.split_once(' ') {
            Some((owner, currency)) => PlayerId::new(owner).is_some() && !Currency::new(currency)?.is_default(),
            None => PlayerId::new(text).is_some(),
        };
        is_valid.then(|| WalletKey(text.into()))
    }

    /// Returns the text of the key.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the ID of the player whose wallet this is.
    #[expect(clippy::missing_panics_doc, reason = "every constructor checks the ID")]
    pub fn owner(&self) -> PlayerId {
        PlayerId::new(self.0.split_once(' ').map_or(&self.0, |(owner, _)| owner)).expect("a key begins with an ID")
    }

    /// Returns the currency of the wallet.
    pub fn currency(&self) -> Currency {
        self.0.split_once(' ').and_then(|(_, currency)| Currency::new(currency)).unwrap_or_default()
    }
}

impl fmt::Display for WalletKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for WalletKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
