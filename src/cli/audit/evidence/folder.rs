//! `razz-dealer evidence --receipts`: writes the evidence of all hands of a player to a folder.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Context;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tokio::time::error::Elapsed;
use tokio::time::{sleep, timeout};

use super::without_receipt::{PlayedHand, report_hands_without_receipt};
use super::{EvidenceArgs, FETCH_TIMEOUT, RETRY_DELAY, has_error_reason, print_verify_hint, sign_or_wait_for_evidence};
use crate::cli::args::database::Mode;
use crate::cli::args::error_hints;
use crate::cli::audit::source::{HandSource, error_reason};
use crate::cli::audit::verify::read_receipts;
use crate::cli::exit::{CLEAN, FINDING, UNAVAILABLE, exit_code};
use crate::cli::files::{self, AtomicFile, DEFAULT_MODE, PRIVATE_MODE};
use crate::cli::output::{format_error_chain, warn};
use crate::evidence::receipts::Receipts;
use crate::os::shell_quote;
use crate::pb;

/// The characters that are percent-encoded in file names, because a player ID can contain slashes.
const ESCAPED_CHARS: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
/// The number of consecutive unavailable hands after which fetching stops. The remaining hands are reported as missing.
const MAX_UNAVAILABLE: u32 = 3;

#[derive(Default)]
struct Counts {
    written: usize,
    existing: usize,
    /// The number of missing hands that a later run may be able to fetch.
    postponed: usize,
    /// The number of hands that the dealer refused to return, or whose ID is not in the receipts.
    failed: usize,
}

pub(super) async fn run(args: &EvidenceArgs) -> anyhow::Result<u8> {
    anyhow::ensure!(args.out != Path::new("-"), "with --receipts, --out must be a folder");
    let receipts = read_receipts(&args.receipts)?;
    files::create_folders(&args.out).with_context(|| format!("folder {}", args.out.display()))?;
    let mut source = args.source.open_with_log_keys(Mode::Read, |url| args.log_keys(url)).await?;
    let code = Box::pin(write_evidence_files(args, &mut source, &receipts)).await;
    source.close().await;
    code
}

async fn write_evidence_files(args: &EvidenceArgs, source: &mut HandSource, receipts: &Receipts) -> anyhow::Result<u8> {
    let hands_without_receipt = Box::pin(report_hands_without_receipt(source, receipts, &args.out)).await?;

    let mut counts = Counts { failed: warn_about_unknown_hands(receipts), ..Counts::default() };
    let mut unavailable_in_a_row = 0;
    for ((table, number), id, player) in hands_to_fetch(receipts, hands_without_receipt) {
        let player = player.as_str();
        let path = args.out.join(format!("{id}-{}.json", utf8_percent_encode(player, ESCAPED_CHARS)));
        let warn_missing = |why: &str| warn(&format!("no evidence for hand {number} of table {table} ({id}): {why}"));

        if path.is_file() {
            counts.existing += 1;
            continue;
        }
        if unavailable_in_a_row == MAX_UNAVAILABLE {
            warn_missing("not requested, because the previous hands were unavailable");
            counts.postponed += 1;
            continue;
        }

        let request = pb::GetEvidenceRequest { hand_id: id.to_string(), as_player: player.to_owned(), open_deck: None };
        let response = timeout(FETCH_TIMEOUT, fetch_evidence(args, source, &request))
            .await
            .context("the request timed out")
            .flatten();
        let is_unavailable =
            response.as_ref().is_err_and(|error| error.is::<Elapsed>() || exit_code(error) == UNAVAILABLE);
        unavailable_in_a_row = if is_unavailable { unavailable_in_a_row + 1 } else { 0 };

        match response {
            Ok(response) => {
                save_evidence(&path, &response)?;
                counts.written += 1;
            }
            // An authentication failure is the only error from the dealer that ends the run. `NOT_ALLOWED` must not end
            // it, because the dealer also returns that error for an unknown hand.
            Err(error) if error_reason(&error) == "NOT_AUTHENTICATED" => return Err(error),
            Err(error) => {
                let is_retryable = is_unavailable || error_reason(&error) == "HAND_IN_PROGRESS";
                warn_missing(&format_error_chain(&error_hints::add_hint(error).await));
                if is_retryable {
                    counts.postponed += 1;
                } else {
                    counts.failed += 1;
                }
            }
        }
    }

    print_summary(args, source, &counts).await;
    Ok(match (counts.failed, counts.postponed) {
        (0, 0) => CLEAN,
        (0, _) => UNAVAILABLE,
        _ => FINDING,
    })
}

