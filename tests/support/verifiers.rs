//! The answer of `verify` for a file. The other two verifiers must give the same.
//!
//! For them, each file is kept in the folder that `RAZZ_EVIDENCE_CASES` names. `tests/clients/steps` gives all of them
//! to the verifier in Python, and to the players' page.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::{env, fs};

use razz_dealer::evidence::{Verifier, answer};

use crate::forger;

/// Writes `KEY/WORD.NAME.json`, any warnings in `KEY/WORD.NAME.warnings`, and the key in `KEY/key`.
fn keep(file: &[u8], key: &Verifier, word: &str, warnings: &[&str]) {
    let Some(cases) = env::var_os("RAZZ_EVIDENCE_CASES") else { return };
    let key = key.to_string();
    let folder = Path::new(&cases).join(name_of(key.as_bytes()));
    fs::create_dir_all(&folder).expect("a folder");
    fs::write(folder.join("key"), key).expect("written");
    let path = folder.join(format!("{word}.{}.json", name_of(file)));
    fs::write(&path, file).expect("written");
    if !warnings.is_empty() {
        fs::write(path.with_extension("warnings"), warnings.join("\n") + "\n").expect("written");
    }
}

fn name_of(bytes: &[u8]) -> String {
    let mut hasher = DefaultHasher::new();
    bytes.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// The first word, and the names of the warnings.
pub fn answer_with(file: &[u8], key: &Verifier) -> (&'static str, Vec<&'static str>) {
    let (word, warnings) = answer(file.to_vec(), std::slice::from_ref(key));
    keep(file, key, word, &warnings);
    (word, warnings)
}

/// The first word, with the key of the forger.
pub fn verdict(file: impl Into<Vec<u8>>) -> &'static str {
    answer_with(&file.into(), forger::signer().verifier()).0
}
