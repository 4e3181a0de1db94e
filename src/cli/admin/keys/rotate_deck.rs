//! `razz-dealer keys rotate deck`: replaces the key that encrypts decks.
//!
//! Dealers that share a database need three steps, with a restart after each. All must be able to decrypt with the new
//! key before one encrypts with it, and all must encrypt with it before the old key is retired.

use anyhow::{Context, ensure};

use super::file::KeyFile;
use super::{DeckCounts, DeckKeysArgs, rewrap_decks};
use crate::cli::args::database::Mode;
use crate::cli::args::room_config;
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{warn, with_warnings_printed};
use crate::config::DatabaseUrl;
use crate::fairness::{SealingKey, SealingKeys};
use crate::keyfile;
use crate::store::{Store, StoreError};
use crate::world::World;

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

pub(super) async fn run(args: &RotateDeckArgs) -> anyhow::Result<u8> {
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
    finish_rotation(store, file, "Back it up now, and start the dealer.").await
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
            let finished = finish_rotation(store, file, "Copy it to every dealer, and restart them.").await;
            finished.context("step 3 of 3, which needs the schema owner's login in --database, has failed")
        }
    }
}

fn refuse(why: &str) -> u8 {
    warn(&format!("nothing was changed: {why}"));
    FINDING
}

/// Re-encrypts all decks with the first key, retires the other keys, and only then drops them from the file.
async fn finish_rotation(store: &dyn Store, file: &mut DeckKeyFile, advice: &str) -> anyhow::Result<u8> {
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