/// Returns the hands whose ID is in a receipt, and those that the player was dealt into although the receipts say that
/// they were not playing. The summary of `verify` must count both kinds.
fn hands_to_fetch<'a>(receipts: &'a Receipts, hands_without_receipt: Vec<PlayedHand<'a>>) -> BTreeSet<PlayedHand<'a>> {
    let with_receipt = receipts.all().filter_map(|receipt| {
        let table_and_number = (receipt.table, receipt.number);
        Some((table_and_number, receipt.hand()?, &receipt.player))
    });
    let shown_as_not_playing = hands_without_receipt
        .into_iter()
        .filter(|(table_and_number, _, player)| receipts.was_shown_as_not_playing(player, *table_and_number));
    with_receipt.chain(shown_as_not_playing).collect()
}

fn save_evidence(path: &Path, response: &pb::GetEvidenceResponse) -> anyhow::Result<()> {
    let mode = if response.confidential { PRIVATE_MODE } else { DEFAULT_MODE };
    let pending = AtomicFile::with_contents(path, mode, response.evidence.as_bytes());
    pending.and_then(AtomicFile::publish).with_context(|| path.display().to_string())
}

/// Prints the counts, and the command that verifies the folder.
async fn print_summary(args: &EvidenceArgs, source: &HandSource, counts: &Counts) {
    let Counts { written, existing, postponed, failed } = *counts;
    say!("Evidence: {written} written, {existing} already there, {} missing.", postponed + failed);
    if postponed > 0 {
        warn(&format!("run this command again later to retry {postponed} of the missing hands"));
    }

    let receipt_options: Vec<String> =
        args.receipts.iter().map(|path| format!("--receipts {}", shell_quote(path))).collect();
    let arguments = format!("{} {}", shell_quote(&args.out), receipt_options.join(" "));
    // Ignore a timeout, because the message is only a hint.
    let _ = timeout(FETCH_TIMEOUT, print_verify_hint(source, &arguments)).await;
}

/// Warns about each hand whose ID is not in any receipt. Returns the number of such hands, plus the number of partly
/// written receipt lines.
fn warn_about_unknown_hands(receipts: &Receipts) -> usize {
    for (table, number) in receipts.hands_without_id() {
        warn(&format!(
            "no evidence for hand {number} of table {table}: it was not shown to your cutting program, so no receipt \
             has its ID"
        ));
    }
    if receipts.hands_without_id().next().is_some() {
        warn(
            "`razz-dealer hands --table TABLE_ID` lists the IDs of these hands. You did not cut them, so none can \
             count as full",
        );
    }
    receipts.hands_without_id().count() + receipts.torn_line_count()
}

/// Fetches the evidence of a hand, retrying while rate-limited. Fetching many hands soon hits a player's rate limit.
async fn fetch_evidence(
    args: &EvidenceArgs,
    source: &mut HandSource,
    request: &pb::GetEvidenceRequest,
) -> anyhow::Result<pb::GetEvidenceResponse> {
    loop {
        let response = sign_or_wait_for_evidence(args, source, request).await;
        if !has_error_reason(&response, "RATE_LIMITED") {
            return response;
        }
        sleep(RETRY_DELAY).await;
    }
}
