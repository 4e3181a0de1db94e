//! Writes and parses evidence files, and tells them from proof files and from what people save in their place.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use super::inclusion::Inclusion;
use super::json::{Fields, FormatError, FormatResult, format_error_expecting};
use super::proof_file::{InvalidProofFile, Proof, ProofFile};
use super::{json, proof_file};
use crate::engine::{Card, PlayerId};
use crate::fairness::{CardProof, Node, OpenedDeck, OpenedFrom, PATH_NODES, Root};
use crate::ledger::HandId;
use crate::text::encoding;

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

// Parses evidence files, and distinguishes them from proof files. `docs/audit/evidence-format.md` specifies the
// format.

/// The size limit of a file. An action takes about 150 bytes, so this allows about 100,000 actions in one hand.
pub(crate) const MAX_KIB: usize = 16 * 1024;
/// The maximum number of JSON values in a file. Together with `MAX_RECORD_KIB`, it bounds memory use, because parsed
/// JSON and parsed records are many times larger than their input. No real file comes close to either limit.
const MAX_VALUES: usize = 500_000;
const MAX_RECORD_KIB: usize = 256;
/// The maximum number of sealed cards in a file. A seat has at most three down cards.
const MAX_SEALED_CARDS: usize = 3;

/// The contents of an evidence file, not yet verified.
pub(crate) struct EvidenceFile {
    pub(crate) hand: HandId,
    pub(super) records: Vec<Vec<u8>>,
    pub(super) ended: Inclusion,
    /// The proofs of single cards.
    pub(super) cards: Vec<ProofFile>,
    pub(super) player: Option<PlayerId>,
    pub(super) sealed_cards: Option<Vec<u8>>,
    pub(super) sealed_paths: Vec<[Node; PATH_NODES]>,
    /// The proof of the whole deck, if the file has one.
    pub(super) deck: Option<ProofFile>,
}

/// A file that the `verify` command accepts.
pub(crate) enum AnyFile {
    Evidence(Box<EvidenceFile>),
    Proof(ProofFile),
}

