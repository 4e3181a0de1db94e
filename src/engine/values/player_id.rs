//! Player IDs, and the wallet keys that are derived from them.

use std::fmt;
use std::sync::Arc;

use super::currency::Currency;

/// The platform's ID for a player: 1 to 64 printable ASCII characters without spaces. The restriction keeps different
/// IDs from looking alike, and makes IDs safe to use in headers, URLs and log lines.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PlayerId(Arc<str>);

impl PlayerId {
    /// The maximum length of an ID, in bytes.
    pub const MAX_BYTES: usize = 64;

    /// Parses a player ID, or returns `None` if it is invalid.
    pub fn new(text: &str) -> Option<PlayerId> {
        let fits = (1..=Self::MAX_BYTES).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
        fits.then(|| PlayerId(text.into()))
    }

    /// Returns the ID as a string.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// A wallet key is the player's ID, a space and the name of the currency. In the default currency, it is just the ID.
/// IDs contain no spaces, so the keys of two players never collide. Keys use the `PlayerId` type because the wallet
/// functions of the public API already accept that type.
#[doc(hidden)]
impl PlayerId {
    /// Returns the key of this player's wallet in `currency`.
    #[must_use]
    pub fn wallet_key(&self, currency: &Currency) -> PlayerId {
        let owner = self.owner();
        if currency.is_default() { owner } else { PlayerId(format!("{owner} {currency}").into()) }
    }

    /// Parses a wallet key, or returns `None` if it is invalid.
    pub fn from_wallet_key(text: &str) -> Option<PlayerId> {
        let Some((owner, currency)) = text.split_once(' ') else { return PlayerId::new(text) };
        Some(PlayerId::new(owner)?.wallet_key(&Currency::new(currency).filter(|parsed| !parsed.is_default())?))
    }

    /// Returns the ID of the player whose wallet this key identifies.
    #[must_use]
    pub fn owner(&self) -> PlayerId {
        self.0.split_once(' ').map_or_else(|| self.clone(), |(owner, _)| PlayerId(owner.into()))
    }

    /// Returns the currency of the wallet that this key identifies.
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
