//! The regions of a table's page, which its live stream renders again after each change.

use maud::{Html, html};

use super::action_bar::{Funds, OfferKind};
use super::facts::{changed_stakes, hand_in_progress, has_free_seat, is_open, next_stakes, paused_level};
use super::missed_turn::MissedTurn;
use super::{action_bar, form};
use crate::console::context::PageContext;
use crate::console::html::format::number;
use crate::console::html::last_actions::LastActions;
use crate::console::html::{felt, format, links, outcome, terms, widgets};
use crate::console::http::url;
use crate::console::pages::staff;
use crate::identity::Role;
use crate::pb;

/// The parts of the page that update with the table. If a region is empty, the page keeps its previous content.
pub struct Regions {
    pub winners: Html,
    pub title: Html,
    pub felt: Html,
    pub own_seat: Html,
    pub actions: Html,
    pub last_hand: Html,
    pub seats: Html,
    pub terms: Html,
}

impl Regions {
    /// Returns each region with the ID of its element.
    pub fn with_ids(self) -> [(&'static str, Html); 8] {
        let Regions { winners, title, felt, own_seat, actions, last_hand, seats, terms } = self;
        [
            ("winners", winners),
            ("title", title),
            ("felt", felt),
            ("own-seat", own_seat),
            ("actions", actions),
            ("last", last_hand),
            ("seats", seats),
            ("terms", terms),
        ]
    }
}

pub fn render_regions(
    page: &PageContext,
    table: &pb::Table,
    actions: &LastActions,
    funds: &Funds,
    missed_turn: &MissedTurn,
    own_tables: &[pb::TableSummary],
) -> Regions {
    let settings = &table.settings.clone().unwrap_or_default();
    let offer = funds.current_offer(page, table);
    let other_table = action_bar::other_table(page, table, own_tables);
    Regions {
        winners: render_outcome(table, table.hand.as_ref()),
        title: render_title(page, table, settings),
        felt: render_felt(page, table, actions, funds),
        own_seat: action_bar::render_buttons(page, table),
        actions: action_bar::render(page, table, settings, offer.as_ref(), other_table, missed_turn.has_timed_out()),
        last_hand: action_bar::last_hand_link(page, table),
        seats: render_seats(page, table, settings),
        terms: render_terms(table, settings),
    }
}

fn render_terms(table: &pb::Table, settings: &pb::TableSettings) -> Html {
    html! {
        @if table.terms_changed || changed_stakes(table).is_some() {
            p.muted { "These terms apply from the next hand. The open hand keeps those with which it was dealt." }
        }
        (terms::render_list(settings))
    }
}

pub fn render_outcome(table: &pb::Table, hand: Option<&pb::Hand>) -> Html {
    let shows_id = table.settings.as_ref().is_some_and(|settings| settings.self_service);
    hand.map_or_default(|hand| outcome::render(hand, shows_id))
}

pub fn render_felt(page: &PageContext, table: &pb::Table, actions: &LastActions, funds: &Funds) -> Html {
    let offer = funds.current_offer(page, table);
    let free_seat = |seat: i32| {
        let amount = offer.as_ref().filter(|offer| offer.kind == OfferKind::Seat)?.amount;
        let button = html! {
            (widgets::hidden_input("amount", &amount.to_string())) (widgets::hidden_input("seat", &seat.to_string()))
            button.free name="move" value="sit-down" { "Take seat " (seat) }
        };
        Some(form::render_action_form(page, table, &button))
    };
    // Keep the level's countdown out of the title region. It changes with every update, so the buttons in that region
    // would be redrawn while the visitor taps them.
    html! {
        @if is_open(table) { (felt::render_level(table, page.console.world.now())) }
        (felt::render_table(table, actions, page.player(), &free_seat))
    }
}

fn render_title(page: &PageContext, table: &pb::Table, settings: &pb::TableSettings) -> Html {
    let id = table.table_id.as_str();
    let level = table.level.as_ref();
    let is_stopped = table.play_stopped && is_open(table);
    let form = |method, form, label| links::form_button(page, method, form, label, &[("table_id", id)]);

    html! {
        div.heading {
            (render(table, settings))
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
                @if page.caller.lease_renew_time.is_some() {
                    "Its clock also stands while the platform is down, and then continues by itself. "
                }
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

fn render_seats(page: &PageContext, table: &pb::Table, settings: &pb::TableSettings) -> Html {
    let id = table.table_id.as_str();
    let is_staff = !page.has_role(Role::Player);

    let rows = table.players.iter().map(|player| {
        let values = [("table_id", id), ("player_id", &player.player_id)];
        let is_own = player.player_id == page.player();
        let buttons = html! {
            div.buttons {
                @let next_stakes = changed_stakes(table);
                @if is_own && action_bar::plays_last_hand(table, player) && next_stakes.is_some() {
                    @let sit_in = html! {
                        button name="move" value="sit-in" { "Play the next hand at " (format::stakes(next_stakes)) }
                    };
                    (form::render_action_form(page, table, &sit_in))
                }
                @if is_open(table) && (is_staff || is_own && action_bar::can_buy_in_without_staff(page, settings)) {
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

// The name and the terms above a live table. A table's settings describe its next hand, so whatever may differ in the
// open hand is labelled "Next hand".

pub fn render(table: &pb::Table, settings: &pb::TableSettings) -> Html {
    let hand = hand_in_progress(table);
    let stakes = hand.map_or_else(|| next_stakes(table), |hand| hand.stakes);
    let seconds = |time: prost_types::Duration| time.to_string().replace('s', " s");

    html! {
        div.about {
            h1 { (format::text(&format::table_name(&table.table_id, Some(settings)))) }
            p.muted.stakes {
                span.game { "Razz " } (describe_stakes_in_play(table, settings))
                @if table.play_stopped && is_open(table) { " " span.tag.warn { "Play is stopped" } }
                @if table.lease_lapsed && is_open(table) { " " span.tag.warn { "Clocks are paused" } }
                @if table.closing && hand.is_some() { " " span.tag.warn { "last hand" } }
            }
            p.muted.details {
                @if settings.guests.is_some() { " " span.tag { "private" } }
                @if let Some(stakes) = stakes {
                    span { " · ante " (number(stakes.ante())) } span { " · bring-in " (number(stakes.bring_in)) }
                }
                @if !settings.currency.is_empty() { span { " · " (settings.currency) } }
                @if let Some(time) = settings.cut_time { span { " · " (seconds(time)) " to cut" } }
                @if let Some(delay) = settings.spectator_delay.filter(|_| !table.terms_changed) {
                    span { " · spectators see it " (seconds(delay)) " late" }
                }
            }
            (render_rake_and_changes(table, settings))
        }
    }
}

fn describe_stakes_in_play(table: &pb::Table, settings: &pb::TableSettings) -> String {
    match (hand_in_progress(table), table.level) {
        (None, level) => format::stakes_and_level(settings, level.as_ref()),
        (Some(hand), None) => format::stakes(hand.stakes),
        (Some(hand), Some(now)) => {
            let at_deal =
                pb::CurrentLevel { number: hand.tournament_level, stakes: hand.stakes, is_break: false, ..now };
            format::stakes_and_level(settings, Some(&at_deal))
        }
    }
}

fn render_rake_and_changes(table: &pb::Table, settings: &pb::TableSettings) -> Html {
    let rake = terms::rake_summary(settings);
    let is_changed = changed_stakes(table).is_some() || table.terms_changed && rake.is_some();

    html! {
        @if is_changed {
            p.muted.rake.next {
                "Next hand: " (format::stakes(next_stakes(table))) @if let Some(rake) = rake { " · " (rake) }
            }
        } @else if let Some(rake) = rake { p.muted.rake { (rake) } }
    }
}
