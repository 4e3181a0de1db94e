//! Which of several servers is the primary. This decides from their last answers, and does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use crate::store::StoreError;

/// A server that accepts and confirms commits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Confirmed {
    /// When it was started, in microseconds since 1970.
    pub start: i64,
    /// Its system identifier, which its standbys share. `pg_upgrade` and a move by logical replication or a dump give
    /// a new one, and begin at timeline 1 again. So timelines compare only within one system.
    pub system: i64,
    /// This grows whenever a standby is promoted. So a former primary has a lower one than its successor.
    pub timeline: i64,
    /// Whether its commits wait for a standby.
    pub is_synchronous: bool,
}

/// Why a server cannot be used.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(super) enum Unfit {
    #[error("it is a standby, or read-only")]
    Standby,
    #[error("it does not confirm commits: is its synchronous standby running?")]
    Unconfirmed,
    #[error("{0}")]
    Failed(StoreError),
}

impl Unfit {
    /// The text for a message that already says that the database is unreachable.
    pub fn reason(&self) -> String {
        match self {
            Unfit::Failed(StoreError::Unreachable(why)) => why.clone(),
            other => other.to_string(),
        }
    }
}

/// The server in use, since its last start.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Primary {
    /// Its index in the list of URLs.
    pub index: usize,
    pub start: i64,
}

/// What a server is to this dealer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Status {
    /// It is in use.
    Primary,
    /// It was the primary before another one took over, and still confirms commits.
    Former,
    /// It belongs to a system that the database has moved away from.
    Left,
    /// It claims to be the primary, and so does another server.
    Rival,
    Unfit(Unfit),
}

/// What is known of the servers.
#[derive(Debug, Default)]
pub(super) struct Cluster {
    /// The last answer of each.
    pub servers: Vec<Option<Result<Confirmed, Unfit>>>,
    /// The status that was last logged for each.
    pub logged: Vec<Option<Status>>,
    /// For each system, the newest timeline that any server has confirmed a commit on.
    newest: BTreeMap<i64, i64>,
    /// The systems that were ever in use.
    used: BTreeSet<i64>,
    /// The index and the system of the server that was in use last.
    last: (usize, i64),
}

impl Cluster {
    pub fn new(count: usize) -> Cluster {
        Cluster { servers: vec![None; count], logged: vec![None; count], ..Cluster::default() }
    }

    /// The servers that accept commits.
    fn confirmed(&self) -> impl Iterator<Item = (Primary, Confirmed)> {
        self.servers.iter().enumerate().filter_map(|(index, answer)| match answer {
            Some(Ok(server)) => Some((Primary { index, start: server.start }, *server)),
            _ => None,
        })
    }

    /// The server to use from now on. A former primary is never used again, even if it is the only one that answers. If
    /// several servers claim to be the primary, the one in use stays, and no other is chosen.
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

    /// Why a server may lack commits. An earlier system at the address of the latest one is no accident: an operator
    /// has taken an upgrade back.
    fn outdated(&self, index: usize, server: &Confirmed) -> Option<Status> {
        if self.newest.get(&server.system).is_some_and(|newest| server.timeline < *newest) {
            return Some(Status::Former);
        }
        (self.used.contains(&server.system) && index != self.last.0 && server.system != self.last.1)
            .then_some(Status::Left)
    }

    /// The status of a server. `None` if it has not answered yet.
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

    /// The answers of two servers. A number is the timeline of a primary, 0 is a standby, and -1 is no answer. The
    /// tens are its system.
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

    /// What the servers answer one after the other, and which one is used then.
    #[test]
    fn the_primary_is_the_server_with_the_newest_timeline() {
        let cases: [&[([i64; 2], Option<usize>)]; _] = [
            &[([1, 0], Some(0)), ([-1, 0], None), ([-1, 2], Some(1)), ([1, 2], Some(1))],
            // The former primary is back, and the new one is not there.
            &[([1, 0], Some(0)), ([1, 2], Some(1)), ([1, -1], None), ([1, 2], Some(1))],
            // It has become a standby, and is promoted again.
            &[([1, 2], Some(1)), ([0, 2], Some(1)), ([0, -1], None), ([3, -1], Some(0)), ([3, 2], Some(0))],
            // Nobody knows which is right.
            &[([1, 1], None), ([1, 0], Some(0)), ([1, 1], Some(0)), ([-1, 1], Some(1))],
            &[([-1, -1], None), ([0, 0], None)],
            &[([2, 1], Some(0))],
            // An upgrade after a failover, and a failover after it.
            &[([0, 3], Some(1)), ([-1, -1], None), ([0, 11], Some(1)), ([12, 11], Some(0)), ([-1, 11], None)],
            // A server of the old system comes back beside the new one, or in its place.
            &[([3, 0], Some(0)), ([-1, 11], Some(1)), ([3, 11], Some(1)), ([3, -1], None), ([-1, 3], Some(1))],
            // A higher timeline of another system says nothing.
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
