//! Plays for the club's bots in real time, at any table where they are seated.
//!
//! The visitor also has staff roles, and can change anything at any moment. The bots therefore keep no state: each step
//! reads the table again, and a rejected step is dropped.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use chacha20::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::cast::{CASH_TABLES, CUP, CUT_TABLE, LOW, VISITOR, chips, player_id};
use super::desk::{BUY_IN, Desk, act, bot_to_act};
use crate::client::Client;
use crate::cutter::cut_for_bots;
use crate::dealer::{Dealer, TableAnswer};
use crate::engine::{Chips, TableCommand, TableSettings, Viewer};
use crate::lab::room::Turn;
use crate::ledger::TableId;
use crate::world::World;

const VISITOR_CHIPS: Chips = chips(10_000);
/// The interval at which a table is polled. It adds to each bot's thinking time.
const LOOK: Duration = Duration::from_millis(200);
/// The interval at which the store is polled for new tables.
const ROUND: Duration = Duration::from_secs(2);
const CUT_TIME_MS: u32 = 1000;
const MOST_TABLES: u32 = 1000;

/// The club during live play.
pub(crate) struct Club(Desk);

impl Club {
    /// Funds the visitor and seats the bots. `play_past` must already have filled the dealer's store.
    pub async fn open(dealer: Arc<Dealer>, world: World) -> Result<Club> {
        let desk = Desk { dealer, world };
        desk.fund(player_id(VISITOR), VISITOR_CHIPS).await?;
        desk.create(CUP.id, CUP.tournament(desk.dealer.time())).await?;
        for venue in CASH_TABLES {
            let cut_time_ms = if venue.id == CUT_TABLE.id { CUT_TIME_MS } else { 0 };
            desk.change(venue.id, TableCommand::ChangeSettings(TableSettings { cut_time_ms, ..venue.cash() })).await?;
        }
        for venue in CASH_TABLES.into_iter().chain([CUP]) {
            for name in venue.regulars {
                desk.seat(venue.id, name, BUY_IN).await?;
            }
        }
        Ok(Club(desk))
    }

    /// Plays until the future is dropped or the store fails. `seed` determines the bots' choices, but never the cards.
    /// The bots cut the deck through `client`, as a player's program does.
    pub async fn play(self, client: Client, seed: u64) -> Result<()> {
        let _cutters = cut_for_bots(&client, CUT_TABLE.id, CUT_TABLE.regulars.iter().copied().map(player_id).collect());
        let (mut known, mut tables, mut random) = (BTreeSet::new(), JoinSet::new(), ChaCha8Rng::seed_from_u64(seed));
        loop {
            for row in self.0.dealer.store().tables(None, MOST_TABLES).await? {
                if known.insert(row.key) {
                    tables.spawn(attend(self.0.clone(), row.key, ChaCha8Rng::from_rng(&mut random)));
                }
            }
            tables.try_join_next().transpose()?;
            sleep(ROUND).await;
        }
    }
}

/// Plays for the bots of a table until it is closed.
async fn attend(desk: Desk, id: TableId, mut random: ChaCha8Rng) {
    loop {
        sleep(LOOK).await;
        let stepped = match desk.table(id, &Viewer::Public).await {
            Ok(table) if table.state.closed => return,
            Ok(table) => Box::pin(step(&desk, &table, &mut random)).await,
            Err(error) => Err(error),
        };
        if let Err(error) = stepped {
            tracing::debug!(%error, "a bot's request was refused");
        }
    }
}

/// Plays one bot's turn, or prepares the table if no hand is open. A bot decides from its own view, so it never sees
/// the visitor's down cards.
async fn step(desk: &Desk, table: &TableAnswer, random: &mut ChaCha8Rng) -> Result<()> {
    let Some(hand) = table.hand.as_ref().filter(|hand| hand.ended_at.is_none()) else {
        desk.refresh_bots(table).await?;
        return refill(desk, table).await;
    };
    let Some((bot, seat)) = bot_to_act(&hand.view) else { return Ok(()) };
    let own = Box::pin(desk.dealer.hand(hand.id, &Viewer::Player(seat.player.clone()))).await?;
    let action = bot.style.act(&Turn::of_view(&own.view).context("the hand has no player to act")?, random);
    let millis = random.random_range(if table.id == LOW.id { 150..450 } else { 400..1300 });
    sleep(Duration::from_millis(millis)).await;
    desk.play(table.id, act(hand, seat, action), &Viewer::Public).await.map(drop)
}

/// Reseats a removed bot, but only if its usual cash table has too few players for a hand.
async fn refill(desk: &Desk, table: &TableAnswer) -> Result<()> {
    let seated: Vec<_> = table.state.seats.iter().filter_map(|(_, it)| Some(it.as_ref()?.player.clone())).collect();
    let regulars = CASH_TABLES.into_iter().find(|venue| venue.id == table.id).map_or(&[][..], |venue| venue.regulars);
    let absent = regulars.iter().find(|name| !seated.contains(&player_id(name)));
    match absent {
        Some(name) if seated.len() < 2 && !table.state.closing => desk.seat(table.id, name, BUY_IN).await,
        _ => Ok(()),
    }
}
