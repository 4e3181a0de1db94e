//! The quick losses report, which is a panel on the suspicious pairs page.

use maud::{Markup, html};

use super::days;
use crate::console::html::parts::{self, amount, plain};
use crate::console::html::{links, words};
use crate::console::http::Answer;
use crate::console::visit::Visit;
use crate::pb;

pub async fn list(visit: &Visit) -> Answer<Markup> {
    let request = request(visit)?;
    let found = call!(visit, reports.list_quick_losses(request))?;
    Ok(html! {
        p.muted {
            "Players who lost their buy-ins quickly and steadily, to at most three others. Honest novices can be "
            "among them. Losses in 12 hands or fewer, and those that look like normal play, are missed. "
            "Each loss counts only hands at similar stakes."
        }
        (parts::coverage(found.coverage))
        @for one in &found.losses { (loss(visit, one)) }
        @if found.losses.is_empty() { p.empty { "No quick loss was found." } }
        (links::pager(visit, "quick-losses", &found.next_page_token))
        @if !found.losses.is_empty() { (links::csv_of(visit, "quick-losses", &["from", "to", "currency"])) }
    })
}

fn loss(visit: &Visit, loss: &pb::QuickLoss) -> Markup {
    let player = |id: &str| links::player(visit, id, visit.params.get("currency"));
    html! {
        div.suspicion {
            p {
                b { (player(&loss.player_id)) } " sat down at " (words::time(visit, loss.start_time)) ", and lost to "
                @for (index, id) in loss.receiver_ids.iter().enumerate() { @if index > 0 { " and " } (player(id)) }
                "."
            }
            (parts::figures(&[
                ("Hands", amount(loss.hand_count)),
                ("Bought in", amount(loss.bought_in)),
                ("Lost", amount(loss.chips_lost)),
                ("In small bets", plain(&format!("{:.0}", loss.small_bets_lost))),
                ("They got", plain(&format!("{:.0}%", 100.0 * loss.receiver_share))),
                ("Steadiness", plain(&format!("{:.1}", loss.steadiness))),
            ]))
            (links::examples(&loss.hand_ids))
        }
    }
}

pub fn request(visit: &Visit) -> Answer<pb::ListQuickLossesRequest> {
    let (start_time, end_time) = days::period(visit)?;
    let (currency, page_token) = (visit.param("currency"), visit.param("quick-losses"));
    Ok(pb::ListQuickLossesRequest { start_time, end_time, currency, page_size: 15, page_token })
}
