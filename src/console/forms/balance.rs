//! Refuses a payment that its wallet does not cover, before the visitor is asked to confirm it. The dealer checks the
//! balance again when it books the payment.

use super::form::{Form, Subject, parse_number, validation_error};
use super::subject::{SubjectDetails, form_player_id};
use crate::client::Problem;
use crate::console::context::PageContext;
use crate::console::html::errors;
use crate::ledger::{HOUSE, PRIZE_POOL, Party};
use crate::pb;

/// Returns the refusal if the form takes more chips from a wallet than that holds. If the visitor cannot read the
/// wallet, only the dealer decides.
pub async fn find_shortfall(page: &PageContext, form: &Form, details: &SubjectDetails) -> Option<Problem> {
    let (field, payer) = match form.method {
        "PayIntoPool" if form.subject == Subject::Room => ("amount", HOUSE.to_owned()),
        "Withdraw" | "SeizeChips" | "AddChips" | "PayToHouse" | "PayIntoPool" => ("amount", form_player_id(page)),
        "TakeSeat" => ("buy_in", form_player_id(page)),
        "PayFromHouse" => ("amount", HOUSE.to_owned()),
        "PayFromPool" => ("amount", PRIZE_POOL.to_owned()),
        _ => return None,
    };
    let amount = parse_number(&page.params, field)?;

    let request = pb::GetWalletRequest { player_id: payer.clone(), currency: details.currency(page) };
    let wallet = call!(page, wallets.get_wallet(request)).ok()?.wallet?;

    if amount <= wallet.balance {
        None
    } else if wallet.seq == 0 && Party::of(&payer) == Party::Player {
        Some(validation_error(&[(field, "this player has no such wallet: check the spelling, and any currency")]))
    } else {
        Some(refuse_amount(field, &payer, wallet.balance))
    }
}

pub fn refuse_amount(field: &str, payer: &str, balance: i64) -> Problem {
    let wallet = match Party::of(payer) {
        Party::Player => "the wallet",
        Party::House => "the house's wallet",
        Party::Pool => "the prize pool",
    };
    validation_error(&[(field, &errors::explain_low_balance(wallet, balance))])
}
