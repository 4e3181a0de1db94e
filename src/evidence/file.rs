//! Writes an evidence file.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use super::proof_file;
use crate::engine::PlayerId;
use crate::fairness::{CardProof, Node, OpenedDeck, OpenedFrom, PATH_NODES, Root};
use crate::ledger::HandId;

/// The value of the `format` field that identifies an evidence file.
pub(crate) const FORMAT: &str = "razz.evidence.v1";

/// The data that proves one hand to one viewer.
#[derive(Clone)]
pub struct Evidence {
    /// The ID of the hand.
    pub hand: HandId,
    /// The player for whom the evidence is created, or `None` if it is for the public or an auditor.
    pub player: Option<PlayerId>,
    /// The stored bytes of the hand's records, in order.
    pub records: Vec<Vec<u8>>,
    /// The proof that the hand's leaf is in the signed log, in the `tlog-proof` format.
    pub ended: String,
    /// Proofs of the cards that the viewer may see but the records do not reveal.
    pub cards: Vec<CardProof>,
    /// The viewer's down cards, if they are sealed to the viewer's key.
    pub sealed_cards: Option<Vec<u8>>,
    /// The Merkle path of each sealed card, in the order dealt, as given by `commitment.card_proof(position).path`. The
    /// player needs the path to check the card against the deck root. A path reveals nothing about its card.
    pub sealed_paths: Vec<[Node; PATH_NODES]>,
    /// The whole deck, if an auditor has opened it.
    pub deck: Option<OpenedDeck>,
}

impl Evidence {
    /// Returns the contents of the evidence file. `root` is the deck root.
    pub fn to_json(&self, root: Root) -> String {
        let hand = self.hand.to_string();
        let root = root.to_string();
        let proof = |kind: &str| json!({ "format": proof_file::FORMAT, "kind": kind, "hand_id": hand, "root": root });

        let card = |card_proof: &CardProof| {
            let mut card = proof("card");
            card["position"] = json!(card_proof.revealed.position);
            card["card"] = json!(card_proof.revealed.card.to_string());
            card["salt"] = json!(hex::encode(card_proof.revealed.salt));
            card["path"] = card_proof.path.iter().map(hex::encode).collect();
            card
        };

        let mut file = json!({
            "format": FORMAT,
            "hand_id": self.hand.to_string(),
            "records": self.records.iter().map(|record| STANDARD.encode(record)).collect::<Value>(),
            "ended": self.ended,
            "cards": self.cards.iter().map(card).collect::<Value>(),
        });

        if let Some(player) = &self.player {
            file["player_id"] = json!(player.as_str());
        }
        if let Some(sealed) = &self.sealed_cards {
            file["sealed_cards"] = json!(STANDARD.encode(sealed));
            let path = |path: &[Node; PATH_NODES]| path.iter().map(hex::encode).collect::<Value>();
            file["sealed_paths"] = self.sealed_paths.iter().map(path).collect();
        }

        if let Some(opened) = &self.deck {
            let mut deck = proof("deck");
            deck["order"] = opened.order.iter().map(ToString::to_string).collect();
            match &opened.from {
                OpenedFrom::Seed(seed) => deck["seed"] = json!(hex::encode(seed.bytes())),
                OpenedFrom::Script { salts } => deck["salts_key"] = json!(hex::encode(salts.bytes())),
            }
            file["deck"] = deck;
        }

        escape_non_ascii(&format!("{file:#}\n"))
    }
}

/// Escapes non-ASCII characters, such as the em dash in a checkpoint's signature line, so that converting the file to
/// another code page cannot damage it.
fn escape_non_ascii(json: &str) -> String {
    let mut ascii = String::with_capacity(json.len());
    for unit in json.encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte @ ..0x7f) => ascii.push(byte.into()),
            _ => ascii.extend(["\\u", &hex::encode(unit.to_be_bytes())]),
        }
    }
    ascii
}
