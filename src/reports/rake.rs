//! Computes the rake of a period. Whole days and quarter-hours come from stored sums, and the rest comes from
//! individual hands.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use jiff::tz::TimeZone;

use super::facts::Facts;
use super::period::local_date;
use super::snapshot::{HANDS_PER_READ, decode_facts};
use super::{Period, Snapshot, count};
use crate::engine::Currency;
use crate::store::StoreError;
use crate::store::reports::{HandRow, Scope, Span, Sum, Sums};

/// How the rows of a rake report are grouped.
#[derive(Clone, Debug)]
pub enum Grouping {
    /// No rows, only the total.
    Total,
    /// One row per day in this time zone.
    Day(TimeZone),
    /// One row per table.
    Table,
    /// One row per player.
    Player,
}

/// A row of a rake report.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RakeRow {
    /// The date, table ID or player ID, depending on the grouping.
    pub name: String,
    /// The row's rake and hand count in the period.
    pub sum: Sum,
    /// The rake that the table currently holds.
    pub uncollected: i64,
}

/// The rake of a period.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RakeReport {
    /// The rows, in date order if grouped by day, and otherwise by descending rake.
    pub rows: Vec<RakeRow>,
    /// The total of all hands in the period.
    pub total: Sum,
    /// The rake that all tables currently hold.
    pub uncollected: i128,
}

impl Snapshot<'_> {
    /// Returns the rake of a period, grouped as `by` specifies.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn rake(&self, currency: &Currency, period: &Period, by: &Grouping) -> Result<RakeReport, StoreError> {
        let sums = self.read_rake_sums(currency, period, by).await?;
        let held = self.store.uncollected_rake(currency).await?;
        Ok(build_rake_report(sums, by, &held.iter().map(|(table, rake)| (table.to_string(), *rake)).collect()))
    }

    async fn read_rake_sums(&self, currency: &Currency, period: &Period, by: &Grouping) -> Result<Sums, StoreError> {
        // `start..end` covers the whole quarter-hours in the period, and `days_start..days_end` its whole days.
        let [start, days_start, days_end, end] = period.rollup_bounds();
        let with_daily_sums = [start, days_start, days_end, end];
        let without_daily_sums = [start, end, end, end];
        let (scope, bounds) = match by {
            // The daily sums cover UTC days, which do not line up with the days of other time zones.
            Grouping::Day(_) => (Scope::Room, without_daily_sums),
            Grouping::Total => (Scope::Room, with_daily_sums),
            Grouping::Table => (Scope::Table, with_daily_sums),
            Grouping::Player => (Scope::Player, with_daily_sums),
        };
        let mut sums = self.store.read_period_sums(currency, scope, bounds).await?;

        // The stored sums may include hands that are newer than this snapshot, so subtract those hands.
        for first in (self.coverage.entries..sums.size).step_by(HANDS_PER_READ as usize) {
            let indexes = first..sums.size.min(first + u64::from(HANDS_PER_READ));
            let newer_hands = self.store.hands_by_index(currency, indexes).await?;
            for row in newer_hands.iter().filter(|row| (start..end).contains(&row.stamp.at)) {
                add_hand_to_sums(&mut sums, scope, row, &decode_facts(row)?, -1);
            }
        }

        // No stored sum covers just a part of a quarter-hour, so add those hands one by one.
        for edge in period.partial_quarter_hours() {
            let mut scan = self.scan_hands(currency, &edge);
            while let Some(hands) = scan.next_hands().await? {
                for (row, facts) in &hands {
                    add_hand_to_sums(&mut sums, scope, row, facts, 1);
                }
            }
        }

        Ok(sums)
    }
}

/// Adds a hand to `sums` if `times` is 1, or subtracts it if `times` is -1.
fn add_hand_to_sums(sums: &mut Sums, wanted: Scope, row: &HandRow, facts: &Facts, times: i64) {
    for (scope, name, sum) in count::rake_sums_for_hand(row.stamp.table, facts) {
        let sum = Sum { rake: sum.rake * i128::from(times), hands: times };
        if scope == Scope::Room {
            *sums.by_time.entry(Span::QuarterHour.round_down(row.stamp.at)).or_default() += sum;
        } else if scope == wanted {
            *sums.by_name.entry(name).or_default() += sum;
        }
    }
}

fn build_rake_report(sums: Sums, by: &Grouping, held: &BTreeMap<String, i64>) -> RakeReport {
    let mut groups = sums.by_name;
    let mut total = Sum::default();
    for (start, sum) in sums.by_time {
        total += sum;
        if let Grouping::Day(zone) = by {
            *groups.entry(local_date(start, zone).to_string()).or_default() += sum;
        }
    }
    groups.retain(|_, sum| sum.hands > 0);

    let shown = if matches!(by, Grouping::Table) { held } else { &BTreeMap::new() };
    for table in shown.keys() {
        groups.entry(table.clone()).or_default();
    }

    let row = |(name, sum)| RakeRow { uncollected: shown.get(&name).copied().unwrap_or(0), name, sum };
    let mut rows: Vec<RakeRow> = groups.into_iter().map(row).collect();
    if !matches!(by, Grouping::Day(_)) {
        rows.sort_by_key(|row| Reverse(row.sum));
    }
    RakeReport { rows, total, uncollected: held.values().map(|rake| i128::from(*rake)).sum() }
}
