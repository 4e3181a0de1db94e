//! Determines which servers an outgoing TLS connection trusts.

mod verifier;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls_native_certs::{load_certs_from_paths, load_native_certs};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, TrustAnchor};
use tokio_rustls::rustls::RootCertStore;
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
pub(crate) use verifier::Verifier;

use crate::os::input;

/// The advice for a certificate whose signature OpenSSL can verify but rustls cannot.
pub(crate) const SIGNATURE_ADVICE: &str = "Sign the certificate with SHA-256 or SHA-384, and an RSA, P-256 or \
    P-384 key. RSA-PSS needs `-sigopt rsa_pss_saltlen:digest`";

/// The system's CA bundle on macOS, which has no certificate directory.
const MACOS_CA_BUNDLE: &str = "/etc/ssl/cert.pem";

/// Returns the cryptography of all TLS connections. It is passed to each connection, because the process-wide provider
/// belongs to the program that embeds this crate.
pub fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(aws_lc_rs::default_provider())
}

/// Returns the system's CAs, plus those in `SSL_CERT_FILE`, `SSL_CERT_DIR` and `CURL_CA_BUNDLE`. The system's CAs are
/// left out only if both `SSL_CERT_FILE` and `SSL_CERT_DIR` are set. This matches OpenSSL, which finds them in both a
/// default file and a default directory.
pub(crate) fn ca_certificates() -> Result<Vec<CertificateDer<'static>>, String> {
    let variables = ["SSL_CERT_FILE", "SSL_CERT_DIR"];
    let path_in = |name| std::env::var_os(name).filter(|path| !path.is_empty()).map(PathBuf::from);

    let mut all = native_ca_certificates();
    match variables.map(path_in) {
        [Some(file), _] if all.is_empty() => {
            return Err(format!(
                "SSL_CERT_FILE must name a readable PEM file with BEGIN CERTIFICATE: {}",
                file.display()
            ));
        }
        [None, _] | [_, None] if variables.iter().any(|name| std::env::var_os(name).is_some()) => {
            let folders = openssl_probe::candidate_cert_dirs();
            all.extend(folders.flat_map(|folder| load_certs_from_paths(None, Some(folder)).certs));
            all.extend(read_pem_file(Some(Path::new(MACOS_CA_BUNDLE))));
        }
        _ => {}
    }
    all.extend(read_pem_file(path_in("CURL_CA_BUNDLE").as_deref()));

    all.sort_unstable_by(|one, other| one[..].cmp(other));
    all.dedup();
    if all.is_empty() { Err(verifier::NO_ROOTS.to_owned()) } else { Ok(all) }
}

/// Returns the CAs in `SSL_CERT_FILE` and `SSL_CERT_DIR`, or the system's CAs if neither variable is set. An empty
/// variable counts as set.
pub(crate) fn native_ca_certificates() -> Vec<CertificateDer<'static>> {
    let mut all = load_native_certs().certs;
    // Read the files again, because `load_native_certs` misses certificates that are in UTF-16 or follow a byte order
    // mark.
    let folders = std::env::var_os("SSL_CERT_DIR").unwrap_or_default();
    let entries = std::env::split_paths(&folders).filter_map(|folder| folder.read_dir().ok()).flatten().flatten();
    let files = entries.map(|entry| entry.path()).filter(|path| path.is_file());
    for file in files.chain(std::env::var_os("SSL_CERT_FILE").map(PathBuf::from)) {
        all.extend(read_pem_file(Some(&file)));
    }
    all.sort_unstable_by(|one, other| one[..].cmp(other));
    all.dedup();
    all
}

/// Returns the certificates in a PEM file, or none if it cannot be read.
fn read_pem_file(file: Option<&Path>) -> Vec<CertificateDer<'static>> {
    let pem = file
        .and_then(|file| std::fs::read(file).and_then(|bytes| input::decode_parts(&bytes)).ok())
        .unwrap_or_default();
    CertificateDer::pem_slice_iter(&pem).map_while(Result::ok).collect()
}

/// Returns the [`ca_certificates`] as trust anchors, for a client that cannot use a [`Verifier`].
pub(crate) fn trust_anchors() -> Result<Vec<TrustAnchor<'static>>, String> {
    let mut store = RootCertStore::empty();
    store.add_parsable_certificates(ca_certificates()?);
    Ok(store.roots)
}
