//! Outgoing connections, and the rules for addresses that both ends share.

pub(crate) mod https;
pub(crate) mod loopback;
pub(crate) mod postgres_url;
pub(crate) mod trust;
