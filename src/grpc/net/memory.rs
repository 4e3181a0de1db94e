//! Limits the memory that the calls of one connection may use.
//!
//! A client decides how fast it sends a request and how fast it reads a response. Without limits, a slow client could
//! make the service hold any amount of memory.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tonic::codegen::Bytes;

use super::forwarded::ForwardedCalls;
use crate::grpc::methods::Kind;
use crate::telemetry::Wait;

/// The maximum number of concurrent calls per connection. HTTP/2 advertises it, so clients queue further calls.
pub(super) const MAX_CALLS: u32 = 128;
/// The maximum number of concurrent list calls per connection. Further calls wait in the service.
const MAX_LISTS: usize = 4;
/// Two limits within `MAX_LISTS`. The first applies to all list calls except lobby calls, and the second to reports
/// alone. Slower kinds of call therefore always leave room for faster ones.
const MAX_SLOW_LISTS: (usize, usize) = (3, 2);

/// The maximum number of concurrent `History` calls per connection. Further calls wait in the service.
const MAX_HISTORIES: usize = 4;

/// A connection is full when it has more endless streams than this. The number is below `MAX_CALLS`, because streams
/// may last for hours, and a client would queue its actions behind them. A proxy opens another connection
/// instead, so its connection is full only when all its calls are streams.
const MAX_STREAMS: usize = 100;
/// A connection is also full when it has more streams with large messages than this.
const MAX_LONG_STREAMS: usize = 4;

/// The maximum buffer size of a large response. A page of results ends early rather than exceed this size.
pub(in crate::grpc) const LARGE_RESPONSE_BYTES: usize = 2 * 1024 * 1024;
/// The memory that a connection's large responses share, except for those of `MAX_LONG_STREAMS`. A single response that
/// exceeds it is sent alone.
const RESERVABLE_BYTES: usize = MAX_LISTS * LARGE_RESPONSE_BYTES;
/// The maximum size of a message that needs no [`Reservation`]. The proof of a whole deck is smaller, and so is a table
/// with the most levels and guests.
pub(in crate::grpc) const SMALL_RESPONSE_BYTES: usize = 32 * 1024;
/// The transport accepts another frame of a response only while it has queued less than this for the call.
pub(super) const SEND_BUFFER_BYTES: usize = 16 * 1024;
/// The maximum memory used by a request's parsed headers. They are freed when the response begins, which leaves room
/// for the frames and pieces of JSON that the transport has queued.
const HEADERS_BYTES: usize = 64 * 1024;
/// The limit on the total size of a connection's requests that are incomplete or may have to wait for a permit. Beyond
/// it, only short requests are accepted.
const PARTIAL_REQUESTS_BYTES: usize = 1024 * 1024;
/// The maximum size of a request. Typical requests are less than a tenth of this.
pub(in crate::grpc) const MAX_REQUEST_BYTES: usize = 64 * 1024;
/// The size up to which a request counts as short. Typical requests are smaller, and arrive all at once.
pub(in crate::grpc) const SHORT_REQUEST_BYTES: usize = 8 * 1024;

/// A wasted call, such as a cancelled one, counts as this many bytes against the client's sending rate. Without this
/// charge, a client could start and cancel calls endlessly, and never reach the limit on calls in progress. The charge
/// is small enough that a client can cancel all calls of a connection at once without being throttled.
const WASTED_CALL_BYTES: usize = 6 * 1024;

/// The maximum memory that the calls of one connection can hold, in bytes (30 MiB). It covers unread responses and
/// requests in progress, in every protocol. `docs/operate/limits.md` says how an extremely long hand can exceed it.
pub const MAX_CONNECTION_BYTES: usize = RESERVABLE_BYTES
    + MAX_LONG_STREAMS * LARGE_RESPONSE_BYTES
    + MAX_CALLS as usize * (SMALL_RESPONSE_BYTES + HEADERS_BYTES + SHORT_REQUEST_BYTES)
    + PARTIAL_REQUESTS_BYTES;

/// If the unread responses of all connections exceed this many bytes, clients get less time to read them.
const HIGH_TOTAL_BYTES: usize = 256 * 1024 * 1024;

