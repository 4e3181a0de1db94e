//! `reconcile --books`: writes the books of a period from the audit's own replay, in the CSV of `report books`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, bail};
use jiff::tz::TimeZone;

use crate::audit::ReplayedBooks;
use crate::cli::args::currencies::SelectedCurrency;
use crate::cli::args::times::{Period, Time, now_in};
use crate::cli::args::{parse_currency, times};
use crate::cli::output::{advise, warn, warn_if_capped};
use crate::client::RoomCurrencies;
use crate::engine::Currency;
use crate::grpc;
use crate::lists::books::BOOKS;
use crate::lists::{csv_header, csv_row, has_capped_sum};
use crate::os::files::{self, AtomicFile};
use crate::record::Micros;
use crate::reports::{self, Catalogue, Coverage, Finality, PeriodBooks, ReadTime};
use crate::store::{Store, StoreError};
use crate::text::escape_for_terminal;
use crate::world::World;

/// The options that select the books. Except for `--books`, they mean the same as in `report books`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct BooksArgs {
    /// Write the books of a final period to this new file, in the CSV of `report books`. They are computed from the
    /// replayed records, and are written only if the check passes. Needs --day or --until, and a full check.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["connect", "table"])]
    books: Option<PathBuf>,
    /// With --books, the start of the period: 2027-01-31, "2027-01-31 18:00", yesterday, 7d, 12h, or RFC 3339.
    #[arg(long, value_name = "TIME", requires = "books")]
    from: Option<Time>,
    /// With --books, the end of the period, exclusive. A date means the start of that day.
    #[arg(long, value_name = "TIME", requires = "books")]
    until: Option<Time>,
    /// With --books, select one whole day: 2027-01-31 or yesterday.
    #[arg(long, value_name = "DAY", requires = "books", conflicts_with_all = ["from", "until"])]
    day: Option<Time>,
    /// With --books, the time zone for times and dates, such as Europe/Berlin. The default is this machine's.
    #[arg(long, value_name = "ZONE", requires = "books", value_parser = times::parse)]
    time_zone: Option<TimeZone>,
    /// With --books, the currency. If omitted, it is the default one if the room uses that, or else the room's only
    /// cash currency.
    #[arg(long, value_name = "CURRENCY", requires = "books", value_parser = parse_currency)]
    currency: Option<Currency>,
    /// With --books, write a row for each day.
    #[arg(long, value_name = "WHAT", requires = "books")]
    by: Option<Grouping>,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Grouping {
    Day,
}

/// The books that the auditor has asked for.
pub(super) struct BooksFile {
    path: PathBuf,
    /// The file's description in messages.
    name: String,
    period: Period,
    /// The value of `--currency`.
    given: Option<Currency>,
    is_by_day: bool,
}

impl BooksArgs {
    /// Validates the options and the path, so that a mistake does not waste a long check. Returns `None` without
    /// `--books`.
    pub fn resolve(&self, is_incremental: bool) -> anyhow::Result<Option<BooksFile>> {
        let Some(path) = self.books.clone() else { return Ok(None) };
        if is_incremental {
            bail!("--books needs all records, but --state checks only the new ones: add --full");
        }

        let now = now_in(self.time_zone.clone().unwrap_or_else(times::system_zone))?;
        let period = match (self.day, self.until) {
            (Some(day), _) => Period::day_containing(day, &now)?,
            (None, Some(_)) => Period::between(self.from, self.until, &now)?,
            (None, None) => bail!("--books needs a period that has ended: add --day or --until"),
        };

        if path.as_os_str() == "-" {
            bail!("--books needs the name of a file, because the standard output has the findings");
        }
        let name = format!("books file {}", escape_for_terminal(&path.to_string_lossy()));
        AtomicFile::create(&path, files::PRIVATE_MODE)
            .with_context(|| format!("{name} cannot be created (choose a new name in a writable folder)"))?;

        Ok(Some(BooksFile { path, name, period, given: self.currency.clone(), is_by_day: self.by.is_some() }))
    }
}

