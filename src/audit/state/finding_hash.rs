//! Computes the hash that identifies an acknowledged finding. It covers the finding's text, which includes its location
//! and values, and the records at that location. State files store these hashes, so the encoding must not change.

use sha2::{Digest, Sha256};
use uuid::Uuid;

use crate::engine::{Currency, PlayerId};
use crate::ledger::{PlayerResult, TableId, WalletKey};
use crate::pb::{self, FindingType};
use crate::record::{ChainedRecord, Seq};
use crate::replay::PlayedHand;
use crate::store::{Store, StoreError, StoredRecord, TransferQuery, TransferScope};

/// Returns the hex hash of a finding and its currently stored records, or `None` if those records are corrupt.
pub async fn compute_finding_hash(store: &dyn Store, finding: &pb::Finding) -> Result<Option<String>, StoreError> {
    let mut hasher = FindingHasher { store, hash: Sha256::new() };
    hasher.add_bytes(&finding.text);
    match hasher.add_referenced_records(finding).await {
        Err(StoreError::Corrupt(_)) => Ok(None),
        added => added.map(|()| Some(hex::encode(hasher.hash.finalize()))),
    }
}

struct FindingHasher<'a> {
    store: &'a dyn Store,
    hash: Sha256,
}

impl FindingHasher<'_> {
    async fn add_referenced_records(&mut self, finding: &pb::Finding) -> Result<(), StoreError> {
        let before = u64::from(finding.seq.unsigned_abs()).checked_sub(1).map(Seq);
        let wallet = PlayerId::new_owner(&finding.player_id).zip(Currency::new(&finding.currency));

        match (Uuid::try_parse(&finding.table_id).map(|id| TableId(id.into_bytes())), wallet, before) {
            (Ok(table), ..) if !finding.hand_id.is_empty() => self.add_hand(table, finding).await,
            (Ok(table), _, Some(before)) => {
                for record in self.store.table_records(table, before, 1).await? {
                    self.add_record(&record);
                }
                self.add_transfer(TransferScope::Table(table), before).await
            }
            (_, Some((player, currency)), Some(before)) => {
                self.add_transfer(TransferScope::wallet(WalletKey::new(&player, &currency)), before).await
            }
            // The finding does not refer to a record. It may be about a balance or a total, for example.
            _ => Ok(()),
        }
    }

    async fn add_hand(&mut self, table: TableId, finding: &pb::Finding) -> Result<(), StoreError> {
        let previous_number = finding.hand_number.unsigned_abs().saturating_sub(1);
        let hands = self.store.hands_of(table, previous_number, 1).await?;
        let Some(hand) = hands.iter().find(|hand| hand.id.to_string() == finding.hand_id) else { return Ok(()) };
        let records: Vec<ChainedRecord> = hand.records.iter().map(|row| row.record.clone()).collect();

        // Hash all records if the finding has no `seq`, or if the hand is damaged. An audit stops at a damaged record,
        // so only this hash can detect a change to a later one. Otherwise leave out the records after the finding,
        // because an open hand may still get more records.
        let covers_all = finding.seq == 0 || PlayedHand::replay(hand.id, &records).is_err();
        for row in hand.records.iter().filter(|row| covers_all || row.record.seq.0 <= finding.seq.unsigned_abs().into())
        {
            self.add_record(row);
        }
        if covers_all {
            for PlayerResult { player, seat, put_in, won, rake } in &hand.results {
                self.add_bytes(format!("{player} {seat} {put_in} {won} {rake}"));
            }
        }

        // Hash the deck only for findings about the deck, because a key rotation re-encrypts it.
        if finding.r#type() == FindingType::Deck
            && let Some(deck) = self.store.deck(hand.id).await?
        {
            self.add_bytes(&deck.key_id);
            self.add_bytes(&deck.sealed);
        }
        Ok(())
    }

    /// Hashes the transfer of the record that follows `before`, if that record has one.
    async fn add_transfer(&mut self, of: TransferScope, before: Seq) -> Result<(), StoreError> {
        let query = TransferQuery::all(of);
        let rows = self.store.transfers(&query, Some(before), 1).await?;
        for row in rows.iter().filter(|row| query.of.position(row) == before.next()) {
            self.add_record(&row.stored);
            self.add_bytes(row.transfer.to_string());
        }
        Ok(())
    }

    /// Hashes a record's bytes as well as its stored hash, because an attacker can change the bytes and leave the hash.
    fn add_record(&mut self, StoredRecord { record, stored_at, request }: &StoredRecord) {
        self.add_bytes(format!("{} {} {}", record.seq.0, record.hash, stored_at.0));
        self.add_bytes(&record.bytes);
        if let Some(request) = request {
            self.add_bytes(&request.actor);
            self.add_bytes(&request.id);
        }
    }

    fn add_bytes(&mut self, bytes: impl AsRef<[u8]>) {
        self.hash.update((bytes.as_ref().len() as u64).to_be_bytes());
        self.hash.update(bytes);
    }
}
