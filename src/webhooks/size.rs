//! Adapts the size limit of posts to the receiver's earlier responses.
//!
//! The parts of a split post get new IDs, which is harmless after a 413 response. A post that got no response may have
//! been processed, however, so it is always retried unchanged: a receiver may detect duplicates by ID alone.

use hyper::StatusCode;

use super::outbox::Post;
use crate::https::HttpsError;

/// The maximum total size of the entries in a post. Some web frameworks reject bodies larger than 100 kB.
const MAX_BYTES: usize = 99_000;
/// The size limit doubles after this many full posts, in case the receiver has been fixed.
const POSTS_TO_GROW: u32 = 100;

pub(super) struct SizeLimit {
    bytes: usize,
    full_posts: u32,
}

impl SizeLimit {
    pub fn new() -> SizeLimit {
        SizeLimit { bytes: MAX_BYTES, full_posts: 0 }
    }

    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn record_accepted(&mut self, post: &Post) {
        self.full_posts += u32::from(!post.is_last);
        if self.full_posts == POSTS_TO_GROW {
            (self.bytes, self.full_posts) = (MAX_BYTES.min(self.bytes * 2), 0);
        }
    }

    /// Lowers the limit to half the post's size if the post was rejected as too large and can be split. Returns whether
    /// it did.
    pub fn shrink(&mut self, post: &Post, error: &HttpsError) -> bool {
        if post.to.size - post.from.size == 1 || !is_too_large(error) {
            return false;
        }
        (self.bytes, self.full_posts) = (post.body.len() / 2, 0);
        true
    }
}

pub(super) fn is_too_large(error: &HttpsError) -> bool {
    matches!(error, HttpsError::Status(status) if *status == StatusCode::PAYLOAD_TOO_LARGE)
}
