//! Which of several servers is the primary. This decides on what is known of them, and asks nobody.

use crate::store::StoreError;

/// A server that accepts and confirms commits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Confirmed {
    /// When it was started, in microseconds since 1970.
    pub start: i64,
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

/// The server in use, since its last start.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Primary {
    /// Its place among the servers.
    pub place: usize,
    pub start: i64,
}

/// What part a server plays.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Part {
    /// It is in use.
    Primary,
    /// It was the primary before another one took over, and still confirms commits.
    Former,
    /// It claims to be the primary, and so does another server.
    Rival,
    Unfit(Unfit),
}

/// What is known of the servers.
#[derive(Debug, Default)]
pub(super) struct Known {
    /// The last answer of each.
    pub servers: Vec<Option<Result<Confirmed, Unfit>>>,
    /// What was last logged of each.
    pub told: Vec<Option<Part>>,
    /// The newest timeline that any server has confirmed a commit on.
    newest: i64,
}

impl Known {
    pub fn of(count: usize) -> Known {
        Known { servers: vec![None; count], told: vec![None; count], newest: 0 }
    }

    /// The servers that accept commits.
    fn confirmed(&self) -> impl Iterator<Item = (Primary, Confirmed)> {
        self.servers.iter().enumerate().filter_map(|(place, answer)| match answer {
            Some(Ok(server)) => Some((Primary { place, start: server.start }, *server)),
            _ => None,
        })
    }

    /// The server to use from now on. A former primary is never used again, even if it is the only one that answers. If
    /// several servers claim to be the primary, the one in use stays, and no other is chosen.
    pub fn choose(&mut self, in_use: Option<Primary>) -> Option<Primary> {
        self.newest = self.confirmed().map(|(_, server)| server.timeline).fold(self.newest, i64::max);
        let latest = self.confirmed().filter(|(_, server)| server.timeline == self.newest);
        match latest.map(|(at, _)| at).collect::<Vec<_>>().as_slice() {
            [one] => Some(*one),
            several => in_use.filter(|server| several.contains(server)),
        }
    }

    /// What part a server plays now. `None` if it has not answered yet.
    pub fn part(&self, place: usize, in_use: Option<Primary>) -> Option<Part> {
        self.servers[place].as_ref().map(|answer| match answer {
            Err(unfit) => Part::Unfit(unfit.clone()),
            Ok(server) if server.timeline < self.newest => Part::Former,
            Ok(server) if in_use == Some(Primary { place, start: server.start }) => Part::Primary,
            Ok(_) => Part::Rival,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Confirmed, Known, Primary, Unfit};

    /// The answers of two servers. A number is the timeline of a primary, 0 is a standby, and -1 is no answer.
    fn answers(timelines: [i64; 2]) -> Vec<Option<Result<Confirmed, Unfit>>> {
        let answer = |timeline| match timeline {
            -1 => None,
            0 => Some(Err(Unfit::Standby)),
            timeline => Some(Ok(Confirmed { start: 7, timeline, is_synchronous: true })),
        };
        timelines.into_iter().map(answer).collect()
    }

    /// What the servers answer one after the other, and which one is used then.
    #[test]
    fn the_primary_is_the_server_with_the_newest_timeline() {
        let cases: [&[([i64; 2], Option<usize>)]; 7] = [
            &[([1, 0], Some(0)), ([-1, 0], None), ([-1, 2], Some(1)), ([1, 2], Some(1))],
            // The former primary is back, and the new one is not there.
            &[([1, 0], Some(0)), ([1, 2], Some(1)), ([1, -1], None), ([1, 2], Some(1))],
            // It has become a standby, and is promoted again.
            &[([1, 2], Some(1)), ([0, 2], Some(1)), ([0, -1], None), ([3, -1], Some(0)), ([3, 2], Some(0))],
            // Nobody knows which is right.
            &[([1, 1], None), ([1, 0], Some(0)), ([1, 1], Some(0)), ([-1, 1], Some(1))],
            &[([-1, -1], None), ([0, 0], None)],
            &[([2, 1], Some(0))],
            &[([1, -1], Some(0)), ([1, 0], Some(0))],
        ];
        for case in cases {
            let (mut known, mut in_use) = (Known::of(2), None);
            for (step, (timelines, expected)) in case.iter().enumerate() {
                known.servers = answers(*timelines);
                in_use = known.choose(in_use);
                assert_eq!(in_use, expected.map(|place| Primary { place, start: 7 }), "{case:?}, step {step}");
            }
        }
    }
}
