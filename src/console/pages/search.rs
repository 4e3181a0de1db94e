//! The search page, which finds a hand, a table or a player from a single query.

use maud::html;

use super::lobby;
use crate::client::ProblemKind;
use crate::console::html::{links, parts, words};
use crate::console::http::{self, Answer};
use crate::console::layout;
use crate::console::visit::Visit;
use crate::engine::PlayerId;
use crate::pb;

const MAX_TABLES: usize = 25;

pub async fn page(visit: &Visit) -> Answer {
    let text = visit.params.get("q");
    if text.is_empty() {
        return Ok(http::redirect("/"));
    }
    if let Some(path) = by_id(visit, text).await? {
        return Ok(http::redirect(&path));
    }
    let request = pb::ListWalletsRequest { player_id: text.to_owned(), all_currencies: true, ..Default::default() };
    let wallets = found(call!(visit, wallets.list_wallets(request)))?.unwrap_or_default().wallets;
    let currency = wallets.iter().map(|wallet| wallet.currency.as_str()).min();
    let tables = found(by_name(visit, &text.to_lowercase()).await)?.unwrap_or_default();
    let content = match (currency, &tables[..]) {
        (Some(currency), []) => {
            return Ok(http::redirect(&http::url("/player", &[("id", text), ("currency", currency)])));
        }
        (None, [table]) => return Ok(http::redirect(&format!("/tables/{}", table.table_id))),
        (None, []) => html! {
            section.panel { p.empty {
                "Nothing that you may see matches. Enter the whole id of a hand, table or player, or a part of the "
                "name of an open table. In a player's id, upper and lower case differ."
            } }
            @if visit.may("SuspendPlayer") && PlayerId::new(text).is_some() {
                p { "To suspend somebody who has no wallet yet, open their page: " (links::player(visit, text, "")) }
            }
        },
        _ => html! {
            @if let Some(currency) = currency { (parts::panel("Player", Ok(links::player(visit, text, currency)))) }
            (parts::panel("Tables", Ok(lobby::list(visit, &tables, ""))))
            @if tables.len() == MAX_TABLES { p.muted { "More tables may match. Enter more of the name." } }
        },
    };
    Ok(layout::page(visit, "Search", &html! { h1 { "Search for “" (words::text(text)) "”" } (content) }))
}

/// Maps an error to `None` if the item does not exist, its ID is invalid, or the visitor may not see it.
fn found<T>(answer: Answer<T>) -> Answer<Option<T>> {
    match answer {
        Err(problem) if matches!(problem.kind, ProblemKind::Failed | ProblemKind::NotAuthenticated) => Err(problem),
        answer => Ok(answer.ok()),
    }
}

async fn by_id(visit: &Visit, text: &str) -> Answer<Option<String>> {
    let Ok(id) = uuid::Uuid::try_parse(text) else { return Ok(None) };
    let hand = pb::GetHandHistoryRequest { hand_id: id.to_string(), as_player: visit.as_player() };
    if found(call!(visit, histories.get_hand_history(hand)))?.is_some() {
        return Ok(Some(format!("/hands/{id}")));
    }
    let table = pb::GetTableRequest { table_id: id.to_string(), as_player: visit.as_player() };
    Ok(found(call!(visit, tables.get_table(table)))?.map(|_| format!("/tables/{id}")))
}

async fn by_name(visit: &Visit, part: &str) -> Answer<Vec<pb::TableSummary>> {
    let matches = |table: &pb::TableSummary| {
        words::table_name(&table.table_id, table.settings.as_ref()).to_lowercase().contains(part)
    };
    let (mut tables, mut page_token) = (Vec::new(), String::new());
    loop {
        let request = pb::ListTablesRequest { page_token, page_size: 500, all_currencies: true, ..Default::default() };
        let page = call!(visit, tables.list_tables(request))?;
        tables.extend(page.tables.into_iter().filter(matches).take(MAX_TABLES - tables.len()));
        page_token = page.next_page_token;
        if page_token.is_empty() || tables.len() == MAX_TABLES {
            return Ok(tables);
        }
    }
}
