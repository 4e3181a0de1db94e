//! Reads a JSON Web Key Set, and verifies the signatures of tokens with its public keys.

use std::fmt;
use std::ops::RangeInclusive;

use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_FIXED, ED25519, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents, UnparsedPublicKey,
};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::Algorithm;
use serde::Deserialize;
use serde_json::Value;

use crate::text::encoding;

/// The accepted sizes of RSA keys, in bytes.
const RSA_BYTES: RangeInclusive<usize> = 256..=1024;

/// Why a key set cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum KeysError {
    /// The input is not a JSON Web Key Set.
    #[error("this is not a JSON Web Key Set: {0}")]
    Unreadable(#[from] serde_json::Error),
    /// The set has no usable key, and the key with this ID is malformed or too weak.
    #[error("key {0:?} is not a valid public key")]
    BadKey(String),
    /// The set has no key of a supported type.
    #[error("there is no key for EdDSA (Ed25519), ES256 or RS256")]
    NoKey,
}

/// The public keys of all issuers whose tokens are accepted.
#[derive(Debug, Default)]
pub struct TokenKeys {
    usable: Vec<TokenKey>,
    skipped: Vec<SkippedKey>,
}

#[derive(Debug)]
struct TokenKey {
    id: Option<String>,
    key: PublicKey,
    /// The ID and the public members, for comparing keys.
    jwk: [Value; 5],
}

/// A key in the set that cannot be used to verify tokens.
#[derive(Debug)]
struct SkippedKey {
    id: Option<String>,
    why: SkipReason,
}

#[derive(Clone, Copy, Debug, thiserror::Error)]
enum SkipReason {
    #[error("the key is not for signatures")]
    OtherUse,
    #[error("the key is not for EdDSA (Ed25519), ES256 or RS256")]
    OtherKind,
    #[error("an RSA key must have 2048 to 8192 bits")]
    RsaSize,
    #[error("the key is not a valid public key")]
    Broken,
}

impl fmt::Display for SkippedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.id {
            Some(id) => write!(f, "key {id:?}: {}", self.why),
            None => write!(f, "a key without an ID: {}", self.why),
        }
    }
}

/// A key set whose keys are parsed individually, so that one malformed key does not invalidate the rest.
#[derive(Deserialize)]
struct KeySet {
    keys: Vec<Value>,
}

impl TokenKeys {
    /// Parses a key set. Weak, malformed and unsupported keys are skipped, because an identity provider may publish
    /// them alongside usable ones.
    ///
    /// # Errors
    /// If the set cannot be parsed or has no usable key.
    pub fn read(text: &[u8]) -> Result<TokenKeys, KeysError> {
        let keys = TokenKeys::parse_key_set(text)?;
        if !keys.usable.is_empty() {
            return Ok(keys);
        }
        let bad = keys.skipped.into_iter().find(|key| matches!(key.why, SkipReason::RsaSize | SkipReason::Broken));
        Err(bad.map_or(KeysError::NoKey, |key| KeysError::BadKey(key.id.unwrap_or_default())))
    }

    /// Like `read`, but the error says what is wrong with each key.
    pub(crate) fn parse_usable_keys(text: &[u8]) -> anyhow::Result<TokenKeys> {
        let keys = TokenKeys::parse_key_set(text).map_err(|error| anyhow::anyhow!("{error}"))?;
        let skipped: Vec<_> = keys.skipped().map(|key| format!("; skipped {key}")).collect();
        anyhow::ensure!(!keys.usable.is_empty(), "{}{}", KeysError::NoKey, skipped.concat());
        Ok(keys)
    }

    fn parse_key_set(text: &[u8]) -> Result<TokenKeys, KeysError> {
        let set: KeySet = serde_json::from_str(&encoding::decode(text).text)?;
        let mut keys = TokenKeys::default();
        for jwk in &set.keys {
            let id = jwk["kid"].as_str().map(str::to_owned);
            match read_key(jwk) {
                Ok(key) => {
                    let jwk = ["kid", "x", "y", "n", "e"].map(|member| jwk[member].clone());
                    keys.usable.push(TokenKey { id, key, jwk });
                }
                Err(why) => keys.skipped.push(SkippedKey { id, why }),
            }
        }
        Ok(keys)
    }

