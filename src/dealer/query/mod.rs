//! Read-only requests. They never wait for a command.

mod attribution;
mod books;
mod currencies;
mod deck_keys;
mod export;
mod feed;
mod hands;
mod histories;
mod openings;
mod payments;
mod proofs;
mod reports;
mod results;
mod staff;
mod table_changes;
mod table_reader;
mod tables;
mod wallets;

pub(crate) use attribution::{Attribution, HandActors};
pub(crate) use books::{BalancesPage, BalancesQuery};
pub use deck_keys::DeckKey;
pub use export::Export;
pub use export::ExportedHand;
pub use hands::{OpenHand, PendingStep};
pub use histories::{HandHistory, ListedHand};
pub(crate) use openings::{DeckOpening, OpeningFilter, OpeningPage};
pub use proofs::CardProofs;
pub(crate) use proofs::RecordPage;
pub(crate) use reports::{ReportPage, ReportQuery};
pub(crate) use results::ResultsWithNames;
pub(crate) use table_changes::ChangePage;
pub use tables::{Lobby, LobbyCursor};
