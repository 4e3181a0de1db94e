//! The action bar below a table, which shows what the visitor can currently do.

use maud::{Html, html};

use super::buy_in::{Offer, OfferKind};
use super::facts::{hand_in_progress, has_free_seat, has_live_cards, is_open, own_seat, paused_level};
use super::{form, heading, own_seats};
use crate::console::context::PageContext;
use crate::console::html::format::{self, number};
use crate::console::html::widgets::hidden_input;
use crate::console::html::{felt, links, rules};
use crate::console::http::url;
use crate::pb::{self, ActionType};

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
    let may_stay = own.is_some_and(own_seats::may_stay);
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
    let moved_to = other_table.filter(|_| !own_seats::may_seat_newcomers(table));

    html! {
        @let has_timed_out = has_timed_out && own.is_some() && is_open(table);
        span.prompt.urgent[may_sit_in || advice.is_some() || moved_to.is_some() || has_timed_out] {
            @if let Some(advice) = advice { (advice) }
            @else if moved_to.is_none() { @if has_timed_out { (TIMED_OUT) } (status_text(page, table, settings)) }
            @else if table.status() == pb::TableStatus::Closed { "This table is closed." }
            @if let Some(other) = other_table { " " (own_seats::render_link(page, other)) }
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
    match heading::changed_stakes(table) {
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
    let is_bring_in = rules::is_legal(turn, ActionType::BringIn);
    let explanation = if is_bring_in && rules::is_legal(turn, ActionType::Fold) {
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
        (Some(own), _) if own_seats::may_stay(own) => "You leave after this hand, and the dealer acts for you.",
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
