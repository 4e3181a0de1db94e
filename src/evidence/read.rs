//! Parses evidence files, and distinguishes them from proof files. `docs/audit/evidence-format.md` specifies the
//! format.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::fields::{self, Fields, FormatError, FormatResult, format_error_expecting};
use super::file::FORMAT;
use super::inclusion::Inclusion;
use super::proof_file::{self, InvalidProofFile, Proof, ProofFile};
use super::{download, json};
use crate::engine::{Card, PlayerId};
use crate::fairness::{Node, PATH_NODES};
use crate::ledger::HandId;
use crate::text::encoding;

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
        let head = &bytes[..bytes.len().min(download::HEAD_BYTES)];
        let with_advice = |cause| ReadError::Unknown { advice: download::advise(head), cause };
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

        let inner = download::unwrap_response(&text);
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
        fields::parse_node_hashes(value.as_array().ok_or_else(wrong)?, name)?.try_into().map_err(|_| wrong())
    };
    let list = fields.take_list(name)?;
    if list.len() > MAX_SEALED_CARDS { Err(wrong()) } else { list.iter().map(read_path).collect() }
}
