//! Accepts connections up to a limit, and logs those that fail or have to be closed.

use std::future::pending;
use std::io::ErrorKind;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};

use super::admission::{Limit, Limits};
use super::http::Transport;
use super::memory::Budget;
use super::peer::Peer;
use super::socket::{CloseCounts, Connection, FailureCounter, Failures, Socket};
use super::ticket::{Ticket, TicketIssuer};
use super::tls::Tls;
use crate::telemetry::{ConnectionFault, count_closed, report_left_out_lines};
use crate::world::Stopwatch;
use crate::world::panics::catch_panics;
use crate::world::test_timeouts::shutdown_timeout;

/// How long calls in progress may continue after the stop signal, or after their connection is evicted. The period is
/// longer than a command's longest wait for the database. It is limited so that an unresponsive client cannot block
/// shutdown.
const GRACE_PERIOD: Duration = Duration::from_secs(8);
/// How often the numbers of failed and closed connections are logged.
const LOG_INTERVAL: Duration = Duration::from_secs(10);
/// How long to wait after `accept` fails. An error such as "too many open files" would recur on an immediate retry.
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// How long a new connection is protected from a burst of newer ones. See [`Acceptor::wait_for_spare_slot`].
const FIRST_CALL_TIME: Duration = Duration::from_secs(1);
/// How long accepting may pause for that in each `LOG_INTERVAL`. A pause also delays the clients of other addresses.
const MAX_PAUSE: Duration = Duration::from_secs(3);

/// The limits on the number and age of connections.
pub(in crate::grpc) struct ConnectionLimits {
    pub counts: Limits,
    pub max_age: Option<Duration>,
}

/// Serves connections until `stop` completes, then waits up to `GRACE_PERIOD` for calls to finish and connections to
/// close.
pub(in crate::grpc) async fn serve(
    listener: TcpListener,
    limits: ConnectionLimits,
    tls: Option<Tls>,
    transport: Transport,
    stop: impl Future<Output = ()>,
) {
    // Ask for the longest queue that the system allows. The default of 128 overflows in a proxy's burst, and each
    // further connection then loses a second or more. A system that cannot change the queue keeps the default.
    let _ = socket2::SockRef::from(&listener).listen(i32::MAX);

    let shared = Arc::new(ListenerState { transport, tls, total_unread: Arc::default(), closed: Arc::default() });
    let (stopping, stopped) = watch::channel(());
    let mut acceptor = Acceptor::new(Arc::clone(&shared), &limits, stopped);
    tokio::select! {
        () = stop => {}
        () = acceptor.run(&listener) => {}
        () = shared.reload_tls() => {}
    }

    // Accept the connections that the OS has queued, because those clients may already have sent calls.
    while let Some(Ok((socket, address))) = listener.accept().now_or_never() {
        acceptor.accept(socket, address.ip());
    }

    // Close the listener, so that the OS refuses new connections and clients can try another dealer immediately.
    drop(listener);
    drop(stopping);
    // Connections that are still open after the grace period are dropped.
    let _ = timeout(shutdown_timeout(GRACE_PERIOD), acceptor.wait_for_connections()).await;
}

/// The state shared by all connections.
struct ListenerState {
    transport: Transport,
    tls: Option<Tls>,
    total_unread: Arc<AtomicUsize>,
    closed: Arc<CloseCounts>,
}

impl ListenerState {
    /// Reloads the TLS files when they change, for as long as the service runs.
    async fn reload_tls(&self) {
        match &self.tls {
            Some(tls) => tls.watch_files().await,
            None => pending().await,
        }
    }

    /// Serves a connection until the client closes it, or until it must close and the calls in progress finish.
    async fn serve(
        &self,
        socket: TcpStream,
        address: IpAddr,
        ticket: Arc<Ticket>,
        max_age: Option<Duration>,
        end: impl Future<Output = ()>,
    ) {
        // Disable Nagle's algorithm, because it would delay the last of a response's small frames until the client
        // acknowledges the others. An error can be ignored: it means that the connection is lost, so the next read
        // fails.
        let _ = socket.set_nodelay(true);

        let mut end = pin!(end);
        let (socket, certificate): (Socket, _) = match &self.tls {
            None => (Box::new(socket), None),
            Some(tls) => tokio::select! {
                accepted = tls.accept(socket) => match accepted {
                    Ok((stream, certificate)) => (Box::new(stream), certificate),
                    Err(error) => return self.closed.no_tls.record_failure(&error, Some(address.to_canonical())),
                },
                () = &mut end => return,
            },
        };

        let budget = Arc::new(Budget::new(Arc::clone(&self.total_unread)));
        let connection = Connection::new(socket, Arc::clone(&budget), Arc::clone(&self.closed));
        let peer = Peer { budget, certificate, address: Some(address), ticket: Some(ticket), ..Peer::default() };
        self.transport.serve(connection, peer, max_age, end).await;
    }
}

struct Acceptor {
    shared: Arc<ListenerState>,
    tickets: TicketIssuer,
    max_age: Option<Duration>,
    connections: JoinSet<()>,
    /// A channel that closes when the service stops.
    stopped: watch::Receiver<()>,
    /// A counter that staggers the maximum ages of connections.
    spread: u32,
    /// Counts the connections that could not be accepted.
    failed: FailureCounter,
    /// What remains of `MAX_PAUSE`.
    pause_left: Duration,
}

