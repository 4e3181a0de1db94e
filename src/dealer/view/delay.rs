//! Implements `spectator_delay`. **Spectators see the records of a table's hands in order, and see each record only
//! after its hand's delay has passed.** Such a record is called released. The released records form a prefix of the
//! event log that only ever grows. A hand with a shorter delay waits for earlier hands, because its stacks reveal how
//! they ended.
//!
//! Hands and chips are delayed. The list of players is not.

use std::time::Duration;

use super::guests;
use crate::dealer::error::DealerError;
use crate::dealer::state::{
    BorrowedHand, CachedTable, HiddenHistory, LoadedHand, MAX_DELAY_MS, State, TableCursor, remaining_delay,
};
use crate::engine::{Chips, PerSeat, Viewer};
use crate::ledger::HandId;
use crate::record::{ChainedRecord, HandRecord, Seq, Tip};
use crate::replay::PlayedHand;

/// The state of a table that spectators may see while its newest records are hidden from them.
pub(super) struct SpectatorState {
    /// The chips in front of each player.
    pub chips: PerSeat<Chips>,
    /// The last hand that spectators may see, limited to its released records. `None` if there is no such hand or it is
    /// missing.
    pub last: Option<LoadedHand>,
    /// The number of hands whose deal spectators have seen.
    pub hands: u64,
    /// The table record at which the first hidden hand began.
    began_with: Tip,
}

/// Returns whether the viewer is a spectator: the public, or a player who is neither seated at the table nor dealt into
/// its latest hand.
pub(crate) fn is_spectator(cached: &CachedTable, viewer: &Viewer) -> bool {
    let table = &cached.table;
    match viewer {
        Viewer::Public => true,
        Viewer::Player(player) => table.seat_of(player).is_none() && table.hand().seat_of(player).is_none(),
        Viewer::Auditor => false,
    }
}

/// Returns whether the delay applies to this viewer's unary calls. It does only for a player who is spectating. The
/// platform runs the table, so only its streams are delayed.
pub(crate) fn delays_unary_calls(table: &CachedTable, viewer: &Viewer) -> bool {
    matches!(viewer, Viewer::Player(_)) && is_spectator(table, viewer)
}

/// Returns the spectator delay of `hand`, or the delay in the table's settings if there is no hand.
pub(crate) fn delay_ms(table: &CachedTable, hand: Option<&BorrowedHand<'_>>) -> u32 {
    hand.map_or(table.table.settings(), |hand| &hand.opening().settings).spectator_delay_ms
}

/// Returns the records of a hand, up to `last`, whose delay has passed. Assumes that spectators may already see all
/// earlier hands.
pub(crate) fn filter_released_records(
    state: &State,
    id: HandId,
    mut records: Vec<ChainedRecord>,
    last: Seq,
) -> Result<Vec<ChainedRecord>, DealerError> {
    let first = records.first().ok_or(DealerError::HandUnknown(id))?;
    let (played, _) = PlayedHand::begin(id, first).map_err(|why| DealerError::from_hand_error(id, &why))?;
    let now = state.now_for_comparison();
    let delay_ms = played.hand.opening().settings.spectator_delay_ms;
    let is_released = |sealed: &&ChainedRecord| {
        let record = HandRecord::decode(&sealed.bytes);
        sealed.seq <= last && record.is_ok_and(|record| remaining_delay(now, record.origin.at, delay_ms) == 0)
    };
    records.truncate(records.iter().take_while(is_released).count());
    Ok(records)
}

/// Returns the records of a hand that spectators may see, or `None` if they may see the whole hand.
pub(crate) async fn load_released_records(
    state: &State,
    table: &CachedTable,
    hand: BorrowedHand<'_>,
) -> Result<Option<Vec<ChainedRecord>>, DealerError> {
    let Some(hidden) = state.hidden_history(table).await?.filter(|hidden| hidden.hand <= hand.number()) else {
        return Ok(None);
    };
    if hidden.hand < hand.number() {
        return Ok(Some(Vec::new()));
    }
    let id = hand.log.id;
    let last = hand.log.tip.seq;
    let records = filter_released_records(state, id, state.store.hand(id).await?.records, last)?;
    let has_hidden_records = records.last().is_none_or(|record| record.seq < last);
    Ok(has_hidden_records.then_some(records))
}

