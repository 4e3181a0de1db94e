//! Verifies evidence files with the Rust verifier, and saves the verdicts, which the other two verifiers must match.
//!
//! Each file is saved in the folder that `RAZZ_EVIDENCE_CASES` specifies. `tests/clients/steps` then passes all of the
//! files to the Python verifier and to the players' page.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::{env, fs};

use razz_dealer::internal::evidence::{Verifier, verdict_with_warnings};

use crate::forger;

/// Saves a test case as `KEY/WORD.NAME.json`, its warnings as `KEY/WORD.NAME.warnings`, and the key as `KEY/key`.
fn save_case(file: &[u8], key: &Verifier, word: &str, warnings: &[&str]) {
    let Some(cases) = env::var_os("RAZZ_EVIDENCE_CASES") else { return };
    let key = key.to_string();
    let folder = Path::new(&cases).join(hashed_name(key.as_bytes()));
    fs::create_dir_all(&folder).expect("a folder");
    fs::write(folder.join("key"), key).expect("written");
    let path = folder.join(format!("{word}.{}.json", hashed_name(file)));
    fs::write(&path, file).expect("written");
    if !warnings.is_empty() {
        fs::write(path.with_extension("warnings"), warnings.join("\n") + "\n").expect("written");
    }
}

fn hashed_name(bytes: &[u8]) -> String {
    let mut hasher = DefaultHasher::new();
    bytes.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// Verifies `file` against `key` and saves it as a test case. Returns the first word of the verdict, and the names of
/// the warnings.
pub fn verify_with_key(file: &[u8], key: &Verifier) -> (&'static str, Vec<&'static str>) {
    let (word, warnings) = verdict_with_warnings(file, std::slice::from_ref(key));
    save_case(file, key, word, &warnings);
    (word, warnings)
}

/// Verifies `file` against the forger's key and saves it as a test case. Returns the first word of the verdict.
pub fn verdict(file: impl Into<Vec<u8>>) -> &'static str {
    verify_with_key(&file.into(), forger::signer().verifier()).0
}
