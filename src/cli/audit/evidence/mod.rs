//! `razz-dealer evidence`: writes the evidence file of a hand.

mod folder;
mod without_receipt;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context;
use tokio::time::sleep;
use uuid::Uuid;

use super::opening::OpeningArgs;
use super::output::Output;
use super::source::{Source, SourceArgs, reason};
use crate::cli::args::database::Mode;
use crate::cli::args::parse_hand;
use crate::cli::args::{log_keys, parse_player};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::files::{PRIVATE, SHARED};
use crate::cli::output::{in_words, warn};
use crate::config::{DatabaseUrl, LogKeysConfig};
use crate::engine::PlayerId;
use crate::evidence::Signer;
use crate::pb;
use crate::store::sqlite;

/// The timeout for fetching one hand or one page of hands, with `--receipts`.
const PATIENCE: Duration = Duration::from_secs(30);
/// The delay before retrying a request that was rate-limited, or whose hand is not in the signed log yet.
const PAUSE: Duration = Duration::from_millis(250);
/// The number of retries after which the command tells the user why it is waiting.
const PAUSES_IN_SILENCE: u32 = 8;
/// The number of retries after which the command gives up. They take 15 seconds in total.
const MAX_PAUSES: u32 = 60;

/// Options of `evidence`.
#[derive(Clone, Debug, clap::Args)]
#[command(override_usage = "razz-dealer evidence [OPTIONS] --out <FILE> <HAND_ID>
       razz-dealer evidence [OPTIONS] --out <FOLDER> --receipts <FILE>...")]
#[command(after_help = "\
An evidence file contains the hand's records, a proof that they are in the signed log, and proofs of the hidden cards
that the viewer may see. Check it with `razz-dealer verify`. A file with hidden cards is readable only by its owner.

A hand reaches the signed log within a second of its end, and the command waits up to 15 seconds for that. With
--database, the command signs the log itself if it has the signing key, either from --tlog-key-file or from the key
file beside an SQLite database. If a dealer is using the SQLite database, the dealer signs instead, and --open requires
--connect.

Exit codes: 0 the file was written, 1 the records or the log were changed, 2 wrong usage, the file already exists, the
hand is unknown or still open, or the log was never started, 3 the service or the database is unavailable, or the hand
did not reach the log in time.

With --receipts, the command writes one file for each hand, as the receipt's player sees it. It skips existing files,
and reports each hand that it cannot fetch. It also searches all tables for the player's hands without a receipt,
starting one day before the first receipt. It prints those hands, and lists them for `verify` in
hands-without-receipts.txt.
Exit codes: 0 no hand is missing, 1 a hand was refused or its receipt has no ID, 2 wrong usage, unusable files or an
invalid token, 3 the missing hands are still open or unavailable, so run the command again later.")]
pub(in crate::cli) struct EvidenceArgs {
    /// The ID of the hand.
    #[arg(value_name = "HAND_ID", value_parser = parse_hand, required_unless_present = "receipts")]
    hand: Option<Uuid>,
    /// Fetch the evidence of all hands in these receipt files, as written by `razz-dealer cut`, for example. --out must
    /// then be a folder.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    #[arg(conflicts_with_all = ["hand", "as_player", "open", "reason", "auditor", "quiet"])]
    receipts: Vec<PathBuf>,
    /// The file to write, or `-` for standard output. An existing file is not overwritten.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Include the hidden cards that this player may see. Requires the platform role. With a player's token, that
    /// player's cards are included automatically.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player)]
    as_player: Option<PlayerId>,
    #[command(flatten)]
    opening: OpeningArgs,
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    log_keys: LogKeysConfig,
}

impl EvidenceArgs {
    /// Returns the keys with which `serve` would sign this database's log.
    fn log_keys(&self, url: &DatabaseUrl) -> anyhow::Result<Vec<Signer>> {
        let configured = log_keys::configured(&self.log_keys)?;
        if configured.is_empty() { log_keys::beside(url) } else { Ok(configured) }
    }
}

/// Writes the evidence file, or a folder of them with `--receipts`, and returns the exit code.
pub(in crate::cli) async fn run(args: &EvidenceArgs) -> anyhow::Result<u8> {
    let Some(hand) = args.hand else { return Box::pin(folder::run(args)).await };
    // Open the output first, because a deck opening is recorded permanently even if the file cannot be written.
    let output = Output::open(&args.out, PRIVATE)?;
    let mut source = args.source.open_with(args.opening.mode_or(Mode::Read), |url| args.log_keys(url)).await?;
    let written = write(args, hand, &mut source, output).await;
    source.close().await;
    match written {
        Err(error) if ["RECORD_DAMAGED", "LOG_FORKED"].contains(&reason(&error).as_str()) => {
            warn(&format!("there is no evidence: {}", in_words(&error)));
            Ok(FINDING)
        }
        written => written.map(|()| CLEAN),
    }
}

