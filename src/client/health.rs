//! Checks a dealer's health with `grpc.health.v1`.

use anyhow::bail;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{DigitallySignedStruct, Error, SignatureScheme};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

use super::{Address, Tls};
use crate::network::trust::crypto_provider;
use crate::pb::dealer_service_server::SERVICE_NAME;

/// The header in which a dealer says that it is starting, or why it is held.
const NOT_READY_HEADER: &str = "razz-not-ready-bin";

/// Whether to check a dealer's liveness or its readiness.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Health {
    /// Checks that the process is working. A process that fails this check should be restarted.
    Live,
    /// Checks that the dealer can serve calls, which requires its database to respond.
    Ready,
}

/// Checks a dealer's health. Over TLS, any server certificate is accepted, because the check sends no secrets.
///
/// # Errors
/// Fails if the dealer does not respond, or reports any status other than `SERVING`.
pub async fn check_health(address: &Address, tls: Option<&Tls>, health: Health) -> anyhow::Result<()> {
    let endpoint = match tls {
        Some(tls) => address.with_unverified_tls(tls)?.endpoint,
        None => address.endpoint.clone(),
    };
    let service = match health {
        Health::Live => "",
        Health::Ready => SERVICE_NAME,
    };
    let mut client = HealthClient::new(endpoint.connect().await?);
    let response = client.check(HealthCheckRequest { service: service.to_owned() }).await?;
    let status = response.get_ref().status();
    if status == ServingStatus::Serving {
        return Ok(());
    }

    let why = response.metadata().get_bin(NOT_READY_HEADER).and_then(|why| why.to_bytes().ok());
    let why = why.map_or_default(|why| format!(": {}", String::from_utf8_lossy(&why)));
    bail!("the service reports the status {}{why}", status.as_str_name())
}

/// A verifier that accepts every certificate, for calling a dealer at an address that its certificate does not list,
/// such as 127.0.0.1.
#[derive(Debug)]
pub(super) struct AcceptAnyCertificate;

impl ServerCertVerifier for AcceptAnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        crypto_provider().signature_verification_algorithms.supported_schemes()
    }
}
