//! `razz-dealer keys rotate log`: replaces the key that signs the log, which keeps its name.
//!
//! A dealer extends only a checkpoint that one of its keys has signed. So both keys must sign before the old one is
//! dropped.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};

use super::file::KeyFile;
use crate::cli::args::database::{self, Mode};
use crate::cli::args::log_history::LogHistory;
use crate::cli::args::log_keys::{self, DefaultKeyFiles};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::warn;
use crate::config::{DatabaseUrl, LogKeysConfig, PostgresConfig};
use crate::evidence::Signer;
use crate::keyfile;
use crate::world::World;

/// Options of `keys rotate log`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Each run takes the next of two steps: it adds a new key, and it drops the old one. After each step, copy the key file
to every dealer and restart them. This command only reads the database, so dealers can keep running.

The verifier keys are added to FILE.pub. Replaced keys are kept in FILE.old, because the restore of an older backup
needs them. FILE.rotation records which key is new, and which keys must never sign again. If you have appended a
replaced key to the key file, the next run only drops it. It is safe to interrupt and rerun this command.

Exit codes: 0 a step was taken, 1 the previous step has not taken effect, 2 wrong usage, 3 the database is
unavailable.")]
pub struct RotateLogArgs {
    /// The database URL, in the same format as for `serve`. The dealers' Postgres role is sufficient.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    database: String,
    #[command(flatten)]
    postgres: PostgresConfig,
    #[command(flatten)]
    keys: LogKeysConfig,
}

pub(super) async fn run(args: &RotateLogArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let named: Vec<PathBuf> = args.keys.files().map(Path::to_owned).collect();
    let default = DefaultKeyFiles::for_database(&url).map(|default| default.secret);
    let mut file = KeyFile::<Signer>::open("--tlog-key-file", &named, default)?;
    let roots = log_keys::validate_and_dedup_keys(file.keys().to_vec())?;

    let store = database::open(&url, &args.postgres, Mode::Read).await?;
    let history = LogHistory::read(&*store).await;
    store.close().await;
    let history = history.with_context(|| format!("database {url}"))?;
    ensure!(
        history.is_signed_by(&roots),
        "database {url}: no key in {} has signed its checkpoint, so there is nothing to rotate. Check that both are \
         those of the dealers",
        file.path.display()
    );

    let signing: Vec<Signer> = roots.iter().filter(|key| !file.is_replaced(key)).cloned().collect();
    ensure!(!signing.is_empty(), log_keys::ALL_KEYS_REPLACED);

    match (file.new_key().cloned(), &signing[..]) {
        (Some(new), _) => finish_rotation(&mut file, &new, &history),
        (None, [current]) if roots.len() > 1 => drop_appended_keys(&mut file, current, &history),
        // A second key signs without a record. It was added by hand, or by a version that kept none.
        (None, [_, .., new]) => {
            begin_rotation(&mut file, &signing, new, &history)?;
            finish_rotation(&mut file, new, &history)
        }
        (None, _) => {
            let new = keyfile::log::generate(roots[0].verifier().name(), &World::system())?;
            begin_rotation(&mut file, &signing, &new, &history)?;
            say!("Step 1 of 2 is done: a new key signs beside the old one.");
            announce_new_key(&file, &new, &history).map(|()| CLEAN)
        }
    }
}

/// Publishes the verifier keys of `signing`, and then records that `new` will replace them.
///
/// Dealers cannot derive the verifier keys of a replaced key, but older evidence needs them. No later run publishes
/// them again, because the operator removes those of a stolen key.
fn begin_rotation(
    file: &mut KeyFile<Signer>,
    signing: &[Signer],
    new: &Signer,
    history: &LogHistory,
) -> anyhow::Result<()> {
    log_keys::append_verifier_keys(&file.path, &history.all_verifiers(signing))?;
    file.begin_rotation(new)
}

/// Publishes the verifier key. A repeated run does this too, because the first may have been killed before it.
fn announce_new_key(file: &KeyFile<Signer>, new: &Signer, history: &LogHistory) -> anyhow::Result<()> {
    let verifiers = history.current_verifiers(std::slice::from_ref(new));
    let public = log_keys::append_verifier_keys(&file.path, &verifiers)?;

    for verifier in verifiers {
        say!("new verifier key: {verifier}");
    }
    say!(
        "Back up {}, copy it to every dealer, and restart them all. Publish {}. When all log watchers and separate \
         consoles have the new verifier key, run this command again.",
        file.path.display(),
        public.display()
    );
    Ok(())
}

/// Drops all other keys, if a dealer has signed with the new one.
fn finish_rotation(file: &mut KeyFile<Signer>, new: &Signer, history: &LogHistory) -> anyhow::Result<u8> {
    let new_keys = std::slice::from_ref(new);
    if !history.is_signed_by(new_keys) {
        warn("nothing was changed: step 1 of 2 has added a key, but no dealer has signed with it yet");
        return announce_new_key(file, new, history).map(|()| FINDING);
    }

    let public = log_keys::append_verifier_keys(&file.path, &history.all_verifiers(new_keys))?;
    file.keep_only(new)?;

    let (path, public) = (file.path.display(), public.display());
    say!("The rotation is complete: {path} has only the new key. Copy it to every dealer, and restart them.");
    say!(
        "Older evidence needs the old verifier keys in {public}: keep them published, also in each console. Remove \
         only those of a stolen key."
    );
    say!("Keep {} as long as you keep older backups, whose restore needs its keys.", file.old_path.display());
    Ok(CLEAN)
}

/// Drops the replaced keys that were appended for a restore. This publishes nothing.
fn drop_appended_keys(file: &mut KeyFile<Signer>, current: &Signer, history: &LogHistory) -> anyhow::Result<u8> {
    if !history.is_signed_by(std::slice::from_ref(current)) {
        warn(
            "nothing was changed: only a replaced key has signed the database's checkpoint, as in an older backup. \
             Finish the restore first, as docs/operate/restore.md describes",
        );
        return Ok(FINDING);
    }

    file.keep_only(current)?;

    let (path, label) = (file.path.display(), current.verifier().label());
    say!("The replaced keys are dropped: {path} has only key {label}. Copy it to every dealer, and restart them.");
    say!("This run has not replaced that key. To replace it, run this command again.");
    Ok(CLEAN)
}
