//! The only write path: load a table, decide, commit, and only then answer.
//!
//! In one process, the commands of a table run one after the other. Other dealers may change the same table at the same
//! time: then the database accepts one of them, and the others decide again on the new state.

mod answer;
mod cache;
mod cached_table;
mod caller;
mod channel;
mod clock;
mod commit;
mod context;
mod deck_keys;
mod decks;
mod duty;
mod ending;
mod error;
mod export;
mod feed;
mod feeding;
mod follow;
mod hands;
mod histories;
mod limits;
mod missed;
mod place;
mod prepare;
mod presence;
mod proof;
mod proofs;
mod recover;
mod snapshot;
mod spectators;
mod step;
mod table_request;
mod tables;
mod timers;
mod wakeups;
mod wallets;
mod watch;

use std::sync::Arc;
use std::time::Duration;

pub use answer::{HandAnswer, TableAnswer, TableChanged, Turn, WalletAnswer};
pub use cache::CacheSize;
pub use caller::to_the_end;
pub use context::{PLAYER, REQUEST_ID_MAX_BYTES, RequestContext, RequestId};
pub use deck_keys::DeckKey;
pub use decks::{Decks, ScriptedDecks};
pub use duty::TurnClock;
pub use error::{DealerError, InvalidFields};
pub use export::Export;
pub use histories::{HandHistory, HandPage, ListedHand};
pub use limits::{Crowd, Limits};
pub use place::TablePlace;
pub use presence::Presence;
pub use proofs::{CardProofs, OpenedHand};
pub use recover::{IdleHands, OpenHand, Round, Waits};
pub use table_request::{SettingsUpdate, TableRequest};
pub use tables::{Lobby, Place};
pub use wallets::TransferPage;
pub use watch::{HandUpdate, HandWatch, TableUpdate, TableWatch};

use limits::Places;

use crate::fairness::SealingKeys;
use crate::record::Micros;
use crate::store::Store;
use crate::world::World;

/// How often a command is decided again after another dealer was faster. Then the caller is asked to try again.
const ATTEMPTS: u32 = 16;

/// How long a command waits for earlier ones at the same table or wallet. If the database does not answer, they would
/// otherwise wait for it one after the other.
const TURN: Duration = Duration::from_secs(10);

/// The dealer of all tables. Cheap to share behind an [`Arc`].
pub struct Dealer {
    store: Arc<dyn Store>,
    world: World,
    keys: SealingKeys,
    decks: Decks,
    cache: cache::TableCache,
    wallets: wallets::WalletLocks,
    feed: Arc<feed::Feed>,
    player_streams: presence::PlayerStreams,
    timers: Arc<timers::Timers>,
    interruptions: clock::Interruptions,
    places: Places,
    limits: Limits,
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
        let keys = keys.into();
        let cache = cache::TableCache::new(limits.cache_bytes);
        let places = Places::new(&limits);
        Dealer {
            store,
            world,
            keys,
            decks,
            cache,
            wallets: wallets::WalletLocks::default(),
            feed: Arc::default(),
            player_streams: presence::PlayerStreams::new(),
            timers: Arc::default(),
            interruptions: clock::Interruptions::default(),
            places,
            limits,
        }
    }

    /// The time. All dealers of a shared database use its clock.
    fn now(&self) -> Micros {
        self.store.now().unwrap_or_else(|| Micros(self.world.now()))
    }

    /// How much is in the cache of tables.
    pub fn cache_size(&self) -> CacheSize {
        self.cache.size()
    }

    /// Whether the dealer has the key with this id.
    pub fn has_key(&self, id: &[u8]) -> bool {
        self.keys.ids().any(|key| key.0 == id)
    }

    /// The dealer's store. Use it only to read.
    pub fn store(&self) -> &dyn Store {
        &*self.store
    }
}
