//! Tracks whether players are connected. A player counts as connected while watching their own table, and gets
//! `reconnect_time` when their last stream breaks (R38).
//!
//! A dealer knows only about its own streams, so it may report a disconnect for a player who has moved to another
//! dealer. The other dealer then sees that report in the player's stream, and corrects it. If the platform reports a
//! disconnect, only a new stream corrects it, because an existing stream may have died unnoticed.

use std::collections::HashMap;
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use crate::dealer::Dealer;
use crate::dealer::command::{RequestContext, TableRequest, execute};
use crate::dealer::error::{DealerError, catch_panic};
use crate::dealer::view::TableResponse;
use crate::engine::{Micros, PlayerId, Seat, Settings, TableCommand, TableEvent};
use crate::ledger::{Seq, TableId};
use crate::record::{DEALER, TableRecord};

/// How long a player still counts as connected after their last stream ends. This gives them time to open a new stream.
const RECONNECT_GRACE: Duration = Duration::from_secs(1);
/// Replaces `RECONNECT_GRACE` when the stream's token has expired. The client must fetch a new token, and stock SSE
/// clients wait up to three seconds if they ignore `retry:`.
const RENEWAL_GRACE: Duration = Duration::from_secs(4);

/// The maximum number of connection changes recorded concurrently. Thousands of streams can break at once, and must not
/// exhaust the connection pool.
const MAX_REPORTS: usize = 2;

/// The maximum number of attempts to record a connection change.
const MAX_ATTEMPTS: u32 = 5;
/// The maximum number of table records searched for a player's disconnect.
const SEARCH_LIMIT: u32 = 100;

type PlayerKey = (TableId, PlayerId);

/// Counts the streams that seated players have open at this dealer.
pub(crate) struct PlayerStreams {
    by_player: Mutex<HashMap<PlayerKey, StreamCount>>,
    reports: Semaphore,
}

#[derive(Default)]
struct StreamCount {
    count: usize,
    /// Whether one of the streams is already reporting the player's reconnection, so that the others can skip it.
    is_reporting: bool,
}

impl PlayerStreams {
    pub fn new() -> PlayerStreams {
        PlayerStreams { by_player: Mutex::default(), reports: Semaphore::new(MAX_REPORTS) }
    }

    /// Sets `is_reporting`, and returns whether the value changed.
    fn set_reporting(&self, key: &PlayerKey, value: bool) -> bool {
        self.by_player
            .lock()
            .get_mut(key)
            .is_some_and(|streams| mem::replace(&mut streams.is_reporting, value) != value)
    }

    /// Removes a stream, and returns whether it was the player's last one.
    fn remove_stream(&self, key: &PlayerKey) -> bool {
        let mut all = self.by_player.lock();
        let Some(streams) = all.get_mut(key) else { return false };
        streams.count -= 1;
        streams.count == 0 && all.remove(key).is_some()
    }
}

/// A guard, owned by one of a player's streams, that keeps the player connected until it is dropped.
pub struct Presence {
    dealer: Arc<Dealer>,
    key: PlayerKey,
    /// Whether this stream is counted in `PlayerStreams`. A stream is counted once it has shown the player in a seat,
    /// so spectators' streams are not tracked.
    is_counted: bool,
    /// The latest table record at which this stream showed the player as connected.
    connected_at: Option<Seq>,
    token_expires: Option<Micros>,
    is_closed_by_dealer: Arc<dyn Fn() -> bool + Send + Sync>,
}

impl Presence {
    /// Creates the guard for a stream that a player opened under their own identity. If the dealer itself closes the
    /// connection, the player is not marked as disconnected.
    pub fn new(
        dealer: Arc<Dealer>,
        table: TableId,
        player: PlayerId,
        is_closed_by_dealer: impl Fn() -> bool + Send + Sync + 'static,
    ) -> Presence {
        Presence {
            dealer,
            key: (table, player),
            is_counted: false,
            connected_at: None,
            token_expires: None,
            is_closed_by_dealer: Arc::new(is_closed_by_dealer),
        }
    }

    /// Sets when the token of the stream expires.
    pub(crate) const fn with_token_expiry(mut self, expires: Option<Micros>) -> Presence {
        self.token_expires = expires;
        self
    }

