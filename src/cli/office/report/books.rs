//! `razz-dealer report books` for a period, and `report statement`.

use super::current_books;
use super::finality::{check_finality, page_check};
use super::scope::{SCAN_TIMEOUT, ScopeArgs};
use crate::cli::args::{parse_player, zone};
use crate::cli::office::empty_result::explain_empty_result;
use crate::cli::office::options::Format;
use crate::cli::office::printer::ListLayout;
use crate::cli::office::service::Pages;
use crate::client::ListCall;
use crate::engine::PlayerId;
use crate::lists::{Column, books};
use crate::pb;

/// Options of `report books`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct BooksArgs {
    /// Print a row for each day.
    #[arg(long, value_name = "WHAT")]
    by: Option<Grouping>,
    #[command(flatten)]
    scope: ScopeArgs,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Grouping {
    Day,
}

/// Options of `report statement`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct StatementArgs {
    /// The ID of the player.
    #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
    player: PlayerId,
    #[command(flatten)]
    args: BooksArgs,
}

impl BooksArgs {
    async fn print<L: ListCall>(
        &self,
        layout: ListLayout,
        columns: &[Column<L::Row>],
        pages: Pages<'_, L>,
        check_page: impl Fn(Vec<L::Row>) -> anyhow::Result<Vec<L::Row>>,
    ) -> anyhow::Result<u8> {
        let format = self.scope.list.format();
        // In text, a single row would only repeat the totals.
        if format == Format::Text && self.by.is_none() {
            layout.print_totals(format, pages.service).await;
            return Ok(layout.exit_code());
        }
        layout.print(format, columns, pages, check_page).await
    }
}

pub(super) async fn report_books(args: &BooksArgs) -> anyhow::Result<u8> {
    let scope = &args.scope;
    if args.by.is_none() && !scope.period.is_limited() {
        return current_books::run(scope).await;
    }

    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetPeriodBooksRequest {
        start_time,
        end_time,
        currency: scope.currency.name().to_owned(),
        by_day: args.by.is_some(),
        time_zone: zone::name(&period.zone).to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let [opening, closing] = [total.opening, total.closing].map(Option::unwrap_or_default);
    if opening.total == 0 && total.deposits == 0 {
        let hint = "this currency had no chips in the period";
        explain_empty_result(&service, Some(scope.currency.name()), &[], Some(hint)).await;
    }

    let mark = check_finality(total.provisional, total.standby_behind);
    let layout = scope
        .list_layout(&format!("Books{mark}"), &period, report.coverage)
        .with_note(Some(books::OWED_NOTE))
        .with_json_field("provisional", total.provisional)
        .with_total("opening_total", "Opening chips", opening.total)
        .with_total("opening_in_wallets", "  in wallets of players", opening.in_wallets)
        .with_total("opening_at_seats", "  at seats and in pots", opening.at_seats)
        .with_total("opening_uncollected_rake", "  in uncollected rake", opening.uncollected_rake)
        .with_total("opening_in_house_wallet", "  in the wallet of the house", opening.in_house_wallet)
        .with_total("deposits", "plus deposits", total.deposits)
        .with_total("withdrawals", "less withdrawals and seizures", total.withdrawals)
        .with_total("closing_total", "Closing chips", closing.total)
        .with_total("closing_in_wallets", "  in wallets of players", closing.in_wallets)
        .with_total("closing_at_seats", "  at seats and in pots", closing.at_seats)
        .with_total("closing_uncollected_rake", "  in uncollected rake", closing.uncollected_rake)
        .with_total("closing_in_house_wallet", "  in the wallet of the house", closing.in_house_wallet)
        .with_total("rake", "Rake in the period", total.rake)
        .with_total("bonuses", "Bonuses from the house", total.bonuses)
        .with_total("refunds", "Refunds from the house", total.refunds)
        .with_total(
            "owed_to_players",
            "Owed to players at the end",
            closing.in_wallets.saturating_add(closing.at_seats),
        );
    args.print(layout, books::BOOKS, pages, page_check(&total, |row| row.provisional)).await
}

pub(super) async fn report_statement(StatementArgs { player, args }: &StatementArgs) -> anyhow::Result<u8> {
    let scope = &args.scope;
    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetStatementRequest {
        player_id: player.to_string(),
        start_time,
        end_time,
        currency: scope.currency.name().to_owned(),
        by_day: args.by.is_some(),
        time_zone: zone::name(&period.zone).to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let [opening, closing] = [total.opening, total.closing].map(Option::unwrap_or_default);
    if opening.total == 0 && [total.deposits, total.bonuses, total.refunds] == [0; 3] {
        let hint =
            "this player had no chips in the period: check the spelling of the ID (case matters), and --currency";
        explain_empty_result(&service, Some(scope.currency.name()), &[player.to_string()], Some(hint)).await;
    }

    let mark = check_finality(total.provisional, total.standby_behind);
    let layout = scope
        .list_layout(&format!("Statement of {player}{mark}"), &period, report.coverage)
        .with_note(Some(books::STATEMENT_NOTE))
        .with_json_field("provisional", total.provisional)
        .with_json_field("player_id", player.as_str())
        .with_total("opening_total", "Opening chips", opening.total)
        .with_total("opening_in_wallets", "  in the wallet", opening.in_wallets)
        .with_total("opening_at_seats", "  at seats and in pots", opening.at_seats)
        .with_total("deposits", "plus deposits", total.deposits)
        .with_total("withdrawals", "less withdrawals and seizures", total.withdrawals)
        .with_total("bonuses", "plus bonuses", total.bonuses)
        .with_total("refunds", "plus refunds", total.refunds)
        .with_total("result", "plus the result of hands", total.result)
        .with_total("closing_total", "Closing chips", closing.total)
        .with_total("closing_in_wallets", "  in the wallet", closing.in_wallets)
        .with_total("closing_at_seats", "  at seats and in pots", closing.at_seats);
    args.print(layout, books::STATEMENT, pages, page_check(&total, |row| row.provisional)).await
}
