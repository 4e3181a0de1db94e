//! Verifies token signatures with AWS-LC. The functions of `jsonwebtoken` that sign and verify are not used, because
//! they need a process-wide crypto provider, and that belongs to the program that embeds this crate.

use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_FIXED, ED25519, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents, UnparsedPublicKey,
};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::Algorithm;
use serde::Deserialize;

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
