//! Sets up and starts the webhooks configured in the options of `serve` or `sandbox`.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;

use crate::config::WebhooksConfig;
use crate::evidence::Head;
use crate::grpc;
use crate::network::https::Proxy;
use crate::tlog::Log;
use crate::tlog::feed::Start;
use crate::webhooks::{Receiver, Render, SecretSource, Webhooks};
use crate::world::World;

/// Validates the webhook options, and reads each receiver's secrets. A webhook without a secret file uses
/// `default_secret`, which only the sandbox has.
pub(super) fn build_receivers(
    config: &WebhooksConfig,
    default_secret: Option<&str>,
    proxy: Option<&Proxy>,
) -> anyhow::Result<Vec<Receiver>> {
    let timeout = Duration::from_millis(config.webhook_timeout_ms.into());
    let mut receivers = Vec::new();
    for (name, url, secret_file) in config.webhooks(default_secret.is_none()).map_err(anyhow::Error::msg)? {
        let secrets = secret_file.map_or(SecretSource::Text(default_secret.unwrap_or_default()), SecretSource::File);
        receivers.push(Receiver::new(name, url, secrets, timeout, proxy).with_context(|| format!("webhook {name}"))?);
    }
    Ok(receivers)
}

pub(super) async fn start(
    config: &WebhooksConfig,
    receivers: Vec<Receiver>,
    log: &Arc<Log>,
) -> anyhow::Result<Webhooks> {
    let start = if config.webhook_from_now { Start::Now } else { Start::After(Head::default()) };
    // Render the feed for the platform role, not the auditor role, because a receiver must not learn who opened a deck,
    // or why.
    let as_platform: Render = |entries, cursor| grpc::build_feed_response(entries, &[], cursor, false);
    Ok(Webhooks::start(receivers, start, log, as_platform, &World::system()).await?)
}
