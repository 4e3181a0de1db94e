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
    next: Id,
    ticks: u64,
}

impl Admission {
    pub fn new(limits: Limits) -> Admission {
        let (connections, all, by_network) = Default::default();
        Admission { limits, connections, all, by_network, next: 0, ticks: 0 }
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
    /// reassigned when a non-player calls on it.
    ///
    /// # Errors
    /// Fails if there is no room. The connection keeps its spare slot, and its next call can try again.
    pub fn admit(&mut self, id: Id, owner: QuotaOwner) -> Result<Option<Eviction>, Limit> {
        let victim = match self.connections.get(&id) {
            Some((address, State::New(_) | State::Probe)) => self.find_eviction(*address, &owner)?,
            Some((_, State::Owned(first))) if first.is_player() && !owner.is_player() => None,
            _ => return Ok(None),
        };
        self.set_state(id, State::Owned(owner));
        Ok(victim.map(|(id, limit)| {
            self.set_state(id, State::Closing);
            Eviction { id, limit, is_graceful: true }
        }))
    }

    /// Returns the connection, if any, that must be evicted so that `owner` can have one more.
    fn find_eviction(&self, address: IpAddr, owner: &QuotaOwner) -> Result<Option<(Id, Limit)>, Limit> {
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
                None => return Err(limit),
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
mod tests {
    use super::*;

    const LIMITS: Limits = Limits { total: 6, per_address: 4, per_player: 3 };

    /// Connects and admits the client that `word` describes, such as `a1`. The letter is the caller, and the digit is
    /// the address. Lower-case letters are players.
    fn connect_client(admission: &mut Admission, word: &str) -> (Id, Result<Option<Eviction>, Limit>) {
        let (name, address) = word.split_at(1);
        let (id, _) = admission.accept(IpAddr::from([10, 0, 0, address.parse().expect("a digit")]));
        let player = PlayerId::new(name).filter(|_| name == name.to_lowercase());
        (id, admission.admit(id, player.map_or_else(|| QuotaOwner::Name(name.to_owned()), QuotaOwner::Player)))
    }

    #[test]
    fn only_heavier_users_are_evicted_at_the_connection_limit() {
        let total = Limit::Total(6);
        let address = Limit::Address(4);
        let player = Limit::Player(3);
        let rows = [
            ("a1 a1", "a1", Ok(None)),
            ("a1 a2 a3", "a4", Ok(Some((1, player)))),
            ("a1 a1 a1 b2 b2 c2", "d3", Ok(Some((3, total)))),
            ("a1 a1 a1 b2 b2 c2", "b3", Err(total)),
            ("a1 b1 c1 d2 e2 f2", "g3", Err(total)),
            ("a1 b1 c1 d2 e2 f2", "P3", Ok(Some((6, total)))),
            ("a1 b1 c1 d2 P2 P2", "P3", Ok(Some((4, total)))),
            ("a1 b1 c1 P2 P2 P2", "P3", Err(total)),
            ("a1 b1 c1 P2 P2 P2", "d3", Err(total)),
            ("a1 b1 c1 P2 P2 P2", "Q3", Ok(Some((6, total)))),
            ("P1 P1 P1 P2 P2 P2", "a3", Ok(Some((6, total)))),
            ("a1 b1 c1 d1 e2", "f1", Err(address)),
            ("a1 b1 c1 d1 e2", "P1", Ok(Some((4, address)))),
        ];
        for (before, newcomer, expected) in rows {
            let mut admission = Admission::new(LIMITS);
            before.split(' ').for_each(|word| _ = connect_client(&mut admission, word));
            let (_, admitted) = connect_client(&mut admission, newcomer);
            let admitted = admitted.map(|victim| victim.map(|victim| (victim.id, victim.limit)));
            assert_eq!(admitted, expected, "{newcomer} after {before}");
        }
    }

    #[test]
    fn player_limit_ignores_a_connection_shared_with_the_platform() {
        let mut admission = Admission::new(LIMITS);
        for _ in 0..4 {
            let (id, admitted) = connect_client(&mut admission, "a1");
            assert_eq!((admitted, admission.admit(id, QuotaOwner::Name("lobby".to_owned()))), (Ok(None), Ok(None)));
        }
    }

    #[test]
    fn idle_connections_evict_only_each_other() {
        let mut admission = Admission::new(LIMITS);
        let (probe, _) = admission.accept(IpAddr::from([10, 0, 1, 1]));
        admission.record_health_check(probe);
        let (slow, _) = admission.accept(IpAddr::from([10, 0, 1, 2]));
        for number in 0..200 {
            let (_, eviction) = admission.accept(IpAddr::from([10, 0, 0, number % 3]));
            assert!(eviction.is_none_or(|eviction| eviction.id > slow));
            assert!(max_connections_for(admission.all.len() as u64) <= u64::from(LIMITS.total));
        }
        assert_eq!(admission.admit(slow, QuotaOwner::Name("lobby".to_owned())), Ok(None));
        (0..FIRST_CALL_TIMEOUT_TICKS).for_each(|_| _ = admission.evict_overdue_connections());
        assert_eq!(admission.all.len(), LIMITS.total as usize);
        assert!(admission.connections.contains_key(&probe));
        (0..=admission.next).for_each(|id| _ = admission.remove(id));
        assert!(admission.by_network.is_empty() && admission.all.by_owner.is_empty());
    }
}
