//! What is known about a call in progress: who made it, what it concerns, and where its time went.

use std::net::IpAddr;
use std::time::Duration;

use crate::world::Stopwatch;

/// Details of a call, for its span and its log line. The code that handles the call fills them in.
#[derive(Default, Debug)]
pub struct CallDetails {
    /// The ID of the table.
    pub table: Option<[u8; 16]>,
    /// The hand's number.
    pub hand: Option<u64>,
    /// The name of the player's action.
    pub action: Option<&'static str>,
    /// Why the call failed, as the name of an `ErrorReason`.
    pub reason: Option<&'static str>,
    /// Distinguishes failures that share a reason.
    pub(crate) cause: Option<&'static str>,
    /// The error's message, if it cannot quote the request.
    pub(crate) error: Option<String>,
    /// The first invalid field of the request. In JSON, it can be a name that the caller has made up.
    pub(crate) field: Option<String>,
    /// The name in a token or certificate whose signature is valid.
    pub(crate) caller: Option<String>,
    /// The start of the key ID in a rejected token.
    pub(crate) key_id: Option<String>,
    pub(crate) player: Option<String>,
    pub(crate) hand_id: Option<[u8; 16]>,
    pub(crate) expected_seq: Option<u64>,
    /// The actual `seq`, if the call was rejected for its `expected_seq`.
    pub(crate) seq: Option<u64>,
    /// The table or wallet whose row the call found locked.
    pub(crate) lock: Option<String>,
    /// Whether the call's error is part of normal operation.
    pub(crate) is_routine: bool,
    /// The time for which the call waits by design, which does not make it slow.
    pub(crate) intended_wait: Duration,
    /// The part of the HTTP request that was not accepted, as the caller sent it. A path has no query.
    pub(crate) path: Option<String>,
    pub(crate) content_type: Option<String>,
    pub(crate) origin: Option<String>,
    /// The request ID, if the call is a command.
    pub(crate) request_id: Option<String>,
    pub(super) waits: [WaitTime; 3],
}

impl CallDetails {
    /// Marks the call as a command with this request ID.
    pub fn is_command(&mut self, request_id: &str) {
        self.request_id = Some(request_id.to_owned());
    }

    pub(super) fn time_in(&self, wait: Wait) -> Duration {
        self.waits[wait as usize].total()
    }
}

/// The remote address of a connection, which may be that of a proxy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PeerAddress {
    pub address: IpAddr,
    /// The address under which the peer is counted for limits.
    pub network: IpAddr,
}

/// What a call can wait for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Wait {
    /// Other calls to this dealer, such as those to the same table.
    Queue,
    /// A read from the database.
    Read,
    /// A commit, including one that confirms the call's reads.
    Commit,
}

/// The time during which at least one wait of a kind was in progress.
#[derive(Default, Debug)]
pub(super) struct WaitTime {
    ended: Duration,
    in_progress: u32,
    since: Option<Stopwatch>,
}

impl WaitTime {
    pub fn begin(&mut self) {
        self.in_progress += 1;
        self.since.get_or_insert_with(Stopwatch::start);
    }

    pub fn end(&mut self) {
        self.in_progress -= 1;
        if self.in_progress == 0 {
            self.ended = self.total();
            self.since = None;
        }
    }

    /// Includes the wait in progress, because a caller usually gives up during one.
    fn total(&self) -> Duration {
        self.ended + self.since.map_or(Duration::ZERO, |since| since.elapsed())
    }
}
