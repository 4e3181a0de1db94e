//! `razz-dealer tlog watch`: the external log watcher. [`verify_checkpoint_response`] evaluates each response, and this
//! module does the polling and the file I/O.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, ensure};
use tokio::time::sleep;

use super::checkpoint::{CheckpointClient, CheckpointReply, ServiceArgs};
use super::folder::{Backlog, WatcherFolder};
use crate::cli::args::{VerifierKeys, error_hints};
use crate::cli::audit::checkpoint_files::{SavedCheckpoint, describe_file};
use crate::cli::exit::{CLEAN, FINDING, UNAVAILABLE};
use crate::cli::output::{alert, format_error_chain, warn};
use crate::cli::signals::{ignore_hangup_in_service, run_until_signal, stop_signal};
use crate::client::is_unavailable;
use crate::evidence::{Checkpoint, Verifier};
use crate::os;
use crate::os::files;
use crate::tlog::LogError;
use crate::tlog::watcher::{Alarm, CheckpointResponse, Verdict, verify_checkpoint_response};

/// The delay between requests while the log appears to be behind, or after a failed comparison request.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The maximum number of attempts, in one poll, to compare a saved checkpoint with the log.
const MAX_COMPARE_ATTEMPTS: usize = 10;

/// Options of `tlog watch`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct WatchArgs {
    /// The folder for this log's checkpoints, which is created if it does not exist. Without --verifier-key, the
    /// watcher trusts the key that the dealer reports on first use, and saves it in this folder.
    #[arg(long, value_name = "FOLDER")]
    out: PathBuf,
    /// The service to watch.
    #[command(flatten)]
    service: ServiceArgs,
    /// The keys with which to verify the signatures.
    #[command(flatten)]
    keys: VerifierKeys,
    /// The interval between checks, in seconds.
    #[arg(long, default_value = "5", value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..=86_400))]
    interval: u32,
    /// How many seconds to tolerate an older or missing checkpoint before raising an alarm. A failover can cause either
    /// for a short time.
    #[arg(long, default_value = "10", value_name = "SECONDS")]
    grace: u32,
    /// Check once and exit, for example in a cron job. If the service does not respond, the exit code is 3.
    #[arg(long)]
    once: bool,
    /// After each completed check, write the numbers of alarms and of incomparable checkpoint files to this file, for
    /// Prometheus. If the file grows old, the watcher has ended or cannot fetch checkpoints.
    #[arg(long, value_name = "FILE")]
    metrics_file: Option<PathBuf>,
}

pub(super) async fn run(args: &WatchArgs) -> anyhow::Result<u8> {
    let keys = args.keys.load()?;
    let service = CheckpointClient::new(&args.service)?;
    let Some(folder) = WatcherFolder::open(&args.out)? else {
        warn(&format!("another watcher is using folder {}: stop it, or use a different folder", args.out.display()));
        return Ok(UNAVAILABLE);
    };
    if let Some(path) = &args.metrics_file {
        files::check_writable(path).with_context(|| format!("--metrics-file {}", path.display()))?;
    }
    let mut watcher = Watcher::new(args, keys, service, folder)?;

    if args.once {
        // With `--once`, an interrupted check must not exit with code 0.
        return run_until_signal(watcher.run()).await;
    }

    ignore_hangup_in_service(|line| warn(&format!("warning: {line}")))?;
    let stop = stop_signal()?;
    // No file is written across an `await`, so a signal never interrupts a write.
    tokio::select! {
        ended = watcher.run() => ended,
        () = stop => Ok(CLEAN),
    }
}

/// The result of one poll.
enum PollResult {
    Consistent,
    /// A saved checkpoint could not be compared with the log. Contains the reason.
    Unfinished(String),
    /// The dealer's response failed verification. Contains the alarm, the response, and the saved checkpoint that the
    /// response was compared with, if there is one.
    Alarm(Alarm, CheckpointResponse, Option<Box<SavedCheckpoint>>),
}

