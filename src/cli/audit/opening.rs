//! The options with which an auditor opens a deck, and the `OpenDeck` call.

use uuid::Uuid;

use super::source::HandSource;
use crate::cli::args::database::Mode;
use crate::world::World;
use crate::{os, pb};

/// Options for opening a hand's deck.
#[derive(Clone, Debug, clap::Args)]
pub struct OpeningArgs {
    /// Open the whole deck of a finished hand. Requires the auditor role. Your name, the time and the reason are
    /// recorded.
    #[arg(long, visible_alias = "deck", requires = "reason")]
    open: bool,
    /// The reason for opening the deck, in up to 200 characters.
    #[arg(long, value_name = "TEXT", requires = "open")]
    reason: Option<String>,
    /// The name of the person who opens the deck. Defaults to the name in the token or certificate, or else to your
    /// login name.
    #[arg(long, value_name = "NAME", requires = "open")]
    auditor: Option<String>,
    /// Do not notify the table's watchers that the deck was opened. The opening is still recorded.
    #[arg(long, requires = "open")]
    quiet: bool,
}

impl OpeningArgs {
    /// Returns `Mode::Write` if a deck will be opened, because the opening must be recorded. Without `--open`, returns
    /// the `otherwise` argument.
    pub(super) const fn database_mode(&self, otherwise: Mode) -> Mode {
        if self.open { Mode::Write } else { otherwise }
    }

    /// Builds the options for opening the deck, or returns `None` without `--open`. Reuse the result for retries: it
    /// contains the idempotency key, so the opening is recorded only once.
    pub(super) async fn build_open_deck_options(
        &self,
        source: &HandSource,
    ) -> anyhow::Result<Option<pb::OpenDeckOptions>> {
        if !self.open {
            return Ok(None);
        }
        let Some(reason) = self.reason.clone() else { return Ok(None) };

        let opened_by = match &self.auditor {
            Some(auditor) => auditor.clone(),
            None => source.caller_name().await?.unwrap_or_else(os::login_name),
        };
        let options = pb::OpenDeckOptions { opened_by, reason, request_id: String::new(), quiet: self.quiet };
        with_new_request_id(options).map(Some)
    }
}

/// Returns the same options for another opening.
pub(super) fn with_new_request_id(options: pb::OpenDeckOptions) -> anyhow::Result<pb::OpenDeckOptions> {
    Ok(pb::OpenDeckOptions { request_id: hex::encode(World::system().random::<16>()?), ..options })
}

/// Calls `OpenDeck`.
pub(super) async fn open_deck(
    source: &HandSource,
    hand: Uuid,
    options: pb::OpenDeckOptions,
) -> anyhow::Result<pb::OpenDeckResponse> {
    let pb::OpenDeckOptions { opened_by, reason, request_id, quiet } = options;
    let hand_id = hand.to_string();
    source.call(pb::OpenDeckRequest { hand_id, opened_by, reason, request_id, quiet }).await
}
