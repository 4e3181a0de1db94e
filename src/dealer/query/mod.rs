//! Read-only requests. They never wait for a command.

mod attribution;
mod deck_keys;
mod export;
mod feed;
mod hands;
mod histories;
mod openings;
mod proofs;
mod reports;
mod staff;
mod table_reader;
mod tables;
mod wallets;

pub(crate) use attribution::{Attribution, HandActors};
pub use deck_keys::DeckKey;
pub use export::{Export, ExportedHand};
pub use hands::{OpenHand, PendingStep};
pub use histories::{HandHistory, ListedHand};
pub(crate) use openings::{DeckOpening, OpeningFilter, OpeningPage};
pub use proofs::CardProofs;
pub(crate) use proofs::RecordPage;
pub(crate) use reports::{BalancesPage, BalancesQuery, ReportPage, ReportQuery, ResultsWithNames};
pub(crate) use tables::ChangePage;
pub use tables::{Lobby, LobbyCursor};
