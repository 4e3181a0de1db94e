//! Reads and checks a proof file. `docs/audit/proof-formats.md` specifies the format.

use serde_json::Value;

use super::fields::{self, Fields, FormError, Read, expected};
use super::json;
use crate::engine::Card;
use crate::fairness::{
    CardProof, HandRef, Multiproof, Node, OpenedDeck, OpenedFrom, ProofError, Revealed, Root, SaltsKey, Seed,
};

/// The value of the field `format`.
pub(crate) const FORMAT: &str = "razz.proof.v1";
/// The size limit of a proof file. A proof of all 52 cards takes less than 10 KiB.
pub(crate) const MAX_KIB: usize = 256;
/// The maximum nesting depth of brackets. A valid proof has a depth of at most three.
const MAX_DEPTH: usize = 16;

/// The error for text that is not a valid proof file.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("not a valid proof file: {0}")]
pub struct Unreadable(String);

/// The contents of a proof file, not yet checked.
#[derive(Clone)]
pub(crate) struct ProofFile {
    pub(crate) of: HandRef,
    pub(crate) root: Root,
    pub(crate) proof: Proof,
}

#[derive(Clone)]
pub(crate) enum Proof {
    /// The proof of one card. `path` may have any length, so that verification can report a wrong length specifically.
    Card {
        revealed: Revealed,
        path: Vec<Node>,
    },
    Hand(Multiproof),
    Deck(OpenedDeck),
}

impl ProofFile {
    /// Reads the text of a proof file.
    pub(crate) fn read(text: &str) -> Result<ProofFile, Unreadable> {
        parse(text).and_then(ProofFile::of).map_err(|FormError(why)| Unreadable(why))
    }

    /// Reads a `razz.proof.v1` object.
    pub(super) fn of(value: Value) -> Read<ProofFile> {
        let mut fields = Fields::of(value, "an object")?;
        fields.constant("format", FORMAT)?;
        let kind = fields.text("kind")?;
        let of = HandRef(fields.id("hand_id")?);
        let root = Root(fields.hex("root")?);
        let proof = match kind.as_str() {
            "card" => Proof::Card { revealed: fields.revealed()?, path: fields.nodes("path")? },
            "hand" => hand(&mut fields)?,
            "deck" => deck(&mut fields)?,
            _ => return Err(expected("\"kind\": \"card\", \"hand\" or \"deck\"")),
        };
        fields.end()?;
        Ok(ProofFile { of, root, proof })
    }

    /// Checks the proof against the hand and the root in the file.
    pub(crate) fn verify(&self) -> Result<(), ProofError> {
        match &self.proof {
            Proof::Card { revealed, path } => {
                let path = path[..].try_into().map_err(|_| ProofError::PathLength { found: path.len() })?;
                CardProof { revealed: *revealed, path }.verify(self.of, self.root)
            }
            Proof::Hand(proof) => proof.verify(self.of, self.root),
            Proof::Deck(opened) => opened.verify(self.of, self.root),
        }
    }

    /// Returns the cards that the file claims to prove, each with its position in the deck.
    pub(crate) fn cards(&self) -> Vec<(u8, Card)> {
        match &self.proof {
            Proof::Card { revealed, .. } => vec![(revealed.position, revealed.card)],
            Proof::Hand(proof) => proof.cards.iter().map(|shown| (shown.position, shown.card)).collect(),
            Proof::Deck(opened) => (0..=u8::MAX).zip(opened.order.iter().copied()).collect(),
        }
    }
}

/// Checks the size and depth limits, and parses the JSON. Escapes are rejected, because each value in a proof file has
/// exactly one spelling.
fn parse(text: &str) -> Read<Value> {
    if text.len() > MAX_KIB * 1024 {
        return Err(FormError(format!("it is too large; expected at most {MAX_KIB} KiB")));
    }
    if depth(text) > MAX_DEPTH {
        return Err(FormError(format!("it is nested too deeply; expected at most {MAX_DEPTH} levels")));
    }
    if text.contains('\\') {
        return Err(FormError("a backslash is in it, and no text of a proof needs one".to_owned()));
    }
    json::parse(text).map_err(|error| FormError(error.to_string()))
}

/// Returns the maximum nesting depth of brackets. Strings need no special handling, because those in a valid proof
/// contain no brackets.
fn depth(text: &str) -> usize {
    let step = |open: &mut usize, byte| {
        match byte {
            b'[' | b'{' => *open += 1,
            b']' | b'}' => *open = open.saturating_sub(1),
            _ => {}
        }
        Some(*open)
    };
    text.bytes().scan(0, step).max().unwrap_or(0)
}

fn hand(fields: &mut Fields) -> Read<Proof> {
    let mut cards = Vec::new();
    for value in fields.list("cards")? {
        let mut inner = Fields::of(value, "each of \"cards\" to be an object")?;
        cards.push(inner.revealed()?);
        inner.end()?;
    }
    Ok(Proof::Hand(Multiproof { cards, nodes: fields.nodes("nodes")? }))
}

fn deck(fields: &mut Fields) -> Read<Proof> {
    let order = fields.list("order")?.iter().map(fields::card).collect::<Read<Vec<Card>>>()?;
    let from = match fields.optional("salts_key", Fields::hex)? {
        Some(key) => OpenedFrom::Script { salts: SaltsKey::new(key) },
        None => OpenedFrom::Seed(Seed::new(fields.hex("seed")?)),
    };
    Ok(Proof::Deck(OpenedDeck { order, from }))
}
