//! Handles the visitor's moves at a table.

use maud::{Markup, html};

use super::buy_in;
use super::table::own_seat;
use crate::client::{Problem, ProblemKind};
use crate::console::html::parts::hidden;
use crate::console::html::{refusals, words};
use crate::console::http::{self, Answer};
use crate::console::visit::Visit;
use crate::pb;

pub fn path(table_id: &str) -> String {
    format!("/tables/{table_id}/play")
}

/// Returns the prefix of the request IDs for one table's forms, since a page can show several tables. The page and
/// table IDs are truncated, so that the result still fits into 64 characters once suffixes are added.
pub fn request_id(visit: &Visit, table_id: &str) -> String {
    format!("{:.23}-{}", visit.id, table_id.get(24..).unwrap_or_default())
}

/// Renders a form that posts to [`submit`].
pub fn form(visit: &Visit, table: &pb::Table, content: &Markup) -> Markup {
    // The ID stays the same until the table changes, so that the form is not redrawn while the visitor taps it.
    let request_id = format!("{}-{}-{}", request_id(visit, &table.table_id), table.seq, table.next_hand_number);
    html! { form method="post" action=(path(&table.table_id)) { (hidden("request_id", &request_id)) (content) } }
}

/// Handles a button press at a table. The move is always made as the visitor's own player.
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
        "sit-down" | "rebuy" => buy(visit, id).await,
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
        Err(problem) => words::text(&refusals::explain(&problem)),
    }))
}

/// Buys in or rebuys for the amount on the button. If the wallet's balance has since dropped below that amount, uses
/// the whole balance.
async fn buy(visit: &Visit, id: &str) -> Answer<()> {
    let amount = visit.params.get("amount").parse().unwrap_or_default();
    let request = pb::GetTableRequest { table_id: id.to_owned(), as_player: visit.as_player() };
    let table = call!(visit, tables.get_table(request))?.table.unwrap_or_default();
    let (own, is_rebuy) = (own_seat(visit, &table), visit.params.get("move") == "rebuy");
    let mut done = bring(visit, id, is_rebuy, amount).await;
    if done.as_ref().is_err_and(|problem| problem.reason == "BALANCE_TOO_LOW")
        && let Some(settings) = &table.settings
        && let Some(balance) = buy_in::balance(visit, &settings.currency).await
    {
        let too_few = Problem::new(ProblemKind::Refused, "Your wallet has too few chips. Ask the host for more.");
        if balance == 0 {
            return Err(too_few);
        }
        done = bring(visit, id, is_rebuy, balance.min(amount)).await;
        done = done.map_err(|problem| if problem.reason == "BUY_IN_OUT_OF_RANGE" { too_few } else { problem });
    }
    done?;
    if is_rebuy && own.is_some_and(|own| own.sitting_out && !own.leaving) {
        let (player_id, request_id) = (visit.player().to_owned(), visit.param("request_id") + "-in");
        call!(visit, tables.sit_in(pb::SitInRequest { table_id: id.to_owned(), player_id, request_id }))?;
    }
    Ok(())
}

async fn bring(visit: &Visit, id: &str, is_rebuy: bool, amount: i64) -> Answer<()> {
    let (table_id, player_id) = (id.to_owned(), visit.player().to_owned());
    // Add a suffix, because "Sit in" can share this form's ID. A missing ID stays empty, so the dealer rejects it.
    let request_id = visit.param("request_id") + if visit.params.has("request_id") { "-buy" } else { "" };
    let done = if is_rebuy {
        call!(visit, tables.add_chips(pb::AddChipsRequest { table_id, player_id, amount, request_id })).map(drop)
    } else {
        let request = pb::TakeSeatRequest {
            table_id,
            player_id,
            buy_in: amount,
            seat: visit.params.get("seat").parse().unwrap_or_default(),
            request_id,
            display_name: if visit.is_demo() { "Guest" } else { "" }.to_owned(),
            sitting_out: false,
        };
        call!(visit, tables.take_seat(request)).map(drop)
    };
    match done {
        // An earlier tap has already succeeded, with a different seat or amount.
        Err(problem) if matches!(problem.reason.as_str(), "ALREADY_SEATED" | "REQUEST_ID_REUSED") => Ok(()),
        done => done,
    }
}
