//! Warns before a payment that equals a recent one. A second form has a new request ID, so the dealer would book both.

use maud::{Html, html};

use super::form::{Form, parse_number};
use super::wallets::{describe_internal_payment, named_player};
use crate::console::context::PageContext;
use crate::console::html::format;
use crate::pb::{self, TransferType};

const RECENT_MS: i64 = 15 * 60 * 1000;
/// The number of the wallet's newest transfers to search.
const MAX_TRANSFERS: i32 = 100;

/// Returns a warning if the wallet has just had a payment of the same kind and amount as the form's.
pub async fn warn_of_equal_payment(page: &PageContext, form: &Form) -> Option<Html> {
    let (noun, kind, is_seizure) = match form.method {
        "Deposit" => ("deposit", TransferType::Deposit, false),
        "Withdraw" => ("withdrawal", TransferType::Withdrawal, false),
        "SeizeChips" => ("seizure", TransferType::Withdrawal, true),
        _ => describe_internal_payment(form).map(|(noun, kind)| (noun, kind, false))?,
    };
    let amount = parse_number(&page.params, "amount")?;

    let (player_id, currency) = (named_player(page, kind), page.param("currency"));
    let request = pb::ListTransfersRequest { player_id, currency, page_size: MAX_TRANSFERS, ..Default::default() };
    let Ok(newest) = call!(page, wallets.list_transfers(request)) else {
        return Some(html! { "The wallet's transfers cannot be read. Check that this " (noun) " is not booked yet." });
    };

    let equal = newest.transfers.iter().find(|transfer| {
        let is_recent = transfer.time.is_some_and(|time| page.millis_until(time) > -RECENT_MS);
        is_recent && transfer.r#type() == kind && transfer.seized == is_seizure && transfer.amount.abs() == amount
    })?;
    Some(html! {
        "An equal " (noun) " of " (format::number(amount)) " was booked at " (format::time(page, equal.time))
        @if !equal.reference.is_empty() { ", with the reference " (format::text(&equal.reference)) }
        ". Go on only if you mean a second one."
    })
}
