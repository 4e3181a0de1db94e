//! The bar below a table: what the visitor can do now.

use maud::{Markup, html};

use super::buy_in::{Need, Offer};
use super::play;
use super::table::{has_free_seat, is_open, open_hand, own_seat, pause};
use crate::console::html::links;
use crate::console::html::parts::hidden;
use crate::console::html::words::number;
use crate::console::http::url;
use crate::console::visit::Visit;
use crate::pb::{self, ActionType};

pub fn actions(visit: &Visit, table: &pb::Table, settings: &pb::TableSettings, offer: Option<&Offer>) -> Markup {
    let (own, hand) = (own_seat(visit, table), open_hand(table));
    if let Some((hand, turn)) = hand.and_then(|hand| Some((hand, hand.turn.as_ref()?)))
        && turn.player_id == visit.player()
    {
        return play::form(visit, table, &choices(hand, turn));
    }
    let may_sit_in = is_open(table) && own.is_some_and(|own| own.sitting_out && (own.chips > 0 || offer.is_none()));
    let offer = offer.filter(|offer| !may_sit_in || offer.advice.is_none());
    let advice = offer.and_then(|offer| offer.advice.as_deref());
    let is_due = is_open(table) && hand.is_none() && has_two_players(table) && halt(table).is_none();
    let content = html! {
        span.prompt.urgent[may_sit_in || advice.is_some()] { (advice.unwrap_or_else(|| state(visit, table, settings))) }
        div.moves {
            @if may_sit_in { button.primary name="move" value="sit-in" { "Sit in" } }
            @if let Some(offer) = offer {
                (offer.button())
                @if offer.need == Need::Seat {
                    @let amount = offer.amount.to_string();
                    @let values = [("table_id", &*table.table_id), ("player_id", visit.player()), ("buy_in", &amount)];
                    (links::form(visit, "TakeSeat", "seat", "Other amount or name", &values))
                }
            }
            @if !is_open(table) && hand.is_none() && !visit.player().is_empty() {
                @let account = url("/player", &[("id", visit.player()), ("currency", &settings.currency)]);
                a.button.primary href=(account) { "Your results" }
            }
            @if is_due && visit.may("Deal") && settings.deal_after.is_none() {
                (hidden("hand_number", &table.next_hand_number.to_string()))
                button.primary name="move" value="deal" { "Deal" }
            }
            @if let Some(hand) = hand.filter(|hand| hand.status() == pb::HandStatus::PlayedOut && visit.may("Settle")) {
                (hidden("hand_id", &hand.hand_id)) button name="move" value="settle" { "Pay the hand now" }
            }
        }
    };
    play::form(visit, table, &content)
}

/// Each kind of action has its own place, whichever others are legal.
fn choices(hand: &pb::Hand, turn: &pb::Turn) -> Markup {
    let class = |action| match action {
        ActionType::Fold | ActionType::Muck => "quit",
        ActionType::Complete | ActionType::Bet | ActionType::Raise => "primary raise",
        _ => "primary stay",
    };
    html! {
        b.prompt { "Your turn" } (hidden("hand_id", &hand.hand_id)) (hidden("seq", &hand.seq.to_string()))
        div.moves.three { @for legal in &turn.legal_actions {
            button class=(class(legal.action())) name="move" value=(legal.action().as_str_name()) {
                (label(legal)) @if legal.all_in { " (all-in)" }
            }
        } }
    }
}

/// A tournament also deals to those who sit out.
fn has_two_players(table: &pb::Table) -> bool {
    table.players.iter().filter(|player| player.chips > 0 && (!player.sitting_out || table.level.is_some())).count() > 1
}

/// Why a tournament deals no hand now.
fn halt(table: &pb::Table) -> Option<&'static str> {
    match table.level.as_ref()? {
        _ if pause(table).is_some() => Some("Play is paused."),
        level if level.number == 0 => Some("Waiting for the start."),
        level => level.is_break.then_some("This is a break."),
    }
}

fn state(visit: &Visit, table: &pb::Table, settings: &pb::TableSettings) -> &'static str {
    match (own_seat(visit, table), open_hand(table)) {
        (_, None) if !is_open(table) => "The table is closed.",
        (Some(own), _) if own.sitting_out && table.level.is_some() => "You are sitting out, and still pay antes.",
        (Some(own), _) if own.sitting_out && own.chips > 0 => "You are sitting out. Sit in to get cards.",
        (Some(_), Some(hand)) if visit.plays_in(hand) && hand.cut.is_some() => "Waiting for the cuts.",
        (Some(_), Some(hand)) if visit.plays_in(hand) => "Waiting for the others.",
        (Some(own), _) if own.chips == 0 => "You have no chips left.",
        (_, None) if !has_two_players(table) => "A hand needs two players.",
        (Some(_), _) => halt(table).unwrap_or("You are in the next hand."),
        (None, _) if is_open(table) && !has_free_seat(table, settings) => "You are watching. The table is full.",
        (None, _) => "You are watching.",
    }
}

pub fn last_hand(visit: &Visit, table: &pb::Table) -> Markup {
    html! {
        @if let Some(hand) = table.hand.as_ref().filter(|hand| hand.end_time.is_some() && visit.plays_in(hand)) {
            span.muted { "Hand " (hand.hand_number) ": " } a href={ "/hands/" (hand.hand_id) } { "Replay and verify" }
        }
    }
}

fn label(legal: &pb::LegalAction) -> String {
    let (chips, total) = (number(legal.chips), number(legal.total_bet));
    match legal.action() {
        ActionType::Fold => "Fold".to_owned(),
        ActionType::Check => "Check".to_owned(),
        ActionType::Call => format!("Call {chips}"),
        ActionType::BringIn => format!("Bring in {chips}"),
        ActionType::Complete => format!("Complete to {total}"),
        ActionType::Bet => format!("Bet {chips}"),
        ActionType::Raise => format!("Raise to {total}"),
        ActionType::Show => "Show".to_owned(),
        ActionType::Muck => "Muck".to_owned(),
        ActionType::Unspecified => "Unknown action".to_owned(),
    }
}
