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
/// The first line about each player or table may exceed the limits above by this many, so that support finds everybody
/// who was affected by one event.
const MAX_EXTRA_PER_CALLER: usize = 500;
const MAX_EXTRA_PER_CLASS: usize = 1_000;

static WINDOWS: Mutex<BTreeMap<LineClass, Window>> = Mutex::new(BTreeMap::new());

/// A group of lines that has a total of its own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum LineClass {
    Unauthenticated,
    Rejected,
    /// Rejected reads and watches.
    Reads,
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
            LineClass::Reads => "reads",
            LineClass::SlowOrFailed => "slow_or_failed",
            LineClass::Streams => "streams",
            LineClass::Clocks => "clocks",
            LineClass::Storage => "storage",
        }
    }

    /// Whether the subjects are players or tables.
    const fn has_extra_lines(self) -> bool {
        !matches!(self, LineClass::Unauthenticated | LineClass::Storage)
    }

    /// Like [`LineClass::admit`], for a line at the level `info`.
    pub fn admit_info(self, cause: &'static str, subject: &str) -> bool {
        self.admit_for_caller("", Topic { cause: Some(cause), is_info: true, ..Topic::default() }, subject)
    }

    /// Counts a warning that has no caller, and returns whether to write it.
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
        WINDOWS.lock().entry(self).or_insert_with(|| Window::new(self)).admit(caller, topic, subject)
    }
}

/// What a line reports, apart from its IDs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub(super) struct Topic {
    pub rpc: Option<&'static str>,
    pub outcome: Option<&'static str>,
    pub cause: Option<&'static str>,
    /// Whether the line's level is `info`. The count of such lines is no warning either.
    pub is_info: bool,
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
        for (caller, Topic { rpc, outcome, cause, is_info }, left_out) in window.left_out_counts() {
            let caller = Some(caller).filter(|name| !name.is_empty());
            let class = class.name();
            if is_info {
                tracing::info!(class, rpc, outcome, cause, caller, left_out, "log lines were left out");
            } else {
                tracing::warn!(class, rpc, outcome, cause, caller, left_out, "log lines were left out");
            }
        }
    }
}

/// The lines of one class. A line that is left out is counted in the most specific entry that exists.
struct Window {
    class: LineClass,
    age: Stopwatch,
    lines: Counts,
    callers: BTreeMap<String, CallerLines>,
}

#[derive(Default)]
struct Counts {
    written: usize,
    /// The first lines of subjects that were written beyond the limits. They are not part of `written`.
    extra: usize,
    /// The warnings and the `info` lines that were left out.
    left_out: [u64; 2],
}

#[derive(Default)]
struct CallerLines {
    lines: Counts,
    topics: BTreeMap<Topic, TopicLines>,
}

#[derive(Default)]
struct TopicLines {
    lines: Counts,
    /// The number of written lines for each subject.
    subjects: BTreeMap<String, usize>,
}

impl Window {
    fn new(class: LineClass) -> Window {
        Window { class, age: Stopwatch::start(), lines: Counts::default(), callers: BTreeMap::new() }
    }

    fn admit(&mut self, caller: &str, topic: Topic, subject: &str) -> bool {
        let is_extra = !self.has_room(caller, topic, subject);
        if is_extra && !self.has_extra_room(caller, topic, subject) {
            self.most_specific_counts(caller, topic).left_out[usize::from(topic.is_info)] += 1;
            return false;
        }

        let caller = self.callers.entry(caller.to_owned()).or_default();
        let topic = caller.topics.entry(topic).or_default();
        *topic.subjects.entry(subject.to_owned()).or_default() += 1;
        for counts in [&mut self.lines, &mut caller.lines, &mut topic.lines] {
            counts.extra += usize::from(is_extra);
            counts.written += usize::from(!is_extra);
        }
        true
    }

