//! `razz-dealer keys rotate`: replaces the key that encrypts decks, or the key that signs the log.
//!
//! Dealers that share a database need three steps, with a restart after each. All must be able to decrypt with the new
//! key before one encrypts with it, and all must encrypt with it before the old key is retired.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use zeroize::Zeroizing;

use super::{DeckCounts, DeckKeysArgs, rewrap_decks};
use crate::cli::args::database::Mode;
use crate::cli::args::log_keys::{DefaultKeyFiles, LogHistory};
use crate::cli::args::{database, log_keys, room_config};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{warn, with_warnings_printed};
use crate::config::{DatabaseUrl, LogKeysConfig, PostgresConfig};
use crate::evidence::Signer;
use crate::fairness::{SealingKey, SealingKeys};
use crate::keyfile::rotation;
use crate::keyfile::rotation::{Key, RotationRecord};
use crate::os::files;
use crate::store::{Store, StoreError};
use crate::world::World;
use crate::{keyfile, os};

type DeckKeyFile = KeyFile<SealingKey>;

/// Options of `keys rotate deck`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
With SQLite, stop the dealer, and run this command once.

With Postgres, dealers keep running, and each run takes the next of three steps: it adds a new key, it makes that key
encrypt, and it re-encrypts the stored decks and retires the old key. The last step needs the schema owner's login.
After each step, copy the key file to every dealer and restart them.

Replaced keys are kept in FILE.old, because older backups need them. FILE.rotation records which key is new, and which
keys must never encrypt again. It is safe to interrupt and rerun this command.

Exit codes: 0 a step was taken, 1 the previous step has not taken effect, 2 wrong usage, 3 the database is
unavailable.")]
pub struct RotateDeckArgs {
    #[command(flatten)]
    place: DeckKeysArgs,
    /// Confirm that every dealer was restarted with the key that step 1 has added. Step 2 needs this, because the
    /// database does not show it.
    #[arg(long)]
    restarted: bool,
}

/// How far a rotation has come.
enum Stage {
    NotStarted,
    /// This key is in the file, but does not encrypt yet.
    Added(SealingKey),
    /// The first key is the new one, and the others are to be retired.
    Switched,
    /// The file has earlier keys after the first one, and no record says why. They may be left from a rotation that
    /// was begun without a record, or have been appended for a restore.
    Unknown,
}

pub(super) async fn rotate_deck_key(args: &RotateDeckArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.place.database)?;
    let named = room_config::deck_key_files(&url, &args.place.keys).key_file;
    let mut file = DeckKeyFile::open("--key-file", &named, url.key_path())?;

    let rotate = async |store: &dyn Store| {
        let decks = DeckCounts::read(store).await?;
        ensure_file_fits_database(&file, &decks)?;
        let stage = find_stage(&file, &decks);
        match url {
            DatabaseUrl::Sqlite(_) => rotate_at_once(store, &mut file, stage).await,
            DatabaseUrl::Postgres(_) => take_next_step(store, &mut file, stage, &decks, args.restarted).await,
        }
    };
    args.place.with_store(Mode::Write, rotate).await
}

/// Fails for the key file of another room, whose own decks would not be re-encrypted.
fn ensure_file_fits_database(file: &DeckKeyFile, decks: &DeckCounts) -> anyhow::Result<()> {
    let Some(newest) = &decks.newest_key else { return Ok(()) };
    ensure!(
        file.keys().iter().any(|key| *newest == key.id().0),
        "its newest deck needs key {}, which is not in {}. Check that the file is the one that the dealers use",
        hex::encode(newest),
        file.path.display()
    );
    Ok(())
}

