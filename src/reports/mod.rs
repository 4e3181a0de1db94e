//! The reports of the back office: rake, results, sessions, pairs of players, suspicious pairs and quick losses.
//!
//! They are derived data. `Reports` reads the feed, and stores what [`count`] makes of each entry. A [`Snapshot`]
//! answers questions about a prefix of the log. Commands never wait for either.

pub mod count;
pub mod facts;
mod pair;
mod period;
pub mod quick_losses;
mod rake;
mod results;
mod sessions;
mod snapshot;
pub mod suspicion;
mod update;

pub use pair::{PairReport, SharedHand};
pub use period::Period;
pub use rake::{Grouping, RakeReport, RakeRow};
pub use results::{Figures, Results};
pub use sessions::Session;
pub use snapshot::{Coverage, Scan, Snapshot};
pub(crate) use update::Reports;

/// The version of what is stored. Raise it when [`count`] or [`facts`] gives other results: dealers then rebuild.
pub(crate) const VERSION: i64 = 1;
