//! Lists of wallets.

use maud::{Markup, html};

use super::filter;
use crate::console::html::{links, parts, words};
use crate::console::http::Answer;
use crate::console::layout;
use crate::console::visit::Visit;
use crate::pb;

pub async fn page(visit: &Visit) -> Answer {
    let request = request(visit);
    let content = html! {
        div.heading {
            h1 { "Players" }
            (links::form(visit, "Deposit", "deposit", "Deposit", &[("currency", visit.params.get("currency"))]))
        }
        (filter::form(visit, &[("currency", "Currency")], &[]).await)
        (parts::panel("Wallets", list(visit, request).await))
    };
    Ok(layout::page(visit, "Players", &content))
}

pub async fn list(visit: &Visit, request: pb::ListWalletsRequest) -> Answer<Markup> {
    let request = pb::ListWalletsRequest { page_token: visit.param("wallets"), ..request };
    let is_of_all = request.player_id.is_empty();
    let page = call!(visit, wallets.list_wallets(request))?;
    let row = |wallet: &pb::Wallet| {
        let player = links::player(visit, &wallet.player_id, &wallet.currency);
        [player, parts::plain(words::currency(&wallet.currency)), parts::amount(wallet.balance)]
    };
    let none = "No wallet yet. A player's first deposit makes one.";
    Ok(html! {
        @let rows = page.wallets.iter().map(row);
        @if page.wallets.iter().all(|wallet| wallet.currency.is_empty()) {
            (parts::list(["Player", "#Balance"], rows.map(|[player, _, balance]| [player, balance]), none))
        } @else { (parts::list(["Player", "Currency", "#Balance"], rows, none)) }
        (links::pager(visit, "wallets", &page.next_page_token))
        @if is_of_all && !page.wallets.is_empty() { (links::csv_of(visit, "wallets", &["currency"])) }
    })
}

pub fn request(visit: &Visit) -> pb::ListWalletsRequest {
    pb::ListWalletsRequest { currency: visit.param("currency"), page_size: 50, ..Default::default() }
}
