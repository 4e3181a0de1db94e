//! A player who watches their own table is connected. When their last stream breaks, they get `reconnect_time` (R38).
//!
//! A dealer knows only its own streams. If it reports a player who has moved to another dealer, that dealer sees the
//! report in the player's stream and corrects it. Only a new stream corrects a report of the platform, because an old
//! one may be dead without anybody knowing.

use std::collections::HashMap;
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use crate::dealer::Dealer;
use crate::dealer::command::{RequestContext, TableRequest, execute};
use crate::dealer::error::{DealerError, isolated};
use crate::dealer::view::TableAnswer;
use crate::engine::{PlayerId, Seat, Settings, TableCommand, TableEvent};
use crate::ledger::{Seq, TableId};
use crate::record::{DEALER, TableRecord};

/// A player who opens a new stream within this time stays connected. Streams end whenever a token expires.
const GRACE: Duration = Duration::from_secs(1);

/// How many reports run at a time. Thousands of streams can break at once, and must not use up the connection pool.
const MAX_REPORTS: usize = 2;

/// How many times the dealer tries to record a change.
const ATTEMPTS: u32 = 5;
/// How many records are searched for the one that has disconnected a player.
const SEARCH: u32 = 100;

type Key = (TableId, PlayerId);

/// The streams of seated players at this dealer.
pub(crate) struct PlayerStreams {
    by_player: Mutex<HashMap<Key, Streams>>,
    reports: Semaphore,
}

#[derive(Default)]
struct Streams {
    count: usize,
    /// One of them is reporting that the player is back. The others need not.
    is_reporting: bool,
}

impl PlayerStreams {
    pub fn new() -> PlayerStreams {
        PlayerStreams { by_player: Mutex::default(), reports: Semaphore::new(MAX_REPORTS) }
    }

    /// Sets `is_reporting`, and returns whether it has changed.
    fn set_reporting(&self, key: &Key, value: bool) -> bool {
        self.by_player
            .lock()
            .get_mut(key)
            .is_some_and(|streams| mem::replace(&mut streams.is_reporting, value) != value)
    }

    /// Removes a stream, and returns whether it was the player's last one.
    fn remove(&self, key: &Key) -> bool {
        let mut all = self.by_player.lock();
        let Some(streams) = all.get_mut(key) else { return false };
        streams.count -= 1;
        streams.count == 0 && all.remove(key).is_some()
    }
}

/// Keeps a player connected until it is dropped. It belongs to one of their streams.
pub struct Presence {
    dealer: Arc<Dealer>,
    key: Key,
    /// A stream counts once it has shown the player in a seat. So spectators cost nothing.
    is_counted: bool,
    /// The last record of the table at which the stream has shown the player as connected.
    connected_at: Option<Seq>,
    is_closed_by_dealer: Arc<dyn Fn() -> bool + Send + Sync>,
}

impl Presence {
    /// For a stream that a player has opened under their own identity. If the dealer itself closes the connection, the
    /// player has not lost it.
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
            is_closed_by_dealer: Arc::new(is_closed_by_dealer),
        }
    }

    /// Call this for each message of the stream.
    pub fn update(&mut self, table: &TableAnswer) {
        let mut occupants = table.state.seats.iter().filter_map(|(_, occupant)| occupant.as_ref());
        let Some(own) = occupants.find(|occupant| occupant.player == self.key.1) else { return };
        let streams = &self.dealer.player_streams;
        if !mem::replace(&mut self.is_counted, true) {
            streams.by_player.lock().entry(self.key.clone()).or_default().count += 1;
        }
        if !own.disconnected {
            self.connected_at = Some(table.tip.seq);
        } else if streams.set_reporting(&self.key, true) {
            let (dealer, key, since) = (Arc::clone(&self.dealer), self.key.clone(), self.connected_at);
            tokio::spawn(async move {
                dealer.report_connection(&key, since).await;
                if !dealer.player_streams.set_reporting(&key, false) {
                    // The last stream has ended meanwhile.
                    dealer.report_connection(&key, None).await;
                }
            });
        }
    }
}

impl Drop for Presence {
    fn drop(&mut self) {
        // Without a runtime, the process is ending.
        let (true, Ok(runtime)) = (self.is_counted, Handle::try_current()) else { return };
        let (dealer, key) = (Arc::clone(&self.dealer), self.key.clone());
        let is_closed_by_dealer = Arc::clone(&self.is_closed_by_dealer);
        runtime.spawn(async move {
            tokio::time::sleep(GRACE).await;
            if dealer.player_streams.remove(&key) && !is_closed_by_dealer() {
                dealer.report_connection(&key, None).await;
            }
        });
    }
}

impl Dealer {
    /// Records whether the player has a stream here. A report of the platform after the record `since` stays in force.
    async fn report_connection(&self, key: &Key, since: Option<Seq>) {
        // One player of a table at a time. Otherwise a locked table would take all permits.
        let slot = self.state.cache.slot(key.0);
        let _reporting = slot.reporting.lock().await;
        for attempt in 1..=ATTEMPTS {
            let Err(error) = isolated(Box::pin(self.try_report(key, since))).await else { return };
            tracing::debug!(table = %key.0, %error, "cannot record whether a player is connected");
            tokio::time::sleep(attempt * GRACE).await;
        }
    }

    async fn try_report(&self, key: &Key, since: Option<Seq>) -> Result<(), DealerError> {
        let _permit = self.player_streams.reports.acquire().await;
        let (table, player) = key;
        let cached = self.state.snapshot(*table).await?;
        let Some((seat, own)) = cached.table.occupants().find(|(_, it)| it.player == *player) else { return Ok(()) };
        let connected = self.player_streams.by_player.lock().contains_key(key);
        let is_needed = if connected {
            own.disconnected && !self.platform_has_reported(*table, seat, since).await?
        } else {
            let gives_time = |settings: &Settings| settings.clock.reconnect_ms > 0;
            let (this_hand, next_hand) = (&cached.table.hand().opening().settings, cached.table.settings());
            !own.disconnected && (gives_time(this_hand) || gives_time(next_hand))
        };
        if is_needed {
            let context = RequestContext::of_dealer(&format!("connection {seat} {}", cached.tip.seq.0));
            let request = TableRequest::Table(TableCommand::SetConnected { player: player.clone(), connected });
            execute(self, *table, &context, &request).await?;
        }
        Ok(())
    }

    /// Whether the platform has reported this seat as disconnected after the record `since`.
    async fn platform_has_reported(&self, table: TableId, seat: Seat, since: Option<Seq>) -> Result<bool, DealerError> {
        let Some(since) = since else { return Ok(false) };
        for stored in self.state.store.table_records(table, since, SEARCH).await? {
            let TableRecord { origin, event, .. } = TableRecord::decode(&stored.record.bytes)?;
            if origin.actor != DEALER && event == (TableEvent::ConnectionChanged { seat, connected: false }) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