    /// Updates the player's connection status from the table. Call this for every message on the stream.
    pub fn update(&mut self, table: &TableResponse) {
        let mut occupants = table.state.seats.iter().filter_map(|(_, occupant)| occupant.as_ref());
        let Some(own) = occupants.find(|occupant| occupant.player == self.key.1) else { return };

        let streams = &self.dealer.player_streams;
        if !mem::replace(&mut self.is_counted, true) {
            streams.by_player.lock().entry(self.key.clone()).or_default().count += 1;
        }

        if !own.disconnected {
            self.connected_at = Some(table.tip.seq);
        } else if streams.set_reporting(&self.key, true) {
            let dealer = Arc::clone(&self.dealer);
            let key = self.key.clone();
            let since = self.connected_at;
            tokio::spawn(async move {
                dealer.report_connection(&key, since).await;
                if !dealer.player_streams.set_reporting(&key, false) {
                    // The player's last stream ended while the reconnection was being recorded, so record the
                    // disconnect too.
                    dealer.report_connection(&key, None).await;
                }
            });
        }
    }
}

impl Drop for Presence {
    fn drop(&mut self) {
        // If there is no runtime, the process is shutting down.
        let (true, Ok(runtime)) = (self.is_counted, Handle::try_current()) else { return };

        let dealer = Arc::clone(&self.dealer);
        let key = self.key.clone();
        let is_closed_by_dealer = Arc::clone(&self.is_closed_by_dealer);
        let token_expires = self.token_expires;

        runtime.spawn(async move {
            tokio::time::sleep(RECONNECT_GRACE).await;
            if token_expires.is_some_and(|expires| expires.0 <= dealer.state.world.now()) {
                tokio::time::sleep(RENEWAL_GRACE.saturating_sub(RECONNECT_GRACE)).await;
            }

            // A client may give up on a dealer that has lost its database, and cannot return until the outage is over.
            let has_outage = dealer.store().parts().link().is_some_and(|link| link.health().is_err());
            if dealer.player_streams.remove_stream(&key) && !is_closed_by_dealer() && !has_outage {
                dealer.report_connection(&key, None).await;
            }
        });
    }
}

impl Dealer {
    /// Records whether the player has a stream open at this dealer. Does not override a disconnect that the platform
    /// reported after record `since`.
    async fn report_connection(&self, key: &PlayerKey, since: Option<Seq>) {
        // Report one player per table at a time, so that a locked table cannot use up all the permits.
        let slot = self.state.cache.slot(key.0);
        let _reporting = slot.reporting.lock().await;
        for attempt in 1..=MAX_ATTEMPTS {
            let Err(error) = catch_panic(Box::pin(self.try_report_connection(key, since))).await else { return };
            tracing::debug!(table = %key.0, %error, "cannot record whether a player is connected");
            tokio::time::sleep(attempt * RECONNECT_GRACE).await;
        }
    }

    async fn try_report_connection(&self, key: &PlayerKey, since: Option<Seq>) -> Result<(), DealerError> {
        let _permit = self.player_streams.reports.acquire().await;
        let (table, player) = key;
        let cached = self.state.snapshot(*table).await?;
        let Some((seat, own)) = cached.table.occupants().find(|(_, it)| it.player == *player) else { return Ok(()) };

        let connected = self.player_streams.by_player.lock().contains_key(key);
        let is_needed = if connected {
            own.disconnected && !self.is_reported_by_platform(*table, seat, since).await?
        } else {
            let gives_time = |settings: &Settings| settings.clock.reconnect_ms > 0;
            let this_hand = &cached.table.hand().opening().settings;
            let next_hand = cached.table.settings();
            !own.disconnected && (gives_time(this_hand) || gives_time(next_hand))
        };

        if is_needed {
            let context = RequestContext::for_dealer(&format!("connection {seat} {}", cached.tip.seq.0));
            let request = TableRequest::Table(TableCommand::SetConnected { player: player.clone(), connected });
            execute(self, *table, &context, &request).await?;
        }
        Ok(())
    }

    /// Returns whether the platform reported this seat as disconnected after record `since`.
    async fn is_reported_by_platform(
        &self,
        table: TableId,
        seat: Seat,
        since: Option<Seq>,
    ) -> Result<bool, DealerError> {
        let Some(since) = since else { return Ok(false) };
        for stored in self.state.store.table_records(table, since, SEARCH_LIMIT).await? {
            let TableRecord { origin, event, .. } = TableRecord::decode(&stored.record.bytes)?;
            if origin.actor != DEALER && event == (TableEvent::ConnectionChanged { seat, connected: false }) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
