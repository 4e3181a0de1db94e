//! Keeps the files of the evidence tests for the players' page, in the folder that `RAZZ_EVIDENCE_CASES` names.
//! `tests/clients/typescript/browser/players-page.ts` then gives them all to one browser.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::{env, fs};

use razz_dealer::evidence::{Verifier, first_word};
use support::forger;

/// Writes `KEY/WORD.NAME.json`, and the key in `KEY/key`.
fn keep(file: &[u8], key: &Verifier, word: &str) {
    let Some(cases) = env::var_os("RAZZ_EVIDENCE_CASES") else { return };
    let key = key.to_string();
    let folder = Path::new(&cases).join(name_of(key.as_bytes()));
    fs::create_dir_all(&folder).expect("a folder");
    fs::write(folder.join("key"), key).expect("written");
    fs::write(folder.join(format!("{word}.{}.json", name_of(file))), file).expect("written");
}

fn name_of(bytes: &[u8]) -> String {
    let mut hasher = DefaultHasher::new();
    bytes.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// The first word of `verify`. The page must give the same.
pub fn verdict_with(file: &[u8], key: &Verifier) -> &'static str {
    let word = first_word(file.to_vec(), std::slice::from_ref(key));
    keep(file, key, word);
    word
}

/// The same, with the key of the forger.
pub fn verdict(file: impl Into<Vec<u8>>) -> &'static str {
    verdict_with(&file.into(), forger::signer().verifier())
}

/// For a file that may break the rules of betting. The page need not find that.
pub fn verdict_of_betting(file: &str) -> &'static str {
    let word = forger::verdict(file);
    keep(file.as_bytes(), forger::signer().verifier(), if word == "AGAINST_RULES" { "BETTING" } else { word });
    word
}
