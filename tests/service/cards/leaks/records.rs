//! Masks the parts of records that may differ between the runs: roots, salts, proof nodes and hashes. If `of_server` is
//! set, timestamps are masked too, because they come from a database server's clock.

use prost::Message;
use razz_dealer::pb::record::hand_event::Kind;
use razz_dealer::pb::record::{HandRecord, Origin, TableRecord, WalletRecord};

use super::answers::erase;

fn blank_origin(origin: Option<&mut Origin>, of_server: bool) {
    if of_server {
        origin.expect("an origin").at_us = 0;
    }
}

pub fn of_hand(bytes: &[u8], of_server: bool) -> String {
    blank_hand_record(HandRecord::decode(bytes).expect("a record"), bytes.len(), of_server)
}

/// Masks a hand record, and formats it together with its encoded `length`.
pub fn blank_hand_record(mut record: HandRecord, length: usize, of_server: bool) -> String {
    blank_origin(record.origin.as_mut(), of_server);
    erase(&mut record.salts);
    erase(&mut record.proof_nodes);
    // Only a hand with an open deck may have this field, which `compare::rows` checks.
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

pub fn of_table(bytes: &[u8], of_server: bool) -> String {
    let mut record = TableRecord::decode(bytes).expect("a record");
    blank_origin(record.origin.as_mut(), of_server);
    if of_server {
        record.state.as_mut().expect("a state").created_at_us = 0;
    }
    format!("{} bytes {record:?}", bytes.len())
}

pub fn of_wallet(bytes: &[u8], of_server: bool) -> String {
    let mut record = WalletRecord::decode(bytes).expect("a record");
    blank_origin(record.origin.as_mut(), of_server);
    format!("{} bytes {record:?}", bytes.len())
}
