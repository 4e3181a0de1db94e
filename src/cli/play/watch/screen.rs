//! Controls the terminal in full-screen mode, and styles its lines.

use std::fmt::Write;
use std::io;
use std::io::Write as _;

use unicode_width::UnicodeWidthStr;

use crate::os::{self, InputSettings};
use crate::text::{display_width, escape_for_terminal, truncate};

/// Switches to the alternate screen, which preserves the normal screen's text. Also hides the cursor and disables line
/// wrapping.
const ENTER_FULL_SCREEN: &str = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE_FULL_SCREEN: &str = "\x1b[?7h\x1b[?25h\x1b[?1049l";
/// The size to assume if the terminal does not report its own.
const DEFAULT_SIZE: (usize, usize) = (80, 24);

/// A terminal in full-screen mode. Dropping this value restores the terminal.
pub(super) struct Screen {
    colours: bool,
    /// The text currently on the screen.
    shown: String,
    /// The original terminal settings, or `None` if standard input is not a terminal.
    original_settings: Option<InputSettings>,
}

impl Screen {
    /// Enters full-screen mode. Returns `None` if standard output is not a terminal.
    ///
    /// # Errors
    /// If the terminal cannot be written to.
    pub fn open() -> io::Result<Option<Screen>> {
        if !os::enable_ansi(&io::stdout()) {
            return Ok(None);
        }
        // See no-color.org for the `NO_COLOR` convention.
        let colours = std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
        let mut screen = Screen { colours, shown: String::new(), original_settings: InputSettings::read() };
        screen.enter()?;
        Ok(Some(screen))
    }

    /// Returns the terminal's size in columns and rows.
    pub fn size() -> (usize, usize) {
        os::terminal_size().filter(|&(columns, rows)| columns > 0 && rows > 0).unwrap_or(DEFAULT_SIZE)
    }

    /// Replaces the contents of the screen with `lines`.
    ///
    /// # Errors
    /// If the terminal cannot be written to.
    pub fn show(&mut self, lines: &[Line]) -> io::Result<()> {
        let (width, _) = Screen::size();
        // To avoid flicker, overwrite each line and then clear the rest of it.
        let lines: Vec<String> = lines.iter().map(|line| line.render(width, self.colours) + "\x1b[K").collect();
        let text = format!("\x1b[H{}\x1b[J", lines.join("\r\n"));
        if text != self.shown {
            write_and_flush(&text)?;
            self.shown = text;
        }
        Ok(())
    }

    /// Suspends the process as Ctrl-Z does, and returns when the process is resumed.
    ///
    /// # Errors
    /// If the terminal cannot be written to.
    pub fn suspend(&mut self) -> io::Result<()> {
        self.leave()?;
        os::suspend_process()?;
        self.enter()
    }

    fn enter(&mut self) -> io::Result<()> {
        if let Some(settings) = &self.original_settings {
            // Disable echo, or typed characters would appear in the middle of the table.
            settings.disable_echo()?;
        }
        self.shown.clear();
        write_and_flush(ENTER_FULL_SCREEN)
    }

    fn leave(&self) -> io::Result<()> {
        if let Some(before) = &self.original_settings {
            before.restore()?;
        }
        write_and_flush(LEAVE_FULL_SCREEN)
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // Ignore errors: a failure means that the terminal is gone.
        let _ = self.leave();
    }
}

fn write_and_flush(text: &str) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()
}

/// The visual style of a span of text.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Style {
    /// Unstyled text.
    Plain,
    /// Emphasised text.
    Bold,
    /// Dimmed text, for less important details.
    Faint,
    /// A problem or warning.
    Warning,
    /// A win, or the result of a hand.
    Good,
    /// The colour for spades. Each suit has a different colour.
    Spades,
    /// The colour for hearts.
    Hearts,
    /// The colour for diamonds.
    Diamonds,
    /// The colour for clubs.
    Clubs,
}

impl Style {
    /// Returns the parameters of the escape sequence that enables this style.
    const fn ansi_code(self) -> &'static str {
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

/// A line of styled text. All text is escaped, so a name cannot inject terminal control sequences.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Line {
    spans: Vec<(Style, String)>,
    width: usize,
}

impl Line {
    /// Creates a line with a single span of text.
    pub fn new(style: Style, text: &str) -> Line {
        Line::default().add(style, text)
    }

    /// Appends a span of text in the given style.
    #[must_use]
    pub fn add(mut self, style: Style, text: &str) -> Line {
        let text = escape_for_terminal(text).into_owned();
        self.width += text.width();
        self.spans.push((style, text));
        self
    }

    /// Appends all spans of another line.
    #[must_use]
    pub fn join(mut self, other: Line) -> Line {
        self.width += other.width;
        self.spans.extend(other.spans);
        self
    }

    /// Pads the line with spaces to `width` columns.
    #[must_use]
    pub fn pad(self, width: usize) -> Line {
        let missing = width.saturating_sub(self.width);
        self.add(Style::Plain, &" ".repeat(missing))
    }

    /// Returns the width of the line in columns.
    pub const fn width(&self) -> usize {
        self.width
    }

    /// Renders the line, truncated to `width` columns. If `colours` is false, the result has no escape sequences.
    pub fn render(&self, width: usize, colours: bool) -> String {
        let mut rendered = String::new();
        let mut room = width;
        for (style, text) in &self.spans {
            let span = truncate(text, room, UnicodeWidthStr::width);
            // Subtract the span's full width, even if it was truncated. Cutting off a double-width character can leave
            // one column free, and the next span must not fill it.
            room = room.saturating_sub(text.width());
            // Writing to a string cannot fail.
            let _ = match (colours, style) {
                (false, _) | (_, Style::Plain) => write!(rendered, "{span}"),
                _ if span.is_empty() => Ok(()),
                _ => write!(rendered, "\x1b[{}m{span}\x1b[0m", style.ansi_code()),
            };
        }

        rendered.truncate(rendered.trim_end_matches(' ').len());
        rendered
    }
}

/// Wraps `text` at word boundaries to fit `width` columns. A longer word is not split.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if display_width(line) + 1 + display_width(word) <= width => line.extend([" ", word]),
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}
