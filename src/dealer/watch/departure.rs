//! Finds the point at which a player's stream of a private table must end. This applies to a player who is not a guest,
//! and so loses access by leaving their seat.

use std::sync::Arc;
use std::time::Duration;

use crate::dealer::error::DealerError;
use crate::dealer::state::{CachedTable, LoadedHand, State, TableCursor};
use crate::engine::{Micros, PlayerId, TableEvent};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::{ChainedRecord, HandRecord, TableRecord, Tip};
use crate::replay::PlayedTable;

/// The number of table records read per page.
const PAGE: u32 = 100;

/// Returns the table as it was just after the player left. Returns `None` if the player lacked access at any time
/// between the cursor and that moment, or did not lose access by leaving. The cursor comes from the client and may be
/// forged.
pub(super) async fn table_at_departure(
    state: &State,
    current: &Arc<CachedTable>,
    player: &PlayerId,
    client_cursor: TableCursor,
) -> Result<Option<Arc<CachedTable>>, DealerError> {
    let present = TableCursor::at_public_end_of(current);
    if client_cursor.table.seq >= present.table.seq || !present.covers(&client_cursor) {
        return Ok(None);
    }
    let Some((departure_tip, departure)) = find_departure(state, current, player, client_cursor.table).await? else {
        return Ok(None);
    };

    let Some(mut at_departure) =
        find_cursor_at_departure(state, current.id, &client_cursor, &present, departure_tip).await?
    else {
        return Ok(None);
    };
    let latest = match at_departure.hand {
        Some(id) => Some(load_hand_at_departure(state, id, player, departure.origin.at).await?),
        None => None,
    };
    at_departure.hand_tip = latest.as_ref().map_or_default(|hand| hand.as_borrowed().log.tip);

    if at_departure == present {
        return Ok(Some(Arc::clone(current)));
    }

    let is_client_past_departure = client_cursor.hands > at_departure.hands;
    // `at_departure` counts on from the client's hand count, so a stored hand must confirm that count.
    let is_hand_count_unconfirmed = at_departure.hand.is_none() && at_departure.hands > 0;
    if is_client_past_departure || is_hand_count_unconfirmed {
        return Ok(None);
    }

    Ok(Some(Arc::new(state.rebuild_past_table(current, (departure_tip, departure), at_departure.hands, latest).await?)))
}

/// Advances over the hands that were dealt before the player left, and returns the cursor without its `hand_tip`.
/// Returns `None` if `from` is inconsistent.
async fn find_cursor_at_departure(
    state: &State,
    table: TableId,
    from: &TableCursor,
    present: &TableCursor,
    departure_tip: Tip,
) -> Result<Option<TableCursor>, DealerError> {
    // Start before the hand of `from`, to verify that it too was dealt before the player left.
    let hands = if from.hand.is_some() { from.hands.saturating_sub(1) } else { from.hands };
    let mut end = TableCursor { table: departure_tip, hands, ..TableCursor::default() };
    loop {
        let _permit = state.permits.acquire_read().await?;
        let Some((id, start)) = state.find_next_hand(table, &end, present).await? else { break };
        let hand_number = end.hands + 1;
        let seq_at_deal = start.table_tip.seq;

        // Reject an inconsistent cursor: it would replay a hand that was dealt before the cursor's own table record.
        let is_after_cursor = hand_number > from.hands;
        if is_after_cursor && seq_at_deal < from.table.seq {
            return Ok(None);
        }
        if seq_at_deal >= departure_tip.seq {
            break;
        }
        end.hands = hand_number;
        end.hand = Some(id);
    }

    Ok(Some(end))
}

/// Finds the first record after `tip` at which the player loses access. Returns `None` unless that record is the player
/// leaving their seat.
async fn find_departure(
    state: &State,
    now: &CachedTable,
    player: &PlayerId,
    mut tip: Tip,
) -> Result<Option<(Tip, TableRecord)>, DealerError> {
    while tip.seq < now.public_tip.seq {
        let _permit = state.permits.acquire_read().await?;
        let page = state.store.table_records(now.id, tip.seq, PAGE).await?;
        if page.is_empty() {
            break;
        }

        for stored in page {
            let Ok(record) = PlayedTable::read(now.id, &stored.record, tip) else { return Ok(None) };
            tip = stored.record.tip();
            if !record.state.is_visible_to(player) {
                let has_left = matches!(&record.event, TableEvent::SeatLeft { player: leaver, .. } if leaver == player);
                return Ok(has_left.then_some((tip, record)));
            }
        }
    }
    Ok(None)
}

/// Loads a hand as it was when the player left. If the player was dealt in, the hand had already ended.
async fn load_hand_at_departure(
    state: &State,
    id: HandId,
    player: &PlayerId,
    left_at: Micros,
) -> Result<LoadedHand, DealerError> {
    let _permit = state.permits.acquire_read().await?;
    let mut records = state.read_hand_records(id).await?.records;
    let whole = state.replay_hand(id, &records, Duration::ZERO)?;
    if whole.as_borrowed().seat_of(player).is_some() {
        return Ok(whole);
    }

    let is_earlier = |chained: &&ChainedRecord| {
        chained.seq == Seq(1) || HandRecord::decode(&chained.bytes).is_ok_and(|record| record.origin.at <= left_at)
    };
    records.truncate(records.iter().take_while(is_earlier).count());
    state.replay_hand(id, &records, Duration::ZERO)
}
