//! Controls the terminal in full-screen mode.

use std::io::{self, Write};

use super::text::Line;
use crate::os::{self, InputSettings};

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
