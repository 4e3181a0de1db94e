//! Decides whether a player had a fair chance to act in time (R40). This protects players from being timed out, or
//! charged time from their time bank, for a delay that the dealer caused.

use crate::record::Micros;

/// How late the dealer may notice a deadline and still time the player out, in microseconds. If the process was paused
/// for longer, an action that arrived in time may still be unread.
pub(crate) const MAX_STALL: i64 = 200_000;

/// The limit that applies instead of `MAX_STALL` once a turn's clock has been restarted. It is higher, so that a slow
/// machine cannot hold up a table forever. A dealer that lags by more than this is considered dead.
pub(crate) const MAX_LAG: i64 = 2_000_000;

/// Whether the player to act had a fair chance to do so.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TurnFairness {
    /// The player had their full time.
    Fair,
    /// The dealer noticed the deadline too late, so it may have been stalled and missed an action.
    Stalled,
    /// The dealer, its database or the platform was unreachable during the turn, or the dealer delayed the player.
    Interrupted,
}

/// The period during which a due timer waited for other tables' timers to fire. The dealer was running and players
/// could act, so this period does not count as a stall.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) struct QueueWait {
    pub(super) from: Micros,
    pub(super) until: Micros,
}

/// The inputs of [`assess_fairness`].
#[derive(Clone, Copy, Debug)]
pub(super) struct FairnessInputs {
    pub turn_began: Micros,
    pub deadline: Micros,
    /// Whether the clock was already restarted in this turn.
    pub was_restarted: bool,
    /// When this dealer or its database was last unreachable.
    pub last_outage: Micros,
    /// The time since which the platform's lease has not lapsed.
    pub unbroken_since: Micros,
    /// The last time that this dealer was too busy to accept this player's action, or was slow to start their turn.
    pub last_delay: Micros,
    pub database_started: Micros,
    pub queued: QueueWait,
    /// The microseconds that reading the table can take because the database is far away. They are not a stall.
    pub network_delay: i64,
    pub now: Micros,
}

pub(super) fn assess_fairness(inputs: &FairnessInputs) -> TurnFairness {
    let FairnessInputs { turn_began, deadline, was_restarted, last_outage, last_delay, database_started, now, .. } =
        *inputs;

    // If the database server's clock was set back, its start time can be in the future. Ignore it in that case.
    let reachable_since = if database_started <= now { last_outage.max(database_started) } else { last_outage };
    if !(reachable_since.max(inputs.unbroken_since)..=now).contains(&turn_began) {
        return TurnFairness::Interrupted;
    }

    // A delay restarts the clock only once per turn, because players can cause delays themselves.
    if !was_restarted && (turn_began..=deadline).contains(&last_delay) {
        return TurnFairness::Interrupted;
    }

    let queued = inputs.queued;
    let allowed = inputs.network_delay + if was_restarted { MAX_LAG } else { MAX_STALL };
    let in_queue = queued.until.0.saturating_sub(queued.from.max(deadline).0).max(0);
    if now.0.saturating_sub(deadline.0) <= allowed.saturating_add(in_queue) {
        TurnFairness::Fair
    } else {
        TurnFairness::Stalled
    }
}

/// Returns the cause that the log gives for a turn that was not fair. `started` is when this dealer started, and
/// `last_jump` is when it last noticed a pause or a change of its clock.
pub(super) fn name_unfairness(inputs: &FairnessInputs, started: Micros, last_jump: Micros) -> &'static str {
    let FairnessInputs { turn_began, now, .. } = *inputs;
    // A pause also makes the database look slow, so the dealer's own causes come first.
    if now < turn_began {
        "SYSTEM_CLOCK_SET_BACK"
    } else if started > turn_began {
        "DEALER_STARTED"
    } else if last_jump > turn_began {
        "DEALER_PAUSED"
    } else if assess_fairness(inputs) == TurnFairness::Stalled {
        "DEALER_LATE"
    } else if (turn_began..=now).contains(&inputs.database_started) {
        "DATABASE_RESTARTED"
    } else if inputs.last_outage > turn_began {
        "DATABASE_UNAVAILABLE"
    } else if inputs.unbroken_since > turn_began {
        "LEASE_LAPSED"
    } else {
        "PLAYER_DELAYED"
    }
}

#[cfg(test)]
mod tests {
    use super::TurnFairness::{Fair, Interrupted, Stalled};
    use super::*;

    fn from_millis(millis: i64) -> Micros {
        Micros(millis * 1000)
    }

