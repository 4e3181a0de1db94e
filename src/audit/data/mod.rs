//! The findings and the saved state of an audit, as plain data.

mod baselines;
mod finding;
mod results;

pub use baselines::{
    Addition, Additions, Baselines, ChainLink, ChangedSegment, ConductBaseline, LoggedEntry, SegmentHasher,
};
pub(crate) use baselines::{
    CHECKS_VERSION, ClosedBooks, DeckBatch, MIN_CHECKS_VERSION, OpenedDecks, Pins, Segments, StaffRecordVersion,
    TableBaseline, WalletBaseline,
};
pub use finding::{AuditWarning, Finding, FindingLocation, WarningKind};
pub use results::{AuditResult, Coverage, LogFinding, Progress, Report, Witness};
