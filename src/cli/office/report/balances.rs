//! `razz-dealer report balances`.

use anyhow::Context;

use super::finality::{check_finality, page_check};
use super::scope::SCAN_TIMEOUT;
use crate::cli::args::period::ZoneArgs;
use crate::cli::args::times::{Time, now_in};
use crate::cli::office::options::{CurrencyArgs, ListArgs};
use crate::cli::office::printer::ListLayout;
use crate::cli::office::service::ServiceArgs;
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
    let request = pb::ListBalancesRequest {
        time: Some(prost_types::Timestamp { seconds: at.as_second(), nanos: at.subsec_nanosecond() }),
        currency: args.currency.name().to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, args.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let provisional = check_finality(total.provisional, total.standby_behind);

    ListLayout::for_report(&format!("Balances{provisional}"), args.currency.name(), report.coverage.unwrap_or_default())
        .with_currency_chosen(args.currency.is_given())
        .with_time(at, zone)
        .with_hint("the time (a day means its start)")
        .with_note(Some(books::OWED_NOTE))
        .with_json_field("provisional", total.provisional)
        .with_total("in_wallets", "In wallets", total.in_wallet)
        .with_total("at_seats", "At seats and in pots", total.at_seats)
        .with_total("owed_to_players", "Owed to players", total.total)
        .print(format, books::BALANCES, pages, page_check(&total, |row| row.provisional))
        .await
}
