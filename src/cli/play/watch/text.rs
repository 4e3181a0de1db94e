//! Lines of text with styles, for a terminal.

use std::fmt::Write;

use unicode_width::UnicodeWidthStr;

use crate::text::{columns, cut, for_terminal};

/// How a piece of text looks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Style {
    /// As usual.
    Plain,
    /// Stands out.
    Bold,
    /// Less important.
    Faint,
    /// Something went wrong.
    Warning,
    /// Somebody wins.
    Good,
    /// Spades, like all suits, has its own colour.
    Spades,
    /// Hearts.
    Hearts,
    /// Diamonds.
    Diamonds,
    /// Clubs.
    Clubs,
}

impl Style {
    /// The parameters of the escape sequence that turns the style on.
    const fn code(self) -> &'static str {
        match self {
            Style::Plain => "0",
            Style::Bold | Style::Spades => "1",
            Style::Faint => "2",
            Style::Warning => "33",
            Style::Good => "1;32",
            Style::Hearts => "1;31",
            Style::Diamonds => "1;34",
            Style::Clubs => "32",
        }
    }
}

/// A line. Its text is escaped, so a name can never control the terminal.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Line {
    pieces: Vec<(Style, String)>,
    width: usize,
}

impl Line {
    /// A line of one piece.
    pub fn new(style: Style, text: &str) -> Line {
        Line::default().add(style, text)
    }

    /// Adds a piece.
    #[must_use]
    pub fn add(mut self, style: Style, text: &str) -> Line {
        let text = for_terminal(text).into_owned();
        self.width += text.width();
        self.pieces.push((style, text));
        self
    }

    /// Adds all pieces of another line.
    #[must_use]
    pub fn join(mut self, other: Line) -> Line {
        self.width += other.width;
        self.pieces.extend(other.pieces);
        self
    }

    /// Adds spaces until the line is this wide.
    #[must_use]
    pub fn pad(self, width: usize) -> Line {
        let missing = width.saturating_sub(self.width);
        self.add(Style::Plain, &" ".repeat(missing))
    }

    /// How many columns it takes.
    pub const fn width(&self) -> usize {
        self.width
    }

    /// The line, cut off at this width. Without colours, it has no escape sequences at all.
    pub fn render(&self, width: usize, colours: bool) -> String {
        let (mut rendered, mut room) = (String::new(), width);
        for (style, text) in &self.pieces {
            let piece = cut(text, room, UnicodeWidthStr::width);
            // Half of a wide character leaves a column, which the next piece must not take.
            room = room.saturating_sub(text.width());
            // Writing to a string cannot fail.
            let _ = match (colours, style) {
                (false, _) | (_, Style::Plain) => write!(rendered, "{piece}"),
                _ if piece.is_empty() => Ok(()),
                _ => write!(rendered, "\x1b[{}m{piece}\x1b[0m", style.code()),
            };
        }
        rendered.truncate(rendered.trim_end_matches(' ').len());
        rendered
    }
}

/// Breaks a text into lines of this width, between words.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if columns(line) + 1 + columns(word) <= width => line.extend([" ", word]),
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}
