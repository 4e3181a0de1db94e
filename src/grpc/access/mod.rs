//! Access control: identifies callers, and checks which methods they may call and which players they may specify.

mod callers;
mod expiry;
mod fresh_keys;
mod key_source;
mod layer;
mod players;
mod renewal;
mod revocations;

pub use callers::Callers;
pub(super) use fresh_keys::KeyRefreshLayer;
pub(super) use layer::AccessLayer;
pub(super) use players::{PlayerFields, Repeated, Requester, authorise};
pub(super) use revocations::RevocationPoller;
