//! Streams of live updates for a table or a hand, as one viewer may see them.

use std::mem;
use std::sync::Arc;
use std::time::Duration;

use super::change::{Change, TableUpdate};
use super::follower::Follower;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, CachedTable, LoadedHand, TableCursor};
use crate::dealer::view::{HandResponse, delay, show};
use crate::engine::{Interruptions, Micros, TableSettings, Viewer};
use crate::history::{Events, GameEvent, KnownCards};
use crate::ledger::{HandId, TableId};
use crate::record::Tip;
use crate::world::Stopwatch;

/// A batch of events in a hand, and the resulting state of the hand.
#[derive(Clone, Debug)]
pub struct HandUpdate {
    /// The state of the hand after the events.
    pub hand: HandResponse,
    /// The events since the previous update.
    pub events: Vec<GameEvent>,
    /// The down cards that the viewer may see.
    pub known: KnownCards,
}

/// A stream of updates for a table.
pub struct TableWatch {
    follower: Follower,
    /// An empty change at the position where the last delivered change ended, used for heartbeats. Storing the
    /// delivered change itself would keep its cached update in memory.
    last: Change,
    changed_settings: Vec<[TableSettings; 2]>,
    /// Whether the stream begins with a heartbeat, because its first change is still hidden.
    shows_start: bool,
}

/// A stream of updates for a hand.
pub struct HandWatch {
    follower: Follower,
    hand: HandId,
    /// The last record that was sent.
    sent: Tip,
    /// The deadline of the turn that was last sent.
    deadline: Option<Micros>,
    /// The change whose state heartbeats show. There is none while the spectator delay hides the whole hand.
    last: Option<Arc<Change>>,
    /// What heartbeats show while the spectator delay hides the whole hand.
    placeholder: Option<Box<HandResponse>>,
    /// Whether a change has been delivered.
    has_delivered: bool,
    /// Whether the stream begins with a heartbeat, because its first change is still hidden.
    shows_start: bool,
    is_finished: bool,
}

/// How much of a hand a viewer may see when their stream starts.
enum Released {
    All,
    Part(Box<LoadedHand>),
    Nothing,
}

impl Released {
    /// Returns the last released record of a hand whose latest record is `latest_tip`.
    fn last_tip(&self, latest_tip: Tip) -> Tip {
        match self {
            Released::All => latest_tip,
            Released::Part(part) => part.as_borrowed().log.tip,
            Released::Nothing => Tip::default(),
        }
    }
}

#[doc(hidden)]
impl Dealer {
    /// Starts watching a table from its current state, or from the cursor of an earlier update. For a delayed
    /// spectator, the stream starts just before the first record that is still hidden.
    ///
    /// # Errors
    /// If there is no such table, or the cursor is not part of its history.
    pub async fn watch_table(
        self: &Arc<Dealer>,
        table: TableId,
        viewer: &Viewer,
        from: Option<TableCursor>,
    ) -> Result<TableWatch, DealerError> {
        let (mut follower, current) = Follower::start(&self.state, &self.hub, table, None, viewer).await?;
        // Seek first, because the access of a player who has left a private table depends on the cursor.
        follower.seek(from.unwrap_or(follower.cursor), &current);
        let current = follower.check_access(current).await?;

        let mut shows_start = false;
        if let Some(from) = from {
            // If there is nothing to catch up on, the first update is the current state.
            if follower.cursor == TableCursor::at_public_end_of(&current) {
                follower.queue_initial_state(Arc::clone(&current), None);
            }

            // The cursor is untrusted, so wait until the delay has passed for all earlier hands. If the cursor points
            // into the open hand, the rest of that hand is delayed as usual.
            let is_in_open_hand =
                current.latest_hand().is_some_and(|latest| latest.number() == from.hands && latest.is_open());
            let first_hand = from.hands + u64::from(!is_in_open_hand);
            Box::pin(follower.hold_until_hand(&current, first_hand)).await?;
        } else if let Some(delayed_start) = self.find_delayed_start(&current, viewer).await? {
            follower.seek(delayed_start, &current);
            shows_start = true;
        } else {
            follower.queue_initial_state(Arc::clone(&current), None);
        }

        let last = Change::new(follower.cursor, follower.cursor, current, None, Events::default());
        Ok(TableWatch { follower, last, changed_settings: Vec::new(), shows_start })
    }

