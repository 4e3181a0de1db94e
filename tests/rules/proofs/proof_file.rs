//! Builds proof files in the format that `docs/audit/proof-formats.md` specifies.

use razz_dealer::internal::engine::Deck;
use razz_dealer::internal::fairness::{CardProof, Commitment, HandRef, Multiproof, Revealed, SaltsKey, Seed, order};
use serde_json::{Value, json};
use uuid::Uuid;

pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

pub fn decode_hex(text: &str) -> Vec<u8> {
    let digits: Vec<u32> = text.chars().map(|digit| digit.to_digit(16).expect("a digit")).collect();
    digits.chunks(2).map(|pair| u8::try_from(pair[0] * 16 + pair[1]).expect("a byte")).collect()
}

pub fn decode_hex_array<const N: usize>(text: &str) -> [u8; N] {
    decode_hex(text).try_into().expect("as many bytes")
}

/// A hand's deck, with its commitment and secrets.
pub struct CommittedDeck {
    pub hand_ref: HandRef,
    pub deck: Deck,
    pub key: SaltsKey,
    pub seed: Option<Seed>,
    pub commitment: Commitment,
}

impl CommittedDeck {
    pub fn from_seed(hand_ref: HandRef, seed: Seed) -> CommittedDeck {
        let deck = order(&seed);
        let key = SaltsKey::of(&seed);
        let commitment = Commitment::new(hand_ref, &deck, &key);
        CommittedDeck { hand_ref, deck, key, seed: Some(seed), commitment }
    }

    pub fn scripted(hand_ref: HandRef, deck: Deck, key: SaltsKey) -> CommittedDeck {
        let commitment = Commitment::new(hand_ref, &deck, &key);
        CommittedDeck { hand_ref, deck, key, seed: None, commitment }
    }

    fn proof_file(&self, kind: &str, rest: &Value) -> Value {
        let mut file = json!({
            "format": "razz.proof.v1",
            "kind": kind,
            "hand_id": Uuid::from_bytes(self.hand_ref.0).to_string(),
            "root": self.commitment.root().to_string(),
        });
        let fields = file.as_object_mut().expect("an object");
        fields.extend(rest.as_object().expect("an object").clone());
        file
    }

    pub fn card_proof(&self, position: u8) -> Value {
        let CardProof { revealed, path } = self.commitment.card_proof(position).expect("a position");
        let mut rest = revealed_to_json(&revealed);
        rest["path"] = path.iter().map(|node| hex(node)).collect();
        self.proof_file("card", &rest)
    }

    pub fn hand_proof(&self, positions: &[u8]) -> Value {
        let Multiproof { cards, nodes } = self.commitment.multiproof(positions).expect("positions");
        let cards: Value = cards.iter().map(revealed_to_json).collect();
        let nodes: Value = nodes.iter().map(|node| hex(node)).collect();
        self.proof_file("hand", &json!({ "cards": cards, "nodes": nodes }))
    }

    pub fn deck_proof(&self) -> Value {
        let mut rest = json!({ "order": self.deck.order().map(|card| card.to_string()).to_vec() });
        if let Some(seed) = &self.seed {
            rest["seed"] = hex(seed.bytes()).into();
        } else {
            rest["salts_key"] = hex(self.key.bytes()).into();
        }
        self.proof_file("deck", &rest)
    }
}

fn revealed_to_json(revealed: &Revealed) -> Value {
    json!({
        "position": revealed.position,
        "card": revealed.card.to_string(),
        "salt": hex(&revealed.salt),
    })
}
