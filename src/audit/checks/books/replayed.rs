//! Computes the books of a period from the signed records that an audit replays. Unlike a report, they cannot be
//! changed by an owner who alters the database for a while, and undoes that before the audit.

use parking_lot::Mutex;

use super::BooksEntry;
use crate::engine::Currency;
use crate::record::Micros;
use crate::reports::{BooksRow, PeriodBooks};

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

    pub(super) fn end_and_read_time(&self) -> (Micros, Micros) {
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
