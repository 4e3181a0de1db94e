//! Handles what people save in place of an evidence file. See "Saved responses" in `docs/audit/evidence-format.md`.

use super::file::FORMAT;
use super::proof_file;
use crate::text::encoding;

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
pub(super) fn unwrap_response(text: &str) -> Option<String> {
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
