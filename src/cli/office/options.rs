//! Options shared by the back-office commands. They have the same names as the options of `export`.

use crate::cli::args::parse_currency;
use crate::engine::Currency;

impl Format {
    pub fn shows_zone(self) -> bool {
        self != Format::Csv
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
