//! Replays the players' suspension cases from the staff records.

use std::collections::BTreeMap;

use crate::record::Micros;
use crate::store::staff::{StaffKind, StaffRecord, StaffRequest};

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
