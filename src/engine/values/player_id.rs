//! The id of a player.

use std::fmt;
use std::sync::Arc;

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