    /// Returns the cursor just before the first record that the spectator delay hides from the viewer, if there is one.
    async fn find_delayed_start(
        &self,
        table: &CachedTable,
        viewer: &Viewer,
    ) -> Result<Option<TableCursor>, DealerError> {
        if !delay::is_spectator(table, viewer) || self.state.is_known_public_from_cache(table) {
            return Ok(None);
        }

        let _permit = self.state.permits.acquire_read().await?;
        Box::pin(delay::cursor_before_hidden(&self.state, table)).await
    }

    /// Watches a hand until it is settled or voided, starting from its current state or from the last record of an
    /// earlier update.
    ///
    /// # Errors
    /// If there is no such hand, or it does not contain the record `from`.
    pub async fn watch_hand(
        self: &Arc<Dealer>,
        hand: HandId,
        viewer: &Viewer,
        from: Option<Tip>,
    ) -> Result<HandWatch, DealerError> {
        let loaded = {
            let _permit = self.state.permits.acquire_read().await?;
            self.state.load_hand(hand).await?
        };
        let table = loaded.as_borrowed().table;
        let number = loaded.as_borrowed().number();
        let latest_tip = loaded.as_borrowed().log.tip;

        let (mut follower, current) =
            Follower::start(&self.state, &self.hub, table, Some(loaded.as_borrowed()), viewer).await?;
        let current = follower.check_access(current).await?;

        // Without `from`, start after the last record that the spectator delay lets the viewer see.
        let released = Box::pin(self.load_released_part(&current, loaded.as_borrowed(), viewer, from)).await?;
        let start_tip = from.unwrap_or(released.last_tip(latest_tip));
        follower
            .seek(TableCursor { hands: number, hand: Some(hand), hand_tip: start_tip, ..follower.cursor }, &current);
        Box::pin(follower.hold_until_hand(&current, number)).await?;

        // Choose what heartbeats show until the first change is delivered.
        let mut watch = HandWatch::new(follower, hand, start_tip);
        match released {
            // Nothing is hidden, so the first change needs no stand-in.
            Released::All => {}
            Released::Part(part) => {
                let cursor = watch.follower.cursor;
                let empty_change = Change::new(cursor, cursor, Arc::clone(&current), Some(*part), Events::default());
                watch.last = Some(Arc::new(empty_change));
                // A new watcher gets the released part at once. A watcher who resumes has already seen it.
                watch.shows_start = from.is_none();
            }
            Released::Nothing => watch.placeholder = Some(Box::new(HandResponse::placeholder(loaded.as_borrowed()))),
        }

        // If there is nothing to catch up on, the first update is the current state.
        if start_tip == latest_tip {
            // Prefer the table's copy of the latest hand, which also has the clock.
            let is_latest = current.latest_hand().is_some_and(|latest| latest.log.tip == latest_tip);
            watch.follower.queue_initial_state(current, (!is_latest).then_some(loaded));
        }
        Ok(watch)
    }

    /// Returns the part of a hand whose spectator delay has passed, up to the cursor `from`.
    async fn load_released_part(
        &self,
        table: &CachedTable,
        hand: BorrowedHand<'_>,
        viewer: &Viewer,
        from: Option<Tip>,
    ) -> Result<Released, DealerError> {
        if !delay::is_spectator(table, viewer) || self.state.is_known_public_from_cache(table) {
            return Ok(Released::All);
        }

        let _permit = self.state.permits.acquire_read().await?;
        let Some(mut part) = delay::load_released_records(&self.state, table, hand).await? else {
            return Ok(Released::All);
        };

        part.retain(|record| from.is_none_or(|from| record.seq <= from.seq));
        if part.is_empty() {
            return Ok(Released::Nothing);
        }
        Ok(Released::Part(Box::new(self.state.replay_hand(hand.log.id, &part, Duration::ZERO)?)))
    }
}

impl TableWatch {
    /// Returns the old and the new settings of each change of the settings in the last update.
    pub(crate) fn changed_settings(&self) -> &[[TableSettings; 2]] {
        &self.changed_settings
    }

