//! Tests how a caller's name and roles are read from a client certificate.

use std::process::Command;

use razz_dealer::internal::identity::{Caller, Role};
use support::command::OutputWithTimeout;

use super::auth_server::now_micros;

/// Creates a certificate that is valid for one day and has the given subject alternative names.
fn create_certificate(names: &str) -> Vec<u8> {
    let folder = tempfile::tempdir().expect("a folder");
    let mut openssl = Command::new("openssl");
    openssl.args(["req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "1", "-subj", "/CN=x", "-outform", "DER"]);
    openssl.arg("-keyout").arg(folder.path().join("key.pem"));
    let output = openssl.arg("-addext").arg(format!("subjectAltName={names}")).output_with_timeout().expect("openssl");
    assert!(output.status.success(), "{names}: {}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

#[test]
#[ignore = "needs openssl: tests/run"]
fn client_certificate_identifies_caller_by_exactly_one_uri() {
    let parse = |names: &str| Caller::of_certificate(&create_certificate(names));

    let caller =
        parse("DNS:lobby.example,URI:spiffe://example/lobby,URI:razz://platform+cashier/lobby").expect("a caller");
    assert_eq!((&caller.name[..], &caller.roles[..]), ("lobby", &[Role::Platform, Role::Cashier][..]));
    let seconds_left = (caller.expires.expect("an end").0 - now_micros()) / 1_000_000;
    let (day, margin) = (24 * 3600, 400);
    assert!((day - margin..=day).contains(&seconds_left), "it is valid for a day, not {seconds_left} s");

    assert_eq!(parse("URI:razz://table-manager/eve").expect("a caller").roles, [Role::TableManager]);
    let player = parse("URI:razz://player/ann").expect("a player").player.expect("a player");
    assert_eq!(player.as_str(), "ann");
}

#[test]
#[ignore = "needs openssl: tests/run"]
fn client_certificate_without_exactly_one_valid_uri_is_rejected() {
    let parse = |names: &str| Caller::of_certificate(&create_certificate(names));

    for (names, expected) in [
        ("DNS:lobby.example", "exactly one URI"),
        ("URI:razz://platform/a,URI:razz://operator/b", "exactly one URI"),
        ("URI:razz://platform", "exactly one URI"),
        ("URI:razz://platform/50%25", "exactly one URI"),
        ("URI:razz://admin/root", "unknown role \"admin\""),
        ("URI:razz://platform/", "1 to 200 characters"),
        ("URI:razz://player/house", "player_id"),
        ("URI:razz://player+platform/ann", "cannot have another role"),
    ] {
        let error = parse(names).expect_err(names).to_string();
        assert!(error.contains(expected), "{names}: {error}");
    }
    assert!(Caller::of_certificate(b"no certificate").is_err());
}
