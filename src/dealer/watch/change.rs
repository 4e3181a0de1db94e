//! A table's changes between two cursors, and the updates that viewers receive for them.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;

use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, CachedTable, LoadedHand, State, TableCursor, remaining_delay};
use crate::dealer::view::{TableResponse, delay, show};
use crate::engine::{Hand, Micros, TableState, Viewer};
use crate::history::{Events, GameEvent, KnownCards, hand_game_events};
use crate::record::{HandRecord, Stream, TableRecord};
use crate::store::Commit;

/// How long spectators can share one cached update, in microseconds. It is short because an update includes the time
/// left to act.
const MAX_SHARED_AGE: i64 = 20_000;

/// A batch of events at a table, and the resulting state of the table.
#[derive(Clone, Debug)]
pub struct TableUpdate {
    /// The state of the table after the events.
    pub table: TableResponse,
    /// The events since the previous update.
    pub events: Vec<GameEvent>,
    /// The down cards in `events` that the viewer may see.
    pub known: KnownCards,
    /// The cursor from which to resume after a disconnect.
    pub place: TableCursor,
    /// The encoded message. Many spectators share one update, so the first to encode it caches the result here.
    pub message: OnceLock<Arc<[u8]>>,
}

/// The events at a table between two cursors. A change covers at most one hand.
pub(crate) struct Change {
    pub(super) from: TableCursor,
    pub(super) to: TableCursor,
    /// The table after the change. If the change was read from the store, this may be a later state.
    pub(super) table: Arc<CachedTable>,
    pub(super) events: Events,
    /// The hand that the events belong to, if it is not the latest hand of `table`.
    earlier: Option<Arc<LoadedHand>>,
    /// The cached update for viewers who see only public information, and its creation time.
    shared: Mutex<Option<(Micros, Arc<TableUpdate>)>>,
}

impl Change {
    pub(super) fn new(
        from: TableCursor,
        to: TableCursor,
        table: Arc<CachedTable>,
        earlier: Option<LoadedHand>,
        events: Events,
    ) -> Change {
        Change { from, to, table, events, earlier: earlier.map(Arc::new), shared: Mutex::default() }
    }

    /// Builds the change for a commit. Returns `None` if the commit's records cannot be decoded.
    pub fn from_commit(before: &CachedTable, after: &Arc<CachedTable>, commit: &Commit) -> Option<Change> {
        let (from, to) = (TableCursor::at_public_end_of(before), TableCursor::at_public_end_of(after));
        let hand = if from.hands == to.hands { before.table.hand().clone() } else { Hand::default() };
        let events = decode_events(before.table.state(), hand, commit)
            .inspect_err(|error| tracing::error!(table = %after.id, %error, "cannot decode a commit for watchers"));
        Some(Change::new(from, to, Arc::clone(after), None, events.ok()?))
    }

    /// Returns an empty change positioned at the end of this one.
    pub(super) fn empty_change_at_end(&self) -> Change {
        self.remainder_after(self.to, Events::default())
    }

    /// Returns the part of this change after the cursor `from`. `events` must be the events of that part.
    pub(super) fn remainder_after(&self, from: TableCursor, events: Events) -> Change {
        Change { earlier: self.earlier.clone(), ..Change::new(from, self.to, Arc::clone(&self.table), None, events) }
    }

