//! Diagnoses why calls to a dealer fail.
//!
//! The error of a failed call rarely shows the cause: a wrong protocol and a rejected client certificate both look like
//! a closed connection. This module therefore probes the same address again. A token is only ever sent over the kind of
//! connection that the user configured.

use std::error::Error;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::{AlertDescription, CertificateError, ClientConfig, Error as TlsError};
use tonic::{Code, Status};

use super::address::AcceptAnyCertificate;
use super::{Address, Client, FailedCall, Reason, Tls};
use crate::network::trust::crypto_provider;
use crate::pb;

/// The total time limit for all probes.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// The Postgres `SSLRequest` message, to which a Postgres server responds with a single letter.
const POSTGRES_SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];

/// The reason that calls to a dealer fail.
#[derive(Debug)]
pub(crate) enum Diagnosis {
    UnknownHost,
    NotListening,
    Unreachable(ErrorKind),
    NeedsTls,
    HasNoTls,
    ServerCertificate(CertificateError),
    NeedsClientCertificate,
    ClientCertificateExpired,
    ClientCertificateRefused,
    WebServer,
    Postgres,
    /// A server accepts connections, but no probe could identify it.
    NoGrpc,
}

impl Diagnosis {
    /// Returns whether this failure could be due to a restart or an outage, rather than to a wrong option.
    pub const fn may_be_outage(&self) -> bool {
        matches!(self, Self::UnknownHost | Self::NotListening | Self::Unreachable(_) | Self::NoGrpc)
    }
}

