//! Determines which servers an outgoing TLS connection trusts.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls_native_certs::{load_certs_from_paths, load_native_certs};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, ServerName, TrustAnchor, UnixTime};
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::client::{VerifierBuilderError, WebPkiServerVerifier, verify_server_name};
use tokio_rustls::rustls::crypto::{self, CryptoProvider, WebPkiSupportedAlgorithms, aws_lc_rs};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use x509_cert::Certificate;
use x509_cert::der::{Decode, Encode};
use x509_cert::ext::pkix::{ExtendedKeyUsage, NameConstraints, SubjectAltName};
use x509_cert::spki::ObjectIdentifier;

use crate::os::input;

/// The keys that TLS can use, in a certificate and in its CA.
pub(crate) const KEY_TYPES: &str = "RSA with at least 2048 bits, P-256, P-384, P-521 or Ed25519";

/// The advice for a certificate whose signature OpenSSL can verify but rustls cannot.
pub(crate) const SIGNATURE_ADVICE: &str = "Sign the certificate with SHA-256, SHA-384 or SHA-512, and an RSA, P-256, \
    P-384, P-521 or Ed25519 key. RSA-PSS needs `-sigopt rsa_pss_saltlen:digest`";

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
fn ca_certificates() -> Result<Vec<CertificateDer<'static>>, String> {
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
    if all.is_empty() { Err(NO_ROOTS.to_owned()) } else { Ok(all) }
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

const NO_ROOTS: &str = "this system has no root certificates: install them, or set SSL_CERT_FILE to a PEM file";

const SERVER_AUTH: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.1");

/// The program whose certificate checks are emulated.
#[derive(Clone, Copy, Debug)]
enum Emulation {
    Libpq { checks_name: bool },
    Curl,
}

#[derive(Debug)]
pub(crate) struct Verifier {
    roots: Vec<CertificateDer<'static>>,
    /// The chain verifier, or `None` if any certificate is accepted.
    chain: Option<Arc<WebPkiServerVerifier>>,
    rules: Emulation,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    /// Creates a verifier for Postgres that follows libpq's rules. If `roots` is `None`, any certificate is accepted.
    pub fn with_libpq_rules(
        mut roots: Option<Vec<CertificateDer<'static>>>,
        revoked: Vec<CertificateRevocationListDer<'static>>,
        checks_name: bool,
    ) -> Result<Verifier, String> {
        if let Some(roots) = &mut roots {
            // Drop roots outside their validity period, which libpq checks but rustls does not.
            roots.retain(|root| Certificate::from_der(root).map_or(true, |root| is_valid_at(&root, UnixTime::now())));
        }
        Verifier::new(roots, revoked, Emulation::Libpq { checks_name }).map_err(|error| match error {
            VerifierBuilderError::InvalidCrl(why) => format!("sslcrl needs version 2 revocation lists: {why:?}"),
            _ => "there is no root certificate, or all have expired: check sslrootcert".to_owned(),
        })
    }

    /// Creates a verifier for HTTPS that follows curl's rules and trusts [`ca_certificates`].
    pub fn with_curl_rules() -> Result<Verifier, String> {
        Verifier::with_curl_rules_for(ca_certificates()?).ok_or_else(|| NO_ROOTS.to_owned())
    }

    /// Like [`Verifier::with_curl_rules`], but trusts only `roots`. Returns `None` if none of them is usable.
    pub fn with_curl_rules_for(roots: Vec<CertificateDer<'static>>) -> Option<Verifier> {
        Verifier::new(Some(roots), Vec::new(), Emulation::Curl).ok()
    }

    fn new(
        roots: Option<Vec<CertificateDer<'static>>>,
        revoked: Vec<CertificateRevocationListDer<'static>>,
        rules: Emulation,
    ) -> Result<Verifier, VerifierBuilderError> {
        let provider = crypto_provider();
        let algorithms = provider.signature_verification_algorithms;
        let Some(roots) = roots else { return Ok(Verifier { roots: Vec::new(), chain: None, rules, algorithms }) };
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(roots.iter().cloned());
        let chain = WebPkiServerVerifier::builder_with_provider(Arc::new(store), provider);
        let chain = chain.with_crls(revoked).enforce_revocation_expiration().build()?;
        Ok(Verifier { roots, chain: Some(chain), rules, algorithms })
    }

