//! Checks the staff records. They are not in the signed log, so they are checked against each other, and against the
//! versions that an earlier audit saw.

use std::collections::{BTreeMap, BTreeSet};

use crate::audit::checks::times::ClockStep;
use crate::audit::context::{CLOCK_GAP, Findings, Inputs, PAGE, Rows};
use crate::audit::data::{Baselines, Finding, FindingLocation, StaffRecordVersion, WalletBaseline, WarningKind};
use crate::history::rfc3339;
use crate::record::Micros;
use crate::replay::{CLOCK_SET_BACK, LatestTimestamp, TimingAnomaly};
use crate::store::StoreError;
use crate::store::staff::{StaffKind, StaffQuery, StaffRecord, StaffRequest};

/// The staff records as they were when the audit began.
#[derive(Default)]
pub struct StaffHistory {
    versions: BTreeMap<u64, StaffRecordVersion>,
    pub cases: Cases,
    /// The records of seizures whose case was open.
    pub seizures: Vec<StaffRecord>,
    /// The step of each record whose time is earlier than that of a record before it, by the record's number.
    pub steps: BTreeMap<i64, ClockStep>,
}

impl StaffHistory {
    pub fn last_number(&self) -> u64 {
        self.versions.keys().next_back().copied().unwrap_or_default()
    }
}

/// Reads and replays the staff records. There are few of them, so even an incremental audit reads them all. Returns
/// `None` if an audit of one table may not read them.
pub async fn replay_staff_records(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
) -> Result<Option<StaffHistory>, StoreError> {
    let records = match read_staff_records(inputs, findings, 0).await {
        // With only a warning, the house could hide play during a suspension by revoking a grant.
        Err(StoreError::Unusable(why)) if inputs.scope.only.is_none() => {
            return Err(StoreError::Unusable(format!(
                "the staff records cannot be read, so suspensions and stops cannot be checked. The login needs SELECT \
                 on all rows of staff_records: {why}"
            )));
        }
        Err(StoreError::Unusable(why)) => {
            let what = format!("the staff records cannot be read: {why}");
            findings.warn(WarningKind::StaffRecordsNotChecked, &FindingLocation::default(), &what);
            return Ok(None);
        }
        records => records?,
    };

    if inputs.scope.only.is_none() {
        check_first_number(inputs, findings).await?;
    }

    let mut history = StaffHistory::default();
    let mut timeline = LatestTimestamp::default();
    for record in records {
        let StaffRecord { number, at, request: StaffRequest { kind, subject, caller, .. }, .. } = &record;
        let validity = history.cases.apply(&record);
        if *kind == StaffKind::Seize && validity.is_ok() {
            history.seizures.push(record.clone());
        }
        let step_back = timeline.observe_timestamp(*at);
        history.steps.extend(ClockStep::from_anomaly(*at, step_back).map(|step| (*number, step)));

        // An audit of one table needs the cases, but reports only on that table.
        if inputs.scope.only.is_none() {
            if let Err(what) = validity {
                findings.add(Finding::Replay { at: FindingLocation::default(), what });
            }
            check_staff_time(inputs, findings, &record, step_back);
        }

        let summary = format!("`{}` of {subject:?} by {caller:?} at {}", kind.name(), rfc3339(*at));
        history.versions.insert(number.unsigned_abs(), StaffRecordVersion { summary, hash: record.digest() });
    }

    Ok(Some(history))
}

/// Reports a staff record with a number below 1. Dealers would obey it, but the replay starts at 1.
async fn check_first_number(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let store = inputs.store.parts().staff;
    let at = FindingLocation::default();

    let first = store.staff_records(StaffQuery::From(i64::MIN), 1).await;
    if let Some([StaffRecord { number: number @ ..1, .. }]) = findings.report_if_corrupt(&at, first)?.as_deref() {
        let what = format!("there is a staff record {number}, but the first one should be 1");
        findings.add(Finding::Record { at, what });
    }
    Ok(())
}

