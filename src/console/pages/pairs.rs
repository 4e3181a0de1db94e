//! The report on a pair of players, and the page of suspicious pairs and quick losses.

use maud::{Html, html};

use super::lobby::TableNames;
use super::{days, filter};
use crate::console::context::PageContext;
use crate::console::html::widgets::{self, amount, plain_text};
use crate::console::html::{format, links};
use crate::console::http::{self, PageResult, url};
use crate::console::layout;
use crate::pb;

const FILTER: [(&str, &str); 5] =
    [("a", "Player"), ("b", "Other player"), ("from", "First day"), ("to", "Last day"), ("currency", "Currency")];
/// The number of days to search if the visitor does not specify a period.
const DEFAULT_DAYS: usize = 30;

pub async fn pair_page(page: &PageContext) -> PageResult {
    page.require_permission("GetPairReport")?;
    let content = html! {
        h1 { "Two players" }
        (filter::render(page, &FILTER, &[]).await)
        section.panel id="hands" {
            @if page.params.has("a") && page.params.has("b") {
                (render_shared_hands(page).await.unwrap_or_else(|why| widgets::error_notice(&why)))
            } @else {
                p.empty { "Enter the ids of two players to see their hands, and the chips that went between them." }
            }
        }
    };
    Ok(layout::render_page(page, "Two players", &content))
}

async fn render_shared_hands(page: &PageContext) -> PageResult<Html> {
    let request = pair_report_request(page)?;
    let report = call!(page, reports.get_pair_report(request))?;
    let names = TableNames::load(page, report.hands.iter().map(|it| it.table_id.clone()).collect()).await;
    let pair = report.pair.unwrap_or_default();

    let rows = report.hands.iter().map(|hand| {
        let link = links::hand(&hand.hand_id, hand.hand_number);
        [
            link,
            format::time(page, hand.end_time),
            names.link(page, &hand.table_id),
            format::gain_or_loss(-hand.net_flow),
        ]
    });

    let result = format!("#{} against {}", pair.player_id, pair.other_player_id);
    Ok(html! {
        @if pair.hand_count > 0 { (render_summary(page, &pair)) }
        (widgets::coverage_warning(report.coverage))
        @let columns = ["Hand", "Settled", "Table", &result];
        (widgets::data_table(columns, rows, &format!("They shared no hand{} in this period.", page.in_currency())))
        (links::pager(page, "hands", &report.next_page_token))
        @if !report.hands.is_empty() { (links::csv_button_with_params(page, "pair", &FILTER.map(|(name, _)| name))) }
    })
}

fn render_summary(page: &PageContext, pair: &pb::PlayerPair) -> Html {
    let one = &pair.player_id;
    let other = &pair.other_player_id;
    let currency = page.params.get("currency");
    html! {
        h2 { (links::player(page, one, currency)) " and " (links::player(page, other, currency)) }
        (widgets::render_key_figures(&[
            ("Shared hands", amount(pair.hand_count)),
            (&format!("From {one} to {other}"), amount(pair.chips_lost)),
            (&format!("From {other} to {one}"), amount(pair.chips_won)),
        ]))
    }
}

pub async fn suspicious_pairs_page(page: &PageContext) -> PageResult {
    page.require_permission("ListSuspiciousPairs")?;
    if !page.params.has("from") && !page.params.has("to") {
        // Redirect to a URL with an explicit start date, so that a bookmark keeps that date.
        return Ok(http::redirect(&page.url_with("from", &days::recent_days(page, DEFAULT_DAYS)[0].to_string())));
    }

    let content = html! {
        h1 { "Suspicious pairs" }
        p.muted {
            "Players who treat each other unlike everybody else, judged by their public actions. "
            b { "A suspicion is a reason to look, never a proof." }
        }
        (filter::render(page, &FILTER[2..], &[]).await)
        div id="pairs" { (render_suspicious_pairs(page).await.unwrap_or_else(|why| widgets::error_notice(&why))) }
        (widgets::panel("Quick losses", render_list(page).await))
    };
    Ok(layout::render_page(page, "Suspicious pairs", &content))
}

