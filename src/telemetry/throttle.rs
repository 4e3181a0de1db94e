//! Limits the log lines that callers or an outage can repeat, and reports how many were left out.
//!
//! The limits are nested, so that a flood uses up only its own share. Memory is bounded, because an entry is created
//! only for a line that is written.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tracing::Level;

use crate::world::Stopwatch;

/// The period to which all limits apply.
const WINDOW: Duration = Duration::from_secs(10);

const MAX_PER_SUBJECT: usize = 5;
const MAX_PER_TOPIC: usize = 50;
const MAX_PER_CALLER: usize = 100;
/// Beyond this many lines in a class, only each caller's first line is written.
const MAX_WITH_REPEATS: usize = 150;
const MAX_PER_CLASS: usize = 300;

static WINDOWS: Mutex<BTreeMap<LineClass, Window>> = Mutex::new(BTreeMap::new());

/// A group of lines that has a total of its own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum LineClass {
    Unauthenticated,
    Rejected,
    SlowOrFailed,
    Streams,
    Clocks,
    /// Faults in the database or its data.
    Storage,
}

impl LineClass {
    const fn name(self) -> &'static str {
        match self {
            LineClass::Unauthenticated => "unauthenticated",
            LineClass::Rejected => "rejected",
            LineClass::SlowOrFailed => "slow_or_failed",
            LineClass::Streams => "streams",
            LineClass::Clocks => "clocks",
            LineClass::Storage => "storage",
        }
    }

    /// Counts a line that has no caller, and returns whether to write it.
    pub fn admit(self, cause: &'static str, subject: &str) -> bool {
        self.admit_for_caller("", Topic { cause: Some(cause), ..Topic::default() }, subject)
    }

    /// Counts a line, and returns whether to write it. `subject` is the player or table that it concerns.
    pub(super) fn admit_for_caller(self, caller: &str, topic: Topic, subject: &str) -> bool {
        // This level logs every command anyway.
        if tracing::enabled!(Level::DEBUG) {
            return true;
        }

        report_left_out_lines();
        WINDOWS.lock().entry(self).or_insert_with(Window::new).admit(caller, topic, subject)
    }
}

/// What a line reports, apart from its IDs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(super) struct Topic {
    pub rpc: Option<&'static str>,
    pub outcome: Option<&'static str>,
    pub cause: Option<&'static str>,
}

/// Reports the windows that have ended. A server calls this regularly, because no line may follow a flood.
pub(crate) fn report_left_out_lines() {
    end_windows(WINDOW);
}

/// Reports all windows, before the process exits.
pub(crate) fn report_all_left_out_lines() {
    end_windows(Duration::ZERO);
}

fn end_windows(min_age: Duration) {
    let ended: Vec<_> = WINDOWS.lock().extract_if(.., |_, window| window.age.elapsed() >= min_age).collect();

    for (class, window) in ended {
        for (caller, Topic { rpc, outcome, cause }, left_out) in window.left_out_counts() {
            let caller = Some(caller).filter(|name| !name.is_empty());
            tracing::warn!(class = class.name(), rpc, outcome, cause, caller, left_out, "log lines were left out");
        }
    }
}

/// The lines of one class. A line that is left out is counted in the most specific entry that exists.
struct Window {
    age: Stopwatch,
    written: usize,
    left_out: u64,
    callers: BTreeMap<String, CallerLines>,
}

#[derive(Default)]
struct CallerLines {
    written: usize,
    left_out: u64,
    topics: BTreeMap<Topic, TopicLines>,
}

#[derive(Default)]
struct TopicLines {
    /// The subject of each written line.
    written: Vec<String>,
    left_out: u64,
}

impl Window {
    fn new() -> Window {
        Window { age: Stopwatch::start(), written: 0, left_out: 0, callers: BTreeMap::new() }
    }

    fn admit(&mut self, caller: &str, topic: Topic, subject: &str) -> bool {
        if !self.has_room(caller, topic, subject) {
            *self.left_out_counter(caller, topic) += 1;
            return false;
        }

        self.written += 1;
        let caller = self.callers.entry(caller.to_owned()).or_default();
        caller.written += 1;
        caller.topics.entry(topic).or_default().written.push(subject.to_owned());
        true
    }

    fn has_room(&self, caller: &str, topic: Topic, subject: &str) -> bool {
        let Some(caller) = self.callers.get(caller) else { return self.written < MAX_PER_CLASS };
        let subjects = caller.topics.get(&topic).map_or(&[][..], |topic| &topic.written);

        self.written < MAX_WITH_REPEATS
            && caller.written < MAX_PER_CALLER
            && subjects.len() < MAX_PER_TOPIC
            && subjects.iter().filter(|other| *other == subject).count() < MAX_PER_SUBJECT
    }

    fn left_out_counter(&mut self, caller: &str, topic: Topic) -> &mut u64 {
        let Some(caller) = self.callers.get_mut(caller) else { return &mut self.left_out };
        caller.topics.get_mut(&topic).map_or(&mut caller.left_out, |topic| &mut topic.left_out)
    }

    fn left_out_counts(&self) -> Vec<(&str, Topic, u64)> {
        let mut counts = vec![("", Topic::default(), self.left_out)];
        for (name, caller) in &self.callers {
            counts.push((name, Topic::default(), caller.left_out));
            counts.extend(caller.topics.iter().map(|(topic, lines)| (name.as_str(), *topic, lines.left_out)));
        }
        counts.retain(|(.., count)| *count > 0);
        counts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CAUSES: [&str; 3] = ["a", "b", "c"];
    const FLOOD: usize = 10_000;

    #[test]
    fn flood_is_bounded_and_counted_and_leaves_room_for_others() {
        // Each row has the flood's callers, causes and subjects, its written lines, and whether a new caller gets one.
        for (callers, causes, subjects, expected, has_room) in [
            (1, 1, 1, MAX_PER_SUBJECT, true),
            (1, 1, FLOOD, MAX_PER_TOPIC, true),
            (1, 3, FLOOD, MAX_PER_CALLER, true),
            (100, 3, FLOOD, MAX_WITH_REPEATS, true),
            (FLOOD, 1, 1, MAX_PER_CLASS, false),
        ] {
            let mut window = Window::new();

            for line in 0..FLOOD {
                let topic = Topic { cause: Some(CAUSES[line % causes]), ..Topic::default() };
                window.admit(&(line % callers).to_string(), topic, &(line % subjects).to_string());
            }

            let left_out: u64 = window.left_out_counts().iter().map(|(.., count)| count).sum();
            assert_eq!((window.written, left_out), (expected, (FLOOD - expected) as u64));
            assert!(window.callers.len() <= expected);
            assert_eq!(window.admit("ann", Topic::default(), ""), has_room);
        }
    }
}
