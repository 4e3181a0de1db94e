//! From the options of `serve` to the settings of its connections.

use std::time::Duration;

use crate::config::{LimitsConfig, ServeConfig, TlsConfig};
use crate::grpc::{Allowance, Allowances, ConnectionSettings, TlsFiles};

/// Who may connect, and how.
pub(in crate::cli) fn settings(config: &ServeConfig, max_connections: u32) -> ConnectionSettings {
    // The long lists of one caller may use three quarters of the reads.
    let lists = (reads(config) * 3 / 4).max(1);
    let limits = &config.limits;
    ConnectionSettings {
        max_connections,
        max_per_address: limits.max_connections_per_address.unwrap_or(max_connections.div_ceil(2)),
        max_age: (limits.max_connection_age > 0).then(|| Duration::from_secs(limits.max_connection_age.into())),
        allowances: Some(allowances(limits, lists)),
        web_origins: config.grpc_web_origins.clone(),
        tls: tls(config),
    }
}

/// How many things the dealer reads at a time. Half of the connections stay free for commands.
pub(super) fn reads(config: &ServeConfig) -> u32 {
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

/// The files for TLS, if there are any. A client with a token needs no certificate.
pub(in crate::cli) fn tls(config: &ServeConfig) -> Option<TlsFiles> {
    let TlsConfig { tls_certificate, tls_key, client_ca } = config.tls.clone();
    let (certificate, key) = tls_certificate.zip(tls_key)?;
    Some(TlsFiles { certificate, key, client_ca, accepts_no_certificate: config.identity.token_keys.is_some() })
}
