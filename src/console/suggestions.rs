//! Loads the players and currencies that forms and filters suggest. If loading fails, the visitor can still type a
//! value.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::context::{CurrencyList, PageContext};
use crate::identity::Role;
use crate::pb;

/// The number of wallets to read, in a single call. The API can neither search wallets nor list currencies.
const MAX_WALLETS: i32 = 1000;

#[derive(Default)]
pub(super) struct Suggestions {
    /// The sorted player IDs, including the house. Empty if the visitor is a player.
    pub players: Vec<String>,
    pub has_more_players: bool,
    pub currencies: CurrencyList,
    /// Whether a named currency may be in use, or is specified in the request's parameters.
    pub has_currencies: bool,
}

impl Suggestions {
    pub async fn load(context: &PageContext) -> Suggestions {
        let Some(page) = list_wallets(context, "").await else {
            // Show the currency field to be safe: hiding it could send chips to the wrong wallet.
            let currencies = CurrencyList { is_partial: true, ..CurrencyList::default() };
            return Suggestions { currencies, has_currencies: true, ..Suggestions::default() };
        };
        let currencies = rank_currencies(&page, list_currencies_of_tables(context).await, |_| 1);
        let has_currencies = currencies.may_have_named()
            || ["currency", "settings.currency"].iter().any(|name| context.params.has(name));

        let mut players: Vec<_> = page.wallets.into_iter().map(|wallet| wallet.player_id).collect();
        players.dedup();
        if context.has_role(Role::Player) {
            players.clear();
        }
        Suggestions { players, has_more_players: !page.next_page_token.is_empty(), currencies, has_currencies }
    }
}

/// Lists the currencies of a player's wallets. For a player without one, or an empty ID, it lists those of the room.
pub(super) async fn list_currencies(context: &PageContext, player: &str) -> CurrencyList {
    if !player.is_empty()
        && let Some(page) = list_wallets(context, player).await
        && !page.wallets.is_empty()
    {
        // A player has one wallet in each currency, so the number of its transfers decides.
        return rank_currencies(&page, Vec::new(), |wallet| wallet.seq.into());
    }
    Suggestions::load(context).await.currencies
}

async fn list_wallets(context: &PageContext, player: &str) -> Option<pb::ListWalletsResponse> {
    let player_id = player.to_owned();
    let request =
        pb::ListWalletsRequest { player_id, all_currencies: true, page_size: MAX_WALLETS, ..Default::default() };
    call!(context, wallets.list_wallets(request)).ok()
}

/// Lists the currencies of the newest open tables.
async fn list_currencies_of_tables(page: &PageContext) -> Vec<String> {
    if !page.may_call("ListTables") {
        return Vec::new();
    }
    let request = pb::ListTablesRequest { all_currencies: true, ..Default::default() };
    let tables = call!(page, tables.list_tables(request)).unwrap_or_default().tables;
    tables.into_iter().filter_map(|table| Some(table.settings?.currency)).collect()
}

/// Orders the currencies by the total weight of their wallets.
fn rank_currencies(
    page: &pb::ListWalletsResponse,
    of_tables: Vec<String>,
    weight: fn(&pb::Wallet) -> i64,
) -> CurrencyList {
    let mut totals: BTreeMap<String, i64> = of_tables.into_iter().map(|name| (name, 0)).collect();
    for wallet in &page.wallets {
        *totals.entry(wallet.currency.clone()).or_default() += weight(wallet);
    }

    let mut ranked = Vec::from_iter(totals);
    ranked.sort_by_key(|(_, total)| Reverse(*total));
    let names = ranked.into_iter().map(|(name, _)| name).collect();
    CurrencyList { names, is_partial: !page.next_page_token.is_empty() }
}
