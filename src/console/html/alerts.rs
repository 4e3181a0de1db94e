//! The markup and data for `alerts.js`. On any page, that script notifies the visitor when it is their turn, and warns
//! them about their token's expiry.

use maud::{Html, html};
use serde_json::{Value, json};

use super::format;
use crate::console::context::PageContext;
use crate::pb;

/// Renders the alert elements for the page footer.
pub fn render(page: &PageContext) -> Html {
    let plays = !page.player().is_empty();
    html! {
        link rel="stylesheet" href="/assets/alerts.css";
        @if plays { label { input id="sound" type="checkbox"; " Play a sound on my turn" } }
        div id="alerts" aria-live="polite" data-sign-in=(sign_in_key(page)) data-left=[millis_until_expiry(page)]
            data-visitor=(visitor_key(page)) data-plays[plays] {
            p id="turns" {}
            p.warn id="unwatched" {}
            p.warn id="expiry" hidden { span id="expiry-text" {} button id="expiry-seen" type="button" { "OK" } }
        }
        script type="module" src="/assets/alerts.js" {}
    }
}

/// Returns a key that identifies the visitor's sign-in. Tabs share a stream only if their keys match. The key is not
/// secret.
pub fn sign_in_key(page: &PageContext) -> String {
    let caller = &page.caller;
    let end = caller.expire_time.unwrap_or_default().seconds;
    hex::encode(format!("{} {:?} {end}", caller.caller_name, caller.caller_roles))
}

/// Returns a key that identifies the visitor, for `visitor.js`. It stays the same with a renewed token, so that a
/// renewal does not clear a form in another tab. It is empty if nobody has to sign in.
pub fn visitor_key(page: &PageContext) -> String {
    let caller = &page.caller;
    if caller.caller_name.is_empty() {
        return String::new();
    }
    hex::encode(format!("{} {} {:?}", caller.caller_name, caller.player_id, caller.caller_roles))
}

pub fn millis_until_expiry(page: &PageContext) -> Option<i64> {
    page.caller.expire_time.map(|time| page.millis_until(time))
}

/// Returns the deck root and the visitor's turn as JSON, or an empty object if the visitor is not playing a hand at
/// this table.
pub fn own_turn_json(page: &PageContext, table: &pb::Table) -> Value {
    let Some(hand) = &table.hand else { return json!({}) };
    let is_open = hand.end_time.is_none() && hand.status() != pb::HandStatus::PlayedOut;
    // Check that the visitor is seated, because a spectator's delayed view can show a finished hand as still open.
    let is_seated = table.players.iter().any(|player| player.player_id == page.player());
    if !is_open || !is_seated || !page.plays_in(hand) {
        return json!({});
    }

    let mut actions = hand.turn.iter().flat_map(|turn| &turn.legal_actions);
    let is_late = hand.has_cards() && !actions.any(|legal| legal.action() == pb::ActionType::BringIn);
    let is_own_turn = hand.turn.as_ref().is_some_and(|turn| turn.player_id == page.player());
    let turn = is_own_turn.then(|| {
        let name = format::table_name(&table.table_id, table.settings.as_ref());
        let link = html! { a href={ "/tables/" (table.table_id) } { "Your turn at " (format::text(&name)) } };
        json!({ "id": format!("{}-{}", hand.hand_id, hand.seq), "link": link.into_string() })
    });
    json!({ "turn": turn, "deck": { "handId": hand.hand_id, "root": hex::encode(&hand.deck_root), "isLate": is_late } })
}
