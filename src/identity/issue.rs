//! Issues tokens, for platforms without an identity provider.

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::{Algorithm, Header};
use rustls_pki_types::PrivatePkcs8KeyDer;
use rustls_pki_types::pem::PemObject;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use super::{Caller, TokenRules};
use crate::engine::Micros;

/// The bytes that precede the secret in the PKCS #8 encoding of an Ed25519 key.
const PKCS8_PREFIX: [u8; 16] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

/// An Ed25519 key that signs tokens.
pub struct SigningKey {
    /// The private key, in PKCS #8 format.
    private: Zeroizing<Vec<u8>>,
    public: Vec<u8>,
}

impl SigningKey {
    /// Creates a key from random bytes.
    pub fn new(random: &Zeroizing<[u8; 32]>) -> Option<SigningKey> {
        SigningKey::from_pkcs8(&[&PKCS8_PREFIX[..], &random[..]].concat())
    }

    /// Parses a PEM file, as written by `openssl genpkey -algorithm ed25519`. Returns `None` if it holds no such key.
    pub fn read(pem: &[u8]) -> Option<SigningKey> {
        SigningKey::from_pkcs8(PrivatePkcs8KeyDer::from_pem_slice(pem).ok()?.secret_pkcs8_der())
    }

    fn from_pkcs8(private: &[u8]) -> Option<SigningKey> {
        let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(private).ok()?;
        Some(SigningKey { private: private.to_vec().into(), public: pair.public_key().as_ref().to_vec() })
    }

    /// Returns the private key in PEM format. Anyone who has it can issue tokens.
    pub fn pem(&self) -> Zeroizing<String> {
        let text = Zeroizing::new(STANDARD.encode(&self.private));
        Zeroizing::new(format!("-----BEGIN PRIVATE KEY-----\n{}\n-----END PRIVATE KEY-----\n", *text))
    }

    /// Returns the key ID, which is the key's thumbprint (RFC 7638).
    pub fn id(&self) -> String {
        let digest = Sha256::digest(format!(r#"{{"crv":"Ed25519","kty":"OKP","x":"{}"}}"#, self.public_base64()));
        URL_SAFE_NO_PAD.encode(digest)
    }

    /// Returns the public key as an entry for a JSON Web Key Set.
    pub fn public(&self) -> Value {
        let x = self.public_base64();
        json!({ "kty": "OKP", "crv": "Ed25519", "alg": "EdDSA", "use": "sig", "kid": self.id(), "x": x })
    }

    fn public_base64(&self) -> String {
        URL_SAFE_NO_PAD.encode(&self.public)
    }

    /// Issues a token for `caller`.
    ///
    /// # Errors
    /// If signing fails.
    pub fn issue(&self, caller: &Caller, rules: &TokenRules, now: Micros) -> jsonwebtoken::errors::Result<String> {
        let seconds = |Micros(at): Micros| at.div_euclid(1_000_000);
        let mut claims = json!({
            "sub": caller.name,
            "aud": rules.audience,
            "iat": seconds(now),
            "roles": caller.roles.iter().map(|role| role.name()).collect::<Vec<_>>(),
        });
        if let Some(expires) = caller.expires {
            claims["exp"] = seconds(expires).into();
        }
        if let Some(issuer) = &rules.issuer {
            claims["iss"] = issuer.as_str().into();
        }

        let header = Header { kid: Some(self.id()), ..Header::new(Algorithm::EdDSA) };
        let parts = [serde_json::to_vec(&header)?, serde_json::to_vec(&claims)?];
        let message = parts.map(|part| URL_SAFE_NO_PAD.encode(part)).join(".");

        let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(&self.private).map_err(|_| ErrorKind::InvalidEddsaKey)?;
        Ok(format!("{message}.{}", URL_SAFE_NO_PAD.encode(pair.sign(message.as_bytes()))))
    }
}
