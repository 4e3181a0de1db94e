//! Tests that `razz-dealer verify` and the independent Python verifier give the same verdicts on real evidence and on
//! damaged files.
//!
//! To test another verifier on the same files, write them with [`Cases::write`], and pass its command to
//! [`Cases::assert_verdicts`].

mod damage;
mod forgery;
mod hands;

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use razz_dealer::internal::evidence::Signer;
use serde_json::Value;
use support::command::{OutputWithTimeout, command, command_for};
use tempfile::TempDir;

const PROVED: &str = "PROVED";
/// The placeholder verdict for a file that causes an error on stderr, because such errors have no verdict word.
const UNREADABLE: &str = "UNREADABLE";

/// A player's public card key. The next constant is the matching secret key.
const CARD_KEY: &str = "07a37cbc142093c8b755dc1b10e86cb426374ad16aa853ed0bdfc0b2b86d1c7c";
const SECRET_CARD_KEY: &str = "0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f20";

/// A test case: its description, the file's contents, and the first word of the expected verdict.
type Case = (String, Vec<u8>, &'static str);

/// Returns the log's key for seed 1. Any other seed gives an untrusted key with the same name.
fn signer(seed: u8) -> Signer {
    Signer::new("poker.example/razz/1", &[seed; 32]).expect("a key")
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

fn from_hex(text: &str) -> [u8; 32] {
    std::array::from_fn(|index| u8::from_str_radix(&text[2 * index..][..2], 16).expect("hex digits"))
}

/// A file name, and the first word of the expected verdict.
type ExpectedVerdict = (String, &'static str);

/// A folder of evidence files, each with the verdict that the specification requires.
pub struct Cases {
    folder: TempDir,
    /// The files and their expected verdicts. The first file is genuine evidence.
    files: Vec<ExpectedVerdict>,
}

impl Cases {
    pub async fn write() -> Cases {
        let real = Box::pin(hands::play()).await;
        let folder = tempfile::tempdir().expect("a folder");
        let card_key = folder.path().join("card.key");
        fs::write(&card_key, SECRET_CARD_KEY).expect("written");
        fs::set_permissions(&card_key, Permissions::from_mode(0o600)).expect("private");

        let mut numbers = 1..;
        let write = |(name, bytes, expected): Case| {
            let name = format!("{:03}-{}.json", numbers.next().expect("a number"), name.replace(' ', "-"));
            fs::write(folder.path().join(&name), bytes).expect("written");
            (name, expected)
        };
        let case = |name: &str, file: &Value, expected| (name.to_owned(), file.to_string().into_bytes(), expected);
        let whole = real.iter().map(|(name, file)| case(name, file, PROVED));
        let files = whole.chain(damage::damaged_cases(&real)).chain(forgery::forged_cases(&real)).map(write).collect();
        Cases { folder, files }
    }

    /// Runs a verifier on all files, and asserts that its verdicts are correct. The verifier must accept
    /// `FILE... --verifier-key KEY --card-key FILE`.
    pub fn assert_verdicts(&self, verifier: impl Fn() -> Command) {
        let key = signer(1).verifier().to_string();
        let options = ["--verifier-key", &key, "--card-key", "card.key"];
        let with_key = |files: &[ExpectedVerdict], code| self.collect_mismatches(verifier().args(options), files, code);

        let mut wrong = Vec::new();
        for code in 0..=2 {
            let files: Vec<_> = self.files.iter().filter(|(_, word)| exit_code_for(word) == code).cloned().collect();
            // Verify the valid files one at a time. They come from different logs with the same name, so they
            // contradict each other.
            wrong.extend(files.chunks(if code == 0 { 1 } else { files.len() }).flat_map(|files| with_key(files, code)));
        }

        let unchecked: Vec<_> = self.files[..2].iter().map(|(name, _)| (name.clone(), "UNCHECKED")).collect();
        wrong.extend(self.collect_mismatches(&mut verifier(), &unchecked, 2));
        assert!(wrong.is_empty(), "{:?}:\n{}", verifier(), wrong.join("\n"));
    }

    /// Runs `verifier` on `files`, and returns a message for each wrong verdict and for a wrong exit code.
    fn collect_mismatches(&self, verifier: &mut Command, files: &[ExpectedVerdict], code: i32) -> Vec<String> {
        verifier.env_remove("RAZZ_VERIFIER_KEY").current_dir(self.folder.path());
        let ended = verifier.args(files.iter().map(|(name, _)| name)).output_with_timeout().expect("it runs");
        let out = String::from_utf8_lossy(&ended.stdout);
        let err = String::from_utf8_lossy(&ended.stderr);

        let mut wrong = Vec::new();
        for (name, expected) in files {
            let [line, error] = [&out, &err].map(|text| text.lines().find(|line| line.contains(name)));
            let word = line.and_then(|line| line.split([':', ' ']).next());
            if word.or(error.map(|_| UNREADABLE)) != Some(expected) {
                wrong.push(format!("{name}: expected {expected}, got {:?}", line.or(error)));
            }
        }
        if ended.status.code() != Some(code) {
            wrong.push(format!("expected exit code {code}, got {}: {err}", ended.status));
        }
        wrong
    }
}

fn exit_code_for(word: &str) -> i32 {
    match word {
        PROVED => 0,
        UNREADABLE => 2,
        _ => 1,
    }
}

pub fn python_example(script: &str) -> Command {
    let path = support::root().join("docs/examples").join(script);
    command_for("python3", &["-BS", &path.display().to_string()])
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python: tests/run"]
async fn rust_and_python_verifiers_give_expected_verdict_for_each_evidence_file() {
    let cases = Box::pin(Cases::write()).await;

    cases.assert_verdicts(|| python_example("verify_evidence.py"));
    cases.assert_verdicts(|| command(&["verify"]));

    for (name, expected) in &cases.files {
        let file = fs::read(cases.folder.path().join(name)).expect("a file");
        // Like the players' page, this verifier has no card key, so it cannot detect damage to sealed cards.
        let (word, _) = support::verifiers::verify_with_key(&file, signer(1).verifier());
        assert!(word == *expected || (name.contains("sealed") && word == PROVED), "{name}: {word}");
    }

    // `verify_proof.py` must delegate an evidence file to the evidence verifier.
    let key = signer(1).verifier().to_string();
    let file = cases.folder.path().join(&cases.files[0].0);
    let ended =
        python_example("verify_proof.py").args(["--verifier-key", &key, "--proof"]).arg(file).output_with_timeout();
    let out = String::from_utf8(ended.expect("it runs").stdout).expect("text");
    assert!(out.starts_with(PROVED) && out.contains("signed with the key"), "{out}");
}

#[test]
#[ignore = "needs Python: tests/run"]
fn python_verifiers_warn_that_card_proof_does_not_prove_the_seat() {
    let proof = support::root().join("tests/compat/releases/00c8bfa/proofs/card.json");
    let fields: serde_json::Value = std::fs::read_to_string(&proof).expect("a proof").parse().expect("JSON");
    let root = ["--root", fields["root"].as_str().expect("a root")];
    for script in [&["verify_proof.py", "--proof"][..], &["verify_evidence.py"]] {
        let ended =
            python_example(script[0]).args(root).args(&script[1..]).arg(&proof).output_with_timeout().expect("it runs");
        let out = String::from_utf8_lossy(&ended.stdout);
        assert!(out.starts_with(PROVED) && out.contains("The seat was not checked"), "{out}");
    }
}
