//! Selects the currency of a page or a file that shows one at a time. No sum crosses currencies, so a page that assumed
//! the default one would look empty in a room that does not use it.

use super::context::PageContext;
use super::html::format::currency_label;
use super::suggestions::list_currencies;
use crate::identity::Role;
use crate::pb;

/// The pages and files that show one currency of the room.
const OF_THE_ROOM: [&str; 8] = ["", "rake", "players", "wallets", "books", "results", "suspicious", "quick-losses"];
/// Those that show one currency of a player, with the parameter that names the player.
const OF_A_PLAYER: [(&str, &str); 4] = [("player", "id"), ("sessions", "id"), ("statement", "id"), ("pair", "a")];

/// Sets the parameter `currency` if the page needs one, and lists the others. It stays empty only if there is no named
/// currency.
pub(super) async fn select_currency(page: &mut PageContext) {
    let name = page.path.trim_matches('/').trim_end_matches(".csv");
    let player = match OF_A_PLAYER.iter().find(|(known, _)| *known == name) {
        Some((_, parameter)) => page.param(parameter),
        // A player's first page shows all of their currencies.
        None if name.is_empty() && page.has_role(Role::Player) => return,
        None if OF_THE_ROOM.contains(&name) => String::new(),
        None => return,
    };

    if name == "results" && page.params.has("table") {
        let currency = fetch_currency_of_table(page).await;
        return page.params.set("currency", currency);
    }

    page.currencies = list_currencies(page, &player).await;
    if page.params.has("other_currency") {
        page.params.set("currency", page.param("other_currency"));
        page.params.set("other_currency", "");
    } else if page.currency().is_empty() && needs_label(page, &player).await {
        // A script that downloads a file sees no list, so its currency must not change with the number of wallets.
        let is_file = page.path.rsplit_once('.').is_some_and(|(_, extension)| extension == "csv");
        let implied = page.currencies.implied.as_deref().filter(|_| is_file);
        let currency = implied.unwrap_or_else(|| page.currencies.choose(&page.remembered_currency));
        page.params.set("currency", currency_label(currency));
    }
}

/// A player with only the default currency may be in a room that has others.
async fn needs_label(page: &PageContext, player: &str) -> bool {
    page.currencies.may_have_named() || (!player.is_empty() && list_currencies(page, "").await.may_have_named())
}

/// Returns an empty string if the call fails, because the page's own call then reports why.
async fn fetch_currency_of_table(page: &PageContext) -> String {
    let request = pb::GetTableRequest { table_id: page.param("table"), ..Default::default() };
    let table = call!(page, tables.get_table(request)).unwrap_or_default().table;
    table.and_then(|table| table.settings).unwrap_or_default().currency
}
