//! How large a post may be, by what the receiver did with earlier ones.
//!
//! The parts of a split post have new ids. After a 413 that is harmless. But a post without an answer may have been
//! booked, so it is always repeated as it is: a receiver may recognize duplicates by the id alone.

use hyper::StatusCode;

use super::outbox::Post;
use crate::https::HttpsError;

/// For the entries of a post. Some web frameworks refuse bodies of more than 100 kB.
const MAX_BYTES: usize = 99_000;
/// The limit doubles after so many full posts: the receiver may have been repaired.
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

    pub fn note_accepted(&mut self, post: &Post) {
        self.full_posts += u32::from(!post.is_last);
        if self.full_posts == POSTS_TO_GROW {
            (self.bytes, self.full_posts) = (MAX_BYTES.min(self.bytes * 2), 0);
        }
    }

    /// Halves the limit if the post was refused for its size, and can be split. Returns whether it did.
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
