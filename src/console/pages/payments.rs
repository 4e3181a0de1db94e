//! The list of the room's deposits and withdrawals, in all currencies.

use maud::{Html, html};

use super::{days, filter};
use crate::client::Pager;
use crate::console::context::PageContext;
use crate::console::html::{format, links, widgets};
use crate::console::http::PageResult;
use crate::console::layout;
use crate::identity::Role;
use crate::lists::books::payment_type;
use crate::pb;

const PAGE_SIZE: usize = 50;

pub async fn page(page: &PageContext) -> PageResult {
    page.require_permission("ListPayments")?;

    let mut fields = vec![("from", "First day"), ("to", "Last day")];
    if page.has_role(Role::Auditor) || page.has_role(Role::Operator) {
        fields.push(("caller", "Caller"));
    }

    let content = html! {
        h1 { "Payments" }
        (filter::render(page, &fields, &[]).await)
        section.panel id="payments" { (render_list(page).await.unwrap_or_else(|why| widgets::error_notice(&why))) }
    };
    Ok(layout::render_page(page, "Payments", &content))
}

pub fn list_request(page: &PageContext) -> PageResult<pb::ListPaymentsRequest> {
    let (start_time, end_time) = days::parse_period(page)?;
    let caller_name = page.param("caller");
    // Whoever checks a caller needs everything that the caller has paid.
    let include_house_payments = !caller_name.is_empty();
    Ok(pb::ListPaymentsRequest {
        start_time,
        end_time,
        caller_name,
        include_house_payments,
        all_currencies: true,
        ..Default::default()
    })
}

/// Reads a full page. A search for a caller can need several calls for that.
async fn read_page(page: &PageContext) -> PageResult<pb::ListPaymentsResponse> {
    let mut pages = Pager::new(pb::ListPaymentsRequest { page_token: page.param("payments"), ..list_request(page)? });
    let mut list = pb::ListPaymentsResponse::default();

    while let missing @ 1.. = PAGE_SIZE.saturating_sub(list.payments.len() + list.damaged_records.len()) {
        pages.set_page_size(i32::try_from(missing).unwrap_or_default());
        let Some(part) = pages.next(|request| async move { call!(page, wallets.list_payments(request)) }).await? else {
            break;
        };
        list.payments.extend(part.payments);
        list.damaged_records.extend(part.damaged_records);
        list.next_page_token = part.next_page_token;
    }
    Ok(list)
}

async fn render_list(page: &PageContext) -> PageResult<Html> {
    let list = read_page(page).await?;

    let rows = list.payments.iter().map(|payment| {
        [
            format::time(page, payment.time),
            html! {
                (links::player(page, &payment.player_id, &payment.currency))
                @if !payment.currency.is_empty() { " " span.tag { (format::text(&payment.currency)) } }
            },
            html! { (payment_type(payment).replace('_', " ")) (format::actor_note(payment.actor.as_ref())) },
            format::text(&payment.reference),
            format::gain_or_loss(payment.amount),
        ]
    });

    let empty = if page.params.has("caller") { "No payments by a caller with this spelling." } else { "No payments." };

    Ok(html! {
        (widgets::damage_notices("the record of", &list.damaged_records))
        (widgets::data_table(["Time", "Wallet", "Kind", "Reference", "#Amount"], rows, empty))
        (links::pager(page, "payments", &list.next_page_token))
        (links::csv_button_with_params(page, "payments", &["from", "to", "caller"]))
    })
}
