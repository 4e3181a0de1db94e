//! The feed: the log's entries in order, each with the decoded contents of its records.
//!
//! A cursor is the [`Head`] (size and root hash) of the tree up to a position in the log. Any dealer accepts the cursor
//! for as long as the log has those leaves. Every entry is verified before it is returned: its leaf must be in the
//! hashed tree. If its records do not match the leaf, the entry is returned as `Content::Unreadable`.

mod records;

use std::collections::VecDeque;
use std::sync::Arc;

pub(crate) use records::{Content, Fault, read_leaf_contents};
use tokio::sync::watch;

use super::tiles::Tiles;
use super::{HashedHead, Log, LogError};
use crate::evidence::tree::TILE_HEIGHT;
use crate::evidence::{Frontier, Head};

/// The maximum number of entries per page. It is small because a page's records are read together, and on SQLite that
/// read blocks commands.
pub(crate) const PAGE: usize = 32;

/// The number of leaves in a tile. Reads of leaves stop at a tile boundary, where a consistency proof is cheapest.
const TILE: u64 = 1 << TILE_HEIGHT;

/// The position at which a feed starts.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Start {
    /// Starts after the leaves that this `Head` covers. With the empty tree, the feed starts at the first entry.
    After(Head),
    /// Starts after everything that is currently committed.
    Now,
}

/// One entry of the log.
pub(crate) struct Entry {
    /// The encoded leaf, as hashed into the Merkle tree.
    pub leaf: Vec<u8>,
    /// The cursor that resumes after this entry.
    pub cursor: Head,
    pub content: Content,
}

impl Entry {
    /// Returns the entry's zero-based position in the log.
    pub const fn index(&self) -> u64 {
        self.cursor.size - 1
    }
}

/// A reader of the log. Between reads, it holds no connection and at most one tile of leaves.
pub(crate) struct Feed {
    log: Arc<Log>,
    hashed: watch::Receiver<HashedHead>,
    /// The tree of the leaves returned so far.
    tree: Frontier,
    /// The next leaves to return. They have already been proved to be in the hashed tree.
    proved: VecDeque<Vec<u8>>,
}

impl Feed {
    /// Opens the feed at `start`. A cursor from another dealer can be ahead of what this dealer has hashed. Such a
    /// cursor is valid, and the feed waits for this dealer to catch up.
    ///
    /// # Errors
    /// `CursorUnknown` if the log does not have the cursor's leaves.
    pub async fn open(log: Arc<Log>, start: Start) -> Result<Feed, LogError> {
        let hashed = log.subscribe();
        let cursor = match start {
            Start::After(cursor) => cursor,
            Start::Now => log.catch_up().await.map(|()| hashed.borrow().head)?,
        };
        Ok(Feed { tree: tree_at_cursor(&log, cursor).await?, log, hashed, proved: VecDeque::new() })
    }

    /// Checks that the feed can be read from the first entry to the end. Proves all leaves but reads no records,
    /// because a damaged record does not stop a reader.
    ///
    /// # Errors
    /// `Forked` if a leaf cannot be proved, including an old leaf that `Log::run_once` would never read again.
    pub async fn verify_feed_is_readable(log: &Arc<Log>) -> Result<(), LogError> {
        log.catch_up().await?;
        let end = log.status().size;
        let mut feed = Feed::open(Arc::clone(log), Start::After(Head::default())).await?;
        while feed.tree.size() < end {
            feed.prove_leaves().await.inspect_err(|error| log.schedule_recheck_if_forked(feed.tree.size(), error))?;
            for leaf in feed.proved.drain(..) {
                feed.tree.push(&leaf);
            }
        }
        Ok(())
    }

    /// Returns the cursor that resumes after all entries returned so far.
    pub fn cursor(&self) -> Head {
        self.tree.head()
    }

    /// Waits until [`Feed::read_next_page`] would return entries or an error. Does not access the store, and is cancel
    /// safe.
    pub async fn wait_until_ready(&mut self) {
        let size = self.tree.size();
        // This cannot fail, because the sender lives as long as `self.log`.
        let _ = self.hashed.wait_for(|hashed| hashed.head.size > size || hashed.fork.is_some()).await;
    }

    /// Reads the next page, which is empty once all hashed entries have been returned. An error leaves the cursor
    /// unchanged.
    ///
    /// # Errors
    /// After a fork, `CursorUnknown` if entries that were already returned are lost, and `Forked` otherwise. `TooNew`
    /// if the next entry needs a newer dealer version.
    pub async fn read_next_page(&mut self) -> Result<Vec<Entry>, LogError> {
        if let Err(error) = self.prove_leaves().await {
            self.log.schedule_recheck_if_forked(self.tree.size(), &error);
            if matches!(error, LogError::Forked(_)) {
                tree_at_cursor(&self.log, self.cursor()).await?;
            }
            return Err(error);
        }
        let count = self.proved.len().min(PAGE);
        let contents = read_leaf_contents(&*self.log.store, &self.proved.make_contiguous()[..count]).await?;
        let entries = self.proved.drain(..contents.len()).zip(contents).map(|(leaf, content)| {
            self.tree.push(&leaf);
            Entry { leaf, cursor: self.tree.head(), content }
        });
        Ok(entries.collect())
    }

    /// Reads and proves more leaves if none are buffered. This is where a modified leaf is detected, because
    /// `Log::run_once` relies on the stored subtree hashes for older leaves.
    async fn prove_leaves(&mut self) -> Result<(), LogError> {
        let HashedHead { head, fork } = self.hashed.borrow().clone();
        if let Some(why) = fork {
            return Err(LogError::Forked(why));
        }

        let first = self.tree.size();
        if !self.proved.is_empty() || head.size <= first {
            return Ok(());
        }

        let end = head.size.min((first + 1).next_multiple_of(TILE));
        let leaves = self.log.leaves(first..end).await?;
        let mut tree = self.tree.clone();
        for leaf in &leaves {
            tree.push(leaf);
        }

        let proof = Tiles::new(self.log.log_store(), head.size, &self.log.recent_tiles).consistency_proof(end).await?;
        if !head.extends(tree.head(), &proof) {
            return Err(LogError::Forked(format!("its head does not cover the leaves {first} to {}", end - 1)));
        }

        self.proved = leaves.into();
        Ok(())
    }
}

/// Returns the tree that a cursor identifies, or `CursorUnknown` if the stored log does not begin with that tree.
async fn tree_at_cursor(log: &Log, cursor: Head) -> Result<Frontier, LogError> {
    log.tree_at(cursor.size).await?.filter(|tree| tree.head() == cursor).ok_or(LogError::CursorUnknown)
}