/// Tracks and limits the memory that one connection holds.
#[derive(Debug)]
pub(in crate::grpc) struct Budget {
    partial_requests: AtomicUsize,
    /// The bytes charged for cancelled, rejected or compressed calls. They are throttled like bytes that were sent.
    wasted: AtomicUsize,
    /// The bytes of unread responses on all connections.
    total_unread: Arc<AtomicUsize>,
    /// The semaphores that limit list calls. Books need a permit from all four, other reports from the last three, a
    /// lobby call from only the last, and any other list call from the last two.
    lists: [Arc<Semaphore>; 4],
    histories: [Arc<Semaphore>; 1],
    streams: Arc<Semaphore>,
    long_streams: Arc<Semaphore>,
    /// One permit for each of the `RESERVABLE_BYTES`.
    reservable: Arc<Semaphore>,
    on_full: Notify,
    pub(super) forwarded: ForwardedCalls,
}

impl Default for Budget {
    fn default() -> Budget {
        Budget::new(Arc::default())
    }
}

/// The permits of a call. A stream holds them until the client has read its whole response.
pub(in crate::grpc) type Permit = Option<Arc<[OwnedSemaphorePermit]>>;

async fn acquire_all_permits(limits: &[Arc<Semaphore>]) -> Permit {
    let _wait = Wait::Queue.begin();
    let mut permits = Vec::new();
    for limit in limits {
        // The semaphore is never closed.
        permits.extend(Arc::clone(limit).acquire_owned().await);
    }
    Some(permits.into())
}

/// Memory that is reserved for one large message, until this value is dropped.
#[derive(Default)]
pub(in crate::grpc) struct Reservation(Option<OwnedSemaphorePermit>);

/// Returns how many bytes must be reserved for a message of this size.
fn bytes_to_reserve(size: usize) -> u32 {
    if size <= SMALL_RESPONSE_BYTES { 0 } else { u32::try_from(size.min(RESERVABLE_BYTES)).unwrap_or(u32::MAX) }
}

/// A guard for a call in progress. If it is dropped before [`CancelGuard::mark_completed`] is called, the call counts
/// as cancelled by the client.
pub(in crate::grpc) struct CancelGuard(Option<Arc<Budget>>);

impl CancelGuard {
    pub fn new(budget: &Arc<Budget>) -> CancelGuard {
        CancelGuard(Some(Arc::clone(budget)))
    }

    /// Marks the call as completed, so that it does not count as cancelled.
    pub fn mark_completed(mut self) {
        self.0 = None;
    }
}

impl Drop for CancelGuard {
    fn drop(&mut self) {
        if let Some(budget) = &self.0 {
            budget.charge_wasted_call();
        }
    }
}

impl Budget {
    /// Creates the budget of a new connection. All connections share `total_unread`.
    pub fn new(total_unread: Arc<AtomicUsize>) -> Budget {
        Budget {
            partial_requests: AtomicUsize::new(0),
            wasted: AtomicUsize::new(0),
            total_unread,
            lists: [1, MAX_SLOW_LISTS.1, MAX_SLOW_LISTS.0, MAX_LISTS].map(|most| Arc::new(Semaphore::new(most))),
            histories: [Arc::new(Semaphore::new(MAX_HISTORIES))],
            reservable: Arc::new(Semaphore::new(RESERVABLE_BYTES)),
            streams: Arc::new(Semaphore::new(MAX_CALLS as usize)),
            long_streams: Arc::new(Semaphore::new(MAX_LONG_STREAMS)),
            on_full: Notify::new(),
            forwarded: ForwardedCalls::default(),
        }
    }

    /// Waits until a call of this kind may begin. Other callers may share the connection, so the call must already have
    /// its request and its caller's permit.
    ///
    /// A full connection still accepts streams, because a proxy would pass a rejection on to its caller instead of
    /// opening another connection. `MAX_CALLS` limits those that arrive before the client learns that it is full.
    pub async fn begin_call(&self, kind: Kind) -> Permit {
        let permit = match kind {
            Kind::Books => return acquire_all_permits(&self.lists).await,
            Kind::SlowReport => return acquire_all_permits(&self.lists[1..]).await,
            Kind::List => return acquire_all_permits(&self.lists[2..]).await,
            Kind::Lobby => return acquire_all_permits(&self.lists[3..]).await,
            Kind::History => return acquire_all_permits(&self.histories).await,
            Kind::Watch | Kind::HealthWatch => Arc::clone(&self.streams).try_acquire_owned().ok(),
            Kind::Export | Kind::Reflection => Box::pin(self.begin_long_stream()).await,
            Kind::Unary | Kind::Renewal | Kind::Read | Kind::ReportStream | Kind::Health => return None,
        };

        let unused = self.streams.available_permits();
        let is_full = if self.forwarded.is_proxy() {
            unused <= MAX_LONG_STREAMS - self.long_streams.available_permits()
        } else {
            MAX_CALLS as usize - unused > MAX_STREAMS
        };
        if is_full {
            self.on_full.notify_one();
        }
        Some(Arc::from([permit?]))
    }