    fn has_room(&self, caller: &str, topic: Topic, subject: &str) -> bool {
        let Some(caller) = self.callers.get(caller) else { return self.lines.written < MAX_PER_CLASS };
        let topic_has_room = |topic: &TopicLines| {
            topic.lines.written < MAX_PER_TOPIC && topic.subjects.get(subject).is_none_or(|it| *it < MAX_PER_SUBJECT)
        };

        self.lines.written < MAX_WITH_REPEATS
            && caller.lines.written < MAX_PER_CALLER
            && caller.topics.get(&topic).is_none_or(topic_has_room)
    }

    fn has_extra_room(&self, caller: &str, topic: Topic, subject: &str) -> bool {
        let caller_has_room = |caller: &CallerLines| {
            caller.lines.extra < MAX_EXTRA_PER_CALLER
                && caller.topics.get(&topic).is_none_or(|topic| !topic.subjects.contains_key(subject))
        };

        self.class.has_extra_lines()
            && !subject.is_empty()
            && self.lines.extra < MAX_EXTRA_PER_CLASS
            && self.callers.get(caller).is_none_or(caller_has_room)
    }

    fn most_specific_counts(&mut self, caller: &str, topic: Topic) -> &mut Counts {
        let Some(caller) = self.callers.get_mut(caller) else { return &mut self.lines };
        caller.topics.get_mut(&topic).map_or(&mut caller.lines, |topic| &mut topic.lines)
    }

    fn left_out_counts(&self) -> Vec<(&str, Topic, u64)> {
        let mut entries = vec![("", Topic::default(), &self.lines)];
        for (name, caller) in &self.callers {
            entries.push((name, Topic::default(), &caller.lines));
            entries.extend(caller.topics.iter().map(|(topic, it)| (name.as_str(), *topic, &it.lines)));
        }

        let by_level = entries.into_iter().flat_map(|(name, topic, counts)| {
            [false, true].map(|is_info| (name, Topic { is_info, ..topic }, counts.left_out[usize::from(is_info)]))
        });
        by_level.filter(|(.., count)| *count > 0).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::LineClass::{Rejected, Storage};
    use super::*;

    const CAUSES: [&str; 3] = ["a", "b", "c"];
    const FLOOD: usize = 10_000;

    #[test]
    fn flood_is_bounded_and_counted_and_leaves_room_for_others() {
        // Each row has the flood's class, callers, causes and subjects, its written lines, and whether a new caller
        // gets one.
        for (class, callers, causes, subjects, expected, has_room) in [
            (Storage, 1, 1, 1, MAX_PER_SUBJECT, true),
            (Storage, 1, 1, FLOOD, MAX_PER_TOPIC, true),
            (Storage, 1, 3, FLOOD, MAX_PER_CALLER, true),
            (Storage, 100, 3, FLOOD, MAX_WITH_REPEATS, true),
            (Storage, FLOOD, 1, 1, MAX_PER_CLASS, false),
            (Rejected, 1, 1, 1, MAX_PER_SUBJECT, true),
            (Rejected, 1, 1, 80, 80, true),
            (Rejected, 1, 1, FLOOD, MAX_PER_TOPIC + MAX_EXTRA_PER_CALLER, true),
            (Rejected, 100, 3, FLOOD, MAX_WITH_REPEATS + MAX_EXTRA_PER_CLASS, true),
            (Rejected, FLOOD, 1, 1, MAX_PER_CLASS + MAX_EXTRA_PER_CLASS, false),
        ] {
            let mut window = Window::new(class);

            for line in 0..FLOOD {
                let topic = Topic { cause: Some(CAUSES[line % causes]), ..Topic::default() };
                window.admit(&(line % callers).to_string(), topic, &(line % subjects).to_string());
            }

            let left_out: u64 = window.left_out_counts().iter().map(|(.., count)| count).sum();
            assert_eq!((window.lines.written + window.lines.extra, left_out), (expected, (FLOOD - expected) as u64));
            assert!(window.callers.len() <= expected);
            assert_eq!(window.admit("ann", Topic::default(), ""), has_room);
        }
    }
}
