//! Filters and rows for listing tables and transfers.

use super::audit::records::StoredTransfer;
use crate::engine::{Chips, Currencies, PlayerId};
use crate::ledger::{TableId, WalletKey};
use crate::record::{ChainedRecord, Micros, Seq, Tip};

/// A filter for listing tables. A table must match every field that is set.
///
/// The store does not filter tournament tables by stakes, because their stakes rise over time without a write to the
/// database. The dealer filters those tables itself.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LobbyFilter {
    /// If true, matches only tables with a free seat.
    pub free_seat: bool,
    /// If set, matches only tables with at least this small bet.
    pub min_small_bet: Option<Chips>,
    /// If set, matches only tables with at most this small bet.
    pub max_small_bet: Option<Chips>,
    /// If set, matches only tables where this player sits.
    pub player: Option<PlayerId>,
    /// Whether to include closed tables.
    pub closed: bool,
    /// The currencies to match.
    pub currencies: Currencies,
    /// If set, hides private tables unless this player is a guest or sits there. This filter is applied in the store,
    /// not in the dealer, so that a page token cannot reveal a hidden table.
    pub viewer: Option<PlayerId>,
    /// If not empty, matches only these tables.
    pub tables: Vec<TableId>,
}

/// A table in the lobby. Its last record holds the settings and the players.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ListedTable {
    /// When the table was created, by the database's clock.
    pub created_at: Micros,
    /// The sequence number and hash of the record before `record`.
    pub previous: Tip,
    /// The table's last record.
    pub record: ChainedRecord,
}

/// The wallet or table whose transfers to list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TransferScope {
    /// The transfers of a wallet. The cursor is the sequence number of the wallet record.
    Wallet {
        /// The wallet's key.
        key: WalletKey,
        /// If set, matches only transfers to and from this table.
        table: Option<TableId>,
    },
    /// The transfers to and from a table. The cursor is the sequence number of the table record.
    Table(TableId),
}

impl TransferScope {
    /// Selects all transfers of a wallet.
    pub const fn wallet(wallet: WalletKey) -> TransferScope {
        TransferScope::Wallet { key: wallet, table: None }
    }

    /// Returns the cursor of `transfer` in this list. The next page begins after it.
    pub fn position(&self, transfer: &StoredTransfer) -> Seq {
        match self {
            TransferScope::Wallet { .. } => transfer.stored.record.seq,
            TransferScope::Table(_) => transfer.transfer.kind.table().map_or(Seq(0), |(_, seq)| seq),
        }
    }
}

/// The filter and order for listing transfers. Times refer to when the database stored a transfer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransferQuery {
    /// The wallet or table whose transfers to list.
    pub of: TransferScope,
    /// If set, matches only transfers stored at or after this time.
    pub from: Option<Micros>,
    /// If set, matches only transfers stored before this time.
    pub until: Option<Micros>,
    /// Whether to list the oldest transfers first instead of the newest.
    pub oldest_first: bool,
}

impl TransferQuery {
    /// Returns a query for all transfers of a wallet or table, oldest first.
    pub const fn all(of: TransferScope) -> TransferQuery {
        TransferQuery { of, from: None, until: None, oldest_first: true }
    }

    /// Whether the query reads a single row of a wallet by its key. The response to a payment needs such a read, so it
    /// must not wait behind lists.
    pub(in crate::store) const fn is_point_read(&self, limit: u32) -> bool {
        let is_whole_wallet = matches!(self.of, TransferScope::Wallet { table: None, .. });
        limit == 1 && is_whole_wallet && self.from.is_none() && self.until.is_none()
    }
}
