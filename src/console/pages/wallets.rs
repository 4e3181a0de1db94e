//! Lists of wallets.

use maud::{Markup, html};

use crate::console::html::{links, parts, words};
use crate::console::http::Answer;
use crate::console::layout;
use crate::console::visit::Visit;
use crate::pb;

pub async fn page(visit: &Visit) -> Answer {
    let request = pb::ListWalletsRequest { currency: visit.param("currency"), page_size: 50, ..Default::default() };
    let content = html! {
        div.heading {
            h1 { "Players" }
            (links::form(visit, "Deposit", "deposit", "Deposit", &[("currency", visit.params.get("currency"))]))
        }
        (parts::filter(visit, &[("currency", "Currency")], &[]))
        (parts::panel("Wallets", list(visit, request).await))
    };
    Ok(layout::page(visit, "Players", &content))
}

pub async fn list(visit: &Visit, request: pb::ListWalletsRequest) -> Answer<Markup> {
    let request = pb::ListWalletsRequest { page_token: visit.param("wallets"), ..request };
    let page = call!(visit, wallets.list_wallets(request))?;
    let row = |wallet: &pb::Wallet| {
        let player = links::player(visit, &wallet.player_id, &wallet.currency);
        [player, parts::plain(words::currency(&wallet.currency)), parts::amount(wallet.balance)]
    };
    let none = "No wallet yet. A player's first deposit makes one.";
    Ok(html! {
        (parts::list(["Player", "Currency", "#Balance"], page.wallets.iter().map(row), none))
        (links::pager(visit, "wallets", &page.next_page_token))
    })
}
