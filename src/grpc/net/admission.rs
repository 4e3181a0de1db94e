//! Decides which connections may stay open. This module uses no clock or sockets, and returns its decisions as values.
//!
//! The caller behind a new connection is unknown, so the connection is accepted even if the dealer is full. It waits in
//! a spare slot, where it can make health checks. It counts against the limits only from its first authorised call.
//!
//! The total limit and the per-address limit follow the same rules:
//! - At the limit, a holder with more than its share gives up a connection. If there is none, the call is rejected.
//! - Connections with open streams must leave a tenth of the limit, because some proxies open one for each stream.
//!   Only the streams of seated players may use that tenth, so that spectators cannot hide a player's turn from them.
//! - A unary call never ends a stream to get room, and is never rejected while streams take some of the room. It runs
//!   in its spare slot instead, and its connection closes afterwards.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use crate::engine::PlayerId;
use crate::identity::Caller;

/// The base number of spare slots for connections whose caller is not yet known. A tenth of the limit is added to it.
const SPARE_SLOTS: usize = 16;
/// How many extra loopback connections a full dealer admits for non-players, so that an operator can still connect.
const LOOPBACK_SLOTS: usize = 8;
/// While a limit is exceeded, a new connection has this many ticks to make an authorised call or a health check.
const FIRST_CALL_TIMEOUT_TICKS: u64 = 3;
/// A player never loses a stream to another player while they have at most this many connections with streams.
/// Otherwise every new spectator would end a stream of somebody who plays at two tables.
const PROTECTED_STREAMS: usize = 4;

/// Returns the highest connection limit that needs at most this many sockets, including spare slots.
pub(crate) fn max_connections_for(sockets: u64) -> u64 {
    sockets.saturating_sub(SPARE_SLOTS as u64).saturating_mul(10) / 11
}

/// The ID of a connection. Later connections have higher IDs.
pub(super) type Id = u64;

/// How a call uses its connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::grpc) enum CallKind {
    Stream,
    /// A stream of a table at which the caller sits.
    SeatedStream,
    Unary,
    /// A unary call over HTTP/1.1. If a connection must close, this call's own is the best choice, because its response
    /// can announce that. A proxy would still send other callers' requests on an idle connection that is closing.
    UnaryOverHttp1,
}

impl CallKind {
    pub const fn is_stream(self) -> bool {
        matches!(self, CallKind::Stream | CallKind::SeatedStream)
    }
}

/// One of the connection limits, with its value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(in crate::grpc) enum Limit {
    Total(u32),
    Address(u32),
    Player(u32),
    /// The number of connections that can have open streams.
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
    /// The connection has made only health checks, or calls that found no room. Proxies keep such connections open.
    Probe,
    Owned {
        holder: Holder,
        streams: Option<OpenStreams>,
    },
    /// The connection was evicted, and is finishing its last calls.
    Closing,
}

/// The streams of one connection. They have their own holder, because a proxy can give one caller's stream a connection
/// that other callers have used before.
#[derive(Clone)]
struct OpenStreams {
    holder: Holder,
    count: usize,
}

/// A set of connections that share a limit: either all connections of the dealer, or those from one address.
#[derive(Default)]
struct ConnectionGroup {
    unowned: BTreeSet<Id>,
    owned: Holdings,
    /// The part of `owned` that has open streams.
    streaming: Holdings,
}

impl ConnectionGroup {
    fn len(&self) -> usize {
        self.unowned.len() + self.owned.len()
    }

    fn is_at_hard_limit(&self, limit: u32) -> bool {
        self.len() >= limit as usize + limit as usize / 10 + SPARE_SLOTS
    }

    fn insert(&mut self, id: Id, state: &State) {
        let State::Owned { holder, streams } = state else {
            self.unowned.insert(id);
            return;
        };
        self.owned.insert(id, holder);
        if let Some(streams) = streams {
            self.streaming.insert(id, &streams.holder);
        }
    }

    fn remove(&mut self, id: Id, state: &State) {
        let State::Owned { holder, streams } = state else {
            self.unowned.remove(&id);
            return;
        };
        self.owned.remove(id, holder);
        if let Some(streams) = streams {
            self.streaming.remove(id, &streams.holder);
        }
    }
}

