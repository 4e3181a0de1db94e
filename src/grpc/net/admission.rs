//! Decides which connections may stay open. This module uses no clock or sockets, and returns its decisions as values.
//!
//! The caller behind a new connection is unknown, so the connection is accepted even if the dealer is full. It waits in
//! a spare slot, where it can make health checks. The caller of its first authorised call becomes its `QuotaOwner`, and
//! only then does the connection count against the limits. If a limit has been reached, either another connection is
//! evicted or the call is rejected.
//!
//! The total limit and the per-address limit follow the same rules:
//! - Players and non-players are each entitled to half of the limit. Either side may use what the other leaves free.
//! - Otherwise, the caller with the most connections must give one up to a caller that has at least two fewer.
//! - Over HTTP/1.1, each stream needs a connection. One caller's streams must leave a tenth of the limit for other
//!   calls. If there is still no room for such a call, it evicts its caller's newest stream.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::peer::client_network;
use crate::engine::PlayerId;
use crate::identity::Caller;

/// The base number of spare slots for connections whose caller is not yet known. A tenth of the limit is added to it.
const SPARE_SLOTS: usize = 16;
/// How many extra loopback connections a full dealer admits for non-players, so that an operator can still connect.
const LOOPBACK_SLOTS: usize = 8;
/// While a limit is exceeded, a new connection has this many ticks to make an authorised call or a health check.
const FIRST_CALL_TIMEOUT_TICKS: u64 = 3;

/// Returns the highest connection limit that needs at most this many sockets, including spare slots.
pub(crate) fn max_connections_for(sockets: u64) -> u64 {
    sockets.saturating_sub(SPARE_SLOTS as u64).saturating_mul(10) / 11
}

/// The ID of a connection. Later connections have higher IDs.
pub(super) type Id = u64;

/// The caller against whose limits a call or connection is counted.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(in crate::grpc) enum QuotaOwner {
    Player(PlayerId),
    Name(String),
    Address(IpAddr),
}

impl QuotaOwner {
    /// Returns the `QuotaOwner` against which a call is counted. If authentication is off, callers have no names and
    /// are distinguished by address.
    pub fn for_caller(caller: Option<&Caller>, address: Option<IpAddr>) -> QuotaOwner {
        match caller {
            Some(Caller { player: Some(player), .. }) => QuotaOwner::Player(player.clone()),
            Some(Caller { name, .. }) if !name.is_empty() => QuotaOwner::Name(name.clone()),
            _ => QuotaOwner::Address(client_network(address.unwrap_or(Ipv6Addr::UNSPECIFIED.into()))),
        }
    }

    pub const fn is_player(&self) -> bool {
        matches!(self, QuotaOwner::Player(_))
    }
}

/// One of the connection limits, with its value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(in crate::grpc) enum Limit {
    Total(u32),
    Address(u32),
    Player(u32),
    /// The number of connections that one caller's streams can occupy.
    Streams(u32),
}

/// The maximum numbers of concurrent connections.
#[derive(Clone, Copy)]
pub(in crate::grpc) struct Limits {
    pub total: u32,
    pub per_address: u32,
    pub per_player: u32,
}

/// A connection that must close.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Eviction {
    pub id: Id,
    pub limit: Limit,
    /// Whether the connection may finish its calls in progress first.
    pub is_graceful: bool,
}

enum State {
    /// The connection was accepted at this tick, and has made neither an authorised call nor a health check yet.
    New(u64),
    /// The connection has made only health checks. Load balancers keep such connections open.
    Probe,
    Owned(QuotaOwner),
    /// The connection was evicted, and is finishing its last calls.
    Closing,
}

/// A set of connections that share a limit: either all connections of the dealer, or those from one address.
#[derive(Default)]
struct ConnectionGroup {
    unowned: BTreeSet<Id>,
    by_owner: HashMap<QuotaOwner, BTreeSet<Id>>,
    owned: usize,
    player_owned: usize,
}

impl ConnectionGroup {
    fn len(&self) -> usize {
        self.unowned.len() + self.owned
    }

    fn is_at_hard_limit(&self, limit: u32) -> bool {
        self.len() >= limit as usize + limit as usize / 10 + SPARE_SLOTS
    }

    fn insert(&mut self, id: Id, state: &State) {
        let State::Owned(owner) = state else {
            self.unowned.insert(id);
            return;
        };
        self.by_owner.entry(owner.clone()).or_default().insert(id);
        self.owned += 1;
        self.player_owned += usize::from(owner.is_player());
    }

