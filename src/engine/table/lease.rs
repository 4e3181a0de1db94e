//! The lease with which a platform shows that it is up, and what waits while it is down (R40).

use super::stops::PlayStatus;
use crate::engine::values::time::Micros;

/// The stored state of the lease. The default is that of a room which has never had one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Lease {
    /// The time of the last renewal, or `None` if there is no lease.
    pub renewed_at: Option<Micros>,
    /// The end of the last lapse, if there has been one.
    pub unbroken_since: Option<Micros>,
}

impl Lease {
    /// How long a renewal lasts, in microseconds.
    pub const TERM: i64 = 3_000_000;

    /// Returns the lapses as stops of play.
    ///
    /// A time far in the future means that the clock was set back. Such a renewal counts as a lapse, and such an end of
    /// a lapse is ignored. Otherwise either would last until the clock has caught up.
    pub fn status_at(self, now: Micros) -> PlayStatus {
        let term_after = |at: Micros| Micros(at.0.saturating_add(Lease::TERM));
        match (self.renewed_at, self.unbroken_since) {
            (Some(at), _) if now > term_after(at) => PlayStatus::Stopped(term_after(at)),
            (Some(at), _) if at > term_after(now) => PlayStatus::Stopped(now),
            (_, Some(since)) if since <= term_after(now) => PlayStatus::Resumed(since),
            _ => PlayStatus::NeverStopped,
        }
    }

    /// Returns the lease after it has been renewed at `now`.
    #[must_use]
    pub fn renewed(self, now: Micros) -> Lease {
        Lease { renewed_at: Some(now), ..self.ended(now) }
    }

    /// Returns what remains after the lease has been ended at `now`. The turns that a lapse has overlapped stay unfair.
    #[must_use]
    pub fn ended(self, now: Micros) -> Lease {
        let unbroken_since = if self.status_at(now).is_stopped() { Some(now) } else { self.unbroken_since };
        Lease { renewed_at: None, unbroken_since }
    }

    /// Returns the time up to which no lapse can begin, given that the lease was in this state at `read_at`. Without a
    /// lease, one could have begun right afterwards.
    pub(crate) fn earliest_lapse(self, read_at: Micros) -> Micros {
        Micros(self.renewed_at.map_or(read_at, |at| at.min(read_at)).0.saturating_add(Lease::TERM))
    }
}

/// The two things that make timers wait at all tables.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Interruptions {
    /// Whether staff have stopped play. Open hands continue.
    pub stop: PlayStatus,
    /// Whether the platform's lease has lapsed. The clocks of open hands wait too.
    pub lapse: PlayStatus,
}

impl Interruptions {
    /// Returns both as one stop, which lasts as long as either does. So no tournament's clock counts a time twice.
    pub fn combined(self) -> PlayStatus {
        use PlayStatus::{NeverStopped, Resumed, Stopped};
        match (self.stop, self.lapse) {
            (Stopped(one), Stopped(other)) => Stopped(one.min(other)),
            (Resumed(one), Resumed(other)) => Resumed(one.max(other)),
            (status @ Stopped(_), _) | (_, status @ Stopped(_)) | (status, NeverStopped) | (NeverStopped, status) => {
                status
            }
        }
    }
}
