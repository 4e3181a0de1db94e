//! The in-process client through which the club calls its dealer.

use std::sync::Arc;

use anyhow::{Context, Result};

use super::roster::{Bot, player_id};
use crate::dealer::{Dealer, HandResponse, RequestContext, RequestId, TableRequest, TableResponse};
use crate::engine::{Action, Chips, PlayerName, SeatView, TableCommand, TableSettings, View, Viewer};
use crate::ledger::{TableId, WalletKey};
use crate::world::World;

/// The usual buy-in, in small bets.
pub(super) const BUY_IN_BETS: i64 = 40;
/// A bot buys more chips when its stack falls below this many small bets.
const SHORT_STACK_BETS: i64 = 2;

/// Calls the dealer as a platform does, but without a socket.
#[derive(Clone)]
pub(super) struct LocalClient {
    pub dealer: Arc<Dealer>,
    pub world: World,
}

impl LocalClient {
    fn request_context(&self) -> Result<RequestContext> {
        let request_id =
            RequestId::new(&hex::encode(self.world.random::<12>()?)).context("the generated request ID is invalid")?;
        let actor = "platform".to_owned();
        let caller = "demo".to_owned();
        Ok(RequestContext { request_id, actor, caller, trace: String::new(), hand: None })
    }

    pub async fn create_table(&self, table: TableId, settings: TableSettings) -> Result<()> {
        Box::pin(self.dealer.create_table(table, settings, &self.request_context()?)).await?;
        Ok(())
    }

    pub async fn get_table(&self, table: TableId, viewer: &Viewer) -> Result<TableResponse> {
        Ok(Box::pin(self.dealer.table(table, viewer)).await?)
    }

    pub async fn change_table(&self, table: TableId, command: TableCommand) -> Result<()> {
        Box::pin(self.dealer.change_table(table, command, &self.request_context()?)).await?;
        Ok(())
    }

    pub async fn send_hand_request(
        &self,
        table: TableId,
        request: TableRequest,
        viewer: &Viewer,
    ) -> Result<HandResponse> {
        Ok(Box::pin(self.dealer.play(table, &self.request_context()?, &request, viewer)).await?)
    }

    /// Deposits enough to bring the wallet's balance up to `chips`.
    pub async fn fund_wallet(&self, wallet: WalletKey, chips: Chips) -> Result<()> {
        let balance = self.dealer.wallet(&wallet).await?.balance;
        if let Some(shortfall) = Chips::new(chips.units() - balance).filter(|shortfall| !shortfall.is_zero()) {
            Box::pin(self.dealer.deposit(wallet, shortfall, &self.request_context()?)).await?;
        }
        Ok(())
    }

    /// Seats a bot with a buy-in of `bets` small bets, clamped to the table's limits.
    pub async fn seat_bot(&self, table: TableId, name: &str, bets: i64) -> Result<()> {
        let settings = self.get_table(table, &Viewer::Public).await?.state.settings;
        let player = player_id(name);
        let chips = clamped_buy_in(&settings, bets);
        self.fund_wallet(WalletKey::new(&player, &settings.currency), chips).await?;
        let name = PlayerName::new(name).context("the bot's name is invalid")?;
        self.change_table(table, TableCommand::TakeSeatAs { seat: None, player, chips, name }).await
    }

    /// Prepares the bots for the next hand: sits them back in and, at a cash table, tops up short stacks.
    pub async fn prepare_bots(&self, table: &TableResponse) -> Result<()> {
        let settings = &table.state.settings;
        for (seat, occupant) in table.state.seats.iter() {
            let Some(bot) = occupant.as_ref().filter(|it| !it.leaving && Bot::from_player_id(&it.player).is_some())
            else {
                continue;
            };

            let player = bot.player.clone();
            let stack = table.chips[seat];
            let chips = clamped_buy_in(settings, BUY_IN_BETS).less(stack);
            let is_short = stack.count_of(settings.hand.stakes.small_bet()) < SHORT_STACK_BETS && !chips.is_zero();
            if is_short && settings.tournament.is_none() {
                self.fund_wallet(WalletKey::new(&player, &settings.currency), chips).await?;
                self.change_table(table.id, TableCommand::AddChips { player: player.clone(), chips }).await?;
            }

            if bot.sitting_out {
                self.change_table(table.id, TableCommand::SetSittingOut { player, sitting_out: false }).await?;
            }
        }
        Ok(())
    }
}

/// Returns a buy-in of `bets` small bets, clamped to the table's limits.
fn clamped_buy_in(settings: &TableSettings, bets: i64) -> Chips {
    let small_bet = settings.hand.stakes.small_bet();
    let wanted = Chips::new(small_bet.units().saturating_mul(bets)).unwrap_or(small_bet).max(settings.min_buy_in);
    settings.max_buy_in.map_or(wanted, |most| wanted.min(most))
}

/// Returns the bot whose turn it is, if any. Every bot action begins with this lookup, so the bots never act for the
/// human visitor.
pub(super) fn bot_to_act(view: &View) -> Option<(Bot, &SeatView)> {
    let seat = view.seats.iter().find(|seat| Some(seat.seat) == view.legal.seat)?;
    Some((Bot::from_player_id(&seat.player)?, seat))
}

/// Builds an action request that the dealer rejects if the hand has changed since it was read.
pub(super) fn action_request(hand: &HandResponse, seat: &SeatView, action: Action) -> TableRequest {
    let player = seat.player.clone();
    let expected_seq = Some(hand.tip.seq.0);
    TableRequest::Act { hand: hand.view.number, player, action, expected_seq }
}
