//! Checks a dealer's health with `grpc.health.v1`.

use anyhow::bail;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

use super::{Address, Tls};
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