    #[test]
    fn r40_overload_restarts_the_clock_at_most_once() {
        // Each case has the time of a refused action, whether the clock was already restarted, and the verdict.
        let cases = [(9_999, false, Fair), (15_000, false, Interrupted), (15_000, true, Fair), (20_001, false, Fair)];

        for (refused, was_restarted, expected) in cases {
            let inputs = FairnessInputs {
                turn_began: from_millis(10_000),
                deadline: from_millis(20_000),
                was_restarted,
                last_outage: from_millis(0),
                unbroken_since: from_millis(0),
                last_delay: from_millis(refused),
                database_started: from_millis(0),
                queued: QueueWait::default(),
                network_delay: 0,
                now: from_millis(20_100),
            };

            assert_eq!(assess_fairness(&inputs), expected, "refused at {refused}");
        }
    }

    #[test]
    fn restart_is_logged_with_its_first_cause() {
        // The turn begins at second 10, and its deadline is second 20.
        #[rustfmt::skip]
        let cases = [
            // now started jump outage database delay
            (9,    0,      9,   9,     0,       0,  "SYSTEM_CLOCK_SET_BACK"),
            (20,   15,     15,  15,    0,       0,  "DEALER_STARTED"),
            (25,   0,      25,  25,    0,       0,  "DEALER_PAUSED"),
            (21,   0,      0,   0,     0,       0,  "DEALER_LATE"),
            (20,   0,      0,   14,    15,      0,  "DATABASE_RESTARTED"),
            (25,   0,      0,   24,    0,       0,  "DATABASE_UNAVAILABLE"),
            (20,   0,      0,   0,     0,       15, "PLAYER_DELAYED"),
        ];

        for (now, started, jump, outage, database, delay, expected) in cases {
            let at = |second: i64| from_millis(second * 1000);
            let inputs = FairnessInputs {
                turn_began: at(10),
                deadline: at(20),
                was_restarted: false,
                last_outage: at(outage),
                unbroken_since: from_millis(0),
                last_delay: at(delay),
                database_started: at(database),
                queued: QueueWait::default(),
                network_delay: 0,
                now: at(now),
            };

            assert_ne!(assess_fairness(&inputs), Fair, "{expected}");
            assert_eq!(name_unfairness(&inputs, at(started), at(jump)), expected);
        }
    }

    /// Times are in milliseconds. Each turn begins at 10,000, and its deadline is 20,000.
    #[test]
    fn r40_turn_is_fair_only_without_outage_or_stall() {
        #[rustfmt::skip]
        let cases = [
            // scenario                            now     restarted outage  database queued
            ("an action within the time",          15_000, false,    0,      0,       (0, 0),           Fair),
            ("the deadline is noticed in time",    20_200, false,    0,      0,       (0, 0),           Fair),
            ("the deadline is noticed too late",   20_201, false,    0,      0,       (0, 0),           Stalled),
            ("a restarted clock allows more lag",  22_000, true,     0,      0,       (0, 0),           Fair),
            ("too much lag after a restart",       22_001, true,     0,      0,       (0, 0),           Stalled),
            ("a moving queue is not a stall",      25_200, false,    0,      0,       (20_000, 25_000), Fair),
            ("a stall after the queue",            25_201, false,    0,      0,       (20_000, 25_000), Stalled),
            ("a stall before the queue",           25_000, false,    0,      0,       (21_000, 25_000), Stalled),
            ("a queue from before the deadline",   20_701, false,    0,      0,       (15_000, 20_500), Stalled),
            ("a queue ending before the deadline", 20_200, false,    0,      0,       (15_000, 16_000), Fair),
            ("an outage before the turn",          20_000, false,    10_000, 0,       (0, 0),           Fair),
            ("an outage during the turn",          20_000, false,    10_001, 0,       (0, 0),           Interrupted),
            ("another outage after a restart",     20_000, true,     10_001, 0,       (0, 0),           Interrupted),
            ("an outage and a stall",              30_000, false,    10_001, 0,       (0, 0),           Interrupted),
            ("the database restarted in the turn", 20_000, false,    0,      10_001,  (0, 0),           Interrupted),
            ("a database start in the future",     20_000, false,    0,      20_001,  (0, 0),           Fair),
            ("the turn begins in the future",      9_999,  false,    0,      0,       (0, 0),           Interrupted),
        ];

        for (what, now, was_restarted, outage, database, (from, until), expected) in cases {
            let inputs = FairnessInputs {
                turn_began: from_millis(10_000),
                deadline: from_millis(20_000),
                was_restarted,
                last_outage: from_millis(outage),
                unbroken_since: from_millis(0),
                last_delay: from_millis(0),
                database_started: from_millis(database),
                queued: QueueWait { from: from_millis(from), until: from_millis(until) },
                network_delay: 0,
                now: from_millis(now),
            };
            assert_eq!(assess_fairness(&inputs), expected, "{what}");
        }
    }
}
