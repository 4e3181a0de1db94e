//! The visitor's own seats: the buttons for the one at this table, and the way to one at another table.

use maud::{Html, html};

use super::facts::{has_live_cards, is_open, own_seat};
use super::{form, heading};
use crate::console::context::PageContext;
use crate::console::html::{format, links};
use crate::console::http::PageResult;
use crate::pb;

/// Renders the buttons that stay on the first screen, away from the action bar.
pub fn render_buttons(page: &PageContext, table: &pb::Table) -> Html {
    let form =
        |name, label| form::render_action_form(page, table, &html! { button name="move" value=(name) { (label) } });
    let values = [("table_id", table.table_id.as_str()), ("player_id", page.player())];

    html! {
        div.buttons {
            // The action bar has the only button for a player who is leaving.
            @if let Some(own) = own_seat(page, table).filter(|own| !may_stay(own)) {
                @if is_open(table) && !own.sitting_out { (form("sit-out", "Sit out")) }
                // New stakes need a longer label, so that button is in the list of players.
                @if plays_last_hand(table, own) && heading::changed_stakes(table).is_none() {
                    (form("sit-in", "Sit in"))
                }
                // The dealer does not let a player leave a tournament table.
                @if table.level.is_none() { (links::form_button(page, "LeaveSeat", "remove", "Leave", &values)) }
            }
        }
    }
}

/// Returns whether the player is leaving in a way that `SitIn` can cancel. The dealer refuses if staff removed them.
pub const fn may_stay(player: &pb::TablePlayer) -> bool {
    player.leaving && !player.plays_on
}

/// Returns whether the player sits out from the next hand, but still plays this one. The action bar then has no room
/// for "Sit in".
pub fn plays_last_hand(table: &pb::Table, player: &pb::TablePlayer) -> bool {
    player.sitting_out && has_live_cards(table, player) && !player.away()
}

/// Lists the open tables at which the visitor has a seat.
pub async fn list_tables(page: &PageContext) -> PageResult<Vec<pb::TableSummary>> {
    if page.player().is_empty() {
        return Ok(Vec::new());
    }

    let player_id = page.player().to_owned();
    let request = pb::ListTablesRequest { player_id, all_currencies: true, ..Default::default() };
    Ok(call!(page, tables.list_tables(request))?.tables)
}

/// Renders the sentence that links to a table at which the visitor has a seat.
pub fn render_link(page: &PageContext, table: &pb::TableSummary) -> Html {
    let name = format::table_name(&table.table_id, table.settings.as_ref());
    html! { "You have a seat at " (links::table(page, &table.table_id, &name)) "." }
}

/// Returns whether the visitor may have no seat at this table. A delayed view can show a seat that they have left.
pub fn may_lack_seat(page: &PageContext, table: &pb::Table) -> bool {
    let is_delayed = table.settings.as_ref().is_some_and(|settings| settings.spectator_delay.is_some());
    is_delayed || own_seat(page, table).is_none()
}

/// Returns whether a visitor without a seat can still play at this table, by taking one.
pub fn may_seat_newcomers(table: &pb::Table) -> bool {
    is_open(table) && table.level.is_none()
}

/// Returns another table of a visitor who has no seat at this one. A move keeps the currency, so a table in another
/// currency is returned only if the visitor has nothing else to do here.
pub fn other_table<'a>(
    page: &PageContext,
    table: &pb::Table,
    own_tables: &'a [pb::TableSummary],
) -> Option<&'a pb::TableSummary> {
    let is_listed = own_tables.iter().any(|own| own.table_id == table.table_id);
    if !may_lack_seat(page, table) || is_listed && own_seat(page, table).is_some() {
        return None;
    }

    let currency = table.settings.as_ref().map(|settings| &settings.currency);
    let mut others = own_tables.iter().filter(|other| other.table_id != table.table_id);
    let in_same_currency =
        others.clone().find(|other| other.settings.as_ref().map(|settings| &settings.currency) == currency);

    if may_seat_newcomers(table) { in_same_currency } else { in_same_currency.or_else(|| others.next()) }
}
