//! Players' IDs and display names.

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

/// A player's display name, in any writing system. It is not an identifier, because two players can have the same name.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct PlayerName(Arc<str>);

impl PlayerName {
    /// The maximum length of a name, in characters.
    pub const MAX_CHARS: usize = 40;
    /// A description of valid names, for use in error messages.
    pub const EXPECTED: &str = "1 to 40 characters, not all invisible, without control characters, \
        and without a space at either end";

    /// Parses a display name, or returns `None` if it is invalid. The validation must never become stricter, because
    /// this function also decodes the names in stored records.
    pub fn new(text: &str) -> Option<PlayerName> {
        let fits = text.chars().count() <= Self::MAX_CHARS
            && text.trim() == text
            && !text.chars().any(is_control)
            && !text.chars().all(is_invisible);
        fits.then(|| PlayerName(text.into()))
    }

    /// Returns the name as a string.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Whether a character can break a line, control a terminal, or change the direction of the text after it.
fn is_control(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Whether a character is a space, joiner, direction mark or filler. Some writing systems need these between letters.
fn is_invisible(letter: char) -> bool {
    let is_filler = matches!(letter, '\u{ad}' | '\u{115f}' | '\u{1160}' | '\u{2800}' | '\u{3164}' | '\u{ffa0}');
    let is_format = matches!(letter, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{2060}'..='\u{2064}' | '\u{feff}');
    letter.is_whitespace() || is_filler || is_format || matches!(letter, '\u{fe00}'..='\u{fe0f}')
}
