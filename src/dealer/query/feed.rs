//! Streams the feed to a caller, acquiring a permit for each read and sending heartbeats.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;

use super::attribution::Attribution;
use crate::dealer::Dealer;
use crate::dealer::cancel::run_to_completion;
use crate::dealer::error::DealerError;
use crate::evidence::Head;
use crate::telemetry::LineClass;
use crate::tlog::feed::{Content, Entry, Feed, Start};

/// The maximum time between two messages.
const HEARTBEAT: Duration = Duration::from_secs(15);

/// A stream of the log's entries.
///
/// Each read runs in a separate task, because the stream is not polled while its caller is slow. A read inside the
/// stream would then stall while holding its permit and its connection.
pub(crate) struct LogWatch {
    dealer: Arc<Dealer>,
    feed: Feed,
    has_begun: bool,
}

impl Dealer {
    /// Opens a stream of the log's entries. No deck keys are needed.
    pub(crate) async fn watch_log(self: Arc<Self>, start: Start) -> Result<LogWatch, DealerError> {
        run_to_completion(async move {
            let permit = self.state.permits.acquire_list().await?;
            let feed = Feed::open(Arc::clone(&self.log), start).await?;
            drop(permit);
            Ok(LogWatch { dealer: self, feed, has_begun: false })
        })
        .await
    }
}

impl LogWatch {
    /// Returns the cursor that resumes after all entries returned so far.
    pub fn cursor(&self) -> Head {
        self.feed.cursor()
    }

    /// Returns the next entries, their actors, and this stream. An empty list of entries is a heartbeat. The list of
    /// actors is empty unless `with_actors` is set. The first call does not wait for new entries.
    pub async fn next(
        mut self,
        with_actors: bool,
    ) -> Result<(Vec<Entry>, Vec<Option<Attribution>>, LogWatch), DealerError> {
        if std::mem::replace(&mut self.has_begun, true)
            && timeout(HEARTBEAT, self.feed.wait_until_ready()).await.is_err()
        {
            return Ok((Vec::new(), Vec::new(), self));
        }

        run_to_completion(async move {
            let permit = self.dealer.state.permits.acquire_list().await?;
            let entries = self.feed.read_next_page().await?;
            let actors = if with_actors { self.dealer.attribute_log_entries(&entries).await? } else { Vec::new() };
            drop(permit);

            entries.iter().for_each(log_if_unreadable);
            Ok((entries, actors, self))
        })
        .await
    }
}

/// Logs an error if the entry is unreadable, because the operator needs to know about damaged data.
fn log_if_unreadable(entry: &Entry) {
    if let Content::Unreadable { subject, fault } = &entry.content
        && LineClass::Storage.admit("ENTRY_UNREADABLE", &entry.index().to_string())
    {
        let subject = subject.as_ref().map(tracing::field::display);
        tracing::error!(index = entry.index(), subject, "an entry of the log cannot be read: {fault}");
    }
}
