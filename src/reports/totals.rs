//! Reads the totals of a period, and those of all earlier time.
//!
//! The earlier totals are counted back: they are the totals of all time, minus everything from the period's start on.
//! So a recent period costs the same in a room of any age. Each amount is stored under its own time, so the result is
//! also right if a clock was set back.

use std::collections::BTreeMap;
use std::ops::Range;

use super::{Period, Snapshot};
use crate::engine::{Currency, Micros, PlayerId};
use crate::ledger::{HOUSE, PRIZE_POOL};
use crate::store::StoreError;
use crate::store::reports::{ALL_PLAYERS, Figure, Span, Subtotal, TotalKey, TotalsQuery};

/// The range that selects the totals of all time.
pub(super) const ALL_TIME: (Span, Range<Micros>) = (Span::AllTime, Micros(0)..Micros(1));

/// Whose totals are read.
#[derive(Clone, Copy)]
pub(super) enum Owners<'a> {
    /// The house, the prize pool, and all players together.
    Room,
    One(&'a PlayerId),
    /// The house, the prize pool, and each player.
    Each,
}

impl Owners<'_> {
    fn names(self) -> Option<Vec<String>> {
        match self {
            Owners::Room => Some(vec![ALL_PLAYERS.to_owned(), HOUSE.to_owned(), PRIZE_POOL.to_owned()]),
            Owners::One(player) => Some(vec![player.to_string()]),
            Owners::Each => None,
        }
    }

    /// Returns the name under which a player's result counts, if it counts at all.
    fn name_for(self, player: &str) -> Option<&str> {
        match self {
            Owners::Room => Some(ALL_PLAYERS),
            Owners::One(wanted) => (wanted.as_str() == player).then_some(player),
            Owners::Each => Some(player),
        }
    }
}

/// A part of the totals of a period, or of the time before it.
pub(super) struct TotalPart<'a> {
    pub player: &'a str,
    /// A time in the period, or `None` for the time before it.
    pub at: Option<Micros>,
    pub figure: Figure,
    pub subtotal: Subtotal,
}

/// Returns the ranges of stored totals that cover a period exactly, except for the hands in its partial quarter-hours.
fn ranges_covering(period: &Period, uses_days: bool) -> [(Span, Range<Micros>); 5] {
    let [first, days_start, days_end, last] = period.rollup_bounds();
    let days = if uses_days { days_start..days_end } else { last..last };
    [
        (Span::Instant, period.0.start..first),
        (Span::QuarterHour, first..days.start),
        (Span::QuarterHour, days.end..last),
        (Span::Day, days),
        (Span::Instant, last..period.0.end),
    ]
}

impl Snapshot<'_> {
    /// Calls `add` with the parts of the totals up to the end of `period`. With `by_quarter_hour`, each part of the
    /// period lies in the quarter-hour of its time. Advances the snapshot to the log entries that the totals cover.
    pub(super) async fn read_total_parts(
        &mut self,
        currency: &Currency,
        owners: Owners<'_>,
        period: &Period,
        by_quarter_hour: bool,
        add: &mut (dyn FnMut(TotalPart<'_>) + Send),
    ) -> Result<(), StoreError> {
        let mut add_since_start = |player: &str, at: Micros, figure: Figure, subtotal: Subtotal| {
            let opposite = Subtotal { amount: -subtotal.amount, entries: -subtotal.entries };
            add(TotalPart { player, at: None, figure, subtotal: opposite });
            if at < period.0.end {
                add(TotalPart { player, at: Some(at), figure, subtotal });
            }
        };

        // The totals of a quarter-hour that a bound divides show only whether its hands need to be read.
        let Range { start, end } = period.0;
        let quarter_of = |bound| Some(Span::QuarterHour.round_down(bound)).filter(|quarter| *quarter < bound);
        let mut divided: Vec<Micros> = [start, end].into_iter().filter_map(quarter_of).collect();
        divided.dedup();

        let mut ranges = vec![ALL_TIME];
        ranges.extend(ranges_covering(period, !by_quarter_hour));
        ranges.extend(ranges_covering(&period.after_end(), true));
        ranges.extend(divided.iter().map(|quarter| (Span::QuarterHour, *quarter..Micros(quarter.0 + 1))));
        ranges.retain(|(_, times)| !times.is_empty());

        let query = TotalsQuery { currency: currency.clone(), players: owners.names(), ranges, by_quarter_hour };
        let totals = self.store.read_totals(&query).await?;
        self.advance_to(totals.size, totals.unreadable);

        let (mut all_time, mut with_hands) = (Vec::new(), BTreeMap::new());
        for (TotalKey { player, span, start, figure, .. }, subtotal) in totals.rows {
            match (span, figure) {
                (_, Figure::SeatChanges) => {}
                (Span::AllTime, _) => all_time.push((player, figure, subtotal)),
                (Span::QuarterHour, Figure::Results) if divided.contains(&start) => {
                    with_hands.insert(start, subtotal.entries);
                }
                (Span::QuarterHour, _) if divided.contains(&start) => {}
                _ => add_since_start(&player, start, figure, subtotal),
            }
        }

        for (quarter, hand_count) in with_hands {
            let mut add_result = |player: &str, at: Micros, gain: i64| {
                add_since_start(player, at, Figure::Results, Subtotal { amount: gain.into(), entries: 1 });
            };
            self.read_results_in_quarter(currency, owners, (quarter, hand_count), start, &mut add_result).await?;
        }

        for (player, figure, subtotal) in all_time {
            add(TotalPart { player: &player, at: None, figure, subtotal });
        }
        Ok(())
    }

    /// Calls `add` with the owner, time and gain of each result of a quarter-hour, from `start` on. `hand_count` is the
    /// number of results that the quarter-hour's total has.
    async fn read_results_in_quarter(
        &self,
        currency: &Currency,
        owners: Owners<'_>,
        (quarter, hand_count): (Micros, i64),
        start: Micros,
        add: &mut (dyn FnMut(&str, Micros, i64) + Send),
    ) -> Result<(), StoreError> {
        let end = Micros(quarter.0 + Span::QuarterHour.length());

        // A large room has far more hands than one player. But a clock that was set back can give a hand a time outside
        // its session, so the sessions are enough only if they have all of the player's hands.
        if let Owners::One(player) = owners {
            let results = self.results_in_sessions(currency, player, &Period(quarter..end)).await?;
            if usize::try_from(hand_count) == Ok(results.len()) {
                for (at, gain) in results.into_iter().filter(|(at, _)| *at >= start) {
                    add(player.as_str(), at, gain);
                }
                return Ok(());
            }
        }

        let mut scan = self.scan_hands(currency, &Period(quarter.max(start)..end));
        while let Some(hands) = scan.next_hands().await? {
            for (row, facts) in &hands {
                for (player, gain, _) in facts.player_results() {
                    if let Some(name) = owners.name_for(player) {
                        add(name, row.stamp.at, gain);
                    }
                }
            }
        }
        Ok(())
    }
}