fn check_staff_time(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    &StaffRecord { number, at, .. }: &StaffRecord,
    step_back: Option<TimingAnomaly>,
) {
    if !at.is_in_range() {
        let what = format!("staff record {number} has an invalid time");
        return findings.add(Finding::Record { at: FindingLocation::default(), what });
    }
    let is_backdated = inputs.earlier.is_some_and(|earlier| is_record_backdated(earlier, number.unsigned_abs(), at));
    let anomaly = match step_back {
        Some(step_back) => step_back.to_string(),
        None if inputs.is_in_future(at) => format!("its time {} is in the future", rfc3339(at)),
        None if is_backdated => format!("its time {} is before the last check, which did not see it", rfc3339(at)),
        None => return,
    };
    let what = format!("{anomaly}. {CLOCK_SET_BACK}");
    findings.warn(WarningKind::StaffRecordMisdated, &format!("database: staff record {number}"), &what);
}

/// Checks for missing or changed staff records. Returns the versions to save for the next audit.
pub fn check_staff_record_versions(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    staff: Option<&StaffHistory>,
) -> BTreeMap<u64, Vec<StaffRecordVersion>> {
    let Some(StaffHistory { versions: stored, .. }) = staff else { return BTreeMap::new() };

    let mut seen = inputs.earlier.map_or_default(|earlier| earlier.staff.clone());
    let mut previous = 0;
    for number in seen.keys().chain(stored.keys()).copied().collect::<BTreeSet<u64>>() {
        let gap = match number - previous {
            0 | 1 => None,
            2 => Some(format!("staff record {} is missing", number - 1)),
            _ => Some(format!("staff records {} to {} are missing", previous + 1, number - 1)),
        };
        let lost = update_seen_versions(seen.entry(number).or_default(), stored.get(&number).cloned()).into_iter().map(
            |version| {
                let summary = version.summary;
                let hash = hex::encode(&version.hash[..16]);
                format!("staff record {number} is missing or changed: an earlier check saw {summary} (hash {hash})")
            },
        );

        for what in gap.into_iter().chain(lost) {
            findings.add(Finding::Record { at: FindingLocation::default(), what });
        }
        previous = number;
    }

    seen
}

/// Reads the staff records after number `last`.
pub async fn read_staff_records(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    last: u64,
) -> Result<Vec<StaffRecord>, StoreError> {
    let mut records = Vec::new();
    let store = inputs.store.parts().staff;
    let number = |record: &StaffRecord| record.number.unsigned_abs();
    let after = |number: u64| StaffQuery::From(i64::try_from(number + 1).unwrap_or(i64::MAX));
    let mut rows = Rows::new(last, PAGE, number, |last, limit| store.staff_records(after(last), limit));
    while let Some(record) = rows.next_row(findings, &FindingLocation::default(), |_| true).await? {
        records.push(record);
    }
    Ok(records)
}

/// Adds the stored version of a staff record to `seen`, and returns the other versions in `seen`. Every further change
/// therefore gives a new finding. If the original version is restored, the others are forgotten.
fn update_seen_versions(
    seen: &mut Vec<StaffRecordVersion>,
    stored: Option<StaffRecordVersion>,
) -> Vec<StaffRecordVersion> {
    let hash = stored.as_ref().map(|version| version.hash);
    match seen.iter().position(|version| Some(version.hash) == hash) {
        Some(0) => seen.truncate(1),
        Some(_) => {}
        None => seen.extend(stored),
    }
    seen.iter().filter(|version| Some(version.hash) != hash).cloned().collect()
}

