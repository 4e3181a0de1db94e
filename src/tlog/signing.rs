//! Decides whether a dealer may sign, based on the stored checkpoint and the dealer's keys.
//!
//! A dealer extends only a checkpoint signed by one of its own keys. Otherwise the database owner could rewrite the
//! log, delete the checkpoint, and get the forgery signed.

use super::LogError;
use crate::evidence::{Checkpoint, Head, SignatureError, Signer};

/// How the stored checkpoint relates to a dealer's keys.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum SigningState {
    /// The dealer has no key.
    NoKey,
    /// No checkpoint has the name of the dealer's keys.
    NotStarted,
    /// The checkpoint has the name of the dealer's keys, but none of them signed it.
    OtherKey(String),
    /// At least one of the dealer's keys signed the checkpoint.
    Own {
        head: Head,
        /// Whether all of the dealer's keys signed the checkpoint.
        has_all_keys: bool,
    },
}

impl SigningState {
    pub fn from_checkpoint(checkpoint: Option<&str>, keys: &[Signer]) -> Result<SigningState, LogError> {
        let Some(origin) = keys.first().map(|key| key.verifier().name()) else { return Ok(SigningState::NoKey) };
        let checkpoint = checkpoint.and_then(|note| note.parse::<Checkpoint>().ok());
        let Some(checkpoint) = checkpoint.filter(|checkpoint| checkpoint.origin() == origin) else {
            return Ok(SigningState::NotStarted);
        };

        let mut signed = 0;
        for key in keys {
            match checkpoint.verify([key.verifier()]) {
                Ok(_) => signed += 1,
                Err(SignatureError::UnknownKey) => {}
                Err(SignatureError::Invalid) => {
                    return Err(LogError::Forked("the signature of the stored checkpoint is false".to_owned()));
                }
            }
        }

        Ok(match signed {
            0 => SigningState::OtherKey(origin.to_owned()),
            _ => SigningState::Own { head: checkpoint.head(), has_all_keys: signed == keys.len() },
        })
    }

    /// Returns whether the dealer must sign the tree `new`. After a key is added, even an unchanged tree is signed
    /// again, so that the old key can be removed while the room is idle.
    pub fn is_signature_due(&self, new: Head) -> bool {
        matches!(self, SigningState::Own { head, has_all_keys } if *head != new || !has_all_keys)
    }

    /// Returns the reason why a dealer that has a key cannot sign, if there is one.
    pub fn unsigned_reason(&self) -> Option<String> {
        match self {
            SigningState::NoKey | SigningState::Own { .. } => None,
            SigningState::NotStarted => Some(
                "the database has no checkpoint of this key. For a new key, run `razz-dealer tlog start`. If the key \
                 has signed before, the checkpoint was erased or replaced"
                    .to_owned(),
            ),
            SigningState::OtherKey(origin) => Some(LogError::OtherKey(origin.clone()).to_string()),
        }
    }
}
