//! Warns of a player, currency or year in a filter that seems mistyped. The dealer would answer with zeros.
//!
//! A call that fails gives no warning, because the page's own call reports invalid values and outages.

use jiff::Timestamp;
use jiff::civil::Date;
use maud::{Markup, html};

use super::days::usual_periods;
use crate::console::context::PageContext;
use crate::console::html::format;
use crate::pb;

/// Renders the warnings about those of the page's parameters that are in `names`.
pub async fn render_warnings(page: &PageContext, names: &[&str]) -> Markup {
    let mut warnings = Vec::new();

    for &name in names {
        let value = page.param(name);
        let (request, warning) = match name {
            _ if value.is_empty() => continue,
            "player" | "id" | "a" | "b" => (
                pb::ListWalletsRequest { player_id: value.clone(), all_currencies: true, ..Default::default() },
                format!("No player with the id “{value}” has a wallet. Check the spelling, and upper and lower case."),
            ),
            "currency" => (
                pb::ListWalletsRequest { currency: value.clone(), ..Default::default() },
                format!("No wallet that you may see has the currency “{value}”. Check the spelling."),
            ),
            _ => continue,
        };
        let request = pb::ListWalletsRequest { page_size: 1, ..request };
        if call!(page, wallets.list_wallets(request)).is_ok_and(|found| found.wallets.is_empty()) {
            warnings.push(warning);
        }
    }

    if names.contains(&"from") {
        warnings.extend(check_period(page).await);
    }
    html! { @for warning in warnings { p.notice.warn { (format::text(&warning)) } } }
}

async fn check_period(page: &PageContext) -> Option<String> {
    let [from, to] = ["from", "to"].map(|name| page.params.get(name).parse::<Date>().ok());
    if from.or(to)? > page.today() {
        return from.map(|from| format!("The first day, {from}, is in the future. Check the year."));
    }

    let first = fetch_day_of_first_deposit(page).await?;
    let ends_before = to.is_some_and(|to| to < first);
    let begins_years_before = from.is_some_and(|from| from.year() < first.year() - 1);
    if !ends_before && !begins_years_before {
        return None;
    }

    let is_offered = usual_periods(page.today()).iter().any(|(_, days)| days.map(Some) == [from, to]);
    let advice = if is_offered { "" } else { " Check the days and the year." };
    Some(format!("Nothing happened before the first deposit, on {first}.{advice}"))
}

/// Returns the day of the room's first deposit, or that of the visitor's own if they are a player.
async fn fetch_day_of_first_deposit(page: &PageContext) -> Option<Date> {
    let (all_currencies, oldest_first, page_size) = (true, true, 1);
    let transfers = if page.may_call("ListPayments") {
        let request = pb::ListPaymentsRequest { all_currencies, oldest_first, page_size, ..Default::default() };
        call!(page, wallets.list_payments(request)).ok()?.payments
    } else {
        let request = pb::ListTransfersRequest { all_currencies, oldest_first, page_size, ..Default::default() };
        call!(page, wallets.list_transfers(request)).ok()?.transfers
    };

    let time = Timestamp::from_second(transfers.first()?.time?.seconds).ok()?;
    Some(page.console.time_zone.to_datetime(time).date())
}
