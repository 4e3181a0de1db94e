//! `razz-dealer evidence`: writes the evidence file of a hand, or a folder of them.

mod folder;
mod selection;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use clap::ArgGroup;
use tokio::time::sleep;
use uuid::Uuid;

use super::opening::OpeningArgs;
use super::output::Output;
use super::source::{HandSource, Location, SourceArgs, error_reason};
use super::verify::read_receipts;
use crate::cli::args::database::{self, Mode};
use crate::cli::args::times::PeriodArgs;
use crate::cli::args::witness::{NO_DECK_KEYS, WitnessOptions};
use crate::cli::args::{log_keys, parse_currency, parse_hand, parse_player, parse_table};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{format_error_chain, warn};
use crate::client::{Call, Status};
use crate::config::{DatabaseUrl, LogKeysConfig, WitnessConfig};
use crate::dealer::DealerError;
use crate::engine::{Currency, PlayerId};
use crate::evidence::Signer;
use crate::keyfile::rotation;
use crate::ledger::TableId;
use crate::os::files::{self, DEFAULT_MODE, PRIVATE_MODE};
use crate::os::shell_quote_if_needed;
use crate::pb;
use crate::pb::ErrorReason;
use crate::store::{StoreError, sqlite};

/// The timeout for fetching one hand or one page of hands for a folder.
const FETCH_TIMEOUT: Duration = Duration::from_secs(30);
/// The delay before a retry, after hitting the rate limit or requesting a hand that is not in the signed log yet.
const RETRY_DELAY: Duration = Duration::from_millis(250);
/// The number of retries after which the command tells the user that it is waiting for the log to be signed.
const SILENT_RETRIES: u32 = 8;
/// The maximum number of retries while a hand is not in the signed log yet. Their delays add up to 15 seconds.
const MAX_RETRIES: u32 = 60;

/// Options of `evidence`.
#[derive(Clone, Debug, clap::Args)]
#[command(override_usage = "razz-dealer evidence [OPTIONS] --out <FILE> <HAND_ID>
       razz-dealer evidence [OPTIONS] --out <FOLDER> --receipts <FILE>...
       razz-dealer evidence [OPTIONS] --out <FOLDER> <--day <DAY>|--from <TIME>|--until <TIME>>")]
#[command(group = ArgGroup::new("period").args(["day", "from", "until"]).multiple(true)
    .conflicts_with_all(["hand", "receipts"]))]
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

With a period or --receipts, the command writes one file for each hand, and reports each hand that it cannot fetch. It
skips existing files, so run it again to continue. A period selects the hands that began in it, in all currencies. With
--open, each hand's opening is recorded.

With --receipts, each file shows the hand as the receipt's player sees it. The command also searches all tables for the
player's hands without a receipt, starting one day before the first receipt. It prints those hands, and lists them for
`verify` in hands-without-receipts.txt.

Exit codes for a folder: 0 no hand is missing, 1 a hand was refused or its receipt has no ID, 2 wrong usage, unusable
files or an unsuitable token, 3 the missing hands are still open or unavailable, so run the command again later.")]
pub(in crate::cli) struct EvidenceArgs {
    /// The ID of the hand.
    #[arg(value_name = "HAND_ID", value_parser = parse_hand, required_unless_present_any = ["receipts", "period"])]
    hand: Option<Uuid>,
    /// Fetch the evidence of all hands in these receipt files, as written by `razz-dealer cut`, for example. --out must
    /// then be a folder.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    #[arg(conflicts_with_all = ["hand", "as_player", "open", "reason", "auditor", "quiet"])]
    receipts: Vec<PathBuf>,
    #[command(flatten)]
    times: PeriodArgs,
    /// With a period, select only the hands that this player was dealt into.
    #[arg(long, value_name = "PLAYER_ID", value_parser = parse_player, requires = "period")]
    #[arg(conflicts_with_all = ["as_player", "hand", "receipts"])]
    player: Option<PlayerId>,
    /// With a period, select only the hands of this table.
    #[arg(long, value_name = "TABLE_ID", value_parser = parse_table, requires = "period")]
    #[arg(conflicts_with_all = ["hand", "receipts"])]
    table: Option<TableId>,
    /// With a period, select only the hands in this currency. `--currency=` selects the default one.
    #[arg(long, value_name = "CURRENCY", value_parser = parse_currency, requires = "period")]
    #[arg(conflicts_with_all = ["hand", "receipts"])]
    currency: Option<Currency>,
    /// The file or folder to write, or `-` for standard output. An existing file is not overwritten.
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
    #[command(flatten)]
    witness: WitnessConfig,
}

