//! Loads what happened at a table before the visitor opened the page or stream.

use crate::console::context::PageContext;
use crate::pb::{self, GameEventType as Type};

/// The maximum number of events that a page shows.
const MAX_EVENTS: usize = 300;

/// Returns whether the visitor watches with a spectator delay. For staff, the dealer delays only streams, so any other
/// call would show them play that the stream still hides.
fn is_delayed(page: &PageContext, table: &pb::Table) -> bool {
    table.settings.as_ref().is_some_and(|settings| settings.spectator_delay.is_some())
        && !table.players.iter().any(|player| player.player_id == page.player())
}

/// Returns the events of the table's current hand so far, or an empty list if the visitor may not read them or the call
/// fails. Returns `None` if the hand has changed since `table` was read.
pub async fn fetch_events(page: &PageContext, table: &pb::Table) -> Option<Vec<pb::GameEvent>> {
    let Some(hand) = &table.hand else { return Some(Vec::new()) };
    let may_read = !is_delayed(page, table) && hand.players.iter().any(|it| page.may_see_player(&it.player_id));
    if !may_read {
        return Some(Vec::new());
    }

    let request = pb::GetHandHistoryRequest { hand_id: hand.hand_id.clone(), as_player: page.impersonated_player_id() };
    let Ok(mut history) = call!(page, histories.get_hand_history(request)) else { return Some(Vec::new()) };
    history.events.retain(|event| event.r#type() != Type::DeckOpened);
    let is_same = history.hand.is_some_and(|now| now.seq == hand.seq && now.record_hash == hand.record_hash);
    is_same.then(|| history.events.split_off(history.events.len().saturating_sub(MAX_EVENTS)))
}

pub async fn fetch_hand(page: &PageContext, hand_id: String) -> Option<pb::Hand> {
    call!(page, dealer.get_hand(pb::GetHandRequest { hand_id, as_player: page.impersonated_player_id() })).ok()?.hand
}
