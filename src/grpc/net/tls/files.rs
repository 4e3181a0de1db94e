//! Reads the TLS files, and builds the server's TLS config from them.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, ensure};
use sha2::{Digest, Sha256};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use tokio_rustls::rustls::{RootCertStore, ServerConfig};
use x509_cert::Certificate;
use x509_cert::der::Decode;
use zeroize::Zeroizing;

use crate::network::trust::crypto_provider;
use crate::os::input;

/// The paths of the TLS files, all in PEM format.
#[derive(Clone, Debug)]
pub struct TlsFiles {
    /// The service's certificate, followed by any intermediate CA certificates.
    pub certificate: PathBuf,
    /// The private key of the certificate.
    pub key: PathBuf,
    /// The CAs that sign client certificates. If unset, clients are not asked for a certificate.
    pub client_ca: Option<PathBuf>,
    /// Whether clients may connect without a certificate, for example to use a token instead.
    pub accepts_no_certificate: bool,
}

/// The bytes of the TLS files, before they are parsed.
pub(super) struct Contents {
    certificate: Vec<u8>,
    key: Zeroizing<Vec<u8>>,
    client_ca: Option<Vec<u8>>,
}

impl Contents {
    pub fn digest(&self) -> [u8; 32] {
        let files = [&self.certificate[..], &self.key, self.client_ca.as_deref().unwrap_or_default()];
        files.into_iter().fold(Sha256::new(), |all, file| all.chain_update(Sha256::digest(file))).finalize().into()
    }
}

/// The validity period of a certificate, in seconds since 1970.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Validity {
    pub begins: i64,
    pub ends: i64,
}

impl TlsFiles {
    /// Validates the files, and returns the errors found.
    pub fn check(&self) -> Vec<anyhow::Error> {
        let files = [Some(&self.certificate), Some(&self.key), self.client_ca.as_ref()];
        let unreadable: Vec<_> = files.into_iter().flatten().filter_map(|path| read(path).err()).collect();
        if unreadable.is_empty() {
            return self.read_contents().and_then(|contents| self.build_config(&contents)).err().into_iter().collect();
        }
        unreadable
    }

    pub(super) fn read_contents(&self) -> anyhow::Result<Contents> {
        Ok(Contents {
            certificate: read(&self.certificate)?,
            key: Zeroizing::new(read(&self.key)?),
            client_ca: self.client_ca.as_deref().map(read).transpose()?,
        })
    }

    /// Builds the server's TLS config, and returns it with the certificate's validity period.
    pub(super) fn build_config(&self, contents: &Contents) -> anyhow::Result<(ServerConfig, Validity)> {
        let certificates = parse_certificates(&self.certificate, &contents.certificate)?;
        let validity = parse_validity(&certificates[0]).with_context(|| self.certificate.display().to_string())?;
        let key = parse_key(&contents.key).with_context(|| self.key.display().to_string())?;

        let provider = crypto_provider();
        let builder =
            ServerConfig::builder_with_provider(Arc::clone(&provider)).with_safe_default_protocol_versions()?;
        let builder = match (&self.client_ca, &contents.client_ca) {
            (Some(path), Some(bytes)) => {
                let mut roots = RootCertStore::empty();
                for authority in self::parse_certificates(path, bytes)? {
                    roots.add(authority).with_context(|| path.display().to_string())?;
                }
                let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider);
                let verifier = if self.accepts_no_certificate { verifier.allow_unauthenticated() } else { verifier };
                builder.with_client_cert_verifier(verifier.build()?)
            }
            _ => builder.with_no_client_auth(),
        };

        let mut config = builder.with_single_cert(certificates, key).with_context(|| {
            format!("{} does not contain the private key for {}", self.key.display(), self.certificate.display())
        })?;
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];

        // Disable session resumption, which would skip checking the client's certificate. Connections are long-lived,
        // so full handshakes cost little.
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        Ok((config, validity))
    }
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    input::read_and_decode_file(path).with_context(|| path.display().to_string())
}

/// Parses the certificates in a PEM file. Returns an error if there are none.
fn parse_certificates(path: &Path, bytes: &[u8]) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let expected = || format!("{}: the file must contain valid certificates in PEM format", path.display());
    let all = CertificateDer::pem_slice_iter(bytes).collect::<Result<Vec<_>, _>>().with_context(expected)?;
    ensure!(!all.is_empty(), expected());
    Ok(all)
}

fn parse_key(pem: &[u8]) -> anyhow::Result<PrivateKeyDer<'static>> {
    input::reject_encrypted_key(pem)?;
    PrivateKeyDer::from_pem_slice(pem).ok().context(
        "the file has no valid private key in PEM format. \
         Convert a DER file with `openssl pkey`, or a PKCS #12 file with `openssl pkcs12 -nodes`",
    )
}

fn parse_validity(certificate: &CertificateDer<'_>) -> anyhow::Result<Validity> {
    let certificate = Certificate::from_der(certificate)?;
    let validity = certificate.tbs_certificate().validity();
    let seconds = |time: x509_cert::time::Time| i64::try_from(time.to_unix_duration().as_secs());
    Ok(Validity { begins: seconds(validity.not_before)?, ends: seconds(validity.not_after)? })
}
