//! An HTTP server with no poker logic. It accepts connections, and limits their number, memory use and data rate.

pub(super) mod admission;
mod drain;
mod forwarded;
pub(super) mod http;
pub(super) mod listener;
pub(super) mod memory;
pub(super) mod peer;
mod readers;
mod resets;
mod socket;
mod tasks;
pub(super) mod ticket;
pub(super) mod tls;

pub(super) type BoxFuture<T> = std::pin::Pin<Box<dyn Future<Output = T> + Send>>;
