//! The identifiers of tables, hands, records and wallets.

use std::fmt;
use std::sync::Arc;

use crate::engine::{Currency, Micros, PlayerId};

/// The player ID of the house, whose wallet receives the rake.
pub const HOUSE: &str = "house";

/// The player ID of the prize pool, whose wallet holds the entries of tournaments until they are paid out.
pub const PRIZE_POOL: &str = PlayerId::PRIZE_POOL;

/// The ID of a table: a UUID chosen by the caller.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TableId(pub [u8; 16]);

/// The ID of a hand: a version 7 UUID generated when the hand begins, so that hands sort by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct HandId(pub [u8; 16]);

impl HandId {
    /// Returns the lowest possible ID of a hand that begins in the same millisecond as `at`.
    pub fn first_at(at: Micros) -> HandId {
        let millis = u64::try_from(at.0 / 1000).unwrap_or(0).to_be_bytes();
        let mut id = [0; 16];
        id[..6].copy_from_slice(&millis[2..]);
        HandId(id)
    }

    /// Whether the hand began more than a day ago. If so, the monthly database partition that holds it may be on a slow
    /// disk, or locked for maintenance.
    pub(crate) fn is_over_a_day_old(self, now: Micros) -> bool {
        now.0.saturating_sub(self.began_at().0) > 24 * 60 * 60 * 1_000_000
    }

    /// Returns the time at which the hand began, with millisecond precision.
    pub fn began_at(self) -> Micros {
        let mut millis = [0; 8];
        millis[2..].copy_from_slice(&self.0[..6]);
        // A 48-bit count of milliseconds cannot overflow when converted to microseconds.
        Micros(i64::from_be_bytes(millis) * 1000)
    }
}

/// Implements `Display` and `Debug` for ID types, formatting them as UUIDs.
macro_rules! shown_as_uuid {
    ($($id:ident)+) => {$(
        impl fmt::Display for $id {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&uuid::Uuid::from_bytes(self.0), f)
            }
        }

        impl fmt::Debug for $id {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }
    )+};
}

shown_as_uuid! { TableId HandId }

/// The sequence number of a record in its stream. Numbers start at 1 and have no gaps.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Seq(pub u64);

impl Seq {
    /// Returns the next sequence number.
    #[must_use]
    pub const fn next(self) -> Seq {
        Seq(self.0 + 1)
    }
}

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
