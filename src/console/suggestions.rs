//! Loads the players and currencies that forms and filters suggest. If loading fails, the visitor can still type a
//! value.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::context::{CurrencyList, PageContext};
use crate::client::RoomCurrencies;
use crate::identity::Role;
use crate::ledger::PRIZE_POOL;
use crate::pb;

/// The number of wallets to read, in a single call. The API cannot search wallets.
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
        let currencies = list_currencies(context, "").await;
        let has_currencies = currencies.may_have_named()
            || ["currency", "settings.currency"].iter().any(|name| context.params.has(name));
        if context.has_role(Role::Player) {
            return Suggestions { currencies, has_currencies, ..Suggestions::default() };
        }

        let page = list_wallets(context, "").await;
        let players = page.wallets.into_iter().map(|wallet| wallet.player_id).filter(|id| id != PRIZE_POOL);
        let players = BTreeSet::from_iter(players).into_iter().collect();
        Suggestions { players, has_more_players: !page.next_page_token.is_empty(), currencies, has_currencies }
    }
}

/// Lists the cash currencies of a player's wallets. For a player without one, or an empty ID, it lists the room's.
pub(super) async fn list_currencies(context: &PageContext, player: &str) -> CurrencyList {
    let read = |player| {
        RoomCurrencies::read(player, |request| async move { call!(context, wallets.list_currencies(request)) })
    };
    let (player, room) = match read(player).await {
        Ok(own) if own.cash.is_empty() && !player.is_empty() => ("", read("").await),
        room => (player, room),
    };
    // Show the currency field to be safe: hiding it could send chips to the wrong wallet.
    let Ok(room) = room else { return CurrencyList { is_partial: true, ..CurrencyList::default() } };

    let mut list = rank_currencies(context, &room, player).await;
    if context.has_role(Role::Player) && player.is_empty() && !list.may_have_named() {
        list.is_partial = sees_table_in_named_currency(context).await;
    }
    list
}

async fn rank_currencies(context: &PageContext, room: &RoomCurrencies, player: &str) -> CurrencyList {
    let main: BTreeSet<&str> = room.main_currencies().map(|cash| cash.name.as_str()).collect();
    let mut weights = BTreeMap::<String, i64>::new();
    if main.len() > 1 {
        for wallet in list_wallets(context, player).await.wallets {
            // A player has one wallet in each currency, so the number of its transfers decides.
            *weights.entry(wallet.currency).or_default() += if player.is_empty() { 1 } else { wallet.seq.into() };
        }
    }

    // A currency without a table may be a typing error, or the chips of a tournament that has not begun.
    let mut ranked = Vec::from_iter(&room.cash);
    ranked.sort_by_key(|cash| Reverse((main.contains(&*cash.name), cash.has_table, weights.get(&cash.name))));
    CurrencyList {
        names: ranked.into_iter().map(|cash| cash.name.clone()).collect(),
        is_partial: room.tournament_count > 0,
        implied: room.implied().map(str::to_owned),
        main_count: main.len(),
        is_declared: room.cash.iter().any(|cash| cash.declared),
    }
}

/// Returns the first wallets, or none if the call fails.
async fn list_wallets(context: &PageContext, player: &str) -> pb::ListWalletsResponse {
    let player_id = player.to_owned();
    let request =
        pb::ListWalletsRequest { player_id, all_currencies: true, page_size: MAX_WALLETS, ..Default::default() };
    call!(context, wallets.list_wallets(request)).unwrap_or_default()
}

/// A player is told only her own currencies, but the newest open tables show whether the room has others.
async fn sees_table_in_named_currency(page: &PageContext) -> bool {
    let request = pb::ListTablesRequest { all_currencies: true, ..Default::default() };
    let tables = call!(page, tables.list_tables(request)).unwrap_or_default().tables;
    tables.iter().filter_map(|table| table.settings.as_ref()).any(|settings| !settings.currency.is_empty())
}
