//! The webhook metrics. They are computed whenever metrics are collected, so the reported lag keeps growing while a
//! delivery or the database hangs.

use std::sync::OnceLock;
use std::time::Duration;

use opentelemetry::KeyValue;
use opentelemetry::metrics::{AsyncInstrument, Meter};

use super::names::{attribute, metric};

type StatsReader = Box<dyn Fn() -> Vec<WebhookStats> + Send + Sync>;

static SOURCE: OnceLock<StatsReader> = OnceLock::new();

/// The state of a webhook, as this dealer last saw it.
pub(crate) struct WebhookStats {
    pub name: String,
    /// The number of entries that the receiver has not accepted, or `None` until the database has responded.
    pub backlog: Option<u64>,
    pub lag: Duration,
    pub accepted: u64,
    pub failed: u64,
}

/// Sets the function that reads the webhook statistics. Only the first call has any effect.
pub(crate) fn set_webhook_source(source: impl Fn() -> Vec<WebhookStats> + Send + Sync + 'static) {
    let _ = SOURCE.set(Box::new(source));
}

fn read_stats() -> impl Iterator<Item = (KeyValue, WebhookStats)> {
    let all = SOURCE.get().into_iter().flat_map(|source| source());
    all.map(|webhook| (KeyValue::new(attribute::WEBHOOK, webhook.name.clone()), webhook))
}

/// Registers the webhook instruments, which the meter keeps alive.
pub(super) fn register_metrics(meter: &Meter) {
    let gauge = |name, unit, about, read: fn(WebhookStats) -> Option<u64>| {
        let observe = move |observer: &dyn AsyncInstrument<u64>| {
            for (label, webhook) in read_stats() {
                if let Some(value) = read(webhook) {
                    observer.observe(value, &[label]);
                }
            }
        };
        let _ = meter.u64_observable_gauge(name).with_description(about).with_unit(unit).with_callback(observe).build();
    };

    gauge(metric::WEBHOOK_BACKLOG, "{entry}", "Entries that the receiver has not accepted.", |webhook| webhook.backlog);
    gauge(metric::WEBHOOK_LAG, "s", "Time since the receiver was up to date.", |webhook| Some(webhook.lag.as_secs()));

    let observe = |observer: &dyn AsyncInstrument<u64>| {
        for (label, webhook) in read_stats() {
            for (outcome, count) in [("accepted", webhook.accepted), ("failed", webhook.failed)] {
                observer.observe(count, &[label.clone(), KeyValue::new(attribute::OUTCOME, outcome)]);
            }
        }
    };
    let posts = meter.u64_observable_counter(metric::WEBHOOK_POSTS).with_description("Webhook delivery attempts.");
    let _ = posts.with_unit("{post}").with_callback(observe).build();
}
