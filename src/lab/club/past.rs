//! Plays three days of hands in a few seconds, on a simulated clock.
//!
//! The cards and the actions are always the same, so the cheaters are always detected. Each hand delays the start of
//! the demo, so the history has only slightly more hands than detection needs.

use std::sync::Arc;

use anyhow::{Context, Result};
use chacha20::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use super::cast::{Bot, CASH_TABLES, HIGH, LOW, MIDDLE, Venue, chips, player_id};
use super::desk::{BUY_IN, Desk, act, bot_to_act};
use crate::dealer::{Dealer, Decks, TableRequest};
use crate::engine::{Action, Chips, Street, TableCommand, TableSettings, View, Viewer};
use crate::fairness::SealingKey;
use crate::lab::players;
use crate::lab::room::{Cheat, Turn};
use crate::ledger::TableId;
use crate::store::Store;
use crate::world::World;

/// A seed that produces side pots and clearly flags the cheaters. `tests/service/cli/web_demo.rs` checks the margin.
const SEED: u64 = 3;
const SECOND: i64 = 1_000_000;
const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;
const BANKROLL: Chips = chips(10_000);
/// The buy-in of each session's first player, in small bets. The short stack causes side pots and rebuys.
const SHORT_BUY_IN: i64 = 5;
/// The table and the number of the hand that is voided.
const VOIDED: (TableId, u64) = (MIDDLE.id, 5);

/// Each cheater's name, method and partner.
const CHEATERS: [(&str, Cheat, &str); 2] = [("Max", Cheat::BuildAndFold, "Rita"), ("Rita", Cheat::Collect, "Max")];

/// For each session: how long ago it began, its table, its number of hands, and its players. The cheaters also play
/// apart, because the report compares the hands that they share with their other hands.
const SESSIONS: [(i64, Venue, u64, &[&str]); 12] = [
    (71 * HOUR, LOW, 16, &["Bela", "Ada", "Max", "Chen"]),
    (66 * HOUR, MIDDLE, 16, &["Emil", "Rita", "Gus", "Juno"]),
    (59 * HOUR, HIGH, 20, &["Hana", "Max", "Rita"]),
    (51 * HOUR, MIDDLE, 16, &["Ivo", "Fay", "Max"]),
    (46 * HOUR, LOW, 16, &["Chen", "Rita", "Ada"]),
    (40 * HOUR, HIGH, 20, &["Dora", "Rita", "Max"]),
    (29 * HOUR, HIGH, 16, &["Gus", "Max", "Juno"]),
    (23 * HOUR, MIDDLE, 16, &["Bela", "Ivo", "Rita"]),
    (16 * HOUR, HIGH, 20, &["Juno", "Max", "Rita"]),
    (7 * HOUR, MIDDLE, 16, &["Emil", "Dora", "Max"]),
    (2 * HOUR, HIGH, 16, &["Fay", "Hana", "Rita"]),
    (15 * MINUTE, LOW, 6, &["Bela", "Chen", "Gus", "Ada", "Emil"]),
];

/// Fills an empty store with the club's history. The store must take its time from `world`, a [`World::settable`],
/// whose clock is reset to real time afterwards. The records mark the decks as scripted.
pub(crate) async fn play_past(store: Arc<dyn Store>, world: &World, key: SealingKey) -> Result<()> {
    let script = |table: TableId, hand| Some(players::deck(SEED + u64::from(table.0[0]), hand));
    let dealer = Arc::new(Dealer::new(store, world.clone(), key, Decks::Scripted(Arc::new(script))));
    let (desk, end) = (Desk { dealer, world: world.clone() }, world.now());
    let mut past = Past { desk, end, random: ChaCha8Rng::seed_from_u64(SEED) };
    world.set_clock(Some(end - 72 * HOUR));
    past.open().await?;
    for (ago, venue, hands, names) in SESSIONS {
        world.set_clock(Some(world.now().max(end - ago)));
        past.session(venue.id, hands, names).await?;
    }
    past.desk.change(HIGH.id, TableCommand::CollectRake).await?;
    world.set_clock(None);
    Ok(())
}

struct Past {
    desk: Desk,
    /// The real time when the simulation began. The simulated clock stops here, so the reset never moves it backwards.
    end: i64,
    random: ChaCha8Rng,
}

impl Past {
    /// Advances the clock by a random time that averages `seconds`.
    fn wait(&mut self, seconds: i64) {
        let micros = seconds * self.random.random_range(SECOND / 3..SECOND * 5 / 3);
        self.desk.world.set_clock(Some(self.end.min(self.desk.world.now() + micros)));
    }

    async fn open(&mut self) -> Result<()> {
        for venue in CASH_TABLES {
            self.wait(60);
            self.desk.create(venue.id, TableSettings { deal_after_ms: None, ..venue.cash() }).await?;
        }
        for bot in Bot::all() {
            self.wait(120);
            self.desk.fund(player_id(bot.name), BANKROLL).await?;
        }
        Ok(())
    }

    async fn session(&mut self, table: TableId, hands: u64, names: &[&str]) -> Result<()> {
        for (index, name) in names.iter().enumerate() {
            self.wait(10);
            self.desk.seat(table, name, if index == 0 { SHORT_BUY_IN } else { BUY_IN }).await?;
        }
        for _ in 0..hands {
            self.wait(6);
            let now = self.desk.table(table, &Viewer::Public).await?;
            self.desk.refresh_bots(&now).await?;
            self.hand(table, now.next_hand).await?;
        }
        for name in names {
            self.wait(10);
            self.desk.change(table, TableCommand::LeaveSeat { player: player_id(name), after_hand: false }).await?;
        }
        Ok(())
    }

    /// Plays one hand. Uses the auditor's view, which saves a read per action and is harmless because scripted decks
    /// are not secret. A [`Turn`] takes only the acting player's down cards from the view.
    async fn hand(&mut self, table: TableId, number: u64) -> Result<()> {
        let mut hand = self.desk.play(table, TableRequest::Deal { hand: number }, &Viewer::Auditor).await?;
        while let Some((bot, seat)) = bot_to_act(&hand.view) {
            let request = if (table, number) == VOIDED && hand.tip.seq.0 > 2 {
                self.wait(20);
                TableRequest::Void { hand: number, reason: "A player's app did not show the cards.".into() }
            } else {
                let action = self.decide(bot, &hand.view).context("the hand has no player to act")?;
                let is_hard = hand.view.street >= Street::Fifth && action != Action::Check;
                self.wait(if is_hard { 6 } else { 2 });
                act(&hand, seat, action)
            };
            hand = self.desk.play(table, request, &Viewer::Auditor).await?;
        }
        Ok(())
    }

    fn decide(&mut self, bot: Bot, view: &View) -> Option<Action> {
        let turn = Turn::of_view(view)?;
        let honest = bot.style.act(&turn, &mut self.random);
        let cheated = CHEATERS.into_iter().find(|(name, ..)| *name == bot.name).and_then(|(_, cheat, partner)| {
            let partner = view.seats.iter().find(|seat| seat.player == player_id(partner))?;
            let cards = partner.board.iter().chain(&partner.down).copied().collect();
            Some(cheat.act(&turn, honest, partner.seat, cards, &mut self.random))
        });
        Some(cheated.unwrap_or(honest))
    }
}
