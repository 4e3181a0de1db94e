//! Selects the warnings that need a person, for `--fail-on-warnings`.

use sha2::{Digest, Sha256};

use crate::audit::state::ReportedWarnings;
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::pb::{WarningCode, WarningCount};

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

/// The warnings of one run that need a person, and have not been reported yet.
#[derive(Default)]
pub(super) struct SeriousWarnings {
    about_records: Vec<String>,
    /// The names of the codes. These come from the counts, because the list of warnings is capped.
    gaps: Vec<String>,
}

impl SeriousWarnings {
    /// Selects from the listed warnings, each with its code, and from the counts of all warnings.
    pub fn select<'a>(
        listed: impl Iterator<Item = (&'a i32, &'a String)>,
        counts: &[WarningCount],
        reported: &ReportedWarnings,
    ) -> SeriousWarnings {
        let is_among = |codes: &[WarningCode], code: i32| codes.iter().any(|known| i32::from(*known) == code);
        let new = listed.filter(|(code, text)| is_among(&ABOUT_RECORDS, **code) && !reported.contains(&hash(text)));
        let gaps = counts.iter().filter(|entry| entry.count > 0 && is_among(&ABOUT_GAPS, entry.code));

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

/// Returns the name of a warning's code in JSON. A newer service can send a code that this program does not know.
pub(super) fn warning_code_name(code: i32) -> String {
    let name = WarningCode::try_from(code).map_or("UNKNOWN", |code| code.as_str_name());
    name.trim_start_matches("WARNING_CODE_").to_lowercase()
}
