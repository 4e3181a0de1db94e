//! The gRPC server for the `razz.dealer.v1` API.
//!
//! Each module uses only those listed before it: `methods`, `net`, `convert`, `status`, `access`, `layers`, `services`,
//! `server`, `echo`. A call passes through `net`, then through `layers` and `access` in the order that `server` sets,
//! and ends in `services`. `site` uses `net` to serve the console's pages.

mod access;
mod convert;
pub(crate) mod echo;
mod in_process;
mod json;
mod layers;
mod methods;
mod net;
mod server;
mod services;
mod site;
mod status;

pub use access::Callers;
pub(crate) use convert::books::{books_row, currency_to_proto};
pub(crate) use convert::staff::parse_reason as parse_staff_reason;
pub(crate) use convert::{
    BadRequest, actor_to_proto, audit_coverage, audit_findings, audit_summary, audit_warning_counts, audit_warnings,
    build_feed_response, payment_type,
};
pub(crate) use in_process::{LocalCaller, serve_in_process};
pub(crate) use internal::*;
pub(crate) use layers::connect::read_json::{
    Members as JsonMembers, read_members as read_json_members, to_message as json_to_message,
};
pub use layers::limits::{Allowance, Allowances};
pub(crate) use net::admission::max_connections_for;
pub use net::tls::TlsFiles;
pub use server::{ConnectionSettings, Incoming, serve};
pub(crate) use server::{Server, serve_calls};
pub(crate) use site::PageServer;
pub(crate) use status::dealer::NEEDS_OPERATOR;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::convert::{ended_hand, hand_history};
    pub use super::methods::ROLES;
    pub use super::net::memory::MAX_CONNECTION_BYTES;
    pub use super::status::DOMAIN;
}
