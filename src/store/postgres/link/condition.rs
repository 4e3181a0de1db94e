//! Tracks whether real statements work at one address. This module does no I/O.
//!
//! A failed statement only raises a suspicion, because its caller or a lock may be the cause. A *trial* then runs
//! statements of the dealer's own, and only those decide. So no caller can make a dealer unready, and a repaired dealer
//! becomes ready without any call.

use crate::store::interface::LinkFault;

/// What a trial must show to work. Each variant includes the ones before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Need {
    Reads,
    Writes,
    /// A new connection, because a writer has none and cannot share one.
    Login,
}

/// What does not work. A trial that gets past one variant has also ruled out the ones before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Fault {
    NoConnection,
    FailedRead,
    ReadOnly,
    FailedWrite,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Observation {
    /// A real statement or a writer's login has failed.
    Failed(Need),
    /// A new connection was opened.
    Connected,
    /// A trial or a beat has found a fault, with its cause.
    Found(Fault, String),
    /// A trial has shown that this much works. A write that a lock blocks shows only `Reads`.
    Passed(Need),
}

#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(super) enum Condition {
    #[default]
    Working,
    /// A trial is due. The dealer stays ready.
    Suspect(Need),
    /// A trial is due, and the dealer is not ready until one passes. `latest` is what the last one found.
    Failing { need: Need, fault: Fault, latest: LinkFault },
}

impl Condition {
    pub fn after(self, observation: Observation) -> Condition {
        let Some(need) = self.need() else {
            return match observation {
                Observation::Failed(need) => Condition::Suspect(need),
                Observation::Found(fault, cause) => {
                    Condition::Failing { need: fault.need(), fault, latest: fault.with_cause(cause) }
                }
                Observation::Connected | Observation::Passed(_) => Condition::Working,
            };
        };

        match observation {
            Observation::Failed(other) => self.with_need(need.max(other)),
            Observation::Connected => self.with_need(need.min(Need::Writes)),
            Observation::Found(found, cause) => {
                // Keep a later fault, because this trial stopped before it could rule that out.
                let fault = self.fault().map_or(found, |known| known.max(found));
                Condition::Failing { need: need.max(found.need()), fault, latest: found.with_cause(cause) }
            }
            Observation::Passed(shown) if shown >= need => Condition::Working,
            Observation::Passed(Need::Reads) if self.fault() == Some(Fault::FailedWrite) => self,
            Observation::Passed(_) => Condition::Suspect(need),
        }
    }

    fn with_need(self, need: Need) -> Condition {
        match self {
            Condition::Working | Condition::Suspect(_) => Condition::Suspect(need),
            Condition::Failing { fault, latest, .. } => Condition::Failing { need, fault, latest },
        }
    }

    /// Returns what the next trial must show, or `None` if no trial is due.
    pub const fn need(&self) -> Option<Need> {
        match self {
            Condition::Working => None,
            Condition::Suspect(need) | Condition::Failing { need, .. } => Some(*need),
        }
    }

    pub const fn fault(&self) -> Option<Fault> {
        if let Condition::Failing { fault, .. } = self { Some(*fault) } else { None }
    }

    pub fn health(&self) -> Result<(), LinkFault> {
        if let Condition::Failing { latest, .. } = self { Err(latest.clone()) } else { Ok(()) }
    }
}

impl Fault {
    const fn with_cause(self, cause: String) -> LinkFault {
        match self {
            Fault::NoConnection => LinkFault::RefusesConnections(cause),
            Fault::FailedRead => LinkFault::RejectsReads(cause),
            Fault::ReadOnly | Fault::FailedWrite => LinkFault::RejectsWrites(cause),
        }
    }

    const fn need(self) -> Need {
        match self {
            Fault::NoConnection | Fault::FailedRead => Need::Reads,
            Fault::ReadOnly | Fault::FailedWrite => Need::Writes,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Observation::{Connected, Failed, Found, Passed};
    use super::*;

    const MAX_LENGTH: usize = 5;

    /// Calls `check` with every sequence of up to `MAX_LENGTH` observations, and the condition that it leads to.
    fn for_all_sequences(check: impl Fn(&[Observation], &Condition)) {
        let needs = [Need::Reads, Need::Writes, Need::Login];
        let faults = [Fault::NoConnection, Fault::FailedRead, Fault::ReadOnly, Fault::FailedWrite];
        let mut observations = vec![Connected, Passed(Need::Reads), Passed(Need::Writes)];
        observations.extend(needs.map(Failed));
        observations.extend(faults.map(|fault| Found(fault, String::new())));

        let mut pending = vec![(Vec::new(), Condition::Working)];
        while let Some((sequence, condition)) = pending.pop() {
            check(&sequence, &condition);
            for next in observations.iter().filter(|_| sequence.len() < MAX_LENGTH) {
                let longer = [&sequence[..], std::slice::from_ref(next)].concat();
                pending.push((longer, condition.clone().after(next.clone())));
            }
        }
    }

    /// Whether an observation that satisfies `is_open` has no later one that satisfies `closes`.
    fn is_pending(
        sequence: &[Observation],
        is_open: impl Fn(&Observation) -> bool,
        closes: impl Fn(&Observation) -> bool,
    ) -> bool {
        sequence.iter().rev().take_while(|observation| !closes(observation)).any(is_open)
    }

    #[test]
    fn dealer_is_unready_exactly_while_a_found_fault_is_not_ruled_out() {
        for_all_sequences(|sequence, condition| {
            let has_fault = is_pending(sequence, |it| matches!(it, Found(..)), |it| matches!(it, Passed(_)));
            let has_failed_write =
                is_pending(sequence, |it| matches!(it, Found(Fault::FailedWrite, _)), |it| *it == Passed(Need::Writes));

            assert_eq!(condition.health().is_err(), has_fault || has_failed_write, "{sequence:?}");
        });
    }

    #[test]
    fn no_failure_is_forgotten_before_a_trial_covers_it() {
        for_all_sequences(|sequence, condition| {
            let is_about_writes = |it: &Observation| {
                matches!(it, Failed(Need::Writes | Need::Login) | Found(Fault::ReadOnly | Fault::FailedWrite, _))
            };
            let pending = [
                is_pending(sequence, |it| matches!(it, Failed(_) | Found(..)), |it| matches!(it, Passed(_))),
                is_pending(sequence, is_about_writes, |it| *it == Passed(Need::Writes)),
                is_pending(sequence, |it| *it == Failed(Need::Login), |it| *it == Connected),
            ];

            for (is_pending, need) in pending.into_iter().zip([Need::Reads, Need::Writes, Need::Login]) {
                assert!(!is_pending || condition.need() >= Some(need), "{sequence:?}: {condition:?}");
            }
        });
    }

    #[test]
    fn one_complete_trial_makes_any_condition_like_a_new_one() {
        for_all_sequences(|sequence, condition| {
            let repaired = condition.clone().after(Connected).after(Passed(Need::Writes));

            assert_eq!(repaired, Condition::default(), "{sequence:?}");
        });
    }

    /// An audit's login may be allowed to write, but must not.
    #[test]
    fn failed_reads_never_lead_to_a_trial_write() {
        for_all_sequences(|sequence, condition| {
            let has_only_read = !sequence.iter().any(|it| {
                matches!(it, Failed(Need::Writes | Need::Login) | Found(Fault::ReadOnly | Fault::FailedWrite, _))
            });

            assert!(!has_only_read || condition.need() <= Some(Need::Reads), "{sequence:?}");
        });
    }
}
