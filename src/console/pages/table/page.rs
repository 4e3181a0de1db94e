//! The page of a live table.

use maud::html;

use super::action_bar::Funds;
use super::missed_turn::MissedTurn;
use super::regions::render_regions;
use super::{action_bar, backfill, mucked};
use crate::client::{Problem, ProblemKind};
use crate::console::context::{PageContext, with_timeout};
use crate::console::html::last_actions::LastActions;
use crate::console::html::{format, terms};
use crate::console::http::PageResult;
use crate::console::layout;
use crate::console::pages::staff;
use crate::pb;

pub async fn page(page: &PageContext, id: &str) -> PageResult {
    let mut table = fetch_initial_table(page, id)
        .await?
        .ok_or_else(|| Problem::new(ProblemKind::Failed, "the stream has ended"))?;
    mucked::hide_on_table(&mut table, page.player());
    let mut funds = Funds::default();
    funds.refresh_amounts(page, &table).await;
    let events = backfill::fetch_events(page, &table).await.unwrap_or_default();
    let mut missed_turn = MissedTurn::default();
    missed_turn.track(page, &table, &events).await;

    let own_tables = if action_bar::may_lack_seat(page, &table) {
        action_bar::list_tables(page).await.unwrap_or_default()
    } else {
        Vec::new()
    };

    let regions = render_regions(page, &table, &LastActions::from_events(&events), &funds, &missed_turn, &own_tables);

    let content = html! {
        @if !page.player().is_empty() {
            div.warn id="new-terms" data-player=(page.player()) hidden {
                p id="changed-terms" role="alert" tabindex="0" {}
                button type="button" id="accept-terms" { "Got it" }
            }
        }
        div id="title" { (regions.title) }
        // Players only need the tag in the heading. This notice tells staff what to do.
        @if page.player().is_empty() && page.caller.lease_status() == pb::LeaseStatus::Lapsed {
            (staff::lapse_notice(page))
        }
        div.stage {
            div.play {
                (terms::how_to_play())
                div id="felt" { (regions.felt) }
                div id="winners" role="status" aria-label="Last result" tabindex="0" { (regions.winners) }
                div id="own-seat" { (regions.own_seat) }
                div.bar id="bar" tabindex="-1" aria-live="polite" {
                    p.error id="offline" hidden { "No connection to the dealer. Trying again." }
                    p.error id="refusal" {}
                    div id="actions" { (regions.actions) }
                    div id="last" { (regions.last_hand) }
                }
            }
            section.panel.story {
                div.heading { h2 { "Events" } span.tag id="connection" role="status" { "Connecting" } }
                div.lines id="events" role="log" aria-label="Events" tabindex="0" {}
                p.muted id="deck-root" {}
            }
        }
        div id="seats" { (regions.seats) }
        details.panel { summary { "All terms of this table" } div id="terms" { (regions.terms) } }
        script type="module" src="/assets/live.js" {}
    };
    Ok(layout::render_page(page, &format::table_name(id, table.settings.as_ref()), &content))
}

async fn fetch_initial_table(page: &PageContext, id: &str) -> PageResult<Option<pb::Table>> {
    let table_id = id.to_owned();
    let as_player = page.impersonated_player_id();
    // For a player, use `GetTable` instead of a stream, because closing the stream would mark them as disconnected.
    if !page.player().is_empty() {
        return Ok(call!(page, tables.get_table(pb::GetTableRequest { table_id, as_player }))?.table);
    }
    // Use a stream for staff, because the dealer applies the table's `spectator_delay` only to their streams, and not
    // to their other calls.
    let mut stream = call!(page, watch.watch_table(pb::WatchTableRequest { table_id, ..Default::default() }))?;
    Ok(with_timeout("watch_table", stream.message()).await?.and_then(|message| message.table))
}
