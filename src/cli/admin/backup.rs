//! `razz-dealer backup`: copies an SQLite database while it is in use.

use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use tempfile::TempPath;

use crate::audit::{self, AuditResult, Progress, Report, Scope};
use crate::cli::args::deck_keys::DeckCheckArgs;
use crate::cli::args::log_keys::DefaultKeyFiles;
use crate::cli::args::{database, room_config};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{format_error_chain, warn};
use crate::config::{DatabaseUrl, KeysConfig, LogKeysConfig};
use crate::evidence::{Checkpoint, Signer};
use crate::fairness::SealingKeys;
use crate::os::files::{AtomicFile, PRIVATE_MODE};
use crate::store::sqlite::{self, BackupSummary, Schema, SqliteStore};
use crate::store::{Store, StoreError};
use crate::text::escape_for_terminal;
use crate::tlog::keys_for_checkpoint;
use crate::world::World;
use crate::{keyfile, os};

/// Options of `backup`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
The dealer can keep running. The copy is a single file that contains every command acknowledged before the backup began.
It contains no keys, so this command lists the key files that you must also back up.

The copy is checked as by `reconcile`, including its decks if their keys are found.

Exit codes: 0 the copy was written and verified, 1 the copy was written but does not reconcile, or the deck keys cannot
be used, 2 wrong usage, the output file exists or the database is damaged, 3 the database is unavailable or the disk is
full. With exit code 2 or 3, no copy is written.")]
pub(in crate::cli) struct BackupArgs {
    /// The SQLite database to copy, in the same format as for `serve`.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    database: String,
    /// The file to write, readable only by its owner. An existing file is never overwritten.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    #[command(flatten)]
    keys: KeysConfig,
    #[command(flatten)]
    decks: DeckCheckArgs,
    #[command(flatten)]
    log_keys: LogKeysConfig,
}

/// Writes the backup, and prints what it contains and which key files it needs.
pub(in crate::cli) async fn run(args: &BackupArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let DatabaseUrl::Sqlite(source) = &url else {
        bail!(
            "{url}: this command copies SQLite files; for Postgres, use `pg_dump --format custom` or `pg_basebackup`"
        );
    };
    args.decks.validate()?;
    database::warn_about_url(&url);
    database::check_readable(source).with_context(|| format!("database {url}"))?;

    // Unusable keys must not prevent the backup.
    let (keys, key_error) = match args.decks.load_keys(&url, &args.keys, false) {
        Ok(keys) => (keys, None),
        Err(error) => (None, Some(error)),
    };
    let has_keys = keys.is_some();
    let scope = audit_scope(args, keys)?;

    let out = args.out.display();
    let written = Box::pin(write_verified_copy(source, &args.out, &scope)).await;
    let (copied, report) = written.with_context(|| format!("database {url} was not copied to {out}"))?;

    say!("{url} was copied to {out}");
    say!("checked: the pages and indexes of the copy");
    match report.as_ref().map(|report| report.records.progress) {
        Some(Progress { records, tables, hands, wallets, .. }) => {
            say!("checked: {records} records (tables: {tables}, hands: {hands}, wallets: {wallets})");
        }
        None => say!("not checked: the records, because the copy keeps the schema of an older version"),
    }
    if let Some(report) = &report {
        print_deck_coverage(report, has_keys);
    }
    if let Some(warnings @ 1..) = report.as_ref().map(|report| report.coverage.warnings) {
        say!("warnings: {warnings}, which `razz-dealer reconcile` lists");
    }

    let needed: Vec<String> =
        describe_deck_keys(args, &url, &copied).into_iter().chain(describe_log_keys(args, &url, &copied)).collect();
    if !needed.is_empty() {
        say!("The copy has no keys. Keep these too, in another place:");
    }
    for line in needed {
        say!("  {line}");
    }

    if let Some(error) = &key_error {
        warn(&format_error_chain(error));
    }
    let has_findings = report.is_some_and(|report| !AuditResult::from(report).findings.is_empty());
    if has_findings {
        // No key file lies beside the copy.
        let keys = if has_keys { " with --key-file" } else { "" };
        warn(&format!(
            "the copy does not reconcile: keep older backups, and run `razz-dealer reconcile` on {out}{keys}"
        ));
    }
    Ok(if has_findings || key_error.is_some() { FINDING } else { CLEAN })
}

fn audit_scope(args: &BackupArgs, keys: Option<SealingKeys>) -> anyhow::Result<Scope> {
    let require_all_decks = keys.is_some() && args.decks.requires_all_decks();
    Ok(Scope { keys, require_all_decks, salt: World::system().random()?, ..Scope::default() })
}

fn print_deck_coverage(report: &Report, has_keys: bool) {
    let opened = report.coverage.opened_decks;
    let unopened = report.records.progress.hands.saturating_sub(opened);
    if opened > 0 {
        say!("checked: the decks (decks: {opened})");
    }

    if unopened > 0 && has_keys {
        say!(
            "not checked: the decks that the keys do not open (decks: {unopened}). If their key is lost for good, \
             --require-all-decks=false accepts that"
        );
    } else if unopened > 0 {
        say!("not checked: the decks, because no key was used (decks: {unopened})");
    }
}