impl Acceptor {
    /// Creates an acceptor whose connections close when the sender of `stopped` is dropped.
    fn new(shared: Arc<ListenerState>, limits: &ConnectionLimits, stopped: watch::Receiver<()>) -> Acceptor {
        Acceptor {
            shared,
            tickets: TicketIssuer::new(limits.counts),
            max_age: limits.max_age,
            connections: JoinSet::new(),
            stopped,
            spread: 0,
            failed: FailureCounter::default(),
            pause_left: MAX_PAUSE,
        }
    }

    /// Accepts connections for as long as the service runs.
    async fn run(&mut self, listener: &TcpListener) {
        let mut log_timer = interval(LOG_INTERVAL);
        let mut every_second = interval(Duration::from_secs(1));
        every_second.set_missed_tick_behavior(MissedTickBehavior::Delay);

        loop {
            let accepted = tokio::select! {
                accepted = listener.accept() => accepted,
                _ = every_second.tick() => {
                    self.tickets.evict_overdue_connections();
                    report_left_out_lines();
                    continue;
                }
                _ = log_timer.tick() => {
                    self.log_failures();
                    self.pause_left = MAX_PAUSE;
                    continue;
                }
            };

            match accepted {
                Ok((socket, address)) => {
                    self.wait_for_spare_slot(address.ip()).await;
                    self.accept(socket, address.ip());
                }
                // The client closed the connection before it was accepted.
                Err(error) if matches!(error.kind(), ErrorKind::ConnectionAborted | ErrorKind::ConnectionReset) => {}
                Err(error) => {
                    self.failed.record_failure(&error, None);
                    sleep(RETRY_DELAY).await;
                }
            }
        }
    }

    /// Leaves a burst of connections in the system's queue until the earlier ones have been served. If thousands of
    /// spectators connect through a proxy at once, they would otherwise evict an action that has not been read yet.
    async fn wait_for_spare_slot(&mut self, address: IpAddr) {
        while !self.pause_left.is_zero() && self.tickets.is_crowded_by_streams(address, FIRST_CALL_TIME) {
            let paused = Stopwatch::start();
            sleep(Duration::from_millis(1)).await;
            self.pause_left = self.pause_left.saturating_sub(paused.elapsed());
        }
    }

    /// Waits until the last connection is closed.
    async fn wait_for_connections(mut self) {
        while self.connections.join_next().await.is_some() {}
        self.log_failures();
    }

    /// Spawns a task that serves the connection.
    fn accept(&mut self, socket: TcpStream, address: IpAddr) {
        while self.connections.try_join_next().is_some() {}
        let ticket = Arc::new(self.tickets.issue(address));
        let shared = Arc::clone(&self.shared);
        let mut stopped = self.stopped.clone();
        let age = self.next_max_age();

        self.connections.spawn(async move {
            let end = async {
                tokio::select! {
                    // Nothing is ever sent, so `changed` returns only when the sender is dropped.
                    _ = stopped.changed() => {}
                    () = ticket.wait_for_eviction(true) => {}
                }
            };
            tokio::select! {
                _ = catch_panics(shared.serve(socket, address, Arc::clone(&ticket), age, end)) => {}
                () = ticket.wait_for_eviction(true).then(|()| sleep(GRACE_PERIOD)) => {}
                () = ticket.wait_for_eviction(false) => {}
            }
            ticket.release();
        });
    }

    /// Returns the maximum age of the next connection, between 80% and 100% of the configured maximum. The variation
    /// keeps clients that connected together from reconnecting together.
    fn next_max_age(&mut self) -> Option<Duration> {
        // Step by the golden ratio, which spreads the ages evenly for any number of connections.
        self.spread = self.spread.wrapping_add(0x9e37_79b9);
        let part = 1.0 - f64::from(self.spread) / f64::from(u32::MAX) / 5.0;
        self.max_age.map(|age| age.mul_f64(part))
    }

    /// Logs and counts the connections that failed or were closed since the last call.
    fn log_failures(&self) {
        for (limit, count) in self.tickets.take_close_counts() {
            let (fault, limit, which) = match limit {
                Limit::Total(limit) => (ConnectionFault::Limit, limit, "the limit were closed (--max-connections)"),
                Limit::Address(limit) => (ConnectionFault::AddressLimit, limit, "the per-address limit were closed"),
                Limit::Player(limit) => (ConnectionFault::Limit, limit, "the per-player limit were closed"),
                Limit::Streams(limit) => (ConnectionFault::Limit, limit, "the limit on streams were closed"),
            };
            count_closed(fault, count);
            tracing::warn!(count, limit, "connections over {which}");
        }

        let closed = &self.shared.closed;
        for (error, Failures { count, peer }) in closed.no_tls.take_failures() {
            count_closed(ConnectionFault::Tls, count);
            let peer = peer.map(tracing::field::display);
            tracing::warn!(error, count, peer, "connections were closed: the TLS handshake failed");
        }

        let faults = [
            (ConnectionFault::Protocol, &closed.no_preface, "speak HTTP/2"),
            (ConnectionFault::NotReading, &closed.not_reading, "read their responses"),
        ];
        for (fault, counter, what) in faults {
            let count = counter.swap(0, Ordering::Relaxed);
            if count > 0 {
                count_closed(fault, count);
                tracing::warn!(count, "connections were closed: their clients did not {what}");
            }
        }

        let count = closed.reset_calls.swap(0, Ordering::Relaxed);
        if count > 0 {
            tracing::warn!(count, "calls were cancelled: their clients did not read their responses");
        }

        for (error, Failures { count, .. }) in self.failed.take_failures() {
            tracing::error!(%error, count, "connections could not be accepted");
        }
    }
}