/// The connection, if any, that must close so that a call can run, or the limit for which the call is rejected.
type Room = Result<Option<(Id, Limit)>, Limit>;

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

    /// Adds a new connection, and evicts another one if there is no spare slot for it.
    pub fn accept(&mut self, address: IpAddr) -> (Id, Option<Eviction>) {
        let eviction = self.find_displaced(address).map(|(id, limit)| self.evict_now(id, limit));
        self.next += 1;
        self.insert(self.next, address, State::New(self.ticks));
        (self.next, eviction)
    }

    /// Returns the connection that a new one from `address` would evict. If all spare slots of the address are taken,
    /// that is its oldest unowned connection. Otherwise, if all spare slots of the dealer are taken, it is one from the
    /// address with the most unowned connections. Connections without an owner therefore evict only each other.
    pub fn find_displaced(&self, address: IpAddr) -> Option<(Id, Limit)> {
        let Limits { total, per_address, .. } = self.limits;
        if let Some(own) = self.by_network.get(&client_network(address))
            && own.is_at_hard_limit(per_address)
        {
            return Some((*own.unowned.first()?, Limit::Address(per_address)));
        }
        if !self.all.is_at_hard_limit(total) {
            return None;
        }

        let largest =
            self.by_network.values().max_by_key(|group| (group.unowned.len(), Reverse(group.unowned.first())))?;
        Some((*largest.unowned.first()?, Limit::Total(total)))
    }

    pub fn has_streams_from(&self, address: IpAddr) -> bool {
        self.by_network.get(&client_network(address)).is_some_and(|group| !group.streaming.is_empty())
    }

    /// Records that the connection is in use although it is not admitted, so that it is never overdue.
    pub fn record_use(&mut self, id: Id) {
        if let Some((_, state @ State::New(_))) = self.connections.get_mut(&id) {
            *state = State::Probe;
        }
    }

    /// Counts the connection for `caller` after an authorised call. The eviction can be that of the connection itself.
    /// A stream counts until [`Admission::end_stream`] is called.
    ///
    /// # Errors
    /// Fails if there is no room. The connection keeps its slot, and its next call can try again.
    pub fn admit(&mut self, id: Id, caller: &QuotaOwner, kind: CallKind) -> Result<Option<Eviction>, Limit> {
        let (address, previous_holder, mut streams) = match self.connections.get(&id) {
            None | Some((_, State::Closing)) => return Ok(None),
            Some((address, State::New(_) | State::Probe)) => (*address, None, None),
            Some((address, State::Owned { holder, streams })) => (*address, Some(holder), streams.clone()),
        };
        let is_first_call = previous_holder.is_none();
        let has_open_streams = streams.is_some();

        let newcomer = Holder::One(caller.clone());
        let mut victim = None;
        // The limit on streams applies to a connection's first stream, and a `SeatedStream` is exempt from it.
        if kind == CallKind::Stream && !has_open_streams {
            victim = self.find_room_for_stream(address, &newcomer)?;
        }
        // A connection needs room at its first call, unless the eviction for its stream already makes that room.
        if is_first_call && victim.is_none() {
            victim = self.find_room_for_connection(id, address, &newcomer, kind)?;
        }

        if kind.is_stream() {
            let previous_stream_holder = streams.as_ref().map(|open| &open.holder);
            streams = Some(OpenStreams {
                holder: Holder::after_call(previous_stream_holder, caller, address),
                count: streams.map_or(0, |open| open.count) + 1,
            });
        }
        let holder = Holder::after_call(previous_holder, caller, address);
        self.set_state(id, State::Owned { holder, streams });

        let Some((victim_id, limit)) = victim else { return Ok(None) };
        self.set_state(victim_id, State::Closing);
        Ok(Some(Eviction { id: victim_id, limit, is_graceful: true }))
    }

    /// Records that one of the connection's streams has ended.
    pub fn end_stream(&mut self, id: Id) {
        let Some((_, State::Owned { holder, streams: Some(open) })) = self.connections.get_mut(&id) else { return };
        open.count -= 1;
        if open.count == 0 {
            let holder = holder.clone();
            self.set_state(id, State::Owned { holder, streams: None });
        }
    }

    fn find_stream_holder(&self, id: Id) -> Option<&Holder> {
        let (_, State::Owned { streams: Some(open), .. }) = self.connections.get(&id)? else { return None };
        Some(&open.holder)
    }

    /// Whether the streams of a connection may be ended for a stream of `newcomer`.
    fn can_end_streams(&self, id: Id, newcomer: &Holder) -> bool {
        match self.find_stream_holder(id) {
            Some(Holder::Shared { .. }) => !newcomer.is_player(),
            Some(holder) if holder.is_player() && newcomer.is_player() => {
                self.all.streaming.count(holder) > PROTECTED_STREAMS
            }
            _ => true,
        }
    }

    /// Finds room for the first stream of a connection. An eviction also makes room for the connection itself.
    fn find_room_for_stream(&self, address: IpAddr, newcomer: &Holder) -> Room {
        let Limits { total, per_address, .. } = self.limits;
        let local = self.by_network.get(&client_network(address)).unwrap_or(&self.all);

        for (group, limit) in [(local, per_address), (&self.all, total)] {
            let most = (limit - limit.div_ceil(10)).max(1);
            if group.streaming.len() >= most as usize {
                let group = if local.owned.len() >= per_address as usize { local } else { group };
                let victim = group.streaming.pick_victim(newcomer, |id| self.can_end_streams(id, newcomer));
                return evict_or_reject(victim, Limit::Streams(most));
            }
        }
        Ok(None)
    }

    /// Finds room for the connection `id` at its first call. Returns the connection to evict, if one must close. Fails
    /// if a limit is reached and none can be evicted.
    fn find_room_for_connection(&self, id: Id, address: IpAddr, newcomer: &Holder, kind: CallKind) -> Room {
        let Limits { total, per_address, per_player } = self.limits;
        let same_address = self.by_network.get(&client_network(address)).unwrap_or(&self.all);

        // A player at their limit loses their oldest connection. That one may be dead anyway, because a phone does not
        // close its connections when it switches networks.
        if newcomer.is_player() && self.all.owned.count(newcomer) >= per_player as usize {
            // If the address is full too, only an eviction there makes room.
            let group = if same_address.owned.len() >= per_address as usize { same_address } else { &self.all };
            let victim = if kind == CallKind::UnaryOverHttp1 { Some(id) } else { group.owned.oldest(newcomer) };
            return evict_or_reject(victim, Limit::Player(per_player));
        }

        // Check the address limit first, because an eviction at the same address makes room under both limits.
        let groups =
            [(same_address, per_address, Limit::Address(per_address)), (&self.all, total, Limit::Total(total))];
        for (group, capacity, limit) in groups {
            if group.owned.len() < capacity as usize {
                continue;
            }

            let victim = self.pick_connection_to_close(group, id, newcomer, kind);

            // Use a free loopback slot rather than refuse or close this connection.
            let has_loopback_slot = group.owned.len() < capacity as usize + loopback_slots_for(address, newcomer);
            let would_refuse_or_close_this = victim.is_none_or(|victim| victim == id);
            if has_loopback_slot && would_refuse_or_close_this {
                continue;
            }
            return evict_or_reject(victim, limit);
        }
        Ok(None)
    }

    /// Picks the connection that closes so that the connection `id` can make a call in a full group. It may be `id`.
    fn pick_connection_to_close(
        &self,
        group: &ConnectionGroup,
        id: Id,
        newcomer: &Holder,
        kind: CallKind,
    ) -> Option<Id> {
        // While streams take some of the room, a unary call may run and then close its own connection. HTTP/1.1
        // prefers that, because only a response can announce the close.
        let itself = (!group.streaming.is_empty()).then_some(id);
        let idle = group.owned.pick_victim(newcomer, |other| self.find_stream_holder(other).is_none());
        match kind {
            CallKind::UnaryOverHttp1 => itself.or(idle),
            CallKind::Unary => idle.or(itself),
            CallKind::Stream | CallKind::SeatedStream => {
                idle.or_else(|| group.owned.pick_victim(newcomer, |other| self.can_end_streams(other, newcomer)))
            }
        }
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

/// Makes room under `limit` by evicting `victim`, or rejects the call if there is no victim.
fn evict_or_reject(victim: Option<Id>, limit: Limit) -> Room {
    let victim = victim.ok_or(limit)?;
    Ok(Some((victim, limit)))
}

/// Returns by how many connections `newcomer` may exceed a limit.
fn loopback_slots_for(address: IpAddr, newcomer: &Holder) -> usize {
    let is_loopback = [IpAddr::from(Ipv4Addr::LOCALHOST), Ipv6Addr::LOCALHOST.into()].contains(&address.to_canonical());
    if is_loopback && !newcomer.is_player() { LOOPBACK_SLOTS } else { 0 }
}

/// The caller against whose limits a call is counted.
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

/// Whom a connection counts for.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum Holder {
    One(QuotaOwner),
    /// Several callers, as behind a proxy. The limit of one caller must not close a connection that others depend on.
    Shared {
        network: IpAddr,
        has_only_players: bool,
    },
}

