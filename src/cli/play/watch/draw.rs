//! Renders a table as lines of text. This module is pure: the same table always gives the same lines.

use std::time::Duration;

use super::level;
use super::seats::{button_label, draw_seats, name_width, player_label};
use super::text::{Line, Style, wrap};
use crate::engine::Street;
use crate::history::PlayerLabel;
use crate::pb::{self, Coded};
use crate::text::{display_width, isolate_rtl, truncate};

/// Everything needed to draw the screen once.
pub struct Scene<'a> {
    /// The latest state of the table.
    pub table: &'a pb::Table,
    /// The time since the table's state was received. It is subtracted from the player's remaining time.
    pub age: Duration,
    /// Descriptions of the latest events, oldest first.
    pub events: &'a [String],
    /// The connection error to show, or an empty string while connected.
    pub trouble: &'a str,
}

/// Draws the table for a terminal of the given size.
pub fn draw(scene: &Scene<'_>, width: usize, height: usize) -> Vec<Line> {
    let mut lines = vec![draw_title(scene.table)];
    if scene.table.play_stopped {
        lines.push(Line::new(Style::Warning, super::descriptions::describe_play(true)));
    }
    if scene.table.lease_lapsed {
        lines.push(Line::new(Style::Warning, "Clocks are paused, because the platform is not connected."));
    }
    lines.extend(level::describe_level(scene.table).map(|words| Line::new(Style::Plain, &words)));

    let hand = scene.table.hand.as_ref();
    lines.extend(hand.map(draw_pots));
    lines.push(Line::default());
    lines.extend(draw_seats(scene.table, width));
    lines.push(Line::default());

    match hand {
        Some(hand) => lines.extend(draw_hand_status(scene.table, hand, scene.age, width)),
        None => lines.push(Line::new(Style::Faint, "No hand has been dealt yet.")),
    }
    if !scene.trouble.is_empty() {
        lines.extend(wrap(scene.trouble, width).iter().map(|line| Line::new(Style::Warning, line)));
    }

    if lines.len() > height {
        lines.retain(|line| line.width() > 0);
    }

    // Fill the remaining rows with events, after one blank row.
    let room = height.saturating_sub(lines.len() + 1);
    let events = &scene.events[scene.events.len().saturating_sub(room)..];
    if !events.is_empty() {
        lines.push(Line::default());
        lines.extend(events.iter().map(|event| Line::new(Style::Faint, event)));
    }

    lines.truncate(height);
    lines
}

fn draw_title(table: &pb::Table) -> Line {
    let settings = table.settings.clone().unwrap_or_default();
    // A tournament table has no stakes during a break, or before the tournament starts.
    let next_stakes = table.level.as_ref().map_or(Some(settings.stakes.unwrap_or_default()), |level| level.stakes);
    let open_hand = table.hand.as_ref().filter(|hand| hand.end_time.is_none());
    let stakes = open_hand.and_then(|hand| hand.stakes).or(next_stakes);
    let limit = stakes.map(|stakes| format!("{}/{} limit, ", stakes.small_bet, stakes.small_bet * 2));
    let currency =
        if settings.currency.is_empty() { String::new() } else { format!("currency {}, ", settings.currency) };
    let name = if settings.display_name.is_empty() { "Razz" } else { &settings.display_name };
    let closed = match table.status() {
        pb::TableStatus::Closed => ", closed",
        _ if table.closing => ", closing",
        _ => "",
    };

    let facts = format!(
        "  {}{currency}{} of {} seats taken{closed}",
        limit.unwrap_or_default(),
        table.players.len(),
        settings.seat_count
    );
    Line::new(Style::Bold, name).add(Style::Plain, &facts)
}

