//! Describes who won what, and why. The text depends only on the hand, so later seat changes do not affect it.

use std::cmp::Reverse;

use maud::{Html, html};

use super::format::{self, number};
use super::{cards, links, widgets};
use crate::console::context::PageContext;
use crate::pb::{self, HandPlayerStatus as Status, HandStatus};

/// With more winners, the sentences fit below the table only if they name no pot, and only the first names a low. The
/// seats show the other lows.
const MAX_DETAILED_WINS: usize = 3;

/// Renders the outcome of a hand, or nothing while the hand is being played.
pub fn render(hand: &pb::Hand, shows_id: bool) -> Html {
    html! {
        @if hand.status() == HandStatus::Voided {
            p data-result=(hand.hand_number) { "Hand " (hand.hand_number) " was voided. All chips went back." }
        }
        @if matches!(hand.status(), HandStatus::PlayedOut | HandStatus::Settled) {
            p data-result=(hand.hand_number) {
                span.muted { "Hand " (hand.hand_number) ":" }
                (describe_wins(hand, shows_id))
                @if hand.rake > 0 { " " span.muted.nowrap { "House fee (rake): " (number(hand.rake)) "." } }
            }
        }
    }
}

/// Writes one sentence for each winner, with the largest win first. The winners of a single pot share a sentence.
fn describe_wins(hand: &pb::Hand, shows_id: bool) -> Html {
    let mut winners: Vec<_> = hand.players.iter().filter(|player| pots_won_by(hand, player).next().is_some()).collect();
    if hand.pots.len() == 1 {
        return html! { (describe_win(&winners, shows_id)) (describe_reason(&winners)) "." };
    }

    winners.sort_by_key(|winner| Reverse(winner.won));
    let has_details = winners.len() <= MAX_DETAILED_WINS;
    html! {
        @for (place, &winner) in winners.iter().enumerate() {
            (describe_win(&[winner], shows_id))
            @if has_details { (describe_pots(hand, winner)) }
            @if has_details || place == 0 { (describe_reason(&[winner])) }
            "."
        }
    }
}

fn describe_pots(hand: &pb::Hand, winner: &pb::HandPlayer) -> String {
    match pots_won_by(hand, winner).collect::<Vec<_>>()[..] {
        [0] => " from the main pot".to_owned(),
        [index] => format!(" from side pot {index}"),
        ref several => format!(" from {} pots", several.len()),
    }
}

/// Returns the indices of the pots in which the player has a share.
fn pots_won_by(hand: &pb::Hand, player: &pb::HandPlayer) -> impl Iterator<Item = usize> {
    (0..hand.pots.len()).filter(|index| hand.pots[*index].winners.iter().any(|share| share.seat == player.seat))
}

fn describe_win(winners: &[&pb::HandPlayer], shows_id: bool) -> Html {
    html! {
        @for (place, winner) in winners.iter().enumerate() {
            @if place == 0 { " " } @else if place + 1 == winners.len() { " and " } @else { ", " }
            b { (format::name(&winner.display_name, &winner.player_id)) }
            @if shows_id && format::is_alias(&winner.display_name, &winner.player_id) {
                " (" (format::text(&winner.player_id)) ")"
            }
        }
        @if winners.len() > 1 { " split " } @else { " wins " }
        (number(winners.iter().map(|winner| winner.won).sum()))
    }
}

fn describe_reason(winners: &[&pb::HandPlayer]) -> Html {
    // Use only hands that were shown, because the API sends a winner their own low even if they did not show it.
    let low = winners.iter().filter(|it| it.status() == Status::Shown).find_map(|it| cards::low_ranks(it));
    html! { @if let Some(low) = low { " with " b.low { (low) } } @else { ", because the others folded" } }
}

/// Renders each player's cards, low and result, as far as `hand` shows them.
pub fn render_results(page: &PageContext, hand: &pb::Hand) -> Html {
    let rows = hand.players.iter().map(|player| {
        let low = match (player.status(), cards::describe_low(player)) {
            (Status::Folded, _) => "Folded".to_owned(),
            (Status::Mucked, Some(low)) => format!("Mucked {low}"),
            (Status::Mucked, None) => "Mucked".to_owned(),
            (_, low) => low.unwrap_or_else(|| "Not shown".to_owned()),
        };
        let id = links::player(page, &player.player_id, &hand.currency);
        let who = html! { (id) " " small { (format::text(&player.display_name)) } };
        [
            who,
            cards::render_hand(player, &hand.common_card),
            widgets::plain_text(&low),
            format::gain_or_loss(player.won - player.paid_in),
        ]
    });

    widgets::data_table(["Player", "Cards", "Low", "#Result"], rows, "")
}
