//! The visitor's moves at a table.

use maud::html;

use crate::console::html::words;
use crate::console::http::{self, Answer};
use crate::console::visit::Visit;
use crate::pb;

/// A click at the table. The player is always the visitor.
pub async fn submit(visit: &Visit, id: &str) -> Answer {
    let (table_id, player_id, request_id) = (id.to_owned(), visit.player().to_owned(), visit.param("request_id"));
    let number = |name| visit.params.get(name).parse::<i32>().unwrap_or_default();
    let done = match visit.params.get("move") {
        "deal" => {
            let request =
                pb::DealRequest { table_id, hand_number: number("hand_number"), request_id, during_pause: false };
            call!(visit, dealer.deal(request)).map(drop)
        }
        "settle" => {
            call!(visit, dealer.settle(pb::SettleRequest { hand_id: visit.param("hand_id"), request_id })).map(drop)
        }
        "sit-in" => call!(visit, tables.sit_in(pb::SitInRequest { table_id, player_id, request_id })).map(drop),
        "sit-out" => call!(visit, tables.sit_out(pb::SitOutRequest { table_id, player_id, request_id })).map(drop),
        action => {
            let request = pb::ActRequest {
                hand_id: visit.param("hand_id"),
                player_id,
                action: pb::ActionType::from_str_name(action).unwrap_or_default().into(),
                expected_seq: number("seq"),
                request_id: format!("{request_id}-{}", number("seq")),
                as_player: String::new(),
            };
            call!(visit, dealer.act(request)).map(drop)
        }
    };
    if !visit.params.has("script") {
        return done.map(|()| http::redirect(&format!("/tables/{id}")));
    }
    Ok(http::html(match done {
        Ok(()) => html! {},
        Err(problem) if problem.reason == "HAND_CHANGED" => html! { "The hand has moved on." },
        Err(problem) => words::sentence(&problem.message),
    }))
}
