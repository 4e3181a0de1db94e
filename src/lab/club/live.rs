//! Runs the club's bots in real time, at any table where they are seated.
//!
//! The visitor (the person using the demo) also has staff roles, and can change anything at any moment. The bots
//! therefore keep no state: each step reads the table again, and a rejected step is dropped.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use chacha20::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::local_client::{BUY_IN_BETS, LocalClient, action_request, bot_to_act};
use super::roster::{CASH_TABLES, CUP_TABLE, CUT_TABLE, LOW_STAKES, VISITOR, chips, player_id};
use crate::client::Client;
use crate::cutter::spawn_bot_cutters;
use crate::dealer::{Dealer, TableResponse};
use crate::engine::{Chips, TableCommand, TableSettings, Viewer};
use crate::lab::strategy::Turn;
use crate::ledger::{TableId, WalletKey};
use crate::world::World;

const VISITOR_CHIPS: Chips = chips(10_000);
/// The interval at which a table is polled. It adds to each bot's thinking time.
const TABLE_POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The interval at which the store is polled for new tables.
const DISCOVERY_INTERVAL: Duration = Duration::from_secs(2);
const CUT_TIME_MS: u32 = 1000;
const MAX_TABLES: u32 = 1000;

/// Seats the bots of the demo and makes them play in real time.
pub(crate) struct LiveClub(LocalClient);

impl LiveClub {
    /// Funds the visitor and seats the bots. `generate_history` must already have filled the dealer's store.
    pub async fn open(dealer: Arc<Dealer>, world: World) -> Result<LiveClub> {
        let client = LocalClient { dealer, world };
        client.fund_wallet(WalletKey::in_default_currency(&player_id(VISITOR)), VISITOR_CHIPS).await?;
        client.create_table(CUP_TABLE.id, CUP_TABLE.tournament_settings(client.dealer.time())).await?;

        for club_table in CASH_TABLES {
            let cut_time_ms = if club_table.id == CUT_TABLE.id { CUT_TIME_MS } else { 0 };
            client
                .change_table(
                    club_table.id,
                    TableCommand::ChangeSettings(TableSettings { cut_time_ms, ..club_table.cash_settings() }),
                )
                .await?;
        }

        for club_table in CASH_TABLES.into_iter().chain([CUP_TABLE]) {
            for name in club_table.regulars {
                client.seat_bot(club_table.id, name, BUY_IN_BETS).await?;
            }
        }
        Ok(LiveClub(client))
    }

    /// Plays until the future is dropped or the store fails. `seed` determines the bots' choices, but never the cards.
    /// The bots cut the deck through `client`, as a player's program does.
    pub async fn play(self, client: Client, seed: u64) -> Result<()> {
        let _cutters =
            spawn_bot_cutters(&client, CUT_TABLE.id, CUT_TABLE.regulars.iter().copied().map(player_id).collect());
        let mut known = BTreeSet::new();
        let mut tables = JoinSet::new();
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        loop {
            for row in self.0.dealer.store().tables(None, MAX_TABLES).await? {
                if known.insert(row.key) {
                    tables.spawn(run_table_bots(self.0.clone(), row.key, ChaCha8Rng::from_rng(&mut random)));
                }
            }
            tables.try_join_next().transpose()?;
            sleep(DISCOVERY_INTERVAL).await;
        }
    }
}

/// Runs the bots at one table until the table is closed.
async fn run_table_bots(client: LocalClient, id: TableId, mut random: ChaCha8Rng) {
    loop {
        sleep(TABLE_POLL_INTERVAL).await;
        let result = match client.get_table(id, &Viewer::Public).await {
            Ok(table) if table.state.closed => return,
            Ok(table) => Box::pin(advance_table(&client, &table, &mut random)).await,
            Err(error) => Err(error),
        };
        if let Err(error) = result {
            tracing::debug!(%error, "a bot's request was refused");
        }
    }
}

/// Plays one bot's turn, or prepares the table if no hand is open. A bot decides from its own view, so it never sees
/// the visitor's down cards.
async fn advance_table(client: &LocalClient, table: &TableResponse, random: &mut ChaCha8Rng) -> Result<()> {
    let Some(hand) = table.hand.as_ref().filter(|hand| hand.ended_at.is_none()) else {
        client.prepare_bots(table).await?;
        return reseat_bot_if_needed(client, table).await;
    };
    let Some((bot, seat)) = bot_to_act(&hand.view) else { return Ok(()) };
    let own = Box::pin(client.dealer.hand(hand.id, &Viewer::Player(seat.player.clone()))).await?;
    let action = bot.style.choose_action(&Turn::from_view(&own.view).context("the hand has no player to act")?, random);
    let millis = random.random_range(if table.id == LOW_STAKES.id { 150..450 } else { 400..1300 });
    sleep(Duration::from_millis(millis)).await;
    client.send_hand_request(table.id, action_request(hand, seat, action), &Viewer::Public).await.map(drop)
}

/// Seats a bot again after it was removed from its usual cash table, but only if that table has too few players for a
/// hand.
async fn reseat_bot_if_needed(client: &LocalClient, table: &TableResponse) -> Result<()> {
    let seated: Vec<_> =
        table.state.seats.iter().filter_map(|(_, occupant)| Some(occupant.as_ref()?.player.clone())).collect();
    let regulars = CASH_TABLES
        .into_iter()
        .find(|club_table| club_table.id == table.id)
        .map_or(&[][..], |club_table| club_table.regulars);
    let absent = regulars.iter().find(|name| !seated.contains(&player_id(name)));
    match absent {
        Some(name) if seated.len() < 2 && !table.state.closing => client.seat_bot(table.id, name, BUY_IN_BETS).await,
        _ => Ok(()),
    }
}
