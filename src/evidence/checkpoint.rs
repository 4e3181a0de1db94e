//! Checkpoints in the format of c2sp.org/tlog-checkpoint: signed statements of a log's name, size and root hash.

use std::str::FromStr;

use super::note::{Malformed, Note, SignatureError, Signer, Verifier};
use super::tree::{Head, TreeHash};

/// A parsed checkpoint. It proves nothing until [`Checkpoint::verify`] has accepted it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Checkpoint {
    origin: String,
    head: Head,
    note: Note,
}

impl Checkpoint {
    /// Signs `head` and returns the checkpoint as text, or `None` if `signers` is empty. The name of the first key
    /// becomes the name of the log (its origin).
    pub fn sign(head: Head, signers: &[Signer]) -> Option<String> {
        let origin = signers.first()?.verifier().name();
        Some(Note::sign(&format!("{origin}\n{}\n{}\n", head.size, head.root), signers))
    }

    /// The name of the log.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    /// The size and root of the signed tree.
    pub const fn head(&self) -> Head {
        self.head
    }

    /// Returns the keys that the checkpoint claims to be signed with, as `NAME+ID`.
    pub(crate) fn claimed_signers(&self) -> Vec<String> {
        self.note.claimed_signers()
    }

    /// Whether `key` has a signature line that does not verify, whatever name the checkpoint now gives its log.
    pub(crate) fn has_altered_signature(&self, key: &Verifier) -> bool {
        self.note.has_altered_signature(key)
    }

    /// Checks that at least one of `keys` has signed the checkpoint, and that no signature from those keys is invalid.
    /// A key is ignored if its name differs from the name of the log. Returns the first key that has signed.
    ///
    /// # Errors
    /// [`SignatureError`] if none of the keys has signed, or if a signature is invalid.
    pub fn verify<'a>(&self, keys: impl IntoIterator<Item = &'a Verifier>) -> Result<&'a Verifier, SignatureError> {
        let mut signed_by = None;
        for key in keys.into_iter().filter(|key| key.name() == self.origin) {
            match self.note.verify(key) {
                Ok(()) => signed_by = signed_by.or(Some(key)),
                Err(SignatureError::UnknownKey) => {}
                Err(SignatureError::Invalid) => return Err(SignatureError::Invalid),
            }
        }
        signed_by.ok_or(SignatureError::UnknownKey)
    }
}

impl FromStr for Checkpoint {
    type Err = Malformed;

    fn from_str(note: &str) -> Result<Checkpoint, Malformed> {
        let note = Note::parse(note)?;
        let lines: Vec<&str> = note.text.split_terminator('\n').collect();
        // Any further lines are extensions. The signature covers them, but they are ignored here.
        let (&[origin, size, root, ..], false) = (lines.as_slice(), lines.contains(&"")) else {
            return Err(Malformed("a checkpoint with three lines: the origin, the size and the root"));
        };
        let size = parse_decimal(size).ok_or(Malformed("a size in decimal digits, without leading zeros"))?;
        let root = TreeHash::from_base64(root).ok_or(Malformed("a root of 32 bytes in base64"))?;
        Ok(Checkpoint { origin: origin.to_owned(), head: Head { size, root }, note })
    }
}

/// Parses a decimal number in canonical form, without a sign or leading zeros.
pub(super) fn parse_decimal(text: &str) -> Option<u64> {
    text.parse().ok().filter(|number: &u64| number.to_string() == text)
}