    /// Returns the present stop and lapse. No spectator delay applies, because they reveal nothing about a hand.
    pub(crate) fn interruptions(&self) -> Interruptions {
        self.follower.state.interruptions()
    }

    /// Waits for the next update. If the table is idle for a while, returns its state without events as a heartbeat.
    ///
    /// # Errors
    /// If the stream cannot continue.
    pub async fn next(&mut self) -> Result<Arc<TableUpdate>, DealerError> {
        let next =
            if mem::take(&mut self.shows_start) { None } else { self.follower.next(&Stopwatch::start()).await? };
        let Follower { state, viewer, is_released, .. } = &self.follower;
        let change = next.as_deref().unwrap_or(&self.last);
        // An empty change is specific to this watcher, so its update is not shared.
        let update = if change.from != change.to && change.is_public_for(viewer) {
            change.public_update(state).await?
        } else {
            Arc::new(Box::pin(change.build_update(state, viewer, *is_released)).await?)
        };
        self.changed_settings.clone_from(&change.events.settings);
        self.last = change.empty_change_at_end();
        Ok(update)
    }
}

impl HandWatch {
    fn new(follower: Follower, hand: HandId, sent: Tip) -> HandWatch {
        HandWatch {
            follower,
            hand,
            sent,
            deadline: None,
            last: None,
            placeholder: None,
            has_delivered: false,
            shows_start: false,
            is_finished: false,
        }
    }

    /// Waits for the next update. If the hand is idle for a while, returns the last state without events as a
    /// heartbeat. It does so at once if the deadline changes. Returns `None` after the hand has ended.
    ///
    /// # Errors
    /// If the stream cannot continue.
    pub async fn next(&mut self) -> Result<Option<HandUpdate>, DealerError> {
        let mut silent = Stopwatch::start();
        while !self.is_finished {
            let starts_with_heartbeat = mem::take(&mut self.shows_start);
            let received = if starts_with_heartbeat { None } else { self.follower.next(&silent).await? };

            // Without a new change, a heartbeat is due. It repeats the last state, or else shows the placeholder.
            let is_heartbeat = received.is_none();
            let change = match (received, &self.last, &self.placeholder) {
                (Some(new), _, _) => new,
                (None, Some(last), _) => Arc::clone(last),
                (None, None, Some(placeholder)) => {
                    let hand = HandResponse::clone(placeholder);
                    return Ok(Some(HandUpdate { hand, events: Vec::new(), known: KnownCards::default() }));
                }
                (None, None, None) => {
                    // There is nothing to show yet, so skip this heartbeat.
                    silent = Stopwatch::start();
                    continue;
                }
            };

            // The stream ends if the table has moved on to another hand.
            let Some(shown) = change.hand().filter(|hand| hand.log.id == self.hand) else { break };
            let Follower { state, viewer, is_released, .. } = &self.follower;
            let hand = if delay::is_spectator(&change.table, viewer) && !is_released {
                show::delayed_hand_view(state, &change.table, shown, viewer).await?
            } else {
                show::hand_view(state, shown, viewer).await?
            };
            let known = show::known_cards(shown, viewer);
            let new_events = if is_heartbeat { &[] } else { &change.events.list[..] };
            let events = new_events.iter().filter(|event| event.what.is_in_hand()).cloned().collect();

            let must_send = is_heartbeat || self.differs_from_last_sent(&hand);
            self.record_as_sent(change, &hand, is_heartbeat);
            if must_send {
                return Ok(Some(HandUpdate { hand, events, known }));
            }
        }
        Ok(None)
    }

    /// A change to the table alone counts only if it moves the deadline, as a disconnect does (R38).
    fn differs_from_last_sent(&self, hand: &HandResponse) -> bool {
        !self.has_delivered || hand.tip != self.sent || hand.clock.map(|clock| clock.deadline) != self.deadline
    }

    fn record_as_sent(&mut self, change: Arc<Change>, hand: &HandResponse, is_heartbeat: bool) {
        self.sent = hand.tip;
        self.deadline = hand.clock.map(|clock| clock.deadline);
        self.has_delivered |= !is_heartbeat;
        self.is_finished = hand.ended_at.is_some();
        // Free a finished hand now, because a slow client may take long to read its last update.
        self.last = (!self.is_finished).then_some(change);
    }
}
