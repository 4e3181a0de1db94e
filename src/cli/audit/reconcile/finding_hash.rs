//! The hash by which a finding is acknowledged. It covers the text of the finding, which has its place and values, and
//! the records at that place. State files keep these hashes, so the encoding must not change.

use sha2::{Digest, Sha256};

use crate::cli::args::parse_table;
use crate::engine::{Currency, PlayerId};
use crate::ledger::{PlayerResult, TableId};
use crate::pb::{self, FindingType};
use crate::record::{Sealed, Seq};
use crate::replay::PlayedHand;
use crate::store::{Store, StoreError, StoredRecord, TransferQuery, TransfersOf};

/// The hash in hex, for the records as they are stored now. `None` if they cannot be read.
pub(super) async fn of(store: &dyn Store, finding: &pb::Finding) -> Result<Option<String>, StoreError> {
    let mut hasher = Hasher { store, hash: Sha256::new() };
    hasher.add(&finding.text);
    match hasher.add_place(finding).await {
        Err(StoreError::Corrupt(_)) => Ok(None),
        added => added.map(|()| Some(hex::encode(hasher.hash.finalize()))),
    }
}

struct Hasher<'a> {
    store: &'a dyn Store,
    hash: Sha256,
}

impl Hasher<'_> {
    async fn add_place(&mut self, finding: &pb::Finding) -> Result<(), StoreError> {
        let before = u64::from(finding.seq.unsigned_abs()).checked_sub(1).map(Seq);
        let wallet = PlayerId::from_wallet_key(&finding.player_id).zip(Currency::new(&finding.currency));
        match (parse_table(&finding.table_id), wallet, before) {
            (Ok(table), ..) if !finding.hand_id.is_empty() => self.add_hand(table, finding).await,
            (Ok(table), _, Some(before)) => {
                for record in self.store.table_records(table, before, 1).await? {
                    self.add_record(&record);
                }
                self.add_transfer(TransfersOf::Table(table), before).await
            }
            (_, Some((player, currency)), Some(before)) => {
                self.add_transfer(TransfersOf::wallet(player.wallet_key(&currency)), before).await
            }
            // The finding is about no record, as with a balance or a total.
            _ => Ok(()),
        }
    }

    async fn add_hand(&mut self, table: TableId, finding: &pb::Finding) -> Result<(), StoreError> {
        let hands = self.store.hands_of(table, finding.hand_number.unsigned_abs().saturating_sub(1), 1).await?;
        let Some(hand) = hands.iter().find(|hand| hand.id.to_string() == finding.hand_id) else { return Ok(()) };
        let sealed: Vec<Sealed> = hand.records.iter().map(|row| row.record.clone()).collect();
        // An audit stops reading a hand at a damaged record, so then only this hash notices a change to the rest.
        // Otherwise the later records are left out, because the hand may still be open.
        let is_whole = finding.seq == 0 || PlayedHand::replay(hand.id, &sealed).is_err();
        for row in hand.records.iter().filter(|row| is_whole || row.record.seq.0 <= finding.seq.unsigned_abs().into()) {
            self.add_record(row);
        }
        for PlayerResult { player, seat, put_in, won, rake } in hand.results.iter().filter(|_| is_whole) {
            self.add(format!("{player} {seat} {put_in} {won} {rake}"));
        }
        // Other findings leave the deck out, because a key rotation encrypts it again.
        if finding.r#type() == FindingType::Deck
            && let Some(deck) = self.store.deck(hand.id).await?
        {
            self.add(&deck.key_id);
            self.add(&deck.sealed);
        }
        Ok(())
    }

    /// Adds the transfer of the record after `before`, if it has one.
    async fn add_transfer(&mut self, of: TransfersOf, before: Seq) -> Result<(), StoreError> {
        let query = TransferQuery::all(of);
        let rows = self.store.transfers(&query, Some(before), 1).await?;
        for row in rows.iter().filter(|row| query.of.position(row) == before.next()) {
            self.add_record(&row.stored);
            self.add(row.transfer.to_string());
        }
        Ok(())
    }

    /// The stored hash is not enough: whoever changes the bytes can leave it as it is.
    fn add_record(&mut self, StoredRecord { record, stored_at, request }: &StoredRecord) {
        self.add(format!("{} {} {}", record.seq.0, record.hash, stored_at.0));
        self.add(&record.bytes);
        if let Some(request) = request {
            self.add(&request.actor);
            self.add(&request.id);
        }
    }

    fn add(&mut self, bytes: impl AsRef<[u8]>) {
        self.hash.update((bytes.as_ref().len() as u64).to_be_bytes());
        self.hash.update(bytes);
    }
}
