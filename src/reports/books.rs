//! Computes the books of a period, for the room or for one player.
//!
//! A balance is the sum of all earlier transfers and settlements. Both sides of each count at the same time, so every
//! row balances, even if a clock was set back. That is why the seat changes of the reports are not used: they have the
//! time of the table's record, which differs from that of the wallet's.

use std::collections::BTreeMap;
use std::ops::AddAssign;

use jiff::civil::Date;
use jiff::tz::TimeZone;

use super::count::figure_of;
use super::period::local_date;
use super::totals::{Owners, TotalPart};
use super::{Finality, Period, ReadTime, Snapshot};
use crate::engine::{Currency, Micros, PlayerId};
use crate::ledger::{Party, Purpose, Transfer};
use crate::store::StoreError;
use crate::store::reports::{ALL_PLAYERS, Figure};

/// The chips in each place, or a change to them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Balances {
    pub in_wallets: i128,
    pub at_seats: i128,
    pub uncollected_rake: i128,
    pub in_house_wallet: i128,
    pub in_prize_pool: i128,
}

impl Balances {
    pub const fn total(&self) -> i128 {
        self.in_wallets + self.at_seats + self.uncollected_rake + self.in_house_wallet + self.in_prize_pool
    }

    /// Moves the chips that `player` has gained from a hand or a transfer.
    pub(super) fn add_gain(&mut self, player: &str, figure: Figure, gain: i128) {
        let wallet = match Party::of(player) {
            Party::Player => &mut self.in_wallets,
            Party::House => &mut self.in_house_wallet,
            Party::Pool => &mut self.in_prize_pool,
        };
        match figure {
            Figure::Results => {
                self.at_seats += gain;
                // What all players lose together is the rake.
                self.uncollected_rake -= if player == ALL_PLAYERS { gain } else { 0 };
            }
            Figure::SeatTransfers => {
                *wallet += gain;
                self.at_seats -= gain;
            }
            Figure::CollectedRake => {
                *wallet += gain;
                self.uncollected_rake -= gain;
            }
            Figure::SeatChanges => {}
            // All other figures are payments.
            _ => *wallet += gain,
        }
    }
}

impl AddAssign for Balances {
    fn add_assign(&mut self, change: Balances) {
        self.in_wallets += change.in_wallets;
        self.at_seats += change.at_seats;
        self.uncollected_rake += change.uncollected_rake;
        self.in_house_wallet += change.in_house_wallet;
        self.in_prize_pool += change.in_prize_pool;
    }
}

/// The sums of a set of transfers and hands.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Movements {
    pub deposits: i128,
    pub withdrawals: i128,
    /// The internal payments, in the order of [`Purpose::ALL`].
    payments: [i128; Purpose::ALL.len()],
    /// The rake of the hands. Only the room's books have it.
    pub rake: i128,
    /// The player's net winnings. Only a statement has them.
    pub result: i128,
    change: Balances,
}

impl Movements {
    /// Returns the sum of the internal payments with this purpose.
    pub const fn payments(&self, purpose: Purpose) -> i128 {
        self.payments[purpose as usize - 1]
    }

    fn add_gain(&mut self, player: &str, figure: Figure, gain: i128) {
        self.change.add_gain(player, figure, gain);
        match figure {
            Figure::Results if player == ALL_PLAYERS => self.rake -= gain,
            Figure::Results => self.result += gain,
            Figure::Deposits => self.deposits += gain,
            Figure::Withdrawals => self.withdrawals -= gain,
            _ => {
                // Each side has changed its own wallet, but the payment counts once: at the side that a statement has.
                let purpose = Purpose::ALL.into_iter().find(|purpose| Figure::of_payments(*purpose) == figure);
                let Some(purpose) = purpose else { return };
                let sum = &mut self.payments[purpose as usize - 1];
                match purpose.parties() {
                    (_, Party::Player) if Party::of(player) == Party::Player => *sum += gain,
                    (from, to) if to != Party::Player && Party::of(player) == from => *sum -= gain,
                    _ => {}
                }
            }
        }
    }
}

/// The books of one day, or of the whole period.
pub struct BooksRow {
    pub day: Option<Date>,
    pub period: Period,
    pub finality: Finality,
    pub opening: Balances,
    pub movements: Movements,
}

impl BooksRow {
    pub fn closing(&self) -> Balances {
        let mut closing = self.opening;
        closing += self.movements.change;
        closing
    }
}

/// The books of a period.
pub struct PeriodBooks {
    period: Period,
    /// The time zone that defines the days, or `None` if only the total is wanted.
    zone: Option<TimeZone>,
    read_at: ReadTime,
    before: Movements,
    during: Movements,
    by_day: BTreeMap<Date, Movements>,
}

impl PeriodBooks {
    /// Creates empty books, for [`Snapshot::fill_in_books`] on a primary.
    pub fn new(period: Period, zone: Option<TimeZone>, read_at: Micros) -> PeriodBooks {
        PeriodBooks::with_read_time(period, zone, ReadTime { now: read_at, replayed: None })
    }

    pub(crate) fn with_read_time(period: Period, zone: Option<TimeZone>, read_at: ReadTime) -> PeriodBooks {
        let empty = Movements::default();
        PeriodBooks { period, zone, read_at, before: empty, during: empty, by_day: BTreeMap::new() }
    }