fn find_stage(file: &DeckKeyFile, decks: &DeckCounts) -> Stage {
    let first = &file.keys()[0];
    match file.new_key() {
        Some(new) if new.id() == first.id() => return Stage::Switched,
        Some(new) => return Stage::Added(new.clone()),
        None if file.is_replaced(first) => return Stage::NotStarted,
        None => {}
    }

    // Keys that the record does not explain were added by hand, or by a version that kept no record.
    let unexplained: Vec<_> = file.keys()[1..].iter().filter(|key| !file.is_recorded_as_replaced(key)).collect();
    let is_unused = |key: &SealingKey| !file.is_replaced(key) && !decks.by_key.contains_key(&key.id().0[..]);
    match unexplained.iter().copied().rfind(|key| is_unused(key)) {
        Some(key) => Stage::Added(key.clone()),
        None if unexplained.is_empty() => Stage::NotStarted,
        None => Stage::Unknown,
    }
}

/// Takes all remaining steps. No dealer runs, because this process has locked the SQLite file.
async fn rotate_at_once(store: &dyn Store, file: &mut DeckKeyFile, stage: Stage) -> anyhow::Result<u8> {
    let new = match stage {
        Stage::Switched => None,
        Stage::Added(key) if file.new_key().is_some() => Some(key),
        // Without a record, only a fresh key is known to be new, and it takes no more work than another.
        Stage::NotStarted | Stage::Added(_) | Stage::Unknown => Some(keyfile::generate(&World::system())?),
    };
    if let Some(new) = new {
        file.begin_rotation(&new)?;
        file.put_first(&new)?;
    }
    finish_deck_rotation(store, file, "Back it up now, and start the dealer.").await
}

async fn take_next_step(
    store: &dyn Store,
    file: &mut DeckKeyFile,
    stage: Stage,
    decks: &DeckCounts,
    are_dealers_restarted: bool,
) -> anyhow::Result<u8> {
    let path = file.path.display().to_string();
    let after_step_1 = format!(
        "Back up {path}, copy it to every dealer and to each audit job that checks the decks, and restart all dealers. \
         Then run this command with --restarted."
    );
    let after_step_2 = format!(
        "Copy {path} to every dealer, and restart them all. When they have dealt a hand, run this command with the \
         schema owner's login in --database."
    );
    let first = file.keys()[0].id();

    match stage {
        Stage::NotStarted if are_dealers_restarted => {
            Ok(refuse(&format!("{path} has no new key. To begin a new rotation, omit --restarted.")))
        }
        Stage::NotStarted => {
            let key = keyfile::generate(&World::system())?;
            file.begin_rotation(&key)?;
            say!("Step 1 of 3 is done: the new key {} can decrypt decks.\n{after_step_1}", key.id());
            Ok(CLEAN)
        }
        Stage::Added(key) if !are_dealers_restarted => {
            Ok(refuse(&format!("step 1 of 3 has already added key {}. {after_step_1}", key.id())))
        }
        Stage::Added(key) => {
            // Step 1 may have left no record.
            file.begin_rotation(&key)?;
            file.put_first(&key)?;
            say!("Step 2 of 3 is done: key {} encrypts new decks.\n{after_step_2}", key.id());
            Ok(CLEAN)
        }
        Stage::Switched | Stage::Unknown if decks.newest_key != Some(first.to_vec()) => Ok(refuse(&format!(
            "key {first} is first, as after step 2 of 3, but the newest deck does not use it. {after_step_2} If no \
             hand will be dealt, run `razz-dealer keys rewrap` after the restart."
        ))),
        Stage::Switched | Stage::Unknown => {
            let finished = finish_deck_rotation(store, file, "Copy it to every dealer, and restart them.").await;
            finished.context("step 3 of 3, which needs the schema owner's login in --database, has failed")
        }
    }
}

fn refuse(why: &str) -> u8 {
    warn(&format!("nothing was changed: {why}"));
    FINDING
}