/// Returns the records of a hand that this viewer may see in a call, or `None` if they may see the whole hand.
///
/// # Errors
/// [`DealerError::HandUnknown`] if the viewer may see no records, which includes having no access to a private table.
pub(crate) async fn load_visible_records(
    state: &State,
    hand: BorrowedHand<'_>,
    viewer: &Viewer,
) -> Result<Option<Vec<ChainedRecord>>, DealerError> {
    if guests::is_exempt_from_guest_list(hand, viewer) {
        return Ok(None);
    }
    let table = state.snapshot(hand.table).await?;
    guests::check_hand_access(&table, hand, viewer)?;
    let longest_ms = hand.opening().settings.spectator_delay_ms.max(MAX_DELAY_MS);
    if !is_spectator(&table, viewer) || remaining_delay(state.now_for_comparison(), hand.log.at, longest_ms) == 0 {
        return Ok(None);
    }
    let part = load_released_records(state, &table, hand).await?;
    if part.as_ref().is_some_and(Vec::is_empty) { Err(DealerError::HandUnknown(hand.log.id)) } else { Ok(part) }
}

/// Checks that the viewer may see the whole hand, and reports the hand as unknown otherwise.
pub(crate) async fn check_hand_visible(
    state: &State,
    hand: BorrowedHand<'_>,
    viewer: &Viewer,
) -> Result<(), DealerError> {
    load_visible_records(state, hand, viewer).await?.map_or(Ok(()), |_| Err(DealerError::HandUnknown(hand.log.id)))
}

/// Returns whether the spectator delay would hide the response to a hand command from this viewer.
pub(super) async fn hides_response(state: &State, table: &CachedTable, viewer: &Viewer) -> Result<bool, DealerError> {
    let has_delay = delay_ms(table, table.latest_hand().filter(|latest| latest.is_open()).as_ref()) > 0;
    Ok(delays_unary_calls(table, viewer) && (has_delay || state.hidden_history(table).await?.is_some()))
}

/// Returns the cursor just before the first record that is hidden from spectators, or `None` if nothing is hidden.
pub(crate) async fn cursor_before_hidden(
    state: &State,
    table: &CachedTable,
) -> Result<Option<TableCursor>, DealerError> {
    let Some(SpectatorState { last, hands, began_with, .. }) = spectator_state(state, table).await? else {
        return Ok(None);
    };
    let is_latest = began_with.seq >= table.public_tip.seq;
    let table = if is_latest { table.public_tip } else { state.find_public_tip(table.id, began_with).await? };
    let (hand, tip) = last.map(|last| (last.as_borrowed().log.id, last.as_borrowed().log.tip)).unzip();
    Ok(Some(TableCursor { table, hands, hand, hand_tip: tip.unwrap_or_default() }))
}

/// Returns the table state that spectators may see, or `None` if nothing is hidden from them. Reads at most two hands.
pub(super) async fn spectator_state(state: &State, table: &CachedTable) -> Result<Option<SpectatorState>, DealerError> {
    let Some(HiddenHistory { hand: number, mut chips }) = state.hidden_history(table).await? else { return Ok(None) };

    let missing = || DealerError::HandArchived { table: table.id, hand: number };
    let (id, last_seq) = match table.latest_hand().filter(|latest| latest.number() == number) {
        Some(latest) => (latest.log.id, latest.log.tip.seq),
        None => (state.store.hand_id(table.id, number).await?.ok_or_else(missing)?, Seq(u64::MAX)),
    };

    let records = state.store.hand(id).await?.records;
    let first = HandRecord::decode(&records.first().ok_or_else(missing)?.bytes)?;
    let began_with = first.start.map_or(table.tip, |start| start.table_tip);

    let records = filter_released_records(state, id, records, last_seq)?;
    if records.is_empty() {
        let last = match state.load_hand_by_number(table.id, number - 1).await {
            Err(DealerError::HandArchived { .. }) => None,
            last => Some(last?),
        };
        return Ok(Some(SpectatorState { chips, last, hands: number - 1, began_with }));
    }

    let begun = state.replay_hand(id, &records, Duration::ZERO)?;
    copy_stacks_from_hand(&mut chips, table, begun.as_borrowed());
    Ok(Some(SpectatorState { chips, last: Some(begun), hands: number, began_with }))
}

/// Sets each player's entry in `chips` to their stack in `hand`. Players are matched by ID, because they may have
/// changed seats since.
pub(super) fn copy_stacks_from_hand(chips: &mut PerSeat<Chips>, table: &CachedTable, hand: BorrowedHand<'_>) {
    let in_play = hand.players().map(|(seat, player)| (seat, player.stack));
    for (seat, stack) in if hand.is_open() { in_play.collect() } else { hand.stacks() } {
        if let Some(seat) = hand.player_id(seat).and_then(|id| table.table.seat_of(id)) {
            chips[seat] = stack;
        }
    }
}