    fn remove(&mut self, id: Id, state: &State) {
        let State::Owned(owner) = state else {
            self.unowned.remove(&id);
            return;
        };
        if self.by_owner.get_mut(owner).is_some_and(|ids| ids.remove(&id) && ids.is_empty()) {
            self.by_owner.remove(owner);
        }
        self.owned -= 1;
        self.player_owned -= usize::from(owner.is_player());
    }

    /// Picks a connection to evict so that `newcomer` can have one more. The result is always the newest connection of
    /// the caller that loses it.
    fn pick_connection_to_evict(&self, newcomer: &QuotaOwner) -> Option<Id> {
        let own = self.by_owner.get(newcomer).map_or(0, BTreeSet::len);
        let players = self.player_owned;
        let others = self.owned - self.player_owned;
        let can_evict = |owner: &QuotaOwner, count: usize| match (newcomer.is_player(), owner.is_player()) {
            (false, true) if others < players => true,
            (true, false) if others <= players + 1 => false,
            (true, false) => count >= 2,
            _ => count >= own + 2,
        };
        let candidates = self.by_owner.iter().filter(|(owner, ids)| can_evict(owner, ids.len()));
        candidates.filter_map(|(_, ids)| Some((ids.len(), *ids.last()?))).max().map(|(_, id)| id)
    }
}

/// The admission state of all connections.
pub(super) struct Admission {
    limits: Limits,
    connections: BTreeMap<Id, (IpAddr, State)>,
    all: ConnectionGroup,
    by_network: HashMap<IpAddr, ConnectionGroup>,
    /// The connections that are occupied by a stream.
    streams: BTreeSet<Id>,
    next: Id,
    ticks: u64,
}

impl Admission {
    pub fn new(limits: Limits) -> Admission {
        let (connections, all, by_network, streams) = Default::default();
        Admission { limits, connections, all, by_network, streams, next: 0, ticks: 0 }
    }

    /// Adds a new connection. If all spare slots of its address are taken, evicts the oldest unowned connection from
    /// that address. Otherwise, if all spare slots of the dealer are taken, evicts one from the address with the most
    /// unowned connections. Connections without an owner therefore evict only each other.
    pub fn accept(&mut self, address: IpAddr) -> (Id, Option<Eviction>) {
        let Limits { total, per_address, .. } = self.limits;
        let own = self.by_network.get(&client_network(address)).filter(|own| own.is_at_hard_limit(per_address));
        let crowded = own.map(|own| (own, Limit::Address(per_address))).or_else(|| {
            let groups = self.all.is_at_hard_limit(total).then(|| self.by_network.values())?;
            let most = groups.max_by_key(|group| (group.unowned.len(), Reverse(group.unowned.first())))?;
            Some((most, Limit::Total(total)))
        });
        let victim = crowded.and_then(|(group, limit)| Some((*group.unowned.first()?, limit)));
        let eviction = victim.map(|(id, limit)| self.evict_now(id, limit));
        self.next += 1;
        self.insert(self.next, address, State::New(self.ticks));
        (self.next, eviction)
    }

    /// Records that the connection has made a health check.
    pub fn record_health_check(&mut self, id: Id) {
        if let Some((_, state @ State::New(_))) = self.connections.get_mut(&id) {
            *state = State::Probe;
        }
    }

    /// Assigns the connection to `owner` after an authorised call. A connection stays assigned to its first caller,
    /// even if a proxy sends it the calls of many callers. The only exception is that a player's connection is
    /// reassigned when a non-player calls on it. If `is_stream` is set, the call occupies the connection until it
    /// closes.
    ///
    /// # Errors
    /// Fails if there is no room. The connection keeps its spare slot, and its next call can try again.
    pub fn admit(&mut self, id: Id, owner: QuotaOwner, is_stream: bool) -> Result<Option<Eviction>, Limit> {
        let Some((address, state)) = self.connections.get(&id) else { return Ok(None) };
        if is_stream {
            self.check_stream_limits(*address, &owner)?;
        }
        let (victim, is_assigned) = match state {
            State::New(_) | State::Probe => (self.find_eviction(*address, &owner, is_stream)?, true),
            State::Owned(first) => (None, first.is_player() && !owner.is_player()),
            State::Closing => (None, false),
        };
        if is_assigned {
            self.set_state(id, State::Owned(owner));
        }
        self.streams.extend(is_stream.then_some(id));
        Ok(victim.map(|(id, limit)| {
            self.set_state(id, State::Closing);
            Eviction { id, limit, is_graceful: true }
        }))
    }

