//! Player IDs.

use std::fmt;
use std::sync::Arc;

/// The platform's ID for a player: 1 to 64 printable ASCII characters without spaces. The restriction keeps different
/// IDs from looking alike, and makes IDs safe to use in headers, URLs and log lines.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PlayerId(Arc<str>);

impl PlayerId {
    /// The maximum length of an ID, in bytes.
    pub const MAX_BYTES: usize = 64;
    /// The ID of the prize pool. It has a space, so no player of any release can have it.
    pub(crate) const PRIZE_POOL: &str = "prize pool";

    /// Parses a player ID, or returns `None` if it is invalid.
    pub fn new(text: &str) -> Option<PlayerId> {
        let fits = (1..=Self::MAX_BYTES).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
        fits.then(|| PlayerId(text.into()))
    }

    /// Like [`PlayerId::new`], but also accepts the ID of the prize pool, which owns wallets but is no player.
    #[doc(hidden)]
    pub fn new_owner(text: &str) -> Option<PlayerId> {
        if text == Self::PRIZE_POOL { Some(PlayerId(text.into())) } else { PlayerId::new(text) }
    }

    /// Returns the ID as a string.
    pub fn as_str(&self) -> &str {
        &self.0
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
