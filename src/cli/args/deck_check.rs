//! Decides whether `reconcile` and `backup` check the decks, and with which keys.

use anyhow::{Context, ensure};

use crate::cli::args::{deck_keys, room_config};
use crate::cli::output::{format_error_chain, warn};
use crate::config::{DatabaseUrl, KeysConfig, parse_switch};
use crate::fairness::SealingKeys;
use crate::keyfile::KeyFileError;

/// The options for checking the decks.
#[derive(Clone, Copy, Debug, clap::Args)]
pub(in crate::cli) struct DeckCheckArgs {
    /// Decrypt each deck, and compare it with its commitment. This is the default if there are keys where `serve` looks
    /// for them. With this option, it is an error if there are none. --check-decks=false skips the decks.
    #[arg(long, value_name = "BOOL", value_parser = parse_choice)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    check_decks: Option<Choice>,
    /// Report decks that the keys do not open as a finding. This is the default if there are keys. With this option, it
    /// is an error if there are none. With --require-all-decks=false, a destroyed deck can pass as "not checked".
    #[arg(long, env = "RAZZ_REQUIRE_ALL_DECKS", value_name = "BOOL", value_parser = parse_choice)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    require_all_decks: Option<Choice>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Choice {
    On,
    Off,
    /// Scripts often pass on an unset variable as an empty one, which must not turn a check off.
    Empty,
}

fn parse_choice(text: &str) -> Result<Choice, String> {
    if text.is_empty() {
        return Ok(Choice::Empty);
    }
    Ok(if parse_switch(text)? { Choice::On } else { Choice::Off })
}

impl DeckCheckArgs {
    pub fn validate(self) -> anyhow::Result<()> {
        ensure!(
            self.is_enabled() || !self.is_demanded(),
            "--check-decks=false conflicts with --require-all-decks (RAZZ_REQUIRE_ALL_DECKS): use only one of them"
        );
        Ok(())
    }

    pub fn is_enabled(self) -> bool {
        self.check_decks != Some(Choice::Off)
    }

    /// Whether the user has asked for the check, so that it must not be skipped.
    pub fn is_demanded(self) -> bool {
        [self.check_decks, self.require_all_decks].contains(&Some(Choice::On))
    }

    /// Whether a deck that the keys do not open is a finding.
    pub fn requires_all_decks(self) -> bool {
        self.is_enabled() && self.require_all_decks != Some(Choice::Off)
    }

    /// Loads the keys that `serve` would use. Returns `None` if the decks are not to be checked, or if this user has no
    /// keys. `needs_keys` makes the latter an error, as the two options do.
    pub fn load_keys(
        self,
        url: &DatabaseUrl,
        config: &KeysConfig,
        needs_keys: bool,
    ) -> anyhow::Result<Option<SealingKeys>> {
        if !self.is_enabled() {
            return Ok(None);
        }

        let found = deck_keys::available_keys(url, &room_config::deck_key_files(url, config));

        if needs_keys || self.is_demanded() {
            let option = match (self.check_decks, self.require_all_decks) {
                (_, Some(Choice::On)) => "--require-all-decks (RAZZ_REQUIRE_ALL_DECKS)",
                _ => "--check-decks",
            };
            let remedy = format!("{option} needs the deck keys: add --key-file, or the dealer's --config");
            return found?.context(remedy).map(Some);
        }

        match found {
            Err(error) if is_out_of_reach(&error) => {
                warn(&format!("the decks will not be checked: {}", format_error_chain(&error)));
                Ok(None)
            }
            found => found.context("the decks cannot be checked (--check-decks=false skips them)"),
        }
    }
}

/// Whether a key file is missing or unreadable. An auditor can have the dealer's settings without access to its keys.
fn is_out_of_reach(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), None | Some(KeyFileError::Unreadable { .. }))
}
