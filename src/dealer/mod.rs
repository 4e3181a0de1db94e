//! Executes requests: loads the table, decides the events, commits them, and only then responds.
//!
//! Within one process, the commands to a table run sequentially. If several dealers change the same table concurrently,
//! the database accepts one change, and the other dealers decide again on the new state.
//!
//! The folders are layers. Each layer uses only the layers below it and the files next to this one.
//! `tests/tidy/layers.rs` checks that.
//!
//! | layer | job |
//! | --- | --- |
//! | `jobs` | background work that needs no request |
//! | `command`, `query` | requests that change something, and requests that only read |
//! | `watch` | live updates |
//! | `view` | views that contain only what one viewer may see |
//! | `state` | tables, hands and decks in memory, and their timers |

mod cancel;
mod command;
mod error;
mod jobs;
mod limits;
mod query;
mod state;
mod turn;
mod view;
mod watch;

use std::sync::Arc;

pub(crate) use cancel::run_to_completion;
pub(crate) use command::{DeckRequest, Rights};
pub(crate) use error::{InvalidField, InvalidFields};
pub(crate) use internal::*;
pub(crate) use query::{
    Attribution, BalancesPage, BalancesQuery, CardProofs, ChangePage, DeckOpening, ExportedHand, HandActors,
    ListedHand, LobbyCursor, OpeningFilter, OpeningPage, PendingStep, RecordPage, ReportPage, ReportQuery,
    ResultsWithNames,
};
pub(crate) use state::{CacheSize, Script, TableCopy};
pub use state::{Decks, ScriptedDecks};
use tokio::sync::OwnedSemaphorePermit;
pub(crate) use turn::TurnClock;
pub(crate) use view::{CutWait, WalletResponse};
pub(crate) use watch::HandUpdate;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::command::{PLAYER, Payment, RequestContext, RequestId, SettingsUpdate, TableRequest};
    pub use super::error::{DealerError, LimitKind};
    pub use super::jobs::{IdleHands, Presence};
    pub use super::limits::Limits;
    pub use super::query::{DeckKey, Export, HandHistory, Lobby, OpenHand};
    pub use super::state::TableCursor;
    pub use super::turn::Turn;
    pub use super::view::{HandResponse, OpenedHand, TableChanged, TableResponse};
    pub use super::watch::{HandWatch, TableUpdate, TableWatch};
}

use crate::engine::{Currency, Interruptions, Micros};
use crate::evidence::Signer;
use crate::fairness::SealingKeys;
use crate::reports::{Catalogue, Reports};
use crate::store::{CallReads, Store, StoredHand, StoredTable};
use crate::tlog::Log;
use crate::tlog::hold::Guard;
use crate::world::World;

/// Runs all tables and wallets in a store. Share it behind an [`Arc`].
pub struct Dealer {
    state: Arc<state::State>,
    hub: Arc<watch::Hub>,
    log: Arc<Log>,
    reports: Reports,
    catalogue: Catalogue,
    wallet_locks: command::WalletLocks,
    player_streams: jobs::PlayerStreams,
}

impl Dealer {
    /// Creates a dealer that uses `store`. `keys` encrypt and decrypt the decks of hands, including after a restart.
    pub fn new(store: Arc<dyn Store>, world: World, keys: impl Into<SealingKeys>, decks: Decks) -> Dealer {
        Dealer::with_limits(store, world, keys, decks, Limits::default())
    }

    /// Like [`Dealer::new`], but with custom resource limits.
    #[doc(hidden)]
    pub fn with_limits(
        store: Arc<dyn Store>,
        world: World,
        keys: impl Into<SealingKeys>,
        decks: Decks,
        limits: Limits,
    ) -> Dealer {
        Dealer::with_state(state::State::new(store, world, keys.into(), decks, &limits))
    }

    /// Creates the dealer for `razz-dealer sandbox`, the only one that lets a caller choose cards.
    pub(crate) fn sandbox(store: Arc<dyn Store>, world: World, keys: SealingKeys) -> Dealer {
        let mut state = state::State::new(store, world, keys, Decks::OsEntropy, &Limits::default());
        state.scripts = Some(state::Scripts::default());
        Dealer::with_state(state)
    }

    pub(crate) fn is_sandbox(&self) -> bool {
        self.state.scripts.is_some()
    }