fn draw_pots(hand: &pb::Hand) -> Line {
    let street = Street::of_code(hand.street).map_or_default(|street| format!(", {}", street.words()));
    let line = Line::new(Style::Plain, &format!("Hand {}{street}, pot ", hand.hand_number));
    let line = line.add(Style::Bold, &hand.total_pot.to_string());
    let parts = (0..).zip(&hand.pots).map(|(number, pot)| match number {
        0 => format!("main pot: {}", pot.amount),
        side => format!("side pot {side}: {}", pot.amount),
    });
    let line = match hand.pots.len() {
        0 | 1 => line,
        _ => line.add(Style::Plain, &format!(" ({})", parts.collect::<Vec<_>>().join(", "))),
    };
    match hand.common_card.as_str() {
        "" => line,
        card => line.add(Style::Plain, ", common card ").join(super::seats::draw_card(card)),
    }
}

/// Renders the hand's status: the player to act, the players who have yet to cut, or the result.
fn draw_hand_status(table: &pb::Table, hand: &pb::Hand, age: Duration, width: usize) -> Vec<Line> {
    if let Some(turn) = &hand.turn {
        return draw_turn(table, hand, turn, age, width);
    }

    let (style, text) = match hand.status() {
        pb::HandStatus::Voided => (Style::Warning, format!("The hand was voided: {}", hand.void_reason)),
        pb::HandStatus::PlayedOut => (Style::Good, format!("{} It is not settled yet.", hand.result)),
        _ if hand.cut.is_some() => (Style::Plain, describe_pending_cuts(table, hand)),
        _ => (Style::Good, hand.result.clone()),
    };
    wrap(&text, width).iter().map(|line| Line::new(style, line)).collect()
}

/// Draws the player to act, their legal actions and their clock.
fn draw_turn(table: &pb::Table, hand: &pb::Hand, turn: &pb::Turn, age: Duration, width: usize) -> Vec<Line> {
    let player = hand.players.iter().map(PlayerLabel::from).find(|player| player.id == turn.player_id);
    let name = player.map_or_else(|| turn.player_id.clone(), |player| player_label(table, player));
    let name = isolate_rtl(truncate(&name, name_width(width), display_width));

    let buttons =
        turn.legal_actions.iter().map(|legal| (" ", Line::new(Style::Bold, &format!("[{}]", button_label(legal)))));
    let clock = draw_clock(turn, if table.lease_lapsed { Duration::ZERO } else { age }).map(|clock| ("  ", clock));
    let mut lines = vec![Line::new(Style::Bold, &name).add(Style::Plain, ":")];
    for (gap, piece) in buttons.chain(clock) {
        // Start a new line if this button or the clock does not fit on the current one.
        match lines.pop_if(|line| line.width() + gap.len() + piece.width() <= width) {
            Some(line) => lines.push(line.add(Style::Plain, gap).join(piece)),
            None => lines.push(piece),
        }
    }
    lines
}

fn describe_pending_cuts(table: &pb::Table, hand: &pb::Hand) -> String {
    let players = hand.players.iter().filter(|player| hand.awaits_cut_of(player.seat));
    let names: Vec<String> =
        players.map(|player| isolate_rtl(&player_label(table, player.into())).into_owned()).collect();
    format!("Waiting for {} to cut the deck.", names.join(", "))
}

/// Renders the player's remaining time. Returns `None` if the turn has no time limit.
fn draw_clock(turn: &pb::Turn, age: Duration) -> Option<Line> {
    // Treat a negative duration as zero.
    let time = |given: prost_types::Duration| Duration::try_from(given).unwrap_or_default();
    let left = time(turn.time_left?).saturating_sub(age);
    let bank = turn.time_bank.map_or_default(time);
    // Round up, so that the last fraction of a second shows as 1, not 0.
    let seconds = |time: Duration| time.as_millis().div_ceil(1000);
    let before_bank = left.saturating_sub(bank);
    let style = if seconds(left) <= 5 { Style::Warning } else { Style::Plain };
    Some(match (before_bank.is_zero(), bank.is_zero()) {
        (_, true) => Line::new(style, &format!("{} s", seconds(left))),
        (true, false) => Line::new(style, &format!("{} s of time bank", seconds(left))),
        (false, false) => {
            Line::new(style, &format!("{} s, then {} s of time bank", seconds(before_bank), seconds(bank)))
        }
    })
}
