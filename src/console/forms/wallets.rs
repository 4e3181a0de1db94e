//! Forms that move chips into and out of wallets.

use maud::{Html, html};

use super::form::{Field, FieldKind, Form, Subject, parse_number, redirect_to_result, validation_error};
use super::subject::{SubjectDetails, form_player_id};
use crate::client::Problem;
use crate::console::cases;
use crate::console::context::PageContext;
use crate::console::html::{errors, format};
use crate::console::http::{DEFAULT_CURRENCY, PageResult, Response, redirect};
use crate::console::suggestions::list_currencies;
use crate::ledger::{HOUSE, PRIZE_POOL, Party};
use crate::pb;
use crate::pb::{ErrorReason, TransferType};

/// How often a payment from a wallet is tried. Each failure means that the wallet has had another transfer.
const MAX_ATTEMPTS: u32 = 100;

const PAYMENT_FIELDS: &[Field] = &[
    Field::required("player_id", "Player", FieldKind::Player, "Pick one, or type an id. Upper and lower case differ."),
    Field::required("amount", "Amount", FieldKind::Number, "In chips.")
        .with_reasons(&[ErrorReason::BalanceTooLow, ErrorReason::ChipLimitReached]),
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
    run: |page| Box::pin(take_from_wallet(page, TransferType::Withdrawal)),
};

pub const PAY_BONUS: Form = Form {
    name: "pay-bonus",
    title: "Pay a bonus",
    effect: "Moves chips from the house's wallet to a player's, such as rakeback. It is not a deposit.",
    method: "PayFromHouse",
    subject: Subject::Wallet,
    fields: PAYMENT_FIELDS,
    needs_confirmation: true,
    run: |page| Box::pin(pay_to_player(page, TransferType::Bonus)),
};

pub const PAY_REFUND: Form = Form {
    name: "pay-refund",
    title: "Refund",
    effect: "Moves chips from the house's wallet to a player's, to make up for a loss. It is not a deposit.",
    run: |page| Box::pin(pay_to_player(page, TransferType::Refund)),
    ..PAY_BONUS
};

pub const PAY_PRIZE: Form = Form {
    name: "pay-prize",
    title: "Pay a prize",
    effect: "Moves chips from the prize pool to a player's wallet. It is not a deposit.",
    method: "PayFromPool",
    run: |page| Box::pin(pay_to_player(page, TransferType::Prize)),
    ..PAY_BONUS
};

pub const RETURN_ENTRY: Form = Form {
    name: "return-entry",
    title: "Return an entry",
    effect: "Moves chips from the prize pool back to a player who does not play. To return a fee too, use Refund.",
    run: |page| Box::pin(pay_to_player(page, TransferType::ReturnedEntry)),
    ..PAY_PRIZE
};

pub const TAKE_FEE: Form = Form {
    name: "take-fee",
    title: "Take a fee",
    effect: "Moves chips from a player's wallet to the house's, such as a tournament's fee. It is not a withdrawal.",
    method: "PayToHouse",
    run: |page| Box::pin(take_from_wallet(page, TransferType::Fee)),
    ..PAY_BONUS
};

pub const TAKE_BACK: Form = Form {
    name: "take-back",
    title: "Take chips back",
    effect: "Moves chips from a player's wallet to the house's, to correct a mistake such as a wrong bonus.",
    run: |page| Box::pin(take_from_wallet(page, TransferType::Correction)),
    ..TAKE_FEE
};

pub const TAKE_ENTRY: Form = Form {
    name: "take-entry",
    title: "Take an entry",
    effect: "Moves chips from a player's wallet into the prize pool. It does not seat the player.",
    method: "PayIntoPool",
    run: |page| Box::pin(take_from_wallet(page, TransferType::Entry)),
    ..PAY_BONUS
};

pub const PAY_GUARANTEE: Form = Form {
    name: "pay-guarantee",
    title: "Pay a guarantee",
    effect: "Moves chips from the house's wallet into the prize pool. They can leave it only for players.",
    subject: Subject::Room,
    fields: PAYMENT_FIELDS.split_at(1).1,
    run: |page| Box::pin(take_from_wallet(page, TransferType::Guarantee)),
    ..TAKE_ENTRY
};

/// Returns the noun and the type of a form's payment, if it moves chips between two wallets.
fn describe_internal_payment(form: &Form) -> Option<(&'static str, TransferType)> {
    let kinds = [
        (PAY_BONUS.name, "bonus", TransferType::Bonus),
        (PAY_REFUND.name, "refund", TransferType::Refund),
        (PAY_PRIZE.name, "prize", TransferType::Prize),
        (RETURN_ENTRY.name, "return of an entry", TransferType::ReturnedEntry),
        (TAKE_FEE.name, "fee", TransferType::Fee),
        (TAKE_BACK.name, "correction", TransferType::Correction),
        (TAKE_ENTRY.name, "entry", TransferType::Entry),
        (PAY_GUARANTEE.name, "guarantee", TransferType::Guarantee),
    ];
    kinds.into_iter().find(|(name, ..)| *name == form.name).map(|(_, noun, kind)| (noun, kind))
}

/// Returns the `player_id` of a payment's request.
fn named_player(page: &PageContext, kind: TransferType) -> String {
    if kind == TransferType::Guarantee { HOUSE.to_owned() } else { page.param("player_id") }
}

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
    Ok(redirect_to_wallet(page, call!(page, wallets.deposit(request))?.wallet).await)
}

