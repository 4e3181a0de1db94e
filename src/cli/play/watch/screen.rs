//! The terminal while a command uses all of it.

use std::io::{self, IsTerminal, Write};

use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr};
use signal_hook::consts::SIGTSTP;
use signal_hook::low_level::emulate_default_handler;

use super::text::Line;

/// Opens a second screen, so that the text on the usual one stays. Hides the cursor. Cuts long lines off.
const ENTER: &str = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE: &str = "\x1b[?7h\x1b[?25h\x1b[?1049l";
/// Terminals that do not tell their size are usually this large.
const USUAL_SIZE: (usize, usize) = (80, 24);

/// The screen. Dropping it restores the terminal.
pub(super) struct Screen {
    colours: bool,
    /// What the terminal shows now.
    shown: String,
    /// The settings of the terminal before this. `None` if the input is no terminal.
    before: Option<Termios>,
}

impl Screen {
    /// Takes the terminal. Returns `None` if the output does not go to one.
    ///
    /// # Errors
    /// If the terminal cannot be written to.
    pub fn open() -> io::Result<Option<Screen>> {
        if !io::stdout().is_terminal() {
            return Ok(None);
        }
        // See no-color.org.
        let colours = std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
        let mut screen = Screen { colours, shown: String::new(), before: tcgetattr(io::stdin()).ok() };
        screen.enter()?;
        Ok(Some(screen))
    }

    /// Columns and rows.
    pub fn size() -> (usize, usize) {
        let size = tcgetwinsize(io::stdout()).map(|size| (size.ws_col.into(), size.ws_row.into()));
        size.ok().filter(|&(columns, rows)| columns > 0 && rows > 0).unwrap_or(USUAL_SIZE)
    }

    /// Shows these lines.
    ///
    /// # Errors
    /// If the terminal cannot be written to.
    pub fn show(&mut self, lines: &[Line]) -> io::Result<()> {
        let (width, _) = Screen::size();
        // Each line replaces the old one, and then its rest is cleared. So nothing flickers.
        let lines: Vec<String> = lines.iter().map(|line| line.render(width, self.colours) + "\x1b[K").collect();
        let text = format!("\x1b[H{}\x1b[J", lines.join("\r\n"));
        if text != self.shown {
            write(&text)?;
            self.shown = text;
        }
        Ok(())
    }

    /// Stops the process, as Ctrl-Z does, and returns when it continues.
    ///
    /// # Errors
    /// If the terminal cannot be written to.
    pub fn suspend(&mut self) -> io::Result<()> {
        self.leave()?;
        emulate_default_handler(SIGTSTP)?;
        self.enter()
    }

    fn enter(&mut self) -> io::Result<()> {
        if let Some(mut quiet) = self.before.clone() {
            // What somebody types would stand in the middle of the table.
            quiet.local_modes.remove(LocalModes::ECHO);
            tcsetattr(io::stdin(), OptionalActions::Now, &quiet)?;
        }
        self.shown.clear();
        write(ENTER)
    }

    fn leave(&self) -> io::Result<()> {
        if let Some(before) = &self.before {
            tcsetattr(io::stdin(), OptionalActions::Now, before)?;
        }
        write(LEAVE)
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // If this fails, the terminal is gone.
        let _ = self.leave();
    }
}

fn write(text: &str) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()
}
