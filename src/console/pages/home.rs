//! A player's home page, which shows their balance and their tables.

use maud::{Html, html};

use super::table::action_bar;
use super::{lobby, room, staff};
use crate::client::Pager;
use crate::console::context::PageContext;
use crate::console::html::widgets::{amount, panel};
use crate::console::html::{format, terms};
use crate::console::http::PageResult;
use crate::console::layout;
use crate::pb;

/// The maximum number of public tables to suggest. The rest appear in the full list of tables.
const MAX_OPEN_TABLES: usize = 10;

#[derive(Default)]
struct TableGroups {
    seated: Vec<pb::TableSummary>,
    invited: Vec<pb::TableSummary>,
    open: Vec<pb::TableSummary>,
    has_others: bool,
}

pub async fn page(page: &PageContext) -> PageResult {
    let wallets = list_own_wallets(page).await?;
    let tables = load_table_groups(page).await?;
    let closed = list_own_closed_tables(page).await?;

    let groups = [("Your tables", &tables.seated), ("You are invited", &tables.invited), ("Free seats", &tables.open)];
    let content = html! {
        div id="home" {
            h1 { "Hello, " (format::text(page.player())) }
            @if page.caller.play_stopped { (staff::stop_notice(page)) }
            (render_balances(&wallets))
            @for (title, tables) in groups {
                @if !tables.is_empty() {
                    (panel(title, Ok(html! {
                        @for table in tables { (render_table_entry(page, table, &wallets).await) }
                    })))
                }
            }
            @if groups.iter().all(|(_, tables)| tables.is_empty()) {
                section.panel {
                    p.empty { "There is no table for you yet. It will appear here as soon as it is ready." }
                }
            }
            @if !closed.is_empty() {
                (panel("Your seats at closed tables", Ok(html! {
                    p.muted { "Leave each table to return your chips there to your balance." }
                    @for table in &closed { (render_table_entry(page, table, &wallets).await) }
                })))
            }
            @if tables.has_others || page.params.has("closed") { (room::render_tables(page).await?) }
        }
        @if tables.seated.is_empty() || page.caller.play_stopped { script type="module" src="/assets/home.js" {} }
    };
    Ok(layout::render_page(page, "The room", &content))
}

/// Reads all pages, because the wallets of past tournaments can fill the first one.
async fn list_own_wallets(context: &PageContext) -> PageResult<Vec<pb::Wallet>> {
    let mut wallets = Vec::new();
    let mut pages = Pager::new(pb::ListWalletsRequest { all_currencies: true, page_size: 1000, ..Default::default() });
    while let Some(page) = pages.next(|request| async move { call!(context, wallets.list_wallets(request)) }).await? {
        wallets.extend(page.wallets);
    }
    Ok(wallets)
}

async fn load_table_groups(context: &PageContext) -> PageResult<TableGroups> {
    let request = pb::ListTablesRequest { all_currencies: true, page_size: 1000, ..Default::default() };
    let mut tables = TableGroups::default();

    let mut pages = Pager::new(request);
    while let Some(page) = pages.next(|request| async move { call!(context, tables.list_tables(request)) }).await? {
        tables.has_others |= !page.damaged_table_ids.is_empty();
        for table in page.tables {
            if is_seated(context, &table) {
                tables.seated.push(table);
            } else if table.settings.as_ref().is_some_and(|settings| settings.guests.is_some()) {
                tables.invited.push(table);
            } else if can_join(&table) && tables.open.len() < MAX_OPEN_TABLES {
                tables.open.push(table);
            } else {
                tables.has_others = true;
            }
        }
    }
    Ok(tables)
}

/// Lists the closed tables at which the player still has a seat.
async fn list_own_closed_tables(context: &PageContext) -> PageResult<Vec<pb::TableSummary>> {
    let player_id = context.player().to_owned();
    let request = pb::ListTablesRequest { player_id, include_closed: true, all_currencies: true, ..Default::default() };
    let mut closed = Vec::new();

    let mut pages = Pager::new(request);
    while let Some(page) = pages.next(|request| async move { call!(context, tables.list_tables(request)) }).await? {
        closed.extend(page.tables.into_iter().filter(|table| table.status() == pb::TableStatus::Closed));
    }
    Ok(closed)
}

fn is_seated(page: &PageContext, table: &pb::TableSummary) -> bool {
    table.player_ids.iter().any(|id| id == page.player())
}

fn can_join(table: &pb::TableSummary) -> bool {
    let taken = i32::try_from(table.player_ids.len()).unwrap_or(i32::MAX);
    !table.closing && table.settings.as_ref().is_some_and(|it| it.self_service && taken < it.seat_count)
}

/// Renders the player's balances. Empty wallets in named currencies are omitted, because each past tournament leaves
/// one behind. They still appear on the account page.
fn render_balances(wallets: &[pb::Wallet]) -> Html {
    let shown: Vec<_> = wallets.iter().filter(|wallet| wallet.currency.is_empty() || wallet.balance > 0).collect();
    html! {
        dl.figures id="balance" {
            @for wallet in &shown {
                div {
                    dt { "Your balance" @if !wallet.currency.is_empty() { " in " (wallet.currency) } }
                    dd { (amount(wallet.balance)) }
                }
            }
            @if shown.is_empty() { div { dt { "Your balance" } dd { "0" } } }
        }
    }
}

async fn render_table_entry(page: &PageContext, table: &pb::TableSummary, wallets: &[pb::Wallet]) -> Html {
    let settings = table.settings.clone().unwrap_or_default();
    let path = format!("/tables/{}", table.table_id);
    let balance = wallets.iter().find(|wallet| wallet.currency == settings.currency).map_or(0, |wallet| wallet.balance);
    let sit_down = action_bar::sit_down_button(page, table, Some(balance)).await;

    html! {
        div.offer {
            div {
                p { (lobby::table_title(page, table)) }
                p.muted {
                    (format::stakes_and_level(&settings, table.level.as_ref()))
                    @if !settings.currency.is_empty() { " · " (settings.currency) }
                    @if let Some(rake) = terms::rake_summary(&settings) { " · " (rake) }
                    " · " (table.player_ids.len()) " of " (settings.seat_count) " seats taken"
                }
            }
            @if is_seated(page, table) { a.button.primary href=(path) { "Back to your table" } }
            @else if let Some(button) = sit_down { (button) }
            @else { a.button href=(path) { "Watch" } }
        }
    }
}
