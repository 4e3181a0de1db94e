//! The page of a live table.

use maud::{Markup, html};

use super::buy_in::{self, Funds, OfferKind};
use super::{action_bar, backfill, mucked, own_seats, play, staff, table_heading};
use crate::client::{Problem, ProblemKind};
use crate::console::context::{PageContext, with_timeout};
use crate::console::html::format;
use crate::console::html::last_actions::LastActions;
use crate::console::html::widgets;
use crate::console::html::{felt, links, outcome, rules, terms};
use crate::console::http::{PageResult, url};
use crate::console::layout;
use crate::identity::Role;
use crate::pb;

pub async fn page(page: &PageContext, id: &str) -> PageResult {
    let mut table = fetch_initial_table(page, id)
        .await?
        .ok_or_else(|| Problem::new(ProblemKind::Failed, "the stream has ended"))?;
    mucked::hide_on_table(&mut table, page.player());
    let mut funds = Funds::default();
    funds.refresh_amounts(page, &table).await;
    let events = backfill::fetch_events(page, &table).await.unwrap_or_default();

    let own_tables = if own_seats::may_lack_seat(page, &table) {
        own_seats::list_tables(page).await.unwrap_or_default()
    } else {
        Vec::new()
    };

    let [(_, outcome), other_regions @ ..] =
        render_regions(page, &table, &LastActions::from_events(&events), &funds, &own_tables);
    let [title, felt, own_buttons, actions, last_hand_link, seats, terms] =
        other_regions.map(|(id, content)| html! { div id=(id) { (content) } });

    let content = html! {
        @if !page.player().is_empty() {
            div.warn id="new-terms" data-player=(page.player()) hidden {
                p id="changed-terms" role="alert" tabindex="0" {}
                button type="button" id="accept-terms" { "Got it" }
            }
        }
        (title)
        div.stage {
            div.play {
                (rules::how_to_play())
                (felt)
                div id="winners" role="status" aria-label="Last result" tabindex="0" { (outcome) }
                (own_buttons)
                div.bar id="bar" tabindex="-1" aria-live="polite" {
                    p.error id="offline" hidden { "No connection to the dealer. Trying again." }
                    p.error id="refusal" {}
                    (actions) (last_hand_link)
                }
            }
            section.panel.story {
                div.heading { h2 { "Events" } span.tag id="connection" role="status" { "Connecting" } }
                div.lines id="events" role="log" aria-label="Events" tabindex="0" {}
                p.muted id="deck-root" {}
            }
        }
        (seats)
        details.panel { summary { "All terms of this table" } (terms) }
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

/// Renders the parts of the page that update with the table, keyed by element ID. If a region is empty, the page keeps
/// its previous content.
pub fn render_regions(
    page: &PageContext,
    table: &pb::Table,
    actions: &LastActions,
    funds: &Funds,
    own_tables: &[pb::TableSummary],
) -> [(&'static str, Markup); 8] {
    let settings = &table.settings.clone().unwrap_or_default();
    let offer = funds.current_offer(page, table);
    let other_table = own_seats::other_table(page, table, own_tables);
    [
        ("winners", render_outcome(table, table.hand.as_ref())),
        ("title", render_title(page, table, settings)),
        ("felt", render_felt(page, table, actions, funds)),
        ("own-seat", own_seats::render_buttons(page, table)),
        ("actions", action_bar::render(page, table, settings, offer.as_ref(), other_table)),
        ("last", action_bar::last_hand_link(page, table)),
        ("seats", render_seats(page, table, settings)),
        ("terms", render_terms(table, settings)),
    ]
}

fn render_terms(table: &pb::Table, settings: &pb::TableSettings) -> Markup {
    html! {
        @if table.terms_changed || table_heading::changed_stakes(table).is_some() {
            p.muted { "These terms apply from the next hand. The open hand keeps those with which it was dealt." }
        }
        (terms::render_list(settings))
    }
}

pub fn render_outcome(table: &pb::Table, hand: Option<&pb::Hand>) -> Markup {
    let shows_id = table.settings.as_ref().is_some_and(|settings| settings.self_service);
    hand.map(|hand| outcome::render(hand, shows_id)).unwrap_or_default()
}

pub fn render_felt(page: &PageContext, table: &pb::Table, actions: &LastActions, funds: &Funds) -> Markup {
    let offer = funds.current_offer(page, table);
    let free_seat = |seat: i32| {
        let amount = offer.as_ref().filter(|offer| offer.kind == OfferKind::Seat)?.amount;
        let button = html! {
            (widgets::hidden_input("amount", &amount.to_string())) (widgets::hidden_input("seat", &seat.to_string()))
            button.free name="move" value="sit-down" { "Take seat " (seat) }
        };
        Some(play::render_action_form(page, table, &button))
    };
    // Keep the level's countdown out of the title region. It changes with every update, so the buttons in that region
    // would be redrawn while the visitor taps them.
    html! {
        @if is_open(table) { (felt::render_level(table, page.console.world.now())) }
        (felt::render_table(table, actions, page.player(), &free_seat))
    }
}

pub fn is_open(table: &pb::Table) -> bool {
    table.status() == pb::TableStatus::Open && !table.closing
}

/// Returns the current level if the tournament is paused. Returns `None` for a closed table, because its copy of the
/// clock is no longer updated.
pub fn paused_level(table: &pb::Table) -> Option<&pb::CurrentLevel> {
    table.level.as_ref().filter(|level| level.paused && is_open(table))
}

pub fn has_free_seat(table: &pb::Table, settings: &pb::TableSettings) -> bool {
    is_open(table) && i32::try_from(table.players.len()).is_ok_and(|taken| taken < settings.seat_count)
}

pub fn own_seat<'a>(page: &PageContext, table: &'a pb::Table) -> Option<&'a pb::TablePlayer> {
    table.players.iter().find(|player| player.player_id == page.player())
}

pub fn hand_in_progress(table: &pb::Table) -> Option<&pb::Hand> {
    table.hand.as_ref().filter(|hand| hand.end_time.is_none())
}

fn render_title(page: &PageContext, table: &pb::Table, settings: &pb::TableSettings) -> Markup {
    let id = table.table_id.as_str();
    let level = table.level.as_ref();
    let is_stopped = table.play_stopped && is_open(table);
    let form = |method, form, label| links::form_button(page, method, form, label, &[("table_id", id)]);

    html! {
        div.heading {
            (table_heading::render(table, settings))
            div.buttons {
                a.button href=(url("/hands", &[("table", id)])) { "Past hands" }
                @if page.may_call("ListTableChanges") { a.button href={ "/tables/" (id) "/history" } { "History" } }
                @if page.may_call("ListResults") { a.button href=(url("/results", &[("table", id)])) { "Results" } }
                @if settings.tournament.is_none() { (form("CollectRake", "collect-rake", "Collect rake")) }
                @if is_open(table) {
                    @if paused_level(table).is_some() {
                        (form("ResumeTournament", "resume", if is_stopped { "End any pause" } else { "Resume" }))
                        (form("PauseTournament", "pause", if is_stopped { "Pause" } else { "Pause again" }))
                    } @else if level.is_some() { (form("PauseTournament", "pause", "Pause")) }
                    (form("UpdateTable", "change-table", "Settings")) (form("CloseTable", "close-table", "Close"))
                }
            }
        }
        @if is_stopped {
            // During a hand, the notice would move the action buttons.
            @if hand_in_progress(table).is_none() { (staff::stop_notice(page)) }
        } @else if let Some(level) = paused_level(table) {
            p.notice.warn role="status" {
                "The tournament is paused. Open hands play on. "
                @if let Some(left) = level.time_left {
                    "The level clock stands at " (felt::format_clock(left.seconds)) ". "
                }
                @if page.may_call("PauseTournament") {
                    "In hand-for-hand play, the director stops the clock but goes on dealing. "
                    "“Pause again” stops that too, until you resume. "
                }
                // Link to all records, because the pause may be recorded under another table of the tournament.
                @if page.may_call("ListStaffRecords") { a href="/staff-records" { "Who paused it, and why" } }
            }
        }
    }
}

fn render_seats(page: &PageContext, table: &pb::Table, settings: &pb::TableSettings) -> Markup {
    let id = table.table_id.as_str();
    let is_staff = !page.has_role(Role::Player);

    let rows = table.players.iter().map(|player| {
        let values = [("table_id", id), ("player_id", &player.player_id)];
        let is_own = player.player_id == page.player();
        let buttons = html! {
            div.buttons {
                @let next_stakes = table_heading::changed_stakes(table);
                @if is_own && own_seats::plays_last_hand(table, player) && next_stakes.is_some() {
                    @let sit_in = html! {
                        button name="move" value="sit-in" { "Play the next hand at " (format::stakes(next_stakes)) }
                    };
                    (play::render_action_form(page, table, &sit_in))
                }
                @if is_open(table) && (is_staff || is_own && buy_in::can_buy_in_without_staff(page, settings)) {
                    (links::form_button(page, "AddChips", "add-chips", "Add chips", &values))
                }
                @if !is_own && page.may_see_player(&player.player_id) && (!player.leaving || page.may_call("Act")) {
                    (links::form_button(page, "LeaveSeat", "remove", "Remove", &values))
                }
            }
        };

        let who = html! {
            (links::player(page, &player.player_id, &settings.currency))
            " " small { (format::text(&player.display_name)) }
            @if !player.cut_pledge.is_empty() { " " span.tag { "pledged a cut" } }
        };
        [html! { (player.seat) }, who, buttons]
    });

    let content = html! {
        (widgets::data_table(["Seat", "Player", "#Actions"], rows, "Nobody sits here."))
        p.buttons {
            @if is_staff && has_free_seat(table, settings) {
                (links::form_button(page, "TakeSeat", "seat", "Seat a player", &[("table_id", id)]))
            }
            @if let Some(hand) = hand_in_progress(table) {
                (links::form_button(page, "VoidHand", "void", "Void this hand", &[("hand_id", &hand.hand_id)]))
            }
        }
        @if let Some(guests) = &settings.guests {
            p.muted { "This table is private. Only staff, its guests and those who sit here can see it." }
            p.names {
                b { "Guests:" } @if guests.player_ids.is_empty() { " none" }
                @for guest in &guests.player_ids { " " (links::player(page, guest, &settings.currency)) }
            }
        }
        @if settings.cut_time.is_some() {
            p.muted {
                "Players cut with a program of their own, such as " code { "razz-dealer cut" } ". "
                "This page is the house's, so it does not cut."
                @if settings.spectator_delay.is_some() { " Spectators do not see who has pledged." }
            }
        }
        p.muted { "Table id: " code { (id) } }
    };
    widgets::panel("Players", Ok(content))
}
