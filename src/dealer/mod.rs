//! Runs every request: loads a table, decides, commits, and only then answers.
//!
//! In one process, the commands of a table run one after the other. Other dealers may change the same table at the same
//! time: then the database accepts one of them, and the others decide again on the new state.
//!
//! The folders are layers. Each uses only those below it, and the files beside this one.
//! `tests/tidy/floors.rs` checks that.
//!
//! | layer | job |
//! | --- | --- |
//! | `jobs` | what the dealer does without a request |
//! | `command`, `query` | requests that change something, and requests that only read |
//! | `watch` | live updates |
//! | `view` | what one viewer may see |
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

use tokio::sync::OwnedSemaphorePermit;

pub use cancel::to_the_end;
pub(crate) use command::{DeckRequest, PLATFORM, Rights};
pub use command::{PLAYER, REQUEST_ID_MAX_BYTES, RequestContext, RequestId, SettingsUpdate, TableRequest};
pub use error::{Crowd, DealerError, InvalidFields};
pub use jobs::{IdleHands, Presence, Round};
pub use limits::Limits;
pub(crate) use query::{Attribution, ChangePage, HandActors, ListedChange, NamedResults};
pub use query::{
    CardProofs, DeckKey, Export, HandHistory, HandPage, ListedHand, Lobby, OpenHand, Place, TransferPage, Waits,
};
pub(crate) use query::{DeckOpening, ExportedHand, OpeningFilter, OpeningPage, RecordPage, ReportPage, ReportQuery};
pub(crate) use state::Script;
#[doc(hidden)]
pub use state::TableCopy;
pub use state::{CacheSize, Decks, ScriptedDecks, TablePlace};
pub use turn::{Turn, TurnClock};
#[doc(hidden)]
pub use view::CutWait;
pub use view::{HandAnswer, OpenedHand, TableAnswer, TableChanged, WalletAnswer};
pub use watch::{HandUpdate, HandWatch, TableUpdate, TableWatch};

use crate::engine::Micros;
use crate::evidence::Signer;
use crate::fairness::SealingKeys;
use crate::reports::Reports;
use crate::store::{Store, StoredHand, StoredTable};
use crate::tlog::Log;
use crate::world::World;

/// The dealer of all tables. Cheap to share behind an [`Arc`].
pub struct Dealer {
    state: Arc<state::State>,
    hub: Arc<watch::Hub>,
    log: Arc<Log>,
    reports: Reports,
    wallet_locks: command::WalletLocks,
    player_streams: jobs::PlayerStreams,
}

impl Dealer {
    /// A dealer over this store. The keys seal and open the decks of hands, here and after a restart.
    pub fn new(store: Arc<dyn Store>, world: World, keys: impl Into<SealingKeys>, decks: Decks) -> Dealer {
        Dealer::with_limits(store, world, keys, decks, Limits::default())
    }

    /// As [`Dealer::new`], within these limits.
    pub fn with_limits(
        store: Arc<dyn Store>,
        world: World,
        keys: impl Into<SealingKeys>,
        decks: Decks,
        limits: Limits,
    ) -> Dealer {
        Dealer::with_state(state::State::new(store, world, keys.into(), decks, &limits))
    }

    /// The dealer of `razz-dealer sandbox`. No other dealer lets a caller choose cards.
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
            state: Arc::new(state),
            hub: Arc::default(),
            wallet_locks: command::WalletLocks::new(),
            player_streams: jobs::PlayerStreams::new(),
        }
    }

    /// Signs the log with these keys. They must have the same name.
    #[doc(hidden)]
    #[must_use]
    pub fn with_log_keys(self, keys: Vec<Signer>) -> Dealer {
        let log = Arc::new(Log::new(Arc::clone(&self.state.store), keys));
        Dealer { reports: Reports::new(Arc::clone(&log)), log, ..self }
    }

    /// Shows `observer` each table that this dealer brings up to date without a full load. Only the first call counts.
    #[doc(hidden)]
    pub fn observe_catch_ups(&self, observer: impl Fn(TableCopy) + Send + Sync + 'static) {
        self.state.catch_up_observer.get_or_init(|| Box::new(observer));
    }

    /// The table that a full load builds from these rows. `None` if they do not fit together.
    #[doc(hidden)]
    pub async fn table_from(&self, table: &StoredTable, hand: &StoredHand) -> Option<TableCopy> {
        self.state.restore(table, hand).await.ok().flatten().map(TableCopy)
    }

    /// The signed log.
    #[doc(hidden)]
    pub const fn log(&self) -> &Arc<Log> {
        &self.log
    }

    /// The time on the dealer's clock.
    pub(crate) fn time(&self) -> Micros {
        self.state.now()
    }

    /// How much is in the cache of tables.
    pub fn cache_size(&self) -> CacheSize {
        self.state.cache.size()
    }

    /// Whether the dealer has the key with this id.
    pub fn has_key(&self, id: &[u8]) -> bool {
        self.state.keys.ids().any(|key| key.0 == id)
    }

    /// The keys that open the decks, for an audit.
    pub(crate) fn sealing_keys(&self) -> &SealingKeys {
        &self.state.keys
    }

    /// The dealer's store. Use it only to read.
    pub fn store(&self) -> &dyn Store {
        &*self.state.store
    }

    /// Takes the permit for a reconciliation. Only one may run at a time, because it reads the whole database.
    ///
    /// # Errors
    /// [`DealerError::Crowded`] if one is running.
    pub fn begin_reconciliation(&self) -> Result<OwnedSemaphorePermit, DealerError> {
        self.state.permits.reconciliation()
    }
}
