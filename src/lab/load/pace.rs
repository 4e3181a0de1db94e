//! Schedules a table's actions when the load test has a target rate.

use std::time::Duration;

use tokio::time::sleep;

use crate::lab::players::Dice;
use crate::world::World;

/// Separates a table's actions by random pauses, like those of real players. With fixed pauses, many tables could act
/// at the same moment.
pub(super) struct Pace {
    dice: Dice,
    clock: World,
    max_pause: u64,
    next: NextAction,
}

/// When the next action is due, in microseconds.
#[derive(Clone, Copy)]
enum NextAction {
    /// The action is due at this time.
    At(i64),
    /// The action is due this long after the table starts or resumes play.
    After(u64),
}

impl Pace {
    /// Creates a schedule whose pauses average `pause`.
    pub fn new(pause: Duration, mut dice: Dice, clock: World) -> Pace {
        let max_pause = u64::try_from(2 * pause.as_micros()).unwrap_or(u64::MAX);
        // Start partway through a pause, so that the action rate is correct from the beginning. The rest of such a
        // pause has the same distribution as the shorter of two random pauses.
        let next = NextAction::After(dice.below(max_pause).min(dice.below(max_pause)));
        Pace { dice, clock, max_pause, next }
    }

    /// Returns the time at which the next action is due. If the countdown was suspended, this resumes it.
    fn due_time(&mut self) -> i64 {
        let due = match self.next {
            NextAction::At(due) => due,
            NextAction::After(rest) => self.clock.now().saturating_add_unsigned(rest),
        };
        self.next = NextAction::At(due);
        due
    }

    /// Suspends the countdown and saves the remaining time. Otherwise all tables would act at once when play resumes.
    pub fn suspend(&mut self) {
        if let NextAction::At(due) = self.next {
            self.next = NextAction::After(u64::try_from(due - self.clock.now()).unwrap_or_default());
        }
    }

    /// Waits until the next action is due or `end` is reached, whichever is first. Returns whether the action is due.
    pub async fn wait_until_due(&mut self, end: i64) -> bool {
        let due = self.due_time();
        let left = u64::try_from(due.min(end) - self.clock.now()).unwrap_or_default();
        sleep(Duration::from_micros(left)).await;
        if due <= end {
            // Start the next pause no earlier than now, so that a table that is behind schedule does not catch up in a
            // burst.
            self.next =
                NextAction::At(due.max(self.clock.now()).saturating_add_unsigned(self.dice.below(self.max_pause)));
        }
        due <= end
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000;

    #[test]
    fn tables_act_at_staggered_times() {
        let start = World::scripted(0, 0, 0);
        let later = World::scripted(3600 * SECOND, 0, 0);
        let new = |table| Pace::new(Duration::from_secs(10), Dice::new(1, table), start.clone());
        let mut tables: Vec<Pace> = (0..10_000).map(new).collect();

        // The tables are spread over the pause at the start, and again when they resume an hour later.
        for clock in [start, later] {
            let mut due = 0;
            for table in &mut tables {
                table.clock = clock.clone();
                due += u32::from(table.due_time() < clock.now() + SECOND);
                table.suspend();
            }

            assert!((900..1100).contains(&due), "{due} of 10,000 tables act in the first tenth of a pause");
        }
    }
}
