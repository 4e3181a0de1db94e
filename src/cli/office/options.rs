//! Options shared by the back-office commands. They have the same names as the options of `export`.

use jiff::tz::TimeZone;

use crate::cli::args::times::{Period, Time, now_in};
use crate::cli::args::{parse_currency, zone};
use crate::cli::output::advise;
use crate::engine::Currency;

#[derive(Clone, Debug, clap::Args)]
pub(super) struct PeriodArgs {
    /// The start of the period: 2027-01-31, "2027-01-31 18:00", today, yesterday, 7d, 12h, or RFC 3339.
    #[arg(long, value_name = "TIME")]
    from: Option<Time>,
    /// The end of the period, exclusive. A date means the start of that day, so the day itself is excluded.
    #[arg(long, value_name = "TIME")]
    until: Option<Time>,
    /// Select one whole day: 2027-01-31, today or yesterday. Any other time, such as 7d, selects the day it falls on.
    #[arg(long, value_name = "DAY", conflicts_with_all = ["from", "until"])]
    day: Option<Time>,
    #[command(flatten)]
    zone: ZoneArgs,
}

impl PeriodArgs {
    /// Whether an option limits the period.
    pub const fn is_limited(&self) -> bool {
        self.from.is_some() || self.until.is_some() || self.day.is_some()
    }

    /// Resolves the options to a period, relative to the current time.
    pub fn resolve(&self, format: Format) -> anyhow::Result<Period> {
        let now = now_in(self.zone.resolve(format))?;
        match self.day {
            Some(day) => Period::day_containing(day, &now),
            None => Period::between(self.from, self.until, &now),
        }
    }
}

#[derive(Clone, Debug, clap::Args)]
pub(super) struct ZoneArgs {
    /// The time zone for all times and dates, such as Europe/Berlin. The default is this machine's time zone.
    #[arg(long, value_name = "ZONE", value_parser = zone::parse)]
    time_zone: Option<TimeZone>,
}

impl ZoneArgs {
    pub fn resolve(&self, format: Format) -> TimeZone {
        let time_zone = self.time_zone.clone().unwrap_or_else(zone::system_zone);
        // Unlike text and JSON, CSV output does not state its time zone, so tell a user at a terminal.
        if format == Format::Csv && self.time_zone.is_none() {
            advise(&format!("times and days are in {}", zone::name(&time_zone)));
        }
        time_zone
    }
}

#[derive(Clone, Debug, clap::Args)]
pub(super) struct CurrencyArgs {
    /// The currency to show. If omitted, the default currency is used.
    #[arg(long, value_name = "CURRENCY", value_parser = parse_currency)]
    currency: Option<Currency>,
}

impl CurrencyArgs {
    /// Returns the currency's name, which is empty for the default currency.
    pub fn name(&self) -> &str {
        self.currency.as_ref().map_or("", Currency::as_str)
    }

    /// Whether the user chose a currency, which may be the default one.
    pub const fn is_given(&self) -> bool {
        self.currency.is_some()
    }
}

/// The currency options of a list.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct ListCurrencyArgs {
    /// List only this currency. `--currency=` selects the default one. Without this option, text output and the list of
    /// one player or caller cover all currencies, and other CSV and JSON output covers the default one.
    #[arg(long, value_name = "CURRENCY", value_parser = parse_currency)]
    currency: Option<Currency>,
    /// Include all currencies.
    #[arg(long, conflicts_with = "currency")]
    all_currencies: bool,
}

impl ListCurrencyArgs {
    /// Returns the name of the currency to list, or `None` for all currencies. Scripts pay from the CSV and JSON of a
    /// whole room, so those must not mix currencies unless the user asks.
    pub fn select(&self, format: Format, is_about_one_person: bool) -> Option<&str> {
        let covers_all = self.all_currencies || is_about_one_person || format == Format::Text;
        self.currency.as_ref().map(Currency::as_str).or((!covers_all).then_some(""))
    }

    /// Whether the user chose a currency, which may be the default one.
    pub const fn is_given(&self) -> bool {
        self.currency.is_some()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Format {
    Text,
    Csv,
    Json,
}

#[derive(Clone, Debug, clap::Args)]
pub(super) struct FormatArgs {
    /// Print CSV, for use in a spreadsheet.
    #[arg(long)]
    csv: bool,
    /// Print a JSON object, for use by a program.
    #[arg(long, conflicts_with = "csv")]
    json: bool,
}

impl FormatArgs {
    pub fn format(&self) -> Format {
        match (self.csv, self.json) {
            (true, _) => Format::Csv,
            (_, true) => Format::Json,
            _ => Format::Text,
        }
    }
}

/// The value of the row limit that means "no limit".
pub(super) const NO_LIMIT: usize = usize::MAX;

/// The number of hands in text output when `--limit` is not given.
const DEFAULT_HAND_LIMIT: usize = 50;

#[derive(Clone, Debug, clap::Args)]
pub(super) struct ListArgs {
    /// The maximum number of rows to print, or `all`.
    #[arg(long, value_name = "N", value_parser = parse_limit)]
    limit: Option<usize>,
    #[command(flatten)]
    format: FormatArgs,
}

impl ListArgs {
    pub fn format(&self) -> Format {
        self.format.format()
    }

    pub fn limit(&self) -> usize {
        self.limit.unwrap_or(NO_LIMIT)
    }

    /// Returns the row limit for a list of hands. CSV and JSON are unlimited by default, because users compute totals
    /// from them.
    pub fn hand_limit(&self) -> usize {
        self.limit.unwrap_or(if self.format() == Format::Text { DEFAULT_HAND_LIMIT } else { NO_LIMIT })
    }
}

fn parse_limit(text: &str) -> Result<usize, &'static str> {
    let limit = if text == "all" { Some(NO_LIMIT) } else { text.parse().ok() };
    limit.filter(|limit| *limit > 0).ok_or("expected a positive number or `all`")
}
