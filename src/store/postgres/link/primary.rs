//! Selects the primary among several servers from their latest probe results. This module does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use crate::store::StoreError;

/// A server that accepts and confirms commits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Confirmed {
    /// The server's start time, in microseconds since 1970.
    pub start: i64,
    /// The server's system identifier, which its standbys share. `pg_upgrade`, logical replication and restoring a dump
    /// all produce a new identifier and restart at timeline 1, so timelines are comparable only within one system.
    pub system: i64,
    /// The timeline ID. It increases whenever a standby is promoted, so a former primary has a lower one than its
    /// successor.
    pub timeline: i64,
    /// Whether the server's commits wait for a standby.
    pub is_synchronous: bool,
}

/// The reason why a server cannot be used.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(super) enum Unfit {
    #[error("the server is a standby or is read-only")]
    Standby,
    #[error("the server does not confirm commits: is its synchronous standby running?")]
    Unconfirmed,
    #[error("{0}")]
    Failed(StoreError),
}

impl Unfit {
    /// Describes the problem, for use in a message that already says that the database is unreachable.
    pub fn reason(&self) -> String {
        match self {
            Unfit::Failed(StoreError::Unreachable(why)) => why.clone(),
            other => other.to_string(),
        }
    }
}

/// Identifies the server in use. A restarted server counts as a different one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Primary {
    /// The server's index in the list of URLs.
    pub index: usize,
    pub start: i64,
}

/// A server's status from this dealer's point of view.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Status {
    /// The server is the primary in use.
    Primary,
    /// The server was the primary before a failover, and still confirms commits.
    Former,
    /// The server belongs to a cluster that the database has moved away from.
    Left,
    /// The server claims to be the primary, but so does another one.
    Rival,
    Unfit(Unfit),
}

/// The dealer's knowledge of all servers.
#[derive(Debug, Default)]
pub(super) struct Cluster {
    /// The latest probe result of each server.
    pub servers: Vec<Option<Result<Confirmed, Unfit>>>,
    /// The status that was last logged for each server.
    pub logged: Vec<Option<Status>>,
    /// For each system identifier, the newest timeline on which any server has confirmed a commit.
    newest: BTreeMap<i64, i64>,
    /// The identifiers of all systems that this dealer has used.
    used: BTreeSet<i64>,
    /// The index and system identifier of the most recently used server.
    last: (usize, i64),
}

impl Cluster {
    pub fn new(count: usize) -> Cluster {
        Cluster { servers: vec![None; count], logged: vec![None; count], ..Cluster::default() }
    }

    /// Returns the servers that confirmed a commit in their latest probe.
    fn confirmed(&self) -> impl Iterator<Item = (Primary, Confirmed)> {
        self.servers.iter().enumerate().filter_map(|(index, answer)| match answer {
            Some(Ok(server)) => Some((Primary { index, start: server.start }, *server)),
            _ => None,
        })
    }

    /// Selects the server to use. A former primary is never used again, even if it is the only one that responds. If
    /// several servers claim to be the primary, the one in use is kept, and no new one is selected.
    pub fn choose(&mut self, in_use: Option<Primary>) -> Option<Primary> {
        for server in self.servers.iter().flatten().flatten() {
            let newest = self.newest.entry(server.system).or_default();
            *newest = server.timeline.max(*newest);
        }
        let latest = self.confirmed().filter(|(at, server)| self.outdated(at.index, server).is_none());
        let (chosen, server) = match latest.collect::<Vec<_>>().as_slice() {
            [one] => *one,
            several => *several.iter().find(|(at, _)| Some(*at) == in_use)?,
        };
        self.used.insert(server.system);
        self.last = (chosen.index, server.system);
        Some(chosen)
    }

    /// Returns the reason why a server may be missing commits, if there is one. An earlier system at the address of the
    /// most recently used server is accepted, because it means that an operator has rolled back an upgrade.
    fn outdated(&self, index: usize, server: &Confirmed) -> Option<Status> {
        if self.newest.get(&server.system).is_some_and(|newest| server.timeline < *newest) {
            return Some(Status::Former);
        }
        (self.used.contains(&server.system) && index != self.last.0 && server.system != self.last.1)
            .then_some(Status::Left)
    }

    /// Returns the status of a server, or `None` if it has not been probed yet.
    pub fn status(&self, index: usize, in_use: Option<Primary>) -> Option<Status> {
        self.servers[index].as_ref().map(|answer| match answer {
            Err(unfit) => Status::Unfit(unfit.clone()),
            Ok(server) if in_use == Some(Primary { index, start: server.start }) => Status::Primary,
            Ok(server) => self.outdated(index, server).unwrap_or(Status::Rival),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Cluster, Confirmed, Primary, Unfit};

    /// Builds the probe results of two servers. -1 means no result, and 0 means a standby. Any other number is a
    /// primary, with its system identifier in the tens digit and its timeline in the units digit.
    fn answers(timelines: [i64; 2]) -> Vec<Option<Result<Confirmed, Unfit>>> {
        let answer = |timeline| match timeline {
            -1 => None,
            0 => Some(Err(Unfit::Standby)),
            timeline => {
                Some(Ok(Confirmed { start: 7, system: timeline / 10, timeline: timeline % 10, is_synchronous: true }))
            }
        };
        timelines.into_iter().map(answer).collect()
    }

    /// Each case is a sequence of probe results, each paired with the index of the server that must then be selected.
    #[test]
    fn the_primary_is_the_server_with_the_newest_timeline() {
        let cases: [&[([i64; 2], Option<usize>)]; _] = [
            &[([1, 0], Some(0)), ([-1, 0], None), ([-1, 2], Some(1)), ([1, 2], Some(1))],
            // The former primary comes back while the new one is down.
            &[([1, 0], Some(0)), ([1, 2], Some(1)), ([1, -1], None), ([1, 2], Some(1))],
            // The former primary becomes a standby, and is later promoted again.
            &[([1, 2], Some(1)), ([0, 2], Some(1)), ([0, -1], None), ([3, -1], Some(0)), ([3, 2], Some(0))],
            // Both servers claim to be the primary on the same timeline.
            &[([1, 1], None), ([1, 0], Some(0)), ([1, 1], Some(0)), ([-1, 1], Some(1))],
            &[([-1, -1], None), ([0, 0], None)],
            &[([2, 1], Some(0))],
            // A failover, then a Postgres upgrade, then another failover.
            &[([0, 3], Some(1)), ([-1, -1], None), ([0, 11], Some(1)), ([12, 11], Some(0)), ([-1, 11], None)],
            // A server of the old system comes back, first alongside the new one and then at its address.
            &[([3, 0], Some(0)), ([-1, 11], Some(1)), ([3, 11], Some(1)), ([3, -1], None), ([-1, 3], Some(1))],
            // A higher timeline in a different system does not count as newer.
            &[([1, -1], Some(0)), ([1, 15], Some(0))],
            &[([1, 15], None)],
            &[([1, -1], Some(0)), ([1, 0], Some(0))],
        ];
        for case in cases {
            let (mut cluster, mut in_use) = (Cluster::new(2), None);
            for (step, (timelines, expected)) in case.iter().enumerate() {
                cluster.servers = answers(*timelines);
                in_use = cluster.choose(in_use);
                assert_eq!(in_use, expected.map(|index| Primary { index, start: 7 }), "{case:?}, step {step}");
            }
        }
    }
}
