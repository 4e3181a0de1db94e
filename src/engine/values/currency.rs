//! Currencies, which keep different kinds of chips apart.

use std::fmt;
use std::sync::Arc;

/// A kind of chips that never mixes with other kinds, such as real money, play money or the chips of one tournament.
///
/// The default currency has no name, and is used when a caller does not specify one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Currency(Option<Arc<str>>);

impl Currency {
    /// The maximum length of a name, in bytes.
    pub const MAX_BYTES: usize = 40;
    /// A description of valid names, for use in error messages.
    pub const EXPECTED: &str = "1 to 40 characters from a-z, 0-9, \"-\" and \"_\", or nothing for the default currency";
    /// The label of the default currency. It is not a valid name, so it cannot clash with another currency.
    pub(crate) const DEFAULT_LABEL: &str = "(default)";
    /// The currency of the trial hand in `docs/operate/production.md`, which stays in every room.
    pub(crate) const TRIAL: &str = "trial";

    /// Returns a currency's name, or the label of the default currency.
    pub(crate) const fn label(name: &str) -> &str {
        if name.is_empty() { Self::DEFAULT_LABEL } else { name }
    }

    /// Parses a currency name, or returns `None` if it is invalid. An empty string means the default currency.
    pub fn new(text: &str) -> Option<Currency> {
        let is_allowed = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_');
        let fits = text.len() <= Self::MAX_BYTES && text.bytes().all(is_allowed);
        fits.then(|| Currency((!text.is_empty()).then(|| text.into())))
    }

    /// Whether this is the default currency.
    pub const fn is_default(&self) -> bool {
        self.0.is_none()
    }

    /// Returns the currency's name, which is empty for the default currency.
    pub fn as_str(&self) -> &str {
        self.0.as_deref().unwrap_or_default()
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Selects the currencies that a list includes. By default, only the default currency is selected.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Currencies {
    /// Matches only the given currency.
    One(Currency),
    /// Matches every currency.
    All,
}

impl Currencies {
    /// Returns the selected currency, or `None` if the filter matches every currency.
    pub const fn single_currency(&self) -> Option<&Currency> {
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
