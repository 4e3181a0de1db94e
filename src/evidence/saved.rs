//! Recovers keys and checkpoints from files that people have saved. An editor or mail program may have altered
//! such a file.
//!
//! This module only guesses the original text. A key's ID or a checkpoint's signature shows whether the guess is right.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

use super::checkpoint::Checkpoint;
use super::inclusion::HEADER as PROOF_HEADER;
use super::note::{Malformed, SECRET_PREFIX, SIGNATURE_PREFIX, Verifier};
use super::tree::TreeHash;
use crate::text::encoding::{self, NotText};
/// Byte order marks as they appear when misread as Windows-1252.
const MISREAD_BYTE_ORDER_MARKS: [&str; 3] = ["ï»¿", "ÿþ", "þÿ"];
/// The length of a key ID plus an Ed25519 signature.
const SIGNATURE_BYTES: usize = 68;
/// How deeply JSON strings may be nested. In a saved response, the evidence is a string that contains strings.
const JSON_DEPTH: u8 = 3;
/// The most lines and words, taken together, in a file of checkpoints. Each needs memory, however short it is.
const MAX_PIECES: usize = 1_000_000;
/// The most characters beyond ASCII in a row that a skipped word may have. A longer run can be a key or a checkpoint
/// that was appended in another encoding: in a UTF-16 file, the shortest key in UTF-8 reads as 26 such characters.
const MAX_SKIPPED_RUN: usize = 24;
const UNREADABLE_WORD: Malformed = Malformed(
    "no long run of characters beyond ASCII, which may be text that was appended in another encoding: delete it, and \
     save any appended key or checkpoint again",
);
const NAME_NOT_DECODED: Malformed = Malformed("the name of the log in UTF-8, not in an encoding such as Windows-1252");
const NO_CHECKPOINT: Malformed = Malformed("a checkpoint: the name of a log, a size, a root and a signature");

/// Decodes a saved file. Converts line endings to line feeds, and drops invisible characters.
pub(crate) fn read_text(bytes: &[u8]) -> Result<Zeroizing<String>, NotText> {
    let decoded = encoding::decode(bytes).lossy()?;
    // Allocate enough in advance, because a reallocation could leave a copy of a secret key in memory.
    let mut text = Zeroizing::new(String::with_capacity(decoded.len()));
    let mut previous = ' ';
    for letter in decoded.chars().filter(|letter| !matches!(letter, '\u{1a}' | '\u{200b}' | '\u{feff}')) {
        match (std::mem::replace(&mut previous, letter), letter) {
            ('\r', '\n') => {}
            (_, '\r') => text.push('\n'),
            _ => text.push(letter),
        }
    }
    Ok(text)
}

/// Strips indentation, email quote markers and quotation marks.
fn strip_quoting(text: &str) -> &str {
    let text = MISREAD_BYTE_ORDER_MARKS.iter().fold(text, |text, mark| text.trim_start_matches(mark));
    text.trim_matches(|letter: char| letter.is_whitespace() || "<>|\"'`“”‘’".contains(letter))
}

/// Whether a word must not be skipped, because it may hide a key or a checkpoint.
fn is_unreadable(word: &str) -> bool {
    word.split(|letter: char| letter.is_ascii()).any(|run| run.chars().count() > MAX_SKIPPED_RUN)
}

