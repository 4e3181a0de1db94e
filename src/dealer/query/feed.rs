//! The feed as a stream for a caller: with permits for its reads, and with heartbeats.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;

use super::attribution::Attribution;
use crate::dealer::Dealer;
use crate::dealer::cancel::to_the_end;
use crate::dealer::error::DealerError;
use crate::evidence::Head;
use crate::tlog::feed::{Content, Entry, Feed, Start};

/// The longest time without a message.
const HEARTBEAT: Duration = Duration::from_secs(15);

/// A stream of the log's entries.
///
/// Each read runs in a task of its own. The stream of a slow caller is not polled, and a read that stopped with it
/// would keep its permit and its connection.
pub(crate) struct LogWatch {
    dealer: Arc<Dealer>,
    feed: Feed,
    has_begun: bool,
}

impl Dealer {
    /// Begins a stream of the log. It needs no deck keys.
    pub(crate) async fn watch_log(self: Arc<Self>, start: Start) -> Result<LogWatch, DealerError> {
        to_the_end(async move {
            let permit = self.state.permits.list().await?;
            let feed = Feed::open(Arc::clone(&self.log), start).await?;
            drop(permit);
            Ok(LogWatch { dealer: self, feed, has_begun: false })
        })
        .await
    }
}

impl LogWatch {
    /// Continues after all entries that were returned.
    pub fn cursor(&self) -> Head {
        self.feed.cursor()
    }

    /// The next entries, or none as a heartbeat. The first call does not wait for any. The second list has the actor
    /// of each entry, or is empty if they are not wanted.
    pub async fn next(
        mut self,
        with_actors: bool,
    ) -> Result<(Vec<Entry>, Vec<Option<Attribution>>, LogWatch), DealerError> {
        if std::mem::replace(&mut self.has_begun, true) && timeout(HEARTBEAT, self.feed.ready()).await.is_err() {
            return Ok((Vec::new(), Vec::new(), self));
        }
        to_the_end(async move {
            let permit = self.dealer.state.permits.list().await?;
            let entries = self.feed.read().await?;
            let actors = if with_actors { self.dealer.entry_actors(&entries).await? } else { Vec::new() };
            drop(permit);
            entries.iter().for_each(report_fault);
            Ok((entries, actors, self))
        })
        .await
    }
}

/// An entry that cannot be read is damage, so the operator must hear of it.
fn report_fault(entry: &Entry) {
    if let Content::Unreadable { subject, fault } = &entry.content {
        let subject = subject.as_ref().map(tracing::field::display);
        tracing::error!(index = entry.index(), subject, "an entry of the log cannot be read: {fault}");
    }
}
