//! What happened at a table between two places of its record, and what viewers see of it.

use std::sync::{Arc, LazyLock, Mutex, MutexGuard, OnceLock, PoisonError};

use super::cached_table::{CachedTable, EarlierHand, HandAt};
use super::place::TablePlace;
use super::spectators::Backlog;
use super::watch::TableUpdate;
use super::{Dealer, DealerError};
use crate::engine::{Micros, Viewer};
use crate::history::{GameEvent, KnownCards};

/// What happened at a table between two places of its record.
pub(super) struct Step {
    pub from: TablePlace,
    pub to: TablePlace,
    /// The table after it. If the step was read from the store, the table may be ahead of it.
    pub table: Arc<CachedTable>,
    /// The hand of the events, if it is not the latest one of `table`.
    pub earlier: Option<Arc<EarlierHand>>,
    events: Events,
    /// The update for everybody who sees no more than a spectator, and when it was made.
    shared: Mutex<Option<(Micros, Arc<TableUpdate>)>>,
}

/// The events of a step. The first watcher decodes them, so that the player who has acted does not wait for that.
/// `None` if decoding fails.
pub(super) type Events = LazyLock<Option<Vec<GameEvent>>, Box<dyn FnOnce() -> Option<Vec<GameEvent>> + Send>>;

/// An update says how much time the player to act has left, so it is shared only for this long, in microseconds.
const FRESH: i64 = 20_000;

impl Step {
    pub fn new(
        from: TablePlace,
        to: TablePlace,
        table: Arc<CachedTable>,
        earlier: Option<EarlierHand>,
        events: Vec<GameEvent>,
    ) -> Step {
        Step { earlier: earlier.map(Arc::new), ..Step::lazy(from, to, table, Events::new(Box::new(|| Some(events)))) }
    }

    /// A step of the latest hand of `table`, whose events are not decoded yet.
    pub fn lazy(from: TablePlace, to: TablePlace, table: Arc<CachedTable>, events: Events) -> Step {
        Step { from, to, table, earlier: None, events, shared: Mutex::default() }
    }

    /// Whether its events can be decoded. If not, the step must be read from the store.
    pub fn is_readable(&self) -> bool {
        self.events.is_some()
    }

    pub fn events(&self) -> &[GameEvent] {
        self.events.as_deref().unwrap_or_default()
    }

    /// A step at the end of this one, in which nothing happens.
    pub fn end(&self) -> Step {
        let nothing = Events::new(Box::new(|| Some(Vec::new())));
        Step { earlier: self.earlier.clone(), ..Step::lazy(self.to, self.to, Arc::clone(&self.table), nothing) }
    }

    /// The table after this step, as this viewer may see it.
    pub async fn update(
        &self,
        dealer: &Dealer,
        viewer: &Viewer,
        is_new: bool,
        backlog: &mut Backlog,
    ) -> Result<TableUpdate, DealerError> {
        let viewer = if self.is_public_for(viewer) { &Viewer::Public } else { viewer };
        let events = if is_new { self.events().to_vec() } else { Vec::new() };
        // A public update is shared with other spectators.
        let is_released = backlog.is_released && *viewer != Viewer::Public;
        let table = if self.table.is_spectator(viewer) && !is_released {
            // The table can be ahead of its events. Then earlier hands may have to be read.
            let _place = if dealer.hides_latest(&self.table) { Some(dealer.begin_read().await?) } else { None };
            backlog.seen = self.to;
            dealer.show_late(&self.table, viewer, backlog).await?
        } else {
            dealer.show_with(&self.table, self.table.latest(), viewer).await?
        };
        if let Some(earlier) = &self.earlier {
            dealer.show(earlier.get(), viewer).await?;
        }
        let known = known(self.hand(), viewer);
        Ok(TableUpdate { table, events, known, place: self.to, message: OnceLock::new() })
    }

    /// The update for everybody who sees no more than a spectator. The first of them makes it for the others.
    pub async fn public_update(&self, dealer: &Dealer, backlog: &mut Backlog) -> Result<Arc<TableUpdate>, DealerError> {
        let now = dealer.now();
        let is_fresh = |made: &Micros| (0..FRESH).contains(&now.0.saturating_sub(made.0));
        if let Some((_, update)) = self.lock().as_ref().filter(|(made, _)| is_fresh(made)) {
            return Ok(Arc::clone(update));
        }
        let update = Arc::new(Box::pin(self.update(dealer, &Viewer::Public, true, backlog)).await?);
        *self.lock() = Some((now, Arc::clone(&update)));
        Ok(update)
    }

    fn lock(&self) -> MutexGuard<'_, Option<(Micros, Arc<TableUpdate>)>> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether this viewer sees exactly what [`Viewer::Public`] sees. A player who sees the table later does not.
    pub fn is_public_for(&self, viewer: &Viewer) -> bool {
        match viewer {
            Viewer::Public => true,
            Viewer::Player(player) => {
                let is_in = |of: HandAt<'_>| of.hand.seat_of(player).is_some();
                self.table.is_spectator(viewer) && !self.table.is_behind(viewer) && !self.hand().is_some_and(is_in)
            }
            Viewer::Auditor => false,
        }
    }

    /// The hand that its events are about. `None` before the first one.
    pub fn hand(&self) -> Option<HandAt<'_>> {
        let latest = || self.table.latest().filter(|latest| self.to.hand == Some(latest.cached.log.id));
        self.earlier.as_deref().map(EarlierHand::get).or_else(latest)
    }
}

/// The down cards of a hand that the viewer may see. The hand was shown to this viewer before, so its deck was read if
/// it is needed.
pub(super) fn known(of: Option<HandAt<'_>>, viewer: &Viewer) -> KnownCards {
    let deck = |of: HandAt<'_>| of.cached.deck.get().map(|salted| salted.deck.clone());
    of.map(|of| KnownCards::of(of.hand, viewer, deck(of).as_ref())).unwrap_or_default()
}
