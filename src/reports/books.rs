//! Computes where the chips are: the current books, those of a period for the room or a player, and all balances.
//!
//! A balance is the sum of all earlier transfers and settlements. Both sides of each count at the same time, so every
//! row balances, even if a clock was set back. That is why the seat changes of the reports are not used: they have the
//! time of the table's record, which differs from that of the wallet's.

use std::collections::{BTreeMap, VecDeque};
use std::ops::AddAssign;
use std::sync::Arc;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use parking_lot::Mutex;

use super::count::figure_of;
use super::period::local_date;
use super::totals::{Owners, TotalPart};
use super::{Coverage, Period, Snapshot, VERSION};
use crate::engine::{Currencies, Currency, Micros, PlayerId};
use crate::ledger::{PRIZE_POOL, Party, Purpose, Transfer, TransferKind};
use crate::store::reports::{ALL_PLAYERS, Books, Figure};
use crate::store::{Store, StoreError};
use crate::tlog::LogError;
use crate::tlog::feed::{Content, read_leaf_contents};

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
    fn add_gain(&mut self, player: &str, figure: Figure, gain: i128) {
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

// Computes the current books, which compare all deposits and withdrawals with the chips that the room holds.
//
// The payments of a room's whole life are too many to add up for each call, so their sums come from the reports. The
// reports lag behind the wallets, so the payments of the log's later entries are added to them.

/// If the reports lack this many entries, as they do during a rebuild, all payments are added up instead.
const MAX_LATER_LEAVES: u32 = 10_000;

/// Returns the books of each currency that has a wallet, a payment or a table.
///
/// # Errors
/// If the store fails.
pub async fn current_books(store: &dyn Store, currencies: &Currencies) -> Result<BTreeMap<String, Books>, StoreError> {
    match books_from_totals(store, currencies).await? {
        // A difference says that chips are missing. Wrong reports must not cause one, so the payments must confirm it.
        Some(books) if books.values().all(|books| books.difference() == 0) => Ok(books),
        _ => store.parts().reports.books(currencies).await,
    }
}

/// Returns `None` if a payment may be missing from both the totals and the later entries.
async fn books_from_totals(
    store: &dyn Store,
    currencies: &Currencies,
) -> Result<Option<BTreeMap<String, Books>>, StoreError> {
    let counted = store.parts().reports.counted_books(currencies, MAX_LATER_LEAVES).await?;
    if counted.version != VERSION || counted.unreadable > 0 || counted.later_leaves >= MAX_LATER_LEAVES.into() {
        return Ok(None);
    }
    let later = match read_leaf_contents(store, &counted.later_wallet_leaves).await {
        Ok(later) if later.len() == counted.later_wallet_leaves.len() => later,
        Err(LogError::Store(error)) => return Err(error),
        _ => return Ok(None),
    };

    let mut by_currency = counted.books;
    for content in later {
        let Content::Transfer { record, .. } = content else { return Ok(None) };
        let transfer = record.transfer;
        if currencies.single_currency().is_some_and(|wanted| *wanted != transfer.currency) {
            continue;
        }
        let (books, gain) = (by_currency.entry(transfer.currency.to_string()).or_default(), transfer.gain());
        match transfer.kind {
            TransferKind::Deposit => books.deposits += i128::from(gain),
            TransferKind::Withdrawal => books.withdrawals -= i128::from(gain),
            _ => {}
        }
    }
    Ok(Some(by_currency))
}

// Computes every player's chips at one time. It counts the same transfers and hands as the books, so the sums agree.

/// The number of reports that callers can page through at the same time without evicting each other's.
const CACHED_REPORTS: usize = 4;

pub struct BalancesReport {
    pub currency: Currency,
    pub at: Micros,
    pub read_at: ReadTime,
    pub coverage: Coverage,
    /// The chips of each player, keyed by ID.
    pub players: BTreeMap<String, Balances>,
    /// The sums of all players, and the chips in the prize pool.
    pub total: Balances,
}

impl BalancesReport {
    /// Takes a player's gain from a hand or a transfer out of their chips.
    pub(crate) fn remove_gain(&mut self, player: &str, figure: Figure, gain: i128) {
        match self.players.get_mut(player) {
            None if player == PRIZE_POOL => self.total.in_prize_pool -= gain,
            Some(chips) => chips.add_gain(player, figure, -gain),
            None => self.players.entry(player.to_owned()).or_default().add_gain(player, figure, -gain),
        }
    }

    fn is_for(&self, currency: &Currency, at: Micros) -> bool {
        self.currency == *currency && self.at == at
    }
}

impl Snapshot<'_> {
    /// Sums each player's transfers and hands before the time `at`, and finishes the snapshot.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn into_balances(
        mut self,
        currency: &Currency,
        at: Micros,
        read_at: ReadTime,
    ) -> Result<BalancesReport, StoreError> {
        // Each player has their chips, and the number of their transfers.
        let mut found = BTreeMap::<String, (Balances, i64)>::new();
        let mut add = |TotalPart { player, figure, subtotal, .. }: TotalPart<'_>| {
            let (chips, transfers) = found.entry(player.to_owned()).or_default();
            chips.add_gain(player, figure, subtotal.amount);
            *transfers += if figure == Figure::Results { 0 } else { subtotal.entries };
        };
        self.read_total_parts(currency, Owners::Each, &Period::new(Some(at), Some(at)), false, &mut add).await?;

        let mut total = found.get(PRIZE_POOL).map_or_default(|(chips, _)| *chips);
        found.retain(|player, (chips, transfers)| {
            Party::of(player) == Party::Player && (*transfers > 0 || chips.at_seats != 0)
        });
        let players: BTreeMap<_, _> = found.into_iter().map(|(player, (chips, _))| (player, chips)).collect();

        for chips in players.values() {
            total += *chips;
        }
        Ok(BalancesReport { currency: currency.clone(), at, read_at, coverage: self.finish().await?, players, total })
    }
}

/// Keeps the newest reports that have several pages. Without it, each page would read every player's totals again.
#[derive(Default)]
pub(crate) struct BalancesCache(Mutex<VecDeque<Arc<BalancesReport>>>);

impl BalancesCache {
    /// Returns a report that was read at the time `read_since` or later.
    pub fn get(&self, currency: &Currency, at: Micros, read_since: Micros) -> Option<Arc<BalancesReport>> {
        self.0.lock().iter().find(|report| report.is_for(currency, at) && report.read_at.now >= read_since).cloned()
    }

    pub fn insert(&self, report: Arc<BalancesReport>) {
        let mut reports = self.0.lock();
        reports.retain(|older| !older.is_for(&report.currency, report.at));
        reports.push_front(report);
        reports.truncate(CACHED_REPORTS);
    }
}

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
