//! Compares the timestamps in records with each other, and with the times at which the database stored them.
//!
//! A record gets its timestamp before it is stored, and a frozen dealer or a stalled connection can delay the write
//! indefinitely. A record that was stored late is therefore only a warning. No delay explains a record that was stored
//! before its timestamp, or at a time that has not come yet. Those are findings, unless other records show that the
//! clock was set back.

use std::collections::{BTreeMap, BTreeSet};

use crate::audit::context::{CLOCK_GAP, Findings, Inputs};
use crate::audit::data::{Finding, FindingLocation, WarningKind};
use crate::engine::{Hand, TableEvent};
use crate::history::rfc3339;
use crate::record::{HandRecord, Micros, Origin, TableRecord};
use crate::replay::{CLOCK_SET_BACK, LatestTimestamp, PlayedHand, TimingAnomaly};
use crate::store::{AuditedHand, StoredRecord};

/// A record whose `stored_at` is a finding, unless the clock was set back.
struct MisdatedRecord {
    at: FindingLocation,
    time: Micros,
    stored_at: Micros,
    seconds: u64,
}

/// The records whose times can be judged only after the whole replay, and the evidence that may excuse them.
#[derive(Default)]
pub struct TimeCheck {
    misdated: Vec<MisdatedRecord>,
    clock: ClockEvidence,
}

impl TimeCheck {
    pub fn merge(&mut self, mut other: TimeCheck) {
        self.misdated.append(&mut other.misdated);
        self.clock.append(&mut other.clock);
    }

    pub const fn is_empty(&self) -> bool {
        self.misdated.is_empty() && self.clock.is_empty()
    }

    /// Compares a record's timestamp, actor and request ID with the columns of its row.
    pub fn compare_origin(
        &mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        at: &FindingLocation,
        origin: &Origin,
        stored: &StoredRecord,
    ) {
        self.compare_time(inputs, findings, at, origin.at, stored.stored_at);
        if let Some(request) = &stored.request {
            findings.compare_stored_value(at, "the actor in its row", &request.actor, &origin.actor);
            findings.compare_stored_value(at, "the request id in its row", &request.id, &origin.request_id);
        }
    }

    /// Compares `time` with `stored_at`. Reports a late write as a warning, and any other mismatch as a finding.
    pub fn compare_time(
        &mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        at: &FindingLocation,
        time: Micros,
        stored_at: Micros,
    ) {
        let Some(seconds) = seconds_between(time, stored_at) else { return };
        self.clock.add_mismatch(time, stored_at);
        if !is_stored_later(time, stored_at) || inputs.is_in_future(stored_at) {
            self.misdated.push(MisdatedRecord { at: at.clone(), time, stored_at, seconds });
            return findings.add(Finding::Time { at: at.clone(), seconds });
        }
        let [time, stored_at] = [time, stored_at].map(rfc3339);
        let warning =
            format!("{at}: it was stored {seconds} s late: its time is {time}, and it was stored at {stored_at}");
        warn_of_stored_time(findings, at, warning, Mismatch::StoredLate);
    }

    /// Turns the findings of `compare_time` that a step of the clock explains into warnings. Call this after all
    /// records have been replayed, because a later record or another stream can show the step. Returns the steps.
    pub fn excuse_clock_steps(self, findings: &mut Findings) -> Vec<ClockStep> {
        let steps = self.clock.into_confirmed_steps();
        let mut excused = self.misdated;
        excused.retain(|it| steps.iter().any(|step| step.explains(it.time, it.stored_at)));

        let keys: BTreeSet<_> = excused.iter().map(|it| (it.at.to_string(), it.seconds)).collect();
        findings.withdraw(
            |finding| matches!(finding, Finding::Time { at, seconds } if keys.contains(&(at.to_string(), *seconds))),
        );
        for MisdatedRecord { at, time, stored_at, .. } in excused {
            let [time, stored_at] = [time, stored_at].map(rfc3339);
            let cause = "Other records show that the clock was set back";
            let warning = format!("{at}: its time is {time}, but it was stored at {stored_at}. {cause}");
            warn_of_stored_time(findings, &at, warning, Mismatch::ClockSetBack);
        }
        steps
    }

    /// Calls `observe` with each of a record's two times and its timeline: first the signed time, and then `stored_at`.
    /// Warns if the signed time is earlier than that of a record before it.
    pub fn check_order<T>(
        &mut self,
        findings: &mut Findings,
        at: &FindingLocation,
        [signed, stored]: &mut [T; 2],
        [signed_at, stored_at]: [Micros; 2],
        observe: impl Fn(&mut T, Micros) -> Option<TimingAnomaly>,
    ) {
        let step_back = observe(signed, signed_at);
        self.clock.add_steps([signed_at, stored_at], [step_back, observe(stored, stored_at)]);
        if let Some(step_back) = step_back {
            findings.warn(WarningKind::RecordOutOfOrder, at, &format!("{step_back}. {CLOCK_SET_BACK}"));
        }
    }
}

