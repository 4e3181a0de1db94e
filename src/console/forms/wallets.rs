//! Forms that move chips into and out of wallets.

use maud::{Markup, html};

use super::balance::refuse_amount;
use super::form::{Field, FieldKind, Form, Subject, parse_number, redirect_to_result};
use crate::client::Problem;
use crate::console::cases;
use crate::console::context::PageContext;
use crate::console::http::{PageResult, Response, redirect};
use crate::ledger::HOUSE;
use crate::pb::{self, TransferType};

/// How often a withdrawal is tried. Each failure means that another transfer of the same wallet was booked first.
const MAX_ATTEMPTS: u32 = 100;

const PAYMENT_FIELDS: &[Field] = &[
    Field::required("player_id", "Player", FieldKind::Player, "Pick one, or type an id. Upper and lower case differ."),
    Field::required("amount", "Amount", FieldKind::Number, "In chips.")
        .with_reasons(&["BALANCE_TOO_LOW", "CHIP_LIMIT_REACHED"]),
    Field::optional("currency", "Currency", FieldKind::Currency, "Empty: the default currency."),
    Field::optional("reference", "Reference", FieldKind::Text, "Optional. The player sees it, and it stays for ever."),
];

pub const DEPOSIT: Form = Form {
    name: "deposit",
    title: "Deposit",
    effect: "Brings chips from outside into a player's wallet. A new id adds a player.",
    method: "Deposit",
    subject: Subject::Wallet,
    fields: PAYMENT_FIELDS,
    needs_confirmation: true,
    run: |page| Box::pin(deposit(page)),
};

pub const WITHDRAW: Form = Form {
    name: "withdraw",
    title: "Withdraw",
    effect: "Takes chips out of a wallet, to be paid out.",
    method: "Withdraw",
    subject: Subject::Wallet,
    fields: PAYMENT_FIELDS,
    needs_confirmation: true,
    run: |page| Box::pin(withdraw(page)),
};

pub const PAY_BONUS: Form = Form {
    name: "pay-bonus",
    title: "Pay a bonus",
    effect: "Moves chips from the house's wallet to a player's, such as rakeback or a prize. It is not a deposit.",
    method: "PayFromHouse",
    subject: Subject::Wallet,
    fields: PAYMENT_FIELDS,
    needs_confirmation: true,
    run: |page| Box::pin(pay_from_house(page, TransferType::Bonus)),
};

pub const PAY_REFUND: Form = Form {
    name: "pay-refund",
    title: "Refund",
    effect: "Moves chips from the house's wallet to a player's, to make up for a loss. It is not a deposit.",
    run: |page| Box::pin(pay_from_house(page, TransferType::Refund)),
    ..PAY_BONUS
};

pub const COLLECT_RAKE: Form = Form {
    name: "collect-rake",
    title: "Collect the rake",
    effect: "Moves all rake that this table holds to the wallet of the house.",
    method: "CollectRake",
    subject: Subject::Table,
    fields: &[],
    needs_confirmation: true,
    run: |page| Box::pin(collect_rake(page)),
};

async fn deposit(page: &PageContext) -> PageResult {
    let [player_id, currency, reference, request_id] =
        ["player_id", "currency", "reference", "request_id"].map(|name| page.param(name));
    let amount = parse_number(&page.params, "amount").unwrap_or_default();
    let request = pb::DepositRequest { player_id, amount, request_id, currency, reference, expected_seq: None };
    Ok(redirect_to_wallet(page, call!(page, wallets.deposit(request))?.wallet))
}

/// Withdraws with `expected_seq`. That makes a rejection final: a delayed copy cannot be booked after the next deposit.
async fn withdraw(page: &PageContext) -> PageResult {
    let [player_id, currency, reference, request_id] =
        ["player_id", "currency", "reference", "request_id"].map(|name| page.param(name));
    let amount = parse_number(&page.params, "amount").unwrap_or_default();
    let wallet = pb::GetWalletRequest { player_id: player_id.clone(), currency: currency.clone() };
    let mut request = pb::WithdrawRequest { player_id, amount, request_id, currency, reference, expected_seq: None };

    let mut attempts = 0;
    loop {
        attempts += 1;
        request.expected_seq = Some(call!(page, wallets.get_wallet(wallet.clone()))?.wallet.unwrap_or_default().seq);
        match call!(page, wallets.withdraw(request.clone())) {
            Err(problem) if problem.reason == "WALLET_CHANGED" && attempts < MAX_ATTEMPTS => {}
            response => return Ok(redirect_to_wallet(page, response?.wallet)),
        }
    }
}

async fn pay_from_house(page: &PageContext, kind: TransferType) -> PageResult {
    let [player_id, currency, reference, request_id] =
        ["player_id", "currency", "reference", "request_id"].map(|name| page.param(name));
    let amount = parse_number(&page.params, "amount").unwrap_or_default();
    let request = pb::PayFromHouseRequest { player_id, amount, request_id, r#type: kind.into(), currency, reference };
    let paid = call!(page, wallets.pay_from_house(request)).map_err(name_house_as_payer)?;
    Ok(redirect_to_wallet(page, paid.wallet))
}

/// Names the player's suspensions in the confirmation of a payment from the house, which none of them prevents.
pub async fn warn_of_suspension(page: &PageContext, form: &Form) -> Markup {
    if form.method != "PayFromHouse" {
        return html! {};
    }
    let Ok(open) = cases::list_open_cases(page, page.params.get("player_id")).await else {
        return html! { p.muted { "You cannot see suspensions, and they do not prevent this payment." } };
    };
    html! { @for case in &open { p.notice.warn { (cases::render_summary(page, case)) } } }
}

/// The form shows the player's wallet, so a refusal must say that it is about the house's.
fn name_house_as_payer(problem: Problem) -> Problem {
    match problem.metadata_value("balance").and_then(|balance| balance.parse().ok()) {
        Some(balance) if problem.reason == "BALANCE_TOO_LOW" => refuse_amount("amount", HOUSE, balance),
        _ => problem,
    }
}

async fn collect_rake(page: &PageContext) -> PageResult {
    let request = pb::CollectRakeRequest { table_id: page.param("table_id"), request_id: page.param("request_id") };
    let collected = call!(page, wallets.collect_rake(request))?;
    if collected.amount == 0 {
        return Ok(redirect(&format!("/tables/{}?done=no-rake", page.params.get("table_id"))));
    }
    Ok(redirect_to_wallet(page, collected.wallet))
}

pub fn redirect_to_wallet(page: &PageContext, wallet: Option<pb::Wallet>) -> Response {
    let wallet = wallet.unwrap_or_default();
    redirect_to_result(
        page,
        "/player",
        &[("id", &wallet.player_id), ("currency", page.link_to_currency(&wallet.currency))],
    )
}
