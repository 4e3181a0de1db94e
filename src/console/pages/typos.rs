//! Warns of a player, table, currency or year in a filter that seems mistyped. The dealer would answer with zeros.
//!
//! A call that fails gives no warning, because the page's own call reports invalid values and outages.

use jiff::Timestamp;
use jiff::civil::Date;
use maud::{Html, html};

use super::days::usual_periods;
use crate::client::ProblemKind;
use crate::console::context::PageContext;
use crate::console::html::format;
use crate::pb;

/// Renders the warnings about those of the page's parameters that are in `names`.
pub async fn render_warnings(page: &PageContext, names: &[&str]) -> Html {
    let mut warnings = Vec::new();

    for &name in names {
        let value = page.param(name);
        match name {
            _ if value.is_empty() => {}
            "player" | "id" | "a" | "b" => warnings.extend(check_player(page, value).await),
            "table" => warnings.extend(check_table(page, value).await),
            "currency" => warnings.extend(check_currency(page, value).await),
            _ => {}
        }
    }

    if names.contains(&"from") {
        warnings.extend(check_period(page).await);
    }
    html! { @for warning in warnings { p.notice.warn { (format::text(&warning)) } } }
}

async fn check_player(page: &PageContext, id: String) -> Option<String> {
    let warning = format!("No player with the id “{id}” has a wallet. Check the spelling, and upper and lower case.");
    let request = pb::ListWalletsRequest { player_id: id, all_currencies: true, page_size: 1, ..Default::default() };
    call!(page, wallets.list_wallets(request)).ok()?.wallets.is_empty().then_some(warning)
}

async fn check_table(page: &PageContext, table_id: String) -> Option<String> {
    let warning = format!("No table that you may see has the id “{table_id}”.");
    let request = pb::GetTableRequest { table_id, as_player: page.impersonated_player_id() };
    (call!(page, tables.get_table(request)).err()?.kind == ProblemKind::NotFound).then_some(warning)
}

pub async fn check_currency(page: &PageContext, currency: String) -> Option<String> {
    if page.currencies.names.contains(&currency) {
        return None;
    }
    let warning = format!("No wallet that you may see has the currency “{currency}”. Check the spelling.");
    let request = pb::ListCurrenciesRequest { currency, include_tournaments: true, ..Default::default() };
    call!(page, wallets.list_currencies(request)).ok()?.currencies.is_empty().then_some(warning)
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