/// Sends a payment with `expected_seq`. That makes a rejection final: a delayed copy cannot be booked after the next
/// deposit.
async fn take_from_wallet(page: &PageContext, kind: TransferType) -> PageResult {
    let wallet = pb::GetWalletRequest { player_id: named_player(page, kind), currency: page.param("currency") };

    let mut attempts = 0;
    loop {
        attempts += 1;
        let seq = call!(page, wallets.get_wallet(wallet.clone()))?.wallet.unwrap_or_default().seq;
        match try_take_from_wallet(page, kind, seq).await {
            Err(problem) if problem.reason == ErrorReason::WalletChanged && attempts < MAX_ATTEMPTS => {}
            wallet => return Ok(redirect_to_wallet(page, wallet?).await),
        }
    }
}

async fn try_take_from_wallet(page: &PageContext, kind: TransferType, seq: i32) -> PageResult<Option<pb::Wallet>> {
    let [currency, reference, request_id] = ["currency", "reference", "request_id"].map(|name| page.param(name));
    let amount = parse_number(&page.params, "amount").unwrap_or_default();
    let (player_id, r#type, expected_seq) = (named_player(page, kind), kind.into(), Some(seq));

    Ok(match kind {
        TransferType::Withdrawal => {
            let request = pb::WithdrawRequest { player_id, amount, request_id, currency, reference, expected_seq };
            call!(page, wallets.withdraw(request))?.wallet
        }
        TransferType::Fee | TransferType::Correction => {
            let request =
                pb::PayToHouseRequest { player_id, amount, request_id, r#type, currency, reference, expected_seq };
            call!(page, wallets.pay_to_house(request))?.wallet
        }
        _ => {
            let request =
                pb::PayIntoPoolRequest { player_id, amount, request_id, r#type, currency, reference, expected_seq };
            call!(page, wallets.pay_into_pool(request))?.wallet
        }
    })
}

async fn pay_to_player(page: &PageContext, kind: TransferType) -> PageResult {
    let [player_id, currency, reference, request_id] =
        ["player_id", "currency", "reference", "request_id"].map(|name| page.param(name));
    let (amount, r#type) = (parse_number(&page.params, "amount").unwrap_or_default(), kind.into());

    let wallet = if matches!(kind, TransferType::Bonus | TransferType::Refund) {
        let request = pb::PayFromHouseRequest { player_id, amount, request_id, r#type, currency, reference };
        call!(page, wallets.pay_from_house(request)).map_err(|problem| name_payer(problem, HOUSE))?.wallet
    } else {
        let request = pb::PayFromPoolRequest { player_id, amount, request_id, r#type, currency, reference };
        call!(page, wallets.pay_from_pool(request)).map_err(|problem| name_payer(problem, PRIZE_POOL))?.wallet
    };
    Ok(redirect_to_wallet(page, wallet).await)
}

/// Names the player's suspensions in the confirmation of a payment from the house or the pool, which none of them
/// prevents.
pub async fn warn_of_suspension(page: &PageContext, form: &Form) -> Html {
    if !["PayFromHouse", "PayFromPool"].contains(&form.method) {
        return html! {};
    }
    let Ok(open) = cases::list_open_cases(page, page.params.get("player_id")).await else {
        return html! { p.muted { "You cannot see suspensions, and they do not prevent this payment." } };
    };
    html! { @for case in &open { p.notice.warn { (cases::render_summary(page, case)) } } }
}

/// The form shows the player's wallet, so a refusal must say that it is about the payer's.
fn name_payer(problem: Problem, payer: &str) -> Problem {
    match problem.metadata_value("balance").and_then(|balance| balance.parse().ok()) {
        Some(balance) if problem.reason == ErrorReason::BalanceTooLow => refuse_amount("amount", payer, balance),
        _ => problem,
    }
}

async fn collect_rake(page: &PageContext) -> PageResult {
    let request = pb::CollectRakeRequest { table_id: page.param("table_id"), request_id: page.param("request_id") };
    let collected = call!(page, wallets.collect_rake(request))?;
    if collected.amount == 0 {
        return Ok(redirect(&format!("/tables/{}?done=no-rake", page.params.get("table_id"))));
    }
    Ok(redirect_to_wallet(page, collected.wallet).await)
}

/// Leads to the wallet that has changed. Without its currency, the player's page could begin with another.
pub async fn redirect_to_wallet(page: &PageContext, wallet: Option<pb::Wallet>) -> Response {
    let wallet = wallet.unwrap_or_default();
    let needs_label = wallet.currency.is_empty() && list_currencies(page, &wallet.player_id).await.may_have_named();
    let currency = if needs_label { DEFAULT_CURRENCY } else { page.link_to_currency(&wallet.currency) };
    redirect_to_result(page, "/player", &[("id", &wallet.player_id), ("currency", currency)])
}

// Refuses a payment that its wallet does not cover, before the visitor is asked to confirm it. The dealer checks the
// balance again when it books the payment.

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

fn refuse_amount(field: &str, payer: &str, balance: i64) -> Problem {
    let wallet = match Party::of(payer) {
        Party::Player => "the wallet",
        Party::House => "the house's wallet",
        Party::Pool => "the prize pool",
    };
    validation_error(&[(field, &errors::explain_low_balance(wallet, balance))])
}

// Warns before a payment that equals a recent one. A second form has a new request ID, so the dealer would book both.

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