/// Returns the room's currencies as `ListCurrencies` would, and those of its tournaments.
pub(super) async fn read_currencies(store: &dyn Store) -> Result<(RoomCurrencies, Vec<Currency>), StoreError> {
    let all = Catalogue::default().list_all(store.parts().currencies).await?;
    let (tournaments, cash): (Vec<_>, Vec<_>) = all.into_iter().partition(|found| found.is_tournament);
    let room = RoomCurrencies {
        cash: cash.iter().map(grpc::currency_to_proto).collect(),
        tournament_count: tournaments.len().try_into().unwrap_or(i64::MAX),
    };
    Ok((room, tournaments.into_iter().map(|found| found.currency).collect()))
}

impl BooksFile {
    /// Creates empty books, or fails if the period is not final. Call this before the audit reads anything, because the
    /// audit may not see later commits.
    pub async fn begin(&self, store: &dyn Store) -> anyhow::Result<(ReplayedBooks, SelectedCurrency)> {
        let (room, tournaments) = read_currencies(store).await?;
        let is_tournament = self.given.as_ref().is_some_and(|given| tournaments.contains(given));
        let selected = SelectedCurrency::select(self.given.as_ref(), room, is_tournament)?;

        let own_time = Micros(World::system().now());
        let replayed = store.parts().reports.last_replayed_commit().await?;
        let read_at = ReadTime { now: store.now().map_or(own_time, |now| now.min(own_time)), replayed };

        let [start, end] = [self.period.from, self.period.until].map(|at| at.map(|at| Micros(at.as_microsecond())));
        let zone = self.is_by_day.then(|| self.period.zone.clone());
        let books = PeriodBooks::with_read_time(reports::Period::new(start, end), zone, read_at);

        let remedy = match books.total().finality {
            Finality::Final => {
                return Ok((ReplayedBooks::new(Currency::new(&selected.name).unwrap_or_default(), books), selected));
            }
            Finality::TooRecent => "choose a period that ended at least 5 minutes ago",
            Finality::StandbyBehind => {
                "this standby has not replayed a commit from 5 minutes after that. Wait, or check the primary"
            }
        };
        bail!("the books {} are not final yet: {remedy}", self.period)
    }

    /// Writes the file if the check has passed. Otherwise the replay may have lacked records, or included false ones.
    pub fn finish(&self, books: ReplayedBooks, selected: &SelectedCurrency, has_passed: bool) -> anyhow::Result<()> {
        let BooksFile { path, name, period, .. } = self;
        let currency = &Currency::new(&selected.name).unwrap_or_default();
        if !has_passed {
            warn(&format!("{name} was not written, because the check has not passed"));
            return Ok(());
        }

        let (rows, unreadable) = books.into_rows();
        let coverage = Coverage { entries: 0, pending: 0, unreadable, generation: 0 };
        let mut csv = csv_header(BOOKS);
        for row in rows.iter().map(|row| grpc::books_row(currency, row, coverage)) {
            warn_if_capped(has_capped_sum(BOOKS, &row));
            csv += &csv_row(BOOKS, &row, &period.zone, &BTreeMap::new());
        }

        let file = AtomicFile::with_contents(path, files::PRIVATE_MODE, csv.as_bytes());
        file.and_then(AtomicFile::publish).with_context(|| format!("{name} cannot be written"))?;

        let others = selected.room.describe(|other| other != selected.name);
        let currency = if currency.is_default() { "the default currency" } else { currency.as_str() };
        advise(&format!("{name} has the books {period}, in {currency} only"));
        if rows.iter().all(|row| row.opening.total() == 0 && row.movements.deposits == 0) {
            let others = others.map_or_default(|names| format!(". The room also uses {names}"));
            warn(&format!("{currency} had no chips in the period: check --currency{others}"));
        }
        if unreadable > 0 {
            warn(&format!("warning: the books are provisional. Hands and transfers that are damaged: {unreadable}"));
        }
        Ok(())
    }
}
