//! The findings and the saved state of an audit, as plain data.

mod baselines;
mod chain_link;
mod closed_books;
mod finding;
mod opened_decks;
mod pins;
mod results;
mod warning;

pub use baselines::{Baselines, ConductBaseline, LoggedEntry};
pub(crate) use baselines::{CHECKS_VERSION, MIN_CHECKS_VERSION, StaffRecordVersion, TableBaseline, WalletBaseline};
pub use chain_link::ChainLink;
pub(crate) use closed_books::ClosedBooks;
pub use closed_books::{Addition, Additions};
pub use finding::{Finding, FindingLocation};
pub(crate) use opened_decks::{DeckBatch, OpenedDecks};
pub use pins::{ChangedSegment, SegmentHasher};
pub(crate) use pins::{Pins, Segments};
pub use results::{AuditResult, Coverage, LogFinding, Progress, Report, Witness};
pub use warning::{AuditWarning, WarningKind};
