//! The action bar below a table, which shows what the visitor can currently do.

use maud::{Html, html};

use super::facts::{changed_stakes, hand_in_progress, has_free_seat, has_live_cards, is_open, own_seat, paused_level};
use super::form;
use crate::console::context::PageContext;
use crate::console::html::format::{self, number};
use crate::console::html::widgets::hidden_input;
use crate::console::html::{felt, links, terms};
use crate::console::http::{PageResult, url};
use crate::pb;
use crate::pb::ActionType;

const TIMED_OUT: &str = "Your time ran out. ";

pub fn render(
    page: &PageContext,
    table: &pb::Table,
    settings: &pb::TableSettings,
    offer: Option<&Offer>,
    other_table: Option<&pb::TableSummary>,
    has_timed_out: bool,
) -> Html {
    let own = own_seat(page, table);
    let hand = hand_in_progress(table);
    if let Some(hand) = hand
        && let Some(turn) = &hand.turn
        && turn.player_id == page.player()
    {
        return form::render_action_form(page, table, &turn_buttons(table, hand, turn));
    }

    if let Some(hand) = hand
        && let Some(dealt) = hand.players.iter().find(|player| player.player_id == page.player())
        && hand.turn.is_some()
        && dealt.status() == pb::HandPlayerStatus::In
        && let Some(own) = own.filter(|own| !own.away())
    {
        let prompt = html! {
            span.prompt.urgent[has_timed_out] { @if has_timed_out { (TIMED_OUT) } (waiting_text(own)) }
        };
        return html! { (prompt) (pre_action_buttons(table, hand, dealt)) };
    }

    let content = status_and_table_buttons(page, table, settings, offer, other_table, has_timed_out);
    form::render_action_form(page, table, &content)
}

/// Renders the bar's content for a visitor who has no action to choose in a hand.
fn status_and_table_buttons(
    page: &PageContext,
    table: &pb::Table,
    settings: &pb::TableSettings,
    offer: Option<&Offer>,
    other_table: Option<&pb::TableSummary>,
    has_timed_out: bool,
) -> Html {
    let own = own_seat(page, table);
    // A player without chips is offered a buy-in instead of "Sit in", even one that they cannot afford.
    let must_buy_in_first = offer.is_some() && own.is_some_and(|own| own.chips <= 0);
    let may_stay = own.is_some_and(may_stay);
    let may_sit_in = match own {
        _ if may_stay => true,
        // A player who still plays their cards needs no button. One who is away needs it even in a table's last hand.
        Some(own) if has_live_cards(table, own) => own.sitting_out && own.away(),
        Some(own) => own.sitting_out && is_open(table) && !must_buy_in_first,
        None => false,
    };

    // An offer has advice only if the balance is too low for it. Hide such an offer from a player who can sit in.
    let is_unaffordable = offer.is_some_and(|offer| offer.advice.is_some());
    let shown_offer = if may_sit_in && is_unaffordable { None } else { offer };
    let advice = shown_offer.and_then(|offer| offer.advice.as_deref());

    let hand = hand_in_progress(table);
    let is_deal_due = is_open(table) && hand.is_none() && has_two_players(table) && halt_reason(table).is_none();

    // A visitor who cannot sit down here has probably been moved.
    let moved_to = other_table.filter(|_| !may_seat_newcomers(table));

    html! {
        @let has_timed_out = has_timed_out && own.is_some() && is_open(table);
        span.prompt.urgent[may_sit_in || advice.is_some() || moved_to.is_some() || has_timed_out] {
            @if let Some(advice) = advice { (advice) }
            @else if moved_to.is_none() { @if has_timed_out { (TIMED_OUT) } (status_text(page, table, settings)) }
            @else if table.status() == pb::TableStatus::Closed { "This table is closed." }
            @if let Some(other) = other_table { " " (render_link(page, other)) }
        }
        div.moves {
            @if let Some(other) = moved_to {
                a.button.primary href={ "/tables/" (other.table_id) } { "Go to your table" }
            }
            @if may_sit_in { button.primary name="move" value="sit-in" { (sit_in_label(table, may_stay)) } }
            @if let Some(offer) = shown_offer {
                (offer.button())
                @if offer.kind == OfferKind::Seat {
                    @let amount = offer.amount.to_string();
                    @let values = [("table_id", &*table.table_id), ("player_id", page.player()), ("buy_in", &amount)];
                    (links::form_button(page, "TakeSeat", "seat", "Other amount or name", &values))
                }
            }
            @if !is_open(table) && hand.is_none() && !page.player().is_empty() {
                @let currency = page.link_to_currency(&settings.currency);
                @let account = url("/player", &[("id", page.player()), ("currency", currency)]);
                a.button.primary[moved_to.is_none()] href=(account) { "Your results" }
            }
            @if is_deal_due && page.may_call("Deal") && settings.deal_after.is_none() {
                (hidden_input("hand_number", &table.next_hand_number.to_string()))
                button.primary name="move" value="deal" { "Deal" }
            }
            @if page.may_call("Settle") {
                @let played_out = hand.filter(|hand| hand.status() == pb::HandStatus::PlayedOut);
                @if let Some(hand) = played_out {
                    (hidden_input("hand_id", &hand.hand_id)) button name="move" value="settle" { "Pay the hand now" }
                }
            }
        }
    }
}

