//! The metrics about long-lived tokens and client certificates that are in use.

use std::sync::OnceLock;

use opentelemetry::KeyValue;
use opentelemetry::metrics::{AsyncInstrument, Meter};

use super::names::{attribute, metric};

type CredentialReader = Box<dyn Fn() -> Vec<RoleCredentials> + Send + Sync>;

static SOURCE: OnceLock<CredentialReader> = OnceLock::new();

/// A summary of the credentials that have one role.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct RoleCredentials {
    pub role: &'static str,
    /// When the first of them expires, in seconds since 1970.
    pub first_expiry: u64,
    /// How many of them expire soon, or have expired.
    pub expiring: u64,
}

/// Sets the function that summarises the credentials. Only the first call has any effect.
pub(crate) fn set_credential_source(source: impl Fn() -> Vec<RoleCredentials> + Send + Sync + 'static) {
    let _ = SOURCE.set(Box::new(source));
}

/// Registers the gauges, which the meter keeps alive.
pub(super) fn register_gauges(meter: &Meter) {
    let gauge = |name, unit, about, read: fn(&RoleCredentials) -> u64| {
        let observe = move |observer: &dyn AsyncInstrument<u64>| {
            for summary in SOURCE.get().into_iter().flat_map(|source| source()) {
                observer.observe(read(&summary), &[KeyValue::new(attribute::ROLE, summary.role)]);
            }
        };
        let _ = meter.u64_observable_gauge(name).with_description(about).with_unit(unit).with_callback(observe).build();
    };
    let about = "When the first long-lived token or client certificate in use expires, in seconds since 1970.";
    gauge(metric::CREDENTIAL_EXPIRY, "s", about, |summary| summary.first_expiry);
    let about = "Long-lived tokens and client certificates in use that expire soon, or have expired.";
    gauge(metric::CREDENTIALS_EXPIRING, "{credential}", about, |summary| summary.expiring);
}
