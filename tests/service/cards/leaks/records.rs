//! Masks the parts of records that may differ between the runs: roots, salts, proof nodes and hashes. If `postgres` is
//! set, timestamps are masked too, because they come from a database server's clock.

use prost::Message;
use razz_dealer::pb::record::hand_event::Kind;
use razz_dealer::pb::record::{HandRecord, Origin, TableRecord, WalletRecord};

use super::responses::erase;

fn mask_origin(origin: Option<&mut Origin>, server_clock: bool) {
    if server_clock {
        origin.expect("an origin").at_us = 0;
    }
}

pub fn mask_hand_record(bytes: &[u8], server_clock: bool) -> String {
    mask_decoded_hand_record(HandRecord::decode(bytes).expect("a record"), bytes.len(), server_clock)
}

/// Masks a hand record, and formats it together with its encoded `length`.
pub fn mask_decoded_hand_record(mut record: HandRecord, length: usize, server_clock: bool) -> String {
    mask_origin(record.origin.as_mut(), server_clock);
    erase(&mut record.salts);
    erase(&mut record.proof_nodes);

    // Only a hand with an open deck may have this field, which `compare::compare_rows` checks.
    if let Some(deck) = &mut record.deck {
        deck.from = None;
    }
    if let Some(start) = &mut record.start {
        erase(&mut start.table_hash);
        erase(&mut start.previous_hand_hash);
    }
    for event in &mut record.events {
        if let Some(Kind::HandOpened(opened)) = &mut event.kind {
            erase(&mut opened.root);
        }
    }

    format!("{length} bytes {record:?}")
}

pub fn mask_table_record(bytes: &[u8], server_clock: bool) -> String {
    let mut record = TableRecord::decode(bytes).expect("a record");
    mask_origin(record.origin.as_mut(), server_clock);
    if server_clock {
        record.state.as_mut().expect("a state").created_at_us = 0;
    }
    format!("{} bytes {record:?}", bytes.len())
}

pub fn mask_wallet_record(bytes: &[u8], server_clock: bool) -> String {
    let mut record = WalletRecord::decode(bytes).expect("a record");
    mask_origin(record.origin.as_mut(), server_clock);
    format!("{} bytes {record:?}", bytes.len())
}
