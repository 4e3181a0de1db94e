//! Captures the warnings that the server sends during a commit. sqlx only logs them, and does not return them.
//!
//! One warning matters: if a commit is cancelled while it waits for the standby, the server warns but reports success.
//! That commit is lost if the standby then takes over. The test `unreplicated_commit_is_not_acknowledged`
//! fails if a new version of sqlx logs the warning differently.

use std::cell::RefCell;
use std::fmt::Debug;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::LazyLock;

use tracing::field::{Field, Visit};
use tracing::level_filters::{LevelFilter, STATIC_MAX_LEVEL};
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::Interest;
use tracing::{Dispatch, Event, Level, Metadata, Subscriber, dispatcher};

/// The log target under which sqlx reports the server's notices and warnings.
const NOTICE_TARGET: &str = "sqlx::postgres::notice";

/// Why this build must not write to a server with a synchronous standby, or `None` if it may. Any crate of the program
/// can turn on a feature of `tracing` that removes the log line that [`capture_warning`] needs.
pub(super) const SYNCHRONOUS_REFUSAL: Option<&str> = match STATIC_MAX_LEVEL {
    LevelFilter::OFF => Some(
        "this program was built with the feature `max_level_off` or `release_max_level_off` of `tracing`, so it cannot \
         tell whether the synchronous standby has a commit, and does not write: remove that feature",
    ),
    LevelFilter::ERROR => Some(
        "this program was built with the feature `max_level_error` or `release_max_level_error` of `tracing`, so it \
         cannot tell whether the synchronous standby has a commit, and does not write: remove that feature",
    ),
    _ => None,
};

/// The first dispatcher captures warnings. The second is never used, but must exist: with only one dispatcher,
/// `tracing` asks just the thread's default subscriber whether a callsite is enabled, and caches the result. A single
/// warning outside [`capture_warning`] would then disable all later warnings.
static DISPATCHERS: LazyLock<[Dispatch; 2]> =
    LazyLock::new(|| [Dispatch::new(WarningCapture), Dispatch::new(WarningCapture)]);

thread_local! {
    /// The warning that was captured during the current poll.
    static LAST_WARNING: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Runs `work` and returns its result with the server's last warning, if any. Other log lines from sqlx are discarded
/// meanwhile.
pub(super) async fn capture_warning<T>(
    work: impl Future<Output = Result<T, sqlx::Error>>,
) -> Result<(T, Option<String>), sqlx::Error> {
    let mut work = pin!(work);
    let mut warning = None;
    let output = poll_fn(|context| {
        let polled = dispatcher::with_default(&DISPATCHERS[0], || work.as_mut().poll(context));
        warning = LAST_WARNING.take().or(warning.take());
        polled
    });
    let output = output.await?;
    Ok((output, warning))
}

/// A `tracing` subscriber that captures the server warnings that sqlx logs.
struct WarningCapture;

impl Subscriber for WarningCapture {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        if self.enabled(metadata) { Interest::always() } else { Interest::never() }
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.target() == NOTICE_TARGET && *metadata.level() <= Level::WARN
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::WARN)
    }

    fn event(&self, event: &Event<'_>) {
        event.record(&mut MessageVisitor);
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

/// A field visitor that saves a log line's message in `LAST_WARNING`.
struct MessageVisitor;

impl Visit for MessageVisitor {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        if field.name() == "message" {
            LAST_WARNING.set(Some(format!("{value:?}")));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn warning_outside_commit_does_not_hide_later_warnings() {
        let warn = || tracing::warn!(target: NOTICE_TARGET, "not replicated");
        // The first capture creates `DISPATCHERS`.
        assert_eq!(capture_warning(async { Ok(()) }).await.expect("done").1, None);

        // Nothing captures this warning, but `tracing` must not cache its callsite as disabled.
        warn();
        let warned = capture_warning(async {
            warn();
            Ok(())
        });

        assert_eq!(warned.await.expect("done").1.as_deref(), Some("not replicated"));
    }
}
