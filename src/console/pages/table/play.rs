//! Handles the visitor's moves at a table.

use maud::html;

use super::action_bar;
use super::facts::own_seat;
use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::{errors, format, terms};
use crate::console::http::{self, PageResult};
use crate::pb;
use crate::pb::ErrorReason;

/// Handles a button press at a table. The player ID in each request is the visitor's own, and never comes from the
/// form.
pub async fn handle_button_press(page: &PageContext, id: &str) -> PageResult {
    let table_id = id.to_owned();
    let player_id = page.player().to_owned();
    let request_id = page.param("request_id");
    let number = |name| page.params.get(name).parse::<i32>().unwrap_or_default();

    let result = match page.params.get("move") {
        "deal" => {
            let request =
                pb::DealRequest { table_id, hand_number: number("hand_number"), request_id, during_pause: false };
            call!(page, dealer.deal(request)).map(drop)
        }
        "settle" => {
            call!(page, dealer.settle(pb::SettleRequest { hand_id: page.param("hand_id"), request_id })).map(drop)
        }
        "sit-down" | "rebuy" => buy_in_or_rebuy(page, id).await,
        "sit-in" => call!(page, tables.sit_in(pb::SitInRequest { table_id, player_id, request_id })).map(drop),
        "sit-out" => call!(page, tables.sit_out(pb::SitOutRequest { table_id, player_id, request_id })).map(drop),
        action => {
            let request = pb::ActRequest {
                hand_id: page.param("hand_id"),
                player_id,
                action: pb::ActionType::from_str_name(action).unwrap_or_default().into(),
                expected_seq: number("seq"),
                request_id: format!("{request_id}-{}", number("seq")),
                as_player: String::new(),
            };
            call!(page, dealer.act(request)).map(drop)
        }
    };

    // A plain form post gets a redirect. A post from the page's script gets only the error text, if any.
    if !page.params.has("script") {
        return result.map(|()| http::redirect(&format!("/tables/{id}")));
    }
    Ok(http::html_response(match result {
        Ok(()) => html! {},
        Err(problem) => format::text(&errors::explain(&problem)),
    }))
}

/// Buys in or rebuys for the amount on the button. If the wallet's balance has since dropped below that amount, uses
/// the whole balance.
async fn buy_in_or_rebuy(page: &PageContext, id: &str) -> PageResult<()> {
    let amount = page.params.get("amount").parse().unwrap_or_default();
    let request = pb::GetTableRequest { table_id: id.to_owned(), as_player: page.impersonated_player_id() };
    let table = call!(page, tables.get_table(request))?.table.unwrap_or_default();
    let seated = own_seat(page, &table);
    if seated.is_none() {
        terms::check_unchanged(&page.params, table.settings.as_ref())?;
    }

    let is_rebuy = page.params.get("move") == "rebuy";
    if let Err(problem) = move_chips_to_table(page, id, is_rebuy, amount).await {
        if problem.reason == ErrorReason::BalanceTooLow
            && let Some(settings) = &table.settings
            && let Some(balance) = action_bar::fetch_balance(page, &settings.currency).await
        {
            move_chips_up_to_balance(page, id, is_rebuy, amount, balance).await?;
        } else {
            return Err(problem);
        }
    }

    // A rebuy also brings a player who sits out back into play.
    if is_rebuy && seated.is_some_and(|seated| seated.sitting_out && !seated.leaving) {
        let player_id = page.player().to_owned();
        let request_id = page.param("request_id") + "-in";
        call!(page, tables.sit_in(pb::SitInRequest { table_id: id.to_owned(), player_id, request_id }))?;
    }
    Ok(())
}

async fn move_chips_up_to_balance(
    page: &PageContext,
    id: &str,
    is_rebuy: bool,
    amount: i64,
    balance: i64,
) -> PageResult<()> {
    let too_few_chips = Problem::new(ProblemKind::Refused, "Your wallet has too few chips. Ask the host for more.");
    if balance == 0 {
        return Err(too_few_chips);
    }
    match move_chips_to_table(page, id, is_rebuy, balance.min(amount)).await {
        Err(problem) if problem.reason == ErrorReason::BuyInOutOfRange => Err(too_few_chips),
        result => result,
    }
}

async fn move_chips_to_table(page: &PageContext, id: &str, is_rebuy: bool, amount: i64) -> PageResult<()> {
    let table_id = id.to_owned();
    let player_id = page.player().to_owned();
    // Add a suffix, because the "Sit in" button can use the same request ID. A missing ID gets no suffix, so that the
    // dealer rejects it.
    let request_id = page.param("request_id") + if page.params.has("request_id") { "-buy" } else { "" };

    let result = if is_rebuy {
        call!(page, tables.add_chips(pb::AddChipsRequest { table_id, player_id, amount, request_id })).map(drop)
    } else {
        let request = pb::TakeSeatRequest {
            table_id,
            player_id,
            buy_in: amount,
            seat: page.params.get("seat").parse().unwrap_or_default(),
            request_id,
            display_name: if page.is_demo() { "Guest" } else { "" }.to_owned(),
            sitting_out: false,
        };
        call!(page, tables.take_seat(request)).map(drop)
    };

    match result {
        // An earlier tap has already succeeded, with a different seat or amount.
        Err(problem)
            if matches!(problem.reason.stated(), ErrorReason::AlreadySeated | ErrorReason::RequestIdReused) =>
        {
            Ok(())
        }
        result => result,
    }
}
