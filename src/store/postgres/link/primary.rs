//! Selects the primary among several servers from their latest beats. This module does no I/O except logging.

use std::collections::BTreeMap;

use crate::store::interface::{Epoch, StoreError};

/// Where a connection leads. A restarted server counts as a different one, because it may show commits that its standby
/// does not have yet.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Identity {
    /// The start time of a primary, in microseconds since 1970, or -1 for any standby. Copies of a database can share
    /// their system identifier and timeline, but not the microsecond at which they started.
    pub start: Epoch,
    /// A hash of the database's name, and behind a pooler also of its OID. A pooler can map the name in the URL to any
    /// database.
    pub database: i32,
}

impl Identity {
    pub const fn is_standby(self) -> bool {
        self.start.0 < 0
    }
}

/// A server that accepts and confirms commits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ConfirmedServer {
    pub identity: Identity,
    /// The system identifier, which a primary shares with its standbys. Timelines are comparable only between servers
    /// with the same identifier. A copy made by `pg_upgrade`, by logical replication or from a dump gets a new
    /// identifier and restarts at timeline 1.
    pub system: i64,
    /// The timeline ID. It increases whenever a standby is promoted, so a former primary has a lower one than its
    /// successor.
    pub timeline: i64,
    /// Whether the server's commits wait for a standby.
    pub is_synchronous: bool,
}

/// The reason why a server cannot be used.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum UnusableServer {
    #[error("the server is a standby or is read-only")]
    Standby,
    #[error("the server does not confirm commits: is its synchronous standby running?")]
    Unconfirmed,
    #[error("the server did not confirm a commit: {0}")]
    Interrupted(String),
    /// The server has a synchronous standby, and this build cannot capture its warnings.
    #[error("{0}")]
    WarningsDisabled(&'static str),
    #[error("{0}")]
    Failed(StoreError),
}

impl UnusableServer {
    /// Describes the problem, for use in a message that already says that the database is unreachable.
    pub fn reason(&self) -> String {
        match self {
            UnusableServer::Failed(StoreError::Unreachable(why)) => why.clone(),
            other => other.to_string(),
        }
    }

    /// Returns the error for a caller who waited for a commit.
    pub fn to_commit_error(&self) -> StoreError {
        match self {
            UnusableServer::Standby => StoreError::Unusable(format!("{self}, so it cannot confirm commits")),
            UnusableServer::Unconfirmed | UnusableServer::Interrupted(_) => StoreError::OutcomeUnknown,
            UnusableServer::WarningsDisabled(why) => StoreError::Unusable((*why).to_owned()),
            UnusableServer::Failed(error) => error.clone(),
        }
    }
}

/// Identifies the server in use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Primary {
    /// The server's index in the list of URLs.
    pub index: usize,
    pub identity: Identity,
}

/// A server's status from this dealer's point of view.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum ServerStatus {
    /// The server is the primary in use.
    Primary {
        is_synchronous: bool,
    },
    /// The address leads to the primary, which is in use through another address.
    SecondAddress,
    /// The server was the primary before a failover, and still confirms commits.
    FormerPrimary,
    /// The server belongs to a cluster that the database has moved away from.
    OldCluster,
    /// The server claims to be the primary, but so does another one.
    RivalPrimary,
    /// The address leads to a database of the same cluster, but not to the one that another address leads or led to.
    OtherDatabase,
    Unusable(UnusableServer),
}

impl ServerStatus {
    /// Logs this status of the server at an address.
    pub fn log(&self, server: &str) {
        match self {
            ServerStatus::Primary { is_synchronous } => {
                tracing::info!(server, "this database server is the primary");
                if !is_synchronous {
                    tracing::warn!(
                        server,
                        "the primary has no synchronous standby: a failover can lose acknowledged commands"
                    );
                }
            }
            ServerStatus::SecondAddress => tracing::info!(server, "this address also leads to the primary"),
            ServerStatus::FormerPrimary => tracing::error!(
                server,
                "this server is a former primary, and is not used: make it a standby of the new one. If it is a \
                 restored backup that is meant to serve, run `razz-dealer recover --hold` before you restart the \
                 dealers: see docs/operate/restore.md"
            ),
            ServerStatus::OldCluster => tracing::error!(
                server,
                "this server is not used: the database has moved to another cluster, so the data here may be out of \
                 date. Stop this server. To return to it instead, stop the other cluster and restart the dealers"
            ),
            ServerStatus::RivalPrimary => {
                tracing::error!(server, "this server is not used: another server also claims to be the primary");
            }
            ServerStatus::OtherDatabase => tracing::error!(
                server,
                "this address is not used, because it leads to a different database: make all poolers lead to the \
                 same one. If it is a restored backup that is meant to serve, run `razz-dealer recover --hold` before \
                 you restart the dealers: see docs/operate/restore.md"
            ),
            ServerStatus::Unusable(UnusableServer::Standby) => {
                tracing::info!(server, "this database server is a standby, or is read-only");
            }
            ServerStatus::Unusable(why) => tracing::warn!(server, %why, "this database server cannot be used"),
        }
    }
}