struct Watcher<'a> {
    args: &'a WatchArgs,
    service: CheckpointClient,
    folder: WatcherFolder,
    /// The keys that may sign a new checkpoint. If neither the options nor the folder provide any, the list starts
    /// empty. It is then filled with the keys that the dealer reports and that signed the first accepted checkpoint.
    trusted: Vec<Verifier>,
    /// The keys that are saved in the folder.
    saved_keys: Vec<Verifier>,
    /// An unknown key that also signed the last response.
    unknown_signer: Option<Verifier>,
    newest: Option<SavedCheckpoint>,
    backlog: Backlog,
    metrics: Option<MetricsFile>,
    /// The number of checkpoints saved since the last successful poll.
    added: usize,
    /// Whether the last poll was successful. If so, nothing is printed for an unchanged log.
    was_consistent: bool,
    /// The last warning, which is not repeated while its cause persists.
    last_warning: Option<String>,
}

impl<'a> Watcher<'a> {
    fn new(
        args: &'a WatchArgs,
        given: Vec<Verifier>,
        service: CheckpointClient,
        folder: WatcherFolder,
    ) -> anyhow::Result<Self> {
        let saved_keys = folder.read_verifier_keys()?;
        let trusted = if given.is_empty() { saved_keys.clone() } else { given };
        let saved = folder.read_newest_checkpoint(&trusted)?;
        if folder.alarms_path().exists() {
            warn(&format!("warning: {} contains alarms from earlier runs", folder.alarms_path().display()));
        }

        let watcher = Watcher {
            args,
            service,
            folder,
            trusted,
            saved_keys,
            unknown_signer: None,
            newest: saved,
            backlog: Backlog::default(),
            metrics: args.metrics_file.as_deref().map(MetricsFile::new),
            added: 0,
            was_consistent: false,
            last_warning: None,
        };
        if !watcher.trusted.is_empty() {
            watcher.verify_newest_checkpoint(&watcher.trusted)?;
        }
        Ok(watcher)
    }

    /// Verifies the signature of the saved checkpoint, so that a damaged file is not mistaken for a fork of the log.
    fn verify_newest_checkpoint(&self, keys: &[Verifier]) -> anyhow::Result<()> {
        let Some(SavedCheckpoint { checkpoint, path, .. }) = &self.newest else { return Ok(()) };
        let advice = "pass its key with --verifier-key, or use a separate folder for each log";
        checkpoint
            .verify(keys.iter().chain(&self.saved_keys))
            .with_context(|| format!("{} cannot be verified ({advice})", describe_file(path)))?;
        Ok(())
    }

    async fn run(&mut self) -> anyhow::Result<u8> {
        let interval = Duration::from_secs(self.args.interval.into());
        let mut has_responded = false;
        let mut has_started = false;
        let mut grace_seconds_used = 0;

        loop {
            // If the dealer rejects the first call, the options are wrong, so give up. A later rejection is retried,
            // because it may be due to an expired token.
            let fetched = match self.service.fetch_checkpoint(self.newest_size()).await {
                Err(error) if self.args.once || !(has_responded || error.chain().any(is_unavailable)) => {
                    return Err(error);
                }
                fetched => fetched,
            };
            if !std::mem::replace(&mut has_started, true)
                && let Err(error) = os::report_started()
            {
                warn(&format!("warning: cannot tell systemd that the start has succeeded: {error}"));
            }

            let reply = match fetched {
                Ok(reply) => reply,
                Err(error) => {
                    self.warn_of_retry(&format_error_chain(&error_hints::add_hint(error).await));
                    sleep(interval).await;
                    continue;
                }
            };
            has_responded = true;

            match self.check_log_consistency(reply).await? {
                PollResult::Consistent if self.args.once => return self.backlog.ensure_all_compared().map(|()| CLEAN),
                PollResult::Consistent => grace_seconds_used = 0,
                PollResult::Unfinished(why) if self.args.once => {
                    warn(&why);
                    return Ok(UNAVAILABLE);
                }
                PollResult::Unfinished(why) => self.warn_of_retry(&why),
                // The grace period counts down only while the dealer responds, so that an outage during a
                // failover does not use it up.
                PollResult::Alarm(alarm, ..) if alarm.may_be_transient() && grace_seconds_used < self.args.grace => {
                    self.warn_of_retry(&format!("{alarm}. A failover can cause this temporarily"));
                    grace_seconds_used += 1;
                    sleep(RETRY_DELAY).await;
                    continue;
                }
                PollResult::Alarm(alarm, response, saved) => {
                    self.raise_alarm(&alarm, response, saved.as_deref()).await;
                    self.write_metrics(1);
                    return Ok(FINDING);
                }
            }
            sleep(interval).await;
        }
    }

