//! Applies the decisions of [`Admission`] to live connections. Each connection holds a ticket, which notifies the
//! connection when it is evicted.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, mem};

use parking_lot::Mutex;
use tokio::sync::watch;

use super::admission::{Admission, CallKind, Eviction, Holder, Id, Limit, Limits, QuotaOwner};
use crate::identity::Caller;
use crate::world::Stopwatch;

/// Registers new connections with the `Admission` that they all share, and issues a ticket to each.
#[derive(Clone)]
pub(super) struct TicketIssuer(Arc<Mutex<IssuerState>>);

struct IssuerState {
    admission: Admission,
    issued: HashMap<Id, IssuedTicket>,
    /// For each limit, the number of connections that were closed to enforce it since the counts were last logged.
    closed: BTreeMap<Limit, u64>,
}

struct IssuedTicket {
    eviction: watch::Sender<Option<Eviction>>,
    /// Runs since the connection was accepted, or since a call on it was last rejected.
    age: Stopwatch,
}

impl IssuerState {
    /// Protects a connection whose call was rejected, because a proxy may be about to send an action on it.
    fn record_rejection(&mut self, id: Id) {
        self.admission.record_use(id);
        if let Some(ticket) = self.issued.get_mut(&id) {
            ticket.age = Stopwatch::start();
        }
    }

    fn evict(&mut self, evictions: impl IntoIterator<Item = Eviction>) {
        for eviction in evictions {
            if let Some(ticket) = self.issued.get(&eviction.id)
                && ticket.eviction.send_replace(Some(eviction)).is_none()
            {
                *self.closed.entry(eviction.limit).or_default() += 1;
            }
        }
    }
}

impl TicketIssuer {
    pub fn new(limits: Limits) -> TicketIssuer {
        let shared = IssuerState { admission: Admission::new(limits), issued: HashMap::new(), closed: BTreeMap::new() };
        TicketIssuer(Arc::new(Mutex::new(shared)))
    }

    /// Registers a new connection, and returns its ticket.
    pub fn issue(&self, address: IpAddr) -> Ticket {
        let (sender, eviction) = watch::channel(None);
        let mut shared = self.0.lock();
        let (id, victim) = shared.admission.accept(address);
        shared.evict(victim);
        shared.issued.insert(id, IssuedTicket { eviction: sender, age: Stopwatch::start() });
        Ticket { tickets: self.clone(), id, address, eviction, holder: Mutex::default() }
    }

    /// Whether a new connection from `address` would evict one that is younger than `age`, although authorised callers
    /// have streams from that address.
    pub fn is_crowded_by_streams(&self, address: IpAddr, age: Duration) -> bool {
        let shared = self.0.lock();
        if !shared.admission.has_streams_from(address) {
            return false;
        }

        let displaced = shared.admission.find_displaced(address).and_then(|(id, _)| shared.issued.get(&id));
        displaced.is_some_and(|ticket| ticket.age.elapsed() < age)
    }

    /// While a connection limit is exceeded, evicts connections that have not made their first call in time. Call this
    /// every second.
    pub fn evict_overdue_connections(&self) {
        let mut shared = self.0.lock();
        let victims = shared.admission.evict_overdue_connections();
        shared.evict(victims);
    }

    /// Returns the number of connections that were closed to enforce each limit, and resets the counts.
    pub fn take_close_counts(&self) -> BTreeMap<Limit, u64> {
        mem::take(&mut self.0.lock().closed)
    }
}

/// A handle to the admission state of one connection. The connection shares it with the calls that it carries.
pub(in crate::grpc) struct Ticket {
    tickets: TicketIssuer,
    id: Id,
    address: IpAddr,
    eviction: watch::Receiver<Option<Eviction>>,
    /// Whom the connection was admitted for. Their unary calls need not take the lock that all connections share.
    holder: Mutex<Option<Holder>>,
}

/// Counts a stream as open on its connection, until this value is dropped.
pub(in crate::grpc) struct StreamSlot(Arc<Ticket>);

impl Drop for StreamSlot {
    fn drop(&mut self) {
        self.0.tickets.0.lock().admission.end_stream(self.0.id);
    }
}

/// A request extension for a player's watch stream that has found no room, and may run only if the player is seated.
#[derive(Clone)]
pub(in crate::grpc) struct NeedsSeat {
    pub ticket: Arc<Ticket>,
    pub limit: Limit,
}

impl Ticket {
    /// Admits the connection on behalf of `caller`, or of its address if there is no caller. Call this for each
    /// authorised call. Returns a slot if the call is a stream.
    ///
    /// # Errors
    /// If there is no room for the connection or the stream.
    pub fn admit(self: &Arc<Self>, caller: Option<&Caller>, kind: CallKind) -> Result<Option<StreamSlot>, Limit> {
        let caller = QuotaOwner::for_caller(caller, Some(self.address));
        let mut holder = self.holder.lock();
        if !kind.is_stream() && holder.as_ref().is_some_and(|holder| holder.includes(&caller)) {
            return Ok(None);
        }

        let mut shared = self.tickets.0.lock();
        let victim =
            shared.admission.admit(self.id, &caller, kind).inspect_err(|_| shared.record_rejection(self.id))?;
        shared.evict(victim);

        *holder = Some(Holder::after_call(holder.as_ref(), &caller, self.address));
        Ok(kind.is_stream().then(|| StreamSlot(Arc::clone(self))))
    }

    /// Records a health check on this connection.
    pub fn record_health_check(&self) {
        self.tickets.0.lock().admission.record_use(self.id);
    }

    /// Returns the limit that caused the connection's eviction, if it has been evicted.
    pub fn eviction_limit(&self) -> Option<Limit> {
        self.eviction.borrow().map(|eviction| eviction.limit)
    }

    /// Waits for a graceful eviction of the connection if `is_graceful` is true, and otherwise for an immediate
    /// eviction.
    pub(super) async fn wait_for_eviction(&self, is_graceful: bool) {
        let is_due = |eviction: &Option<Eviction>| eviction.is_some_and(|pending| pending.is_graceful == is_graceful);
        // `wait_for` cannot fail, because the sender lives as long as the ticket.
        _ = self.eviction.clone().wait_for(is_due).await;
    }

    /// Frees the connection's slot. Call this when the socket is closed. Dropping the ticket would be too late, because
    /// a call or a player's `Presence` can hold the ticket for longer.
    pub(super) fn release(&self) {
        self.tickets.0.lock().admission.remove(self.id);
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.tickets.0.lock().issued.remove(&self.id);
    }
}

impl fmt::Debug for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Ticket({})", self.id)
    }
}