    /// Returns the connections in `group` that are occupied by the streams of `owner`, oldest first.
    fn find_streams<'a>(
        &'a self,
        group: &'a ConnectionGroup,
        owner: &QuotaOwner,
    ) -> impl Iterator<Item = Id> + use<'a> {
        group.by_owner.get(owner).into_iter().flat_map(|own| own.intersection(&self.streams)).copied()
    }

    fn check_stream_limits(&self, address: IpAddr, owner: &QuotaOwner) -> Result<(), Limit> {
        let local = self.by_network.get(&client_network(address)).unwrap_or(&self.all);
        for (group, limit) in [(local, self.limits.per_address), (&self.all, self.limits.total)] {
            let most = limit - limit.div_ceil(10);
            if self.find_streams(group, owner).count() >= most as usize {
                return Err(Limit::Streams(most));
            }
        }
        Ok(())
    }

    /// Returns the connection, if any, that must be evicted so that `owner` can have one more.
    fn find_eviction(
        &self,
        address: IpAddr,
        owner: &QuotaOwner,
        is_stream: bool,
    ) -> Result<Option<(Id, Limit)>, Limit> {
        let Limits { total, per_address, per_player } = self.limits;
        let is_local =
            [IpAddr::from(Ipv4Addr::LOCALHOST), Ipv6Addr::LOCALHOST.into()].contains(&address.to_canonical());
        let extra = if is_local && !owner.is_player() { LOOPBACK_SLOTS } else { 0 };
        let group = self.by_network.get(&client_network(address)).unwrap_or(&self.all);
        let is_address_full = group.owned >= per_address as usize;
        // A player at their limit loses their oldest connection. That one may be dead anyway, because a phone does not
        // close its connections when it switches networks.
        let own = self.all.by_owner.get(owner).filter(|ids| owner.is_player() && ids.len() >= per_player as usize);
        if let Some(own) = own {
            let candidates = if is_address_full { group.by_owner.get(owner) } else { Some(own) };
            let oldest = candidates.and_then(BTreeSet::first).ok_or(Limit::Player(per_player))?;
            return Ok(Some((*oldest, Limit::Player(per_player))));
        }
        // Check the address limit first, because an eviction at the same address makes room under both limits.
        let groups = [(group, per_address, Limit::Address(per_address)), (&self.all, total, Limit::Total(total))];
        for (group, most, limit) in groups.into_iter().filter(|(group, most, _)| group.owned >= *most as usize) {
            match group.pick_connection_to_evict(owner) {
                Some(victim) => return Ok(Some((victim, limit))),
                None if group.owned < most as usize + extra => {}
                None if is_stream => return Err(limit),
                None => return self.find_streams(group, owner).last().map(|victim| Some((victim, limit))).ok_or(limit),
            }
        }
        Ok(None)
    }

    /// Evicts the connections that exceed a limit and have not made their first call in time, oldest first. Call this
    /// every second.
    pub fn evict_overdue_connections(&mut self) -> Vec<Eviction> {
        self.ticks += 1;
        let Limits { total, per_address, .. } = self.limits;
        let mut evictions = Vec::new();
        for id in self.all.unowned.clone() {
            let Some((address, State::New(since))) = self.connections.get(&id) else { continue };
            if self.ticks < since + FIRST_CALL_TIMEOUT_TICKS {
                break;
            }
            if self.by_network.get(&client_network(*address)).is_some_and(|group| group.len() > per_address as usize) {
                evictions.push(self.evict_now(id, Limit::Address(per_address)));
            } else if self.all.len() > total as usize {
                evictions.push(self.evict_now(id, Limit::Total(total)));
            }
        }
        evictions
    }

    /// Removes a connection, and returns its address.
    pub fn remove(&mut self, id: Id) -> Option<IpAddr> {
        let (address, state) = self.connections.remove(&id)?;
        self.all.remove(id, &state);
        self.streams.remove(&id);
        let group = self.by_network.get_mut(&client_network(address))?;
        group.remove(id, &state);
        if group.len() == 0 {
            self.by_network.remove(&client_network(address));
        }
        Some(address)
    }

    fn insert(&mut self, id: Id, address: IpAddr, state: State) {
        self.all.insert(id, &state);
        self.by_network.entry(client_network(address)).or_default().insert(id, &state);
        self.connections.insert(id, (address, state));
    }

    fn set_state(&mut self, id: Id, state: State) {
        if let Some(address) = self.remove(id) {
            self.insert(id, address, state);
        }
    }

    fn evict_now(&mut self, id: Id, limit: Limit) -> Eviction {
        self.remove(id);
        Eviction { id, limit, is_graceful: false }
    }
}

#[cfg(test)]
mod tests;