/// Returns the label of the "Sit in" button, which names the stakes if they are about to change.
fn sit_in_label(table: &pb::Table, is_leaving: bool) -> String {
    let label = if is_leaving { "Stay" } else { "Sit in" };
    match changed_stakes(table) {
        None => label.to_owned(),
        next => format!("{label} (next hand {})", format::stakes(next)),
    }
}

/// Returns whether the other players of the open hand are known to see mucked cards.
fn are_mucked_cards_seen(table: &pb::Table) -> bool {
    let rules = table.settings.as_ref().and_then(|settings| settings.rules.as_ref());
    !table.terms_changed && rules.is_some_and(|rules| rules.mucked_hands() == pb::MuckedHands::PlayersOfTheHand)
}

/// Renders the buttons for the visitor's turn. Each kind of action has a fixed position, regardless of which other
/// actions are legal.
fn turn_buttons(table: &pb::Table, hand: &pb::Hand, turn: &pb::Turn) -> Html {
    let class = |action| match action {
        ActionType::Fold | ActionType::Muck => "quit",
        _ if format::increases_wager(action) => "primary raise",
        _ => "primary stay",
    };
    let is_bring_in = terms::is_legal(turn, ActionType::BringIn);
    let explanation = if is_bring_in && terms::is_legal(turn, ActionType::Fold) {
        Some("Your turn: open the betting, or fold")
    } else if is_bring_in {
        Some("Your turn: you must open the betting")
    } else if !felt::has_showdown(hand) {
        None
    } else if are_mucked_cards_seen(table) {
        Some("You have lost. Show your cards, or muck: then only the replay shows them.")
    } else if table.terms_changed {
        Some("You have lost. Show your cards, or muck: the replay may still show them.")
    } else {
        Some("You have lost. Show your cards, or muck to keep them hidden.")
    };

    html! {
        b.prompt.explains[explanation.is_some()] { (explanation.unwrap_or("Your turn")) }
        (hidden_input("hand_id", &hand.hand_id)) (hidden_input("seq", &hand.seq.to_string()))
        div.moves.three data-round=(betting_round_key(hand, turn.seat)) data-price=(bet_to_match(hand)) {
            @for legal in &turn.legal_actions {
                button class=(class(legal.action())) data-chips=(legal.chips)
                    name="move" value=(legal.action().as_str_name()) {
                    (format::action_label(legal)) @if legal.all_in { " (all-in)" }
                }
            }
        }
    }
}

/// Renders the buttons for choosing an action ahead of one's turn. They submit nothing themselves, and are handled by
/// `advance.js`. The fold and call buttons are in the same positions as during the turn.
fn pre_action_buttons(table: &pb::Table, hand: &pb::Hand, own: &pb::HandPlayer) -> Html {
    let to_call = (bet_to_match(hand) - own.bet).min(own.stack);

    html! {
        div.moves.three data-round=(betting_round_key(hand, own.seat)) data-price=(bet_to_match(hand)) {
            @if own.stack > 0 && !felt::has_showdown(hand) {
                button.quit type="button" data-advance="fold" { "Check/fold" }
                @if to_call > 0 {
                    button.stay type="button" data-advance="call" data-chips=(to_call) {
                        "Call " (number(to_call)) @if to_call == own.stack { " (all-in)" }
                    }
                }
            }
            button.raise type="button" data-advance="muck" {
                "Muck losing hands"
                @if are_mucked_cards_seen(table) { " (seen in replay)" }
                @else if table.terms_changed { " (may be seen)" }
            }
        }
    }
}

