//! The players and currencies that a form or a filter offers. If they cannot be read, the visitor can still type.

use super::visit::Visit;
use crate::identity::Role;
use crate::pb;

/// One call's worth. The API cannot search wallets, and has no list of currencies.
const WALLETS: i32 = 1000;

#[derive(Default)]
pub(super) struct Known {
    /// In order, with the house. Empty for a player.
    pub players: Vec<String>,
    pub has_more_players: bool,
    /// Whether a currency with a name is in use, or is asked for.
    pub has_currencies: bool,
}

impl Known {
    pub async fn read(visit: &Visit) -> Known {
        let request = pb::ListWalletsRequest { all_currencies: true, page_size: WALLETS, ..Default::default() };
        let Ok(page) = call!(visit, wallets.list_wallets(request)) else {
            // A hidden field could send chips to the wrong wallet.
            return Known { has_currencies: true, ..Known::default() };
        };
        let has_currencies = ["currency", "settings.currency"].iter().any(|name| visit.params.has(name))
            || page.wallets.iter().any(|wallet| !wallet.currency.is_empty())
            || (visit.may("ListTables") && has_table_with_currency(visit).await);
        let mut players: Vec<_> = page.wallets.into_iter().map(|wallet| wallet.player_id).collect();
        players.dedup();
        if visit.is(Role::Player) {
            players.clear();
        }
        Known { players, has_more_players: !page.next_page_token.is_empty(), has_currencies }
    }
}

async fn has_table_with_currency(visit: &Visit) -> bool {
    let request = pb::ListTablesRequest { all_currencies: true, ..Default::default() };
    let tables = call!(visit, tables.list_tables(request)).unwrap_or_default().tables;
    tables.into_iter().filter_map(|table| table.settings).any(|settings| !settings.currency.is_empty())
}
