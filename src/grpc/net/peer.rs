//! What the transport knows about the client of a connection.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::timeout;

use super::admission::{CallKind, Limit, client_network};
use super::memory::Budget;
use super::ticket::{StreamSlot, Ticket};
use crate::identity::Caller;
use crate::telemetry::PeerAddress;
use crate::world::Stopwatch;

/// Information about the client's connection, which every request carries in its extensions.
#[derive(Clone, Debug, Default)]
pub(in crate::grpc) struct Peer {
    /// The connection's memory budget.
    pub budget: Arc<Budget>,
    /// The client's certificate in DER, if it has one. The TLS handshake has already verified it.
    pub certificate: Option<Arc<[u8]>>,
    /// The remote address, which may be that of a proxy.
    pub address: Option<IpAddr>,
    /// Signals that the connection is closing.
    pub closing: CloseSignal,
    /// Whether the client has sent nothing since the connection began to close. HTTP/2 sends a ping at that moment, so
    /// silence means that the client is unresponsive. `None` for HTTP/1.1.
    pub is_silent: Option<Arc<AtomicBool>>,
    /// Whether the client uses HTTP/1.1 or older. The request no longer shows that once it is translated to gRPC.
    pub is_http1: bool,
    /// The handle through which the connection is counted against the connection limits.
    pub ticket: Option<Arc<Ticket>>,
}

impl Peer {
    /// Counts an authorised call against the connection limits. See [`Ticket::admit`].
    pub fn admit(&self, caller: Option<&Caller>, is_stream: bool) -> Result<Option<StreamSlot>, Limit> {
        let Some(ticket) = &self.ticket else { return Ok(None) };
        let kind = match (is_stream, self.is_http1) {
            (true, _) => CallKind::Stream,
            (false, true) => CallKind::UnaryOverHttp1,
            (false, false) => CallKind::Unary,
        };

        // Count a rejection against the connection's read rate, because searching for a connection to evict costs more
        // than sending a call.
        ticket.admit(caller, kind).inspect_err(|_| self.budget.charge_wasted_call())
    }

    pub fn address_for_log(&self) -> Option<PeerAddress> {
        self.address.map(|address| PeerAddress { address: address.to_canonical(), network: client_network(address) })
    }

    /// Whether the dealer closed the connection while the client was still responsive.
    pub fn is_closed_by_dealer(&self) -> bool {
        self.closing.has_fired() && !self.is_silent.as_ref().is_some_and(|flag| flag.load(Ordering::Relaxed))
    }
}

/// Signals that a connection is closing, so that its endless streams end instead of keeping it open.
#[derive(Clone, Debug)]
pub(in crate::grpc) struct CloseSignal {
    is_closing: watch::Receiver<bool>,
    /// If set, the signal also fires when the stopwatch reaches this age.
    max_age: Option<(Stopwatch, Duration)>,
}

impl CloseSignal {
    /// Creates the signal and its sender, which sends `true` when the connection begins to close.
    pub fn new() -> (watch::Sender<bool>, CloseSignal) {
        let (sender, is_closing) = watch::channel(false);
        (sender, CloseSignal { is_closing, max_age: None })
    }

    /// Makes the signal fire after `age` at the latest.
    pub(super) fn limit_age(&mut self, age: Duration) {
        self.max_age = Some((Stopwatch::start(), age));
    }

    fn time_left(&self) -> Option<Duration> {
        self.max_age.as_ref().map(|(stopwatch, age)| age.saturating_sub(stopwatch.elapsed()))
    }

    fn has_fired(&self) -> bool {
        *self.is_closing.borrow() || self.time_left() == Some(Duration::ZERO)
    }

    /// Waits until the signal fires.
    pub async fn wait(mut self) {
        let time_left = self.time_left();
        let closing = async {
            if self.is_closing.wait_for(|&is_closing| is_closing).await.is_err() {
                // The connection is already gone, so there is no client to notify.
                std::future::pending::<()>().await;
            }
        };
        match time_left {
            Some(time_left) => _ = timeout(time_left, closing).await,
            None => closing.await,
        }
    }
}

impl Default for CloseSignal {
    /// Returns a signal that never fires.
    fn default() -> CloseSignal {
        CloseSignal::new().1
    }
}
