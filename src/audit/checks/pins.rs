//! Compares the unsigned values that answers depend on with what earlier audits saw.

use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{ChangedSegment, Finding, FindingLocation, Pins, SegmentHasher, Segments};
use crate::history::rfc3339;
use crate::ledger::{TableId, WalletKey};
use crate::record::Micros;

/// Checks one column of a wallet's transfers or of a table's hands. It does nothing in an audit without a state file.
pub struct PinnedColumn {
    hasher: Option<SegmentHasher>,
    at: FindingLocation,
    /// The column and its rows, as a finding names them.
    label: &'static str,
}

impl PinnedColumn {
    /// Starts the check of `stored_at` after the wallet's record `start`.
    pub fn transfer_times(inputs: &Inputs<'_>, wallet: &WalletKey, start: u64) -> PinnedColumn {
        let hasher = start_hasher(inputs, |pins| pins.transfer_times.get(wallet), start);
        PinnedColumn { hasher, at: FindingLocation::wallet(wallet.clone()), label: "`stored_at` of records" }
    }

    /// Starts the check of `ended` after the table's hand `start`.
    pub fn end_numbers(inputs: &Inputs<'_>, table: TableId, start: u64) -> PinnedColumn {
        let hasher = start_hasher(inputs, |pins| pins.end_numbers.get(&table), start);
        PinnedColumn { hasher, at: FindingLocation::table(table), label: "`ended` of hands" }
    }

    /// Checks the value of the record or hand with this number.
    pub fn check_value(&mut self, findings: &mut Findings, number: u64, value: i64, is_logged: bool) {
        let changed = self.hasher.as_mut().and_then(|hasher| hasher.add_value(number, value, is_logged));
        let Some(ChangedSegment { numbers, hash }) = changed else { return };

        // With the hash in the text, an acknowledgement does not cover a further change.
        let what = format!(
            "{} {} to {} has changed in at least one row since an earlier check (hash {}). Compare it with a backup",
            self.label,
            numbers.start(),
            numbers.end(),
            hex::encode(&hash[..16])
        );
        findings.add(Finding::Record { at: self.at.clone(), what });
    }

    /// Returns the segments to save, or `None` if there is nothing new to save.
    pub fn finish(self) -> Option<Segments> {
        self.hasher.map(SegmentHasher::finish).filter(|segments| !segments.is_empty())
    }
}

fn start_hasher<'a>(
    inputs: &Inputs<'a>,
    find: impl FnOnce(&'a Pins) -> Option<&'a Segments>,
    start: u64,
) -> Option<SegmentHasher> {
    SegmentHasher::new(find(&inputs.earlier?.pins).map_or(&[], Vec::as_slice), start)
}

/// Compares a table's `created_at` with the value that an earlier audit saw, or else adds it to `new`. Call this only
/// if the table's first record is logged, because a failover can lose a newer table.
pub fn check_creation_time(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    new: &mut Pins,
    table: TableId,
    created_at: Micros,
) {
    let Some(earlier) = inputs.earlier else { return };
    match earlier.pins.creation_times.get(&table) {
        None => _ = new.creation_times.insert(table, created_at.0),
        Some(&seen) if seen == created_at.0 => {}
        Some(&seen) => {
            let [found, seen] = [created_at, Micros(seen)].map(rfc3339);
            let what = format!("`created_at` in its row is {found}, but an earlier check saw {seen}");
            findings.add(Finding::Record { at: FindingLocation::table(table), what });
        }
    }
}
