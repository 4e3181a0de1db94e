//! TLS with certificates that can be renewed while the service runs.

mod files;

use std::io;
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::server::TlsStream;

pub use files::TlsFiles;
use files::Validity;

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
            let digest = contents.as_ref().ok().map(files::Contents::digest);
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
