//! Exports lists as CSV files, with the same columns as the command line. All pages are read before the response
//! starts, so that a failure never leaves a truncated file that looks complete.

use std::collections::BTreeMap;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;

use super::{hands, lobby, pairs, player, quick_losses, results, room, staff, wallets};
use crate::client::{Problem, ProblemKind};
use crate::console::http::{self, Answer};
use crate::console::visit::Visit;
use crate::lists::{Column, csv_line, records, reports};
use crate::pb;

const PAGE_SIZE: i32 = 1000;
const MAX_BYTES: usize = 64 << 20;
/// The number of pages of table names to load. As on the command line, this covers the newest 5,000 tables.
const PAGES_OF_NAMES: usize = 5;

/// Defines the function `file`. Each entry gives a list's name, its columns, its API call, and an expression for a
/// page's rows and whether they are complete.
macro_rules! lists {
    (
        $visit:ident, $page:ident;
        $($name:literal: $columns:expr, $service:ident.$method:ident($request:expr) => $rows:expr;)+
    ) => {
        pub fn file<'a>($visit: &'a Visit, name: &str) -> BoxFuture<'a, Answer> {
            match name.strip_suffix(".csv") {
                $(Some($name) => async move {
                    let (mut request, mut sheet) = ($request, Sheet::new($visit, $columns).await?);
                    (request.page_size, request.page_token) = (PAGE_SIZE, String::new());
                    loop {
                        let $page = call!($visit, $service.$method(request.clone()))?;
                        sheet.add($visit, $rows)?;
                        if $page.next_page_token.is_empty() {
                            let name = format!("{}{}.csv", $name, if sheet.is_whole { "" } else { "-incomplete" });
                            return Ok(http::download(&name, "text/csv; charset=utf-8", sheet.text));
                        }
                        request.page_token = $page.next_page_token;
                    }
                }.boxed(),)+
                _ => std::future::ready(Err(http::not_found())).boxed(),
            }
        }
    };
}

lists! {
    visit, page;
    "tables": records::TABLES, tables.list_tables(lobby::request(visit))
        => (page.tables.into_iter().map(with_settings), page.damaged_table_ids.is_empty());
    "hands": records::HANDS, histories.list_hands(hands_request(visit)?)
        => (page.hands, page.damaged_hand_ids.is_empty());
    "wallets": records::WALLETS, wallets.list_wallets(wallets::request(visit))
        => (page.wallets, true);
    "transfers": transfer_columns(visit), wallets.list_transfers(player::transfers_request(visit))
        => (page.transfers, true);
    "table-history": records::TABLE_CHANGES, audits.list_table_changes(changes_request(visit))
        => (page.changes, page.damaged_records.is_empty());
    "staff-records": records::staff_records(visit.params.has("with_cases")),
        staff.list_staff_records(staff::request(visit))
        => (page.records, true);
    "opened-decks": records::DECK_OPENINGS, audits.list_deck_openings(pb::ListDeckOpeningsRequest::default())
        => (page.openings, page.damaged_table_ids.is_empty());
    "sessions": reports::SESSIONS, reports.list_sessions(player::sessions_request(visit))
        => (page.sessions, is_counted(page.coverage));
    "rake": reports::RAKE_BY_DAY, reports.get_rake_report(room::rake_request(visit))
        => (page.rows, is_counted(page.coverage));
    "results": reports::RESULTS, reports.list_results(results::request(visit)?)
        => (page.results, is_counted(page.coverage));
    "pair": reports::SHARED_HANDS, reports.get_pair_report(pairs::pair_request(visit)?)
        => (page.hands, is_counted(page.coverage));
    "suspicious": reports::SUSPICIONS, reports.list_suspicious_pairs(pairs::search_request(visit)?)
        => (page.pairs.into_iter().flat_map(reports::suspicions), is_counted(page.coverage));
    "quick-losses": reports::QUICK_LOSSES, reports.list_quick_losses(quick_losses::request(visit)?)
        => (page.losses, is_counted(page.coverage));
}

fn hands_request(visit: &Visit) -> Answer<pb::ListHandsRequest> {
    Ok(pb::ListHandsRequest { filter: Some(hands::wanted(visit)?), ..Default::default() })
}

fn changes_request(visit: &Visit) -> pb::ListTableChangesRequest {
    pb::ListTableChangesRequest { table_id: visit.param("table"), ..Default::default() }
}

fn transfer_columns(visit: &Visit) -> &'static [Column<pb::Transfer>] {
    if visit.params.has("actors") { records::TRANSFERS } else { records::TRANSFERS_WITHOUT_ACTORS }
}

fn with_settings(mut table: pb::TableSummary) -> (pb::TableSettings, pb::TableSummary) {
    (table.settings.take().unwrap_or_default(), table)
}

fn is_counted(coverage: Option<pb::ReportCoverage>) -> bool {
    coverage.is_some_and(|it| it.pending_count == 0 && it.unreadable_count == 0)
}

struct Sheet<R: 'static> {
    columns: &'static [Column<R>],
    names: BTreeMap<String, String>,
    text: String,
    is_whole: bool,
}

impl<R> Sheet<R> {
    async fn new(visit: &Visit, columns: &'static [Column<R>]) -> Answer<Self> {
        let keys: Vec<_> = columns.iter().map(|column| column.key).collect();
        let has_names = keys.contains(&"table_name") && visit.may("ListTables");
        let names = if has_names { table_names(visit).await? } else { BTreeMap::new() };
        Ok(Sheet { columns, names, text: csv_line(&keys), is_whole: true })
    }

    fn add(&mut self, visit: &Visit, (rows, is_whole): (impl IntoIterator<Item = R>, bool)) -> Answer<()> {
        self.is_whole &= is_whole;
        for row in rows {
            let field = |column: &Column<R>| (column.cell)(&row).to_csv(&visit.console.time_zone, &self.names);
            self.text.push_str(&csv_line(&self.columns.iter().map(field).collect::<Vec<_>>()));
        }
        let why = "this file would be larger than 64 MiB: choose fewer days, or use the command line";
        if self.text.len() > MAX_BYTES { Err(Problem::new(ProblemKind::Refused, why)) } else { Ok(()) }
    }
}

async fn table_names(visit: &Visit) -> Answer<BTreeMap<String, String>> {
    let mut request = pb::ListTablesRequest {
        include_closed: true,
        all_currencies: true,
        page_size: PAGE_SIZE,
        ..Default::default()
    };
    let mut names = BTreeMap::new();
    for _ in 0..PAGES_OF_NAMES {
        let page = call!(visit, tables.list_tables(request.clone()))?;
        names.extend(page.tables.into_iter().filter_map(|table| Some((table.table_id, table.settings?.display_name))));
        if page.next_page_token.is_empty() {
            break;
        }
        request.page_token = page.next_page_token;
    }
    Ok(names)
}