/// Extracts one or more verifier keys from `text`. `#` begins a comment.
///
/// # Errors
/// Fails if the text has no key, a damaged key, a secret key or an [unreadable word](is_unreadable). Also fails if it
/// has several keys and other words, because those words might say that one of the keys was stolen.
pub(crate) fn find_verifier_keys(text: &str) -> Result<Vec<Verifier>, Malformed> {
    let mut keys = Vec::new();
    let mut has_other_words = false;

    'lines: for line in text.lines() {
        for word in line.split_whitespace() {
            // Try the word before stripping punctuation from it, because a key's name may contain any punctuation.
            if let Ok(key) = word.parse() {
                keys.push(key);
                continue;
            }

            for part in word.split([',', ';']).map(|part| strip_quoting(part.trim_end_matches('.'))) {
                if part.starts_with('#') {
                    continue 'lines;
                } else if part.starts_with(SECRET_PREFIX) || part.matches('+').count() >= 2 {
                    // This looks like a key (NAME+ID+KEY), so fail if it is secret or damaged.
                    keys.push(part.parse().map_err(|why| {
                        if part.contains(char::REPLACEMENT_CHARACTER) { NAME_NOT_DECODED } else { why }
                    })?);
                } else if is_unreadable(part) {
                    return Err(UNREADABLE_WORD);
                } else {
                    has_other_words |= part.contains(char::is_alphanumeric);
                }
            }
        }
    }

    match keys.len() {
        0 if text.trim().is_empty() => Err(Malformed("a verifier key, but it is empty")),
        0 => Err(Malformed("a verifier key: NAME+ID+KEY, with an Ed25519 key")),
        2.. if has_other_words => Err(Malformed("only the keys that you trust: put # before all other text")),
        _ => Ok(keys),
    }
}

/// A recovered checkpoint whose signature has not been verified yet.
pub(crate) struct RecoveredCheckpoint {
    pub checkpoint: Checkpoint,
    /// The signed note, in the strict format.
    pub note: String,
}

impl RecoveredCheckpoint {
    fn from_note(note: String) -> Result<RecoveredCheckpoint, Malformed> {
        Ok(RecoveredCheckpoint { checkpoint: note.parse()?, note })
    }
}

struct Word<'a> {
    text: &'a str,
    line: usize,
}

/// Finds all checkpoints in `text`. Each damaged checkpoint yields an error, and so does an
/// [unreadable word](is_unreadable). If the text contains no checkpoint at all, the result is a single error.
///
/// A checkpoint may stand among other text, and may be indented, quoted with `>` or wrapped between words. Blank lines
/// may be added or missing, and any text may replace the em dash before a signature.
/// It may also be part of an inclusion proof or a JSON string, as in evidence and in the API's responses.
pub(crate) fn find_checkpoints(text: &str) -> Vec<Result<RecoveredCheckpoint, Malformed>> {
    // Quotation marks and escapes count as separators, because a JSON string is searched too.
    let words = text.split(|letter: char| letter.is_whitespace() || letter == '"' || letter == '\\');
    if words.filter(|word| !word.is_empty()).chain(text.lines()).nth(MAX_PIECES).is_some() {
        return vec![Err(Malformed("checkpoints in a file of at most a million lines and words"))];
    }

    let found = find_in_text_and_json(text, JSON_DEPTH);
    if found.is_empty() { vec![Err(NO_CHECKPOINT)] } else { found }
}

fn find_in_text_and_json(text: &str, depth: u8) -> Vec<Result<RecoveredCheckpoint, Malformed>> {
    if depth == 0 {
        return find_in_plain_text(text);
    }

    let (strings, rest) = extract_json_strings(text);
    let mut found: Vec<_> = strings.iter().flat_map(|string| find_in_text_and_json(string, depth - 1)).collect();
    // If no string has a checkpoint, the quotation marks may belong to a checkpoint in the text itself.
    found.extend(find_in_plain_text(if found.is_empty() { text } else { &rest }));
    found
}

/// Returns the decoded JSON strings that have several lines or contain JSON, and the remaining text. A string of one
/// word is dropped, because the records in evidence would be mistaken for signatures.
fn extract_json_strings(text: &str) -> (Vec<String>, String) {
    let mut strings = Vec::new();
    let mut rest = String::new();

    for mut line in text.split_inclusive('\n') {
        while let Some(start) = line.find('"') {
            let mut parser = serde_json::Deserializer::from_str(&line[start..]).into_iter::<String>();
            let Some(Ok(string)) = parser.next() else { break };

            rest.push_str(&line[..start]);
            if string.contains(['\n', '"']) {
                strings.push(string);
            } else if string.contains(' ') {
                rest.extend([" ", &string, " "]);
            }
            line = &line[start + parser.byte_offset()..];
        }
        rest.push_str(line);
    }
    (strings, rest)
}

