//! Decides whether the records show that the clock was set back.
//!
//! A dealer can sign any time, and the database's owner can change any `stored_at`, so a step counts only if both kinds
//! of time show it. They need not show it at the same record: `stored_at` steps at once, but each dealer signs with the
//! old time until it next reads the database's clock.

use std::collections::BTreeMap;

use crate::audit::context::CLOCK_GAP;
use crate::record::Micros;
use crate::replay::TimingAnomaly;

/// How long a dealer may keep the old time, in microseconds. It reads the clock every 30 seconds, and a read can fail.
const MAX_DEALER_LAG: i64 = 65_000_000;

/// The pause between two records that is allowed for in addition to the step that they show, in microseconds.
const MAX_PAUSE: u64 = 30_000_000;

/// Evidence that the clock was set back: a record has the time `to`, although one before it has the later time `from`.
#[derive(Clone, Copy)]
pub struct ClockStep {
    pub from: Micros,
    pub to: Micros,
    /// How far the dealer's time was ahead of the database's, if one of the two records shows that.
    lead: Option<u64>,
}

impl ClockStep {
    /// Returns the step that `anomaly` shows, if any. `time` is the time of the record that has the anomaly.
    pub fn from_anomaly(time: Micros, anomaly: Option<TimingAnomaly>) -> Option<ClockStep> {
        let Some(TimingAnomaly::Backwards { by }) = anomaly else { return None };
        Some(ClockStep { from: by.after(time), to: time, lead: None })
    }

    /// Returns the length of the step in microseconds.
    pub const fn length(self) -> u64 {
        self.from.0.abs_diff(self.to.0)
    }

    /// Whether this step is near enough and long enough to explain the gap between two times.
    pub fn explains(self, one: Micros, other: Micros) -> bool {
        let is_near = self.to.0.saturating_sub(MAX_DEALER_LAG) <= one.max(other).0
            && self.from.0.saturating_add(MAX_DEALER_LAG) >= one.min(other).0;
        is_near && one.0.abs_diff(other.0) <= self.max_gap()
    }

    /// A step looks shorter than it was, because time passes between its two records, so it explains twice its length.
    /// The lead gives the true length, but either side can forge it, so it adds at most `MAX_PAUSE`.
    fn max_gap(self) -> u64 {
        let doubled = self.length().saturating_mul(2);
        let measured = self.lead.map_or(0, |lead| lead.saturating_add(CLOCK_GAP));
        measured.clamp(doubled, doubled.saturating_add(MAX_PAUSE))
    }

    fn with_lead(self, signed_at: Micros, stored_at: Micros) -> ClockStep {
        let lead = u64::try_from(signed_at.0.saturating_sub(stored_at.0)).ok();
        ClockStep { lead: lead.filter(|lead| *lead > CLOCK_GAP), ..self }
    }
}

/// What the replayed records show about the clock.
#[derive(Default)]
pub struct ClockEvidence {
    signed_steps: Vec<ClockStep>,
    stored_steps: Vec<ClockStep>,
    /// The signed time and the `stored_at` of each record in which they differ.
    mismatches: Vec<(Micros, Micros)>,
}

impl ClockEvidence {
    /// Notes the steps that a record shows. Both arguments have the signed time first, and then `stored_at`.
    pub fn add_steps(&mut self, [signed_at, stored_at]: [Micros; 2], [signed, stored]: [Option<TimingAnomaly>; 2]) {
        self.signed_steps.extend(ClockStep::from_anomaly(signed_at, signed));
        self.stored_steps
            .extend(ClockStep::from_anomaly(stored_at, stored).map(|it| it.with_lead(signed_at, stored_at)));
    }

    pub fn add_mismatch(&mut self, signed_at: Micros, stored_at: Micros) {
        self.mismatches.push((signed_at, stored_at));
    }

    pub const fn is_empty(&self) -> bool {
        self.signed_steps.is_empty() && self.stored_steps.is_empty() && self.mismatches.is_empty()
    }

    pub fn append(&mut self, other: &mut ClockEvidence) {
        self.signed_steps.append(&mut other.signed_steps);
        self.stored_steps.append(&mut other.stored_steps);
        self.mismatches.append(&mut other.mismatches);
    }

    /// Returns the steps of the signed times that the database confirms: it either agrees with both of a step's times,
    /// or has a matching step of its own.
    pub fn into_confirmed_steps(self) -> Vec<ClockStep> {
        let mismatches: BTreeMap<Micros, Micros> = self.mismatches.into_iter().collect();
        let mut confirmed = Vec::new();
        for step in self.signed_steps {
            let stored_at = mismatches.get(&step.from).copied();
            let do_times_agree = stored_at.is_none() && !mismatches.contains_key(&step.to);
            if do_times_agree || self.stored_steps.iter().any(|stored| stored.explains(step.from, step.to)) {
                confirmed.push(step.with_lead(step.from, stored_at.unwrap_or(step.from)));
            }
        }
        confirmed
    }
}