/// The reason why a file is neither a well-formed evidence file nor a proof file. The message may quote text from the
/// file.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum ReadError {
    #[error("neither an evidence file nor a proof file. {advice} Details: {cause}")]
    Unknown { advice: &'static str, cause: FormatError },
    #[error("neither an evidence file nor a proof file: it has receipts, so put --receipts before it")]
    Receipts,
    #[error("not a valid evidence file: {0}. Download it again, and save it unchanged")]
    Evidence(FormatError),
    #[error(transparent)]
    Proof(#[from] InvalidProofFile),
}

impl AnyFile {
    /// Parses a file, using its `format` field to determine the type.
    pub(crate) fn read(bytes: &[u8]) -> Result<AnyFile, ReadError> {
        let head = &bytes[..bytes.len().min(HEAD_BYTES)];
        let with_advice = |cause| ReadError::Unknown { advice: advise(head), cause };
        let unknown = |what: &str| with_advice(format_error_expecting(what));

        if bytes.len() > MAX_KIB * 1024 {
            return Err(unknown(&format!("at most {MAX_KIB} KiB")));
        }
        let text = encoding::decode(bytes)
            .strict()
            .map_err(|_| unknown("text in UTF-8, or in UTF-16 with a byte order mark"))?;
        if is_receipts_file(&text) {
            return Err(ReadError::Receipts);
        }

        let inner = unwrap_response(&text);
        let is_wrapped = inner.is_some();
        let text = inner.unwrap_or(text);
        if text.bytes().filter(|byte| b"[{,".contains(byte)).count() > MAX_VALUES {
            return Err(unknown(&format!("at most {MAX_VALUES} commas and opening brackets")));
        }
        let value = json::parse(&text).map_err(|error| with_advice(FormatError(error.to_string())))?;

        match value.get("format").and_then(Value::as_str) {
            Some(FORMAT) => Ok(AnyFile::Evidence(Box::new(read_evidence(value).map_err(ReadError::Evidence)?))),
            // Parse the text again, because proof files have stricter rules.
            Some(proof_file::FORMAT) if !is_wrapped => Ok(AnyFile::Proof(ProofFile::read(&text)?)),
            _ => Err(unknown(&format!("an object with \"format\": \"{FORMAT}\" or \"{}\"", proof_file::FORMAT))),
        }
    }
}

/// Whether the text looks like a receipts file written by one of our cutting programs. Receipts are recognised by their
/// `table_id` field, which evidence and proof files lack.
fn is_receipts_file(text: &str) -> bool {
    text.starts_with("{\"table_id\"")
}

fn read_evidence(value: Value) -> FormatResult<EvidenceFile> {
    let mut fields = Fields::from_value(value, "an object")?;
    fields.expect_value("format", FORMAT)?;

    let file = EvidenceFile {
        hand: HandId(fields.take_uuid("hand_id")?),
        records: read_records(&fields.take_list("records")?)?,
        ended: fields
            .take_string("ended")?
            .parse::<Inclusion>()
            .map_err(|why| format_error_in_section("ended", &why))?,
        cards: read_card_proofs(fields.take_list("cards")?)?,
        player: fields.take_optional("player_id", read_player_id)?,
        sealed_cards: fields
            .take_optional("sealed_cards", |fields, name| decode_base64(&fields.take_value(name)?, name))?,
        sealed_paths: fields.take_optional("sealed_paths", read_sealed_paths)?.unwrap_or_default(),
        deck: fields.take_optional("deck", read_deck_proof)?,
    };

    fields.check_no_unknown_fields().map(|()| file)
}

fn format_error_in_section(part: &str, why: &dyn std::fmt::Display) -> FormatError {
    FormatError(format!("{part}: {why}"))
}

fn decode_base64(value: &Value, part: &str) -> FormatResult<Vec<u8>> {
    let bytes = value.as_str().and_then(|text| STANDARD.decode(text).ok());
    bytes.ok_or_else(|| {
        format_error_in_section(part, &format_error_expecting("a string in standard base64, with padding"))
    })
}

fn read_records(list: &[Value]) -> FormatResult<Vec<Vec<u8>>> {
    if list.is_empty() {
        return Err(format_error_expecting("at least one of \"records\""));
    }

    let mut records = Vec::new();
    for (seq, value) in (1_u64..).zip(list) {
        let part = format!("record {seq}");
        let bytes = decode_base64(value, &part)?;
        if bytes.len() > MAX_RECORD_KIB * 1024 {
            return Err(format_error_in_section(
                &part,
                &format_error_expecting(&format!("at most {MAX_RECORD_KIB} KiB")),
            ));
        }
        records.push(bytes);
    }
    Ok(records)
}

fn read_card_proofs(list: Vec<Value>) -> FormatResult<Vec<ProofFile>> {
    if list.len() > Card::COUNT {
        return Err(format_error_expecting(&format!("at most {} \"cards\"", Card::COUNT)));
    }
    let read_card_proof = |value| match ProofFile::from_value(value)? {
        proof @ ProofFile { proof: Proof::Card { .. }, .. } => Ok(proof),
        _ => Err(format_error_expecting("\"kind\": \"card\"")),
    };
    let numbered = list.into_iter().enumerate();
    numbered
        .map(|(index, value)| {
            read_card_proof(value).map_err(|why| format_error_in_section(&format!("cards[{index}]"), &why))
        })
        .collect()
}

fn read_deck_proof(fields: &mut Fields, name: &str) -> FormatResult<ProofFile> {
    match ProofFile::from_value(fields.take_value(name)?).map_err(|why| format_error_in_section(name, &why))? {
        proof @ ProofFile { proof: Proof::Deck(_), .. } => Ok(proof),
        _ => Err(format_error_in_section(name, &format_error_expecting("\"kind\": \"deck\""))),
    }
}

fn read_player_id(fields: &mut Fields, name: &str) -> FormatResult<PlayerId> {
    PlayerId::new(&fields.take_string(name)?).ok_or_else(|| {
        format_error_in_section(name, &format_error_expecting("1 to 64 printable ASCII characters without spaces"))
    })
}

fn read_sealed_paths(fields: &mut Fields, name: &str) -> FormatResult<Vec<[Node; PATH_NODES]>> {
    let wrong = || {
        format_error_in_section(
            name,
            &format_error_expecting(&format!("at most {MAX_SEALED_CARDS} lists of {PATH_NODES} hashes")),
        )
    };
    let read_path = |value: &Value| {
        json::parse_node_hashes(value.as_array().ok_or_else(wrong)?, name)?.try_into().map_err(|_| wrong())
    };
    let list = fields.take_list(name)?;
    if list.len() > MAX_SEALED_CARDS { Err(wrong()) } else { list.iter().map(read_path).collect() }
}

// Handles what people save in place of an evidence file. See "Saved responses" in `docs/audit/evidence-format.md`.

/// The number of bytes at the start of a file from which its kind is guessed.
pub(super) const HEAD_BYTES: usize = 64 * 1024;

/// `GetEvidenceResponse` as JSON.
#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Response {
    evidence: String,
    #[serde(rename = "confidential")]
    _confidential: Option<bool>,
    /// The TypeScript library adds this field to every message.
    #[serde(rename = "$typeName")]
    _type_name: Option<String>,
}