/// Re-encrypts all decks with the first key, retires the other keys, and only then drops them from the file.
async fn finish_deck_rotation(store: &dyn Store, file: &mut DeckKeyFile, advice: &str) -> anyhow::Result<u8> {
    let (new, old) = (file.keys()[0].clone(), file.keys()[1..].to_vec());
    // A deck whose key is lost cannot be re-encrypted, but must not block the rotation.
    rewrap_decks(store, &SealingKeys::new(new.clone(), old.clone())).await?;

    for id in old.iter().map(SealingKey::id) {
        match with_warnings_printed(store.retire_key(&id.0)).await {
            Ok(()) | Err(StoreError::KeyUnknown) => {}
            Err(StoreError::KeyNeeded) => {
                warn(&format!(
                    "key {id} stays in {}, because decks still use it. Check that every dealer was restarted with that \
                     file, and run this command again. `razz-dealer reconcile` reports damaged decks",
                    file.path.display()
                ));
                return Ok(FINDING);
            }
            Err(error) => return Err(error.into()),
        }
    }

    let is_recorded = file.new_key().is_some();
    file.keep_only(&new)?;

    let (path, id) = (file.path.display(), new.id());
    if is_recorded {
        say!("The rotation is complete: {path} has only the new key {id}. {advice}");
    } else {
        say!("The earlier keys are retired: {path} has only key {id}. {advice}");
        say!("If you began a rotation to that key, it has now ended. To replace that key, run this command again.");
    }
    say!("Keep {} as long as you keep older backups, which need its keys.", file.old_path.display());
    Ok(CLEAN)
}

// `razz-dealer keys rotate log`: replaces the key that signs the log, which keeps its name.
//
// A dealer extends only a checkpoint that one of its keys has signed. So both keys must sign before the old one is
// dropped.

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

