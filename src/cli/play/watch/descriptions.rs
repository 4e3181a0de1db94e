//! Describes a table's events and state as lines of text. The caller must escape the lines before printing them.

use super::level;
use crate::history::PlayerLabel;
use crate::pb;
use crate::text::isolate_rtl;

/// Describes an event, as in `Seat 3 (Big C) raises to 40`. The seat number is kept because two players may have the
/// same name.
pub(super) fn describe_event(event: &pb::GameEvent) -> String {
    let seat = format!("Seat {}", event.seat);
    match event.text.strip_prefix(&seat) {
        Some(rest) if !event.display_name.is_empty() => format!("{seat} ({}){rest}", isolate_rtl(&event.display_name)),
        _ => event.text.clone(),
    }
}

/// Returns the lines that a reader needs in order to follow the events: the currency, the tournament level, the seats,
/// and whether the table is closing.
pub(super) fn describe_table(table: &pb::Table) -> Vec<String> {
    let currency = table.settings.as_ref().map(|settings| &settings.currency).filter(|currency| !currency.is_empty());
    let facts = [
        currency.map(|currency| format!("Currency: {currency}")),
        level::describe_level(table),
        Some(describe_seats(table)),
        table.closing.then(|| "The table is closing.".to_owned()),
    ];
    facts.into_iter().flatten().collect()
}

/// Lists the seated players, as in `Seats: 1 ann, 4 Big C (u17)`.
fn describe_seats(table: &pb::Table) -> String {
    let seats: Vec<String> = table
        .players
        .iter()
        .map(|player| format!("{} {}", player.seat, PlayerLabel::from(player).terminal_label()))
        .collect();
    if seats.is_empty() { "Nobody sits at the table.".to_owned() } else { format!("Seats: {}", seats.join(", ")) }
}

pub(super) const fn describe_play(is_stopped: bool) -> &'static str {
    if is_stopped { "Play is stopped. No new hand is dealt." } else { "Play has resumed." }
}
