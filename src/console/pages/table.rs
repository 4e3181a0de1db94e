//! The page of a table.

use maud::{Markup, html};

use super::lobby;
use crate::client::{Problem, ProblemKind};
use crate::console::html::parts::{self, hidden};
use crate::console::html::words::{self, number};
use crate::console::html::{felt, links};
use crate::console::http::{Answer, url};
use crate::console::layout;
use crate::console::visit::{Visit, in_time};
use crate::pb::{self, ActionType};

pub async fn page(visit: &Visit, id: &str) -> Answer {
    let table =
        first_view(visit, id).await?.ok_or_else(|| Problem::new(ProblemKind::Failed, "the stream has ended"))?;
    let [title, felt, actions, last, seats] =
        regions(visit, &table).map(|(id, content)| html! { div id=(id) { (content) } });
    let content = html! {
        (title)
        div.stage {
            div {
                (felt)
                div.bar id="bar" tabindex="-1" aria-live="polite" {
                    p.error id="offline" hidden { "No connection to the dealer. Trying again." }
                    p.error id="refusal" {}
                    (actions) (last)
                }
            }
            section.panel.story {
                div.heading { h2 { "Events" } span.tag id="connection" role="status" { "Connecting" } }
                div.lines id="events" role="log" aria-label="Events" tabindex="0" {}
            }
        }
        (seats)
        script type="module" src="/assets/live.js" {}
    };
    Ok(layout::page(visit, &words::table_name(id, table.settings.as_ref()), &content))
}

async fn first_view(visit: &Visit, id: &str) -> Answer<Option<pb::Table>> {
    let (table_id, as_player) = (id.to_owned(), visit.as_player());
    // The end of a player's stream would report them as disconnected.
    if !visit.player().is_empty() {
        return Ok(call!(visit, tables.get_table(pb::GetTableRequest { table_id, as_player }))?.table);
    }
    // For staff, `spectator_delay` applies only to streams.
    let mut stream = call!(visit, watch.watch_table(pb::WatchTableRequest { table_id, ..Default::default() }))?;
    Ok(in_time("watch_table", stream.message()).await?.and_then(|message| message.table))
}

