//! The findings and the saved state of an audit, as plain data.

mod baselines;
mod finding;
mod opened_decks;
mod results;

pub use baselines::{Baselines, ChainLink, ConductBaseline, LoggedEntry};
pub(crate) use baselines::{CHECKS_VERSION, MIN_CHECKS_VERSION, StaffRecordVersion, TableBaseline, WalletBaseline};
pub use finding::{Finding, FindingLocation};
pub(crate) use opened_decks::{DeckBatch, OpenedDecks};
pub use results::{AuditResult, Coverage, LogFinding, Progress, Report, Witness};
