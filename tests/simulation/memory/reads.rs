//! Implements the in-memory store's queries for audits, key commands and hand lists.

use std::collections::BTreeMap;

use async_trait::async_trait;
use razz_dealer::internal::ledger::{HandId, Seq, TableId, WalletKey};
use razz_dealer::internal::store::{
    AuditReads, AuditedHand, DeckKeys, HandEnd, HandLists, HandQuery, HandWithRecords, Orphan, ResealedDeck, Row,
    StoreError, StoredDeck, StoredRecord, StoredWallet,
};

use super::{MemoryStore, lists, page};

#[async_trait]
impl AuditReads for MemoryStore {
    async fn table_records(&self, table: TableId, after: Seq, limit: u32) -> Result<Vec<StoredRecord>, StoreError> {
        let data = self.data();
        let records = data.tables.get(&table).into_iter().flat_map(|table| &table.records);
        Ok(page(records.filter(|stored| stored.record.seq > after).cloned(), limit))
    }

    async fn hands_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<AuditedHand>, StoreError> {
        let data = self.data();
        let hands = data.numbers.range((table, after + 1)..=(table, u64::MAX));
        let audited = |((_, number), id): (&(TableId, u64), &HandId)| {
            let hand = data.hands.get(id)?;
            Some(AuditedHand { id: *id, number: *number, records: hand.records.clone(), results: hand.results.clone() })
        };
        Ok(page(hands.filter_map(audited), limit))
    }

    async fn wallets(&self, after: Option<&str>, limit: u32) -> Result<Vec<Row<String, StoredWallet>>, StoreError> {
        let data = self.data();
        let rows = data.wallets.iter().filter(|(player, _)| Some(player.as_str()) > after);
        let row = |(player, wallet): (&WalletKey, &super::data::WalletRow)| Row {
            key: player.to_string(),
            row: Ok(StoredWallet { key: player.clone(), tip: wallet.tip, balance: wallet.balance }),
        };
        Ok(page(rows.map(row), limit))
    }

    async fn strays(&self, _: u32) -> Result<Vec<Orphan>, StoreError> {
        Ok(Vec::new())
    }
}

#[async_trait]
impl DeckKeys for MemoryStore {
    async fn decks(&self, after: Option<HandId>, limit: u32) -> Result<Vec<StoredDeck>, StoreError> {
        let data = self.data();
        let decks = data.hands.iter().filter(|(id, _)| Some(**id) > after).map(|(id, hand)| StoredDeck {
            hand: *id,
            table: hand.table,
            number: hand.number,
            in_use: data.tables[&hand.table].latest.is_some_and(|latest| latest.id == *id && latest.is_open),
            deck: hand.deck.clone(),
        });
        Ok(page(decks, limit))
    }

    async fn reseal_decks(&self, decks: &[ResealedDeck]) -> Result<u64, StoreError> {
        let mut data = self.data();
        let mut count = 0;
        for ResealedDeck { hand, old, new } in decks {
            if let Some(stored) = data.hands.get_mut(hand).filter(|stored| stored.deck == *old) {
                stored.deck = new.clone();
                data.old_keys.entry(old.key_id.clone()).or_default();
                count += 1;
            }
        }
        Ok(count)
    }

    async fn keys_in_use(&self) -> Result<Vec<(Vec<u8>, u64)>, StoreError> {
        let data = self.data();
        let open = data.tables.values().filter_map(|table| table.latest.filter(|latest| latest.is_open));
        let mut keys: BTreeMap<Vec<u8>, u64> = BTreeMap::new();
        for hand in open.filter_map(|latest| data.hands.get(&latest.id)) {
            *keys.entry(hand.deck.key_id.clone()).or_default() += 1;
        }
        Ok(keys.into_iter().collect())
    }

    async fn old_keys(&self) -> Result<BTreeMap<Vec<u8>, bool>, StoreError> {
        Ok(self.data().old_keys.clone())
    }

    async fn retire_key(&self, key_id: &[u8]) -> Result<(), StoreError> {
        let mut data = self.data();
        if data.sealing_key_ids().contains(key_id) {
            return Err(StoreError::KeyNeeded);
        }
        *data.old_keys.get_mut(key_id).ok_or(StoreError::KeyUnknown)? = true;
        Ok(())
    }
}

#[async_trait]
impl HandLists for MemoryStore {
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError> {
        Ok(lists::hands(&self.data(), query, after, limit))
    }

    async fn last_end(&self) -> Result<u64, StoreError> {
        Ok(self.data().ended.len() as u64)
    }

    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError> {
        Ok(lists::ends(&self.data(), query, after..until, limit))
    }

    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<HandWithRecords>, StoreError> {
        Ok(lists::records_of(&self.data(), hands))
    }
}
