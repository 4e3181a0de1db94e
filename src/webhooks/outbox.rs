//! Buffers a webhook's upcoming entries, and groups them into posts.

use std::sync::{Arc, LazyLock};

use anyhow::Context;
use hyper::StatusCode;
use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor};
use sha2::{Digest, Sha256};

use super::Render;
use crate::evidence::Head;
use crate::network::https::HttpsError;
use crate::tlog::feed::{Feed, Start};
use crate::tlog::{Log, LogError};
use crate::{pb, text};

pub(super) const MAX_ENTRIES: usize = 100;

/// One webhook request, containing the entries between two cursors.
pub(super) struct Post {
    pub from: Head,
    pub to: Head,
    /// A `WatchLogResponse`, encoded as JSON.
    pub body: String,
    /// Whether this post reaches the current end of the feed.
    pub is_last: bool,
}

impl Post {
    /// Returns the `webhook-id` header, which is the same on all dealers. It is derived from the tree roots rather than
    /// just the indexes, because after a restore new entries can reuse old indexes.
    pub fn id(&self, webhook: &str) -> String {
        let hash = Sha256::digest([&self.from.root.0[..], &self.to.root.0[..], webhook.as_bytes()].concat());
        format!("msg_{}", hex::encode(&hash[..16]))
    }
}

struct RenderedEntry {
    cursor: Head,
    token: String,
    json: String,
}

/// A cache of the entries after a cursor. It holds little more than one post, however far the receiver is behind.
pub(super) struct Outbox {
    cursor: Head,
    entries: Vec<RenderedEntry>,
    feed: Feed,
    render: Render,
}

impl Outbox {
    pub async fn open(log: Arc<Log>, cursor: Head, render: Render) -> Result<Outbox, LogError> {
        Ok(Outbox { cursor, entries: Vec::new(), feed: Feed::open(log, Start::After(cursor)).await?, render })
    }

    /// Drops the entries before `cursor`. Returns `None` if the cursor is outside the cache, because another dealer has
    /// posted or the database was restored.
    pub fn skip_to(mut self, cursor: Head) -> Option<Outbox> {
        if self.cursor != cursor {
            let last = self.entries.iter().position(|entry| entry.cursor == cursor)?;
            self.entries.drain(..=last);
            self.cursor = cursor;
        }
        Some(self)
    }

    /// Builds the next post. If `end` is set, rebuilds the earlier post that ended at that log index, for a retry.
    /// Returns `None` if this dealer does not have the entries yet.
    pub async fn next_post(&mut self, end: Option<u64>, max_bytes: usize) -> anyhow::Result<Option<Post>> {
        self.fill_buffer().await?;
        let count = match end {
            Some(end) => self.entries.iter().position(|entry| entry.cursor.size == end).map_or(0, |last| last + 1),
            None => count_entries_that_fit(self.entries.iter().map(|entry| entry.json.len()), max_bytes),
        };
        let entries = &self.entries[..count];
        let list = entries.iter().map(|entry| entry.json.as_str()).collect::<Vec<_>>().join(",");
        Ok(entries.last().map(|last| Post {
            from: self.cursor,
            to: last.cursor,
            body: format!(r#"{{"entries":[{list}],"resumeToken":"{}"}}"#, last.token),
            is_last: count == self.entries.len(),
        }))
    }

    /// Returns the log index at which a post of at most `max_bytes` would end.
    pub fn end_index_within(&self, max_bytes: usize) -> u64 {
        self.cursor.size + count_entries_that_fit(self.entries.iter().map(|entry| entry.json.len()), max_bytes) as u64
    }

    /// Buffers more entries than fit into one post, if the feed has that many. A post that uses up the buffer has then
    /// reached the end of the feed.
    async fn fill_buffer(&mut self) -> anyhow::Result<()> {
        while self.entries.len() <= MAX_ENTRIES {
            let page = match self.feed.read_next_page().await {
                Ok(page) if page.is_empty() => break,
                Err(LogError::TooNew(_)) if !self.entries.is_empty() => break,
                read => read?,
            };
            let cursors: Vec<Head> = page.iter().map(|entry| entry.cursor).collect();
            for (entry, cursor) in (self.render)(page, self.feed.cursor()).entries.into_iter().zip(cursors) {
                let json =
                    entry_to_json(&entry).with_context(|| format!("cannot encode entry {} as JSON", entry.index))?;
                self.entries.push(RenderedEntry { cursor, token: entry.resume_token, json });
            }
        }
        Ok(())
    }
}

/// Returns how many entries with these lengths fit into one post. The first entry is always included.
fn count_entries_that_fit(lengths: impl Iterator<Item = usize>, max_bytes: usize) -> usize {
    let mut total = 0;
    let mut count = 0;
    for length in lengths.take(MAX_ENTRIES) {
        let is_first = total == 0;
        total += length;
        if !is_first && total > max_bytes {
            break;
        }
        count += 1;
    }
    count
}

static ENTRY_DESCRIPTOR: LazyLock<Option<MessageDescriptor>> = LazyLock::new(|| {
    DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).ok()?.get_message_by_name("razz.dealer.v1.LogEntry")
});

fn entry_to_json(entry: &pb::LogEntry) -> Option<String> {
    let message = DynamicMessage::decode(ENTRY_DESCRIPTOR.clone()?, entry.encode_to_vec().as_slice()).ok()?;
    let json = serde_json::to_string(&message).ok()?;
    // Add `index` explicitly for entry 0, because protobuf JSON omits zero values and a receiver may require the field.
    let json = if entry.index == 0 { json.replacen('{', r#"{"index":"0","#, 1) } else { json };
    Some(text::escape_json(&json).to_string())
}

/// The maximum total size of the entries in a post. Some web frameworks reject bodies larger than 100 kB.
const MAX_BYTES: usize = 99_000;
/// The size limit doubles after this many full posts are accepted, in case the receiver's own limit has been raised.
const POSTS_TO_GROW: u32 = 100;

/// The size limit of posts, which adapts to the receiver's earlier responses.
///
/// A post is split only after a 413 response, because its parts get new IDs. A post that got no response is always
/// retried unchanged: the receiver may have processed it, and may detect duplicates by ID alone.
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
    /// the limit was lowered.
    pub fn shrink_if_post_too_large(&mut self, post: &Post, error: &HttpsError) -> bool {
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

#[cfg(test)]
mod tests {
    #[test]
    fn webhook_batch_is_limited_by_entry_count_and_size() {
        const MAX_BYTES: usize = 99_000;
        // Each case has the bytes of an entry, the entries that wait, and those that are posted.
        let cases = [
            (200, 0, 0),
            (200, 7, 7),
            // A post has at most 100 entries.
            (200, 101, 100),
            (2_000, 101, MAX_BYTES / 2_000),
            // The first entry is posted even if it is too long.
            (200_000, 2, 1),
        ];

        for (length, waiting, posted) in cases {
            assert_eq!(super::count_entries_that_fit(std::iter::repeat_n(length, waiting), MAX_BYTES), posted);
        }
    }
}
