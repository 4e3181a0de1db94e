//! Derives the keys with which the log continues after a restore.
//!
//! A restore loses signed entries, and one name must never have two histories. So the end of a hold, called a
//! *release*, starts a log with a new name. Its keys follow from the keys in the key file, the *roots*, so that no
//! secret has to be copied to the dealers. This is a stored format: see `docs/audit/log-format.md`.

use aws_lc_rs::hkdf::{HKDF_SHA256, Salt};
use jiff::Timestamp;
use zeroize::Zeroizing;

use crate::evidence::{Checkpoint, MAX_NAME_BYTES, Signer, Verifier};
use crate::record::Micros;
use crate::store::{Store, StoreError};

const SALT: &[u8] = b"razz-dealer log key v1";

/// Returns the keys of the log that starts with this release, one for each root.
pub fn keys_for_release(roots: &[Signer], release: Micros) -> Vec<Signer> {
    roots.iter().map(|root| derive_key(root, &release_name(root.verifier().name(), release))).collect()
}

/// Returns the keys that can continue the stored checkpoint: derived ones if its name is a release of the roots' name,
/// and otherwise the roots.
///
/// The signature is not checked here. A dealer extends a checkpoint only if one of the returned keys has signed it, so
/// the database's owner gains nothing by inventing a name.
pub fn keys_for_checkpoint(roots: &[Signer], stored_checkpoint: Option<&str>) -> Vec<Signer> {
    let checkpoint = stored_checkpoint.and_then(|note| note.parse::<Checkpoint>().ok());
    let release = roots
        .first()
        .zip(checkpoint)
        .and_then(|(root, checkpoint)| release_time(root.verifier().name(), checkpoint.origin()));
    release.map_or_else(|| roots.to_vec(), |release| keys_for_release(roots, release))
}

/// Reads the store's checkpoint, and returns [`keys_for_checkpoint`].
///
/// # Errors
/// If the checkpoint cannot be read. Do not fall back to the roots, because their log may have ended.
pub async fn keys_for_store(roots: &[Signer], store: &dyn Store) -> Result<Vec<Signer>, StoreError> {
    if roots.is_empty() {
        return Ok(Vec::new());
    }
    Ok(keys_for_checkpoint(roots, store.parts().log.read_log_state().await?.checkpoint.as_deref()))
}

/// Returns the verifier keys of the roots, followed by those of each release.
pub fn verifiers_for_releases(roots: &[Signer], releases: &[Micros]) -> Vec<Verifier> {
    let derived = releases.iter().flat_map(|release| keys_for_release(roots, *release));
    roots.iter().cloned().chain(derived).map(|key| key.verifier().clone()).collect()
}

/// Returns the time of the release if `origin` is exactly the name that a release gives to the log `root_name`.
pub fn release_time(root_name: &str, origin: &str) -> Option<Micros> {
    let (_, time) = origin.rsplit_once('/')?;
    let release = Micros(time.parse::<Timestamp>().ok()?.as_microsecond());
    (origin != root_name && origin == release_name(root_name, release)).then_some(release)
}

/// Returns `NAME/2027-01-31T12:00:00.000000Z`. `NAME` is shortened if the result would be too long for a name.
fn release_name(root_name: &str, release: Micros) -> String {
    let time = Timestamp::from_microsecond(release.0.max(0)).unwrap_or(Timestamp::MAX);
    let suffix = format!("/{time:.6}");
    let kept = root_name.floor_char_boundary(MAX_NAME_BYTES - suffix.len());
    [&root_name[..kept], &suffix].concat()
}

fn derive_key(root: &Signer, name: &str) -> Signer {
    let mut seed = Zeroizing::new([0; 32]);
    let secret = Salt::new(HKDF_SHA256, SALT).extract(root.seed());
    let expanded = secret.expand(&[name.as_bytes()], HKDF_SHA256).and_then(|bytes| bytes.fill(&mut *seed));
    expanded.expect("a seed is as long as one hash");
    Signer::new(name, &seed).expect("the name of a release is valid if the root's name is")
}