    /// Returns the hand that the events belong to, or `None` before the table's first hand.
    pub(super) fn hand(&self) -> Option<BorrowedHand<'_>> {
        let latest = || self.table.latest_hand().filter(|latest| self.to.hand == Some(latest.log.id));
        self.earlier.as_deref().map(LoadedHand::as_borrowed).or_else(latest)
    }

    pub(super) fn delay_ms(&self) -> u32 {
        delay::delay_ms(&self.table, self.hand().as_ref())
    }

    /// Returns how much longer the first event is hidden from spectators.
    pub(super) fn time_until_first_event(&self, state: &State) -> Option<Duration> {
        let left = remaining_delay(state.now_for_comparison(), self.events.list.first()?.at, self.delay_ms());
        Some(Duration::from_micros(left.unsigned_abs()))
    }

    /// Returns the time until spectators may see the whole change.
    pub(super) fn time_until_released(&self, state: &State) -> Duration {
        let hand = self.hand();
        let delay_ms = self.delay_ms();
        if delay_ms == 0 {
            return Duration::ZERO;
        }
        let now = state.now_for_comparison();
        let times = self.events.list.iter().map(|event| event.at);
        let left = times.chain(hand.map(|hand| hand.log.at)).map(|at| remaining_delay(now, at, delay_ms)).max();
        Duration::from_micros(left.unwrap_or(0).unsigned_abs())
    }

    /// Returns whether this viewer sees exactly what [`Viewer::Public`] sees. This is false for a player whose view is
    /// delayed.
    pub(super) fn is_public_for(&self, viewer: &Viewer) -> bool {
        match viewer {
            Viewer::Public => true,
            Viewer::Player(player) => {
                delay::is_spectator(&self.table, viewer)
                    && delay::delay_ms(&self.table, self.table.latest_hand().as_ref()) == 0
                    && self.hand().is_none_or(|hand| hand.seat_of(player).is_none())
            }
            Viewer::Auditor => false,
        }
    }

    /// Builds the update that this viewer may see. `is_released` means that the viewer has since taken a seat, so the
    /// spectator delay does not apply to this change.
    pub(super) async fn build_update(
        &self,
        state: &State,
        viewer: &Viewer,
        is_released: bool,
    ) -> Result<TableUpdate, DealerError> {
        let viewer = if self.is_public_for(viewer) { &Viewer::Public } else { viewer };
        // Ignore `is_released` for a public update, because it is shared with other spectators.
        let is_released = is_released && *viewer != Viewer::Public;

        let table = if delay::is_spectator(&self.table, viewer) && !is_released {
            // `self.table` can be newer than the events. Its delayed view may then have to read earlier hands, which
            // needs a permit.
            let _permit = if state.is_known_public_from_cache(&self.table) {
                None
            } else {
                Some(state.permits.acquire_read().await?)
            };
            show::delayed_table_view(state, &self.table, viewer).await?
        } else {
            show::table_view_with_hand(state, &self.table, self.table.latest_hand(), viewer).await?
        };

        if let Some(earlier) = &self.earlier {
            // Called only to load the hand's deck, in case the viewer may see some of its cards.
            show::hand_view(state, earlier.as_borrowed(), viewer).await?;
        }

        let known = self.hand().map_or_default(|hand| show::known_cards(hand, viewer));
        Ok(TableUpdate { table, events: self.events.list.clone(), known, place: self.to, message: OnceLock::new() })
    }

    /// Returns the update for viewers who see only public information. The update is cached for `MAX_SHARED_AGE`, so
    /// that those viewers can share it.
    pub(super) async fn public_update(&self, state: &State) -> Result<Arc<TableUpdate>, DealerError> {
        let now = state.now();
        if let Some((created, update)) = self.shared.lock().as_ref()
            && (0..MAX_SHARED_AGE).contains(&now.0.saturating_sub(created.0))
        {
            return Ok(Arc::clone(update));
        }
        let update = Arc::new(Box::pin(self.build_update(state, &Viewer::Public, false)).await?);
        *self.shared.lock() = Some((now, Arc::clone(&update)));
        Ok(update)
    }
}

/// Decodes the events of a commit. `table` and `hand` are the states before the commit.
fn decode_events(table: &TableState, mut hand: Hand, commit: &Commit) -> Result<Events, DealerError> {
    let mut events = Events::default();
    let mut latest = None;
    for (stream, sealed) in commit.records() {
        match stream {
            Stream::Hand(_) => {
                let record = HandRecord::decode(&sealed.bytes)?;
                events.list.extend(
                    hand_game_events(&mut hand, record.origin.at, &record.events).map_err(DealerError::Broken)?,
                );
            }
            Stream::Table(_) => {
                let record = TableRecord::decode(&sealed.bytes)?;
                events.add_table_record(latest.as_ref().or(Some(table)), &record);
                latest = Some(record.state);
            }
            Stream::Wallet(_) => {}
        }
    }
    Ok(events)
}
