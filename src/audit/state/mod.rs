//! The state that an auditor keeps between runs, and the rules for its findings. It uses the API's message types,
//! because its file stores them.

mod format;
mod history;
mod saved_findings;

pub use format::{read, write};
pub use history::{EarlierRuns, ReportedWarnings, State};
pub use saved_findings::{
    Acknowledged, CompletedRun, HouseIdentity, MAX_FINDINGS, is_about_lost_decks, is_about_unchecked_decks, parse_id,
    parse_reason,
};