pub(super) async fn rotate_log_key(args: &RotateLogArgs) -> anyhow::Result<u8> {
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
        (Some(new), _) => finish_log_rotation(&mut file, &new, &history),
        (None, [current]) if roots.len() > 1 => drop_appended_keys(&mut file, current, &history),
        // A second key signs without a record. It was added by hand, or by a version that kept none.
        (None, [_, .., new]) => {
            begin_rotation(&mut file, &signing, new, &history)?;
            finish_log_rotation(&mut file, new, &history)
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
fn finish_log_rotation(file: &mut KeyFile<Signer>, new: &Signer, history: &LogHistory) -> anyhow::Result<u8> {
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

// Changes a key file during a rotation.
//
// The start of a rotation is recorded before the key file changes, and its end afterwards. A key is copied to
// `FILE.old` before it is dropped from the key file. So an interruption loses no key, and the next run continues.

/// A key file, locked against other rotations.
pub(super) struct KeyFile<K> {
    /// The path that the user has configured.
    pub path: PathBuf,
    /// The file with the replaced keys.
    pub old_path: PathBuf,
    /// The path without symbolic links, which a rename would replace.
    real_path: PathBuf,
    keys: Vec<K>,
    old_keys: Vec<K>,
    record: RotationRecord,
    _lock: File,
}

impl<K: Key> KeyFile<K> {
    /// Opens the one file that `option` names, or else the default one.
    pub fn open(option: &str, named: &[PathBuf], default: Option<PathBuf>) -> anyhow::Result<KeyFile<K>> {
        ensure!(
            named.len() <= 1,
            "{option} names several files, but a rotation changes one. Append their lines to the first file, and give \
             the dealers and this command only that file"
        );
        let path = named.first().cloned().or(default);
        let path = path.with_context(|| format!("there is no key file: add {option}, or the dealer's --config"))?;
        let context = || format!("key file {} ({option})", path.display());

        let real_path = dunce::canonicalize(&path).with_context(context)?;
        let lock = os::open_folder_lock(files::parent_folder(&real_path)).with_context(context)?;
        // Ignore other errors, because some network file systems do not support locks.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            bail!("another command is changing the folder of {}: wait until it has ended", path.display());
        }
        // An earlier run may have been killed before its last change was durable.
        files::sync_parent_folder(&real_path).with_context(context)?;

        let keys = K::load(&path)?;
        ensure!(!keys.is_empty(), "key file {} does not exist", path.display());
        let old_path = rotation::old_keys_path(&path);
        let old_keys = K::load(&old_path)?;
        let record = RotationRecord::load(&path)?;
        Ok(KeyFile { path, old_path, real_path, keys, old_keys, record, _lock: lock })
    }

    /// Returns the file's keys. There is at least one.
    pub fn keys(&self) -> &[K] {
        &self.keys
    }

    /// Returns the key that an unfinished rotation introduces. There is none if the run that recorded the key was
    /// killed before it had added it.
    pub fn new_key(&self) -> Option<&K> {
        self.keys.iter().find(|key| self.record.new == Some(key.label()) && !self.is_replaced(key))
    }

    /// Whether this key must never sign or encrypt again.
    pub fn is_replaced(&self, key: &K) -> bool {
        self.is_recorded_as_replaced(key) || key.is_among(&self.old_keys)
    }

    /// Whether the record has this key as replaced. Unlike `FILE.old`, it also shows whether that rotation has ended.
    fn is_recorded_as_replaced(&self, key: &K) -> bool {
        self.record.replaced.contains(&key.label())
    }

    /// Records that a rotation to `key` has begun, and adds it after the other keys unless the file has it.
    fn begin_rotation(&mut self, key: &K) -> anyhow::Result<()> {
        self.record.new = Some(key.label());
        self.write_record()?;

        if key.is_among(&self.keys) {
            return Ok(());
        }
        self.replace([self.keys(), std::slice::from_ref(key)].concat())
    }

    /// Makes `key` the first key, and marks all others as replaced.
    fn put_first(&mut self, key: &K) -> anyhow::Result<()> {
        let others = self.mark_others_as_replaced(key)?;
        self.replace(std::iter::once(key.clone()).chain(others).collect())
    }

    /// Moves all keys except `key` to the file with the old keys. This ends the rotation, if one has begun.
    fn keep_only(&mut self, key: &K) -> anyhow::Result<()> {
        self.mark_others_as_replaced(key)?;
        self.replace(vec![key.clone()])?;

        self.record.new = None;
        self.write_record()
    }

    fn mark_others_as_replaced(&mut self, kept: &K) -> anyhow::Result<Vec<K>> {
        let mut others = self.keys.clone();
        others.retain(|key| !key.is_among(std::slice::from_ref(kept)));

        let unsaved: Vec<K> = others.iter().filter(|key| !key.is_among(&self.old_keys)).cloned().collect();
        if !unsaved.is_empty() {
            self.old_keys.extend(unsaved);
            self.write_keys(&self.old_path, &self.old_keys)?;
        }

        self.record.replaced.extend(self.old_keys.iter().map(K::label));
        self.write_record()?;
        Ok(others)
    }

    fn replace(&mut self, keys: Vec<K>) -> anyhow::Result<()> {
        self.keys = keys;
        self.write_keys(&self.real_path, &self.keys)
    }

    fn write_keys(&self, path: &Path, keys: &[K]) -> anyhow::Result<()> {
        let lines: Vec<_> = keys.iter().map(K::to_line).collect();
        let parts: Vec<&str> = lines.iter().flat_map(|line| [line.as_str(), "\n"]).collect();
        let text = Zeroizing::new(parts.concat());
        files::replace_secret(path, &self.real_path, text.as_bytes())
            .with_context(|| format!("key file {} cannot be written", path.display()))
    }

    /// Writes the record with the key file's owner and permissions, because each dealer that reads one reads the other.
    fn write_record(&self) -> anyhow::Result<()> {
        let path = rotation::record_path(&self.path);
        files::replace_secret(&path, &self.real_path, self.record.to_text().as_bytes())
            .with_context(|| format!("file {} cannot be written", path.display()))
    }
}
