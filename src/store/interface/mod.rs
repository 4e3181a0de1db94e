//! What the rest of the crate knows of a store: its traits, and the types in their signatures.

pub(crate) mod audit;
mod catch_up;
pub(super) mod commit;
mod confirm;
mod confirmations;
mod currencies;
mod deck_keys;
mod error;
pub(super) mod hand_lists;
mod lease;
mod link;
mod lists;
pub(super) mod log;
pub(crate) mod months;
mod parts;
pub(crate) mod reports;
#[expect(missing_docs, reason = "only `internal` exports it")]
pub(crate) mod staff;
#[expect(missing_docs, reason = "only `internal` exports it")]
pub(crate) mod stamps;
mod state;
mod store;
#[expect(missing_docs, reason = "only `internal` exports it")]
pub(crate) mod tournaments;
pub(crate) mod webhooks;
pub(super) mod writable;

pub use audit::bulk::{BulkAudit, DealtHand, HandSweep, SweptHand, SweptRange};
pub use audit::log::{HandColumns, KnownLeaf, LogAudit, TableColumns};
pub use audit::records::{AuditReads, AuditedHand, Orphan, Row, StoredRecord, StoredTransfer, StoredWallet, Total};
pub use audit::reports::{ReportAudit, StoredHand as StoredHandRow, StoredOpening, StoredSeat, StoredSum, SumId};
pub use audit::rows::{RepeatedLeaf, RowAudit};
pub use audit::schema::{MissingKey, SchemaAudit, SchemaComparison};
pub use catch_up::{CatchUp, Progress};
pub use commit::{Act, Commit, Deal, End, NewTransfer, RequestKey, TableChange};
pub(crate) use commit::{encode_guests, idle_check_delay_ms, turn_check_delay_ms};
pub(crate) use confirmations::{CallReads, ReadNumber};
pub use currencies::{CurrencyLists, CurrencyUse};
pub use deck_keys::{DeckKeys, ResealedDeck, SealedDeck, StoredDeck};
pub use error::StoreError;
pub use hand_lists::{HandEnd, HandLists, HandQuery, HandWithRecords};
pub use lease::LeaseStore;
pub(crate) use link::LinkFault;
pub use link::{Heartbeat, Link};
pub(super) use lists::requested_side_sql;
pub use lists::{
    ListedTable, LobbyFilter, PaymentQuery, PlayerTransferQuery, TransferCursor, TransferQuery, TransferScope,
    WalletFilter, WalletLists,
};
pub use log::{HeadUpdate, LinkedRecord, LogStore, StoredLeaf, StoredLog};
pub use parts::Parts;
pub use stamps::{Instance, Reach, StampStore, Stamps};
pub use state::{Epoch, LatestHand, OpenHand, PlayTotals, Position, SeenTable, StoredHand, StoredTable};
pub use store::Store;
pub(crate) use writable::Writable;
