//! Checks the staff records. They are not in the signed log, so a change can be detected only by comparing them with an
//! earlier audit.

use std::collections::{BTreeMap, BTreeSet};

use super::baselines::StaffRecordVersion;
use super::context::Audit;
use super::rows::{PAGE, Rows};
use super::{Finding, Place};
use crate::history::rfc3339;
use crate::store::StoreError;
use crate::store::staff::{StaffQuery, StaffRecord, StaffRequest};

impl Audit<'_> {
    /// Checks for missing or changed staff records. There are few of them, so even an incremental audit reads them all.
    pub(super) async fn check_staff_records(&mut self) -> Result<(), StoreError> {
        let mut seen = self.incremental.map(|since| since.earlier.staff.clone()).unwrap_or_default();
        let mut stored = match self.read_staff_records().await {
            // The schema is too old, or the database role is not allowed to read staff records. Tolerate this only if
            // no earlier audit saw a staff record, because otherwise the error could hide that records were deleted.
            Err(StoreError::Unusable(why)) if seen.is_empty() => {
                if self.incremental.is_some() {
                    self.warn(&Place::default(), &format!("the staff records cannot be read: {why}"));
                }
                return Ok(());
            }
            stored => stored?,
        };
        let mut previous = 0;
        for number in seen.keys().chain(stored.keys()).copied().collect::<BTreeSet<u64>>() {
            let gap = match number - previous {
                0 | 1 => None,
                2 => Some(format!("staff record {} is missing", number - 1)),
                _ => Some(format!("staff records {} to {} are missing", previous + 1, number - 1)),
            };
            let lost = update_seen_versions(seen.entry(number).or_default(), stored.remove(&number)).into_iter().map(
                |version| {
                    let summary = version.summary;
                    let hash = hex::encode(&version.hash[..16]);
                    format!("staff record {number} is missing or changed: an earlier check saw {summary} (hash {hash})")
                },
            );
            for what in gap.into_iter().chain(lost) {
                self.add_finding(Finding::Record { at: Place::default(), what });
            }
            previous = number;
        }
        self.with_next_baselines(|reached| reached.staff = seen);
        Ok(())
    }

    async fn read_staff_records(&mut self) -> Result<BTreeMap<u64, StaffRecordVersion>, StoreError> {
        let mut versions = BTreeMap::new();
        let Some(store) = self.store.parts().staff else { return Ok(versions) };
        let number = |record: &StaffRecord| record.number.unsigned_abs();
        let after = |number: u64| StaffQuery::From(i64::try_from(number + 1).unwrap_or(i64::MAX));
        let mut rows = Rows::new(0, PAGE, number, |last, limit| store.staff_records(after(last), limit));
        while let Some(record) = self.next_row(&Place::default(), &mut rows, |_| true).await? {
            let StaffRequest { kind, subject, caller, .. } = &record.request;
            let summary = format!("`{}` of {subject:?} by {caller:?} at {}", kind.name(), rfc3339(record.at));
            versions.insert(number(&record), StaffRecordVersion { summary, hash: record.digest() });
        }
        Ok(versions)
    }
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
