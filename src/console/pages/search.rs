//! The search page, which finds a hand, a table or a player from a single query.

use maud::html;

use super::lobby;
use crate::client::{Pager, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::{format, links, widgets};
use crate::console::http::{self, PageResult};
use crate::console::layout;
use crate::engine::PlayerId;
use crate::pb;

const MAX_TABLES: usize = 25;

pub async fn page(page: &PageContext) -> PageResult {
    let text = page.params.get("q");
    if text.is_empty() {
        return Ok(http::redirect("/"));
    }
    if let Some(path) = find_path_by_id(page, text).await? {
        return Ok(http::redirect(&path));
    }

    let request = pb::ListWalletsRequest { player_id: text.to_owned(), all_currencies: true, ..Default::default() };
    let wallets = ignore_not_found(call!(page, wallets.list_wallets(request)))?.unwrap_or_default().wallets;
    // The text matches a player if they have a wallet. Link to the first of their currencies.
    let player_currency = wallets.iter().map(|wallet| wallet.currency.as_str()).min();
    let tables = ignore_not_found(find_tables_by_name(page, &text.to_lowercase()).await)?.unwrap_or_default();

    // If exactly one player or table matches, go straight to its page.
    let content = match (player_currency, &tables[..]) {
        (Some(currency), []) => {
            return Ok(http::redirect(&http::url("/player", &[("id", text), ("currency", currency)])));
        }
        (None, [table]) => return Ok(http::redirect(&format!("/tables/{}", table.table_id))),
        (None, []) => html! {
            section.panel { p.empty {
                "Nothing that you may see matches. Enter the whole id of a hand, table or player, or a part of the "
                "name of an open table. In a player's id, upper and lower case differ. Display names, hand numbers "
                "and references of payments cannot be searched."
            } }
            @if page.may_call("SuspendPlayer") && PlayerId::new(text).is_some() {
                p { "To suspend somebody who has no wallet yet, open their page: " (links::player(page, text, "")) }
            }
        },
        _ => html! {
            @if let Some(currency) = player_currency {
                (widgets::panel("Player", Ok(links::player(page, text, currency))))
            }
            (widgets::panel("Tables", Ok(lobby::render_list(page, &tables, ""))))
            @if tables.len() == MAX_TABLES { p.muted { "More tables may match. Enter more of the name." } }
        },
    };
    Ok(layout::render_page(page, "Search", &html! { h1 { "Search for “" (format::text(text)) "”" } (content) }))
}

/// Maps an error to `None` if the item does not exist, its ID is invalid, or the visitor may not see it.
fn ignore_not_found<T>(result: PageResult<T>) -> PageResult<Option<T>> {
    match result {
        Err(problem) if matches!(problem.kind, ProblemKind::Failed | ProblemKind::NotAuthenticated) => Err(problem),
        result => Ok(result.ok()),
    }
}

async fn find_path_by_id(page: &PageContext, text: &str) -> PageResult<Option<String>> {
    let Ok(id) = uuid::Uuid::try_parse(text) else { return Ok(None) };
    let hand = pb::GetHandHistoryRequest { hand_id: id.to_string(), as_player: page.impersonated_player_id() };
    if ignore_not_found(call!(page, histories.get_hand_history(hand)))?.is_some() {
        return Ok(Some(format!("/hands/{id}")));
    }
    let table = pb::GetTableRequest { table_id: id.to_string(), as_player: page.impersonated_player_id() };
    Ok(ignore_not_found(call!(page, tables.get_table(table)))?.map(|_| format!("/tables/{id}")))
}

async fn find_tables_by_name(context: &PageContext, part: &str) -> PageResult<Vec<pb::TableSummary>> {
    let matches = |table: &pb::TableSummary| {
        format::table_name(&table.table_id, table.settings.as_ref()).to_lowercase().contains(part)
    };
    let mut tables = Vec::new();
    let mut pages = Pager::new(pb::ListTablesRequest { page_size: 500, all_currencies: true, ..Default::default() });
    while tables.len() < MAX_TABLES
        && let Some(page) = pages.next(|request| async move { call!(context, tables.list_tables(request)) }).await?
    {
        tables.extend(page.tables.into_iter().filter(matches).take(MAX_TABLES - tables.len()));
    }
    Ok(tables)
}
