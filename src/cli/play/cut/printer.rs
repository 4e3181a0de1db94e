//! Prints on a dedicated thread, so that a paused terminal or a full pipe never delays a cut.

use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use crate::cli::output::warn;
use crate::cutter::Notice;
use crate::text::escape_line;

/// How long to wait for blocked output before the command exits.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

enum Line {
    Plain(String),
    Warning(String),
}

pub(super) struct Printer {
    lines: mpsc::Sender<Line>,
    printed: mpsc::Receiver<()>,
}

impl Printer {
    pub fn start() -> Printer {
        let (lines, queue) = mpsc::channel();
        let (done, printed) = mpsc::channel();
        thread::spawn(move || {
            for line in queue {
                match line {
                    Line::Plain(text) => say!("{}", escape_line(&text)),
                    Line::Warning(text) => warn(&format!("warning: {text}")),
                }
            }
            done.send(())
        });
        Printer { lines, printed }
    }

    pub fn print(&self, text: String) {
        // Sending cannot fail, because the thread runs until the sender is dropped.
        let _ = self.lines.send(Line::Plain(text));
    }

    pub fn print_notice(&self, notice: &Notice) {
        let line = if notice.is_warning() { Line::Warning } else { Line::Plain };
        let _ = self.lines.send(line(notice.describe()));
    }

    pub fn finish(self) {
        drop(self.lines);
        // Output that is still blocked after the timeout can be dropped, because everything important is in the
        // receipts.
        let _ = self.printed.recv_timeout(FLUSH_TIMEOUT);
    }
}
