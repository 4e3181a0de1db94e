//! Tests how the Rust and Python verifiers read proof files: byte order marks, limits, and escaping in error messages.

use std::fs;
use std::io::Write;
use std::process::{Command, Stdio};

use support::command::{OutputWithTimeout, Process, command};
use support::wait::TIMEOUT;

const TESTS_DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// Returns the commands that check `path` with `razz-dealer verify` and with the Python verifier.
fn verifier_commands(path: &str, root: &str) -> [Command; 2] {
    let mut python = Command::new("python3");
    python.args(["-BS", &format!("{TESTS_DIR}/../docs/examples/verify_proof.py"), "--proof", path, "--root", root]);
    python.stdout(Stdio::piped()).stderr(Stdio::piped());
    [command(&["verify", "--proof", path, "--root", root]), python]
}

#[test]
#[ignore = "needs Python: tests/run"]
fn both_verifiers_accept_and_reject_the_same_files() {
    let proof = fs::read_to_string(format!("{TESTS_DIR}/compat/releases/00c8bfa/proofs/card.json")).expect("a proof");
    let fields: serde_json::Value = proof.parse().expect("JSON");
    let root = fields["root"].as_str().expect("a root");
    let with_bom = format!("\u{feff}{proof}");
    let utf16 = |bytes: fn(u16) -> [u8; 2]| with_bom.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
    let padded = |bytes: usize| proof.clone() + &" ".repeat(bytes - proof.len());
    let field = |name: &str| proof.replacen('{', &format!("{{\"{name}\": 1,"), 1);

    // Each case has the file's bytes, the exit code and a part of the output.
    let cases: [(Vec<u8>, i32, &str); 10] = [
        (with_bom.clone().into(), 0, "PROVED"),
        (utf16(u16::to_le_bytes), 0, "PROVED"),
        (utf16(u16::to_be_bytes), 0, "PROVED"),
        ([utf16(u16::to_le_bytes), vec![b' ']].concat(), 2, "not a valid proof file"),
        (format!("\u{feff}{with_bom}").into(), 2, "not a valid proof file"),
        (padded(256 * 1024).into(), 0, "PROVED"),
        (padded(256 * 1024 + 1).into(), 2, "at most 256 KiB"),
        ("[".repeat(17).into(), 2, "at most 16 levels"),
        (field("\u{9b}2J\u{2028}\u{202e}\u{7f}").into(), 2, "no field"),
        (field(&"long".repeat(10_000)).into(), 2, "no field"),
    ];
    let folder = tempfile::tempdir().expect("a folder");
    // The file's name has control characters, which errors must escape.
    let path = folder.path().join("a\n\u{1b}[2J.json").display().to_string();

    for (number, (bytes, code, expected)) in cases.into_iter().enumerate() {
        fs::write(&path, bytes).expect("written");
        for mut verifier in verifier_commands(&path, root) {
            let ended = verifier.output_with_timeout().expect("it runs");

            let out = String::from_utf8_lossy(&ended.stdout);
            let err = String::from_utf8_lossy(&ended.stderr);
            assert_eq!(ended.status.code(), Some(code), "case {number}: {out}{err}");
            assert!(out.contains(expected) || err.contains(expected), "case {number}: {out}{err}");
            let is_plain = err.trim_end().bytes().all(|byte| (b' '..=b'~').contains(&byte));
            assert!(is_plain && err.len() < 1_000, "case {number}: {err:?}");
        }
    }
}

#[test]
#[ignore = "needs Python: tests/run"]
fn both_verifiers_reject_endless_input() {
    for mut verifier in verifier_commands("/dev/stdin", &"00".repeat(32)) {
        let mut child = verifier.stdin(Stdio::piped()).spawn().expect("it starts");
        let mut input = child.stdin.take().expect("a pipe");
        let is_closed = (0..1_000).any(|_| input.write_all(&[b' '; 4096]).is_err());
        drop(input);
        assert_eq!((is_closed, Process::from(child).finish(TIMEOUT).code), (true, Some(2)));
    }
}