    fn with_state(state: state::State) -> Dealer {
        let log = Arc::new(Log::new(Arc::clone(&state.store), Vec::new()));
        Dealer {
            reports: Reports::new(Arc::clone(&log)),
            log,
            catalogue: Catalogue::default(),
            state: Arc::new(state),
            hub: Arc::default(),
            wallet_locks: command::WalletLocks::new(),
            player_streams: jobs::PlayerStreams::new(),
        }
    }

    /// Sets the keys that sign the log. They must all have the same name.
    #[doc(hidden)]
    #[must_use]
    pub fn with_log_keys(self, keys: Vec<Signer>) -> Dealer {
        let log = Arc::new(Log::new(Arc::clone(&self.state.store), keys));
        self.guard().inspect(|guard| log.set_guard(guard));
        Dealer { reports: Reports::new(Arc::clone(&log)), log, ..self }
    }

    /// Declares the cash currencies. Unless there are none, the dealer refuses deposits and cash tables in others.
    #[must_use]
    pub(crate) fn with_cash_currencies(self, currencies: impl IntoIterator<Item = Currency>) -> Dealer {
        Dealer { catalogue: Catalogue::new(currencies.into_iter().collect()), ..self }
    }

    /// Makes every commit and signature wait until a guard has accepted the database, and returns that guard. It is
    /// `guard`, unless the dealer already has one.
    pub(crate) fn set_guard(&self, guard: Arc<Guard>) -> &Arc<Guard> {
        let guard = self.state.guard.get_or_init(|| guard);
        self.log.set_guard(guard);
        guard
    }

    pub(crate) fn guard(&self) -> Option<&Arc<Guard>> {
        self.state.guard.get()
    }

    /// Calls `observer` whenever this dealer updates a cached table incrementally, instead of reloading it. Only the
    /// first observer that is set has any effect.
    #[doc(hidden)]
    pub fn observe_catch_ups(&self, observer: impl Fn(TableCopy) + Send + Sync + 'static) {
        self.state.catch_up_observer.get_or_init(|| Box::new(observer));
    }

    /// Builds a table from its stored rows, in the same way as loading it from the store. Returns `None` if the rows
    /// are inconsistent.
    #[doc(hidden)]
    pub async fn table_from_rows(&self, table: &StoredTable, hand: &StoredHand) -> Option<TableCopy> {
        self.state.restore_table(table, hand).await.ok().flatten().map(TableCopy)
    }

    /// Runs `work`, and returns its result only when no failover can undo what it has read. The server does the same
    /// for every call.
    #[doc(hidden)]
    pub async fn run_confirmed<T>(&self, work: impl Future<Output = Result<T, DealerError>>) -> Result<T, DealerError> {
        let reads = CallReads::default();
        let result = reads.track(work).await;
        reads.confirm(self.store()).await?;
        result
    }

    /// The signed log.
    #[doc(hidden)]
    pub const fn log(&self) -> &Arc<Log> {
        &self.log
    }

    /// Returns the current time on the dealer's clock.
    pub(crate) fn time(&self) -> Micros {
        self.state.now()
    }

    /// Returns the stop of play and the lapse of the lease, as this dealer last read them.
    pub(crate) fn interruptions(&self) -> Interruptions {
        self.state.interruptions()
    }

    /// Returns the size of the table cache.
    pub(crate) fn cache_size(&self) -> CacheSize {
        self.state.cache.size()
    }

    /// Whether the dealer has the sealing key with this ID.
    pub(crate) fn has_key(&self, id: &[u8]) -> bool {
        self.state.keys.ids().any(|key| key.0 == id)
    }

    /// Returns the keys that decrypt the decks, for use in an audit.
    pub(crate) fn sealing_keys(&self) -> &SealingKeys {
        &self.state.keys
    }

    /// Returns the dealer's store. Use it only for reads.
    pub fn store(&self) -> &dyn Store {
        &*self.state.store
    }

    /// Acquires the permit for a reconciliation. Only one may run at a time, because it can read the whole database.
    ///
    /// # Errors
    /// [`DealerError::Crowded`] if another reconciliation is running.
    #[doc(hidden)]
    pub fn begin_reconciliation(&self) -> Result<OwnedSemaphorePermit, DealerError> {
        self.state.permits.try_acquire_reconciliation()
    }
}
