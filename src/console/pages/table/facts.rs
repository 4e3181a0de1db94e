//! Questions about a table that several parts of its page ask.

use crate::console::context::PageContext;
use crate::pb;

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

pub fn has_live_cards(table: &pb::Table, player: &pb::TablePlayer) -> bool {
    let dealt =
        hand_in_progress(table).and_then(|hand| hand.players.iter().find(|it| it.player_id == player.player_id));
    dealt.is_some_and(|dealt| matches!(dealt.status(), pb::HandPlayerStatus::In | pb::HandPlayerStatus::Shown))
}

/// Returns the stakes of the next hand, if they differ from those of the open hand.
pub fn changed_stakes(table: &pb::Table) -> Option<pb::Stakes> {
    let in_play = hand_in_progress(table)?.stakes?;
    next_stakes(table).filter(|next| *next != in_play)
}

pub fn next_stakes(table: &pb::Table) -> Option<pb::Stakes> {
    table.level.map_or(table.settings.as_ref()?.stakes, |level| level.stakes)
}
