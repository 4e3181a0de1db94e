//! Decides whether the figures up to a given time can still change.

use super::Coverage;
use crate::engine::Micros;

/// How long after its end a period is provisional, in microseconds. A commit becomes visible later than its timestamp.
const COMMIT_MARGIN: i64 = 5 * 60 * 1_000_000;

/// How recent a report's data is. Both times must be taken before its snapshot and before its first read.
#[derive(Clone, Copy)]
pub struct ReadTime {
    pub now: Micros,
    /// On a standby, the time of its last replayed commit.
    pub replayed: Option<Micros>,
}

/// Whether a read included every commit up to a given time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Finality {
    Final,
    /// More commits with an earlier time may follow.
    TooRecent,
    /// The primary may have commits with an earlier time that the standby lacks.
    StandbyBehind,
}

impl ReadTime {
    pub fn finality_until(self, end: Micros) -> Finality {
        let final_at = Micros(end.0.saturating_add(COMMIT_MARGIN));
        if self.replayed.is_some_and(|replayed| replayed < final_at) {
            Finality::StandbyBehind
        } else if self.now < final_at {
            Finality::TooRecent
        } else {
            Finality::Final
        }
    }
}

impl Finality {
    pub fn is_provisional(self, coverage: Coverage) -> bool {
        self != Finality::Final || coverage.pending > 0 || coverage.unreadable > 0
    }
}