    /// Beyond `MAX_LONG_STREAMS`, a stream uses the memory of the lists, which a full connection no longer gets.
    async fn begin_long_stream(&self) -> Option<OwnedSemaphorePermit> {
        if let Ok(permit) = Arc::clone(&self.long_streams).try_acquire_owned() {
            return Some(permit);
        }

        self.on_full.notify_one();
        tokio::select! {
            permit = Arc::clone(&self.long_streams).acquire_owned() => permit.ok(),
            Reservation(permit) = self.reserve(LARGE_RESPONSE_BYTES) => permit,
        }
    }

    /// Waits until the connection has so many streams that the client must open another one for new calls.
    pub async fn wait_until_full(&self) {
        self.on_full.notified().await;
        self.forwarded.wait_for_pause().await;
    }

    /// Extends `reserved` to cover a message of this size. Returns `false` if the connection has no room for it now.
    pub fn try_reserve(&self, reserved: &mut Reservation, size: usize) -> bool {
        let held = reserved.0.as_ref().map_or(0, OwnedSemaphorePermit::num_permits);
        let missing = bytes_to_reserve(size).saturating_sub(u32::try_from(held).unwrap_or(u32::MAX));
        let Ok(mut permit) = Arc::clone(&self.reservable).try_acquire_many_owned(missing) else { return false };
        if let Some(held) = reserved.0.take() {
            permit.merge(held);
        }
        reserved.0 = Some(permit);
        true
    }

    /// Waits until the connection has room for a message of this size.
    pub async fn reserve(&self, size: usize) -> Reservation {
        // The semaphore is never closed.
        Reservation(Arc::clone(&self.reservable).acquire_many_owned(bytes_to_reserve(size)).await.ok())
    }

    /// Counts `bytes` more bytes of an incomplete request. Returns `false` if the connection's incomplete requests then
    /// exceed their limit.
    pub fn add_partial_request(&self, bytes: usize) -> bool {
        self.partial_requests.fetch_add(bytes, Ordering::Relaxed) + bytes <= PARTIAL_REQUESTS_BYTES
    }

    /// Releases the bytes of a request that no longer waits.
    pub fn remove_partial_request(&self, bytes: usize) {
        self.partial_requests.fetch_sub(bytes, Ordering::Relaxed);
    }

    /// Charges the client for wasted work, such as a cancelled call or a bad token.
    pub fn charge_wasted_call(&self) {
        self.charge_bytes(WASTED_CALL_BYTES);
    }

    /// Throttles the client as if it had sent this many more bytes.
    pub fn charge_bytes(&self, bytes: usize) {
        self.wasted.fetch_add(bytes, Ordering::Relaxed);
    }

    /// Returns the bytes that were charged, and resets the count.
    pub fn take_wasted_bytes(&self) -> usize {
        self.wasted.swap(0, Ordering::Relaxed)
    }

    /// Counts these response bytes as unread until the transport drops them, and keeps `held` alive for as long.
    pub fn track_unread(self: &Arc<Self>, bytes: Bytes, held: impl Send + 'static) -> Bytes {
        self.total_unread.fetch_add(bytes.len(), Ordering::Relaxed);
        Bytes::from_owner(UnreadBytes { bytes, budget: Arc::clone(self), _held: held })
    }

    /// Whether the unread responses of all connections together use too much memory.
    pub fn is_total_unread_high(&self) -> bool {
        self.total_unread.load(Ordering::Relaxed) > HIGH_TOTAL_BYTES
    }
}

/// Unread response bytes. The transport drops them once they are written to the socket or the call is cancelled.
struct UnreadBytes<T> {
    bytes: Bytes,
    budget: Arc<Budget>,
    _held: T,
}

impl<T> AsRef<[u8]> for UnreadBytes<T> {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl<T> Drop for UnreadBytes<T> {
    fn drop(&mut self) {
        self.budget.total_unread.fetch_sub(self.bytes.len(), Ordering::Relaxed);
    }
}
