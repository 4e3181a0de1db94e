//! Lists of hands.

use maud::{Markup, html};

use super::lobby::TableNames;
use super::{days, filter};
use crate::console::html::{links, parts, words};
use crate::console::http::Answer;
use crate::console::layout;
use crate::console::visit::Visit;
use crate::identity::Role;
use crate::pb::{self, HandStatus};

pub async fn page(visit: &Visit) -> Answer {
    visit.require("ListHands")?;
    let (names, table) = (TableNames::read(visit).await, visit.params.get("table"));
    let hands = async { list(visit, &names, wanted(visit)?, 30).await };
    let fields = [("player", "Player"), ("from", "First day"), ("to", "Last day")];
    let content = html! {
        h1 { "Hands" @if uuid::Uuid::try_parse(table).is_ok() { " at " (names.link(visit, table)) } }
        (filter::form(visit, &fields[usize::from(visit.is(Role::Player))..], &["table"]).await)
        section.panel id="hands" { (hands.await.unwrap_or_else(|why| parts::problem(&why))) }
    };
    Ok(layout::page(visit, "Hands", &content))
}

pub fn wanted(visit: &Visit) -> Answer<pb::HandFilter> {
    let (start_time, end_time) = days::period(visit)?;
    let (player_id, table_id) = (visit.param("player"), visit.param("table"));
    Ok(pb::HandFilter { player_id, table_id, start_time, end_time, all_currencies: true, ..Default::default() })
}

/// Renders a list of hands. The last column is the player's result if the list is for one player, and the rake
/// otherwise.
pub async fn list(visit: &Visit, names: &TableNames, filter: pb::HandFilter, page_size: i32) -> Answer<Markup> {
    let player = if filter.player_id.is_empty() { &visit.caller.player_id } else { &filter.player_id }.clone();
    let request = pb::ListHandsRequest { filter: Some(filter), page_size, page_token: visit.param("hands") };
    let page = call!(visit, histories.list_hands(request))?;
    let row = |hand: &pb::HandSummary| {
        let own = hand.players.iter().find(|dealt| dealt.player_id == player);
        let last = own.map_or_else(|| parts::amount(hand.rake), |own| words::gain(own.won - own.paid_in));
        let if_settled = |figure| {
            if hand.status() == HandStatus::Settled {
                figure
            } else {
                html! {}
            }
        };
        [
            links::hand(&hand.hand_id, hand.hand_number),
            words::time(visit, hand.start_time),
            names.link(visit, &hand.table_id),
            html! { (words::stakes(hand.stakes)) @if !hand.currency.is_empty() { " " span.tag { (hand.currency) } } },
            winners(hand),
            if_settled(parts::amount(hand.total_pot)),
            if_settled(last),
        ]
    };
    let last = if player.is_empty() { "#Rake" } else { "#Result" };
    let [table, from, to] = ["table", "from", "to"].map(|name| (name, visit.params.get(name)));
    let headings = ["Hand", "Began", "Table", "Stakes", "Winner", "#Pot", last];
    Ok(html! {
        (parts::damaged("hand", &page.damaged_hand_ids))
        (parts::list(headings, page.hands.iter().map(row), "No hands."))
        (links::pager(visit, "hands", &page.next_page_token))
        @if !page.hands.is_empty() { (links::csv("hands", &[("player", &player), table, from, to])) }
    })
}

fn winners(hand: &pb::HandSummary) -> Markup {
    let winners = hand.players.iter().filter(|player| player.won > 0);
    match hand.status() {
        HandStatus::Settled => {
            html! { span.names { @for it in winners { (words::name(&it.display_name, &it.player_id)) } } }
        }
        HandStatus::Voided => html! { span.tag { "voided" } },
        _ => html! { span.tag { "in play" } },
    }
}
