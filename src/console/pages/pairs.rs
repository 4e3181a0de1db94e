//! The report on a pair of players, and the list of suspicious pairs.

use maud::{Markup, html};

use super::lobby::TableNames;
use super::{days, filter, quick_losses};
use crate::console::html::parts::{self, amount};
use crate::console::html::{links, words};
use crate::console::http::{self, Answer, url};
use crate::console::layout;
use crate::console::visit::Visit;
use crate::pb;

const FILTER: [(&str, &str); 5] =
    [("a", "Player"), ("b", "Other player"), ("from", "First day"), ("to", "Last day"), ("currency", "Currency")];
/// The number of days to search if the visitor does not specify a period.
const SEARCH_DAYS: usize = 30;

pub async fn pair(visit: &Visit) -> Answer {
    visit.require("GetPairReport")?;
    let content = html! {
        h1 { "Two players" }
        (filter::form(visit, &FILTER, &[]).await)
        section.panel id="hands" {
            @if visit.params.has("a") && visit.params.has("b") {
                (shared_hands(visit).await.unwrap_or_else(|why| parts::problem(&why)))
            } @else {
                p.empty { "Enter the ids of two players to see their hands, and the chips that went between them." }
            }
        }
    };
    Ok(layout::page(visit, "Two players", &content))
}

async fn shared_hands(visit: &Visit) -> Answer<Markup> {
    let request = pair_request(visit)?;
    let (report, names) = (call!(visit, reports.get_pair_report(request))?, TableNames::read(visit).await);
    let pair = report.pair.unwrap_or_default();
    let row = |hand: &pb::SharedHand| {
        let link = links::hand(&hand.hand_id, hand.hand_number);
        [link, words::time(visit, hand.end_time), names.link(visit, &hand.table_id), words::gain(-hand.net_flow)]
    };
    let result = format!("#{} against {}", pair.player_id, pair.other_player_id);
    Ok(html! {
        (summary(visit, &pair))
        (parts::coverage(report.coverage))
        (parts::list(["Hand", "Settled", "Table", &result], report.hands.iter().map(row), "They shared no hand."))
        (links::pager(visit, "hands", &report.next_page_token))
        @if !report.hands.is_empty() { (links::csv_of(visit, "pair", &FILTER.map(|(name, _)| name))) }
    })
}

fn summary(visit: &Visit, pair: &pb::PlayerPair) -> Markup {
    let (one, other, currency) = (&pair.player_id, &pair.other_player_id, visit.params.get("currency"));
    html! {
        h2 { (links::player(visit, one, currency)) " and " (links::player(visit, other, currency)) }
        (parts::figures(&[
            ("Shared hands", amount(pair.hand_count)),
            (&format!("From {one} to {other}"), amount(pair.chips_lost)),
            (&format!("From {other} to {one}"), amount(pair.chips_won)),
        ]))
    }
}

pub async fn suspicious(visit: &Visit) -> Answer {
    visit.require("ListSuspiciousPairs")?;
    if !visit.params.has("from") && !visit.params.has("to") {
        // Redirect to an explicit start date, so that a saved URL keeps the same start on later days.
        return Ok(http::redirect(&visit.url_with("from", &days::last(visit, SEARCH_DAYS)[0].to_string())));
    }
    let content = html! {
        h1 { "Suspicious pairs" }
        p.muted {
            "Players who treat each other unlike everybody else, judged by their public actions. "
            b { "A suspicion is a reason to look, never a proof." }
        }
        (filter::form(visit, &FILTER[2..], &[]).await)
        div id="pairs" { (search(visit).await.unwrap_or_else(|why| parts::problem(&why))) }
        (parts::panel("Quick losses", quick_losses::list(visit).await))
    };
    Ok(layout::page(visit, "Suspicious pairs", &content))
}

async fn search(visit: &Visit) -> Answer<Markup> {
    let request = search_request(visit)?;
    let found = call!(visit, reports.list_suspicious_pairs(request))?;
    let [from, to, currency] = ["from", "to", "currency"].map(|name| (name, visit.params.get(name)));
    Ok(html! {
        (parts::coverage(found.coverage))
        @for pair in &found.pairs {
            @let shared = url("/pair", &[("a", &pair.player_id), ("b", &pair.other_player_id), from, to, currency]);
            section.panel {
                (summary(visit, pair))
                @for one in &pair.suspicions { (suspicion(one)) }
                p.buttons { a.button href=(shared) { "All their hands" } }
            }
        }
        @if found.pairs.is_empty() {
            section.panel { p.empty { "No pair stands out. That is no proof of an honest room." } }
        }
        (links::pager(visit, "pairs", &found.next_page_token))
        @if !found.pairs.is_empty() { (links::csv("suspicious", &[from, to, currency])) }
        p.muted {
            "Examined: " (words::count(found.hand_count, "hand"))
            " and " (words::count(found.tested_pair_count, "pair")) "."
        }
    })
}

fn suspicion(suspicion: &pb::Suspicion) -> Markup {
    let kind = match suspicion.r#type() {
        pb::SuspicionType::ChipDumping => "Chip dumping",
        pb::SuspicionType::SoftPlay => "Soft play",
        pb::SuspicionType::Unspecified => "Unusual",
    };
    html! {
        div.suspicion {
            p { span.tag.warn { (kind) } " " (words::text(&suspicion.text)) }
            (links::examples(&suspicion.hand_ids))
        }
    }
}

pub fn pair_request(visit: &Visit) -> Answer<pb::GetPairReportRequest> {
    let (start_time, end_time) = days::period(visit)?;
    let [player_id, other_player_id, currency, page_token] = ["a", "b", "currency", "hands"].map(|it| visit.param(it));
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

pub fn search_request(visit: &Visit) -> Answer<pb::ListSuspiciousPairsRequest> {
    let (start_time, end_time) = days::period(visit)?;
    let (currency, page_token) = (visit.param("currency"), visit.param("pairs"));
    Ok(pb::ListSuspiciousPairsRequest { start_time, end_time, page_size: 15, page_token, currency })
}
