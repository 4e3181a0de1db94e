//! Explains the rules of Razz to new players.

use maud::{Html, html};

use super::{cards, format};
use crate::pb::{self, ActionType};

/// The index of the door card, which is a player's first up card.
const DOOR_CARD_INDEX: usize = 2;
const RANKS: &str = "A23456789TJQK";

pub fn how_to_play() -> Html {
    html! {
        details id="how-to-play" {
            summary { "How to play" }
            ol {
                li { b { "The lowest hand wins." } " Your best five cards count. Aces are low, so 5-4-3-2-A is best." }
                li { "Compare the highest card first: 8-7-6-5-4 beats 9-4-3-2-A. Pairs are bad. Straights and flushes \
                      do not count." }
                li { "You start with two hidden cards and one face up (“third street”), then get three more face up \
                      and one hidden." }
                li { "The highest up card must open the betting: “bring in” a little, or “complete” to a full bet." }
                li { "After each new card, the lowest up cards act first: check, bet, call, raise or fold. Bets are \
                      fixed, and double from the fifth card. At the end, a loser may give up (“muck”) instead of \
                      showing. At some tables, the hand's players can still see mucked cards." }
            }
        }
    }
}

pub fn is_legal(turn: &pb::Turn, action: ActionType) -> bool {
    turn.legal_actions.iter().any(|legal| legal.action() == action)
}

/// Explains why the player to act must open the betting (R10 to R13). Returns `None` if no bring-in is due.
pub fn explain_bring_in(hand: &pb::Hand, own: &str) -> Option<Html> {
    let turn = hand.turn.as_ref().filter(|turn| is_legal(turn, ActionType::BringIn))?;
    let opener = hand.players.iter().find(|player| player.seat == turn.seat)?;

    let rank = |player: &pb::HandPlayer| RANKS.find(player.cards.get(DOOR_CARD_INDEX)?.get(..1)?);
    let highest = hand.players.iter().map(rank).max()?;
    let holders: Vec<_> = hand.players.iter().filter(|player| rank(player) == highest).collect();
    let has_anyone_folded = hand.players.iter().any(|player| player.status() == pb::HandPlayerStatus::Folded);
    let card = cards::format_card(opener.cards.get(DOOR_CARD_INDEX)?);

    Some(html! {
        p.why {
            b {
                @if opener.player_id == own { "You" } @else { (format::name(&opener.display_name, &opener.player_id)) }
            }
            " must open" @if is_legal(turn, ActionType::Fold) { " or fold" } ": "
            @if has_anyone_folded { "the player before has folded instead." }
            @else if rank(opener) != highest { "the highest up card is all-in, so the turn passes on." }
            @else if holders.len() == 1 { (card) " is the highest up card." }
            @else if holders.iter().all(|holder| holder.stack > 0) { (card) " is the highest up card, by its suit." }
            @else { "no up card ranks above " (card) "." }
        }
    })
}
