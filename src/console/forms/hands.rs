//! Forms that void a hand and open its deck.

use maud::{Markup, html};

use super::form::{Field, Form, Kind, Subject, done, refusal};
use crate::console::html::last_actions::LastActions;
use crate::console::html::{cards, felt, parts, words};
use crate::console::http::Answer;
use crate::console::layout;
use crate::console::visit::Visit;
use crate::pb;

pub const VOID: Form = Form {
    name: "void",
    title: "Void the hand",
    effect: "Every player gets back the chips that they began the hand with. This cannot be undone.",
    method: "VoidHand",
    subject: Subject::Hand,
    fields: &[Field::required("reason", "Reason", Kind::Text, "Everybody can read it.")],
    asks_first: true,
    run: |visit| Box::pin(void(visit)),
};

pub const OPEN_DECK: Form = Form {
    name: "open-deck",
    title: "Open the deck",
    effect: "Shows every card of this hand, folded ones too. Your name and reason stay in the log for ever.",
    method: "OpenDeck",
    subject: Subject::Hand,
    fields: &[
        Field::required("opened_by", "Your name", Kind::Text, ""),
        Field::required("reason", "Reason", Kind::Text, "Only auditors can read it."),
        Field::optional("quiet", "Open it quietly", Kind::Checkbox, "The table is not told. It is still recorded."),
    ],
    asks_first: false,
    run: |visit| Box::pin(open_deck(visit)),
};

async fn void(visit: &Visit) -> Answer {
    let [hand_id, reason, request_id] = ["hand_id", "reason", "request_id"].map(|name| visit.param(name));
    let path = format!("/hands/{hand_id}");
    call!(visit, dealer.void_hand(pb::VoidHandRequest { hand_id, reason, request_id })).map(|_| done(visit, &path, &[]))
}

/// Opens the deck, and shows the cards directly in the response to the POST. There is no redirect, so that no URL can
/// reveal the cards without recording an opening.
async fn open_deck(visit: &Visit) -> Answer {
    let [hand_id, opened_by, reason, request_id] =
        ["hand_id", "opened_by", "reason", "request_id"].map(|name| visit.param(name));
    let quiet = visit.params.has("quiet");
    // Check for support first: a dealer on schema 1 would ignore `quiet` and notify the table.
    let probe = pb::ListDeckOpeningsRequest { hand_id: hand_id.clone(), page_size: 1, ..Default::default() };
    if quiet && !call!(visit, audits.list_deck_openings(probe))?.quiet_available {
        return Err(refusal(&[("quiet", "this needs `razz-dealer migrate --finish`")]));
    }
    let opened = call!(visit, audits.open_deck(pb::OpenDeckRequest { hand_id, opened_by, reason, request_id, quiet }))?;
    let deck = deck(&opened);
    let hand = opened.hand.unwrap_or_default();
    let title = format!("All cards of hand {}", hand.hand_number);
    let content = html! {
        div.heading { h1 { (title) } a.button href={ "/hands/" (hand.hand_id) } { "Back to the hand" } }
        p.notice.warn { "This page has cards that the players may not see. Your opening is recorded." }
        (felt::hand(&hand, &LastActions::default(), "", true))
        (deck)
    };
    Ok(layout::page(visit, &title, &content))
}

/// Renders the opened deck. If the deck was cut, also shows the position from which each card was dealt.
fn deck(opened: &pb::OpenDeckResponse) -> Markup {
    let Some(dealt) = opened.cut_positions() else {
        let deck = html! { div.deck { @for card in &opened.deck { (cards::card(card)) } } };
        return parts::panel("The deck from the top", Ok(deck));
    };
    let by_seat = html! {
        @for (player, positions) in dealt {
            p { "Seat " (player.seat) ": " b { (words::name(&player.display_name, &player.player_id)) } }
            (placed(&player.cards, positions))
        }
    };
    html! {
        (parts::panel("The positions that the cut gave", Ok(by_seat)))
        (parts::panel("The deck by position", Ok(placed(&opened.deck, 0..))))
    }
}

/// Renders cards, each with its position in the deck below it.
fn placed(cards: &[String], positions: impl IntoIterator<Item = i32>) -> Markup {
    html! {
        div.deck {
            @for (card, position) in cards.iter().zip(positions) {
                div.placed { (cards::card(card)) small { (position) } }
            }
        }
    }
}
