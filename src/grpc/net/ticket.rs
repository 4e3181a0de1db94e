//! Connects [`Admission`] with the live connections: each has a ticket, which tells it when it must close.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fmt, mem};

use parking_lot::Mutex;
use tokio::sync::watch;

use super::admission::{Admission, Eviction, Id, Limit, Limits, Owner};
use crate::identity::Caller;

/// Gives out tickets.
#[derive(Clone)]
pub(super) struct Tickets(Arc<Mutex<Shared>>);

struct Shared {
    admission: Admission,
    evictions: HashMap<Id, watch::Sender<Option<Eviction>>>,
    /// How many connections each limit has closed since the last line in the log.
    closed: BTreeMap<Limit, u64>,
}

impl Shared {
    fn evict(&mut self, evictions: impl IntoIterator<Item = Eviction>) {
        for eviction in evictions {
            if self.evictions.get(&eviction.id).is_some_and(|sender| sender.send_replace(Some(eviction)).is_none()) {
                *self.closed.entry(eviction.limit).or_default() += 1;
            }
        }
    }
}

impl Tickets {
    pub fn new(limits: Limits) -> Tickets {
        let shared = Shared { admission: Admission::new(limits), evictions: HashMap::new(), closed: BTreeMap::new() };
        Tickets(Arc::new(Mutex::new(shared)))
    }

    /// The ticket of a new connection.
    pub fn issue(&self, address: IpAddr) -> Ticket {
        let (sender, eviction) = watch::channel(None);
        let mut shared = self.0.lock();
        let (id, victim) = shared.admission.accept(address);
        shared.evict(victim);
        shared.evictions.insert(id, sender);
        let (admits_players, admits_others) = Default::default();
        Ticket { tickets: self.clone(), id, address, eviction, admits_players, admits_others }
    }

    /// Call this every second.
    pub fn tick(&self) {
        let mut shared = self.0.lock();
        let victims = shared.admission.tick();
        shared.evict(victims);
    }

    /// How many connections each limit has closed since this was last asked.
    pub fn take_closed(&self) -> BTreeMap<Limit, u64> {
        mem::take(&mut self.0.lock().closed)
    }
}

/// What one connection and its calls know of its admission.
pub(in crate::grpc) struct Ticket {
    tickets: Tickets,
    id: Id,
    address: IpAddr,
    eviction: watch::Receiver<Option<Eviction>>,
    /// With these, only the first call takes the lock that all connections share.
    admits_players: AtomicBool,
    admits_others: AtomicBool,
}

impl Ticket {
    /// Call this for each allowed call.
    ///
    /// # Errors
    /// If there is no room for the connection.
    pub fn admit(&self, caller: &Caller) -> Result<(), Limit> {
        self.admit_as(Some(caller))
    }

    /// The same for a client of whom only the address is known.
    pub fn admit_by_address(&self) -> Result<(), Limit> {
        self.admit_as(None)
    }

    fn admit_as(&self, caller: Option<&Caller>) -> Result<(), Limit> {
        let is_player = caller.is_some_and(|caller| caller.player.is_some());
        let is_admitted = if is_player { &self.admits_players } else { &self.admits_others };
        if !is_admitted.load(Ordering::Relaxed) {
            let mut shared = self.tickets.0.lock();
            let victim = shared.admission.admit(self.id, Owner::of(caller, Some(self.address)))?;
            shared.evict(victim);
            is_admitted.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Call this for each health check.
    pub fn probe(&self) {
        self.tickets.0.lock().admission.probe(self.id);
    }

    /// The limit for which the connection closes, if it does.
    pub fn evicted_for(&self) -> Option<Limit> {
        self.eviction.borrow().map(|eviction| eviction.limit)
    }

    /// Waits until the connection must close, in this way.
    pub(super) async fn evicted(&self, is_graceful: bool) {
        let is_due = |eviction: &Option<Eviction>| eviction.is_some_and(|it| it.is_graceful == is_graceful);
        // The sender lives as long as the ticket.
        _ = self.eviction.clone().wait_for(is_due).await;
    }

    /// Frees the place when the socket is closed. A call or a player's presence may keep the ticket for longer.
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
