//! The keys of wallets.

use std::fmt;
use std::sync::Arc;

use super::PRIZE_POOL;
use crate::engine::{Currency, PlayerId};

/// The prize pool's ID in a key. A space would begin the currency, so the character U+007F replaces it. No player's ID
/// has that character either. `books.sql` and `deploy/views.sql` repeat this text.
pub(crate) const POOL_IN_KEY: &str = "prize\x7fpool";

/// Identifies a player's wallet in one currency. Its text is the player's ID, a space and the name of the currency, or
/// just the ID in the default currency. Players' IDs contain no spaces, so two keys never collide.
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
            WalletKey(format!("{} {currency}", encode_owner(owner)).into())
        }
    }

    /// Returns the key of a player's wallet in the default currency, which sorts directly before their other keys.
    pub fn in_default_currency(owner: &PlayerId) -> WalletKey {
        WalletKey(encode_owner(owner).into())
    }

    /// Parses the text of a key, or returns `None` if it is invalid.
    pub fn parse(text: &str) -> Option<WalletKey> {
        let is_valid = match text.split_once(' ') {
            Some((owner, currency)) => decode_owner(owner).is_some() && !Currency::new(currency)?.is_default(),
            None => decode_owner(text).is_some(),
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
        decode_owner(self.0.split_once(' ').map_or(&self.0, |(owner, _)| owner)).expect("a key begins with an ID")
    }

    /// Returns the currency of the wallet.
    pub fn currency(&self) -> Currency {
        self.0.split_once(' ').and_then(|(_, currency)| Currency::new(currency)).unwrap_or_default()
    }
}

fn encode_owner(owner: &PlayerId) -> &str {
    if owner.as_str() == PRIZE_POOL { POOL_IN_KEY } else { owner.as_str() }
}

fn decode_owner(text: &str) -> Option<PlayerId> {
    if text == POOL_IN_KEY { PlayerId::new_owner(PRIZE_POOL) } else { PlayerId::new(text) }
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