async fn render_suspicious_pairs(page: &PageContext) -> PageResult<Html> {
    let request = suspicious_pairs_request(page)?;
    let report = call!(page, reports.list_suspicious_pairs(request))?;

    let [from, to, currency] = ["from", "to", "currency"].map(|name| (name, page.params.get_for_link(name)));
    Ok(html! {
        (widgets::coverage_warning(report.coverage))
        @for pair in &report.pairs {
            @let shared = url("/pair", &[("a", &pair.player_id), ("b", &pair.other_player_id), from, to, currency]);
            section.panel {
                (render_summary(page, pair))
                @for one in &pair.suspicions { (render_suspicion(one)) }
                p.buttons { a.button href=(shared) { "All their hands" } }
            }
        }
        @if report.pairs.is_empty() {
            section.panel {
                p.empty { "No pair stands out" (page.in_currency()) ". That is no proof of an honest room." }
            }
        }
        (links::pager(page, "pairs", &report.next_page_token))
        @if !report.pairs.is_empty() { (links::csv_button("suspicious", &[from, to, currency])) }
        p.muted {
            "Examined: " (format::count_with_noun(report.hand_count, "hand"))
            " and " (format::count_with_noun(report.tested_pair_count, "pair")) "."
        }
    })
}

fn render_suspicion(suspicion: &pb::Suspicion) -> Html {
    let kind = match suspicion.r#type() {
        pb::SuspicionType::ChipDumping => "Chip dumping",
        pb::SuspicionType::SoftPlay => "Soft play",
        pb::SuspicionType::Unspecified => "Unusual",
    };
    html! {
        div.suspicion {
            p { span.tag.warn { (kind) } " " (format::text(&suspicion.text)) }
            (links::example_hands(&suspicion.hand_ids))
        }
    }
}

pub fn pair_report_request(page: &PageContext) -> PageResult<pb::GetPairReportRequest> {
    let (start_time, end_time) = days::parse_period(page)?;
    let [player_id, other_player_id, currency, page_token] = ["a", "b", "currency", "hands"].map(|it| page.param(it));
    Ok(pb::GetPairReportRequest {
        player_id,
        other_player_id,
        start_time,
        end_time,
        currency,
        page_size: 30,
        page_token,
    })
}

pub fn suspicious_pairs_request(page: &PageContext) -> PageResult<pb::ListSuspiciousPairsRequest> {
    let (start_time, end_time) = days::parse_period(page)?;
    let currency = page.param("currency");
    let page_token = page.param("pairs");
    Ok(pb::ListSuspiciousPairsRequest { start_time, end_time, page_size: 15, page_token, currency })
}

pub async fn render_list(page: &PageContext) -> PageResult<Html> {
    let request = quick_losses_request(page)?;
    let report = call!(page, reports.list_quick_losses(request))?;

    Ok(html! {
        p.muted {
            "Players who lost their buy-ins quickly and steadily, to at most three others. Honest novices can be "
            "among them. Losses in 12 hands or fewer, and those that look like normal play, are missed. "
            "Each loss counts only hands at similar stakes."
        }
        (widgets::coverage_warning(report.coverage))
        @for one in &report.losses { (render_loss(page, one)) }
        @if report.losses.is_empty() { p.empty { "No quick loss was found" (page.in_currency()) "." } }
        (links::pager(page, "quick-losses", &report.next_page_token))
        @if !report.losses.is_empty() {
            (links::csv_button_with_params(page, "quick-losses", &["from", "to", "currency"]))
        }
    })
}

fn render_loss(page: &PageContext, loss: &pb::QuickLoss) -> Html {
    let player = |id: &str| links::player(page, id, page.params.get("currency"));
    let [from, to, currency] = ["from", "to", "currency"].map(|name| (name, page.params.get_for_link(name)));

    html! {
        div.suspicion {
            p {
                b { (player(&loss.player_id)) } " sat down at " (format::time(page, loss.start_time)) ", and lost to "
                @for (index, id) in loss.receiver_ids.iter().enumerate() { @if index > 0 { " and " } (player(id)) }
                "."
            }
            (widgets::render_key_figures(&[
                ("Hands", amount(loss.hand_count)),
                ("Bought in", amount(loss.bought_in)),
                ("Lost", amount(loss.chips_lost)),
                ("In small bets", plain_text(&format!("{:.0}", loss.small_bets_lost))),
                ("They got", plain_text(&format!("{:.0}%", 100.0 * loss.receiver_share))),
                ("Steadiness", plain_text(&format!("{:.1}", loss.steadiness))),
            ]))
            (links::example_hands(&loss.hand_ids))
            p.names {
                @for id in &loss.receiver_ids {
                    a href=(url("/pair", &[("a", &loss.player_id), ("b", id), from, to, currency])) {
                        "All hands with " (format::text(id))
                    }
                }
            }
        }
    }
}

pub fn quick_losses_request(page: &PageContext) -> PageResult<pb::ListQuickLossesRequest> {
    let (start_time, end_time) = days::parse_period(page)?;
    let currency = page.param("currency");
    let page_token = page.param("quick-losses");
    Ok(pb::ListQuickLossesRequest { start_time, end_time, currency, page_size: 15, page_token })
}