/// Returns a key for the current betting round. The key changes with each hand and street, and whenever this seat puts
/// in chips, even from another device.
fn betting_round_key(hand: &pb::Hand, seat: i32) -> String {
    let paid = hand.players.iter().find(|player| player.seat == seat).map_or(0, |player| player.paid_in);
    format!("{} {} {paid}", hand.hand_id, hand.street)
}

/// Returns the bet that a player must match. After a short bring-in, this is still the full bring-in (R14).
fn bet_to_match(hand: &pb::Hand) -> i64 {
    let highest = hand.players.iter().map(|player| player.bet).max().unwrap_or_default();
    let is_opened = highest > 0 && hand.street() == pb::Street::Third;
    if is_opened { highest.max(hand.stakes.unwrap_or_default().bring_in) } else { highest }
}

/// Returns whether at least two players can be dealt in. In a tournament, this includes players who are sitting out.
fn has_two_players(table: &pb::Table) -> bool {
    table.players.iter().filter(|player| player.chips > 0 && (!player.sitting_out || table.level.is_some())).count() > 1
}

/// Returns the reason why the table is not dealing hands, if there is one.
fn halt_reason(table: &pb::Table) -> Option<&'static str> {
    if table.play_stopped {
        return Some("Waiting for play to resume.");
    }

    match table.level.as_ref()? {
        _ if paused_level(table).is_some() => Some("Play is paused."),
        level if level.number == 0 => Some("Waiting for the start."),
        level => level.is_break.then_some("This is a break."),
    }
}

fn status_text(page: &PageContext, table: &pb::Table, settings: &pb::TableSettings) -> String {
    match (own_seat(page, table), hand_in_progress(table)) {
        (_, None) if !is_open(table) && table.level.is_some() && !page.player().is_empty() => {
            "The table is closed. Any new seat appears here."
        }
        (_, None) if !is_open(table) => "The table is closed.",
        (Some(own), _) if may_stay(own) => "You leave after this hand, and the dealer acts for you.",
        (Some(own), _) if own.sitting_out && table.level.is_some() => "You are sitting out, and still pay antes.",
        (Some(own), _) if has_live_cards(table, own) && own.away() => "The dealer acts for you in this hand.",
        (Some(own), _) if own.sitting_out && own.chips > 0 && !has_live_cards(table, own) => {
            "You are sitting out. Sit in to get cards."
        }
        (Some(_), Some(hand)) if page.plays_in(hand) && hand.cut.is_some() => "Waiting for the cuts.",
        (Some(own), Some(hand)) if page.plays_in(hand) => waiting_text(own),
        (Some(own), _) if own.chips == 0 => "You have no chips left.",
        (_, None) if !has_two_players(table) => return too_few_players_text(table),
        (Some(_), _) => halt_reason(table).unwrap_or("You are in the next hand."),
        (None, _) if is_open(table) && !has_free_seat(table, settings) => "You are watching. The table is full.",
        (None, _) => "You are watching.",
    }
    .to_owned()
}

/// A player whom staff have removed plays the hand to its end, and has had no other notice.
const fn waiting_text(own: &pb::TablePlayer) -> &'static str {
    if own.leaving { "You leave after this hand." } else { "Waiting for the others." }
}

fn too_few_players_text(table: &pb::Table) -> String {
    let count = |test: fn(&pb::TablePlayer) -> bool| table.players.iter().filter(|player| test(player)).count();
    let away = if table.level.is_some() { 0 } else { count(|player| player.sitting_out && player.chips > 0) };
    let reason = |count: usize, one: &str, many: &str| match count {
        0 => String::new(),
        _ => format!("{count} of {} {}. ", table.players.len(), if count == 1 { one } else { many }),
    };
    let broke = reason(count(|player| player.chips == 0), "has no chips", "have no chips");
    reason(away, "is sitting out", "are sitting out") + &broke + "A hand needs two players."
}

