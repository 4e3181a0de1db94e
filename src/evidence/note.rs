//! Signed notes and their Ed25519 keys, as in c2sp.org/signed-note.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

/// The first byte of an encoded key, which identifies Ed25519.
const ALGORITHM: u8 = 1;
pub(super) const SECRET_PREFIX: &str = "PRIVATE+KEY+";
pub(super) const SIGNATURE_PREFIX: &str = "\u{2014} ";

/// The maximum length of the name of a log.
pub(crate) const MAX_NAME_BYTES: usize = 255;
const MAX_SIGNATURES: usize = 100;
/// The maximum size of a signed note. It leaves room for third parties (witnesses) to add large signatures that use
/// other algorithms.
const MAX_NOTE_BYTES: usize = 128 * 1024;

/// A parse error that says what was expected. It never quotes the input, which may be a secret key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("expected {0}")]
pub struct Malformed(pub &'static str);

/// The reason why a note's signatures were not accepted: they are either missing or invalid.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SignatureError {
    /// None of the keys has signed the note.
    #[error("it is not signed with this key")]
    UnknownKey,
    /// A signature claims to be from one of the keys, but is invalid.
    #[error("its signature is false")]
    Invalid,
}

/// The public key of a log. It is displayed as a verifier key: `NAME+ID+KEY`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Verifier {
    name: String,
    id: [u8; 4],
    key: [u8; 32],
}

impl Verifier {
    fn new(name: &str, key: [u8; 32]) -> Result<Verifier, Malformed> {
        if !is_valid_name(name) {
            return Err(Malformed("a name of 1 to 255 bytes without spaces and `+`, such as poker.example/razz/1"));
        }
        let hash = Sha256::new().chain_update(name).chain_update([b'\n', ALGORITHM]).chain_update(key).finalize();
        Ok(Verifier { name: name.to_owned(), id: [hash[0], hash[1], hash[2], hash[3]], key })
    }

    /// The name of the key, which is also the name (origin) of the log that it signs.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns `NAME+ID`, a short label that is enough to tell a log's keys apart.
    pub(crate) fn label(&self) -> String {
        format!("{}+{}", self.name, hex::encode(self.id))
    }

    /// Checks that `id` matches the key, which detects a damaged or altered key.
    fn check_id_matches_key(&self, id: &str) -> Result<(), Malformed> {
        let matches = hex::encode(self.id).eq_ignore_ascii_case(id);
        if matches { Ok(()) } else { Err(Malformed("a key that matches its id: copy the whole key again")) }
    }
}

impl FromStr for Verifier {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Verifier, Malformed> {
        if text.starts_with(SECRET_PREFIX) {
            return Err(Malformed("the verifier key, but this is the secret key of a log"));
        }
        let (name, id, key) = split_key(text).ok_or(Malformed("a verifier key: NAME+ID+KEY, with an Ed25519 key"))?;
        let verifier = Verifier::new(name, *key)?;
        verifier.check_id_matches_key(id).map(|()| verifier)
    }
}

impl fmt::Display for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}+{}+{}", self.name, hex::encode(self.id), *encode_key(&self.key))
    }
}

/// The secret key of a log.
#[derive(Clone)]
pub struct Signer {
    verifier: Verifier,
    seed: Zeroizing<[u8; 32]>,
    pair: Arc<Ed25519KeyPair>,
}

impl Signer {
    /// Derives a key from a seed of 32 random bytes.
    ///
    /// # Errors
    /// If the name is not valid.
    pub fn new(name: &str, seed: &[u8; 32]) -> Result<Signer, Malformed> {
        let not_a_key = Malformed("an Ed25519 key");
        let pair = Ed25519KeyPair::from_seed_unchecked(seed).map_err(|_| not_a_key)?;
        let verifier = Verifier::new(name, pair.public_key().as_ref().try_into().map_err(|_| not_a_key)?)?;
        Ok(Signer { verifier, seed: Zeroizing::new(*seed), pair: Arc::new(pair) })
    }

    /// The matching public key.
    pub const fn verifier(&self) -> &Verifier {
        &self.verifier
    }

    /// The secret from which the key was made.
    pub(crate) fn seed(&self) -> &[u8; 32] {
        &self.seed
    }

    /// Returns the line to store in a key file, without a line feed: `PRIVATE+KEY+NAME+ID+KEY`.
    pub fn to_secret_text(&self) -> Zeroizing<String> {
        let id = hex::encode(self.verifier.id);
        let key = encode_key(&self.seed);
        Zeroizing::new([SECRET_PREFIX, &self.verifier.name, "+", &id, "+", &key].concat())
    }

    fn signature_line(&self, text: &str) -> String {
        let signature = [&self.verifier.id, self.pair.sign(text.as_bytes()).as_ref()].concat();
        format!("{SIGNATURE_PREFIX}{} {}\n", self.verifier.name, STANDARD.encode(signature))
    }
}