    fn build_row(&self, day: Option<Date>, period: Period, opening: Balances, movements: &Movements) -> BooksRow {
        let finality = self.read_at.finality_until(period.0.end);
        BooksRow { day, period, finality, opening, movements: *movements }
    }

    pub(crate) fn total(&self) -> BooksRow {
        self.build_row(None, self.period.clone(), self.before.change, &self.during)
    }

    /// Returns a row for each day, or only the total if there is no time zone.
    pub fn rows(&self) -> Vec<BooksRow> {
        let Some(zone) = &self.zone else { return vec![self.total()] };

        let mut by_day = self.by_day.clone();
        for day in self.days_until_today(zone) {
            by_day.entry(day).or_default();
        }

        let mut rows = Vec::new();
        for (day, movements) in by_day {
            let opening = rows.last().map_or(self.before.change, BooksRow::closing);
            rows.push(self.build_row(Some(day), self.period.part_on(day, zone), opening, &movements));
        }
        rows
    }

    /// Returns the days of the period that have begun. A period without a start begins with its first movement.
    fn days_until_today(&self, zone: &TimeZone) -> impl Iterator<Item = Date> {
        let [start, _] = self.period.bounds();
        let first = start.map(|start| local_date(start, zone)).or_else(|| self.by_day.keys().next().copied());
        let last = local_date(self.read_at.now.min(Micros(self.period.0.end.0 - 1)), zone);
        std::iter::successors(first, |day| day.tomorrow().ok()).take_while(move |day| *day <= last)
    }

    /// Returns the end of the period, and the time up to which the read includes the primary's commits.
    pub(crate) fn end_and_read_time(&self) -> (Micros, Micros) {
        let ReadTime { now, replayed } = self.read_at;
        (self.period.0.end, replayed.map_or(now, |replayed| replayed.min(now)))
    }

    /// Adds a single transfer that was stored at the time `at`.
    pub(crate) fn add_transfer(&mut self, at: Micros, transfer: &Transfer) {
        let (player, figure) = (transfer.player.as_str(), figure_of(transfer));
        self.book_at_any_time(at, |movements| movements.add_gain(player, figure, transfer.gain().into()));
    }

    /// Adds a single hand that was settled at the time `at`.
    pub(crate) fn add_settlement(&mut self, at: Micros, rake: i64) {
        self.book_at_any_time(at, |movements| movements.add_gain(ALL_PLAYERS, Figure::Results, -i128::from(rake)));
    }

    fn book_at_any_time(&mut self, at: Micros, add: impl Fn(&mut Movements)) {
        if at < self.period.0.end {
            self.book((at >= self.period.0.start).then_some(at), add);
        }
    }

    /// Calls `add` on each sum that covers the time `at`. `None` stands for any time before the period.
    fn book(&mut self, at: Option<Micros>, add: impl Fn(&mut Movements)) {
        let Some(at) = at else { return add(&mut self.before) };

        add(&mut self.during);
        if let Some(zone) = &self.zone {
            add(self.by_day.entry(local_date(at, zone)).or_default());
        }
    }
}

impl Snapshot<'_> {
    /// Adds the transfers and hands of `player` to the books, or those of the whole room if that is `None`.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn fill_in_books(
        &mut self,
        books: &mut PeriodBooks,
        currency: &Currency,
        player: Option<&PlayerId>,
    ) -> Result<(), StoreError> {
        let owners = player.map_or(Owners::Room, Owners::One);
        // The daily totals cover UTC days, which do not line up with the days of other time zones.
        let (period, by_quarter_hour) = (books.period.clone(), books.zone.is_some());
        let mut add = |TotalPart { player, at, figure, subtotal }: TotalPart<'_>| {
            books.book(at, |movements| movements.add_gain(player, figure, subtotal.amount));
        };
        self.read_total_parts(currency, owners, &period, by_quarter_hour, &mut add).await
    }
}

#[cfg(test)]
mod tests {
    use super::Finality::{Final, StandbyBehind, TooRecent};
    use super::*;
    use crate::reports::period::DAY;

    #[test]
    fn day_is_final_if_the_read_covers_five_minutes_after_its_end() {
        const FIVE_MINUTES: i64 = 300_000_000;
        let two_days = Period::new(Some(Micros(DAY)), Some(Micros(3 * DAY)));
        // Each case has the current time, a standby's last replayed commit, and the state of each day.
        let cases = [
            (2 * DAY + FIVE_MINUTES - 1, None, [TooRecent, TooRecent]),
            (2 * DAY + FIVE_MINUTES, None, [Final, TooRecent]),
            (3 * DAY + FIVE_MINUTES, None, [Final, Final]),
            (9 * DAY, Some(0), [StandbyBehind, StandbyBehind]),
            (9 * DAY, Some(3 * DAY + FIVE_MINUTES - 1), [Final, StandbyBehind]),
            (9 * DAY, Some(3 * DAY + FIVE_MINUTES), [Final, Final]),
        ];

        for (now, replayed, days) in cases {
            let read_at = ReadTime { now: Micros(now), replayed: replayed.map(Micros) };
            let books = PeriodBooks::with_read_time(two_days.clone(), Some(TimeZone::UTC), read_at);

            assert_eq!(books.rows().iter().map(|row| row.finality).collect::<Vec<_>>(), days, "{now}, {replayed:?}");
            assert_eq!(books.total().finality, days[1], "{now}, {replayed:?}");
        }
    }
}
