//! Verifies a server's certificate against the given roots, and no others.

use std::sync::Arc;

use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, ServerName, TrustAnchor, UnixTime};
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::client::{VerifierBuilderError, WebPkiServerVerifier, verify_server_name};
use tokio_rustls::rustls::crypto::{self, WebPkiSupportedAlgorithms};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use x509_cert::Certificate;
use x509_cert::der::{Decode, Encode};
use x509_cert::ext::pkix::{ExtendedKeyUsage, NameConstraints, SubjectAltName};
use x509_cert::spki::ObjectIdentifier;

use super::crypto_provider;

pub(super) const NO_ROOTS: &str =
    "this system has no root certificates: install them, or set SSL_CERT_FILE to a PEM file";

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

    /// Creates a verifier for HTTPS that follows curl's rules and trusts [`super::ca_certificates`].
    pub fn with_curl_rules() -> Result<Verifier, String> {
        Verifier::with_curl_rules_for(super::ca_certificates()?).ok_or_else(|| NO_ROOTS.to_owned())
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
