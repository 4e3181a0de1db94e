//! The pool's open sessions, which are called *readers*.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::OwnedSemaphorePermit;

use super::session::Session;
use crate::world::Stopwatch;

/// A session of the pool. It counts as open until it is dropped.
pub(crate) struct Reader {
    pub session: Session,
    _counted: Arc<()>,
}

/// Counts as a statement of a share until it is dropped.
pub(super) struct ShareUse {
    _counted: Arc<()>,
}

#[derive(Default)]
pub(super) struct Readers {
    /// Each reader holds a clone.
    counter: Arc<()>,
    /// Each [`ShareUse`] holds a clone.
    share_counter: Arc<()>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The idle readers, each with the time since its last use. The longest idle one is first.
    idle: Vec<(Reader, Stopwatch)>,
    /// The pool's permits for readers that cannot be opened now.
    withheld: Vec<OwnedSemaphorePermit>,
    /// Whether the next reader that is returned must make room for a writer.
    owes_room: bool,
}

impl Readers {
    pub fn register(&self, session: Session) -> Reader {
        Reader { session, _counted: Arc::clone(&self.counter) }
    }

    /// Returns how many readers are idle or borrowed.
    pub fn count(&self) -> usize {
        Arc::strong_count(&self.counter) - 1
    }

    pub fn count_share_use(&self) -> ShareUse {
        ShareUse { _counted: Arc::clone(&self.share_counter) }
    }

    /// Whether one more statement of a share would leave a reader for play. A single reader must serve both.
    pub fn has_room_for_share(&self) -> bool {
        let in_use = Arc::strong_count(&self.share_counter) - 1;
        in_use == 0 || in_use + 1 < self.count()
    }

    /// Whether there are readers, and none of them is idle.
    pub fn are_all_borrowed(&self) -> bool {
        self.state.lock().idle.is_empty() && self.count() > 0
    }

    /// Takes the reader that was used last, with the time since then.
    pub fn take_idle(&self) -> Option<(Reader, Stopwatch)> {
        self.state.lock().idle.pop()
    }

    pub fn put_back(&self, reader: Reader) {
        let mut state = self.state.lock();
        if std::mem::take(&mut state.owes_room) && self.count() > 1 {
            return;
        }
        state.idle.push((reader, Stopwatch::start()));
    }

    /// Takes the longest idle session out of the pool, unless it is the last reader. Without that one, every call
    /// would need a login.
    pub fn take_spare(&self) -> Option<Session> {
        let mut state = self.state.lock();
        if state.idle.is_empty() || self.count() == 1 {
            return None;
        }
        let (Reader { session, .. }, _) = state.idle.remove(0);
        Some(session)
    }

    /// Closes one reader as soon as it is idle, but never the last. Returns whether there is one to close.
    pub fn make_room(&self) -> bool {
        if self.take_spare().is_some() {
            return true;
        }
        let has_spare = self.count() > 1;
        self.state.lock().owes_room = has_spare;
        has_spare
    }

    pub fn close_idle(&self) {
        self.state.lock().idle.clear();
    }

    /// Shrinks the pool by one permit, so that callers queue for the open readers in the order of their arrival.
    pub fn withhold(&self, permit: OwnedSemaphorePermit) {
        self.state.lock().withheld.push(permit);
    }

    pub fn is_shrunk(&self) -> bool {
        !self.state.lock().withheld.is_empty()
    }

    /// Lets the pool grow to its full size again.
    pub fn allow_growth(&self) {
        let mut state = self.state.lock();
        state.withheld.clear();
        state.owes_room = false;
    }
}
