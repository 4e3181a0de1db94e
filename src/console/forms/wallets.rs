//! Forms that move chips into and out of wallets.

use super::form::{Field, Form, Kind, Subject, done, number};
use crate::console::http::{Answer, Response, redirect};
use crate::console::visit::Visit;
use crate::pb;

const PAYMENT: &[Field] = &[
    Field::required("player_id", "Player", Kind::Player, "Pick one, or type an id. Upper and lower case differ."),
    Field::required("amount", "Amount", Kind::Number, "In chips.")
        .refused_with(&["BALANCE_TOO_LOW", "CHIP_LIMIT_REACHED"]),
    Field::optional("currency", "Currency", Kind::Currency, "Empty: the default currency."),
    Field::optional("reference", "Reference", Kind::Text, "Optional. The player sees it, and it stays for ever."),
];

pub const DEPOSIT: Form = Form {
    name: "deposit",
    title: "Deposit",
    effect: "Brings chips from outside into a player's wallet. A new id adds a player.",
    method: "Deposit",
    subject: Subject::Wallet,
    fields: PAYMENT,
    asks_first: true,
    run: |visit| Box::pin(deposit(visit)),
};

pub const WITHDRAW: Form = Form {
    name: "withdraw",
    title: "Withdraw",
    effect: "Takes chips out of a wallet, to be paid out.",
    method: "Withdraw",
    subject: Subject::Wallet,
    fields: PAYMENT,
    asks_first: true,
    run: |visit| Box::pin(withdraw(visit)),
};

pub const COLLECT_RAKE: Form = Form {
    name: "collect-rake",
    title: "Collect the rake",
    effect: "Moves all rake that this table holds to the wallet of the house.",
    method: "CollectRake",
    subject: Subject::Table,
    fields: &[],
    asks_first: true,
    run: |visit| Box::pin(collect_rake(visit)),
};

async fn deposit(visit: &Visit) -> Answer {
    let [player_id, currency, reference, request_id] =
        ["player_id", "currency", "reference", "request_id"].map(|name| visit.param(name));
    let amount = number(&visit.params, "amount").unwrap_or_default();
    let request = pb::DepositRequest { player_id, amount, request_id, currency, reference };
    Ok(done_at(visit, call!(visit, wallets.deposit(request))?.wallet))
}

async fn withdraw(visit: &Visit) -> Answer {
    let [player_id, currency, reference, request_id] =
        ["player_id", "currency", "reference", "request_id"].map(|name| visit.param(name));
    let amount = number(&visit.params, "amount").unwrap_or_default();
    let request = pb::WithdrawRequest { player_id, amount, request_id, currency, reference };
    Ok(done_at(visit, call!(visit, wallets.withdraw(request))?.wallet))
}

async fn collect_rake(visit: &Visit) -> Answer {
    let request = pb::CollectRakeRequest { table_id: visit.param("table_id"), request_id: visit.param("request_id") };
    let collected = call!(visit, wallets.collect_rake(request))?;
    if collected.amount == 0 {
        return Ok(redirect(&format!("/tables/{}?done=no-rake", visit.params.get("table_id"))));
    }
    Ok(done_at(visit, collected.wallet))
}

fn done_at(visit: &Visit, wallet: Option<pb::Wallet>) -> Response {
    let wallet = wallet.unwrap_or_default();
    done(visit, "/player", &[("id", &wallet.player_id), ("currency", &wallet.currency)])
}
