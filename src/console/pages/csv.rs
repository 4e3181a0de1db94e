//! Exports lists as CSV files, with the columns of the command line. The whole list is read before the response
//! starts, so that a failure never leaves a truncated file that looks complete.

use std::collections::BTreeMap;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;

use super::{books, downloads, filter, hands, lobby, pairs, payments, player, results, room, staff, wallets};
use crate::client::{Pager, Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::http::{self, PageResult};
use crate::ledger::Party;
use crate::lists::books::{BOOKS, PAYMENTS, STATEMENT};
use crate::lists::table_names::find_named_tables;
use crate::lists::{Column, csv_header, csv_line, csv_row, has_capped_sum, records, reports};
use crate::pb;

const PAGE_SIZE: i32 = 1000;

/// Defines the function `file`, which serves a list as CSV. Each entry gives the list's name, its columns and its API
/// call. The expression after `=>` returns the rows of one response, and whether they are complete.
macro_rules! lists {
    (
        $context:ident, $page:ident;
        $($name:literal: $columns:expr, $service:ident.$method:ident($request:expr) => $rows:expr;)+
    ) => {
        pub fn file<'a>($context: &'a PageContext, name: &str) -> BoxFuture<'a, PageResult> {
            match name.strip_suffix(".csv") {
                $(Some($name) => async move {
                    refuse_unknown_currency($context).await?;
                    let mut request = $request;
                    let mut sheet = CsvBuilder::from($columns);
                    (request.page_size, request.page_token) = (PAGE_SIZE, String::new());
                    let mut pages = Pager::new(request);
                    let fetch = |request| async move { call!($context, $service.$method(request)) };
                    while let Some($page) = pages.next(fetch).await? {
                        let (rows, is_complete) = $rows;
                        sheet.add_rows($context, Vec::from_iter(rows), is_complete).await?;
                    }

                    let name = downloads::name_file($context, $name, sheet.is_complete) + ".csv";
                    Ok(http::download_response(&name, "text/csv; charset=utf-8", sheet.text))
                }.boxed(),)+
                _ => std::future::ready(Err(http::not_found())).boxed(),
            }
        }
    };
}

lists! {
    context, page;
    "tables": records::TABLES, tables.list_tables(lobby::list_tables_request(context))
        => (page.tables.into_iter().map(split_off_settings), page.damaged_table_ids.is_empty());
    "hands": hands_sheet(context), histories.list_hands(hands_request(context)?)
        => (page.hands, page.damaged_hand_ids.is_empty());
    "wallets": records::WALLETS, wallets.list_wallets(wallets::list_wallets_request(context))
        => (page.wallets, true);
    "transfers": transfer_columns(context), wallets.list_transfers(transfers_request(context))
        => (page.transfers, true);
    "table-history": records::TABLE_CHANGES, audits.list_table_changes(table_changes_request(context))
        => (page.changes, page.damaged_records.is_empty());
    "staff-records": records::staff_record_columns(context.params.has("with_cases")),
        staff.list_staff_records(staff::list_request(context))
        => (page.records, true);
    "opened-decks": records::DECK_OPENINGS, audits.list_deck_openings(pb::ListDeckOpeningsRequest::default())
        => (page.openings, page.damaged_table_ids.is_empty());
    "sessions": reports::SESSIONS, reports.list_sessions(player::sessions_request(context))
        => (page.sessions, is_report_complete(page.coverage));
    "rake": reports::RAKE_BY_DAY, reports.get_rake_report(room::rake_request(context))
        => (page.rows, is_report_complete(page.coverage));
    "results": reports::RESULTS, reports.list_results(results::list_results_request(context)?)
        => (page.results, is_report_complete(page.coverage));
    "books": BOOKS, reports.get_period_books(books::books_request(context)?)
        => (page.rows, is_report_complete(page.coverage));
    "statement": STATEMENT, reports.get_statement(books::statement_request(context)?)
        => (page.rows, is_report_complete(page.coverage));
    "payments": PAYMENTS, wallets.list_payments(payments::list_request(context)?)
        => (page.payments, page.damaged_records.is_empty());
    "pair": reports::SHARED_HANDS, reports.get_pair_report(pairs::pair_report_request(context)?)
        => (page.hands, is_report_complete(page.coverage));
    "suspicious": reports::SUSPICIONS, reports.list_suspicious_pairs(pairs::suspicious_pairs_request(context)?)
        => (page.pairs.into_iter().flat_map(reports::suspicion_rows), is_report_complete(page.coverage));
    "quick-losses": reports::QUICK_LOSSES, reports.list_quick_losses(pairs::quick_losses_request(context)?)
        => (page.losses, is_report_complete(page.coverage));
}

