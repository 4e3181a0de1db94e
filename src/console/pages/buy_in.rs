//! The self-service buttons for sitting down and rebuying, and the amounts that they suggest.

use maud::{Markup, html};

use super::play;
use super::table::{has_free_seat, is_open, open_hand, own_seat};
use crate::console::html::parts::hidden;
use crate::console::html::words::number;
use crate::console::visit::Visit;
use crate::pb;

/// The default buy-in, in small bets, at a table that has no maximum buy-in.
const USUAL_BETS: i64 = 20;
/// A stack counts as short if it is below this many small bets and also below half of the default buy-in.
const SHORT_BETS: i64 = 10;
/// How long a stream caches the wallet's balance. Table updates do not report deposits, so the wallet must be read
/// again, but not on every action.
const FRESH_US: i64 = 3_000_000;

/// Returns whether the visitor can buy in and rebuy at this table without staff.
pub fn serves_self(visit: &Visit, settings: &pb::TableSettings) -> bool {
    !visit.player().is_empty() && settings.tournament.is_none() && (settings.self_service || visit.is_demo())
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Need {
    Seat,
    /// A rebuy. The player already has `held` chips, which count towards the maximum buy-in.
    Chips {
        held: i64,
    },
}

fn need(visit: &Visit, table: &pb::Table) -> Option<Need> {
    let settings = table.settings.as_ref().filter(|settings| serves_self(visit, settings) && is_open(table))?;
    let Some(own) = own_seat(visit, table) else { return has_free_seat(table, settings).then_some(Need::Seat) };
    let dealt = open_hand(table).and_then(|hand| hand.players.iter().find(|it| it.player_id == own.player_id));
    // Offer no rebuy during a hand: if the player's turn began as they tapped, they could hit a bet button instead.
    let is_in_hand = dealt.is_some_and(|dealt| dealt.status() != pb::HandPlayerStatus::Folded);
    // Count the chips in the pot too, because voiding the hand would return them.
    let held = own.chips + dealt.map_or(0, |dealt| dealt.paid_in);
    let is_short = held < bets(settings, SHORT_BETS) && held.saturating_mul(2) < usual(settings);
    (is_short && !is_in_hand && !own.leaving).then_some(Need::Chips { held })
}

fn bets(settings: &pb::TableSettings, count: i64) -> i64 {
    settings.stakes.unwrap_or_default().small_bet.saturating_mul(count)
}

fn usual(settings: &pb::TableSettings) -> i64 {
    if settings.max_buy_in > 0 { settings.max_buy_in } else { bets(settings, USUAL_BETS).max(settings.min_buy_in) }
}

pub struct Offer {
    pub need: Need,
    pub amount: i64,
    /// The advice to show if the balance is too low. The button remains, because a deposit can arrive at any moment.
    pub advice: Option<String>,
}

impl Offer {
    /// Renders the offer's button, for use inside a [`play::form`].
    pub fn button(&self) -> Markup {
        let (name, label) = if self.need == Need::Seat { ("sit-down", "Sit down with") } else { ("rebuy", "Rebuy") };
        html! {
            (hidden("amount", &self.amount.to_string()))
            button.primary[self.advice.is_none()] name="move" value=(name) { (label) " " (number(self.amount)) }
        }
    }
}

/// The cached amounts that determine how much the visitor can and must bring to one table. If a call fails, the default
/// buy-in is offered.
#[derive(Default)]
pub struct Funds {
    balance: Option<i64>,
    left_with: i64,
    /// The table's `seq` and the time of the last refresh.
    read_at: Option<(i32, i64)>,
}

impl Funds {
    /// Reloads the amounts if they are stale. Calls the dealer only while a seat or a rebuy can be offered.
    pub async fn refresh(&mut self, visit: &Visit, table: &pb::Table) {
        let now = visit.console.world.now();
        let is_fresh = self.read_at.is_some_and(|(seq, at)| seq == table.seq && (0..FRESH_US).contains(&(now - at)));
        if let Some(settings) = table.settings.as_ref().filter(|_| !is_fresh && need(visit, table).is_some()) {
            self.balance = balance(visit, &settings.currency).await;
            self.left_with = left_with(visit, &table.table_id, settings).await;
            self.read_at = Some((table.seq, now));
        }
    }

    pub fn offer(&self, visit: &Visit, table: &pb::Table) -> Option<Offer> {
        Some(self.meet(need(visit, table)?, table.settings.as_ref()?))
    }

    fn meet(&self, need: Need, settings: &pb::TableSettings) -> Offer {
        let (least, wanted) = match need {
            Need::Seat => (settings.min_buy_in.max(self.left_with), usual(settings).max(self.left_with)),
            Need::Chips { held } => (1, usual(settings) - held),
        };
        let (amount, lack) = match self.balance.unwrap_or(wanted) {
            0 => (wanted, Some("Your wallet is empty".to_owned())),
            balance if balance < least => (wanted, Some(format!("You need {} more", number(least - balance)))),
            balance => (wanted.min(balance), None),
        };
        Offer { need, amount, advice: lack.map(|lack| lack + ". Ask the host for chips.") }
    }
}

pub async fn balance(visit: &Visit, currency: &str) -> Option<i64> {
    let request = pb::GetWalletRequest { player_id: visit.player().to_owned(), currency: currency.to_owned() };
    Some(call!(visit, wallets.get_wallet(request)).ok()?.wallet?.balance)
}

/// Returns the chips with which the visitor left the table within its `return_window`, or 0.
async fn left_with(visit: &Visit, table_id: &str, settings: &pb::TableSettings) -> i64 {
    let Some(window) = settings.return_window else { return 0 };
    let seconds = visit.console.world.now() / 1_000_000 - window.seconds - i64::from(window.nanos > 0);
    let request = pb::ListTransfersRequest {
        player_id: visit.player().to_owned(),
        table_id: table_id.to_owned(),
        start_time: Some(prost_types::Timestamp { seconds, nanos: 0 }),
        page_size: 1,
        ..Default::default()
    };
    let newest = call!(visit, wallets.list_transfers(request)).unwrap_or_default().transfers;
    newest.first().map_or(0, |transfer| transfer.amount.max(0))
}

/// Renders a "Sit down with 1,000" button for a table in a list, if the visitor can sit down there. The button works
/// without JavaScript, and leads to the table.
pub async fn sit_down(visit: &Visit, table: &pb::TableSummary, balance: Option<i64>) -> Option<Markup> {
    let settings = table.settings.as_ref().filter(|settings| serves_self(visit, settings))?;
    let has_room = i32::try_from(table.player_ids.len()).is_ok_and(|taken| taken < settings.seat_count);
    let is_seated = table.player_ids.iter().any(|id| id == visit.player());
    if !has_room || is_seated || table.closing || table.status() != pb::TableStatus::Open {
        return None;
    }
    let left_with = left_with(visit, &table.table_id, settings).await;
    let offer = Funds { balance, left_with, read_at: None }.meet(Need::Seat, settings);
    Some(html! {
        form.buttons method="post" action=(play::path(&table.table_id)) {
            (hidden("request_id", &play::request_id(visit, &table.table_id))) (offer.button())
            @if let Some(advice) = &offer.advice { small { (advice) } }
        }
    })
}
