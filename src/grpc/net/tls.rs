//! TLS with certificates that can be renewed while the service runs.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{io, mem};

use anyhow::{Context, ensure};
use sha2::{Digest, Sha256};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use tokio_rustls::rustls::{RootCertStore, ServerConfig};
use tokio_rustls::server::TlsStream;
use x509_cert::Certificate;
use x509_cert::der::Decode;
use zeroize::Zeroizing;

use crate::network::trust::{KEY_TYPES, crypto_provider};
use crate::os::input;
use crate::telemetry;
use crate::world::{Stopwatch, World};

/// How often the TLS files are checked for changes.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How long a handshake may take.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// How often the warning about an expiring certificate is repeated.
const EXPIRY_WARNING_INTERVAL: Duration = Duration::from_hours(24);

/// Performs the server's TLS handshakes, always with the most recently loaded certificate.
pub(in crate::grpc) struct Tls {
    files: TlsFiles,

    config: watch::Sender<Arc<ServerConfig>>,
    /// The validity of the certificate and the digest of the files, as loaded at startup.
    initial: (Validity, [u8; 32]),
}

impl Tls {
    /// Loads the TLS files.
    ///
    /// # Errors
    /// If a file cannot be used.
    pub fn load(files: TlsFiles) -> anyhow::Result<Tls> {
        let contents = files.read_contents()?;
        let (config, validity) = files.build_config(&contents)?;
        report_expiry(validity);
        let config = watch::Sender::new(Arc::new(config));
        Ok(Tls { files, config, initial: (validity, contents.digest()) })
    }

    /// Performs the handshake. Returns the stream, and the client's certificate if it sent one.
    ///
    /// # Errors
    /// If the handshake fails or times out.
    pub async fn accept(&self, socket: TcpStream) -> io::Result<(TlsStream<TcpStream>, Option<Arc<[u8]>>)> {
        let acceptor = TlsAcceptor::from(Arc::clone(&self.config.borrow()));
        let stream = timeout(HANDSHAKE_TIMEOUT, acceptor.accept(socket)).await??;
        let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
        let certificate = certificate.map(|certificate| Arc::from(&certificate[..]));
        Ok((stream, certificate))
    }

    /// Reloads the TLS files whenever they change, for as long as the service runs. If the new files are invalid, the
    /// old ones stay in use.
    pub async fn watch_files(&self) {
        let (mut validity, digest) = self.initial;
        let mut last_tried = Some(digest);
        let mut last_read = Some(digest);
        let mut since_expiry_report = Stopwatch::start();

        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            if since_expiry_report.elapsed() > EXPIRY_WARNING_INTERVAL {
                since_expiry_report = Stopwatch::start();
                report_expiry(validity);
            }

            let files = self.files.clone();
            let read = tokio::task::spawn_blocking(move || files.read_contents()).await;
            let contents = read.context("the files could not be read").flatten();
            let digest = contents.as_ref().ok().map(Contents::digest);
            // The files may be replaced one at a time, so wait until two consecutive reads agree.
            let previous = mem::replace(&mut last_read, digest);
            if digest != previous || digest == last_tried {
                continue;
            }
            last_tried = digest;

            match contents.and_then(|contents| self.files.build_config(&contents)) {
                Ok((config, renewed)) => {
                    validity = renewed;
                    self.config.send_replace(Arc::new(config));
                    tracing::info!("new connections use the reloaded TLS files");
                    report_expiry(validity);
                }
                Err(error) => {
                    let error = format!("{error:#}");
                    tracing::error!(error, "the new TLS files cannot be used, so the old ones stay in use");
                }
            }
        }
    }
}

/// Updates the expiry metric, and logs a warning if less than a tenth of the certificate's lifetime is left.
fn report_expiry(validity: Validity) {
    telemetry::set_certificate_expiry(u64::try_from(validity.ends).unwrap_or_default());
    let left = validity.ends - World::system().now() / 1_000_000;
    if left <= 0 {
        tracing::warn!("the TLS certificate has expired: clients will reject it");
    } else if left < (validity.ends - validity.begins) / 10 {
        tracing::warn!(hours = left / 3600, "the TLS certificate expires soon");
    }
}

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
struct Contents {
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
struct Validity {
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

    fn read_contents(&self) -> anyhow::Result<Contents> {
        Ok(Contents {
            certificate: read(&self.certificate)?,
            key: Zeroizing::new(read(&self.key)?),
            client_ca: self.client_ca.as_deref().map(read).transpose()?,
        })
    }

    /// Builds the server's TLS config, and returns it with the certificate's validity period.
    fn build_config(&self, contents: &Contents) -> anyhow::Result<(ServerConfig, Validity)> {
        let certificates = parse_certificates(&self.certificate, &contents.certificate)?;
        let validity = parse_validity(&certificates[0]).with_context(|| self.certificate.display().to_string())?;
        let key = parse_key(&contents.key).with_context(|| self.key.display().to_string())?;

        let provider = crypto_provider();
        anyhow::ensure!(
            provider.key_provider.load_private_key(key.clone_key()).is_ok(),
            "{} has a key that TLS cannot use: its type must be {KEY_TYPES}",
            self.key.display()
        );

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
