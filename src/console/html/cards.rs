//! Renders cards and low hands as HTML or text. A ten is always shown as "10".

use maud::{Html, html};

use crate::pb;

/// The indices of a player's cards that are dealt face down.
pub const DOWN_CARD_INDICES: [usize; 3] = [0, 1, 6];

/// Renders a player's cards. If the hand was shown, highlights the five cards that count, which may include the common
/// card.
pub fn render_hand(player: &pb::HandPlayer, common_card: &str) -> Html {
    let is_shown = player.status() == pb::HandPlayerStatus::Shown && describe_low(player).is_some();
    let counts = |code: &str| is_shown && player.low_cards.iter().any(|card| card == code);
    html! {
        div.cards.shown[is_shown && !player.low_cards.is_empty()] {
            @for (place, code) in player.cards.iter().enumerate() {
                (render_card(code, DOWN_CARD_INDICES.contains(&place), counts(code)))
            }
            @if counts(common_card) { span.shared title="The common card" { (render_card(common_card, false, true)) } }
        }
    }
}

/// Renders a card from its code, such as `Td`. Any other text renders as the back of a card.
pub fn card(code: &str) -> Html {
    render_card(code, false, false)
}

fn render_card(code: &str, is_down: bool, counts: bool) -> Html {
    let Some((face, suit, sign)) = parse_card(code) else {
        return html! { span.card.back.down role="img" aria-label="hidden card" {} };
    };

    let word = match face {
        "A" => "ace",
        "K" => "king",
        "Q" => "queen",
        "J" => "jack",
        _ => face,
    };

    html! {
        span.card.(suit).down[is_down].counts[counts] role="img"
            aria-label={ (word) " of " (suit) @if is_down { ", down" } @if counts { ", counts" } } {
            (face) i { (sign) }
        }
    }
}

/// Splits a card code into its rank, suit name and suit symbol. The symbol ends with a Unicode variation selector,
/// which keeps phones from drawing it as an emoji.
fn parse_card(code: &str) -> Option<(&str, &'static str, &'static str)> {
    let (rank, suit) = code.split_at_checked(1)?;
    let face = if rank == "T" { "10" } else { rank };
    match suit {
        "s" => Some((face, "spades", "♠\u{fe0e}")),
        "h" => Some((face, "hearts", "♥\u{fe0e}")),
        "d" => Some((face, "diamonds", "♦\u{fe0e}")),
        "c" => Some((face, "clubs", "♣\u{fe0e}")),
        _ => None,
    }
}

/// Formats a card as text, such as `10♦`.
pub fn format_card(code: &str) -> String {
    parse_card(code).map_or_else(|| code.to_owned(), |(face, _, sign)| [face, sign].concat())
}

/// Formats the player's low, such as `10-7-4-2-A (ten-seven low)`. Returns `None` if any card is hidden. In that case
/// the API may still report a low, made of the four up cards and a common card, but that is not the player's real hand.
pub fn describe_low(player: &pb::HandPlayer) -> Option<String> {
    let is_known = !player.best_hand.is_empty() && player.cards.iter().all(|card| card != "??");
    is_known.then(|| player.best_hand.replace("T-", "10-"))
}

/// Formats only the ranks of the player's low, such as `10-7-4-2-A`. Returns `None` if any card is hidden.
pub fn low_ranks(player: &pb::HandPlayer) -> Option<String> {
    describe_low(player)?;
    let faces: Vec<&str> = player.low_cards.iter().filter_map(|code| Some(parse_card(code)?.0)).collect();
    Some(faces.join("-"))
}
