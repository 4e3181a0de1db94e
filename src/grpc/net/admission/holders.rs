//! Says whom a connection counts for, and who must give one up when a limit is reached.

use std::collections::{BTreeSet, HashMap};
use std::net::{IpAddr, Ipv6Addr};

use super::Id;
use crate::engine::PlayerId;
use crate::grpc::net::peer::client_network;
use crate::identity::Caller;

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
pub(in crate::grpc::net) enum Holder {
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
pub(super) struct Holdings {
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
    pub fn pick_victim(&self, newcomer: &Holder, is_eligible: impl Fn(Id) -> bool) -> Option<Id> {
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