    /// Whether the certificate is itself a trusted root, and so needs no chain. This check is needed because rustls
    /// rejects a server certificate that is marked as a CA or whose issuer is missing.
    fn is_trusted_directly(&self, certificate: &CertificateDer<'_>, now: UnixTime) -> bool {
        let found = self.roots.iter().find(|root| *root == certificate);
        let Some(Ok(own)) = found.map(|root| Certificate::from_der(root)) else { return false };
        let fields = own.tbs_certificate();
        let is_fit = match self.rules {
            Emulation::Libpq { .. } => fields.issuer() == fields.subject(),
            Emulation::Curl => fields
                .get_extension::<ExtendedKeyUsage>()
                .is_ok_and(|usage| usage.is_none_or(|(_, usage)| usage.0.contains(&SERVER_AUTH))),
        };
        is_fit && is_valid_at(&own, now)
    }

    /// Returns the certificate's common name if it may be used as the host name. The certificate must have no
    /// `subjectAltName`. Also, none of its possible issuers may have name constraints, because rustls does not apply
    /// them to a common name.
    fn common_name(&self, certificate: &CertificateDer<'_>, intermediates: &[CertificateDer<'_>]) -> Option<String> {
        let sent = std::iter::once(certificate).chain(intermediates).map(|one| Certificate::from_der(one).ok());
        let sent: Vec<Certificate> = sent.collect::<Option<_>>()?;
        let own = sent.first()?.tbs_certificate();

        let is_unconstrained =
            |one: &Certificate| matches!(one.tbs_certificate().get_extension::<NameConstraints>(), Ok(None));
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(self.roots.iter().cloned());
        let constrains_chain = |root: &TrustAnchor<'_>| {
            // An anchor's subject lacks the DER tag and length, so compare only the suffix.
            let is_issued_by_root = |one: &Certificate| match one.tbs_certificate().issuer().to_der() {
                Ok(issuer) => issuer.ends_with(&root.subject),
                Err(_) => true,
            };
            root.name_constraints.is_some() && sent.iter().any(is_issued_by_root)
        };

        let has_names = own.get_extension::<SubjectAltName>().ok()?.is_some();
        if has_names || !sent.iter().all(is_unconstrained) || roots.roots.iter().any(constrains_chain) {
            return None;
        }
        Some(own.subject().common_name().ok()??.value().into_owned())
    }
}

fn is_valid_at(certificate: &Certificate, now: UnixTime) -> bool {
    let validity = certificate.tbs_certificate().validity();
    let [first, last] = [validity.not_before, validity.not_after].map(|time| time.to_unix_duration().as_secs());
    (first..=last).contains(&now.as_secs())
}

/// Whether only the certificate's name is wrong. rustls checks the name last, so the chain is then valid.
fn is_only_name_mismatch(error: &Error) -> bool {
    matches!(
        error,
        Error::InvalidCertificate(CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. })
    )
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let parsed = ParsedCertificate::try_from(certificate)?;
        if let Some(chain) = &self.chain
            && !self.is_trusted_directly(certificate, now)
            && let Err(error) = chain.verify_server_cert(certificate, intermediates, name, ocsp, now)
            && !is_only_name_mismatch(&error)
        {
            return Err(error);
        }

        let Err(name_error) = verify_server_name(&parsed, name) else { return Ok(ServerCertVerified::assertion()) };
        let is_host = |common: String| common.eq_ignore_ascii_case(&name.to_str());
        let is_accepted_anyway = match self.rules {
            Emulation::Libpq { checks_name } => !checks_name,
            Emulation::Curl => self.common_name(certificate, intermediates).is_some_and(is_host),
        };
        if is_accepted_anyway { Ok(ServerCertVerified::assertion()) } else { Err(name_error) }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
