//! Plays three days of hands in a few seconds, on a simulated clock.
//!
//! The cards and the actions are always the same, so the cheaters are always detected. Every extra hand delays the
//! start of the demo, so the history has only a few more hands than are needed to detect them.

use std::sync::Arc;

use anyhow::{Context, Result};
use chacha20::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use super::local_client::{BUY_IN_BETS, LocalClient, action_request, bot_to_act};
use super::roster::{Bot, CASH_TABLES, ClubTable, HIGH_STAKES, LOW_STAKES, MID_STAKES, chips, player_id};
use crate::dealer::{Dealer, Decks, TableRequest};
use crate::engine::{Action, Chips, Street, TableCommand, TableSettings, View, Viewer};
use crate::fairness::SealingKey;
use crate::lab::players;
use crate::lab::strategy::{Cheat, Turn};
use crate::ledger::{TableId, WalletKey};
use crate::store::Store;
use crate::world::World;

/// A seed for which the history has side pots and the cheaters are clearly detected. `tests/service/cli/web_demo.rs`
/// checks that they are detected with a safe margin.
const SEED: u64 = 3;
const SECOND: i64 = 1_000_000;
const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;
const BANKROLL: Chips = chips(10_000);
/// The buy-in of each session's first player, in small bets. It is low in order to cause side pots and rebuys.
const SHORT_BUY_IN: i64 = 5;
/// The table and the number of the hand that is voided.
const VOIDED_HAND: (TableId, u64) = (MID_STAKES.id, 5);

/// Each cheater's name, method and partner.
const CHEATERS: [(&str, Cheat, &str); 2] = [("Max", Cheat::BuildAndFold, "Rita"), ("Rita", Cheat::Collect, "Max")];

/// For each session: how long ago it began, its table, its number of hands, and its players. Each cheater also plays
/// without the other, because the fraud report compares the hands that they play together with their other hands.
const SESSIONS: [(i64, ClubTable, u64, &[&str]); 12] = [
    (71 * HOUR, LOW_STAKES, 16, &["Bela", "Ada", "Max", "Chen"]),
    (66 * HOUR, MID_STAKES, 16, &["Emil", "Rita", "Gus", "Juno"]),
    (59 * HOUR, HIGH_STAKES, 20, &["Hana", "Max", "Rita"]),
    (51 * HOUR, MID_STAKES, 16, &["Ivo", "Fay", "Max"]),
    (46 * HOUR, LOW_STAKES, 16, &["Chen", "Rita", "Ada"]),
    (40 * HOUR, HIGH_STAKES, 20, &["Dora", "Rita", "Max"]),
    (29 * HOUR, HIGH_STAKES, 16, &["Gus", "Max", "Juno"]),
    (23 * HOUR, MID_STAKES, 16, &["Bela", "Ivo", "Rita"]),
    (16 * HOUR, HIGH_STAKES, 20, &["Juno", "Max", "Rita"]),
    (7 * HOUR, MID_STAKES, 16, &["Emil", "Dora", "Max"]),
    (2 * HOUR, HIGH_STAKES, 16, &["Fay", "Hana", "Rita"]),
    (15 * MINUTE, LOW_STAKES, 6, &["Bela", "Chen", "Gus", "Ada", "Emil"]),
];

/// Fills an empty store with the club's history. `world` must be a [`World::with_settable_clock`], and the store must
/// use its clock. That clock is reset to real time afterwards. The records mark the decks as scripted.
pub(crate) async fn generate_history(store: Arc<dyn Store>, world: &World, key: SealingKey) -> Result<()> {
    let script = |table: TableId, hand| Some(players::deck(SEED + u64::from(table.0[0]), hand));
    let dealer = Arc::new(Dealer::new(store, world.clone(), key, Decks::Scripted(Arc::new(script))));
    let client = LocalClient { dealer, world: world.clone() };
    let end = world.now();
    let mut generator = HistoryGenerator { client, end, random: ChaCha8Rng::seed_from_u64(SEED) };
    world.set_clock(Some(end - 72 * HOUR));
    generator.create_tables_and_wallets().await?;
    for (ago, club_table, hands, names) in SESSIONS {
        world.set_clock(Some(world.now().max(end - ago)));
        generator.play_session(club_table.id, hands, names).await?;
    }
    generator.client.change_table(HIGH_STAKES.id, TableCommand::CollectRake).await?;
    world.set_clock(None);
    Ok(())
}

