//! The filter form above a list, and the warnings about values in it that seem mistyped.

use jiff::Timestamp;
use jiff::civil::Date;
use maud::{Html, html};

use super::days;
use super::days::usual_periods;
use crate::client::ProblemKind;
use crate::console::context::PageContext;
use crate::console::html::{format, widgets};
use crate::console::http;
use crate::console::suggestions::Suggestions;
use crate::pb;

/// Renders the filter form. Each entry of `fields` is a parameter name and its label.
pub async fn render(page: &PageContext, fields: &[(&str, &str)], hidden_params: &[&str]) -> Html {
    let has_player = fields.iter().any(|(name, _)| is_player(name));
    let suggestions = if has_player { Suggestions::load(page).await } else { Suggestions::default() };

    let fields: Vec<_> =
        fields.iter().copied().filter(|&(name, _)| name != "currency" || !page.currency().is_empty()).collect();
    let names: Vec<_> = fields.iter().map(|(name, _)| *name).chain(hidden_params.iter().copied()).collect();

    html! {
        @if !fields.is_empty() {
            form.filter id="filter" {
                @for name in hidden_params { (widgets::hidden_input(name, page.params.get(name))) }
                @for &(name, label) in &fields {
                    @if name == "currency" { (render_currency_list(page, label)) } @else {
                        @let value = page.params.get(name);
                        label {
                            (label)
                            input name=(name) value=(value) autocapitalize="off" type=(input_type(name, value))
                                list=[(is_player(name) && !suggestions.players.is_empty()).then_some("known-players")];
                        }
                    }
                }
                button { "Show" }
                (widgets::player_datalist(&suggestions.players))
                @if suggestions.has_more_players { small { "Only the first players are offered. Type any other." } }
            }
            script type="module" src="/assets/filter.js" {}
        }
        @if names.contains(&"from") { (render_period_links(page, &names)) (render_scope(page)) }
        (render_warnings(page, &names).await)
    }
}

fn input_type(name: &str, value: &str) -> &'static str {
    match name {
        "at" => "time",
        // A browser would drop a time from a date field.
        _ if is_day(name) && !days::has_time(value) => "date",
        _ => "text",
    }
}

fn render_currency_list(page: &PageContext, label: &str) -> Html {
    let mut names: Vec<_> = page.currencies.names.iter().map(|name| format::currency_label(name)).collect();
    if !names.contains(&page.currency()) {
        names.push(page.currency());
    }

    html! {
        label {
            (label)
            select name="currency" {
                @for name in names {
                    option value=(name) selected[name == page.currency()] { (crate::text::escape_line(name)) }
                }
            }
        }
        @if page.currencies.is_partial { label { "Or type another" input name="other_currency" autocapitalize="off"; } }
    }
}

/// Renders a link for each usual period. The links keep the filter's other parameters, but no page token, and a time of
/// day only for a single day.
fn render_period_links(page: &PageContext, names: &[&str]) -> Html {
    let others = names.iter().filter(|name| !is_day(name)).map(|name| (*name, page.params.get_for_link(name)));
    let others: Vec<_> = others.collect();

    html! {
        p.buttons id="periods" {
            @for (label, days) in days::usual_periods(page.today()) {
                @let [from, to] = days.map(|day| day.to_string());
                @let kept = others.iter().copied().filter(|(name, _)| *name != "at" || from == to);
                @let query: Vec<_> = kept.chain([("from", from.as_str()), ("to", to.as_str())]).collect();
                a.button href=(http::url(&page.path, &query)) { (label) }
            }
        }
    }
}

/// Says what the figures below cover. The fields cannot, because they also show what was typed but not sent.
fn render_scope(page: &PageContext) -> Html {
    // A page without a list of currencies shows all of them, or that of one table.
    let has_one_currency = !page.currencies.names.is_empty() || page.currencies.is_partial || page.path == "/results";

    html! {
        @if let Some((first, last)) = days::describe_period(page) {
            p.muted id="scope" {
                @if let Some(first) = first { "From " (first) " to " } @else { "From the start to " }
                (last) @if has_one_currency && !page.currency().is_empty() { "," (page.in_currency()) } "."
            }
        }
    }
}

fn is_day(name: &str) -> bool {
    matches!(name, "from" | "to")
}

fn is_player(name: &str) -> bool {
    matches!(name, "player" | "a" | "b" | "subject")
}

// Warns of a player, table, currency or year in a filter that seems mistyped. The dealer would answer with zeros.
//
// A call that fails gives no warning, because the page's own call reports invalid values and outages.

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
