//! The id of a player.

use std::fmt;
use std::sync::Arc;

use super::currency::Currency;

/// The platform's id for a player: 1 to 64 printable ASCII characters without spaces. So no two ids look alike, and
/// they fit into headers, URLs and logs.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PlayerId(Arc<str>);

impl PlayerId {
    /// The longest allowed, in bytes.
    pub const MAX_BYTES: usize = 64;

    /// `None` if the text is not a valid id.
    pub fn new(text: &str) -> Option<PlayerId> {
        let fits = (1..=Self::MAX_BYTES).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
        fits.then(|| PlayerId(text.into()))
    }

    /// As given.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// The key of a wallet is the player's id. Unless the wallet is in the default currency, a space and the currency
/// follow. No id has a space, so no key can be mistaken for another player's. Keys have this type because the released
/// signatures of wallets have it.
#[doc(hidden)]
impl PlayerId {
    /// The key of this player's wallet in a currency.
    #[must_use]
    pub fn wallet_key(&self, currency: &Currency) -> PlayerId {
        let owner = self.owner();
        if currency.is_default() { owner } else { PlayerId(format!("{owner} {currency}").into()) }
    }

    /// Reads a key. `None` if no wallet has it.
    pub fn from_wallet_key(text: &str) -> Option<PlayerId> {
        let Some((owner, currency)) = text.split_once(' ') else { return PlayerId::new(text) };
        Some(PlayerId::new(owner)?.wallet_key(&Currency::new(currency).filter(|it| !it.is_default())?))
    }

    /// Whose wallet has this key.
    #[must_use]
    pub fn owner(&self) -> PlayerId {
        self.0.split_once(' ').map_or_else(|| self.clone(), |(owner, _)| PlayerId(owner.into()))
    }

    /// The currency of the wallet with this key.
    pub fn currency(&self) -> Currency {
        self.0.split_once(' ').and_then(|(_, currency)| Currency::new(currency)).unwrap_or_default()
    }
}

impl fmt::Display for PlayerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for PlayerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