/// A file has no place for a warning, and its zeros would look like an answer.
async fn refuse_unknown_currency(page: &PageContext) -> PageResult<()> {
    let currency = page.param("currency");
    let warning = if currency.is_empty() { None } else { filter::check_currency(page, currency).await };
    warning.map_or(Ok(()), |why| Err(Problem::new(ProblemKind::Refused, why)))
}

/// The list of one player's hands also has their result, as on the screen.
fn hands_sheet(page: &PageContext) -> CsvBuilder<pb::HandSummary> {
    let mut sheet = CsvBuilder::from(records::HANDS);
    let player = if page.params.has("player") { page.param("player") } else { page.caller.player_id.clone() };
    if !player.is_empty() {
        sheet.text = append_field(&sheet.text, "net");
        sheet.last_cell = Some(Box::new(move |hand| {
            let own = hand.players.iter().find(|dealt| dealt.player_id == player)?;
            (hand.status() == pb::HandStatus::Settled).then_some(own.won - own.paid_in)
        }));
    }
    sheet
}

fn append_field(line: &str, field: &str) -> String {
    csv_line(&[line.trim_suffix("\r\n"), field])
}

fn hands_request(page: &PageContext) -> PageResult<pb::ListHandsRequest> {
    Ok(pb::ListHandsRequest { filter: Some(hands::parse_filter(page)?), ..Default::default() })
}

/// As on the command line, a player's transfers cover all currencies unless one is named, which can be `(default)`.
fn transfers_request(page: &PageContext) -> pb::ListTransfersRequest {
    pb::ListTransfersRequest { all_currencies: page.currency().is_empty(), ..player::transfers_request(page) }
}

fn table_changes_request(page: &PageContext) -> pb::ListTableChangesRequest {
    pb::ListTableChangesRequest { table_id: page.param("table"), ..Default::default() }
}

fn transfer_columns(page: &PageContext) -> &'static [Column<pb::Transfer>] {
    if Party::of(&transfers_request(page).player_id) != Party::Player {
        records::ALL_TRANSFER_COLUMNS
    } else if page.params.has("actors") {
        records::TRANSFERS
    } else {
        records::TRANSFERS_WITHOUT_ACTORS
    }
}

fn split_off_settings(mut table: pb::TableSummary) -> (pb::TableSettings, pb::TableSummary) {
    (table.settings.take().unwrap_or_default(), table)
}

fn is_report_complete(coverage: Option<pb::ReportCoverage>) -> bool {
    coverage.is_some_and(|it| it.pending_count == 0 && it.unreadable_count == 0)
}

type NumberOfRow<R> = Box<dyn Fn(&R) -> Option<i64> + Send + Sync>;

struct CsvBuilder<R: 'static> {
    columns: &'static [Column<R>],
    /// A further column, which depends on the request.
    last_cell: Option<NumberOfRow<R>>,
    names: BTreeMap<String, String>,
    text: String,
    is_complete: bool,
}

impl<R> From<&'static [Column<R>]> for CsvBuilder<R> {
    fn from(columns: &'static [Column<R>]) -> Self {
        CsvBuilder { columns, last_cell: None, names: BTreeMap::new(), text: csv_header(columns), is_complete: true }
    }
}

impl<R> CsvBuilder<R> {
    async fn add_rows(&mut self, page: &PageContext, rows: Vec<R>, is_complete: bool) -> PageResult<()> {
        let ids = find_named_tables(self.columns, &rows);
        lobby::add_table_names(page, &mut self.names, ids).await?;

        self.is_complete &= is_complete;
        for row in rows {
            self.is_complete &= !has_capped_sum(self.columns, &row);
            let line = csv_row(self.columns, &row, &page.console.time_zone, &self.names);
            self.text += &match &self.last_cell {
                Some(cell) => append_field(&line, &cell(&row).map_or_default(|number| number.to_string())),
                None => line,
            };
        }
        downloads::check_size(&self.text)
    }
}
