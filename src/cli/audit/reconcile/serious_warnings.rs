//! Selects the warnings that need a person, for `--fail-on-warnings`.

use std::collections::BTreeSet;

use sha2::{Digest, Sha256};

use super::outcome::{CheckOutcome, warning_code_name};
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::pb::WarningCode;

/// Exit code: there are no findings, but a warning needs a person.
const SERIOUS_WARNING: u8 = 4;

/// The warnings about a record that may have harmed a player. Records never change, and each full check repeats its
/// warnings, so each is reported only once.
const ABOUT_RECORDS: [WarningCode; 5] = [
    WarningCode::PlayInSuspension,
    WarningCode::WithdrawalInSuspension,
    WarningCode::DealInStop,
    WarningCode::StaffRecordMisdated,
    WarningCode::EarlyTimeout,
];

/// The warnings about a part that was not checked. They are reported until their cause is fixed.
const ABOUT_GAPS: [WarningCode; 5] = [
    WarningCode::ReportsNotChecked,
    WarningCode::StaffRecordsNotChecked,
    WarningCode::SchemaNotChecked,
    WarningCode::TournamentClocksNotChecked,
    WarningCode::CheckpointKeyUnknown,
];

/// The hashes of the warnings about records that earlier runs have reported.
pub(super) type ReportedWarnings = BTreeSet<String>;

/// The warnings of one run that need a person, and have not been reported yet.
#[derive(Default)]
pub(super) struct SeriousWarnings {
    about_records: Vec<String>,
    /// The names of the codes. These come from the counts, because the list of warnings is capped.
    gaps: Vec<String>,
}

impl SeriousWarnings {
    pub fn select(outcome: &CheckOutcome, reported: &ReportedWarnings) -> SeriousWarnings {
        let is_among = |codes: &[WarningCode], code: i32| codes.iter().any(|known| i32::from(*known) == code);
        let listed = outcome.warning_codes.iter().zip(&outcome.warnings);
        let new = listed.filter(|(code, text)| is_among(&ABOUT_RECORDS, **code) && !reported.contains(&hash(text)));
        let gaps = outcome.warning_counts.iter().filter(|entry| entry.count > 0 && is_among(&ABOUT_GAPS, entry.code));

        SeriousWarnings {
            about_records: new.map(|(_, text)| text.clone()).collect(),
            gaps: gaps.map(|entry| warning_code_name(entry.code)).collect(),
        }
    }

    pub fn mark_reported(&self, reported: &mut ReportedWarnings) {
        reported.extend(self.about_records.iter().map(|text| hash(text)));
    }

    /// Prints the warnings, and returns the exit code of a run that would otherwise end with `code`.
    pub fn report(&self, code: u8) -> u8 {
        for line in self.about_records.iter().chain(&self.gaps) {
            warn(&format!("investigate this warning: {line}"));
        }

        let has_any = !self.about_records.is_empty() || !self.gaps.is_empty();
        if has_any && code == CLEAN { SERIOUS_WARNING } else { code }
    }
}

fn hash(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..16])
}
