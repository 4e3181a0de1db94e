//! The name and the terms above a live table. A table's settings describe its next hand, so whatever may differ in the
//! open hand is labelled "Next hand".

use maud::{Html, html};

use super::facts::{hand_in_progress, is_open};
use crate::console::html::format::{self, number};
use crate::console::html::terms;
use crate::pb;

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

fn next_stakes(table: &pb::Table) -> Option<pb::Stakes> {
    table.level.map_or(table.settings.as_ref()?.stakes, |level| level.stakes)
}

/// Returns the stakes of the next hand, if they differ from those of the open hand.
pub fn changed_stakes(table: &pb::Table) -> Option<pb::Stakes> {
    let in_play = hand_in_progress(table)?.stakes?;
    next_stakes(table).filter(|next| *next != in_play)
}
