//! The page of a player: wallets, sessions, transfers and hands.

use maud::{Html, html};

use super::lobby::TableNames;
use super::{deferred, filter, hands, room, staff, wallets};
use crate::console::context::PageContext;
use crate::console::html::widgets::{self, amount, panel};
use crate::console::html::{format, links};
use crate::console::http::{self, PageResult, url};
use crate::console::layout;
use crate::identity::Role;
use crate::ledger::Party;
use crate::pb::{self, TransferType};

const PAGE_SIZE: i32 = 10;
const SESSIONS_PAGE_SIZE: i32 = 25;

/// The method, name and title of each form that a cashier rarely needs.
const OTHER_PAYMENTS: [(&str, &str, &str); 5] = [
    ("PayToHouse", "take-back", "Take chips back"),
    ("PayToHouse", "take-fee", "Take a fee"),
    ("PayIntoPool", "take-entry", "Take an entry"),
    ("PayFromPool", "return-entry", "Return an entry"),
    ("PayFromPool", "pay-prize", "Pay a prize"),
];

pub async fn page(page: &PageContext) -> PageResult {
    let id = shown_player_id(page);
    if id.is_empty() {
        return Ok(http::redirect("/players"));
    }

    let currency = page.currency();
    let party = Party::of(id);
    let is_player = party == Party::Player;
    let all = pb::ListWalletsRequest {
        player_id: id.into(),
        all_currencies: true,
        page_size: PAGE_SIZE,
        ..Default::default()
    };
    let wallets = wallets::render_list(page, all).await?;
    let filter = pb::HandFilter { player_id: id.into(), all_currencies: true, ..Default::default() };
    let wallet = [("player_id", id), ("currency", currency)];
    let sessions = async { panel("Sessions", render_sessions(page).await) };

    let content = html! {
        div.heading {
            h1 { (format::text(id)) @if !currency.is_empty() { " " span.tag { (format::text(currency)) } } }
            div.buttons {
                @if is_player {
                    @if page.may_call("GetStatement") {
                        a.button href=(url("/statement", &wallet_query(page))) { "Statement" }
                    }
                    @if page.may_call("GetPairReport") {
                        a.button href=(url("/pair", &[("a", id), ("currency", currency)])) { "Compare with a player" }
                    }
                    (links::form_button(page, "Deposit", "deposit", "Deposit", &wallet))
                    (links::form_button(page, "PayFromHouse", "pay-bonus", "Pay a bonus", &wallet))
                    (links::form_button(page, "PayFromHouse", "pay-refund", "Refund", &wallet))
                }
                @else { (links::form_button(page, "PayIntoPool", "pay-guarantee", "Pay a guarantee", &wallet[1..])) }
                @if party != Party::Pool && page.has_role(if is_player { Role::Cashier } else { Role::Operator }) {
                    (links::form_button(page, "Withdraw", "withdraw", "Withdraw", &wallet))
                }
            }
        }
        @if is_player && page.may_call("PayToHouse") {
            details {
                summary { "Other payments" }
                p.buttons {
                    @for (method, form, title) in OTHER_PAYMENTS {
                        (links::form_button(page, method, form, title, &wallet))
                    }
                }
            }
        }
        (filter::render_warnings(page, &["currency"]).await)
        @if page.may_call("ListStaffRecords") && is_player {
            (panel("Status", staff::render_suspension_status(page, id).await))
        }
        (panel("Wallets", Ok(wallets)))
        @if page.may_call("ListSessions") && is_player { (deferred::render_reports(page, sessions).await) }
        (panel("Transfers", render_transfers(page).await))
        @if page.may_call("ListHands") && is_player {
            (panel("Hands", hands::render_list(page, filter, PAGE_SIZE).await))
        }
        @if page.has_role(Role::Player) {
            details { summary { "The signed log" } (panel("Newest checkpoint", room::render_checkpoint(page).await)) }
        }
    };
    Ok(layout::render_page(page, id, &content))
}

pub fn shown_player_id(page: &PageContext) -> &str {
    if page.params.has("id") { page.params.get("id") } else { page.player() }
}

fn wallet_query(page: &PageContext) -> [(&str, &str); 2] {
    [("id", shown_player_id(page)), ("currency", page.currency())]
}