    fn newest_size(&self) -> u64 {
        self.newest.as_ref().map_or(0, |saved| saved.checkpoint.head().size)
    }

    fn is_newest(&self, checkpoint: &Checkpoint) -> bool {
        self.newest.as_ref().is_some_and(|saved| saved.checkpoint.head() == checkpoint.head())
    }

    /// Checks the dealer's reply, and then compares the folder's other checkpoints with the log. The poll succeeds only
    /// if both steps find no inconsistency.
    async fn check_log_consistency(&mut self, reply: CheckpointReply) -> anyhow::Result<PollResult> {
        let is_first = self.newest.is_none();
        if let Some(alarm) = self.verify_and_update_newest(&reply)? {
            return Ok(PollResult::Alarm(alarm, reply.response, self.newest.clone().map(Box::new)));
        }

        let Some(saved) = &self.newest else { return Ok(PollResult::Consistent) };
        self.backlog.scan_folder(
            &self.folder,
            saved.checkpoint.origin(),
            &[&self.trusted[..], &self.saved_keys].concat(),
        )?;
        while let Some(other) = self.backlog.first().cloned() {
            match self.compare_with_newest_checkpoint(other).await? {
                PollResult::Consistent => self.backlog.confirm_first_checkpoint(&self.folder)?,
                trouble => return Ok(trouble),
            }
        }

        self.folder.prune_old_checkpoints(self.added)?;
        self.report_success(is_first);
        Ok(PollResult::Consistent)
    }

    /// Asks the dealer to prove that the newest saved checkpoint extends `other`. The proof must lead to exactly that
    /// checkpoint, because a dealer with a forked log could answer each request from whichever branch fits.
    async fn compare_with_newest_checkpoint(&mut self, other: SavedCheckpoint) -> anyhow::Result<PollResult> {
        if self.is_newest(&other.checkpoint) {
            return Ok(PollResult::Consistent);
        }

        let mut why = String::new();
        for attempt in 0..MAX_COMPARE_ATTEMPTS {
            // On a retry, also refresh the newest checkpoint, because the log may have grown. Send both requests
            // concurrently, so that they are likely to get the same checkpoint.
            let fetch_proof = self.service.fetch_checkpoint(other.checkpoint.head().size);
            let refresh_newest = async {
                if attempt == 0 { None } else { self.service.fetch_checkpoint(self.newest_size()).await.ok() }
            };
            let (proof_result, refreshed) = tokio::join!(fetch_proof, refresh_newest);

            if let Some(refreshed) = refreshed
                && let Some(alarm) = self.verify_and_update_newest(&refreshed)?
            {
                return Ok(PollResult::Alarm(alarm, refreshed.response, self.newest.clone().map(Box::new)));
            }

            let proof_response = match proof_result {
                Ok(reply) => reply.response,
                Err(error) => {
                    // Wait before retrying, because the dealer may be rate-limiting calls.
                    sleep(RETRY_DELAY).await;
                    why = format_error_chain(&error);
                    continue;
                }
            };

            match verify_checkpoint_response(Some(&other.checkpoint), &self.trusted, &proof_response) {
                Err(alarm) => return Ok(PollResult::Alarm(alarm, proof_response, Some(Box::new(other)))),
                Ok(Verdict::Grown(proof_target) | Verdict::Unchanged(proof_target))
                    if self.is_newest(&proof_target) =>
                {
                    return Ok(PollResult::Consistent);
                }
                Ok(_) => why = String::from("the dealer returns different checkpoints for concurrent requests"),
            }
        }

        Ok(PollResult::Unfinished(format!("{} cannot be compared with the log: {why}", describe_file(&other.path))))
    }

