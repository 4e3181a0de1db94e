//! Lists of hands.

use maud::{Html, html};

use super::downloads::{self, EXPORTS};
use super::lobby::TableNames;
use super::{days, filter};
use crate::console::context::PageContext;
use crate::console::html::{format, links, widgets};
use crate::console::http::{PageResult, url};
use crate::console::layout;
use crate::identity::Role;
use crate::pb::{self, HandStatus};

pub async fn page(page: &PageContext) -> PageResult {
    page.require_permission("ListHands")?;
    let table = page.params.get("table");
    let names = TableNames::load(page, vec![table.to_owned()]).await;
    let hands = async { render_list(page, parse_filter(page)?, 30).await };
    let fields = [("player", "Player"), ("from", "First day"), ("to", "Last day"), ("at", "At about")];
    let content = html! {
        h1 { "Hands" @if uuid::Uuid::try_parse(table).is_ok() { " at " (names.link(page, table)) } }
        (filter::render(page, &fields[usize::from(page.has_role(Role::Player))..], &["table"]).await)
        section.panel id="hands" { (hands.await.unwrap_or_else(|why| widgets::error_notice(&why))) }
    };
    Ok(layout::render_page(page, "Hands", &content))
}

pub async fn serve_export(page: &PageContext, file: &str) -> PageResult {
    downloads::serve_list(page, parse_filter(page)?, file).await
}

pub fn parse_filter(page: &PageContext) -> PageResult<pb::HandFilter> {
    let (start_time, end_time) = days::parse_period(page)?;
    let player_id = page.param("player");
    let table_id = page.param("table");
    Ok(pb::HandFilter { player_id, table_id, start_time, end_time, all_currencies: true, ..Default::default() })
}

/// Renders a list of hands. The last column is the player's result if the list is for one player, and the rake
/// otherwise.
pub async fn render_list(context: &PageContext, filter: pb::HandFilter, page_size: i32) -> PageResult<Html> {
    let player = if filter.player_id.is_empty() { &context.caller.player_id } else { &filter.player_id }.clone();
    let request = pb::ListHandsRequest { filter: Some(filter), page_size, page_token: context.param("hands") };
    let page = call!(context, histories.list_hands(request))?;
    let names = TableNames::load(context, page.hands.iter().map(|it| it.table_id.clone()).collect()).await;

    let rows = page.hands.iter().map(|hand| {
        let own = hand.players.iter().find(|dealt| dealt.player_id == player);
        let result_or_rake = match own {
            Some(own) => format::gain_or_loss(own.won - own.paid_in),
            None => widgets::amount(hand.rake),
        };
        let if_settled = |figure| {
            if hand.status() == HandStatus::Settled {
                figure
            } else {
                html! {}
            }
        };
        [
            links::hand(&hand.hand_id, hand.hand_number),
            format::time(context, hand.start_time),
            names.link(context, &hand.table_id),
            html! { (format::stakes(hand.stakes)) @if !hand.currency.is_empty() { " " span.tag { (hand.currency) } } },
            render_winners(hand),
            if_settled(widgets::amount(hand.total_pot)),
            if_settled(result_or_rake),
        ]
    });

    let last_heading = if player.is_empty() { "#Rake" } else { "#Result" };
    let [table, from, to, at] = ["table", "from", "to", "at"].map(|name| (name, context.params.get(name)));
    let query = [("player", player.as_str()), table, from, to, at];
    let headings = ["Hand", "Began", "Table", "Stakes", "Winner", "#Pot", last_heading];
    Ok(html! {
        (widgets::damage_notices("hand", &page.damaged_hand_ids))
        (widgets::data_table(headings, rows, "No hands."))
        (links::pager(context, "hands", &page.next_page_token))
        @if !page.hands.is_empty() {
            (links::csv_button("hands", &query))
            p.buttons.save {
                span.muted { "Export each finished hand as" }
                @for export in &EXPORTS {
                    a.button href=(url(&format!("/export/{}", export.file), &query)) { (export.label) }
                }
            }
        }
    })
}

fn render_winners(hand: &pb::HandSummary) -> Html {
    let winners = hand.players.iter().filter(|player| player.won > 0);
    match hand.status() {
        HandStatus::Settled => {
            html! { span.names { @for it in winners { (format::name(&it.display_name, &it.player_id)) } } }
        }
        HandStatus::Voided => html! { span.tag { "voided" } },
        _ => html! { span.tag { "in play" } },
    }
}