struct HistoryGenerator {
    client: LocalClient,
    /// The real time when the simulation began. The simulated clock never passes this time, so resetting the clock to
    /// real time cannot move it backwards.
    end: i64,
    random: ChaCha8Rng,
}

impl HistoryGenerator {
    /// Advances the clock by a random time that averages `seconds`.
    fn advance_clock(&mut self, seconds: i64) {
        let micros = seconds * self.random.random_range(SECOND / 3..SECOND * 5 / 3);
        self.client.world.set_clock(Some(self.end.min(self.client.world.now() + micros)));
    }

    async fn create_tables_and_wallets(&mut self) -> Result<()> {
        for club_table in CASH_TABLES {
            self.advance_clock(60);
            self.client
                .create_table(club_table.id, TableSettings { deal_after_ms: None, ..club_table.cash_settings() })
                .await?;
        }
        for bot in Bot::all() {
            self.advance_clock(120);
            self.client.fund_wallet(WalletKey::in_default_currency(&player_id(bot.name)), BANKROLL).await?;
        }
        Ok(())
    }

    async fn play_session(&mut self, table: TableId, hands: u64, names: &[&str]) -> Result<()> {
        for (index, name) in names.iter().enumerate() {
            self.advance_clock(10);
            self.client.seat_bot(table, name, if index == 0 { SHORT_BUY_IN } else { BUY_IN_BETS }).await?;
        }

        for _ in 0..hands {
            self.advance_clock(6);
            let now = self.client.get_table(table, &Viewer::Public).await?;
            self.client.prepare_bots(&now).await?;
            self.play_hand(table, now.next_hand).await?;
        }

        for name in names {
            self.advance_clock(10);
            self.client
                .change_table(table, TableCommand::LeaveSeat { player: player_id(name), after_hand: false })
                .await?;
        }
        Ok(())
    }

    /// Plays one hand. The bots share the auditor's view, which saves one read per action. This is harmless, because
    /// scripted decks are not secret and a [`Turn`] uses only the acting player's down cards.
    async fn play_hand(&mut self, table: TableId, number: u64) -> Result<()> {
        let mut hand =
            self.client.send_hand_request(table, TableRequest::Deal { hand: number }, &Viewer::Auditor).await?;
        while let Some((bot, seat)) = bot_to_act(&hand.view) {
            let request = if (table, number) == VOIDED_HAND && hand.tip.seq.0 > 2 {
                self.advance_clock(20);
                TableRequest::Void { hand: number, reason: "A player's app did not show the cards.".into() }
            } else {
                let action = self.choose_action(bot, &hand.view).context("the hand has no player to act")?;
                let is_hard = hand.view.street >= Street::Fifth && action != Action::Check;
                self.advance_clock(if is_hard { 6 } else { 2 });
                action_request(&hand, seat, action)
            };
            hand = self.client.send_hand_request(table, request, &Viewer::Auditor).await?;
        }
        Ok(())
    }

    fn choose_action(&mut self, bot: Bot, view: &View) -> Option<Action> {
        let turn = Turn::from_view(view)?;
        let honest = bot.style.choose_action(&turn, &mut self.random);
        let cheated = CHEATERS.into_iter().find(|(name, ..)| *name == bot.name).and_then(|(_, cheat, partner)| {
            let partner = view.seats.iter().find(|seat| seat.player == player_id(partner))?;
            let cards = partner.board.iter().chain(&partner.down).copied().collect();
            Some(cheat.choose_action(&turn, honest, partner.seat, cards, &mut self.random))
        });
        Some(cheated.unwrap_or(honest))
    }
}
