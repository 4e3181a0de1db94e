//! Shows the terms on which a table is played, and explains the rules of Razz to new players.

use maud::{Html, html};
use sha2::{Digest, Sha256};

use super::format::group_digits;
use super::{cards, format};
use crate::client::{Problem, ProblemKind};
use crate::console::http::{PageResult, Params};
use crate::pb;
use crate::pb::{ActionType, terms};

/// Returns a few words on a cash table's rake, or nothing for a tournament table, which cannot have one.
pub fn rake_summary(settings: &pb::TableSettings) -> Option<String> {
    settings.tournament.is_none().then(|| group_digits(&terms::summarise_rake(settings)))
}

/// Returns the terms that cost chips at a cash table, for the form with which a player buys in.
pub fn costs(settings: &pb::TableSettings) -> Vec<(&'static str, Html)> {
    let terms = terms::list_terms(settings);
    let mut costs = Vec::new();
    for label in ["Stakes", "Ante", "Rake"] {
        if let Some((_, value)) = terms.iter().find(|(name, _)| name.eq_ignore_ascii_case(label)) {
            costs.push((label, html! { (group_digits(value)) }));
        }
    }
    costs
}

/// Renders all terms. `terms.js` compares this list with the one that the player last saw.
pub fn render_list(settings: &pb::TableSettings) -> Html {
    html! {
        dl.facts {
            @for (name, value) in terms::list_levels(settings).into_iter().chain(terms::list_terms(settings)) {
                div { dt { (name[..1].to_uppercase()) (name[1..]) } dd { (group_digits(&value)) } }
            }
        }
    }
}

/// Returns a value that changes with the terms, so that a page with outdated terms cannot seat a player.
pub fn fingerprint(settings: &pb::TableSettings) -> String {
    hex::encode(&Sha256::digest(render_list(settings).into_string())[..8])
}

/// Checks the fingerprint in a form, if it has one.
pub fn check_unchanged(form: &Params, settings: Option<&pb::TableSettings>) -> PageResult<()> {
    if form.has("terms") && settings.is_some_and(|settings| fingerprint(settings) != form.get("terms")) {
        let why = "The terms of this table have just changed, so you were not seated. Look at the table again.";
        return Err(Problem::new(ProblemKind::Refused, why));
    }
    Ok(())
}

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