impl EvidenceArgs {
    /// Returns the keys with which `serve` would sign this database's log.
    fn log_keys(&self, url: &DatabaseUrl) -> anyhow::Result<Vec<Signer>> {
        let keys = log_keys::load_keys(url, &self.log_keys)?;
        rotation::without_replaced_keys(&keys, &log_keys::list_key_files(Some(url), &self.log_keys))
    }
}

/// Writes the evidence file, or a folder of them, and returns the exit code.
pub(in crate::cli) async fn run(args: &EvidenceArgs) -> anyhow::Result<u8> {
    let Some(hand) = args.hand else { return Box::pin(run_for_folder(args)).await };
    // Create the output file first. Opening a deck is recorded permanently, even if the file then cannot be written.
    let output = Output::open(&args.out, PRIVATE_MODE)?;
    let mut source =
        args.source.open_with_log_keys(args.opening.database_mode(Mode::Read), |url| args.log_keys(url)).await?;
    let written = write_evidence(args, hand, &mut source, output).await;
    source.close().await;
    match written {
        Err(error) if [ErrorReason::RecordDamaged, ErrorReason::LogForked].contains(&error_reason(&error)) => {
            warn(&format!("there is no evidence: {}", format_error_chain(&error)));
            Ok(FINDING)
        }
        written => written.map(|()| CLEAN),
    }
}

async fn run_for_folder(args: &EvidenceArgs) -> anyhow::Result<u8> {
    anyhow::ensure!(args.out != Path::new("-"), "with a period or --receipts, --out must be a folder");
    let is_zone_shown = true;
    let period = args.times.resolve(is_zone_shown)?;
    let receipts = (!args.receipts.is_empty()).then(|| read_receipts(&args.receipts)).transpose()?;
    files::create_folders(&args.out).with_context(|| format!("folder {}", args.out.display()))?;

    let mut source =
        args.source.open_with_log_keys(args.opening.database_mode(Mode::Read), |url| args.log_keys(url)).await?;
    let write = async {
        let selection = match &receipts {
            Some(receipts) => selection::select_by_receipts(args, &source, receipts).await?,
            None => selection::select_by_period(args, &source, &period).await?,
        };
        folder::write_folder(args, &mut source, &selection).await
    };
    let code = Box::pin(write).await;
    source.close().await;
    code
}

/// Makes a call, and repeats it while it is rate-limited. Fetching many hands soon reaches a player's limit.
async fn call_within_rate_limit<C: Call>(source: &HandSource, request: C) -> anyhow::Result<C::Response> {
    loop {
        let response = source.call(request.clone()).await;
        if !has_error_reason(&response, ErrorReason::RateLimited) {
            return response;
        }
        sleep(RETRY_DELAY).await;
    }
}

async fn write_evidence(
    args: &EvidenceArgs,
    hand: Uuid,
    source: &mut HandSource,
    mut output: Output,
) -> anyhow::Result<()> {
    let request = pb::GetEvidenceRequest {
        hand_id: hand.to_string(),
        as_player: args.as_player.as_ref().map_or_default(ToString::to_string),
        open_deck: args.opening.build_open_deck_options(source).await?,
    };
    let response = sign_or_wait_for_evidence(args, source, &request).await?;

    // The file was created as private. Without hidden cards, it can have the default permissions.
    let is_file = matches!(output, Output::File(..));
    if is_file && !response.confidential {
        output = Output::open(&args.out, DEFAULT_MODE)?;
    }
    output.append(&response.evidence)?;
    output.publish()?;

    let file = if is_file { shell_quote_if_needed(&args.out) } else { "FILE".to_owned() };
    if response.confidential {
        warn("the evidence contains hidden cards");
    }
    print_verify_hint(source, &file).await;
    Ok(())
}

async fn print_verify_hint(source: &HandSource, arguments: &str) {
    warn(&format!("check it with: razz-dealer verify {arguments} --verifier-key KEY"));
    warn("KEY is the verifier key that the house has published");
    // Ignore errors: the evidence is already written, and the keys are only a hint.
    let latest = source.call(pb::GetCheckpointRequest::default()).await.unwrap_or_default();
    for key in latest.verifier_keys {
        warn(&format!("the dealer reports its verifier key as {key}"));
    }
}

