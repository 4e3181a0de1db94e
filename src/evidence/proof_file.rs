//! Reads and checks a proof file. `docs/audit/proof-formats.md` specifies the format.

use serde_json::Value;

use super::json;
use super::json::{Fields, FormatError, FormatResult, format_error_expecting};
use crate::engine::Card;
use crate::fairness::{
    CardProof, HandRef, Multiproof, Node, OpenedDeck, OpenedFrom, ProofError, Revealed, Root, SaltsKey, Seed,
};

/// The value of the `format` field that identifies a proof file.
pub(crate) const FORMAT: &str = "razz.proof.v1";
/// The size limit of a proof file. A proof of all 52 cards takes less than 10 KiB.
pub(crate) const MAX_KIB: usize = 256;
/// The maximum nesting depth of brackets. A valid proof has a depth of at most three.
const MAX_DEPTH: usize = 16;

/// The error for text that is not a valid proof file.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("not a valid proof file: {0}")]
pub struct InvalidProofFile(String);

/// The contents of a proof file, not yet checked.
#[derive(Clone)]
pub struct ProofFile {
    pub(crate) hand: HandRef,
    pub(crate) root: Root,
    pub(crate) proof: Proof,
}

#[derive(Clone)]
pub(crate) enum Proof {
    /// The proof of one card. The length of `path` is not checked during parsing, so that verification can report a
    /// wrong length with its own error.
    Card {
        revealed: Revealed,
        path: Vec<Node>,
    },
    Hand(Multiproof),
    Deck(OpenedDeck),
}

impl ProofFile {
    /// Reads the text of a proof file.
    ///
    /// # Errors
    /// If the text is not a proof file.
    pub fn read(text: &str) -> Result<ProofFile, InvalidProofFile> {
        parse_with_limits(text).and_then(ProofFile::from_value).map_err(|FormatError(why)| InvalidProofFile(why))
    }

    /// Reads a `razz.proof.v1` object.
    pub(super) fn from_value(value: Value) -> FormatResult<ProofFile> {
        let mut fields = Fields::from_value(value, "an object")?;
        fields.expect_value("format", FORMAT)?;
        let kind = fields.take_string("kind")?;
        let hand = HandRef(fields.take_uuid("hand_id")?);
        let root = Root(fields.take_hex("root")?);
        let proof = match kind.as_str() {
            "card" => Proof::Card { revealed: fields.take_revealed_card()?, path: fields.parse_node_hashes("path")? },
            "hand" => read_hand_proof(&mut fields)?,
            "deck" => read_deck_proof(&mut fields)?,
            _ => return Err(format_error_expecting("\"kind\": \"card\", \"hand\" or \"deck\"")),
        };
        fields.check_no_unknown_fields()?;
        Ok(ProofFile { hand, root, proof })
    }

    /// Verifies the proof against the hand ID and the deck root that the file itself states.
    ///
    /// # Errors
    /// If the proof is false.
    pub fn verify(&self) -> Result<(), ProofError> {
        match &self.proof {
            Proof::Card { revealed, path } => {
                let path = path[..].try_into().map_err(|_| ProofError::PathLength { found: path.len() })?;
                CardProof { revealed: *revealed, path }.verify(self.hand, self.root)
            }
            Proof::Hand(proof) => proof.verify(self.hand, self.root),
            Proof::Deck(opened) => opened.verify(self.hand, self.root),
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

/// Checks the size and depth limits, and parses the JSON. Escape sequences are rejected, so that there is only one way
/// to write each value.
fn parse_with_limits(text: &str) -> FormatResult<Value> {
    if text.len() > MAX_KIB * 1024 {
        return Err(FormatError(format!("it is too large; expected at most {MAX_KIB} KiB")));
    }
    if nesting_depth(text) > MAX_DEPTH {
        return Err(FormatError(format!("it is nested too deeply; expected at most {MAX_DEPTH} levels")));
    }
    if text.contains('\\') {
        return Err(FormatError("a backslash is in it, and no text of a proof needs one".to_owned()));
    }
    json::parse(text).map_err(|error| FormatError(error.to_string()))
}

/// Returns the maximum nesting depth of brackets. Brackets inside strings are counted too, which is harmless because
/// the strings of a valid proof contain none.
fn nesting_depth(text: &str) -> usize {
    let mut depth = 0_usize;
    let mut deepest = 0_usize;
    for byte in text.bytes() {
        match byte {
            b'[' | b'{' => depth += 1,
            b']' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    deepest
}

fn read_hand_proof(fields: &mut Fields) -> FormatResult<Proof> {
    let mut cards = Vec::new();
    for value in fields.take_list("cards")? {
        let mut inner = Fields::from_value(value, "each of \"cards\" to be an object")?;
        cards.push(inner.take_revealed_card()?);
        inner.check_no_unknown_fields()?;
    }
    Ok(Proof::Hand(Multiproof { cards, nodes: fields.parse_node_hashes("nodes")? }))
}

fn read_deck_proof(fields: &mut Fields) -> FormatResult<Proof> {
    let order = fields.take_list("order")?.iter().map(json::parse_card).collect::<FormatResult<Vec<Card>>>()?;
    let from = match fields.take_optional("salts_key", Fields::take_hex)? {
        Some(key) => OpenedFrom::Script { salts: SaltsKey::new(key) },
        None => OpenedFrom::Seed(Seed::new(fields.take_hex("seed")?)),
    };
    Ok(Proof::Deck(OpenedDeck { order, from }))
}
