//! Events and facts of a table, as lines of text. They are not escaped yet.

use super::level;
use crate::history::Named;
use crate::pb;
use crate::text::isolate;

/// As in `Seat 3 (Big C) raises to 40`. The seat stays, because two players may have the same name.
pub(super) fn event(event: &pb::GameEvent) -> String {
    let seat = format!("Seat {}", event.seat);
    match event.text.strip_prefix(&seat) {
        Some(deed) if !event.display_name.is_empty() => format!("{seat} ({}){deed}", isolate(&event.display_name)),
        _ => event.text.clone(),
    }
}

/// What a reader of the events must know about the table.
pub(super) fn facts(table: &pb::Table) -> Vec<String> {
    let currency = table.settings.as_ref().map(|settings| &settings.currency).filter(|currency| !currency.is_empty());
    let facts = [
        currency.map(|currency| format!("Currency: {currency}")),
        level::in_words(table),
        Some(who_sits_where(table)),
        table.closing.then(|| "The table is closing.".to_owned()),
    ];
    facts.into_iter().flatten().collect()
}

/// As in `Seats: 1 ann, 4 Big C (u17)`.
fn who_sits_where(table: &pb::Table) -> String {
    let seat = |player: &pb::TablePlayer| format!("{} {}", player.seat, Named::from(player).isolated_with_id());
    let seats: Vec<String> = table.players.iter().map(seat).collect();
    if seats.is_empty() { "Nobody sits at the table.".to_owned() } else { format!("Seats: {}", seats.join(", ")) }
}