/// Copies the database to a temporary file, which is renamed to `out` only once it is complete, checked and synced.
async fn write_verified_copy(
    source: &Path,
    out: &Path,
    scope: &Scope,
) -> anyhow::Result<(BackupSummary, Option<Report>)> {
    check_output_name(out)?;
    // Do not create a missing folder, because it may be on a disk that is not mounted.
    if let Some(folder) = out.parent().filter(|folder| !folder.is_empty()) {
        ensure!(folder.try_exists()?, "the folder {} does not exist; create it first", folder.display());
    }

    let (pending, file) = AtomicFile::create(out, PRIVATE_MODE)?;
    // Delete the journal on drop. A signal drops this future, and then ends the process before SQLite can delete the
    // journal.
    let _journal = TempPath::try_from_path(sqlite::auxiliary_path(pending.temporary_path(), sqlite::JOURNAL))?;

    let copied = match sqlite::back_up(source, pending.temporary_path()).await {
        Err(held @ StoreError::Held) => {
            return Err(held).context("the database is locked (if an older dealer is running, stop it first)");
        }
        copied => copied?,
    };
    let report = match copied.schema {
        Schema::Current => Some(reconcile_copy(pending.temporary_path(), scope).await?),
        Schema::Older => None,
    };

    os::sync_file(&file)?;
    pending.publish()?;
    Ok((copied, report))
}

/// Checks that `out` is a safe name for the copy. Rejects a name under which SQLite could later delete the copy, or
/// apply another database's changes to it.
fn check_output_name(out: &Path) -> anyhow::Result<()> {
    ensure!(
        out != Path::new("-"),
        "the copy cannot go to standard output, because it must be read back to verify it: specify a file"
    );
    ensure!(!out.exists(), "the output file already exists; choose another name");
    for suffix in sqlite::SUFFIXES {
        let is_reserved = out.as_os_str().as_encoded_bytes().ends_with(suffix.as_bytes());
        ensure!(!is_reserved, "the suffix {suffix} is reserved for a database's temporary files; choose another name");
        let leftover = sqlite::auxiliary_path(out, suffix);
        ensure!(!leftover.exists(), "another database left {} behind; choose another name", leftover.display());
    }
    Ok(())
}

async fn reconcile_copy(path: &Path, scope: &Scope) -> anyhow::Result<Report> {
    let store = SqliteStore::open_reader(path).await?;
    let (report, result) = Box::pin(audit::check(&store, scope, &mut |_| {})).await;
    store.close().await;
    result?;
    Ok(report)
}

/// Returns one output line for each key that encrypts decks in the copy.
fn describe_deck_keys(args: &BackupArgs, url: &DatabaseUrl, copied: &BackupSummary) -> Vec<String> {
    let named = room_config::deck_key_files(url, &args.keys).key_file;
    let files = read_keys(named.into_iter(), url.key_path(), |path| Ok(keyfile::load(path)?));
    let lines = copied.deck_keys.iter().map(|(id, decks)| {
        let found = files.iter().find(|(_, keys)| keys.ids().any(|key| *id == key.0));
        let file = found.map_or("NO FILE FOUND (see --key-file)", |(name, _)| name.as_str());
        format!("{file}: the key {} (decks: {decks})", hex::encode(id))
    });
    lines.collect()
}

/// Returns one output line for each file that holds a key that signed the copy's log.
fn describe_log_keys(args: &BackupArgs, url: &DatabaseUrl, copied: &BackupSummary) -> Vec<String> {
    let Some(Ok(checkpoint)) = copied.checkpoint.as_deref().map(str::parse::<Checkpoint>) else { return Vec::new() };
    let default = DefaultKeyFiles::for_database(url).map(|default| default.secret);
    let mut files = read_keys(args.log_keys.files().map(Path::to_owned), default, keyfile::log::load);
    files.retain(|(_, roots)| {
        let keys = keys_for_checkpoint(roots, copied.checkpoint.as_deref());
        checkpoint.verify(keys.iter().map(Signer::verifier)).is_ok()
    });
    let line = |file: &str| format!("{file}: the key of the log {}", escape_for_terminal(checkpoint.origin()));
    if files.is_empty() {
        return vec![line("NO FILE FOUND (see --tlog-key-file)")];
    }
    files.iter().map(|(name, _)| line(name)).collect()
}

/// Returns the name and keys of each readable key file. An unreadable file only causes a warning, because a backup
/// needs no key.
fn read_keys<K>(
    configured: impl Iterator<Item = PathBuf>,
    default: Option<PathBuf>,
    load: fn(&Path) -> anyhow::Result<Option<K>>,
) -> Vec<(String, K)> {
    let mut paths: Vec<PathBuf> = configured.collect();
    let default = default.filter(|path| path.exists() && !paths.contains(path));
    paths.extend(default);

    let mut files = Vec::new();
    for path in paths {
        let loaded = load(&path).and_then(|keys| {
            keys.with_context(|| {
                format!("key file {} does not exist: specify the file that `serve` uses", path.display())
            })
        });
        match loaded {
            Ok(keys) => files.push((path.display().to_string(), keys)),
            Err(error) => warn(&format!("warning: {}", format_error_chain(&error))),
        }
    }
    files
}