/// The parts of the page that follow the table, by their ids. An empty one keeps what it has.
pub fn regions(visit: &Visit, table: &pb::Table) -> [(&'static str, Markup); 5] {
    let settings = &table.settings.clone().unwrap_or_default();
    [
        ("title", title(visit, table, settings)),
        ("felt", felt::table(table, visit.player())),
        ("actions", actions(visit, table, settings)),
        ("last", last_hand(visit, table)),
        ("seats", seats(visit, table, settings)),
    ]
}

fn is_open(table: &pb::Table) -> bool {
    table.status() == pb::TableStatus::Open && !table.closing
}

/// The level, if the tournament is paused. A closed table keeps the clock that it closed with.
fn pause(table: &pb::Table) -> Option<&pb::CurrentLevel> {
    table.level.as_ref().filter(|level| level.paused && is_open(table))
}

fn has_free_seat(table: &pb::Table, settings: &pb::TableSettings) -> bool {
    is_open(table) && i32::try_from(table.players.len()).is_ok_and(|taken| taken < settings.seat_count)
}

fn open_hand(table: &pb::Table) -> Option<&pb::Hand> {
    table.hand.as_ref().filter(|hand| hand.end_time.is_none())
}

fn title(visit: &Visit, table: &pb::Table, settings: &pb::TableSettings) -> Markup {
    let (id, level) = (table.table_id.as_str(), table.level.as_ref());
    let form = |method, form, label| links::form(visit, method, form, label, &[("table_id", id)]);
    html! {
        div.heading {
            div {
                h1 { (words::text(&words::table_name(id, Some(settings)))) }
                p.muted {
                    "Razz " (words::game(settings, level))
                    @if let Some(stakes) = level.map_or(settings.stakes, |level| level.stakes) {
                        " · ante " (number(stakes.ante())) " · bring-in " (number(stakes.bring_in))
                    }
                    @if !settings.currency.is_empty() { " · " (settings.currency) }
                    @if let Some(time) = settings.cut_time { " · " (time) " to cut" }
                    @if let Some(delay) = settings.spectator_delay { " · spectators see it " (delay) " late" }
                }
            }
            div.buttons {
                a.button href=(url("/hands", &[("table", id)])) { "Past hands" }
                @if visit.may("ListResults") { a.button href=(url("/results", &[("table", id)])) { "Results" } }
                (form("CollectRake", "collect-rake", "Collect rake"))
                @if is_open(table) {
                    // In hand-for-hand the clock stands still, but the director deals until staff pause too.
                    @if pause(table).is_some() {
                        (form("ResumeTournament", "resume", "Resume")) (form("PauseTournament", "pause", "Pause again"))
                    } @else if level.is_some() { (form("PauseTournament", "pause", "Pause")) }
                    (form("UpdateTable", "change-table", "Settings")) (form("CloseTable", "close-table", "Close"))
                }
            }
        }
        @if let Some(level) = pause(table) {
            p.notice.warn role="status" {
                "The tournament is paused. Open hands play on. "
                @if let Some(left) = level.time_left {
                    (format!("The level clock stands at {}:{:02}. ", left.seconds / 60, left.seconds % 60))
                }
                // The record may name another table of the tournament.
                @if visit.may("ListStaffRecords") { a href="/staff-records" { "Who paused it, and why" } }
            }
        }
    }
}

/// A form for [`super::play::submit`].
fn play(visit: &Visit, table: &pb::Table, content: &Markup) -> Markup {
    // The id stays the same until the table changes, so the form is not drawn again under the visitor's finger.
    let request_id = format!("{}-{}-{}", visit.id, table.seq, table.next_hand_number);
    html! {
        form.buttons method="post" action={ "/tables/" (table.table_id) "/play" } {
            (hidden("request_id", &request_id)) (content)
        }
    }
}

fn actions(visit: &Visit, table: &pb::Table, settings: &pb::TableSettings) -> Markup {
    let own = table.players.iter().find(|player| player.player_id == visit.player());
    let hand = open_hand(table);
    if let Some((hand, turn)) = hand.and_then(|hand| Some((hand, hand.turn.as_ref()?)))
        && turn.player_id == visit.player()
    {
        let buttons = html! {
            b { "Your turn" } (hidden("hand_id", &hand.hand_id)) (hidden("seq", &hand.seq.to_string()))
            @for legal in &turn.legal_actions {
                button.primary[legal.action() != ActionType::Fold] name="move" value=(legal.action().as_str_name()) {
                    (label(legal)) @if legal.all_in { " (all-in)" }
                }
            }
        };
        return play(visit, table, &buttons);
    }
    let ready = table.players.iter().filter(|player| player.chips > 0 && !player.sitting_out).count();
    let state = match (own, hand) {
        (_, None) if !is_open(table) => "The table is closed.",
        (Some(own), _) if own.sitting_out => "You are sitting out.",
        (Some(_), Some(hand)) if visit.plays_in(hand) && hand.cut.is_some() => "Waiting for the cuts.",
        (Some(_), Some(hand)) if visit.plays_in(hand) => "Waiting for the others.",
        (Some(own), _) if own.chips == 0 => "You have no chips left.",
        (_, None) if ready < 2 => "A hand needs two players with chips.",
        (Some(_), _) => "You are in the next hand.",
        (None, _) => "You are watching.",
    };
    let may_deal = visit.may("Deal") && is_open(table) && hand.is_none() && ready >= 2 && settings.deal_after.is_none();
    let buttons = html! {
        span { (state) }
        @if own.is_some_and(|own| own.sitting_out) && is_open(table) {
            button.primary name="move" value="sit-in" { "Sit in" }
        }
        @if may_deal && pause(table).is_none() {
            (hidden("hand_number", &table.next_hand_number.to_string()))
            button.primary name="move" value="deal" { "Deal" }
        }
        @if let Some(hand) = hand.filter(|hand| hand.status() == pb::HandStatus::PlayedOut && visit.may("Settle")) {
            (hidden("hand_id", &hand.hand_id)) button name="move" value="settle" { "Pay the hand now" }
        }
        @if visit.is_demo() && own.is_none() && has_free_seat(table, settings) && settings.tournament.is_none() {
            a.button.primary href=(lobby::seat_url(visit, &table.table_id, settings)) { "Take a seat" }
        }
    };
    play(visit, table, &buttons)
}

fn last_hand(visit: &Visit, table: &pb::Table) -> Markup {
    html! {
        @if let Some(hand) = table.hand.as_ref().filter(|hand| hand.end_time.is_some() && visit.plays_in(hand)) {
            span.muted { "Hand " (hand.hand_number) ": " } a href={ "/hands/" (hand.hand_id) } { "Replay and verify" }
        }
    }
}

fn label(legal: &pb::LegalAction) -> String {
    let (chips, total) = (number(legal.chips), number(legal.total_bet));
    match legal.action() {
        ActionType::Fold => "Fold".to_owned(),
        ActionType::Check => "Check".to_owned(),
        ActionType::Call => format!("Call {chips}"),
        ActionType::BringIn => format!("Bring in {chips}"),
        ActionType::Complete => format!("Complete to {total}"),
        ActionType::Bet => format!("Bet {chips}"),
        ActionType::Raise => format!("Raise to {total}"),
        ActionType::Show => "Show".to_owned(),
        ActionType::Muck => "Muck".to_owned(),
        ActionType::Unspecified => "Unknown action".to_owned(),
    }
}

fn seats(visit: &Visit, table: &pb::Table, settings: &pb::TableSettings) -> Markup {
    let id = table.table_id.as_str();
    let row = |player: &pb::TablePlayer| {
        let (values, is_own) =
            ([("table_id", id), ("player_id", &player.player_id)], player.player_id == visit.player());
        let buttons = html! {
            div.buttons {
                @if is_own && !player.sitting_out {
                    (play(visit, table, &html! { button name="move" value="sit-out" { "Sit out" } }))
                }
                @if is_open(table) { (links::form(visit, "AddChips", "add-chips", "Add chips", &values)) }
                @if visit.may_see(&player.player_id) && (!player.leaving || visit.may("Act")) {
                    (links::form(visit, "LeaveSeat", "remove", if is_own { "Leave" } else { "Remove" }, &values))
                }
            }
        };
        let who = html! {
            (links::player(visit, &player.player_id, &settings.currency))
            " " small { (words::text(&player.display_name)) }
            @if !player.cut_pledge.is_empty() { " " span.tag { "pledged a cut" } }
        };
        [html! { (player.seat) }, who, buttons]
    };
    let content = html! {
        (parts::list(["Seat", "Player", "#Actions"], table.players.iter().map(row), "Nobody sits here."))
        p.buttons {
            @if has_free_seat(table, settings) {
                (links::form(visit, "TakeSeat", "seat", "Seat a player", &[("table_id", id)]))
            }
            @if let Some(hand) = open_hand(table) {
                (links::form(visit, "VoidHand", "void", "Void this hand", &[("hand_id", &hand.hand_id)]))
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
    parts::panel("Players", Ok(content))
}
