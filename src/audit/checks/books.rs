//! Protects the books of past periods, and computes them from the replay.

use parking_lot::Mutex;

use crate::audit::checks::log::leaves::LeafPosition;
use crate::audit::context::{Findings, Inputs, in_currency};
use crate::audit::data::{Addition, Additions, ClosedBooks, Finding, FindingLocation};
use crate::engine::{Currency, Hand, Outcome};
use crate::history::rfc3339;
use crate::ledger::Transfer;
use crate::record::Micros;
use crate::replay::PlayedHand;
use crate::reports::{BooksRow, PeriodBooks};
use crate::world::World;

/// A transfer or a settlement, with the time at which it counts in the books.
#[derive(Clone, Copy)]
pub struct BooksEntry<'a> {
    pub at: Micros,
    pub currency: &'a Currency,
    pub kind: EntryKind<'a>,
}

#[derive(Clone, Copy)]
pub enum EntryKind<'a> {
    Transfer(&'a Transfer),
    Settlement { hand: &'a Hand, rake: i64 },
}

impl<'a> BooksEntry<'a> {
    pub const fn from_transfer(transfer: &'a Transfer, stored_at: Micros) -> BooksEntry<'a> {
        BooksEntry { at: stored_at, currency: &transfer.currency, kind: EntryKind::Transfer(transfer) }
    }

    /// Returns `None` if the hand is open or voided.
    pub fn from_hand(PlayedHand { hand, log, .. }: &'a PlayedHand) -> Option<BooksEntry<'a>> {
        if hand.outcome() != Some(&Outcome::Settled) {
            return None;
        }
        let rake = hand.rake_parts().iter().map(|(_, part)| part.units()).sum();
        Some(BooksEntry { at: log.at, currency: &hand.opening().currency, kind: EntryKind::Settlement { hand, rake } })
    }

    /// Adds the entry to the books of its currency.
    pub fn add_to(self, books: &mut PeriodBooks) {
        match self.kind {
            EntryKind::Transfer(transfer) => books.add_transfer(self.at, transfer),
            EntryKind::Settlement { rake, .. } => books.add_settlement(self.at, rake),
        }
    }
}

// Finds new transfers and settlements that count in a time that an earlier audit has closed.
//
// A step of the clock is no excuse here. The database's owner can forge both times of a record, and an honest room
// must also submit those books again.

/// How long a stall or a step of the clock may be without causing a finding, in microseconds.
const MARGIN: i64 = 3_600_000_000;
const DAY: i64 = 24 * MARGIN;

/// What the replays have seen of the entries' times.
#[derive(Default)]
pub struct ClosedBooksCheck {
    newest_logged: Option<Micros>,
    oldest_unlogged: Option<Micros>,
    logged_additions: Additions,
    /// The additions that the next audit will see as new again, unless a failover loses them.
    unlogged_additions: Additions,
}

impl ClosedBooksCheck {
    pub fn merge(&mut self, other: &ClosedBooksCheck) {
        self.newest_logged = self.newest_logged.max(other.newest_logged);
        self.oldest_unlogged = self.oldest_unlogged.into_iter().chain(other.oldest_unlogged).min();
        self.logged_additions.merge(&other.logged_additions);
        self.unlogged_additions.merge(&other.unlogged_additions);
    }

    pub fn note_entry(
        &mut self,
        inputs: &Inputs<'_>,
        at: &FindingLocation,
        entry: BooksEntry<'_>,
        position: LeafPosition,
    ) {
        let Some(earlier) = inputs.earlier else { return };
        let index = match position {
            LeafPosition::Logged(index) => index,
            LeafPosition::Queued => u64::MAX,
            LeafPosition::Unknown => return,
        };

        let additions = if index < inputs.first_leaf_of_next_audit() {
            self.newest_logged = self.newest_logged.max(Some(entry.at));
            &mut self.logged_additions
        } else {
            self.oldest_unlogged = self.oldest_unlogged.into_iter().chain([entry.at]).min();
            &mut self.unlogged_additions
        };

        let is_new = index >= earlier.log.size();
        if is_new && earlier.closed_books.until.is_some_and(|until| entry.at.0 < until) {
            let located = Addition { example: at.to_string(), ..Addition::default() };
            let addition = match entry.kind {
                EntryKind::Transfer(transfer) => {
                    let gain = transfer.gain();
                    Addition { transfers: 1, into_wallets: gain.max(0), out_of_wallets: -gain.min(0), ..located }
                }
                EntryKind::Settlement { rake, .. } => Addition { hands: 1, rake, ..located },
            };
            additions.add(entry.currency.as_str(), entry.at.0.div_euclid(DAY), &addition);
        }
    }

    /// Reports each day and currency whose closed books have changed. Returns what the next audit needs.
    pub fn close_books(
        self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        replayed: Option<&ReplayedBooks>,
    ) -> ClosedBooks {
        let mut books = inputs.earlier.map_or_default(|earlier| earlier.closed_books.clone());
        books.additions.merge(&self.logged_additions);

        let mut additions = self.unlogged_additions;
        additions.merge(&books.additions);
        for (currency, day, addition) in additions.days() {
            let what = describe_addition(currency, day, addition);
            findings.add(Finding::Record { at: FindingLocation::default(), what });
        }

        // The present time would close too much on a copy, which lacks the latest records. So an idle room's time is
        // closed only by an auditor who asks for its books, and thereby says that the database has all of that period.
        let requested = replayed.map(ReplayedBooks::end_and_read_time);
        let newest = self.newest_logged.max(requested.map(|(end, read_at)| Micros(end.0 + MARGIN).min(read_at)));

        // The auditor's own clock keeps one record from the future from closing the time before it.
        let limits = [Some(Micros(World::system().now())), self.oldest_unlogged].into_iter().flatten();
        let complete_until = newest.map(|newest| limits.fold(newest, Micros::min));
        books.until = books.until.max(complete_until.map(|until| until.0.saturating_sub(MARGIN)));
        books
    }
}

fn describe_addition(currency: &str, day: i64, addition: &Addition) -> String {
    let &Addition { ref example, transfers, into_wallets, out_of_wallets, hands, rake } = addition;
    let midnight = rfc3339(Micros(day.saturating_mul(DAY)));
    let date = midnight.split('T').next().unwrap_or_default();
    let currency = in_currency(currency);
    let plural = |count: u64| if count == 1 { "" } else { "s" };

    let chips = format!("{into_wallets} chips into wallets, {out_of_wallets} out of wallets");
    let added = [
        (transfers > 0).then(|| format!("{transfers} transfer{} ({chips})", plural(transfers))),
        (hands > 0).then(|| format!("{hands} hand{} with {rake} chips of rake", plural(hands))),
    ];
    format!(
        "the final books changed for {date} (UTC){currency}: after a check had closed that time, they gained {}. \
         Start with {example}. A stall or a step of the clock of over an hour can cause this. The house must submit \
         those books again",
        added.into_iter().flatten().collect::<Vec<_>>().join(" and ")
    )
}

// Computes the books of a period from the signed records that an audit replays. Unlike a report, they cannot be
// changed by an owner who alters the database for a while, and undoes that before the audit.

/// The books to which the replays of all tables and wallets add.
pub struct ReplayedBooks {
    currency: Currency,
    sums: Mutex<Sums>,
}

struct Sums {
    books: PeriodBooks,
    /// The number of hands and transfers that could not be replayed, in any currency and at any time.
    unreadable: u64,
}

impl ReplayedBooks {
    pub(crate) fn new(currency: Currency, books: PeriodBooks) -> ReplayedBooks {
        ReplayedBooks { currency, sums: Mutex::new(Sums { books, unreadable: 0 }) }
    }

    fn end_and_read_time(&self) -> (Micros, Micros) {
        self.sums.lock().books.end_and_read_time()
    }

    pub(in crate::audit) fn add_entry(&self, entry: BooksEntry<'_>) {
        if *entry.currency == self.currency {
            entry.add_to(&mut self.sums.lock().books);
        }
    }

    pub(in crate::audit) fn add_unreadable_entry(&self) {
        self.sums.lock().unreadable += 1;
    }

    /// Returns the rows of the books, and the number of entries that they may lack.
    pub(crate) fn into_rows(self) -> (Vec<BooksRow>, u64) {
        let Sums { books, unreadable } = self.sums.into_inner();
        (books.rows(), unreadable)
    }
}
