//! Masks responses about the signed log: the feed, checkpoints, evidence, stored records and deck openings. Hashes and
//! signatures may differ between the runs, but their lengths may not.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost::Message;
use razz_dealer::internal::evidence::{Leaf, Subject};
use razz_dealer::internal::record::Hash;
use razz_dealer::pb;
use razz_dealer::pb::log_entry::Kind;
use razz_dealer::pb::record::{HandRecord, hand_event};
use serde_json::Value;

use super::body::Body;
use super::records;
use super::responses::{erase, erase_text, mask_summary, without_time};

/// Returns the leaf with its hash and the timestamp in its hand ID zeroed.
pub fn mask_leaf(leaf: &[u8]) -> Vec<u8> {
    let mut subject = Leaf::decode(leaf).expect("a leaf").subject;
    if let Subject::Hand { hand, .. } = &mut subject {
        erase(&mut hand.0[..6]);
    }
    Leaf { subject, hash: Hash::default() }.encode()
}

pub fn mask_entry(entry: &mut pb::LogEntry) {
    entry.leaf = mask_leaf(&entry.leaf);
    erase_text(&mut entry.resume_token);
    match &mut entry.kind {
        Some(Kind::Hand(hand)) => mask_summary(hand),
        Some(Kind::TableChange(change)) => change.time = None,
        Some(Kind::Transfer(transfer)) => transfer.time = None,
        Some(Kind::Unreadable(_)) | None => {}
    }
}

/// Replaces each hash and signature in a checkpoint or log proof with its length.
pub fn mask_note(note: &str) -> String {
    let word = |word: &str| match STANDARD.decode(word.trim_end()).map(|bytes| bytes.len()) {
        Ok(length @ (32 | 68)) => format!("{length} bytes\n"),
        _ => word.to_owned(),
    };
    note.split_inclusive([' ', '\n']).map(word).collect()
}

pub fn mask_checkpoint(response: &mut pb::GetCheckpointResponse) {
    response.checkpoint = mask_note(&response.checkpoint);
    response.consistency_proof.iter_mut().for_each(|hash| erase(hash));
}

pub fn mask_records(response: &mut pb::GetHandRecordsResponse) {
    for stored in &mut response.records {
        erase(&mut stored.record_hash);
        stored.record = records::mask_hand_record(&stored.record, true).into_bytes();
    }
}

pub fn mask_openings(response: &mut pb::ListDeckOpeningsResponse) {
    erase_text(&mut response.next_page_token);
    for opening in &mut response.openings {
        (opening.hand_id, opening.time) = (without_time(&opening.hand_id), None);
    }
}

/// Applies `new` to a JSON string, or to each string in an array.
fn map_strings(value: &mut Value, new: fn(&str) -> String) {
    match value {
        Value::String(text) => *text = new(text),
        Value::Array(values) => values.iter_mut().for_each(|value| map_strings(value, new)),
        _ => {}
    }
}

fn decode_base64(value: &Value) -> Vec<u8> {
    STANDARD.decode(value.as_str().expect("a text")).expect("base64")
}

fn records_in(evidence: &Value) -> impl Iterator<Item = Vec<u8>> {
    evidence["records"].as_array().expect("records").iter().map(decode_base64)
}

/// Masks the fields of an evidence file that may differ between the runs. `may_see` returns whether the viewer may see
/// a seat's down cards.
pub fn mask_evidence(evidence: &mut Value, may_see: impl Fn(i32) -> bool) {
    let mut masked = Vec::new();
    let mut visible = Vec::new();
    for bytes in records_in(evidence) {
        let record = HandRecord::decode(&bytes[..]).expect("a record");
        visible.extend(record.events.iter().filter_map(|event| match &event.kind {
            Some(hand_event::Kind::CardDealt(dealt)) if may_see(dealt.seat) => Some(dealt.position),
            _ => None,
        }));
        masked.push(records::mask_decoded_hand_record(record, bytes.len(), true));
    }
    evidence["records"] = masked.into();

    let length = |text: &str| text.len().to_string();
    map_strings(&mut evidence["hand_id"], without_time);
    map_strings(&mut evidence["ended"], mask_note);
    map_strings(&mut evidence["sealed_cards"], length);
    map_strings(&mut evidence["sealed_paths"], length);

    for card in evidence["cards"].as_array_mut().expect("cards") {
        map_strings(&mut card["hand_id"], without_time);
        for name in ["root", "salt", "path"] {
            map_strings(&mut card[name], length);
        }
        if visible.iter().any(|position| card["position"] == *position) {
            card["card"] = "??".into();
        }
    }
}

/// Returns the bytes of a response to search for secrets, with base64 decoded. The search finds secrets even in fields
/// of which only the length is compared.
pub fn searchable_bytes(body: &Body) -> Vec<Vec<u8>> {
    match body {
        Body::Entry(entry) => vec![entry.encode_to_vec()],
        Body::Checkpoint(response) => vec![response.encode_to_vec()],
        Body::Records(response) => response.records.iter().map(|stored| stored.record.clone()).collect(),
        Body::Evidence(evidence, _) => {
            let sealed = evidence.get("sealed_cards").map(decode_base64);
            records_in(evidence).chain(sealed).chain([evidence.to_string().into_bytes()]).collect()
        }
        _ => Vec::new(),
    }
}