async fn write(args: &EvidenceArgs, hand: Uuid, source: &mut Source, mut output: Output) -> anyhow::Result<()> {
    let ask = pb::GetEvidenceRequest {
        hand_id: hand.to_string(),
        as_player: args.as_player.as_ref().map(ToString::to_string).unwrap_or_default(),
        open_deck: args.opening.options(source).await?,
    };
    let answer = when_logged(args, source, &ask).await?;
    let is_file = matches!(output, Output::File(..));
    if is_file && !answer.confidential {
        output = Output::open(&args.out, SHARED)?;
    }
    output.append(&answer.evidence)?;
    output.publish()?;

    let file = if is_file { args.out.display().to_string() } else { "FILE".to_owned() };
    if answer.confidential {
        warn("the evidence contains hidden cards");
    }
    say_how_to_check(source, &file).await;
    Ok(())
}

async fn say_how_to_check(source: &mut Source, arguments: &str) {
    warn(&format!("check it with: razz-dealer verify {arguments} --verifier-key KEY"));
    warn("KEY is the verifier key that the house has published");
    // Ignore errors: the evidence is already written, and the keys are only a hint.
    let latest = source.get_checkpoint(pb::GetCheckpointRequest::default()).await.unwrap_or_default();
    for key in latest.verifier_keys {
        warn(&format!("the dealer reports its verifier key as {key}"));
    }
}

/// Fetches the evidence, waiting until a signed checkpoint covers the hand.
async fn when_logged(
    args: &EvidenceArgs,
    source: &mut Source,
    ask: &pb::GetEvidenceRequest,
) -> anyhow::Result<pb::GetEvidenceResponse> {
    let is_early = |answer: &anyhow::Result<_>| is_refused(answer, "NOT_LOGGED_YET");
    let mut answer = source.get_evidence(ask.clone()).await;
    if is_early(&answer) {
        Box::pin(reopen_to_sign(args, source)).await.context("the hand is not in the signed log yet")?;
    }
    if let Source::Database { direct, url, .. } = source {
        let (has_key, is_sqlite) = (direct.0.log().verifiers().count() > 0, matches!(url, DatabaseUrl::Sqlite(_)));
        let is_writer = !direct.0.store().is_shared();
        let is_alone = is_writer || matches!(url, DatabaseUrl::Sqlite(path) if !sqlite::has_writer(path));
        if is_alone && !has_key && is_refused(&answer, "LOG_NOT_SIGNED") {
            anyhow::bail!("database {url}: its log is not signed: run `razz-dealer serve` once, which starts the log");
        }
        // Sign the log here if possible. With SQLite, only the one process that writes to the file can do so.
        if has_key && (is_writer || !is_sqlite) && is_early(&answer) {
            direct.catch_up_log().await?;
            answer = source.get_evidence(ask.clone()).await;
        }
        // No dealer is running that could sign the log, so waiting would not help.
        if is_alone && is_early(&answer) {
            return answer.context("the log's signing key is missing: pass it with --tlog-key-file");
        }
    }
    for pauses in 0..MAX_PAUSES {
        if !is_early(&answer) {
            break;
        }
        if pauses == PAUSES_IN_SILENCE {
            warn("waiting for a dealer to sign the log");
        }
        sleep(PAUSE).await;
        answer = source.get_evidence(ask.clone()).await;
    }
    answer
}

/// Reopens an SQLite database for writing, if this command has the log's signing key and no dealer is using the file.
async fn reopen_to_sign(args: &EvidenceArgs, source: &mut Source) -> anyhow::Result<()> {
    let Source::Database { direct, url: DatabaseUrl::Sqlite(path), .. } = source else { return Ok(()) };
    if direct.0.log().verifiers().count() == 0 || sqlite::has_writer(path) {
        return Ok(());
    }
    // Check the read-only flag explicitly, because root could write to the file regardless.
    if path.metadata()?.permissions().readonly() {
        return Err(sqlite::read_only(path).into());
    }
    direct.0.store().close().await;
    *source = args.source.open_with(Mode::WriteIfAlone, |url| args.log_keys(url)).await?;
    Ok(())
}

fn is_refused<T>(answer: &anyhow::Result<T>, why: &str) -> bool {
    answer.as_ref().is_err_and(|error| reason(error) == why)
}