pub fn last_hand_link(page: &PageContext, table: &pb::Table) -> Html {
    html! {
        @if let Some(hand) = table.hand.as_ref().filter(|hand| hand.end_time.is_some() && page.plays_in(hand)) {
            span.muted { "Hand " (hand.hand_number) ": " } a href={ "/hands/" (hand.hand_id) } { "Replay and verify" }
        }
    }
}

/// Renders the buttons that stay on the first screen, away from the action bar.
pub fn render_buttons(page: &PageContext, table: &pb::Table) -> Html {
    let form =
        |name, label| form::render_action_form(page, table, &html! { button name="move" value=(name) { (label) } });
    let values = [("table_id", table.table_id.as_str()), ("player_id", page.player())];

    html! {
        div.buttons {
            // The action bar has the only button for a player who is leaving.
            @if let Some(own) = own_seat(page, table).filter(|own| !may_stay(own)) {
                @if is_open(table) && !own.sitting_out { (form("sit-out", "Sit out")) }
                // New stakes need a longer label, so that button is in the list of players.
                @if plays_last_hand(table, own) && changed_stakes(table).is_none() {
                    (form("sit-in", "Sit in"))
                }
                // The dealer does not let a player leave a tournament table.
                @if table.level.is_none() { (links::form_button(page, "LeaveSeat", "remove", "Leave", &values)) }
            }
        }
    }
}

/// Returns whether the player is leaving in a way that `SitIn` can cancel. The dealer refuses if staff removed them.
const fn may_stay(player: &pb::TablePlayer) -> bool {
    player.leaving && !player.plays_on
}

/// Returns whether the player sits out from the next hand, but still plays this one. The action bar then has no room
/// for "Sit in".
pub fn plays_last_hand(table: &pb::Table, player: &pb::TablePlayer) -> bool {
    player.sitting_out && has_live_cards(table, player) && !player.away()
}

/// Lists the open tables at which the visitor has a seat.
pub async fn list_tables(page: &PageContext) -> PageResult<Vec<pb::TableSummary>> {
    if page.player().is_empty() {
        return Ok(Vec::new());
    }

    let player_id = page.player().to_owned();
    let request = pb::ListTablesRequest { player_id, all_currencies: true, ..Default::default() };
    Ok(call!(page, tables.list_tables(request))?.tables)
}

/// Renders the sentence that links to a table at which the visitor has a seat.
pub fn render_link(page: &PageContext, table: &pb::TableSummary) -> Html {
    let name = format::table_name(&table.table_id, table.settings.as_ref());
    html! { "You have a seat at " (links::table(page, &table.table_id, &name)) "." }
}

/// Returns whether the visitor may have no seat at this table. A delayed view can show a seat that they have left.
pub fn may_lack_seat(page: &PageContext, table: &pb::Table) -> bool {
    let is_delayed = table.settings.as_ref().is_some_and(|settings| settings.spectator_delay.is_some());
    is_delayed || own_seat(page, table).is_none()
}

/// Returns whether a visitor without a seat can still play at this table, by taking one.
fn may_seat_newcomers(table: &pb::Table) -> bool {
    is_open(table) && table.level.is_none()
}

/// Returns another table of a visitor who has no seat at this one. A move keeps the currency, so a table in another
/// currency is returned only if the visitor has nothing else to do here.
pub fn other_table<'a>(
    page: &PageContext,
    table: &pb::Table,
    own_tables: &'a [pb::TableSummary],
) -> Option<&'a pb::TableSummary> {
    let is_listed = own_tables.iter().any(|own| own.table_id == table.table_id);
    if !may_lack_seat(page, table) || is_listed && own_seat(page, table).is_some() {
        return None;
    }

    let currency = table.settings.as_ref().map(|settings| &settings.currency);
    let mut others = own_tables.iter().filter(|other| other.table_id != table.table_id);
    let in_same_currency =
        others.clone().find(|other| other.settings.as_ref().map(|settings| &settings.currency) == currency);

    if may_seat_newcomers(table) { in_same_currency } else { in_same_currency.or_else(|| others.next()) }
}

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
