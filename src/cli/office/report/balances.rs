//! `razz-dealer report balances`.

use anyhow::Context;

use super::finality::{check_finality, page_check};
use super::scope::SCAN_TIMEOUT;
use crate::cli::args::period::ZoneArgs;
use crate::cli::args::times::{Time, now_in};
use crate::cli::office::options::{CurrencyArgs, Format, ListArgs};
use crate::cli::office::printer::ListLayout;
use crate::cli::office::service::ServiceArgs;
use crate::cli::output::warn;
use crate::lists::books;
use crate::pb;

/// Options of `report balances`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct BalancesArgs {
    /// The time: "2027-01-31 06:00", now, 12h, or RFC 3339. A day means its start, so `today` is the end of yesterday.
    #[arg(long, value_name = "TIME")]
    at: Time,
    #[command(flatten)]
    zone: ZoneArgs,
    #[command(flatten)]
    currency: CurrencyArgs,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

pub(super) async fn report_balances(args: &BalancesArgs) -> anyhow::Result<u8> {
    let format = args.list.format();
    let zone = args.zone.resolve(format.shows_zone());
    let at = args.at.resolve(&now_in(zone.clone())?).context("--at")?;

    let service = args.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = service.select_currency(args.currency.given()).await?;
    let request = pb::ListBalancesRequest {
        time: Some(prost_types::Timestamp { seconds: at.as_second(), nanos: at.subsec_nanosecond() }),
        currency: selected.name.clone(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, args.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let provisional = check_finality(total.provisional, total.standby_behind);

    if report.in_prize_pool != 0 && format == Format::Csv {
        warn(&format!("the room also owes its players the {} chips in the prize pool", report.in_prize_pool));
    }

    ListLayout::for_report(&format!("Balances{provisional}"), &selected, report.coverage.unwrap_or_default())
        .with_time(at, zone)
        .with_hint("the time (a day means its start)")
        .with_note(Some(books::OWED_NOTE))
        .with_json_field("provisional", total.provisional)
        .with_total("in_wallets", "In wallets", total.in_wallet)
        .with_total("at_seats", "At seats and in pots", total.at_seats)
        .with_rare_total("in_prize_pool", "In the prize pool", report.in_prize_pool)
        .with_total("owed_to_players", "Owed to players", total.total.saturating_add(report.in_prize_pool))
        .print(format, books::BALANCES, pages, page_check(&total, |row| row.provisional))
        .await
}
