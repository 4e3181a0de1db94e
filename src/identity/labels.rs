//! Reads the parts of a rejected token that may be logged.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::Value;

use super::signatures::Header;
use super::{NAME_MAX, TokenError, TokenRejection};

/// Anybody can choose a key ID, so only its start is logged.
const MAX_KEY_ID_CHARS: usize = 16;

#[derive(Default)]
pub(crate) struct TokenLabels {
    pub key_id: Option<String>,
    /// The claim `sub`, but only if the signature is valid. Otherwise anybody could put a name into the log.
    pub name: Option<String>,
}

impl TokenLabels {
    pub fn read(token: &str, error: &TokenError) -> TokenLabels {
        let key_id = Header::read(token).and_then(|header| header.kid);
        // All other errors are about claims, which are read only after the signature has been verified.
        let is_signed =
            !matches!(error, TokenError::Unverified(TokenRejection::Unreadable | TokenRejection::WrongSignature));

        TokenLabels {
            key_id: key_id.map(|id| id.chars().take(MAX_KEY_ID_CHARS).collect()),
            name: if is_signed { read_name(token) } else { None },
        }
    }
}

fn read_name(token: &str) -> Option<String> {
    let payload = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let claims: Value = serde_json::from_slice(&payload).ok()?;
    Some(claims["sub"].as_str()?.chars().take(NAME_MAX).collect())
}
