//! Channel binding, which ties a login to the server's certificate (`tls-server-end-point`, RFC 5929).
//!
//! A man in the middle has a different certificate, so the real server rejects any login that the attacker relays.

use sha2::{Digest, Sha224, Sha256, Sha384, Sha512, Sha512_224, Sha512_256};
use x509_cert::der::{AnyRef, Decode, Tagged};
use x509_cert::spki::AlgorithmIdentifierRef;

const RSA: &str = "1.2.840.113549.1.1";
const RSA_PSS: &str = "1.2.840.113549.1.1.10";
const ECDSA: &str = "1.2.840.10045.4.3";
const DSA: &str = "2.16.840.1.101.3.4.3";
const HASH: &str = "2.16.840.1.101.3.4.2";
const SHA1: &str = "1.3.14.3.2.26";

/// The OIDs of algorithms whose weak hash function is replaced by SHA-256. In order, they are MD5-RSA, SHA1-RSA,
/// SHA1-ECDSA, SHA1-DSA and plain SHA-1.
const WEAK_ALGORITHMS: [&str; 5] =
    ["1.2.840.113549.1.1.4", "1.2.840.113549.1.1.5", "1.2.840.10045.4.1", "1.2.840.10040.4.3", SHA1];

/// Hashes a certificate with the hash function that its signature uses. Returns `None` if that function is unknown, or
/// if the algorithm specifies none, as with Ed25519.
pub(super) fn certificate_hash(certificate: &[u8]) -> Option<Vec<u8>> {
    let algorithm = signature_algorithm(certificate)?;
    let algorithm =
        if WEAK_ALGORITHMS.contains(&algorithm.as_str()) { (HASH, "1") } else { algorithm.rsplit_once('.')? };
    Some(match algorithm {
        (RSA, "14") | (ECDSA | DSA, "1") | (HASH, "4") => Sha224::digest(certificate).to_vec(),
        (RSA, "11") | (ECDSA | DSA, "2") | (HASH, "1") => Sha256::digest(certificate).to_vec(),
        (RSA, "12") | (ECDSA | DSA, "3") | (HASH, "2") => Sha384::digest(certificate).to_vec(),
        (RSA, "13") | (ECDSA | DSA, "4") | (HASH, "3") => Sha512::digest(certificate).to_vec(),
        (RSA, "15") | (HASH, "5") => Sha512_224::digest(certificate).to_vec(),
        (RSA, "16") | (HASH, "6") => Sha512_256::digest(certificate).to_vec(),
        _ => return None,
    })
}

/// Returns the OID of the certificate's signature algorithm. For RSA-PSS, returns the OID of the hash function in its
/// parameters (RFC 4055).
fn signature_algorithm(certificate: &[u8]) -> Option<String> {
    let fields = Vec::<AnyRef<'_>>::from_der(certificate).ok()?;
    let signature: AlgorithmIdentifierRef<'_> = fields.get(1)?.decode_as().ok()?;
    let identifier = signature.oid.to_string();
    if identifier != RSA_PSS {
        return Some(identifier);
    }
    let parameters: Vec<AnyRef<'_>> = signature.parameters?.decode_as().ok()?;
    match parameters.first().filter(|first| first.tag().number().value() == 0) {
        Some(hash) => Some(AlgorithmIdentifierRef::from_der(hash.value()).ok()?.oid.to_string()),
        None => Some(SHA1.to_owned()),
    }
}
