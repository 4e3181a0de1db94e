//! Lists of wallets.

use maud::{Html, html};

use super::filter;
use crate::console::context::PageContext;
use crate::console::html::{format, links, widgets};
use crate::console::http::PageResult;
use crate::console::layout;
use crate::pb;

pub async fn page(page: &PageContext) -> PageResult {
    let request = list_wallets_request(page);
    let content = html! {
        div.heading {
            h1 { "Players" }
            (links::form_button(page, "Deposit", "deposit", "Deposit", &[("currency", page.currency())]))
        }
        (filter::render(page, &[("currency", "Currency")], &[]).await)
        (widgets::panel("Wallets", render_list(page, request).await))
    };
    Ok(layout::render_page(page, "Players", &content))
}

pub async fn render_list(context: &PageContext, request: pb::ListWalletsRequest) -> PageResult<Html> {
    let request = pb::ListWalletsRequest { page_token: context.param("wallets"), ..request };
    let is_for_all_players = request.player_id.is_empty();
    let page = call!(context, wallets.list_wallets(request))?;

    let rows = page.wallets.iter().map(|wallet| {
        let player = links::player(context, &wallet.player_id, &wallet.currency);
        [player, widgets::plain_text(format::currency_label(&wallet.currency)), widgets::amount(wallet.balance)]
    });

    let in_currency = if is_for_all_players { context.in_currency() } else { String::new() };
    let none = &format!("No wallet{in_currency} yet. A player's first deposit makes one.");
    Ok(html! {
        @if in_currency.is_empty() && page.wallets.iter().all(|wallet| wallet.currency.is_empty()) {
            (widgets::data_table(["Player", "#Balance"], rows.map(|[player, _, balance]| [player, balance]), none))
        } @else { (widgets::data_table(["Player", "Currency", "#Balance"], rows, none)) }
        (links::pager(context, "wallets", &page.next_page_token))
        @if is_for_all_players && !page.wallets.is_empty() {
            (links::csv_button_with_params(context, "wallets", &["currency"]))
        }
    })
}

pub fn list_wallets_request(page: &PageContext) -> pb::ListWalletsRequest {
    pb::ListWalletsRequest { currency: page.param("currency"), page_size: 50, ..Default::default() }
}
