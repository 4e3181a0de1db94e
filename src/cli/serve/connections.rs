//! Derives the server's connection settings from the options of `serve`.

use std::time::Duration;

use crate::config::{LimitsConfig, ServeConfig, TlsConfig};
use crate::grpc::{Allowance, Allowances, ConnectionSettings, TlsFiles};

/// Builds the connection settings: limits, allowed origins and TLS.
pub(in crate::cli) fn settings(config: &ServeConfig, max_connections: u32) -> ConnectionSettings {
    // Limit each kind of list call from a single caller to three quarters of the concurrent reads.
    let lists = (max_concurrent_reads(config) * 3 / 4).max(1);
    let limits = &config.limits;
    ConnectionSettings {
        max_connections,
        max_per_address: limits.max_connections_per_address.unwrap_or(max_connections.div_ceil(2)),
        max_age: (limits.max_connection_age > 0).then(|| Duration::from_secs(limits.max_connection_age.into())),
        allowances: Some(allowances(limits, lists)),
        web_origins: config.grpc_web_origins.clone(),
        tls: tls_files(config),
    }
}

/// Returns the maximum number of concurrent reads. Half of the database connections are left free for commands.
pub(super) fn max_concurrent_reads(config: &ServeConfig) -> u32 {
    (config.postgres.database_connections / 2).max(1)
}

fn allowances(limits: &LimitsConfig, lists: u32) -> Allowances {
    Allowances {
        player: Allowance { rate: limits.player_rate, calls: limits.player_calls, streams: limits.player_streams },
        platform: Allowance {
            rate: limits.platform_rate,
            calls: limits.platform_calls,
            streams: limits.platform_streams,
        },
        lists,
    }
}

/// Returns the TLS files, if TLS is configured. Client certificates are optional if tokens are accepted.
pub(in crate::cli) fn tls_files(config: &ServeConfig) -> Option<TlsFiles> {
    let TlsConfig { tls_certificate, tls_key, client_ca } = config.tls.clone();
    let (certificate, key) = tls_certificate.zip(tls_key)?;
    Some(TlsFiles { certificate, key, client_ca, accepts_no_certificate: config.identity.token_keys.is_some() })
}