    /// Returns a description of each skipped key, with the reason.
    pub(crate) fn skipped(&self) -> impl Iterator<Item = impl fmt::Display> {
        self.skipped.iter()
    }

    /// Lists the IDs of the usable keys that `other` does not have. A key that was replaced under its ID is included.
    pub(crate) fn ids_missing_from(&self, other: &TokenKeys) -> String {
        let is_kept = |key: &TokenKey| other.usable.iter().any(|kept| kept.jwk == key.jwk);
        let missing = self.usable.iter().filter(|key| !is_kept(key));
        missing.map(|key| key.id.as_deref().unwrap_or("(no ID)")).collect::<Vec<_>>().join(",")
    }

    /// Whether the token specifies a key ID that is not in the set.
    pub(crate) fn is_missing_key_for(&self, token: &str) -> bool {
        let Some(wanted) = Header::read(token).and_then(|header| header.kid) else { return false };
        let ids = self.usable.iter().map(|key| &key.id).chain(self.skipped.iter().map(|key| &key.id));
        ids.flatten().all(|id| *id != wanted)
    }

    /// Returns the keys that could have signed a token with this algorithm and key ID.
    pub(super) fn candidate_keys(&self, algorithm: Algorithm, id: Option<&str>) -> impl Iterator<Item = &PublicKey> {
        let matches_id = move |key: &TokenKey| id.is_none() || key.id.is_none() || key.id.as_deref() == id;
        self.usable.iter().filter(move |key| key.key.algorithm() == algorithm && matches_id(key)).map(|key| &key.key)
    }
}

/// Parses a JWK.
fn read_key(jwk: &Value) -> Result<PublicKey, SkipReason> {
    // Some providers write a member that is not set as an empty string or list.
    let allows = |member: &str, value: &str| jwk[member].is_null() || jwk[member] == "" || jwk[member] == value;
    let operations = jwk["key_ops"].as_array().filter(|names| !names.is_empty());
    let is_for_signatures = operations.is_none_or(|names| names.iter().any(|name| name == "verify" || name == "sign"));
    if !allows("use", "sig") || !is_for_signatures {
        return Err(SkipReason::OtherUse);
    }

    match (jwk["kty"].as_str(), jwk["crv"].as_str()) {
        (Some("OKP"), Some("Ed25519")) if allows("alg", "EdDSA") || allows("alg", "Ed25519") => {
            Ok(PublicKey::Ed25519(decode_bytes(&jwk["x"])?.try_into().map_err(|_| SkipReason::Broken)?))
        }
        (Some("EC"), Some("P-256")) if allows("alg", "ES256") => {
            // An uncompressed point begins with the byte 4.
            let point = [&[4][..], &decode_coordinate(&jwk["x"])?, &decode_coordinate(&jwk["y"])?].concat();
            Ok(PublicKey::P256(point))
        }
        (Some("RSA"), _) if allows("alg", "RS256") => {
            let modulus = decode_integer(&jwk["n"])?;
            let exponent = decode_integer(&jwk["e"])?;
            if !RSA_BYTES.contains(&modulus.len()) {
                return Err(SkipReason::RsaSize);
            }
            if matches!(exponent[..], [] | [1]) {
                return Err(SkipReason::Broken);
            }
            Ok(PublicKey::Rsa(RsaPublicKeyComponents { n: modulus, e: exponent }))
        }
        _ => Err(SkipReason::OtherKind),
    }
}

/// Decodes base64url. Some providers use padding, or the standard alphabet.
fn decode_bytes(member: &Value) -> Result<Vec<u8>, SkipReason> {
    let text = member.as_str().ok_or(SkipReason::Broken)?.replace('+', "-").replace('/', "_");
    URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).map_err(|_| SkipReason::Broken)
}

