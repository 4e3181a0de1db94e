//! Which servers an outgoing TLS connection trusts.

mod verifier;

use std::path::{Path, PathBuf};

use rustls_native_certs::{load_certs_from_paths, load_native_certs};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, TrustAnchor};
use tokio_rustls::rustls::RootCertStore;

pub(crate) use verifier::Verifier;

/// What to do about a signature that OpenSSL can check, but rustls cannot.
pub(crate) const SIGNATURE_ADVICE: &str = "Sign the certificate with SHA-256 or SHA-384, and a key of RSA, P-256 or \
    P-384. RSA-PSS needs `-sigopt rsa_pss_saltlen:digest`";

/// macOS has its authorities in this file, and no folder with them.
const BUNDLE: &str = "/etc/ssl/cert.pem";

/// The authorities of the system, and those in `SSL_CERT_FILE`, `SSL_CERT_DIR` and `CURL_CA_BUNDLE`. OpenSSL has the
/// former both in a file and in a folder, so only the first two variables together replace them.
pub(crate) fn authorities() -> Result<Vec<CertificateDer<'static>>, String> {
    let variables = ["SSL_CERT_FILE", "SSL_CERT_DIR"];
    let path_in = |name| std::env::var_os(name).filter(|path| !path.is_empty()).map(PathBuf::from);
    // With one of the variables, even an empty one, this reads nothing else.
    let mut all = load_native_certs().certs;
    all.extend(read(path_in(variables[0]).as_deref()));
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
            all.extend(read(Some(Path::new(BUNDLE))));
        }
        _ => {}
    }
    all.extend(read(path_in("CURL_CA_BUNDLE").as_deref()));
    all.sort_unstable_by(|one, other| one[..].cmp(other));
    all.dedup();
    if all.is_empty() { Err(verifier::NO_ROOTS.to_owned()) } else { Ok(all) }
}

/// The certificates in a PEM file. Unlike `load_native_certs`, this skips a byte order mark, as OpenSSL does.
fn read(file: Option<&Path>) -> Vec<CertificateDer<'static>> {
    let bytes = file.and_then(|file| std::fs::read(file).ok()).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes).replace('\u{FEFF}', "");
    CertificateDer::pem_slice_iter(text.as_bytes()).map_while(Result::ok).collect()
}

/// The [`authorities`] for a client that takes no [`Verifier`].
pub(crate) fn anchors() -> Result<Vec<TrustAnchor<'static>>, String> {
    let mut store = RootCertStore::empty();
    store.add_parsable_certificates(authorities()?);
    Ok(store.roots)
}
