//! Tracks whether the visitor's time ran out at their last turn. The table's state does not say so, only its events.

use super::facts::own_seat;
use crate::console::context::PageContext;
use crate::pb::{self, GameEventType as Type};

#[derive(Default)]
pub struct MissedTurn {
    has_timed_out: bool,
    has_seen_table: bool,
}

impl MissedTurn {
    pub const fn has_timed_out(&self) -> bool {
        self.has_timed_out
    }

    /// Applies new events. The first time, it reads the visitor's last hand, unless `events` already cover that.
    pub async fn track(&mut self, page: &PageContext, table: &pb::Table, events: &[pb::GameEvent]) {
        let is_first = !std::mem::replace(&mut self.has_seen_table, true);
        if is_first && let Some(hand_id) = find_unseen_hand(page, table, events).await {
            let request = pb::GetHandHistoryRequest { hand_id, as_player: page.impersonated_player_id() };
            self.apply(page, &call!(page, histories.get_hand_history(request)).unwrap_or_default().events);
        }
        self.apply(page, events);
    }

    fn apply(&mut self, page: &PageContext, events: &[pb::GameEvent]) {
        for event in events.iter().filter(|event| event.player_id == page.player()) {
            match event.r#type() {
                // The dealer acts at once for a player who is away, which changes nothing about the reason.
                Type::Acted if !event.away => self.has_timed_out = event.timed_out,
                Type::SatIn | Type::SeatLeft => self.has_timed_out = false,
                _ => {}
            }
        }
    }
}

/// Returns the ID of the visitor's last hand at the table, if it matters and `events` do not begin with it.
async fn find_unseen_hand(page: &PageContext, table: &pb::Table, events: &[pb::GameEvent]) -> Option<String> {
    let own = own_seat(page, table)?;
    if let Some(hand) = table.hand.as_ref().filter(|hand| page.plays_in(hand)) {
        return events.iter().all(|event| event.r#type() != Type::HandStarted).then(|| hand.hand_id.clone());
    }
    if !own.sitting_out {
        return None;
    }

    let filter =
        pb::HandFilter { table_id: table.table_id.clone(), player_id: own.player_id.clone(), ..Default::default() };
    // The table's open hand takes a place on the page, even if the visitor is not in it.
    let request = pb::ListHandsRequest { filter: Some(filter), page_size: 2, ..Default::default() };
    Some(call!(page, histories.list_hands(request)).ok()?.hands.into_iter().next()?.hand_id)
}
