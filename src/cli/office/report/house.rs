//! Reports on the house's finances: `report rake` and `report books`.

use super::scope::ScopeArgs;
use crate::cli::args::zone;
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::office::names::TableNames;
use crate::cli::office::options::{CurrencyArgs, FormatArgs};
use crate::cli::office::printer::{ListLayout, format_thousands};
use crate::cli::office::service::ServiceArgs;
use crate::cli::output::warn;
use crate::lists::reports;
use crate::pb;

/// Options of `report rake`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct RakeArgs {
    /// How to group the rake.
    #[arg(long, value_name = "WHAT", default_value = "day")]
    by: Grouping,
    #[command(flatten)]
    scope: ScopeArgs,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
enum Grouping {
    Day,
    Table,
    Player,
}

pub(super) async fn report_rake(RakeArgs { by, scope }: &RakeArgs) -> anyhow::Result<u8> {
    let (subject, grouping, columns) = match by {
        Grouping::Day => ("Rake by day", pb::RakeGrouping::Day, reports::RAKE_BY_DAY),
        Grouping::Table => ("Rake by table", pb::RakeGrouping::Table, reports::RAKE_BY_TABLE),
        Grouping::Player => ("Rake by player", pb::RakeGrouping::Player, reports::RAKE_BY_PLAYER),
    };

    let period = scope.period()?;
    let service = scope.service.connect().await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetRakeReportRequest {
        start_time,
        end_time,
        group_by: grouping.into(),
        currency: scope.currency.name().to_owned(),
        time_zone: zone::name(&period.zone).to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let mut layout = scope
        .list_layout(subject, &period, report.coverage)
        .with_total("hand_count", "Hands in the period", report.hand_count)
        .with_total("total_rake", "Rake in the period", report.total_rake)
        .with_total("uncollected_rake", "Uncollected rake now", report.uncollected_rake);
    if *by == Grouping::Table {
        layout = layout.with_table_names(TableNames::read_newest(&service, Some(scope.currency.name())).await?);
    }
    layout.print(scope.list.format(), columns, pages, Ok).await
}

/// Options of `report books`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct BooksArgs {
    #[command(flatten)]
    currency: CurrencyArgs,
    #[command(flatten)]
    format: FormatArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

pub(super) async fn report_books(args: &BooksArgs) -> anyhow::Result<u8> {
    let currency = args.currency.name();
    let books = args.service.connect().await?.call(pb::GetBooksRequest { currency: currency.to_owned() }).await?;

    let subject = match (books.difference, books.deposits) {
        (0, 0) => {
            warn("this currency has never had a deposit: `razz-dealer wallets --all-currencies` shows those in use");
            "The books are empty"
        }
        (0, _) => "The books agree",
        _ => "The books differ",
    };
    ListLayout::new(subject, Some(currency))
        .with_total("deposits", "Deposits", books.deposits)
        .with_total("withdrawals", "less withdrawals", books.withdrawals)
        .with_total("in_wallets", "less wallets of players", books.in_wallets)
        .with_total("at_seats", "less seats and pots", books.at_seats)
        .with_total("uncollected_rake", "less uncollected rake", books.uncollected_rake)
        .with_total("in_house_wallet", "less wallet of the house", books.in_house_wallet)
        .with_total("difference", "Difference", books.difference)
        .print_totals(args.format.format());

    if books.difference == 0 {
        return Ok(CLEAN);
    }
    warn(&format!(
        "the books differ by {}: run `razz-dealer reconcile` to find the cause",
        format_thousands(books.difference)
    ));
    Ok(FINDING)
}
