//! What a range of log entries adds to the reports.

use std::collections::BTreeMap;

use super::{ALL_PLAYERS, HandRow, OpeningRow, SeatRow, Span, Subtotal, Sum, SumKey, TotalKey};
use crate::engine::{Currency, PlayerId};
use crate::ledger::Party;

/// The rows and sums that a range of consecutive log entries adds to the reports. Each amount is listed only for its
/// shortest span. Many entries share a longer span, so it is cheaper to add those up once for the whole batch.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Batch {
    /// The new hand rows.
    pub hands: Vec<(Currency, HandRow)>,
    /// The new seat rows.
    pub seats: Vec<(Currency, PlayerId, SeatRow)>,
    /// The new deck openings.
    pub openings: Vec<OpeningRow>,
    /// The rake to add to each quarter-hour.
    pub sums: BTreeMap<SumKey, Sum>,
    /// The amounts to add to the totals of single players, of the house and of the prize pool.
    pub totals: BTreeMap<TotalKey, Subtotal>,
    /// The number of entries that could not be read.
    pub unreadable: u64,
}

impl Batch {
    /// Returns what to add to each stored sum of rake.
    pub(crate) fn all_sums(&self) -> BTreeMap<SumKey, Sum> {
        let mut all = self.sums.clone();
        for (key, sum) in &self.sums {
            let day = SumKey { is_day: true, start: Span::Day.round_down(key.start), ..key.clone() };
            *all.entry(day).or_default() += *sum;
        }
        all
    }

    /// Returns what to add to each stored total.
    pub(crate) fn all_totals(&self) -> BTreeMap<TotalKey, Subtotal> {
        // `None` stands for all players. Comparing empty strings is many times slower on processors with AVX-512.
        let mut all = BTreeMap::<_, Subtotal>::new();
        for (TotalKey { currency, player, span: shortest, start, figure }, subtotal) in &self.totals {
            for name in [Some(player.as_str())].into_iter().chain((Party::of(player) == Party::Player).then_some(None))
            {
                for span in Span::ALL.into_iter().filter(|span| span >= shortest) {
                    *all.entry((currency, name, span, span.round_down(*start), *figure)).or_default() += *subtotal;
                }
            }
        }

        let with_key = all.into_iter().map(|((currency, name, span, start, figure), subtotal)| {
            let player = name.unwrap_or(ALL_PLAYERS).to_owned();
            (TotalKey { currency: currency.clone(), player, span, start, figure }, subtotal)
        });
        with_key.collect()
    }
}
