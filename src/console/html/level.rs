//! Renders a tournament's current level and clock.

use maud::{Markup, html};

use super::felt::{countdown, format_clock};
use super::format::{self, number};
use crate::pb;

/// Renders a line such as `Level 1 ends in 9:59 · next 40/80, ante 8`, or nothing at a cash table.
pub fn render(table: &pb::Table, now_us: i64) -> Markup {
    let Some(settings) = &table.settings else { return html! {} };
    let Some((level, tournament)) = table.level.as_ref().zip(settings.tournament.as_ref()) else { return html! {} };
    let later = usize::try_from(level.number).ok().and_then(|done| tournament.levels.get(done..)).unwrap_or_default();
    let (name, verb) = match level.number {
        0 => ("Play".to_owned(), "starts"),
        _ if level.is_break => ("Break".to_owned(), "ends"),
        position => (format!("Level {}", settings.display_level(position)), "ends"),
    };
    html! {
        p.level {
            b {
                (name)
                @if level.paused {
                    " paused" @if let Some(left) = level.time_left { " at " (format_clock(left.seconds)) }
                } @else if let Some(end) = level.next_level_time {
                    " " (verb) " in " (countdown(end.seconds * 1000 + i64::from(end.nanos / 1_000_000) - now_us / 1000))
                }
            }
            @if let Some(stakes) = later.iter().find_map(|level| level.stakes) {
                @if later[0].stakes.is_none() { " · a break, then " } @else { " · next " }
                (format::stakes(Some(stakes))) ", ante " (number(stakes.ante()))
            } @else { " · the stakes rise no more" }
        }
    }
}
