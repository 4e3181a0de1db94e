//! What people call a player.

use std::sync::Arc;

/// A name in any script. It identifies nobody: two players can have the same one.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct PlayerName(Arc<str>);

impl PlayerName {
    /// The longest name, in characters.
    pub const MAX_CHARS: usize = 40;
    /// What a name looks like, for errors.
    pub const EXPECTED: &str = "1 to 40 characters, not all invisible, without control characters, \
        and without a space at either end";

    /// `None` if the text is not a valid name. Stored records are read with this too, so it must never get stricter.
    pub fn new(text: &str) -> Option<PlayerName> {
        let fits = text.chars().count() <= Self::MAX_CHARS
            && text.trim() == text
            && !text.chars().any(is_control)
            && !text.chars().all(is_invisible);
        fits.then(|| PlayerName(text.into()))
    }

    /// As given.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Whether a character can end a line, command a terminal, or reverse the text behind it.
fn is_control(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Spaces, joiners, marks of direction and fillers. Some scripts need them between letters.
fn is_invisible(letter: char) -> bool {
    let is_filler = matches!(letter, '\u{ad}' | '\u{115f}' | '\u{1160}' | '\u{2800}' | '\u{3164}' | '\u{ffa0}');
    let is_format = matches!(letter, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{2060}'..='\u{2064}' | '\u{feff}');
    letter.is_whitespace() || is_filler || is_format || matches!(letter, '\u{fe00}'..='\u{fe0f}')
}
