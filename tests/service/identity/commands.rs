//! Tests the access control commands that an operator uses when there is no identity provider.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::Value;
use support::command::{Process, ServeProcess, command, run};
use support::wait::TIMEOUT;

#[test]
#[ignore = "needs an idle machine: tests/run"]
fn serve_accepts_tokens_issued_by_the_cli() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).display().to_string();
    let private = path("tokens.pem");
    let keys = path("tokens.json");
    let token = path("lobby.token");
    let new_key = |private: &str| run(&["tokens", "new-key", private, "--jwks", &keys]);

    // Create two signing keys.
    assert_eq!(new_key(&private).code, Some(0));
    assert_eq!(fs::metadata(&private).expect("a file").permissions().mode() & 0o777, 0o600, "only its owner reads it");
    assert_eq!(new_key(&private).code, Some(2), "a key is never overwritten");
    assert_eq!(new_key(&path("second.pem")).code, Some(0));
    let set: Value = serde_json::from_slice(&fs::read(&keys).expect("a file")).expect("JSON");
    assert_eq!(set["keys"].as_array().map(Vec::len), Some(2), "the first key stays: {set}");

    // Issue a token with the first key.
    let issue = |more: &[&str]| run(&[&["tokens", "issue", "--key", &private, "--name", "lobby"], more].concat());
    assert_eq!(issue(&["--role", "player", "--role", "platform"]).code, Some(2), "a player has no other role");
    let issued = issue(&["--role", "platform", "--role", "cashier", "--days", "1"]);
    assert_eq!(issued.code, Some(0), "{}", issued.err);
    fs::write(&token, issued.out).expect("written");

    // Start a dealer that requires tokens.
    let serve = ["serve", "--listen", "0.0.0.0:0", "--log-json", "--token-keys", &keys, "--database", &path("x.db")];
    let contradiction = run(&[&serve[..], &["--trust-callers"]].concat());
    assert!(contradiction.code == Some(2) && contradiction.err.contains("--trust-callers"), "{}", contradiction.err);

    let serve = ServeProcess::spawn(command(&[&serve[..], &["--plain-http"]].concat()));
    assert!(!serve.log().contains("no access control"), "{}", serve.log());

    let address = format!("127.0.0.1:{}", serve.addr().port());
    let connected = |command: &'static str| vec![command, "--connect", &address];
    assert_eq!(run(&connected("health")).code, Some(0), "health needs no token");
    let load = [connected("load"), vec!["--tables", "2", "--hands", "1"]].concat();
    let played = run(&[&load[..], &["--token-file", &token]].concat());
    assert_eq!(played.code, Some(0), "{}{}", played.out, played.err);

    // A command without a token says what is missing.
    let mut with_missing_file = command(&connected("watch"));
    with_missing_file.env("RAZZ_TOKEN_FILE", path("nothing"));
    let refused = Process::spawn(with_missing_file).finish(TIMEOUT);
    assert!(refused.code == Some(2) && refused.err.contains("nothing: No such file"), "{}", refused.err);
    let refused = run(&connected("watch"));
    assert!(refused.code == Some(2) && refused.err.contains("add --token-file FILE"), "{}", refused.err);

    assert_eq!(serve.terminate(), Some(0));
}
