//! Writes the evidence of many hands to a folder. A repeated run skips the files that exist.

use std::path::Path;

use anyhow::Context;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tokio::time::error::Elapsed;
use tokio::time::timeout;

use super::{EvidenceArgs, FETCH_TIMEOUT, print_verify_hint, sign_or_wait_for_evidence};
use crate::cli::args::error_hints;
use crate::cli::audit::opening::with_new_request_id;
use crate::cli::audit::source::{HandSource, error_reason};
use crate::cli::exit::{CLEAN, FINDING, UNAVAILABLE, exit_code};
use crate::cli::output::{format_error_chain, warn};
use crate::cli::progress::ProgressMeter;
use crate::engine::PlayerId;
use crate::os::files::{AtomicFile, DEFAULT_MODE, PRIVATE_MODE};
use crate::os::shell_quote;
use crate::pb;
use crate::pb::ErrorReason;

/// The characters that are percent-encoded in file names, because a player ID can contain slashes.
const ESCAPED_CHARS: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
/// The number of consecutive unavailable hands after which fetching stops. The remaining hands are reported as missing.
const MAX_UNAVAILABLE: u32 = 3;

#[derive(Default)]
pub(super) struct Selection {
    pub hands: Vec<WantedHand>,
    /// The number of further hands that cannot be requested, and that have already been reported.
    pub unknown_count: usize,
    /// The options with which `verify` should check the folder.
    pub verify_options: Vec<String>,
}

pub(super) struct WantedHand {
    pub id: String,
    pub table: String,
    pub number: u64,
    /// The player whose hidden cards to include.
    pub viewer: Option<PlayerId>,
}

impl WantedHand {
    /// The name tells which cards the file has, so that a run never skips a hand because of a file with fewer cards.
    fn file_name(&self, is_deck_open: bool) -> String {
        let viewer = self.viewer.as_ref().map(|id| format!("-{}", utf8_percent_encode(id.as_str(), ESCAPED_CHARS)));
        // The ID comes from the dealer, which must not choose the path.
        let id = utf8_percent_encode(&self.id, ESCAPED_CHARS);
        format!("{id}{}{}.json", viewer.unwrap_or_default(), if is_deck_open { ".open" } else { "" })
    }
}

#[derive(Default)]
struct Counts {
    written: usize,
    existing: usize,
    /// The number of missing hands that a later run may be able to fetch.
    postponed: usize,
    /// The number of hands that the dealer refused to return, or that could not be requested.
    failed: usize,
}

/// Writes the files, prints a summary, and returns the exit code.
pub(super) async fn write_folder(
    args: &EvidenceArgs,
    source: &mut HandSource,
    selection: &Selection,
) -> anyhow::Result<u8> {
    let meter = ProgressMeter::with_words("fetched", "of {len} hands");
    let Counts { written, existing, postponed, failed } =
        meter.show_during(Box::pin(write_files(args, source, selection, &meter))).await?;

    say!("Evidence: {written} written, {existing} already there, {} missing.", postponed + failed);
    if postponed > 0 {
        warn(&format!("run this command again later to retry {postponed} of the missing hands"));
    }
    let arguments = [&[shell_quote(&args.out)], &selection.verify_options[..]].concat().join(" ");
    // Ignore a timeout, because the message is only a hint.
    let _ = timeout(FETCH_TIMEOUT, print_verify_hint(source, &arguments)).await;

    Ok(match (failed, postponed) {
        (0, 0) => CLEAN,
        (0, _) => UNAVAILABLE,
        _ => FINDING,
    })
}

async fn write_files(
    args: &EvidenceArgs,
    source: &mut HandSource,
    selection: &Selection,
    meter: &ProgressMeter,
) -> anyhow::Result<Counts> {
    let opening = args.opening.build_open_deck_options(source).await?;
    let mut counts = Counts { failed: selection.unknown_count, ..Counts::default() };
    let mut unavailable_in_a_row = 0;

    for (done, hand @ WantedHand { id, table, number, viewer }) in (0..).zip(&selection.hands) {
        meter.set_progress(done, selection.hands.len() as u64);
        let path = args.out.join(hand.file_name(opening.is_some()));
        let warn_missing =
            |why: &str| meter.warn(&format!("no evidence for hand {number} of table {table} ({id}): {why}"));

        if path.is_file() {
            counts.existing += 1;
            continue;
        }
        if unavailable_in_a_row == MAX_UNAVAILABLE {
            warn_missing("not requested, because the previous hands were unavailable");
            counts.postponed += 1;
            continue;
        }

        let request = pb::GetEvidenceRequest {
            hand_id: id.clone(),
            as_player: viewer.as_ref().map_or_default(ToString::to_string),
            open_deck: opening.clone().map(with_new_request_id).transpose()?,
        };
        let response = timeout(FETCH_TIMEOUT, sign_or_wait_for_evidence(args, source, &request)).await;
        let response = response.context("the request timed out").flatten();
        let is_unavailable =
            response.as_ref().is_err_and(|error| error.is::<Elapsed>() || exit_code(error) == UNAVAILABLE);
        // A dealer that lacks one hand's key can still answer for other hands.
        let lacks_key = response.as_ref().is_err_and(|error| error_reason(error) == ErrorReason::DeckUnreadable);
        unavailable_in_a_row = if is_unavailable && !lacks_key { unavailable_in_a_row + 1 } else { 0 };

        match response {
            Ok(response) => {
                save_evidence(&path, &response)?;
                counts.written += 1;
            }
            Err(error) if applies_to_all_hands(args, &error) => return Err(error),
            Err(error) => {
                let is_retryable = is_unavailable || error_reason(&error) == ErrorReason::HandInProgress;
                warn_missing(&format_error_chain(&error_hints::add_hint(error).await));
                if is_retryable {
                    counts.postponed += 1;
                } else {
                    counts.failed += 1;
                }
            }
        }
    }
    Ok(counts)
}

/// Whether the error must end the run. With receipts, `NOT_ALLOWED` must not, because a player also gets that error for
/// an unknown hand.
fn applies_to_all_hands(args: &EvidenceArgs, error: &anyhow::Error) -> bool {
    match error_reason(error) {
        ErrorReason::NotAuthenticated => true,
        ErrorReason::NotAllowed | ErrorReason::FieldInvalid | ErrorReason::LogNotSigned => args.receipts.is_empty(),
        _ => false,
    }
}

fn save_evidence(path: &Path, response: &pb::GetEvidenceResponse) -> anyhow::Result<()> {
    let mode = if response.confidential { PRIVATE_MODE } else { DEFAULT_MODE };
    let pending = AtomicFile::with_contents(path, mode, response.evidence.as_bytes());
    pending.and_then(AtomicFile::publish).with_context(|| path.display().to_string())
}