    /// Verifies a reply, and saves its checkpoint if it is new. Returns an alarm if the reply fails verification.
    fn verify_and_update_newest(&mut self, reply: &CheckpointReply) -> anyhow::Result<Option<Alarm>> {
        // Until a key is trusted, use the keys that the dealer reports. They must fit any saved checkpoint.
        let keys = if self.trusted.is_empty() { &reply.reported_keys } else { &self.trusted };
        if self.trusted.is_empty() && matches!(reply.response, CheckpointResponse::Signed { .. }) {
            ensure!(
                !keys.is_empty(),
                "this dealer has no signing key, so it reports no verifier key: add --verifier-key"
            );
            self.verify_newest_checkpoint(keys)?;
        }

        let newest = self.newest.as_ref().map(|saved| &saved.checkpoint);
        let verdict = verify_checkpoint_response(newest, keys, &reply.response);
        match (verdict, &reply.response) {
            (Err(alarm), _) => return Ok(Some(alarm)),
            (Ok(Verdict::Grown(checkpoint)), CheckpointResponse::Signed { note, .. }) => {
                self.save_signers(&checkpoint, &reply.reported_keys)?;
                let saved = self.folder.save_checkpoint(checkpoint, note)?;
                self.backlog.mark_seen(&saved.path);
                self.newest = Some(saved);
                self.added += 1;
            }
            (Ok(Verdict::Unchanged(checkpoint)), _) => self.save_signers(&checkpoint, &reply.reported_keys)?,
            // Only `Verdict::NotStarted` remains: the log has no checkpoint yet.
            (Ok(_), _) if self.args.once => return Err(LogError::NotSigned.into()),
            (Ok(_), _) => self.warn_of_retry(&LogError::NotSigned.to_string()),
        }
        Ok(None)
    }

    /// Saves in the folder each trusted key that signed `checkpoint`. The keys in `reported` come from the dealer, and
    /// become trusted only if no key is trusted yet.
    fn save_signers(&mut self, checkpoint: &Checkpoint, reported: &[Verifier]) -> anyhow::Result<()> {
        let has_signed = |key: &&Verifier| checkpoint.verify([*key]).is_ok();
        if self.trusted.is_empty() {
            self.trusted = reported.iter().filter(has_signed).cloned().collect();
            for key in &self.trusted {
                warn(&format!(
                    "WARNING: there is no --verifier-key, so this watcher trusts the key that the dealer reports: \
                     {key} (saved in {}). Compare it with the key that the house has published",
                    self.folder.keys_path().display()
                ));
            }
        }

        let signers = self.trusted.iter().filter(has_signed);
        let new: Vec<_> = signers.filter(|key| !self.saved_keys.contains(key)).cloned().collect();
        if !new.is_empty() {
            self.saved_keys.extend(new);
            self.folder.save_verifier_keys(&self.saved_keys)?;
        }

        self.unknown_signer = reported.iter().filter(has_signed).find(|key| !self.saved_keys.contains(key)).cloned();
        Ok(())
    }

