//! Applies the decisions of [`Admission`] to live connections. Each connection holds a ticket, which notifies the
//! connection when it is evicted.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fmt, mem};

use parking_lot::Mutex;
use tokio::sync::watch;

use super::admission::{Admission, Eviction, Id, Limit, Limits, QuotaOwner};
use crate::identity::Caller;

/// Registers new connections with the `Admission` that they all share, and issues a ticket to each.
#[derive(Clone)]
pub(super) struct TicketIssuer(Arc<Mutex<IssuerState>>);

struct IssuerState {
    admission: Admission,
    evictions: HashMap<Id, watch::Sender<Option<Eviction>>>,
    /// For each limit, the number of connections that were closed to enforce it since the counts were last logged.
    closed: BTreeMap<Limit, u64>,
}

impl IssuerState {
    fn evict(&mut self, evictions: impl IntoIterator<Item = Eviction>) {
        for eviction in evictions {
            if self.evictions.get(&eviction.id).is_some_and(|sender| sender.send_replace(Some(eviction)).is_none()) {
                *self.closed.entry(eviction.limit).or_default() += 1;
            }
        }
    }
}

impl TicketIssuer {
    pub fn new(limits: Limits) -> TicketIssuer {
        let shared =
            IssuerState { admission: Admission::new(limits), evictions: HashMap::new(), closed: BTreeMap::new() };
        TicketIssuer(Arc::new(Mutex::new(shared)))
    }

    /// Registers a new connection, and returns its ticket.
    pub fn issue(&self, address: IpAddr) -> Ticket {
        let (sender, eviction) = watch::channel(None);
        let mut shared = self.0.lock();
        let (id, victim) = shared.admission.accept(address);
        shared.evict(victim);
        shared.evictions.insert(id, sender);
        let (admits_players, admits_others) = Default::default();
        Ticket { tickets: self.clone(), id, address, eviction, admits_players, admits_others }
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
    /// This flag and the next cache a successful admission, so that later calls need not take the lock that all
    /// connections share.
    admits_players: AtomicBool,
    admits_others: AtomicBool,
}

impl Ticket {
    /// Admits the connection on behalf of `caller`. Call this for each authorised call. `is_stream` means that the call
    /// occupies the connection until it closes.
    ///
    /// # Errors
    /// If there is no room for the connection.
    pub fn admit(&self, caller: &Caller, is_stream: bool) -> Result<(), Limit> {
        self.admit_as(Some(caller), is_stream)
    }

    /// Like `admit`, but for a client that is known only by its address.
    pub fn admit_by_address(&self) -> Result<(), Limit> {
        self.admit_as(None, false)
    }

    fn admit_as(&self, caller: Option<&Caller>, is_stream: bool) -> Result<(), Limit> {
        let is_player = caller.is_some_and(|caller| caller.player.is_some());
        let is_admitted = if is_player { &self.admits_players } else { &self.admits_others };
        if is_stream || !is_admitted.load(Ordering::Relaxed) {
            let mut shared = self.tickets.0.lock();
            let victim =
                shared.admission.admit(self.id, QuotaOwner::for_caller(caller, Some(self.address)), is_stream)?;
            shared.evict(victim);
            is_admitted.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Records a health check on this connection.
    pub fn record_health_check(&self) {
        self.tickets.0.lock().admission.record_health_check(self.id);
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
        self.tickets.0.lock().evictions.remove(&self.id);
    }
}

impl fmt::Debug for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Ticket({})", self.id)
    }
}
