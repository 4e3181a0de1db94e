//! The self-service buttons for sitting down and rebuying, and the amounts that they suggest.

use maud::{Html, html};

use super::facts::{hand_in_progress, has_free_seat, is_open, own_seat};
use super::form;
use crate::console::context::PageContext;
use crate::console::html::format::number;
use crate::console::html::terms;
use crate::console::html::widgets::hidden_input;
use crate::pb;

/// The default buy-in, in small bets, at a table that has no maximum buy-in.
const DEFAULT_BUY_IN_BETS: i64 = 20;
/// A stack counts as short if it is below this many small bets and also below half of the default buy-in.
const SHORT_STACK_BETS: i64 = 10;
/// How long a stream caches the wallet's balance, in microseconds. The balance must be polled, because table updates do
/// not report deposits. Caching avoids a read on every action.
const BALANCE_TTL_US: i64 = 3_000_000;

/// Returns whether the visitor can buy in and rebuy at this table without staff.
pub fn can_buy_in_without_staff(page: &PageContext, settings: &pb::TableSettings) -> bool {
    !page.player().is_empty() && settings.tournament.is_none() && (settings.self_service || page.is_demo())
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum OfferKind {
    Seat,
    /// A rebuy. The player already has `held` chips, which count towards the maximum buy-in.
    Rebuy {
        held: i64,
    },
}

fn offer_kind(page: &PageContext, table: &pb::Table) -> Option<OfferKind> {
    let settings =
        table.settings.as_ref().filter(|settings| can_buy_in_without_staff(page, settings) && is_open(table))?;
    let Some(own) = own_seat(page, table) else { return has_free_seat(table, settings).then_some(OfferKind::Seat) };
    let dealt = hand_in_progress(table).and_then(|hand| hand.players.iter().find(|it| it.player_id == own.player_id));
    // Offer no rebuy while the player is still in a hand. If their turn began just as they tapped, they could hit a bet
    // button instead.
    let is_in_hand = dealt.is_some_and(|dealt| dealt.status() != pb::HandPlayerStatus::Folded);
    // Count the chips in the pot too, because voiding the hand would return them.
    let held = own.chips + dealt.map_or(0, |dealt| dealt.paid_in);
    let is_short =
        held < small_bets_in_chips(settings, SHORT_STACK_BETS) && held.saturating_mul(2) < default_buy_in(settings);
    (is_short && !is_in_hand && !own.leaving).then_some(OfferKind::Rebuy { held })
}

fn small_bets_in_chips(settings: &pb::TableSettings, count: i64) -> i64 {
    settings.stakes.unwrap_or_default().small_bet.saturating_mul(count)
}

fn default_buy_in(settings: &pb::TableSettings) -> i64 {
    if settings.max_buy_in > 0 {
        settings.max_buy_in
    } else {
        small_bets_in_chips(settings, DEFAULT_BUY_IN_BETS).max(settings.min_buy_in)
    }
}

pub struct Offer {
    pub kind: OfferKind,
    pub amount: i64,
    /// The advice to show if the balance is too low. The button remains, because a deposit can arrive at any moment.
    pub advice: Option<String>,
}

impl Offer {
    /// Renders the offer's button, for use inside a [`form::render_action_form`].
    pub fn button(&self) -> Html {
        let (name, label) =
            if self.kind == OfferKind::Seat { ("sit-down", "Sit down with") } else { ("rebuy", "Rebuy") };
        html! {
            (hidden_input("amount", &self.amount.to_string()))
            button.primary[self.advice.is_none()] name="move" value=(name) { (label) " " (number(self.amount)) }
        }
    }
}

/// The cached amounts that bound the visitor's buy-in at one table. Their balance is the upper bound, and their recent
/// cash-out is a lower bound. If the amounts cannot be loaded, the default buy-in is offered.
#[derive(Default)]
pub struct Funds {
    balance: Option<i64>,
    recent_cash_out: i64,
    /// The table's `seq` at the last refresh, and the time of that refresh.
    read_at: Option<(i32, i64)>,
}

impl Funds {
    /// Reloads the amounts if they are stale. Calls the dealer only while a seat or a rebuy can be offered.
    pub async fn refresh_amounts(&mut self, page: &PageContext, table: &pb::Table) {
        let now = page.console.world.now();
        let is_fresh =
            self.read_at.is_some_and(|(seq, at)| seq == table.seq && (0..BALANCE_TTL_US).contains(&(now - at)));
        if let Some(settings) = &table.settings
            && !is_fresh
            && offer_kind(page, table).is_some()
        {
            self.balance = fetch_balance(page, &settings.currency).await;
            self.recent_cash_out = fetch_recent_cash_out(page, &table.table_id, settings).await;
            self.read_at = Some((table.seq, now));
        }
    }

    pub fn current_offer(&self, page: &PageContext, table: &pb::Table) -> Option<Offer> {
        if table.play_stopped {
            return None;
        }
        Some(self.build_offer(offer_kind(page, table)?, table.settings.as_ref()?))
    }

    fn build_offer(&self, kind: OfferKind, settings: &pb::TableSettings) -> Offer {
        let (minimum, wanted) = match kind {
            OfferKind::Seat => {
                (settings.min_buy_in.max(self.recent_cash_out), default_buy_in(settings).max(self.recent_cash_out))
            }
            OfferKind::Rebuy { held } => (1, default_buy_in(settings) - held),
        };
        let (amount, shortfall) = match self.balance.unwrap_or(wanted) {
            0 => (wanted, Some("Your wallet is empty".to_owned())),
            balance if balance < minimum => (wanted, Some(format!("You need {} more", number(minimum - balance)))),
            balance => (wanted.min(balance), None),
        };
        Offer { kind, amount, advice: shortfall.map(|shortfall| shortfall + ". Ask the host for chips.") }
    }
}

pub async fn fetch_balance(page: &PageContext, currency: &str) -> Option<i64> {
    let request = pb::GetWalletRequest { player_id: page.player().to_owned(), currency: currency.to_owned() };
    Some(call!(page, wallets.get_wallet(request)).ok()?.wallet?.balance)
}

/// Returns the chips that the visitor took from the table, if they left within its `return_window`. Returns 0
/// otherwise.
async fn fetch_recent_cash_out(page: &PageContext, table_id: &str, settings: &pb::TableSettings) -> i64 {
    let Some(window) = settings.return_window else { return 0 };
    let seconds = page.console.world.now() / 1_000_000 - window.seconds - i64::from(window.nanos > 0);
    let request = pb::ListTransfersRequest {
        player_id: page.player().to_owned(),
        table_id: table_id.to_owned(),
        start_time: Some(prost_types::Timestamp { seconds, nanos: 0 }),
        page_size: 1,
        ..Default::default()
    };
    let newest = call!(page, wallets.list_transfers(request)).unwrap_or_default().transfers;
    newest.first().map_or(0, |transfer| transfer.amount.max(0))
}

/// Renders a "Sit down with 1,000" button for a table in a list, if the visitor can sit down there. The button works
/// without JavaScript, and leads to the table.
pub async fn sit_down_button(page: &PageContext, table: &pb::TableSummary, balance: Option<i64>) -> Option<Html> {
    let settings = table.settings.as_ref().filter(|settings| can_buy_in_without_staff(page, settings))?;
    let has_room = i32::try_from(table.player_ids.len()).is_ok_and(|taken| taken < settings.seat_count);
    let is_seated = table.player_ids.iter().any(|id| id == page.player());
    let is_open = !table.closing && table.status() == pb::TableStatus::Open;
    if !has_room || is_seated || !is_open || page.caller.play_stopped {
        return None;
    }

    let recent_cash_out = fetch_recent_cash_out(page, &table.table_id, settings).await;
    let offer = Funds { balance, recent_cash_out, read_at: None }.build_offer(OfferKind::Seat, settings);
    Some(html! {
        form.buttons method="post" action=(form::submit_path(&table.table_id)) {
            (hidden_input("request_id", &form::request_id_prefix(page, &table.table_id))) (offer.button())
            (hidden_input("terms", &terms::fingerprint(settings)))
            @if page.is_demo() { span { (terms::rake_summary(settings).unwrap_or_default()) } }
            @if let Some(advice) = &offer.advice { small { (advice) } }
        }
    })
}