fn find_in_plain_text(text: &str) -> Vec<Result<RecoveredCheckpoint, Malformed>> {
    if let Some(intact) = parse_intact_note(text) {
        return vec![Ok(intact)];
    }

    let lines: Vec<&str> = text.lines().map(strip_quoting).collect();
    let mut words = Vec::new();
    for (line, text) in lines.iter().enumerate() {
        for text in text.split_whitespace() {
            words.push(Word { text, line });
            // Drop the start of a proof, because `index`, its number and the next hash look like a checkpoint.
            if matches!(words[..], [.., Word { text: PROOF_HEADER, .. }, Word { text: "index", .. }, _]) {
                words.truncate(words.len() - 3);
            }
        }
    }

    let mut found = Vec::new();
    let mut rest = &words[..];
    while let Some(start) = rest.windows(3).rposition(is_checkpoint_start) {
        found.push(rebuild_note(&rest[start..], &lines));
        rest = &rest[..start];
    }

    if rest.iter().any(is_signature) {
        found.push(Err(NO_CHECKPOINT));
    }
    found.reverse();

    if (0..words.len()).any(|at| is_unreadable(words[at].text) && !begins_with_name(&words[at..])) {
        found.push(Err(UNREADABLE_WORD));
    }
    found
}

/// Whether the first word is the name of a log or of a key, which the signature then confirms.
fn begins_with_name(words: &[Word<'_>]) -> bool {
    words.get(..3).is_some_and(is_checkpoint_start) || words.get(1).is_some_and(is_signature)
}

/// Parses text that consists of exactly one undamaged checkpoint. No guessing is needed, so this works with any log
/// name and any extension lines.
fn parse_intact_note(text: &str) -> Option<RecoveredCheckpoint> {
    let found =
        RecoveredCheckpoint::from_note(text.trim().lines().flat_map(|line| [line.trim_end(), "\n"]).collect()).ok()?;
    let origin = found.checkpoint.origin();
    let is_single = found.note.lines().filter(|line| line.ends_with(origin)).count() == 1;
    (is_single && found.note.contains(&format!("\n{SIGNATURE_PREFIX}{origin} "))).then_some(found)
}

/// Whether three words look like the start of a checkpoint: a log name, a size and a root hash.
fn is_checkpoint_start(words: &[Word<'_>]) -> bool {
    words[1].text.bytes().all(|byte| byte.is_ascii_digit()) && TreeHash::from_base64(words[2].text).is_some()
}

fn is_signature(word: &Word<'_>) -> bool {
    STANDARD.decode(word.text).is_ok_and(|bytes| bytes.len() >= SIGNATURE_BYTES)
}

/// Rebuilds a checkpoint from `words`. The first three are the log name, the size and the root hash, and the signatures
/// follow.
fn rebuild_note(words: &[Word<'_>], lines: &[&str]) -> Result<RecoveredCheckpoint, Malformed> {
    let origin = words[0].text;
    if origin.contains(char::REPLACEMENT_CHARACTER) {
        return Err(NAME_NOT_DECODED);
    }
    let size = words[1].text;
    let root = &words[2];
    let signatures: Vec<_> = words[3..].windows(2).filter(|pair| is_signature(&pair[1])).collect();
    let first = signatures.first().ok_or(Malformed("a line with a name and a whole signature after the root"))?;
    let extensions = lines[root.line..first[0].line].iter().skip(1).take_while(|line| !line.is_empty());
    let mut note: String = [origin, size, root.text].iter().chain(extensions).flat_map(|line| [*line, "\n"]).collect();
    note.push('\n');
    for pair in signatures {
        // The em dash that begins a signature line may be garbled and joined to the key's name.
        let is_dash = |start: &str| !start.contains(|letter: char| letter.is_ascii_alphanumeric());
        let name = if pair[0].text.strip_suffix(origin).is_some_and(is_dash) { origin } else { pair[0].text };
        note.extend([SIGNATURE_PREFIX, name, " ", pair[1].text, "\n"]);
    }
    RecoveredCheckpoint::from_note(note)
}
