//! Tests how a caller's name and roles are read from a client certificate.

use std::process::Command;

use razz_dealer::identity::{Caller, Role};
use support::command::OutputInTime;

use super::guarded::now;

/// Creates a certificate that is valid for one day and has the given subject alternative names.
fn certificate(names: &str) -> Vec<u8> {
    let folder = tempfile::tempdir().expect("a folder");
    let mut openssl = Command::new("openssl");
    openssl.args(["req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "1", "-subj", "/CN=x", "-outform", "DER"]);
    openssl.arg("-keyout").arg(folder.path().join("key.pem"));
    let made = openssl.arg("-addext").arg(format!("subjectAltName={names}")).output_in_time().expect("openssl");
    assert!(made.status.success(), "{names}: {}", String::from_utf8_lossy(&made.stderr));
    made.stdout
}

#[test]
#[ignore = "needs openssl: tests/run"]
fn one_uri_of_a_certificate_says_who_calls() {
    let of = |names: &str| Caller::of_certificate(&certificate(names));
    let caller =
        of("DNS:lobby.example,URI:spiffe://example/lobby,URI:razz://platform+cashier/lobby").expect("a caller");
    assert_eq!((&caller.name[..], &caller.roles[..]), ("lobby", &[Role::Platform, Role::Cashier][..]));
    let left = caller.expires.expect("an end").0 - now();
    assert!((86_000..=86_400).contains(&(left / 1_000_000)), "it is known for a day, not {left} µs");
    assert_eq!(of("URI:razz://table-manager/eve").expect("a caller").roles, [Role::TableManager]);
    let player = of("URI:razz://player/ann").expect("a player").player.expect("a player");
    assert_eq!(player.as_str(), "ann");
    for (names, words) in [
        ("DNS:lobby.example", "exactly one URI"),
        ("URI:razz://platform/a,URI:razz://operator/b", "exactly one URI"),
        ("URI:razz://platform", "exactly one URI"),
        ("URI:razz://platform/50%25", "exactly one URI"),
        ("URI:razz://admin/root", "unknown role \"admin\""),
        ("URI:razz://platform/", "1 to 200 characters"),
        ("URI:razz://player/house", "player_id"),
        ("URI:razz://player+platform/ann", "cannot have another role"),
    ] {
        let error = of(names).expect_err(names).to_string();
        assert!(error.contains(words), "{names}: {error}");
    }
    assert!(Caller::of_certificate(b"no certificate").is_err());
}