async fn render_sessions(context: &PageContext) -> PageResult<Html> {
    let request = sessions_request(context);
    let page = call!(context, reports.list_sessions(request))?;
    let names = TableNames::load(context, page.sessions.iter().map(|it| it.table_id.clone()).collect()).await;

    let rows = page.sessions.iter().map(|session| {
        [
            names.link(context, &session.table_id),
            format::time(context, session.start_time),
            html! {
                (format::time(context, session.end_time)) @if session.end_time.is_none() { span.tag { "seated" } }
            },
            amount(session.hand_count),
            amount(session.bought_in),
            amount(session.rake),
            format::gain_or_loss(session.result),
        ]
    });

    let sum = |of: fn(&pb::PlayerSession) -> i64| page.sessions.iter().map(of).fold(0, i64::saturating_add);
    let figures = [
        ("Result", format::gain_or_loss(sum(|session| session.result))),
        ("Hands", amount(sum(|session| session.hand_count))),
        ("Rake", amount(sum(|session| session.rake))),
    ];
    let results = page.sessions.iter().rev().map(|session| session.result);
    let headings = ["Table", "Sat down", "Left", "#Hands", "#Buy-in", "#Rake", "#Result"];

    Ok(html! {
        (widgets::coverage_warning(page.coverage))
        @if sum(|session| session.hand_count) > 0 {
            (widgets::render_key_figures(&figures))
            @let caption = "The figures and the running result are those of the sessions below.";
            (widgets::running_total_chart(results, caption))
        }
        (widgets::data_table(headings, rows, &format!("No sessions{}.", context.in_currency())))
        (links::pager(context, "sessions", &page.next_page_token))
        @if !page.sessions.is_empty() { (links::csv_button("sessions", &wallet_query(context))) }
    })
}

async fn render_transfers(context: &PageContext) -> PageResult<Html> {
    let request = transfers_request(context);
    let page = call!(context, wallets.list_transfers(request))?;
    let names = TableNames::load(context, page.transfers.iter().map(|it| it.table_id.clone()).collect()).await;

    let rows = page.transfers.iter().map(|transfer| {
        let kind = match transfer.r#type() {
            TransferType::Deposit => "Deposit",
            TransferType::Withdrawal if transfer.seized => "Seizure",
            TransferType::Withdrawal => "Withdrawal",
            TransferType::BuyIn => "Buy-in",
            TransferType::CashOut => "Cash-out",
            TransferType::Rake => "Rake",
            TransferType::Bonus => "Bonus",
            TransferType::Refund => "Refund",
            TransferType::Prize => "Prize",
            TransferType::ReturnedEntry => "Returned entry",
            TransferType::Entry => "Entry",
            TransferType::Fee => "Fee",
            TransferType::Correction => "Correction",
            TransferType::Guarantee => "Guarantee",
            TransferType::Unspecified => "Other",
        };
        [
            format::time(context, transfer.time),
            html! { span.nowrap { (kind) } (format::actor_note(transfer.actor.as_ref())) },
            html! {
                (names.link(context, &transfer.table_id))
                @for (word, id) in [("To ", &transfer.paid_player_id), ("From ", &transfer.paying_player_id)] {
                    @if !id.is_empty() { (word) (links::player(context, id, &transfer.currency)) " " }
                }
                (format::text(&transfer.reference))
            },
            format::gain_or_loss(transfer.amount),
            amount(transfer.balance),
        ]
    });

    let mut query = wallet_query(context).to_vec();
    if page.transfers.iter().any(|transfer| transfer.actor.is_some()) {
        query.push(("actors", "1"));
    }
    let headings = ["Time", "Kind", "Table or reference", "#Amount", "#Balance"];
    Ok(html! {
        (widgets::data_table(headings, rows, &format!("No transfers{}.", context.in_currency())))
        (links::pager(context, "transfers", &page.next_page_token))
        @if !page.transfers.is_empty() { (links::csv_button("transfers", &query)) }
    })
}

pub fn sessions_request(page: &PageContext) -> pb::ListSessionsRequest {
    let player_id = shown_player_id(page).to_owned();
    let currency = page.param("currency");
    let page_token = page.param("sessions");
    pb::ListSessionsRequest { player_id, currency, page_token, page_size: SESSIONS_PAGE_SIZE, ..Default::default() }
}

pub fn transfers_request(page: &PageContext) -> pb::ListTransfersRequest {
    let player_id = shown_player_id(page).to_owned();
    let currency = page.param("currency");
    let page_token = page.param("transfers");
    pb::ListTransfersRequest { player_id, currency, page_token, page_size: PAGE_SIZE, ..Default::default() }
}
