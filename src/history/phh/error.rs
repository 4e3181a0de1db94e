//! Errors in recorded hands, and the index that finds their line numbers. Each error gives the location and what was
//! expected.

use crate::engine::Card;

/// A problem in a PHH file, including what was expected instead.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Problem {
    /// The operating system cannot read the file as text.
    #[error("the file cannot be read: {0}")]
    NotReadable(String),
    /// The file is not valid TOML.
    #[error("the text is not valid TOML: {0}")]
    NotToml(String),
    /// A `.phhs` file contains no hands.
    #[error("the file has no hands; start each hand with a TOML header, such as [1]")]
    NoHands,
    /// A file with several hands has a field outside the TOML tables of those hands.
    #[error("the top-level key {0} is not a hand; start each hand with a TOML header, such as [1]")]
    NotAHand(String),
    /// Two hands have the same name.
    #[error("this hand has the same name as the hand on line {first}; give each hand a unique name")]
    DuplicateHand {
        /// The line on which the first hand with this name begins.
        first: usize,
    },
    /// The variant is not Razz.
    #[error("variant is {0}; expected 'FR' (fixed-limit Razz)")]
    Variant(String),
    /// A required field is missing.
    #[error("{field} is missing; expected {expected}")]
    MissingField {
        /// The name of the field.
        field: &'static str,
        /// A description of the expected value.
        expected: &'static str,
    },
    /// A field has an invalid value, a hand exceeds a limit, or the file is in another format.
    #[error("{field} is {found}; expected {expected}")]
    Field {
        /// The name of the field, or a description of the invalid item.
        field: &'static str,
        /// The value that was found.
        found: String,
        /// A description of the expected value.
        expected: String,
    },
    /// An action is malformed, or does not exist in Razz.
    #[error("'{text}' is not an action of fixed-limit Razz; expected {expected}")]
    Action {
        /// The text of the action.
        text: String,
        /// A description of the valid forms.
        expected: &'static str,
    },
    /// An action contains an invalid card.
    #[error(
        "'{text}' contains the invalid card '{card}'; write a rank (A23456789TJQK) and a suit (cdhs), as in 'Td', or \
         write '??' for a card that was not seen"
    )]
    Card {
        /// The text of the action.
        text: String,
        /// The text that is not a valid card.
        card: String,
    },
    /// An action refers to a player who is not in the hand.
    #[error("'{text}' refers to the unknown player {name}; expected p1 to p{players}")]
    Player {
        /// The text of the action.
        text: String,
        /// The player's name in the action.
        name: String,
        /// The number of players in the hand.
        players: usize,
    },
    /// The same card is dealt twice (R3).
    #[error("{card} was already dealt on line {first}; a card can be dealt only once")]
    DuplicateCard {
        /// The duplicate card.
        card: Card,
        /// The line on which the card is first dealt.
        first: usize,
    },
    /// A card is missing, or the dealer would not deal it at this point.
    #[error("'{text}': {reason}; expected {expected}")]
    Deal {
        /// The text of the action.
        text: String,
        /// The reason why the action is invalid.
        reason: String,
        /// A description of what the dealer would do instead.
        expected: String,
    },
    /// An unknown card affects the play or the result.
    #[error("'{text}' has an unspecified card (written with '?'), but {reason}; write its rank and suit")]
    UnknownCard {
        /// The text of the action.
        text: String,
        /// The reason why the card must be known.
        reason: &'static str,
    },
    /// An action is not legal at this point in the hand.
    #[error("'{text}' is not legal: {reason}")]
    Illegal {
        /// The text of the action.
        text: String,
        /// The reason why the action is not legal.
        reason: String,
    },
    /// The service rejects the stakes, the rules or the stacks.
    #[error("the service rejects this hand: {0}")]
    Refused(String),
}

/// A text with an index that maps byte offsets to line numbers.
pub struct LineIndex<'a> {
    pub text: &'a str,
    /// The line number in the file at which the text begins.
    first: usize,
    /// The byte offset of each line after the first.
    starts: Vec<usize>,
}

impl LineIndex<'_> {
    /// Indexes a text that begins on line `first` of its file.
    pub fn new(text: &str, first: usize) -> LineIndex<'_> {
        LineIndex { text, first, starts: text.match_indices('\n').map(|(end, _)| end + 1).collect() }
    }

    /// Returns the line number in the file for a byte offset in the text.
    pub fn line_at_offset(&self, position: usize) -> usize {
        self.first + self.starts.partition_point(|&start| start <= position)
    }

    /// Returns the line that has this number in the file.
    pub fn text_of_line(&self, line: usize) -> &str {
        self.text.lines().nth(line - self.first).unwrap_or_default()
    }
}
