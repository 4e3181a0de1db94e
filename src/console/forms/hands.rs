//! Forms that void a hand and open its deck.

use maud::{Html, html};

use super::form::{Field, FieldKind, Form, Subject, redirect_to_result};
use crate::console::context::PageContext;
use crate::console::html::last_actions::LastActions;
use crate::console::html::{cards, felt, format, outcome, widgets};
use crate::console::http::PageResult;
use crate::console::layout;
use crate::pb;

pub const VOID: Form = Form {
    name: "void",
    title: "Void the hand",
    effect: "Every player gets back the chips that they began the hand with. This cannot be undone.",
    method: "VoidHand",
    subject: Subject::Hand,
    fields: &[Field::required("reason", "Reason", FieldKind::Text, "Everybody can read it.")],
    needs_confirmation: true,
    run: |page| Box::pin(void_hand(page)),
};

pub const OPEN_DECK: Form = Form {
    name: "open-deck",
    title: "Open the deck",
    effect: "Shows every card of this hand, folded ones too. Your name and reason stay in the log for ever.",
    method: "OpenDeck",
    subject: Subject::Hand,
    fields: &[
        Field::required("opened_by", "Your name", FieldKind::Text, ""),
        Field::required("reason", "Reason", FieldKind::Text, "Only auditors can read it."),
        Field::optional(
            "quiet",
            "Open it quietly",
            FieldKind::Checkbox,
            "The table is not told. It is still recorded.",
        ),
    ],
    needs_confirmation: false,
    run: |page| Box::pin(open_deck(page)),
};

async fn void_hand(page: &PageContext) -> PageResult {
    let [hand_id, reason, request_id] = ["hand_id", "reason", "request_id"].map(|name| page.param(name));
    let path = format!("/hands/{hand_id}");
    call!(page, dealer.void_hand(pb::VoidHandRequest { hand_id, reason, request_id }))
        .map(|_| redirect_to_result(page, &path, &[]))
}

/// Opens the deck, and shows the cards directly in the response to the POST. A redirect would need a URL that reveals
/// the cards without recording a deck opening.
async fn open_deck(page: &PageContext) -> PageResult {
    let [hand_id, opened_by, reason, request_id] =
        ["hand_id", "opened_by", "reason", "request_id"].map(|name| page.param(name));
    let quiet = page.params.has("quiet");

    let opened = call!(page, audits.open_deck(pb::OpenDeckRequest { hand_id, opened_by, reason, request_id, quiet }))?;
    let deck = render_deck(&opened);
    let hand = opened.hand.unwrap_or_default();

    let title = format!("All cards of hand {}", hand.hand_number);
    let content = html! {
        div.heading { h1 { (title) } a.button href={ "/hands/" (hand.hand_id) } { "Back to the hand" } }
        p.notice.warn { "This page has cards that the players may not see. Your opening is recorded." }
        (felt::render_hand(&hand, &LastActions::default(), "", true))
        @if hand.status() == pb::HandStatus::Settled {
            (widgets::panel("Result", Ok(outcome::render_results(page, &hand))))
        }
        (deck)
    };
    Ok(layout::render_page(page, &title, &content))
}

/// Renders the opened deck. If the deck was cut, also shows the position from which each card was dealt.
fn render_deck(opened: &pb::OpenDeckResponse) -> Html {
    let Some(dealt) = opened.card_positions_by_player() else {
        let deck = html! { div.deck { @for card in &opened.deck { (cards::card(card)) } } };
        return widgets::panel("The deck from the top", Ok(deck));
    };
    let by_seat = html! {
        @for (player, positions) in dealt {
            p { "Seat " (player.seat) ": " b { (format::name(&player.display_name, &player.player_id)) } }
            (cards_with_positions(&player.cards, positions))
        }
    };
    html! {
        (widgets::panel("The positions that the cut gave", Ok(by_seat)))
        (widgets::panel("The deck by position", Ok(cards_with_positions(&opened.deck, 0..))))
    }
}

/// Renders cards, each with its position in the deck below it.
fn cards_with_positions(cards: &[String], positions: impl IntoIterator<Item = i32>) -> Html {
    html! {
        div.deck {
            @for (card, position) in cards.iter().zip(positions) {
                div.placed { (cards::card(card)) small { (position) } }
            }
        }
    }
}