/// Whether a staff record is new, although it is older than a transfer that the `earlier` audit checked. This is false
/// if that audit saw no staff record, because it may have been unable to read them.
fn is_record_backdated(earlier: &Baselines, number: u64, at: Micros) -> bool {
    let is_later = |wallet: &WalletBaseline| wallet.time > Some(at.0.saturating_add_unsigned(CLOCK_GAP));
    earlier.staff.last_key_value().is_some_and(|(last, _)| *last < number) && earlier.wallets.values().any(is_later)
}

/// The history of every player who has a suspension or a reinstatement.
#[derive(Clone, Default)]
pub struct Cases(BTreeMap<String, PlayerCases>);

#[derive(Clone, Default)]
struct PlayerCases {
    /// The latest request of each case, by case ID.
    latest: BTreeMap<String, StaffKind>,
    changes: Vec<Change>,
}

/// A staff record, and the kind that is in effect for its player afterwards.
#[derive(Clone, Copy)]
struct Change {
    number: i64,
    at: Micros,
    kind: StaffKind,
}

/// An unbroken period in which something was forbidden for a player.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Suspension {
    /// The number of the staff record that began it.
    pub number: i64,
    pub start: Micros,
    /// `None` if it is still in effect.
    pub end: Option<Micros>,
}

impl Suspension {
    /// Whether `time` is inside the period, and more than `margin` microseconds away from both ends.
    pub fn contains(&self, time: Micros, margin: u64) -> bool {
        time.0 > self.start.0.saturating_add_unsigned(margin)
            && self.end.is_none_or(|end| time.0.saturating_add_unsigned(margin) < end.0)
    }
}

impl Cases {
    /// Applies the next staff record. Returns what is wrong with it, if no dealer could have stored it.
    pub fn apply(&mut self, record: &StaffRecord) -> Result<(), String> {
        let StaffRecord { number, at, request: StaffRequest { kind, subject, case_id, .. }, effective_kind } = record;
        if *kind == StaffKind::Seize && !self.is_open(subject, case_id) {
            return Err(format!(
                "staff record {number} seizes chips of {subject:?} in the case {case_id:?}, which was not open"
            ));
        }

        let mut expected = *kind;
        if kind.is_suspension() || *kind == StaffKind::Reinstate {
            let player = self.0.entry(subject.clone()).or_default();
            // The shared case has no ID and always exists, so it can be reinstated without a suspension.
            if *kind == StaffKind::Reinstate && !case_id.is_empty() && !player.latest.contains_key(case_id) {
                return Err(format!(
                    "staff record {number} reinstates {subject:?} in the case {case_id:?}, which was never opened"
                ));
            }

            player.latest.insert(case_id.clone(), *kind);
            let is_open = |kind: &StaffKind| player.latest.values().any(|latest| latest == kind);
            expected =
                [StaffKind::Freeze, StaffKind::Suspend].into_iter().find(is_open).unwrap_or(StaffKind::Reinstate);
            player.changes.push(Change { number: *number, at: *at, kind: expected });
        }

        if *effective_kind == expected {
            return Ok(());
        }
        let [stored, expected] = [effective_kind.name(), expected.name()];
        Err(format!("staff record {number} of {subject:?} has the kind `{stored}`, replay gives `{expected}`"))
    }

    fn is_open(&self, player: &str, case_id: &str) -> bool {
        self.0.get(player).and_then(|player| player.latest.get(case_id)).is_some_and(|kind| kind.is_suspension())
    }

    /// Lists the periods in which the kind in effect for `player` satisfied `forbids`.
    pub fn suspensions(&self, player: &str, forbids: impl Fn(StaffKind) -> bool) -> Vec<Suspension> {
        let mut periods: Vec<Suspension> = Vec::new();
        for &Change { number, at, kind } in self.0.get(player).map_or(&[][..], |player| &player.changes) {
            match (periods.last_mut().filter(|last| last.end.is_none()), forbids(kind)) {
                (None, true) => periods.push(Suspension { number, start: at, end: None }),
                (Some(open), false) => open.end = Some(at),
                _ => {}
            }
        }
        periods
    }
}