/// Converts `error` to a `FailedCall` if it is a failed call or connection attempt.
pub(crate) fn as_failed_call(error: &(dyn Error + 'static)) -> Option<FailedCall> {
    if error.is::<tonic::transport::Error>() {
        return Some(FailedCall::new(Reason::NoAnswer, true, &error.to_string()));
    }
    error.downcast_ref::<Status>().cloned().map(FailedCall::from).or_else(|| error.downcast_ref().cloned())
}

/// Makes a test call, and returns a diagnosis together with the call's error. Returns `None` if the dealer responds, or
/// if the probes time out or find no cause. `tls` must be the settings that `address` was created with.
pub(crate) async fn diagnose(address: &Address, tls: &Tls) -> Option<(Diagnosis, anyhow::Error)> {
    let probes = async {
        let error = ping_dealer(address.clone()).await.err()?;
        Some((probe_address(address, tls, &error).await?, error))
    };
    timeout(PROBE_TIMEOUT, Box::pin(probes)).await.ok()?
}

async fn probe_address(address: &Address, tls: &Tls, call_error: &anyhow::Error) -> Option<Diagnosis> {
    let host = address.host.as_str();
    if lookup_host(host).await.is_err() {
        return Some(Diagnosis::UnknownHost);
    }
    match is_postgres(host).await.map_err(|error| error.kind()) {
        Err(ErrorKind::ConnectionRefused) => return Some(Diagnosis::NotListening),
        Err(kind) => return Some(Diagnosis::Unreachable(kind)),
        Ok(true) => return Some(Diagnosis::Postgres),
        Ok(false) => {}
    }

    if let Some(TlsError::InvalidCertificate(why)) = call_error.chain().find_map(find_tls_error) {
        return Some(Diagnosis::ServerCertificate(why.clone()));
    }

    // Try a TLS handshake even if the address has no TLS, and then check whether a web server answers.
    let name = address.endpoint.uri().host()?.trim_matches(['[', ']']);
    let name = ServerName::try_from(name.to_owned()).ok()?;
    match insecure_connector(tls)?.connect(name, TcpStream::connect(host).await.ok()?).await {
        Ok(_) if !address.has_tls() => Some(Diagnosis::NeedsTls),
        // With TLS 1.3, a client learns that its certificate was rejected only at its first read.
        Ok(stream) => Some(probe_http(stream, address, tls).await),
        // An alert means that the server speaks TLS, but refused the handshake.
        Err(error) if received_alert(&error).is_some() => Some(diagnose_probe_error(&error, address, tls)),
        Err(_) => probe_without_tls(address, tls).await,
    }
}

/// Tries gRPC and then HTTP on a server that does not seem to speak TLS.
async fn probe_without_tls(address: &Address, tls: &Tls) -> Option<Diagnosis> {
    let host = address.host.as_str();
    if ping_dealer(Address::new(host.to_owned(), false)).await.is_ok() {
        return address.has_tls().then_some(Diagnosis::HasNoTls);
    }
    let stream = TcpStream::connect(host).await.ok()?;
    Some(probe_http(stream, address, tls).await)
}

async fn probe_http(stream: impl AsyncRead + AsyncWrite + Unpin, address: &Address, tls: &Tls) -> Diagnosis {
    match is_web_server(stream, address.host.as_str()).await {
        Ok(true) => Diagnosis::WebServer,
        Ok(false) => Diagnosis::NoGrpc,
        Err(error) => diagnose_probe_error(&error, address, tls),
    }
}

fn diagnose_probe_error(error: &io::Error, address: &Address, tls: &Tls) -> Diagnosis {
    match received_alert(error) {
        Some(_) if !address.has_tls() => Diagnosis::NeedsTls,
        Some(AlertDescription::CertificateRequired) => Diagnosis::NeedsClientCertificate,
        Some(AlertDescription::CertificateExpired) => Diagnosis::ClientCertificateExpired,
        Some(_) if tls.identity.is_some() => Diagnosis::ClientCertificateRefused,
        _ => Diagnosis::NoGrpc,
    }
}

/// Calls `GetServerInfo`, and succeeds if a dealer or its proxy responds, even with an error.
async fn ping_dealer(address: Address) -> anyhow::Result<()> {
    let mut client = Client::connect(address).await?;
    let Err(status) = client.server.get_server_info(pb::GetServerInfoRequest {}).await else { return Ok(()) };
    let is_from_proxy = status.source().is_none() && matches!(status.code(), Code::Unavailable | Code::Unauthenticated);
    let is_grpc = status.metadata().get("content-type").is_some_and(|kind| kind == "application/grpc");
    if is_from_proxy || is_grpc || Reason::stated_in(&status) != Reason::None { Ok(()) } else { Err(status.into()) }
}

/// Returns whether `host` is a Postgres server. Fails only if the connection cannot be established.
async fn is_postgres(host: &str) -> io::Result<bool> {
    let mut stream = TcpStream::connect(host).await?;
    let mut reply = [0; 2];
    // Shut down the write side, or a server other than Postgres might keep waiting for more input.
    let is_sent = stream.write_all(&POSTGRES_SSL_REQUEST).await.is_ok() && stream.shutdown().await.is_ok();
    Ok(is_sent && stream.read(&mut reply).await.is_ok() && matches!(reply, [b'S' | b'N', 0 | 0x15]))
}

async fn is_web_server(mut stream: impl AsyncRead + AsyncWrite + Unpin, host: &str) -> io::Result<bool> {
    // Ignore a write error, because the read below can still return a TLS alert.
    _ = stream.write_all(format!("GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").as_bytes()).await;
    let mut line = [0; "HTTP/1.1 200".len()];
    stream.read_exact(&mut line).await?;
    // These statuses can come from a dealer, or from a proxy whose dealers are down.
    let may_be_dealer = [b"405", b"415", b"502", b"503", b"504"].iter().any(|status| line.ends_with(*status));
    Ok(line.starts_with(b"HTTP/1.") && !may_be_dealer)
}

/// Creates a TLS connector that accepts any server certificate. Never send a secret through it.
fn insecure_connector(tls: &Tls) -> Option<TlsConnector> {
    let config = ClientConfig::builder_with_provider(crypto_provider());
    let config = config.with_safe_default_protocol_versions().ok()?;
    let config = config.dangerous().with_custom_certificate_verifier(Arc::new(AcceptAnyCertificate));
    let config = match &tls.identity {
        Some((chain, key)) => {
            let chain = CertificateDer::pem_slice_iter(chain).map_while(Result::ok).collect();
            config.with_client_auth_cert(chain, PrivateKeyDer::from_pem_slice(key).ok()?).ok()?
        }
        None => config.with_no_client_auth(),
    };
    Some(Arc::new(config).into())
}

/// Extracts a TLS error. Looks inside an `io::Error` explicitly, because its `source` method skips the wrapped error.
fn find_tls_error<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a TlsError> {
    error.downcast_ref().or_else(|| find_tls_error(error.downcast_ref::<io::Error>()?.get_ref()?))
}

fn received_alert(error: &io::Error) -> Option<AlertDescription> {
    if let TlsError::AlertReceived(alert) = find_tls_error(error)? { Some(*alert) } else { None }
}