impl Holder {
    /// Returns the holder of a connection from `address` after `caller` has used it too.
    pub fn after_call(before: Option<&Holder>, caller: &QuotaOwner, address: IpAddr) -> Holder {
        match before {
            None => Holder::One(caller.clone()),
            Some(holder) if holder.includes(caller) => holder.clone(),
            Some(holder) => Holder::Shared {
                network: client_network(address),
                has_only_players: holder.is_player() && caller.is_player(),
            },
        }
    }

    /// Whether a call of `caller` leaves the holder unchanged.
    pub fn includes(&self, caller: &QuotaOwner) -> bool {
        match self {
            Holder::One(owner) => owner == caller,
            Holder::Shared { has_only_players, .. } => caller.is_player() || !has_only_players,
        }
    }

    pub const fn is_player(&self) -> bool {
        matches!(self, Holder::One(QuotaOwner::Player(_)) | Holder::Shared { has_only_players: true, .. })
    }
}

/// Connections that share a limit, by holder.
#[derive(Default)]
struct Holdings {
    by_holder: HashMap<Holder, BTreeSet<Id>>,
    len: usize,
    held_by_players: usize,
}

impl Holdings {
    pub const fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.by_holder.is_empty()
    }

    pub fn count(&self, holder: &Holder) -> usize {
        self.by_holder.get(holder).map_or(0, BTreeSet::len)
    }

    pub fn oldest(&self, holder: &Holder) -> Option<Id> {
        self.by_holder.get(holder)?.first().copied()
    }

    pub fn insert(&mut self, id: Id, holder: &Holder) {
        self.by_holder.entry(holder.clone()).or_default().insert(id);
        self.len += 1;
        self.held_by_players += usize::from(holder.is_player());
    }

    pub fn remove(&mut self, id: Id, holder: &Holder) {
        if self.by_holder.get_mut(holder).is_some_and(|ids| ids.remove(&id) && ids.is_empty()) {
            self.by_holder.remove(holder);
        }
        self.len -= 1;
        self.held_by_players -= usize::from(holder.is_player());
    }

    /// Picks a connection to evict so that `newcomer` can have one more. Among the holders with more than their share,
    /// the one with the most connections loses its newest eligible one.
    ///
    /// Players and non-players are each entitled to half of the connections. Otherwise, a holder has more than its
    /// share if it has at least two more than the newcomer.
    fn pick_victim(&self, newcomer: &Holder, is_eligible: impl Fn(Id) -> bool) -> Option<Id> {
        let own = self.count(newcomer);
        let players = self.held_by_players;
        let others = self.len - players;
        let exceeds_share = |holder: &Holder, count: usize| match (newcomer.is_player(), holder.is_player()) {
            (false, true) if others < players => true,
            (true, false) if others <= players + 1 => false,
            (true, false) => count >= 2,
            _ => count >= own + 2,
        };

        self.by_holder
            .iter()
            .filter(|(holder, ids)| exceeds_share(holder, ids.len()))
            .filter_map(|(_, ids)| Some((ids.len(), ids.iter().copied().rfind(|id| is_eligible(*id))?)))
            .max()
            .map(|(_, id)| id)
    }
}

/// Returns the address under which a client is counted. An IPv6 address is truncated to its /64 network, because one
/// client can use all 2^64 addresses in it.
pub(in crate::grpc) fn client_network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address @ IpAddr::V4(_) => address,
    }
}
