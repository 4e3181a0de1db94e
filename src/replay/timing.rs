//! Checks a record's timestamp against the time limits of its hand (R38).
//!
//! A late record is always valid, because the dealer may have been down (R40). An early record can also have an
//! innocent cause, so each message gives the facts and then the possible innocent cause.

use std::fmt;

use crate::engine::{Event, Hand, Micros, Seat};
use crate::record::{Actor, HandRecord};

/// The largest tolerated difference between two dealers' clocks, in microseconds.
const MAX_CLOCK_SKEW: i64 = 10_000;

/// The largest backward jump in time that is tolerated. Small jumps are normal, because dealers keep resynchronising
/// with the database's clock.
const MAX_STEP_BACK: Span = Span(1_000_000);

/// The innocent explanation for most timing anomalies.
pub(crate) const CLOCK_SET_BACK: &str = "That can also happen if the clock is set back";

/// The innocent explanation for an early time-out.
pub(crate) const PLAYER_CAME_BACK: &str = "An honest dealer of version 0.1.0 did that if a player was away and came \
                                    back at that moment, as with LeaveSeat and SitIn";

/// A length of time, in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Span(i64);

impl Span {
    pub(crate) const fn between(from: Micros, until: Micros) -> Span {
        Span(until.0.saturating_sub(from.0))
    }

    /// Returns the time at which this span ends if it begins at `start`.
    pub(crate) const fn after(self, start: Micros) -> Micros {
        Micros(start.0.saturating_add(self.0))
    }

    /// Returns the sum of the given durations, each in milliseconds.
    pub(crate) fn from_total_millis<const N: usize>(parts: [u32; N]) -> Span {
        Span(parts.into_iter().map(i64::from).sum::<i64>() * 1000)
    }

    /// Whether this span is shorter than `due` by more than the allowed clock skew.
    pub(crate) const fn is_short_of(self, due: Span) -> bool {
        self.0.saturating_add(MAX_CLOCK_SKEW) < due.0
    }

    /// Whether a timer fired early. `self` is the time that elapsed, and `due` is the timer's length. A negative span
    /// is never early, because it means that the clock was set back, and the dealer does not wait for the clock to
    /// catch up.
    pub(crate) const fn fired_before(self, due: Span) -> bool {
        self.0 >= 0 && self.is_short_of(due)
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let millis = self.0 / 1000;
        match (millis / 1000, (millis % 1000).abs()) {
            (0, _) => write!(f, "{millis} ms"),
            (seconds, 0) => write!(f, "{seconds} s"),
            (seconds, rest) => write!(f, "{seconds}.{rest:03} s"),
        }
    }
}

/// The highest timestamp so far in a sequence of records. Each record is compared with this timestamp rather than with
/// the previous record's, so that many small backward jumps are detected when they add up.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) struct LatestTimestamp(pub Option<Micros>);

impl LatestTimestamp {
    /// Adds the next record's timestamp, and returns an anomaly if time jumped back too far. After an anomaly, later
    /// records are compared with the new timestamp.
    pub(crate) fn observe_timestamp(&mut self, at: Micros) -> Option<TimingAnomaly> {
        let back = self.0.map(|latest| Span::between(at, latest)).filter(|by| *by > MAX_STEP_BACK);
        self.0 = if back.is_some() { Some(at) } else { self.0.max(Some(at)) };
        back.map(|by| TimingAnomaly::Backwards { by })
    }
}

/// A mismatch between a record's timestamp and its events. `took` is the time since the previous record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TimingAnomaly {
    /// A player was timed out too early. `allowed` is `None` if the table has no clock.
    TimeOut {
        seat: Seat,
        took: Span,
        allowed: Option<Span>,
    },
    TimeBank {
        seat: Seat,
        took: Span,
        free: Span,
        charged: Span,
    },
    Settlement {
        took: Span,
        due: Span,
    },
    /// The dealer stopped waiting for cuts too early. Here `took` is the time since the hand's first record, or since
    /// its latest record if that has an earlier timestamp.
    Cuts {
        took: Span,
        due: Span,
    },
    Backwards {
        by: Span,
    },
}

