//! The queries that find a room's currencies. No table lists them, so they are read from the indexes of the wallets and
//! the tables.

use async_trait::async_trait;

use super::error::StoreError;

/// How a currency is used.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CurrencyUse {
    /// The currency's name as it is stored.
    pub name: String,
    /// Whether it has a wallet.
    pub has_wallet: bool,
    /// Whether the prize pool has a wallet in it. For the default currency, it is false.
    pub has_pool: bool,
    /// The number of its tables, up to the limit of the query. For the default currency, it is at most 1.
    pub tables: u64,
}

/// Queries about currencies. Their cost grows with the number of currencies, but not with that of wallets.
#[async_trait]
pub trait CurrencyLists: Send + Sync {
    /// Lists the named currencies that have a wallet or a table, in no particular order.
    async fn currency_names(&self) -> Result<Vec<String>, StoreError>;

    /// Returns the use of each of these currencies, and counts at most `limit` tables of each.
    async fn currency_uses(&self, names: &[String], limit: u32) -> Result<Vec<CurrencyUse>, StoreError>;

    /// Returns the currency and the first record of the oldest `limit` tables of each of these named currencies. A
    /// missing record is empty.
    async fn first_table_records(&self, names: &[String], limit: u32) -> Result<Vec<(String, Vec<u8>)>, StoreError>;

    /// Returns each currency that has an open hand, with the players' chips at the tables of those hands.
    async fn chips_in_play(&self) -> Result<Vec<(String, u64)>, StoreError>;
}

impl CurrencyUse {
    pub(in crate::store) fn from_row((name, has_wallet, tables, has_pool): (String, bool, i64, bool)) -> CurrencyUse {
        CurrencyUse { name, has_wallet, has_pool, tables: tables.unsigned_abs() }
    }
}