/// The dealer's knowledge of all servers.
#[derive(Debug, Default)]
pub(super) struct ClusterState {
    /// The result of the latest beat of each server.
    pub servers: Vec<Option<Result<ConfirmedServer, UnusableServer>>>,
    /// The status that was last logged for each server.
    pub logged: Vec<Option<ServerStatus>>,
    /// For each system identifier, the newest timeline on which any server has confirmed a commit.
    newest_timelines: BTreeMap<i64, i64>,
    /// For each system that this dealer has used, the database that it used there.
    used_systems: BTreeMap<i64, i32>,
    /// The identity of the most recently used server.
    pub last_identity: Option<Identity>,
    /// The index and system identifier of the most recently used server.
    last_used: (usize, i64),
}

impl ClusterState {
    pub fn new(count: usize) -> ClusterState {
        ClusterState { servers: vec![None; count], logged: vec![None; count], ..ClusterState::default() }
    }

    /// Returns the servers that confirmed a commit in their latest beat.
    fn confirmed_servers(&self) -> impl Iterator<Item = (Primary, ConfirmedServer)> {
        self.servers.iter().enumerate().filter_map(|(index, result)| match result {
            Some(Ok(server)) => Some((Primary { index, identity: server.identity }, *server)),
            _ => None,
        })
    }

    /// Selects the server to use. A server on an outdated timeline is never selected, even if no other server responds.
    /// If several servers claim to be the primary, keeps the one in use, or returns `None` if none of them is in use.
    pub fn choose_primary(&mut self, in_use: Option<Primary>) -> Option<Primary> {
        for server in self.servers.iter().flatten().flatten() {
            let newest = self.newest_timelines.entry(server.system).or_default();
            *newest = server.timeline.max(*newest);
        }

        let latest = self.confirmed_servers().filter(|(at, server)| self.outdated_status(at.index, server).is_none());
        let latest: Vec<_> = latest.collect();
        let same_address = latest.iter().find(|(at, _)| Some(*at) == in_use);
        let same_server = latest.iter().find(|(at, _)| in_use.is_some_and(|in_use| in_use.identity == at.identity));
        let only_server =
            latest.first().filter(|(_, first)| latest.iter().all(|(_, other)| other.identity == first.identity));
        let (chosen, server) = *same_address.or(same_server).or(only_server)?;

        self.used_systems.insert(server.system, server.identity.database);
        self.last_identity = Some(server.identity);
        self.last_used = (chosen.index, server.system);
        Some(chosen)
    }

    /// Returns the reason why the server may be missing commits, if there is one. An old cluster is accepted if it is
    /// at the address of the most recently used server, because an operator must then have rolled back an upgrade.
    fn outdated_status(&self, index: usize, server: &ConfirmedServer) -> Option<ServerStatus> {
        if self.newest_timelines.get(&server.system).is_some_and(|newest| server.timeline < *newest) {
            return Some(ServerStatus::FormerPrimary);
        }
        if self.used_systems.get(&server.system).is_some_and(|used| *used != server.identity.database) {
            return Some(ServerStatus::OtherDatabase);
        }
        let is_old_cluster = self.used_systems.contains_key(&server.system)
            && index != self.last_used.0
            && server.system != self.last_used.1;
        is_old_cluster.then_some(ServerStatus::OldCluster)
    }

    /// Returns the status of a server, or `None` if it has not been checked yet.
    pub fn status(&self, index: usize, in_use: Option<Primary>) -> Option<ServerStatus> {
        self.servers[index].as_ref().map(|result| match result {
            Err(reason) => ServerStatus::Unusable(reason.clone()),
            Ok(server) if in_use == Some(Primary { index, identity: server.identity }) => {
                ServerStatus::Primary { is_synchronous: server.is_synchronous }
            }
            Ok(server) if in_use.is_some_and(|in_use| in_use.identity == server.identity) => {
                ServerStatus::SecondAddress
            }
            Ok(server) if self.reaches_second_database(server.identity) => ServerStatus::OtherDatabase,
            Ok(server) => self.outdated_status(index, server).unwrap_or(ServerStatus::RivalPrimary),
        })
    }

