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

/// The search ends after the page on which it has found this many tables.
const MAX_TABLES: usize = 25;
const PAGE_SIZE: i32 = 500;
/// Closed tables accumulate for ever, so one search reads only this many pages of them.
const MAX_PAGES_WITH_CLOSED: usize = 4;

#[derive(Default)]
struct Matches {
    tables: Vec<pb::TableSummary>,
    /// The page token of the tables that were not searched, or an empty string.
    older: String,
    /// The IDs of the tables whose names cannot be read.
    damaged: Vec<String>,
}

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
    // The text matches a player if they have a wallet.
    let is_player = !wallets.is_empty();
    let Matches { tables, older, damaged } =
        ignore_not_found(find_tables(page, &text.to_lowercase()).await)?.unwrap_or_default();

    // If exactly one player or table matches, go straight to its page.
    let content = match (is_player, &tables[..]) {
        (true, []) if !page.params.has("tables") => return Ok(http::redirect(&http::url("/player", &[("id", text)]))),
        (false, [table]) if older.is_empty() => return Ok(http::redirect(&format!("/tables/{}", table.table_id))),
        (_, []) => html! {
            section.panel { p.empty {
                "Nothing that you may see matches. Enter the whole id of a hand, table or player, or a part of the "
                "name of a table. In a player's id, upper and lower case differ. Display names, hand numbers "
                "and references of payments cannot be searched."
            } }
            @if page.may_call("SuspendPlayer") && PlayerId::new(text).is_some() && !is_player {
                p {
                    "To suspend somebody who has no wallet yet, open their page: "
                    (links::player_in_any_currency(page, text))
                }
            }
        },
        _ => html! {
            @if is_player { (widgets::panel("Player", Ok(links::player_in_any_currency(page, text)))) }
            (widgets::panel("Tables", Ok(lobby::render_list(page, &tables, ""))))
        },
    };

    let content = html! {
        h1 { "Search for “" (format::text(text)) "”" }
        (widgets::damage_notices("table", &damaged))
        (content)
        @if tables.len() >= MAX_TABLES { p.muted { "More tables may match. Enter more of the name." } }
        @if !older.is_empty() {
            p { "Older closed tables were not searched. " a href=(page.url_with("tables", &older)) { "Search them" } }
        }
    };
    Ok(layout::render_page(page, "Search", &content))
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

/// Finds open tables first, and then closed ones, from the newest on.
async fn find_tables(context: &PageContext, part: &str) -> PageResult<Matches> {
    let has_name = |table: &pb::TableSummary| {
        format::table_name(&table.table_id, table.settings.as_ref()).to_lowercase().contains(part)
    };
    let request = pb::ListTablesRequest { page_size: PAGE_SIZE, all_currencies: true, ..Default::default() };
    let fetch = |request| async move { call!(context, tables.list_tables(request)) };
    let mut found = Matches::default();

    let mut open = Pager::new(request.clone());
    while !context.params.has("tables")
        && found.tables.len() < MAX_TABLES
        && let Some(page) = open.next(fetch).await?
    {
        found.tables.extend(page.tables.into_iter().filter(has_name).take(MAX_TABLES - found.tables.len()));
    }

    let page_token = context.param("tables");
    let mut all = Pager::new(pb::ListTablesRequest { include_closed: true, page_token, ..request });
    for _ in 0..MAX_PAGES_WITH_CLOSED {
        let Some(page) = all.next(fetch).await? else { break };
        let closed = page.tables.into_iter().filter(|table| table.status() == pb::TableStatus::Closed);
        found.tables.extend(closed.filter(has_name));
        found.damaged.extend(page.damaged_table_ids);
        found.older = page.next_page_token;
        if found.tables.len() >= MAX_TABLES {
            break;
        }
    }
    Ok(found)
}
