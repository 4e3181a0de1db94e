//! Tests that audits and verifiers detect a dishonest house that changes a record, recomputes all hashes and signs the
//! result.

mod checks;
mod conduct;
mod cuts;
mod fields;
mod history;
mod incremental;

use std::collections::BTreeMap;
use std::sync::Arc;

use prost::Message;
use razz_dealer::internal::audit::Baselines;
use razz_dealer::internal::fairness::Root;
use razz_dealer::internal::record::{ChainedRecord, Hash, Micros, Stream, Tip, WalletRecord};
use razz_dealer::internal::store::{RequestKey, StoredRecord};
use razz_dealer::pb::record as pb;
use support::{forger, verifiers};

use crate::memory::MemoryStore;

/// A record of the original, unforged history.
struct Original {
    stream: Stream,
    record: ChainedRecord,
}

struct Forgery {
    store: Arc<MemoryStore>,
    /// The original records, ordered so that each follows the records whose hashes it depends on.
    originals: Vec<Original>,
    /// The baselines that an audit of the original history saves, indexed by the size of the log.
    baselines: Vec<Baselines>,
}

impl Forgery {
    async fn new() -> Forgery {
        Forgery::from_store(Box::pin(history::full_history()).await).await
    }

    async fn from_store(store: Arc<MemoryStore>) -> Forgery {
        let mut forgery = Forgery { store, originals: Vec::new(), baselines: Vec::new() };
        forgery.read_originals();
        forgery.collect_baselines().await;
        forgery
    }

    fn read_originals(&mut self) {
        self.originals.clear();
        let data = self.store.data();
        let mut add =
            |stream, stored: &StoredRecord| self.originals.push(Original { stream, record: stored.record.clone() });
        for (id, table) in &data.tables {
            table.records.iter().for_each(|stored| add(Stream::Table(*id), stored));
        }
        for id in data.numbers.values() {
            data.hands[id].records.iter().for_each(|stored| add(Stream::Hand(*id), stored));
        }
        for (key, wallet) in &data.wallets {
            wallet.records.iter().for_each(|moved| add(Stream::Wallet(key.clone()), &moved.stored));
        }
    }

    /// Stores the original history, but replaces each record for which `change` returns new bytes. Updates all hashes
    /// and derived columns to match, so that only the contents of the records can reveal the forgery.
    fn rewrite(&self, mut change: impl FnMut(&Original) -> Option<Vec<u8>>) {
        let data = &mut *self.store.data();
        let mut tip = Tip::default();
        let mut new_hashes = BTreeMap::new();
        for original @ Original { stream, record } in &self.originals {
            let index = usize::try_from(record.seq.0 - 1).expect("an index");
            let mut bytes = change(original).unwrap_or_else(|| record.bytes.clone());
            if index == 0 {
                tip = Tip::default();
                bytes = if matches!(stream, Stream::Hand(_)) { relink_hand_start(&bytes, &new_hashes) } else { bytes };
            }

            let sealed = ChainedRecord::next(stream, tip, bytes);
            tip = sealed.tip();
            new_hashes.insert(record.hash.0.to_vec(), tip.hash);

            let stored = match stream {
                Stream::Table(id) => &mut data.tables.get_mut(id).expect("a table").records[index],
                Stream::Hand(id) => {
                    let hand = data.hands.get_mut(id).expect("a hand");
                    if !hand.results.is_empty() {
                        data.tables.get_mut(&hand.table).expect("a table").last_hand = tip.hash;
                    }
                    &mut hand.records[index]
                }
                Stream::Wallet(key) => {
                    let wallet = data.wallets.get_mut(key).expect("a wallet");
                    let copied = WalletRecord::decode(&sealed.bytes).or_else(|_| WalletRecord::decode(&record.bytes));
                    (wallet.tip, wallet.records[index].transfer) = (tip, copied.expect("a record").transfer);
                    // The real databases have no column for the reference or the payee.
                    let row = &mut wallet.records[index].transfer;
                    (row.reference, row.other_player) = (None, None);
                    if let Some(known) = wallet.requests.values_mut().find(|known| known.seq == sealed.seq) {
                        known.clone_from(&sealed);
                    }
                    &mut wallet.records[index].stored
                }
            };

            let origin = AnyRecord::decode(&sealed.bytes[..]).expect("a record").origin.unwrap_or_default();
            let request = stored.request.as_ref().map(|_| RequestKey { actor: origin.actor, id: origin.request_id });
            *stored = StoredRecord { record: sealed, stored_at: Micros(origin.at_us), request };
        }
    }

    /// Runs the verifiers on a hand, and returns their verdict and warnings. Returns `None` for other streams.
    fn verify(&self, stream: &Stream) -> Option<(&'static str, Vec<&'static str>)> {
        let Stream::Hand(id) = stream else { return None };
        let records = self.store.data().hands[id].records.iter().map(|stored| stored.record.bytes.clone()).collect();
        let file = forger::signed_evidence(*id, records).to_json(Root([0; 32]));
        Some(verifiers::verify_with_key(file.as_bytes(), forger::signer().verifier()))
    }
}

/// The field that hand, table and wallet records have in common.
#[derive(Message)]
struct AnyRecord {
    #[prost(message, optional, tag = "2")]
    origin: Option<pb::Origin>,
}

/// Returns the first record of a hand, with its links to the table and the previous hand updated to the new hashes.
fn relink_hand_start(bytes: &[u8], new_hashes: &BTreeMap<Vec<u8>, Hash>) -> Vec<u8> {
    let mut record = pb::HandRecord::decode(bytes).expect("a record");
    for hash in record.start.iter_mut().flat_map(|start| [&mut start.table_hash, &mut start.previous_hand_hash]) {
        if let Some(new) = new_hashes.get(hash) {
            *hash = new.0.to_vec();
        }
    }
    record.encode_to_vec()
}
