//! The currency of chips.

use std::fmt;
use std::sync::Arc;

/// A kind of chips that never mixes with another: real money, play money, or the chips of one tournament.
///
/// The default currency has no name. Callers who name none get it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Currency(Option<Arc<str>>);

impl Currency {
    /// The longest name, in bytes.
    pub const MAX_BYTES: usize = 40;
    /// What a name looks like, for errors.
    pub const EXPECTED: &str = "1 to 40 characters from a-z, 0-9, \"-\" and \"_\", or nothing for the default currency";

    /// The empty text is the default currency. `None` if the text is not a valid name.
    pub fn new(text: &str) -> Option<Currency> {
        let is_allowed = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_');
        let fits = text.len() <= Self::MAX_BYTES && text.bytes().all(is_allowed);
        fits.then(|| Currency((!text.is_empty()).then(|| text.into())))
    }

    /// Whether it is the default currency.
    pub const fn is_default(&self) -> bool {
        self.0.is_none()
    }

    /// Its name. Empty for the default currency.
    pub fn as_str(&self) -> &str {
        self.0.as_deref().unwrap_or_default()
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// The currencies that a list covers. By default, that is the default currency alone.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Currencies {
    /// Only this one.
    One(Currency),
    /// All of them.
    All,
}

impl Currencies {
    /// The only currency. `None` for all.
    pub const fn only(&self) -> Option<&Currency> {
        match self {
            Currencies::One(currency) => Some(currency),
            Currencies::All => None,
        }
    }
}

impl Default for Currencies {
    fn default() -> Currencies {
        Currencies::One(Currency::default())
    }
}