    /// Whether any address leads to another database of this server.
    fn reaches_second_database(&self, own: Identity) -> bool {
        self.confirmed_servers().any(|(other, _)| other.identity.start == own.start && other.identity != own)
    }
}

#[cfg(test)]
mod tests {
    use super::{ClusterState, ConfirmedServer, Epoch, Identity, Primary, UnusableServer};

    const STARTS: [i64; 2] = [7, 8];

    const fn identity(start: i64) -> Identity {
        Identity { start: Epoch(start), database: 1 }
    }

    /// Builds the probe results of two servers. -1 means no result, and 0 means a standby. Any other number is a
    /// primary, with its system identifier in the tens digit and its timeline in the units digit.
    fn probe_results(timelines: [i64; 2]) -> Vec<Option<Result<ConfirmedServer, UnusableServer>>> {
        let result = |(timeline, start)| match timeline {
            -1 => None,
            0 => Some(Err(UnusableServer::Standby)),
            timeline => Some(Ok(ConfirmedServer {
                identity: identity(start),
                system: timeline / 10,
                timeline: timeline % 10,
                is_synchronous: true,
            })),
        };
        timelines.into_iter().zip(STARTS).map(result).collect()
    }

    /// Each case is a sequence of probe results, each paired with the index of the server that must then be selected.
    #[test]
    fn server_with_newest_timeline_is_chosen_as_primary() {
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
            // A server of the old cluster comes back, first alongside the new server and then at the new server's
            // address.
            &[([3, 0], Some(0)), ([-1, 11], Some(1)), ([3, 11], Some(1)), ([3, -1], None), ([-1, 3], Some(1))],
            // A higher timeline does not count as newer if the system identifiers differ.
            &[([1, -1], Some(0)), ([1, 15], Some(0))],
            &[([1, 15], None)],
            &[([1, -1], Some(0)), ([1, 0], Some(0))],
        ];

        for case in cases {
            let mut cluster = ClusterState::new(2);
            let mut in_use = None;
            for (step, (timelines, expected)) in case.iter().enumerate() {
                cluster.servers = probe_results(*timelines);
                in_use = cluster.choose_primary(in_use);
                assert_eq!(
                    in_use,
                    expected.map(|index| Primary { index, identity: identity(STARTS[index]) }),
                    "{case:?}, step {step}"
                );
            }
        }
    }

    /// Each step has the start time of the primary at three addresses, or 0 for none, and the address to be selected.
    #[test]
    fn addresses_of_one_server_count_as_one_primary() {
        let steps = [
            ([7, 7, 8], None),
            ([7, 7, 0], Some(0)),
            ([7, 7, 8], Some(0)),
            ([0, 7, 8], Some(1)),
            ([7, 7, 0], Some(1)),
            ([9, 9, 9], Some(0)),
        ];
        let primary =
            |start| ConfirmedServer { identity: identity(start), system: 1, timeline: 1, is_synchronous: true };
        let mut cluster = ClusterState::new(3);
        let mut in_use = None;

        for (starts, expected) in steps {
            cluster.servers = starts.map(|start| (start > 0).then_some(Ok(primary(start)))).to_vec();
            in_use = cluster.choose_primary(in_use);
            assert_eq!(in_use.map(|server| server.index), expected, "{starts:?}");
        }
    }

    /// Each step has the server's start time, its database at two addresses or 0 for none, and the address to be
    /// selected.
    #[test]
    fn second_database_of_a_server_is_never_selected() {
        let steps = [
            (7, [1, 2], None),
            (7, [1, 0], Some(0)),
            (7, [1, 2], Some(0)),
            (7, [0, 2], None),
            (8, [2, 2], None),
            (8, [2, 1], Some(1)),
        ];
        let mut cluster = ClusterState::new(2);
        let mut in_use = None;

        for (start, databases, expected) in steps {
            let primary = |database| ConfirmedServer {
                identity: Identity { start: Epoch(start), database },
                system: 1,
                timeline: 1,
                is_synchronous: true,
            };
            cluster.servers = databases.map(|database| (database > 0).then_some(Ok(primary(database)))).to_vec();
            in_use = cluster.choose_primary(in_use);
            assert_eq!(in_use.map(|server| server.index), expected, "{databases:?}");
        }
    }
}
