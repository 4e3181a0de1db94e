//! What lists of tables and of transfers can be asked for.

use super::StoredTransfer;
use crate::engine::{Chips, Currencies, PlayerId};
use crate::ledger::TableId;
use crate::record::{Micros, Sealed, Seq, Tip};

/// Which tables to list. A table must match everything that is set.
///
/// The stakes of a tournament change with time alone. So a store cannot compare them, and leaves that to the dealer.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LobbyFilter {
    /// Only tables with fewer players than seats.
    pub free_seat: bool,
    /// Only tables with at least this small bet.
    pub min_small_bet: Option<Chips>,
    /// Only tables with at most this small bet.
    pub max_small_bet: Option<Chips>,
    /// Only tables where this player sits.
    pub player: Option<PlayerId>,
    /// Closed tables too.
    pub closed: bool,
    /// Only tables in these currencies.
    pub currencies: Currencies,
    /// Of the private tables, only those where this player is a guest or sits. The dealer could filter them too, but
    /// then a page token could name one.
    pub viewer: Option<PlayerId>,
}

/// A table of the lobby. Its last record holds the settings and the players.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ListedTable {
    /// When it was created, by the clock of the database.
    pub created_at: Micros,
    /// The end of its stream before `record`.
    pub previous: Tip,
    /// Its last record.
    pub record: Sealed,
}

/// Whose transfers to list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TransfersOf {
    /// Those of a wallet. The cursor is the number of the wallet's record.
    Wallet {
        /// Whose wallet.
        player: PlayerId,
        /// Only those to and from this table.
        table: Option<TableId>,
    },
    /// Those to and from a table. The cursor is the number of the table's record.
    Table(TableId),
}

impl TransfersOf {
    /// All transfers of a wallet.
    pub const fn wallet(player: PlayerId) -> TransfersOf {
        TransfersOf::Wallet { player, table: None }
    }

    /// Where one of these transfers stands. The next page begins after it.
    pub fn position(&self, transfer: &StoredTransfer) -> Seq {
        match self {
            TransfersOf::Wallet { .. } => transfer.stored.record.seq,
            TransfersOf::Table(_) => transfer.transfer.kind.table().map_or(Seq(0), |(_, seq)| seq),
        }
    }
}

/// Which transfers to list, and in which order. The times are those at which the database stored them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransferQuery {
    /// Whose.
    pub of: TransfersOf,
    /// Only from this time on.
    pub from: Option<Micros>,
    /// Only before this time.
    pub until: Option<Micros>,
    /// Oldest first. Otherwise newest first.
    pub oldest_first: bool,
}

impl TransferQuery {
    /// All of them, oldest first.
    pub const fn all(of: TransfersOf) -> TransferQuery {
        TransferQuery { of, from: None, until: None, oldest_first: true }
    }
}
