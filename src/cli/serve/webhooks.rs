//! Sets up and starts the webhooks configured in the options of `serve`.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;

use crate::config::WebhooksConfig;
use crate::evidence::Head;
use crate::grpc;
use crate::https::Proxy;
use crate::tlog::Log;
use crate::tlog::feed::Start;
use crate::webhooks::{Receiver, Render, Webhooks};
use crate::world::World;

/// Validates the webhook options, and reads each receiver's secrets.
pub(super) fn build_receivers(config: &WebhooksConfig, proxy: Option<&Proxy>) -> anyhow::Result<Vec<Receiver>> {
    let timeout = Duration::from_millis(config.webhook_timeout_ms.into());
    let mut receivers = Vec::new();
    for (name, url, secret_file) in config.webhooks().map_err(anyhow::Error::msg)? {
        receivers
            .push(Receiver::new(name, url, secret_file, timeout, proxy).with_context(|| format!("webhook {name}"))?);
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
