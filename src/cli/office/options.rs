//! Options shared by the back-office commands. They have the same names as the options of `export`.

use super::service::Service;
use crate::cli::args::currencies::SelectedCurrency;
use crate::cli::args::parse_currency;
use crate::engine::Currency;

impl Format {
    pub fn shows_zone(self) -> bool {
        self != Format::Csv
    }
}

#[derive(Clone, Debug, clap::Args)]
pub(super) struct CurrencyArgs {
    /// The currency to show. `--currency=` selects the default one. Without this option, it is the default one if the
    /// room uses that, or else the room's only cash currency.
    #[arg(long, value_name = "CURRENCY", value_parser = parse_currency)]
    currency: Option<Currency>,
}

impl CurrencyArgs {
    pub const fn given(&self) -> Option<&Currency> {
        self.currency.as_ref()
    }
}

/// The currency options of a list.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct ListCurrencyArgs {
    /// List only this currency. `--currency=` selects the default one. Without this option, text output and the list of
    /// one player, table or caller cover all currencies. Other CSV and JSON output covers the same one as a report.
    #[arg(long, value_name = "CURRENCY", value_parser = parse_currency)]
    currency: Option<Currency>,
    /// Include all currencies.
    #[arg(long, conflicts_with = "currency")]
    all_currencies: bool,
}

impl ListCurrencyArgs {
    /// Returns the currency to list, or `None` for all currencies. Scripts pay from the CSV and JSON of a whole room,
    /// so those must not mix currencies unless the user asks.
    pub async fn select(
        &self,
        service: &Service,
        format: Format,
        has_one_subject: bool,
    ) -> anyhow::Result<Option<SelectedCurrency>> {
        let covers_all = self.all_currencies || has_one_subject || format == Format::Text;
        match &self.currency {
            None if covers_all => Ok(None),
            None => service.select_currency(None).await.map(Some),
            // A player may list tables in a currency that she has no wallet in, so only an empty list is checked.
            Some(given) => Ok(Some(SelectedCurrency::unchecked(given.to_string()))),
        }
    }

    /// Explains an empty list by failing if the room has never used the given currency.
    pub async fn refuse_if_unused(&self, service: &Service) -> anyhow::Result<()> {
        match &self.currency {
            Some(given) => service.select_currency(Some(given)).await.map(drop),
            None => Ok(()),
        }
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
