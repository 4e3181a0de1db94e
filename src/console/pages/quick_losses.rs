//! The quick losses report, which is a panel on the suspicious pairs page.

use maud::{Html, html};

use super::days;
use crate::console::context::PageContext;
use crate::console::html::widgets::{self, amount, plain_text};
use crate::console::html::{format, links};
use crate::console::http::{PageResult, url};
use crate::pb;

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
