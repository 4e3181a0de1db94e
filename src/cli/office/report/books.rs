//! `razz-dealer report books` for a period, and `report statement`.

use super::current_books;
use super::finality::{check_finality, page_check};
use super::scope::{SCAN_TIMEOUT, ScopeArgs, report_layout};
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
            layout.print_totals(format);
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
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetPeriodBooksRequest {
        start_time,
        end_time,
        currency: selected.name.clone(),
        by_day: args.by.is_some(),
        time_zone: zone::name(&period.zone).to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let [opening, closing] = [total.opening, total.closing].map(Option::unwrap_or_default);
    if opening.total == 0 && total.deposits == 0 {
        let hint = "this currency had no chips in the period";
        explain_empty_result(&service, Some(&selected), &[], Some(hint)).await;
    }

    let mark = check_finality(total.provisional, total.standby_behind);
    let layout = report_layout(&format!("Books{mark}"), &selected, &period, report.coverage)
        .with_note(Some(books::OWED_NOTE))
        .with_json_field("provisional", total.provisional)
        .with_total("opening_total", "Opening chips", opening.total)
        .with_total("opening_in_wallets", "  in wallets of players", opening.in_wallets)
        .with_total("opening_at_seats", "  at seats and in pots", opening.at_seats)
        .with_total("opening_uncollected_rake", "  in uncollected rake", opening.uncollected_rake)
        .with_total("opening_in_house_wallet", "  in the wallet of the house", opening.in_house_wallet)
        .with_rare_total("opening_in_prize_pool", "  in the prize pool", opening.in_prize_pool)
        .with_total("deposits", "plus deposits", total.deposits)
        .with_total("withdrawals", "less withdrawals and seizures", total.withdrawals)
        .with_total("closing_total", "Closing chips", closing.total)
        .with_total("closing_in_wallets", "  in wallets of players", closing.in_wallets)
        .with_total("closing_at_seats", "  at seats and in pots", closing.at_seats)
        .with_total("closing_uncollected_rake", "  in uncollected rake", closing.uncollected_rake)
        .with_total("closing_in_house_wallet", "  in the wallet of the house", closing.in_house_wallet)
        .with_rare_total("closing_in_prize_pool", "  in the prize pool", closing.in_prize_pool)
        .with_total("rake", "Rake in the period", total.rake)
        .with_total("bonuses", "Bonuses from the house", total.bonuses)
        .with_total("refunds", "Refunds from the house", total.refunds)
        .with_rare_total("fees", "Fees to the house", total.fees)
        .with_rare_total("corrections", "Corrections to the house", total.corrections)
        .with_rare_total("entries", "Entries into the prize pool", total.entries)
        .with_rare_total("guarantees", "Guarantees into the prize pool", total.guarantees)
        .with_rare_total("prizes", "Prizes from the prize pool", total.prizes)
        .with_rare_total("returned_entries", "Entries returned by the prize pool", total.returned_entries)
        .with_total("owed_to_players", "Owed to players at the end", books::owed_to_players(closing));
    args.print(layout, books::BOOKS, pages, page_check(&total, |row| row.provisional)).await
}

pub(super) async fn report_statement(StatementArgs { player, args }: &StatementArgs) -> anyhow::Result<u8> {
    let scope = &args.scope;
    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetStatementRequest {
        player_id: player.to_string(),
        start_time,
        end_time,
        currency: selected.name.clone(),
        by_day: args.by.is_some(),
        time_zone: zone::name(&period.zone).to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let [opening, closing] = [total.opening, total.closing].map(Option::unwrap_or_default);
    if books::is_empty_statement(&total) {
        let hint =
            "this player had no chips in the period: check the spelling of the ID (case matters), and --currency";
        explain_empty_result(&service, Some(&selected), &[player.to_string()], Some(hint)).await;
    }

    let mark = check_finality(total.provisional, total.standby_behind);
    let layout = report_layout(&format!("Statement of {player}{mark}"), &selected, &period, report.coverage)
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
        .with_rare_total("entries", "less entries", total.entries)
        .with_rare_total("returned_entries", "plus returned entries", total.returned_entries)
        .with_rare_total("prizes", "plus prizes", total.prizes)
        .with_rare_total("fees", "less fees", total.fees)
        .with_rare_total("corrections", "less corrections", total.corrections)
        .with_total("result", "plus the result of hands", total.result)
        .with_total("closing_total", "Closing chips", closing.total)
        .with_total("closing_in_wallets", "  in the wallet", closing.in_wallets)
        .with_total("closing_at_seats", "  at seats and in pots", closing.at_seats);
    args.print(layout, books::STATEMENT, pages, page_check(&total, |row| row.provisional)).await
}
