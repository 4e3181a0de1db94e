//! Loads the players and currencies that forms and filters suggest. If loading fails, the visitor can still type a
//! value.

use super::context::PageContext;
use crate::identity::Role;
use crate::pb;

/// The number of wallets to read, in a single call. The API can neither search wallets nor list currencies.
const MAX_WALLETS: i32 = 1000;

#[derive(Default)]
pub(super) struct Suggestions {
    /// The sorted player IDs, including the house. Empty if the visitor is a player.
    pub players: Vec<String>,
    pub has_more_players: bool,
    /// Whether a named currency may be in use, or is specified in the request's parameters.
    pub has_currencies: bool,
}

impl Suggestions {
    pub async fn load(context: &PageContext) -> Suggestions {
        let request = pb::ListWalletsRequest { all_currencies: true, page_size: MAX_WALLETS, ..Default::default() };
        let Ok(page) = call!(context, wallets.list_wallets(request)) else {
            // Show the currency field to be safe: hiding it could send chips to the wrong wallet.
            return Suggestions { has_currencies: true, ..Suggestions::default() };
        };
        let has_more_players = !page.next_page_token.is_empty();
        let has_currencies = ["currency", "settings.currency"].iter().any(|name| context.params.has(name))
            || has_more_players
            || page.wallets.iter().any(|wallet| !wallet.currency.is_empty())
            || (context.may_call("ListTables") && has_table_with_currency(context).await);
        let mut players: Vec<_> = page.wallets.into_iter().map(|wallet| wallet.player_id).collect();
        players.dedup();
        if context.has_role(Role::Player) {
            players.clear();
        }
        Suggestions { players, has_more_players, has_currencies }
    }
}

async fn has_table_with_currency(page: &PageContext) -> bool {
    let request = pb::ListTablesRequest { all_currencies: true, ..Default::default() };
    let tables = call!(page, tables.list_tables(request)).unwrap_or_default().tables;
    tables.into_iter().filter_map(|table| table.settings).any(|settings| !settings.currency.is_empty())
}