impl TimingAnomaly {
    /// Checks the timing of a hand's next record, given the timestamps of the hand's first and latest records.
    /// `extra_ms` is the extra time for reconnecting, if the player to act is known to have been entitled to it.
    pub(crate) fn detect_in_record(
        hand: &Hand,
        [began_at, moved_at]: [Micros; 2],
        record: &HandRecord,
        extra_ms: u32,
    ) -> Option<TimingAnomaly> {
        let settings = &hand.opening().settings;
        let took = Span::between(moved_at, record.origin.at);
        let clock = settings.clock;
        let to_act = settings.clock.time_to_act_ms;

        if let Some((seat, false)) = find_time_out(record) {
            let allowed = clock.is_on().then(|| Span::from_total_millis([to_act, extra_ms, hand.bank_left_ms(seat)]));
            if allowed.is_none_or(|allowed| took.is_short_of(allowed)) {
                return Some(TimingAnomaly::TimeOut { seat, took, allowed });
            }
        }

        let due = Span::from_total_millis([settings.settle_after_ms]);
        match *record.events.first()? {
            Event::TimeBankUsed { seat, millis } if took.is_short_of(Span::from_total_millis([to_act, millis])) => {
                Some(TimingAnomaly::TimeBank {
                    seat,
                    took,
                    free: Span::from_total_millis([to_act]),
                    charged: Span::from_total_millis([millis]),
                })
            }
            Event::HandSettled { .. }
                if Actor::parse(&record.origin.actor) == Actor::Dealer && took.fired_before(due) =>
            {
                Some(TimingAnomaly::Settlement { took, due })
            }
            Event::DeckCut { .. } if took.0 >= 0 => {
                // Measure from the hand's first record or its latest one, whichever has the earlier timestamp. If the
                // clock was set back before a cut, the dealer counted from the time of that cut.
                let took = Span::between(began_at.min(moved_at), record.origin.at);
                let due = Span::from_total_millis([hand.opening().cut_time_ms]);
                took.is_short_of(due).then_some(TimingAnomaly::Cuts { took, due })
            }
            _ => None,
        }
    }

    /// Returns the name of the warning for this anomaly. All verifiers use the same names.
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            TimingAnomaly::TimeOut { .. } => "early time-out",
            TimingAnomaly::TimeBank { .. } => "time bank overcharged",
            TimingAnomaly::Settlement { .. } => "early settlement",
            TimingAnomaly::Cuts { .. } => "cuts not awaited",
            TimingAnomaly::Backwards { .. } => "time runs backwards",
        }
    }
}

impl fmt::Display for TimingAnomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TimingAnomaly::TimeOut { seat, took, allowed: Some(allowed) } => {
                write!(f, "seat {seat} was timed out after {took}, but had {allowed}")
            }
            TimingAnomaly::TimeOut { seat, took, allowed: None } => {
                write!(f, "seat {seat} was timed out after {took}, but the table has no clock")
            }
            TimingAnomaly::TimeBank { seat, took, free, charged } => {
                write!(f, "seat {seat} lost {charged} of its time bank, but the turn took {took} and {free} were free")
            }
            TimingAnomaly::Settlement { took, due } => {
                write!(f, "the dealer settled the hand after {took}, but settle_after is {due}")
            }
            TimingAnomaly::Cuts { took, due } => {
                write!(f, "the dealer dealt without a pledged cut after {took}, but cut_time is {due}")
            }
            TimingAnomaly::Backwards { by } => write!(f, "its time is {by} earlier than that of a record before it"),
        }
    }
}

/// If `record` contains a time-out, returns the seat that timed out and whether the player is marked as away.
pub(crate) fn find_time_out(record: &HandRecord) -> Option<(Seat, bool)> {
    let time_out = |event: &Event| if let Event::TimedOut { seat, away } = *event { Some((seat, away)) } else { None };
    record.events.iter().take(2).find_map(time_out)
}