/// Decodes a coordinate of P-256 to its full 32 bytes. Some providers drop its leading zeros, or add one as a sign.
fn decode_coordinate(member: &Value) -> Result<[u8; 32], SkipReason> {
    let digits = decode_integer(member)?;
    let mut coordinate = [0; 32];
    let zeros = coordinate.len().checked_sub(digits.len()).filter(|_| !digits.is_empty());
    coordinate[zeros.ok_or(SkipReason::Broken)?..].copy_from_slice(&digits);
    Ok(coordinate)
}

/// Decodes an integer and strips the leading zeros that some providers add. They must not count towards the key size,
/// and AWS-LC rejects them.
fn decode_integer(member: &Value) -> Result<Vec<u8>, SkipReason> {
    Ok(decode_bytes(member)?.into_iter().skip_while(|byte| *byte == 0).collect())
}

// Verifies token signatures with AWS-LC. The functions of `jsonwebtoken` that sign and verify are not used, because
// they need a process-wide crypto provider, and that belongs to the program that embeds this crate.

/// A public key, which is bound to one algorithm so that a token cannot choose a weaker one.
#[derive(Debug)]
pub(super) enum PublicKey {
    Ed25519([u8; 32]),
    /// An uncompressed point.
    P256(Vec<u8>),
    Rsa(RsaPublicKeyComponents<Vec<u8>>),
}

impl PublicKey {
    pub const fn algorithm(&self) -> Algorithm {
        match self {
            PublicKey::Ed25519(_) => Algorithm::EdDSA,
            PublicKey::P256(_) => Algorithm::ES256,
            PublicKey::Rsa(_) => Algorithm::RS256,
        }
    }

    pub fn has_signed(&self, token: &SignedToken) -> bool {
        let (message, signature) = (token.message.as_bytes(), &token.signature);
        let checked = match self {
            PublicKey::Ed25519(key) => UnparsedPublicKey::new(&ED25519, key).verify(message, signature),
            PublicKey::P256(key) => UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, key).verify(message, signature),
            PublicKey::Rsa(key) => key.verify(&RSA_PKCS1_2048_8192_SHA256, message, signature),
        };
        checked.is_ok()
    }
}

/// The header of a token. That of `jsonwebtoken` cannot be used, because it rejects the algorithm `Ed25519`.
#[derive(Deserialize)]
pub(super) struct Header {
    alg: String,
    pub kid: Option<String>,
    crit: Option<Vec<String>>,
    b64: Option<bool>,
}

impl Header {
    /// Returns `None` unless the token has three parts, of which the first is a header.
    pub fn read(token: &str) -> Option<Header> {
        let (message, _signature) = token.rsplit_once('.')?;
        let (header, _claims) = message.rsplit_once('.')?;
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(header).ok()?).ok()
    }

    /// Returns `None` if `alg` names no signature algorithm.
    pub fn algorithm(&self) -> Option<Algorithm> {
        // RFC 9864 names `EdDSA` after its curve.
        if self.alg == "Ed25519" { Some(Algorithm::EdDSA) } else { self.alg.parse().ok() }
    }
}

/// A token whose signature has not been verified yet.
pub(super) struct SignedToken<'a> {
    /// The encoded header and claims.
    message: &'a str,
    signature: Vec<u8>,
}

impl<'a> SignedToken<'a> {
    /// Returns `None` if the token is malformed, or needs an extension that is not supported.
    pub fn read(token: &'a str, header: &Header) -> Option<SignedToken<'a>> {
        // The only known extension is `b64` with its default value (RFC 7515, section 4.1.11, and RFC 7797).
        let is_supported = match &header.crit {
            Some(critical) => *critical == ["b64"] && header.b64 == Some(true),
            None => header.b64 != Some(false),
        };
        if !is_supported {
            return None;
        }

        let (message, signature) = token.rsplit_once('.')?;
        Some(SignedToken { message, signature: URL_SAFE_NO_PAD.decode(signature).ok()? })
    }
}