impl FromStr for Signer {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Signer, Malformed> {
        let parts = text.strip_prefix(SECRET_PREFIX).and_then(split_key);
        let (name, id, seed) = parts.ok_or(Malformed("the secret key of a log: PRIVATE+KEY+NAME+ID+KEY"))?;
        let signer = Signer::new(name, &seed)?;
        signer.verifier.check_id_matches_key(id).map(|()| signer)
    }
}

impl fmt::Debug for Signer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Signer({})", self.verifier)
    }
}

fn is_valid_name(name: &str) -> bool {
    let is_allowed = |letter: char| !letter.is_whitespace() && !letter.is_control() && letter != '+';
    (1..=MAX_NAME_BYTES).contains(&name.len()) && name.chars().all(is_allowed)
}

fn encode_key(key: &[u8; 32]) -> Zeroizing<String> {
    Zeroizing::new(STANDARD.encode(&*Zeroizing::new([&[ALGORITHM], &key[..]].concat())))
}

/// Splits `NAME+ID+KEY` into the name, the ID and the decoded key.
fn split_key(text: &str) -> Option<(&str, &str, Zeroizing<[u8; 32]>)> {
    let (name, rest) = text.split_once('+')?;
    let (id, key) = rest.split_once('+')?;
    let bytes = Zeroizing::new(STANDARD.decode(key).ok()?);
    Some((name, id, Zeroizing::new(bytes.strip_prefix(&[ALGORITHM])?.try_into().ok()?)))
}

/// A parsed note whose signatures have not been verified yet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Note {
    /// The signed text, including its final line feed.
    pub text: String,
    signatures: Vec<Signature>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct Signature {
    name: String,
    key_id: [u8; 4],
    bytes: Vec<u8>,
}

impl Note {
    /// Returns a signed note: the text, an empty line, and one signature line for each key.
    pub fn sign(text: &str, signers: &[Signer]) -> String {
        let signatures: String = signers.iter().map(|signer| signer.signature_line(text)).collect();
        format!("{text}\n{signatures}")
    }

    pub fn parse(note: &str) -> Result<Note, Malformed> {
        if note.len() > MAX_NOTE_BYTES {
            return Err(Malformed("a note of at most 128 KiB"));
        }
        if note.bytes().any(|byte| byte < b' ' && byte != b'\n') {
            return Err(Malformed("a note without control characters, and with line feeds as line ends"));
        }
        let parts = note.strip_suffix('\n').and_then(|note| note.rsplit_once("\n\n"));
        let (text, lines) = parts.ok_or(Malformed("a signed note: a text, an empty line, and lines of signatures"))?;
        if lines.split('\n').count() > MAX_SIGNATURES {
            return Err(Malformed("at most 100 signatures"));
        }
        let signatures = lines.split('\n').map(Signature::parse).collect::<Option<_>>();
        let signatures = signatures.ok_or(Malformed("a signature line: an em dash, a name, and base64"))?;
        Ok(Note { text: format!("{text}\n"), signatures })
    }

    /// Returns the keys that the note claims to be signed with, as `NAME+ID`.
    pub fn claimed_signers(&self) -> Vec<String> {
        self.signatures
            .iter()
            .map(|signature| format!("{}+{}", signature.name, hex::encode(signature.key_id)))
            .collect()
    }

    /// Verifies all signatures that claim to be from `verifier`. Signatures from other keys are ignored.
    pub fn verify(&self, verifier: &Verifier) -> Result<(), SignatureError> {
        let is_of_key = |signature: &&Signature| signature.name == verifier.name && signature.key_id == verifier.id;
        let mut signatures = self.signatures.iter().filter(is_of_key).peekable();
        signatures.peek().ok_or(SignatureError::UnknownKey)?;
        let key = UnparsedPublicKey::new(&ED25519, verifier.key);
        let checked = signatures.try_for_each(|signature| key.verify(self.text.as_bytes(), &signature.bytes));
        checked.map_err(|_| SignatureError::Invalid)
    }

    /// Whether a signature line comes from `verifier`, but the line or the text was altered. The key's ID identifies
    /// such a line, and so does the key's name together with a valid signature. The name alone does not, because all
    /// keys of a log share it.
    pub fn has_altered_signature(&self, verifier: &Verifier) -> bool {
        let key = UnparsedPublicKey::new(&ED25519, verifier.key);
        self.signatures.iter().any(|signature| {
            let has_name_and_is_valid =
                signature.name == verifier.name && key.verify(self.text.as_bytes(), &signature.bytes).is_ok();
            if signature.key_id == verifier.id { !has_name_and_is_valid } else { has_name_and_is_valid }
        })
    }
}

impl Signature {
    fn parse(line: &str) -> Option<Signature> {
        let (name, encoded) = line.strip_prefix(SIGNATURE_PREFIX)?.split_once(' ')?;
        let decoded = STANDARD.decode(encoded).ok()?;
        let (&key_id, bytes) = decoded.split_first_chunk()?;
        (is_valid_name(name) && !bytes.is_empty()).then(|| Signature {
            name: name.to_owned(),
            key_id,
            bytes: bytes.to_vec(),
        })
    }
}
