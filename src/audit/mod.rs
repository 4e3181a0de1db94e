//! Audits the database: checks that it is consistent, and that its signed log matches external checkpoints. An audit
//! only reads, and trusts nothing merely because it is stored.
//!
//! Play can continue during an audit. The row of a table or wallet is a snapshot of its state. The audit replays the
//! records up to that snapshot, and those records never change.
//!
//! The layers are, from the bottom: `data`, `context`, `checks`, `replay`, `run`, and then `entry` and `state`. Start
//! reading at `run`.

mod checks;
mod context;
mod data;
mod entry;
mod replay;
mod run;
pub(crate) mod state;

pub(crate) use checks::books::ReplayedBooks;
pub(crate) use checks::decks::contents::SEED_DAYS;
pub(crate) use checks::schema::is_about_schema;
pub(crate) use data::Coverage;
pub use data::{AuditResult, AuditWarning, Finding, FindingLocation, Progress, WarningKind};
pub(crate) use entry::check_only_schema;
pub use entry::{AuditWithWarnings, UnfinishedAudit, reconcile_with_warnings};
pub(crate) use internal::*;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::context::{Extent, Pace, Scope};
    pub use super::data::{Baselines, Report, Witness};
    pub use super::entry::{IntactTable, VerifyTableError, check, check_since, verify_table};
}