/// Fetches the evidence. If no signed checkpoint covers the hand yet, signs the log if possible, and otherwise waits up
/// to 15 seconds for a dealer to do so.
async fn sign_or_wait_for_evidence(
    args: &EvidenceArgs,
    source: &mut HandSource,
    request: &pb::GetEvidenceRequest,
) -> anyhow::Result<pb::GetEvidenceResponse> {
    let mut response = call_within_rate_limit(source, request.clone()).await;
    let needs_newer_checkpoint = is_not_logged(&response);
    if !needs_newer_checkpoint {
        return explain_log_never_signed(source, response);
    }

    Box::pin(ensure_not_held(args, source)).await.context("the hand is not in the signed log")?;
    Box::pin(reopen_database_for_signing(args, source)).await.context("the hand is not in the signed log yet")?;
    let no_dealer_runs = is_database_without_dealer(source);
    if can_sign_log(source)
        && let Location::Database { dealer, .. } = &source.location
    {
        dealer.log().catch_up().await.map_err(|error| Status::from(DealerError::from(error)))?;
        response = source.call(request.clone()).await;
    }

    // Fail at once, because nobody could sign the log while this command waits.
    if no_dealer_runs && is_not_logged(&response) {
        return response.context("the log's signing key is missing: pass it with --tlog-key-file");
    }
    retry_until_logged(source, request, response).await
}

/// Replaces the error about a log without any checkpoint with advice, if the database has neither a running dealer nor
/// a signing key. Returns any other `response` unchanged.
fn explain_log_never_signed<T>(source: &HandSource, response: anyhow::Result<T>) -> anyhow::Result<T> {
    if is_database_without_dealer(source)
        && has_error_reason(&response, ErrorReason::LogNotSigned)
        && !has_signing_key(source)
        && let Location::Database { url, .. } = &source.location
    {
        anyhow::bail!("database {url}: its log is not signed. Run `razz-dealer serve` once to start signing it");
    }
    response
}

/// Repeats `request` up to `MAX_RETRIES` times, while the latest `response` says that the hand is not logged yet.
async fn retry_until_logged(
    source: &HandSource,
    request: &pb::GetEvidenceRequest,
    mut response: anyhow::Result<pb::GetEvidenceResponse>,
) -> anyhow::Result<pb::GetEvidenceResponse> {
    for retries in 0..MAX_RETRIES {
        if !is_not_logged(&response) {
            break;
        }
        if retries == SILENT_RETRIES {
            warn("waiting for a dealer to sign the log");
        }
        sleep(RETRY_DELAY).await;
        response = call_within_rate_limit(source, request.clone()).await;
    }
    response
}

/// Fails if `source` is a held database, because signing it could give its log a second history.
async fn ensure_not_held(args: &EvidenceArgs, source: &HandSource) -> anyhow::Result<()> {
    let Location::Database { url, .. } = &source.location else { return Ok(()) };
    let store = database::open(url, &args.source.postgres, Mode::Read).await?;
    let witness = WitnessOptions { url, keys: &NO_DECK_KEYS, log_keys: &args.log_keys, witness: &args.witness };
    let hold = witness.build_guard(&store).inspect().await;
    store.close().await;
    hold?.map_or(Ok(()), |hold| Err(StoreError::RoomHeld(hold.to_string()).into()))
}

/// Reopens an SQLite database for writing, if this command has the log's signing key and no dealer is using the file.
async fn reopen_database_for_signing(args: &EvidenceArgs, source: &mut HandSource) -> anyhow::Result<()> {
    let Location::Database { dealer, url: DatabaseUrl::Sqlite(path), .. } = &source.location else { return Ok(()) };
    if dealer.log().verifiers().count() == 0 || sqlite::has_writer(path) {
        return Ok(());
    }
    // Check the read-only flag explicitly, because root could write to the file regardless.
    if path.metadata()?.permissions().readonly() {
        return Err(sqlite::read_only_error(path).into());
    }
    dealer.store().close().await;
    *source = args.source.open_with_log_keys(Mode::WriteIfUnlocked, |url| args.log_keys(url)).await?;
    Ok(())
}

/// Whether `source` is a database that is known to have no running dealer.
fn is_database_without_dealer(source: &HandSource) -> bool {
    let Location::Database { dealer, url, .. } = &source.location else { return false };
    let is_sole_writer = !dealer.store().is_shared();
    is_sole_writer || matches!(url, DatabaseUrl::Sqlite(path) if !sqlite::has_writer(path))
}

fn has_signing_key(source: &HandSource) -> bool {
    matches!(&source.location, Location::Database { dealer, .. } if dealer.log().verifiers().count() > 0)
}

/// Whether this command can sign the log. With SQLite, only the one process that writes to the file can do so.
fn can_sign_log(source: &HandSource) -> bool {
    let Location::Database { dealer, url, .. } = &source.location else { return false };
    let is_sole_writer = !dealer.store().is_shared();
    has_signing_key(source) && (is_sole_writer || !matches!(url, DatabaseUrl::Sqlite(_)))
}

fn is_not_logged<T>(response: &anyhow::Result<T>) -> bool {
    has_error_reason(response, ErrorReason::NotLoggedYet)
}

fn has_error_reason<T>(response: &anyhow::Result<T>, why: ErrorReason) -> bool {
    response.as_ref().is_err_and(|error| error_reason(error) == why)
}
