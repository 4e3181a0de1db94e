//! How large a post may be, by what the receiver did with earlier ones.
//!
//! The parts of a split post have new ids. After a 413 that is harmless. But a post without an answer may have been
//! booked, so it is first repeated as it is: the receiver can then recognize its id.

use hyper::StatusCode;

use super::outbox::Post;
use crate::evidence::Head;
use crate::https::HttpsError;

/// For the entries of a post. Some web frameworks refuse bodies of more than 100 kB.
const MAX_BYTES: usize = 99_000;
/// Hardly any receiver fails on a post of this size.
const SMALL_BYTES: usize = 4_096;
/// A post of an untried size is split after so many attempts in a row without an answer.
const ATTEMPTS_IF_UNTRIED: u32 = 5;
/// For other posts, an outage is far more likely. This is about an hour.
const ATTEMPTS: u32 = 60;
/// The limit doubles after so many full posts: the receiver may have been repaired.
const POSTS_TO_GROW: u32 = 100;

pub(super) struct SizeLimit {
    bytes: usize,
    largest_accepted: usize,
    full_posts: u32,
    /// The start of the posts that have no answer, and their number.
    unanswered: (Head, u32),
}

impl SizeLimit {
    pub fn new() -> SizeLimit {
        SizeLimit { bytes: MAX_BYTES, largest_accepted: 0, full_posts: 0, unanswered: (Head::default(), 0) }
    }

    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn note_accepted(&mut self, post: &Post) {
        self.largest_accepted = self.largest_accepted.max(post.body.len());
        self.full_posts += u32::from(!post.is_last);
        if self.full_posts == POSTS_TO_GROW {
            (self.bytes, self.full_posts) = (MAX_BYTES.min(self.bytes * 2), 0);
        }
    }

    /// Halves the limit if the post seems to have failed by its size, and can be split. Returns whether it did.
    pub fn shrink(&mut self, post: &Post, error: &HttpsError) -> bool {
        let before = if self.unanswered.0 == post.from { self.unanswered.1 } else { 0 };
        self.unanswered = (post.from, if is_unanswered(error) { before.saturating_add(1) } else { 0 });
        let is_untried = post.body.len() > self.largest_accepted.max(SMALL_BYTES);
        let is_given_up = self.unanswered.1 >= if is_untried { ATTEMPTS_IF_UNTRIED } else { ATTEMPTS };
        if post.to.size - post.from.size == 1 || !(is_given_up || is_too_large(error)) {
            return false;
        }
        if is_given_up {
            // Its entries have changed their id anyway, so the next part is split at its first failure.
            self.unanswered.1 = ATTEMPTS;
        }
        (self.bytes, self.full_posts) = (post.body.len() / 2, 0);
        self.largest_accepted = self.largest_accepted.min(self.bytes);
        true
    }
}

pub(super) fn is_too_large(error: &HttpsError) -> bool {
    matches!(error, HttpsError::Status(status) if *status == StatusCode::PAYLOAD_TOO_LARGE)
}

/// Whether time ran out, or the receiver hung up. A refused connection says nothing about the size.
fn is_unanswered(error: &HttpsError) -> bool {
    match error {
        HttpsError::Timeout(_) => true,
        HttpsError::Status(status) => [StatusCode::REQUEST_TIMEOUT, StatusCode::GATEWAY_TIMEOUT].contains(status),
        other => ["closed", "reset", "Broken pipe"].iter().any(|word| other.to_string().contains(word)),
    }
}
