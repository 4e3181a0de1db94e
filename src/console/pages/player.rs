//! The page of a player: wallets, sessions, transfers and hands.

use maud::{Markup, html};

use super::lobby::TableNames;
use super::{hands, room, staff, wallets};
use crate::console::html::parts::{self, amount, panel};
use crate::console::html::{charts, links, words};
use crate::console::http::{self, Answer, url};
use crate::console::layout;
use crate::console::visit::Visit;
use crate::identity::Role;
use crate::ledger::HOUSE;
use crate::pb::{self, TransferType};

const ROWS: i32 = 10;
const SESSIONS: i32 = 25;

pub async fn page(visit: &Visit) -> Answer {
    let id = owner(visit);
    if id.is_empty() {
        return Ok(http::redirect("/players"));
    }
    let (currency, is_house) = (visit.params.get("currency"), id == HOUSE);
    let all =
        pb::ListWalletsRequest { player_id: id.into(), all_currencies: true, page_size: ROWS, ..Default::default() };
    let (wallets, names) = (wallets::list(visit, all).await?, TableNames::read(visit).await);
    let filter = pb::HandFilter { player_id: id.into(), currency: currency.into(), ..Default::default() };
    let wallet = [("player_id", id), ("currency", currency)];
    let content = html! {
        div.heading {
            h1 { (words::text(id)) @if !currency.is_empty() { " " span.tag { (words::text(currency)) } } }
            div.buttons {
                @if !is_house {
                    @if visit.may("GetPairReport") {
                        a.button href=(url("/pair", &[("a", id), ("currency", currency)])) { "Compare with a player" }
                    }
                    (links::form(visit, "Deposit", "deposit", "Deposit", &wallet))
                }
                @if visit.is(if is_house { Role::Operator } else { Role::Cashier }) {
                    (links::form(visit, "Withdraw", "withdraw", "Withdraw", &wallet))
                }
            }
        }
        @if visit.may("ListStaffRecords") && !is_house { (panel("Status", staff::standing(visit, id).await)) }
        (panel("Wallets", Ok(wallets)))
        @if visit.may("ListSessions") && !is_house { (panel("Sessions", sessions(visit, &names).await)) }
        (panel("Transfers", transfers(visit, &names).await))
        @if visit.may("ListHands") && !is_house { (panel("Hands", hands::list(visit, &names, filter, ROWS).await)) }
        @if visit.is(Role::Player) {
            details { summary { "The signed log" } (panel("Newest checkpoint", room::checkpoint(visit).await)) }
        }
    };
    Ok(layout::page(visit, id, &content))
}

fn owner(visit: &Visit) -> &str {
    if visit.params.has("id") { visit.params.get("id") } else { visit.player() }
}

fn wallet(visit: &Visit) -> [(&str, &str); 2] {
    [("id", owner(visit)), ("currency", visit.params.get("currency"))]
}

async fn sessions(visit: &Visit, names: &TableNames) -> Answer<Markup> {
    let request = sessions_request(visit);
    let page = call!(visit, reports.list_sessions(request))?;
    let row = |session: &pb::PlayerSession| {
        [
            names.link(visit, &session.table_id),
            words::time(visit, session.start_time),
            html! { (words::time(visit, session.end_time)) @if session.end_time.is_none() { span.tag { "seated" } } },
            amount(session.hand_count),
            amount(session.bought_in),
            amount(session.rake),
            words::gain(session.result),
        ]
    };
    let sum = |of: fn(&pb::PlayerSession) -> i64| page.sessions.iter().map(of).fold(0, i64::saturating_add);
    let figures = [
        ("Result", words::gain(sum(|session| session.result))),
        ("Hands", amount(sum(|session| session.hand_count))),
        ("Rake", amount(sum(|session| session.rake))),
    ];
    let results = page.sessions.iter().rev().map(|session| session.result);
    let headings = ["Table", "Sat down", "Left", "#Hands", "#Buy-in", "#Rake", "#Result"];
    Ok(html! {
        (parts::coverage(page.coverage))
        @if sum(|session| session.hand_count) > 0 {
            (parts::figures(&figures))
            (charts::running_total(results, "The figures and the running result are those of the sessions below."))
        }
        (parts::list(headings, page.sessions.iter().map(row), "No sessions."))
        (links::pager(visit, "sessions", &page.next_page_token))
        @if !page.sessions.is_empty() { (links::csv("sessions", &wallet(visit))) }
    })
}

async fn transfers(visit: &Visit, names: &TableNames) -> Answer<Markup> {
    let request = transfers_request(visit);
    let page = call!(visit, wallets.list_transfers(request))?;
    let row = |transfer: &pb::Transfer| {
        let kind = match transfer.r#type() {
            TransferType::Deposit => "Deposit",
            TransferType::Withdrawal => "Withdrawal",
            TransferType::BuyIn => "Buy-in",
            TransferType::CashOut => "Cash-out",
            TransferType::Rake => "Rake",
            TransferType::Unspecified => "Other",
        };
        [
            words::time(visit, transfer.time),
            html! { span.nowrap { (kind) } (words::by(transfer.actor.as_ref())) },
            html! { (names.link(visit, &transfer.table_id)) (words::text(&transfer.reference)) },
            words::gain(transfer.amount),
            amount(transfer.balance),
        ]
    };
    let mut query = wallet(visit).to_vec();
    query.extend(page.transfers.iter().any(|transfer| transfer.actor.is_some()).then_some(("actors", "1")));
    let headings = ["Time", "Kind", "Table or reference", "#Amount", "#Balance"];
    Ok(html! {
        (parts::list(headings, page.transfers.iter().map(row), "No transfers."))
        (links::pager(visit, "transfers", &page.next_page_token))
        @if !page.transfers.is_empty() { (links::csv("transfers", &query)) }
    })
}

pub fn sessions_request(visit: &Visit) -> pb::ListSessionsRequest {
    let (player_id, currency, page_token) = (owner(visit).to_owned(), visit.param("currency"), visit.param("sessions"));
    pb::ListSessionsRequest { player_id, currency, page_token, page_size: SESSIONS, ..Default::default() }
}

pub fn transfers_request(visit: &Visit) -> pb::ListTransfersRequest {
    let (player_id, currency, page_token) =
        (owner(visit).to_owned(), visit.param("currency"), visit.param("transfers"));
    pb::ListTransfersRequest { player_id, currency, page_token, page_size: ROWS, ..Default::default() }
}
