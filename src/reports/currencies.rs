//! Lists a room's currencies, and tells cash from the chips of tournaments.

use std::collections::{BTreeSet, HashMap};

use parking_lot::Mutex;

use crate::engine::Currency;
use crate::record::TableRecord;
use crate::store::{CurrencyLists, CurrencyUse, StoreError};

/// How many of a currency's oldest tables decide its kind. The limit keeps the cost of a currency constant, and
/// `wallet_service.proto` documents it.
const MAX_TABLES: u32 = 1000;
/// The number of currencies whose use is read in one query, and the number of tables that a query should not exceed.
const BATCH: usize = 1000;

/// A currency that has a wallet or a table, or that the room has declared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct RoomCurrency {
    pub currency: Currency,
    /// Whether it has tournament tables but no cash table or prize pool, and is neither declared nor the default one.
    pub is_tournament: bool,
    pub is_declared: bool,
    pub has_table: bool,
}

/// The currencies that a room has declared as cash, and what has been read about the others.
#[derive(Default)]
pub(crate) struct Catalogue {
    declared: BTreeSet<Currency>,
    /// For each currency, the number of tables that were read, and whether all of them are a tournament's. A table
    /// never changes its kind. An entry counts only while the database has that many tables, so it needs no
    /// confirmation.
    kinds: Mutex<HashMap<String, (u64, bool)>>,
}

impl Catalogue {
    pub fn new(declared: BTreeSet<Currency>) -> Catalogue {
        Catalogue { declared, kinds: Mutex::default() }
    }

    pub const fn declared(&self) -> &BTreeSet<Currency> {
        &self.declared
    }

    /// Lists all currencies of the room, ordered by name.
    pub async fn list_all(&self, store: &dyn CurrencyLists) -> Result<Vec<RoomCurrency>, StoreError> {
        let stored = store.currency_names().await?;
        let named = stored.iter().filter_map(|name| Currency::new(name));
        self.list(store, named.chain(self.declared.iter().cloned()).chain([Currency::default()]).collect()).await
    }

    /// Lists those of `wanted` that the room has, ordered by name.
    pub async fn list(
        &self,
        store: &dyn CurrencyLists,
        wanted: BTreeSet<Currency>,
    ) -> Result<Vec<RoomCurrency>, StoreError> {
        let names: Vec<String> = wanted.iter().map(ToString::to_string).collect();
        let mut found = Vec::new();
        for names in names.chunks(BATCH) {
            let uses = store.currency_uses(names, MAX_TABLES).await?;
            self.read_new_tables(store, &uses).await?;

            let kinds = self.kinds.lock();
            for CurrencyUse { name, has_wallet, has_pool, tables } in uses {
                let Some(currency) = Currency::new(&name) else { continue };
                let (is_declared, has_table) = (self.declared.contains(&currency), tables > 0);
                let is_tournament = has_table && !has_pool && kinds.get(&name).is_some_and(|(_, all)| *all);
                if has_wallet || has_table || is_declared {
                    found.push(RoomCurrency { currency, is_tournament, is_declared, has_table });
                }
            }
        }
        found.sort_by(|one, other| one.currency.cmp(&other.currency));
        Ok(found)
    }

    /// Reads the kind of each currency whose number of tables has changed, unless it is cash in any case.
    async fn read_new_tables(&self, store: &dyn CurrencyLists, uses: &[CurrencyUse]) -> Result<(), StoreError> {
        let may_be_tournament =
            |name| Currency::new(name).is_some_and(|it| !it.is_default() && !self.declared.contains(&it));
        let mut changed: Vec<&CurrencyUse> = {
            let kinds = self.kinds.lock();
            let has_changed = |used: &CurrencyUse| kinds.get(&used.name).map_or(0, |(read, _)| *read) != used.tables;
            uses.iter().filter(|used| may_be_tournament(&used.name) && has_changed(used)).collect()
        };

        while !changed.is_empty() {
            let (mut names, mut tables) = (Vec::new(), 0);
            while let Some(used) = changed.pop_if(|_| tables < BATCH as u64) {
                names.push(used.name.clone());
                tables += used.tables;
            }

            let mut read: HashMap<_, _> = names.iter().map(|name| (name.clone(), (0, true))).collect();
            for (name, bytes) in store.first_table_records(&names, MAX_TABLES).await? {
                // A damaged table counts as cash, because summaries leave out only tournaments.
                let is_tournament = TableRecord::decode(&bytes).is_ok_and(|it| it.state.settings.tournament.is_some());
                read.entry(name).and_modify(|(count, all)| (*count, *all) = (*count + 1, *all && is_tournament));
            }
            self.kinds.lock().extend(read);
        }
        Ok(())
    }
}