    fn report_success(&mut self, is_first: bool) {
        let Some(saved) = &self.newest else { return };
        let origin = saved.checkpoint.origin();
        let size = saved.checkpoint.head().size;

        if self.added > 0 {
            let how = if is_first { "has" } else { "has only grown, to" };
            say!("The log {origin} {how} {size} entries: {}", saved.path.display());
        } else if !self.was_consistent {
            say!("The log {origin} is unchanged, with {size} entries.");
        }
        (self.added, self.was_consistent) = (0, true);

        let is_written = self.write_metrics(0);
        match &self.unknown_signer {
            Some(key) => self.warn_once(format!(
                "the log is also signed with {key}. If the house is rotating its key to this one, add it with \
                 --verifier-key before the old one stops signing"
            )),
            None if is_written => self.last_warning = None,
            None => {}
        }
    }

    /// Returns `false` if that fails. The watcher goes on, because the file's age then causes an alert. The count is at
    /// least `min_alarms`, in case an alarm could not be saved.
    fn write_metrics(&mut self, min_alarms: usize) -> bool {
        let Some(metrics) = &mut self.metrics else { return true };
        let alarms = self.folder.count_alarms().max(min_alarms);
        let Err(error) = metrics.write(alarms, self.backlog.count_incomparable_files()) else { return true };

        let warning = format!("--metrics-file {} cannot be written: {error}", metrics.path().display());
        self.warn_once(warning);
        false
    }

    fn warn_of_retry(&mut self, trouble: &str) {
        self.was_consistent = false;
        self.warn_once(format!("{trouble}. Trying again"));
    }

    fn warn_once(&mut self, warning: String) {
        if self.last_warning.as_ref() != Some(&warning) {
            warn(&format!("warning: {warning}"));
            self.last_warning = Some(warning);
        }
    }

    /// Reports an alarm and saves the checkpoints involved.
    async fn raise_alarm(&self, alarm: &Alarm, mut response: CheckpointResponse, saved: Option<&SavedCheckpoint>) {
        alert(&format!("ALARM: {alarm}"));
        if let Some(saved) = saved {
            warn(&format!("the saved checkpoint is in {}", describe_file(&saved.path)));
        }

        // A dealer that cannot produce the consistency proof may still return its checkpoint.
        if let CheckpointResponse::Forked(_) = response
            && let Ok(reply) = self.service.fetch_checkpoint(0).await
        {
            response = reply.response;
        }

        let offered = if let CheckpointResponse::Signed { note, .. } = &response { Some(note.as_str()) } else { None };
        match self.folder.save_alarm(alarm, saved, offered) {
            Ok(folder) => warn(&format!("the proof is in {}. Keep it, and ask the house to explain", folder.display())),
            Err(error) => warn(&format!("the proof cannot be saved: {}", format_error_chain(&error))),
        }
    }
}

/// Its modification time is that of the last completed check.
pub(super) struct MetricsFile {
    path: PathBuf,
    /// The number of alarms that is known to be on disk.
    synced_alarms: Option<usize>,
}

impl MetricsFile {
    pub fn new(path: &Path) -> MetricsFile {
        MetricsFile { path: path.to_owned(), synced_alarms: None }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn write(&mut self, alarms: usize, incomparable_files: usize) -> io::Result<()> {
        let text = format!(
            "# HELP razz_log_watcher_incomparable_files The files whose checkpoints cannot be compared with the log.\n\
             # TYPE razz_log_watcher_incomparable_files gauge\n\
             razz_log_watcher_incomparable_files {incomparable_files}\n\
             # HELP razz_log_watcher_alarms The alarms in the log watcher's folder.\n\
             # TYPE razz_log_watcher_alarms gauge\n\
             razz_log_watcher_alarms {alarms}\n"
        );

        // The folder is usually root's, so the file cannot be replaced. It is not emptied first, because a scrape could
        // then miss the metric.
        let mut file = File::options().write(true).create(true).truncate(false).open(&self.path)?;
        file.write_all(text.as_bytes())?;
        file.set_len(text.len() as u64)?;

        if self.synced_alarms != Some(alarms) {
            os::sync_file(&file)?;
            self.synced_alarms = Some(alarms);
        }
        Ok(())
    }
}
