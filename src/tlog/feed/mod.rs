//! The feed: the entries of the log in their order, each with what its records say.
//!
//! A cursor is the [`Head`] of the tree up to there. It stays valid for as long as the log has those leaves, at any
//! dealer. Nothing is handed out unchecked: a leaf must be in the hashed head, and a record must match its leaf.

mod check;
mod records;

use std::collections::VecDeque;
use std::sync::Arc;

use tokio::sync::watch;

pub(crate) use check::{Content, Fault};
pub(crate) use records::contents;

use super::tiles::Tiles;
use super::{Hashed, Log, LogError};
use crate::evidence::tree::TILE_HEIGHT;
use crate::evidence::{Frontier, Head};

/// The most entries of a page. Their records are read at once, and SQLite runs no command meanwhile.
pub(crate) const PAGE: usize = 32;

/// Leaves are read and proved up to the end of a tile, because the proof is cheapest there.
const TILE: u64 = 1 << TILE_HEIGHT;

/// Where a feed begins.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Start {
    /// After the leaves of this tree. The empty tree is before the first entry.
    After(Head),
    /// After all that is committed now.
    Now,
}

/// One entry of the log.
pub(crate) struct Entry {
    /// The bytes that the tree hashes.
    pub leaf: Vec<u8>,
    /// Continues after this entry.
    pub cursor: Head,
    pub content: Content,
}

impl Entry {
    /// Its position in the log, from 0.
    pub const fn index(&self) -> u64 {
        self.cursor.size - 1
    }
}

/// A reader of the log. Between two reads it holds no connection, and at most one tile of leaves.
pub(crate) struct Feed {
    log: Arc<Log>,
    hashed: watch::Receiver<Hashed>,
    /// The leaves that were handed out.
    tree: Frontier,
    /// The next leaves. The hashed head is proved to have them.
    proved: VecDeque<Vec<u8>>,
}

impl Feed {
    /// A cursor from another dealer can be ahead of the head that this one has seen. It is valid, and the feed waits.
    ///
    /// # Errors
    /// `CursorUnknown` if the log does not have the leaves of the cursor.
    pub async fn open(log: Arc<Log>, start: Start) -> Result<Feed, LogError> {
        let hashed = log.subscribe();
        let cursor = match start {
            Start::After(cursor) => cursor,
            Start::Now => log.catch_up().await.map(|()| hashed.borrow().head)?,
        };
        Ok(Feed { tree: tree_of(&log, cursor).await?, log, hashed, proved: VecDeque::new() })
    }

    /// Checks that a reader can get from the first entry to the end. It proves all leaves, and reads no records: a
    /// damaged record stops no reader.
    ///
    /// # Errors
    /// `Forked`, also for an old leaf that no turn would read again.
    pub async fn check(log: &Arc<Log>) -> Result<(), LogError> {
        log.catch_up().await?;
        let end = log.status().size;
        let mut feed = Feed::open(Arc::clone(log), Start::After(Head::default())).await?;
        while feed.tree.size() < end {
            feed.prove_leaves().await.inspect_err(|error| log.suspect_if_forked(feed.tree.size(), error))?;
            for leaf in feed.proved.drain(..) {
                feed.tree.push(&leaf);
            }
        }
        Ok(())
    }

    /// Continues after all entries that were handed out.
    pub fn cursor(&self) -> Head {
        self.tree.head()
    }

    /// Waits until [`Feed::read`] has entries or an error. It does not use the store, and is safe to cancel.
    pub async fn ready(&mut self) {
        let size = self.tree.size();
        // The sender lives as long as `self.log`.
        let _ = self.hashed.wait_for(|hashed| hashed.head.size > size || hashed.fork.is_some()).await;
    }

    /// The next page. It is empty at the hashed head. After an error, the cursor has not moved.
    ///
    /// # Errors
    /// After a fork, `CursorUnknown` if entries that were handed out are lost, and otherwise `Forked`. `TooNew` if the
    /// next entry needs a newer version.
    pub async fn read(&mut self) -> Result<Vec<Entry>, LogError> {
        if let Err(error) = self.prove_leaves().await {
            self.log.suspect_if_forked(self.tree.size(), &error);
            if matches!(error, LogError::Forked(_)) {
                tree_of(&self.log, self.cursor()).await?;
            }
            return Err(error);
        }
        let count = self.proved.len().min(PAGE);
        let contents = contents(&*self.log.store, &self.proved.make_contiguous()[..count]).await?;
        let entries = self.proved.drain(..contents.len()).zip(contents).map(|(leaf, content)| {
            self.tree.push(&leaf);
            Entry { leaf, cursor: self.tree.head(), content }
        });
        Ok(entries.collect())
    }

    /// Reads more leaves if none is left. A turn checks only the stored subtrees, so a changed leaf shows here.
    async fn prove_leaves(&mut self) -> Result<(), LogError> {
        let Hashed { head, fork } = self.hashed.borrow().clone();
        if let Some(why) = fork {
            return Err(LogError::Forked(why));
        }
        let first = self.tree.size();
        if !self.proved.is_empty() || head.size <= first {
            return Ok(());
        }
        let end = head.size.min((first + 1).next_multiple_of(TILE));
        let (leaves, mut tree) = (self.log.leaves(first..end).await?, self.tree.clone());
        for leaf in &leaves {
            tree.push(leaf);
        }
        let proof = Tiles::new(self.log.log_store()?, head.size).consistency_proof(end).await?;
        if !head.extends(tree.head(), &proof) {
            return Err(LogError::Forked(format!("its head does not cover the leaves {first} to {}", end - 1)));
        }
        self.proved = leaves.into();
        Ok(())
    }
}

/// The tree that a cursor names, if the stored log begins with it.
async fn tree_of(log: &Log, cursor: Head) -> Result<Frontier, LogError> {
    log.tree_at(cursor.size).await?.filter(|tree| tree.head() == cursor).ok_or(LogError::CursorUnknown)
}
