//! The health of a store's link to its database server. The store's heartbeat publishes it, and readiness, streams and
//! the players' clocks all depend on it.

use std::time::Duration;

use async_trait::async_trait;
use parking_lot::Mutex;
use tokio::sync::watch;

use super::confirmations::Confirmations;
use super::error::StoreError;
use crate::world::Stopwatch;

/// How long a successful beat counts as recent, apart from the network's delay. There is a beat every second.
const MAX_BEAT_AGE: Duration = Duration::from_secs(3);

/// A longer round trip is not caused by distance.
const MAX_ROUND_TRIP: Duration = Duration::from_secs(1);

/// The round trips that one read or commit can need on a healthy link, through a pooler or with a new connection.
const ROUND_TRIPS_PER_OPERATION: u32 = 8;

/// The heartbeat of a store that several dealers share.
#[async_trait]
pub trait Heartbeat: Send + Sync {
    /// Returns what the heartbeat has found so far.
    fn link(&self) -> &Link;

    /// Waits for a new beat that commits. It fails or waits while any dealer's actions would.
    async fn wait_for_beat(&self) -> Result<(), StoreError>;
}

/// Why a dealer cannot use its database for play, with the cause.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum LinkFault {
    NotResponding(String),
    RefusesConnections(String),
    RejectsReads(String),
    RejectsWrites(String),
}

impl LinkFault {
    pub fn into_cause(self) -> String {
        let (LinkFault::NotResponding(cause)
        | LinkFault::RefusesConnections(cause)
        | LinkFault::RejectsReads(cause)
        | LinkFault::RejectsWrites(cause)) = self;
        cause
    }
}

/// What a store knows about its link to the database.
#[derive(Default)]
pub struct Link {
    /// The reads that a failover could still undo.
    pub confirmations: Confirmations,
    beats: Mutex<Beats>,
    interruptions: watch::Sender<()>,
}

#[derive(Default)]
struct Beats {
    /// The result of the latest beat, and the time since it ended.
    latest: Option<(Result<(), LinkFault>, Stopwatch)>,
    /// The latest round trips, oldest first.
    round_trips: Vec<Duration>,
    has_seen_writable_server: bool,
}

impl Link {
    pub(crate) fn record_beat(&self, result: Result<(), LinkFault>) {
        self.beats.lock().latest = Some((result, Stopwatch::start()));
    }

    /// Records how long the server in use took to report its status.
    pub fn record_round_trip(&self, took: Duration) {
        let round_trips = &mut self.beats.lock().round_trips;
        round_trips.push(took.min(MAX_ROUND_TRIP));
        if round_trips.len() > 3 {
            round_trips.remove(0);
        }
    }

    pub(crate) fn record_writable_server(&self) {
        self.beats.lock().has_seen_writable_server = true;
    }

    /// Whether this store was meant for play, rather than for reading from a standby or with a read-only login.
    pub(crate) fn has_seen_writable_server(&self) -> bool {
        self.beats.lock().has_seen_writable_server
    }

    /// Returns the shortest of the latest round trips, so that a stall does not count as distance.
    pub(crate) fn round_trip(&self) -> Duration {
        self.beats.lock().round_trips.iter().min().copied().unwrap_or_default()
    }

    /// Returns how much time the distance to a healthy server can add to one read or commit.
    pub(crate) fn network_delay(&self) -> Duration {
        self.round_trip() * ROUND_TRIPS_PER_OPERATION
    }

    /// Succeeds if the latest beat is recent, found a server that accepts writes, and no trial has failed.
    pub(crate) fn health(&self) -> Result<(), LinkFault> {
        let max_age = MAX_BEAT_AGE + self.network_delay();
        match &self.beats.lock().latest {
            Some((result, age)) if result.is_err() || age.elapsed() <= max_age => result.clone(),
            _ => Err(LinkFault::NotResponding(format!("no heartbeat for {} seconds", max_age.as_secs()))),
        }
    }

    /// Signals that the open watch streams may be out of date, because the link is down or leads to another server.
    pub(crate) fn interrupt_streams(&self) {
        self.interruptions.send_replace(());
    }

    pub(crate) fn subscribe_to_interruptions(&self) -> watch::Receiver<()> {
        self.interruptions.subscribe()
    }
}