/// The harmless explanation of a difference between a record's timestamp and its `stored_at`.
#[derive(Clone, Copy)]
enum Mismatch {
    StoredLate,
    ClockSetBack,
}

fn warn_of_stored_time(findings: &mut Findings, at: &FindingLocation, warning: String, mismatch: Mismatch) {
    let (record_kind, transfer_kind, listed_time) = match mismatch {
        Mismatch::StoredLate => (WarningKind::RecordStoredLate, WarningKind::TransferStoredLate, "the later time"),
        Mismatch::ClockSetBack => {
            (WarningKind::RecordMisdated, WarningKind::TransferMisdated, "the time at which it was stored")
        }
    };

    let is_transfer = at.table.is_none();
    if is_transfer {
        let warning = format!("{warning}. Lists of transfers and the feed use {listed_time}");
        findings.warn_without_limit(transfer_kind, warning);
    } else {
        findings.warn_of_late_record(record_kind, warning);
    }
}

/// Checks the timestamp embedded in a hand's ID, because hands are filtered and sorted by that timestamp. The ID
/// and the first record use the same clock reading, so no delay can explain a difference between them.
pub fn check_hand_id_timestamp(
    findings: &mut Findings,
    at: &FindingLocation,
    stored: &AuditedHand,
    played: &PlayedHand,
) {
    let in_id = stored.id.began_at();
    let in_record = played.log.began_at;
    let Some(first) = stored.records.first().filter(|_| seconds_between(in_id, in_record).is_some()) else {
        return;
    };
    // Use the gap between the first record's timestamp and `stored_at` only if the record was stored late. A record
    // that was stored before its timestamp has already been reported.
    let late = seconds_between(in_record, first.stored_at).filter(|_| is_stored_later(in_record, first.stored_at));
    if let Some(seconds) = seconds_between(in_id, first.stored_at).or(late) {
        findings.add(Finding::Time { at: at.clone(), seconds });
    }
}

/// Returns the difference between two times, rounded to seconds, if it exceeds the tolerance.
fn seconds_between(one: Micros, other: Micros) -> Option<u64> {
    let gap = one.0.abs_diff(other.0);
    (gap > CLOCK_GAP).then(|| gap.saturating_add(500_000) / 1_000_000)
}

fn is_stored_later(time: Micros, stored_at: Micros) -> bool {
    time < stored_at && time.is_in_range() && stored_at.is_in_range()
}

/// Checks that the records of a table and its hands are in chronological order.
///
/// A record with an earlier timestamp than its predecessor can indicate fraud, such as a hand that ignores a change to
/// its table. But a clock can also be set back, so this is reported as a warning, not as a finding.
#[derive(Clone, Copy, Default)]
pub struct Timelines {
    pub hands: LatestTimestamp,
    pub table: LatestTimestamp,
}

impl Timelines {
    /// Checks a hand record's `time`. A deal must come after the previous hand and the previous table record, and
    /// before the next table record.
    pub fn check_hand_time(&mut self, record: &HandRecord, time: Micros) -> Option<TimingAnomaly> {
        if record.start.is_none() {
            return self.hands.observe_timestamp(time);
        }
        self.hands = self.hands.max(self.table);
        let step_back = self.hands.observe_timestamp(time);
        self.table = self.hands;
        step_back
    }

    /// Checks a table record's `time`. Some events must also come after the end of the table's latest hand.
    pub fn check_table_time(&mut self, latest: &Hand, record: &TableRecord, time: Micros) -> Option<TimingAnomaly> {
        let needs_end = match record.event {
            TableEvent::DeckOpened { hand, .. } => hand == latest.number(),
            TableEvent::SeatLeft { seat, .. } => latest.player(seat).is_some(),
            TableEvent::TableClosed => true,
            _ => false,
        };
        if needs_end {
            self.table = self.table.max(std::mem::take(&mut self.hands));
        }
        self.table.observe_timestamp(time)
    }
}

// Decides whether the records show that the clock was set back.
//
// A dealer can sign any time, and the database's owner can change any `stored_at`, so a step counts only if both kinds
// of time show it. They need not show it at the same record: `stored_at` steps at once, but each dealer signs with the
// old time until it next reads the database's clock.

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
    fn add_steps(&mut self, [signed_at, stored_at]: [Micros; 2], [signed, stored]: [Option<TimingAnomaly>; 2]) {
        self.signed_steps.extend(ClockStep::from_anomaly(signed_at, signed));
        self.stored_steps
            .extend(ClockStep::from_anomaly(stored_at, stored).map(|it| it.with_lead(signed_at, stored_at)));
    }

    fn add_mismatch(&mut self, signed_at: Micros, stored_at: Micros) {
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
    fn into_confirmed_steps(self) -> Vec<ClockStep> {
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
