//! The back-office reports: books, balances, rake, results, sessions, pairs, suspicious pairs and quick losses.
//!
//! Reports are derived data. `Reports` reads the feed, and stores the rows that [`count`] derives from each entry. A
//! [`Snapshot`] runs queries over the log's entries up to a fixed point. Commands never wait for these updates or
//! queries.

#[expect(missing_docs, reason = "only `internal` exports it")]
mod books;
pub mod count;
mod currencies;
pub mod facts;
mod pair;
mod period;
pub mod quick_losses;
mod rake;
mod results;
mod sessions;
mod snapshot;
pub mod suspicion;
mod totals;
mod update;

pub use books::{Balances, BalancesReport, BooksRow, Finality, Movements, PeriodBooks, ReadTime, current_books};
pub(crate) use currencies::{Catalogue, RoomCurrency};
pub use pair::{PairReport, SharedHand};
pub use period::Period;
pub use rake::{Grouping, RakeReport, RakeRow};
pub use results::{PlayerTotals, Results};
pub use sessions::Session;
pub use snapshot::{Coverage, Scan, Snapshot};
pub(crate) use update::Reports;

/// The version of the stored report data. Increase it when the output of [`count`] or [`facts`] changes, so that
/// dealers rebuild the reports.
pub const VERSION: i64 = 2;