/// Returns the evidence in a JSON response of `GetEvidence`, or in a JSON string. Returns `None` for any other text.
fn unwrap_response(text: &str) -> Option<String> {
    if text.trim_start().starts_with('{') {
        serde_json::from_str(text).ok().map(|response: Response| response.evidence)
    } else {
        serde_json::from_str(text).ok()
    }
}

/// Says what an unreadable file seems to be, and what to do. `head` is the start of the file, and is never quoted.
pub(super) fn advise(head: &[u8]) -> &'static str {
    let has_magic = |magics: &[&[u8]]| magics.iter().any(|magic| head.starts_with(magic));
    let decoded = encoding::decode(head).text;
    let text = decoded.trim();
    let begins = |starts: &[&str]| starts.iter().any(|start| text.starts_with(start));
    let has = |parts: &[&str]| parts.iter().any(|part| text.contains(part));

    if text.is_empty() {
        "It is empty. Download the evidence again."
    } else if has_magic(&[b"PK\x03\x04", b"\x1f\x8b"]) {
        "It is a compressed file. Unpack it, and check the evidence inside."
    } else if has_magic(&[b"%PDF", b"{\\rtf", b"\x89PNG", b"\xff\xd8\xff"]) {
        "It is a document or a picture. Download the evidence itself, and do not convert it."
    } else if has_magic(&[b"bplist"]) || begins(&["<", "From: <Saved by"]) {
        "It is a web page. Sign in, open the hand, and choose \"Download the evidence\" instead of saving the page."
    } else if text.matches(FORMAT).count() > 1 {
        "It holds evidence more than once. Save each hand in a file of its own."
    } else if has(&["razz.evidence.v"]) && !has(&[FORMAT]) {
        "It is evidence in another format. Use a newer razz-dealer."
    } else if has(&["\"code\"", "Code:"]) && has(&["\"message\"", "Message:"]) {
        "It is an error message from the house. Open it to read the reason, then download the evidence again."
    } else if begins(&["HTTP/", "StatusCode", "Resolved method"]) {
        "It begins with the headers of a response. Save the response again without them."
    } else if begins(&["evidence"]) || has(&["evidence: '", "evidence='"]) {
        "It is a response as a program prints it. Save only the text of its field \"evidence\"."
    } else if has(&[FORMAT, proof_file::FORMAT, "tlog-proof"]) {
        "It seems to be cut off, changed, or mixed with other text. Download it again, and save it unchanged as JSON."
    } else if has(&["PokerStars Hand #", "hand_id,", "variant = ", "\"hand\":"]) {
        "It is a hand history, which is not signed. Download the evidence of that hand instead."
    } else {
        "Download the evidence of the hand, and save it unchanged."
    }
}
