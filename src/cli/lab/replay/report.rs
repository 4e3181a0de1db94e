//! Prints the output of `replay`: a line for each hand, and the totals.

use std::borrow::Cow;

use serde_json::{Number, Value, json};

use crate::cli::exit::{CLEAN, FINDING, UNUSABLE};
use crate::history::phh::play::{ComparedStacks, Replayed};
use crate::history::phh::{ParsedHand, Problem, Unit};
use crate::text;

/// The buffer size at which the buffered lines are printed.
const BUFFER_BYTES: usize = 16 * 1024;
/// The maximum number of bytes to print from a hand's name or from a message. Both can contain arbitrarily long text
/// from a file.
const MAX_QUOTE_BYTES: usize = 600;

/// The result of replaying one hand, or the error for a file that cannot be read.
pub enum HandOutcome {
    Played(Box<ParsedHand>, Box<Replayed>),
    /// The hand is not Razz. Contains the name of its variant.
    Skipped(&'static str),
    /// A line number, and the error on that line.
    Error(usize, Problem),
}

impl HandOutcome {
    fn text(&self) -> String {
        match self {
            HandOutcome::Error(line, problem) => format!("line {line}: {problem}"),
            HandOutcome::Skipped(variant) => format!("skipped (the variant {variant} is not Razz)"),
            HandOutcome::Played(parsed, replayed) => {
                replayed.difference.clone().unwrap_or_else(|| describe_matching_replay(parsed.unit, replayed))
            }
        }
    }

    fn json(&self, file: &str, hand: Option<&str>) -> Value {
        let hand = hand.map(|name| name.parse::<u64>().map_or_else(|_| json!(name), |number| json!(number)));
        let mut object =
            json!({ "file": file, "hand": hand, "ok": false, "difference": null, "error": null, "seats": [] });

        match self {
            HandOutcome::Error(..) => object["error"] = json!(format!("{file}: {}", elide_middle(&self.text()))),
            HandOutcome::Skipped(variant) => (object["ok"], object["skipped"]) = (Value::Null, json!(variant)),
            HandOutcome::Played(parsed, replayed) => {
                // An amount has at most 15 digits, so converting it to a JSON number loses no precision.
                let amount = |chips| parsed.unit.format(chips).parse::<Number>().ok();
                let mut stacks = replayed.stacks.clone();
                stacks.sort_by_key(|&(seat, _)| parsed.seat_in_file(seat));
                let seats = stacks.into_iter().map(|(seat, stack)| {
                    let stack = if parsed.unknown_stacks.contains(seat) { None } else { amount(stack) };
                    json!({ "seat": parsed.seat_in_file(seat).number(), "stack": stack })
                });

                object["seats"] = seats.collect();
                object["ok"] = json!(replayed.difference.is_none());
                object["difference"] = json!(replayed.difference.as_deref().map(elide_middle));
                if replayed.unfinished.is_some() {
                    object["unfinished"] = json!(true);
                }
                if replayed.compared == ComparedStacks::Nothing {
                    object["stacks_not_compared"] = json!(true);
                }
                if let Some(rake) = replayed.implied_rake {
                    object["rake"] = json!(amount(rake));
                }
            }
        }
        object
    }
}

/// Describes a hand whose replay agrees with the file.
fn describe_matching_replay(unit: Unit, replayed: &Replayed) -> String {
    let end = replayed.unfinished.map(|street| format!("the actions end on {}", street.words()));
    let rake = replayed.implied_rake.map(|rake| format!("the results show a rake of {}", unit.format(rake)));
    let stacks = match replayed.compared {
        ComparedStacks::All => None,
        ComparedStacks::Known => Some("unknown stacks were not compared"),
        ComparedStacks::Nothing => Some("the stacks were not compared: there are no finishing_stacks"),
    };
    let word = if end.is_some() { "unfinished" } else { "ok" };
    let remarks: Vec<&str> = [end.as_deref(), rake.as_deref(), stacks].into_iter().flatten().collect();
    if remarks.is_empty() { word.to_owned() } else { format!("{word} ({})", remarks.join("; ")) }
}

/// Shortens a long text by removing its middle, because the end of a message says what was expected.
fn elide_middle(text: &str) -> Cow<'_, str> {
    if text.len() <= MAX_QUOTE_BYTES {
        return Cow::Borrowed(text);
    }
    let (end, start) = (MAX_QUOTE_BYTES / 2, text.len() - MAX_QUOTE_BYTES / 2);
    Cow::Owned(format!("{}...{}", &text[..text.floor_char_boundary(end)], &text[text.ceil_char_boundary(start)..]))
}

/// Prints the results, and counts them.
#[derive(Default)]
pub struct Report {
    is_json: bool,
    /// The lines that have not been printed yet.
    buffer: String,
    ok: usize,
    unfinished: usize,
    skipped: usize,
    different: usize,
    /// The number of hands and files with an error.
    unreadable: usize,
}

impl Report {
    pub fn new(is_json: bool) -> Report {
        let mut report = Report::default();
        report.is_json = is_json;
        report
    }

    pub fn add(&mut self, file: &str, hand: Option<&str>, outcome: &HandOutcome) {
        *match outcome {
            HandOutcome::Error(..) => &mut self.unreadable,
            HandOutcome::Skipped(_) => &mut self.skipped,
            HandOutcome::Played(_, replayed) if replayed.difference.is_some() => &mut self.different,
            HandOutcome::Played(_, replayed) if replayed.unfinished.is_some() => &mut self.unfinished,
            HandOutcome::Played(..) => &mut self.ok,
        } += 1;

        let hand = hand.map(elide_middle);
        if self.is_json {
            self.buffer += &text::escape_json(&outcome.json(file, hand.as_deref()).to_string());
        } else {
            let hand = hand.map_or_default(|hand| format!("hand {hand}: "));
            self.buffer += &text::escape_for_terminal(&format!("{file}: {hand}{}", elide_middle(&outcome.text())));
        }
        self.buffer.push('\n');

        if self.buffer.len() >= BUFFER_BYTES {
            self.flush();
        }
    }

    pub fn flush(&mut self) {
        if let Some(lines) = self.buffer.strip_suffix('\n') {
            say!("{lines}");
        }
        self.buffer.clear();
    }

    /// Prints the totals, and returns the exit code.
    pub fn finish(mut self) -> u8 {
        self.flush();

        let others = [
            (self.unfinished, "unfinished"),
            (self.skipped, "skipped"),
            (self.different, "different"),
            (self.unreadable, "unreadable"),
        ];
        if !self.is_json {
            let all = self.ok + others.iter().map(|(count, _)| count).sum::<usize>();
            let others = others.iter().filter(|(count, _)| *count > 0).map(|(count, name)| format!(", {count} {name}"));
            let others = others.collect::<Vec<_>>().concat();
            say!("{all} {}: {} ok{others}", if all == 1 { "hand" } else { "hands" }, self.ok);
        }

        match (self.unreadable, self.different) {
            (0, 0) => CLEAN,
            (0, _) => FINDING,
            _ => UNUSABLE,
        }
    }
}

/// Flushes the buffer, so that no result is lost after a signal or a failure of the service.
impl Drop for Report {
    fn drop(&mut self) {
        self.flush();
    }
}
