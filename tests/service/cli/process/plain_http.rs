//! Tokens cross a network without TLS only if the operator has asked for that, at the server and at the client.

use std::fs;

use support::command::{Process, ServeProcess};
use support::wait::TIMEOUT;

use super::assert_contains;
use super::error_hints::{CLIENT_COMMANDS, CONSOLE, WorkDir};
use crate::identity::provider::run_openssl;

/// An address that Linux connects to 127.0.0.1, but that the commands take for another machine.
const REMOTE_IP: &str = "::ffff:0.0.0.0";
const TLS: &str = "--tls-certificate server.pem --tls-key server.key";

/// Creates a folder with the key set `keys.json` and a platform's `token`.
fn folder_with_token() -> WorkDir {
    let folder = WorkDir::new();
    folder.run("tokens new-key key.pem --jwks keys.json", 0);
    folder.write("token", &folder.run("tokens issue --key key.pem --role platform --name lobby", 0).out);
    folder
}

#[test]
fn servers_refuse_tokens_without_tls_beyond_loopback() {
    let folder = folder_with_token();
    let dealer = folder.serve("--token-keys keys.json --database running.db");

    for (line, option) in [
        ("serve --token-keys keys.json --listen 0.0.0.0:0", "--listen 0.0.0.0:0"),
        ("serve --token-keys keys.json --listen 127.0.0.1:0 --console 0.0.0.0:0", "--console 0.0.0.0:0"),
        ("config print --strict --token-keys keys.json --listen [::]:0", "--listen [::]:0"),
        ("init room --listen 0.0.0.0:0", "--listen 0.0.0.0:0"),
        (&format!("console --connect {} --listen 0.0.0.0:0", dealer.addr()), "--listen 0.0.0.0:0"),
    ] {
        assert_contains(&folder.run(line, 2).err, &[option, "--tls-certificate", "RAZZ_PLAIN_HTTP=1", "--plain-http"]);
    }
    assert!(!folder.path().join("razz-dealer.db").exists() && !folder.path().join("room/razz.toml").exists());
}

#[test]
fn plain_http_can_be_allowed_by_variable_option_or_file() {
    let folder = folder_with_token();
    let mut serve = folder.command("serve --log-json --token-keys keys.json --listen 0.0.0.0:0 --console 0.0.0.0:0");
    serve.env("RAZZ_PLAIN_HTTP", "1");

    assert_eq!(ServeProcess::spawn(serve).terminate(), Some(0));
    folder.run("init room --listen 0.0.0.0:0 --plain-http", 0);
    folder.run("config print --strict --config room/razz.toml", 0);

    assert_contains(&fs::read_to_string(folder.path().join("room/razz.toml")).expect("a file"), &["plain-http = true"]);
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn commands_send_no_token_to_another_machine_without_tls() {
    let folder = folder_with_token();
    let dealer = folder.serve("--token-keys keys.json");
    let address = format!("[{REMOTE_IP}]:{}", dealer.addr().port());
    let hint = format!("use --connect http://{address}");

    let commands = CLIENT_COMMANDS.map(|command| format!("{command} --token-file token"));
    for command in commands.iter().map(String::as_str).chain([CONSOLE]) {
        assert_contains(&folder.run(&format!("{command} --connect {address}"), 3).err, &[&hint]);
    }

    folder.run(&format!("tables --connect http://{address} --token-file token"), 0);
    folder.run(&format!("health --connect {address}"), 0);
    assert_contains(&folder.run(&format!("tables --connect {address}"), 2).err, &["add --token-file"]);
}

#[test]
#[ignore = "needs openssl: tests/run"]
fn bare_address_with_a_token_uses_tls_and_the_cas_of_the_system() {
    let folder = folder_with_token();
    let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=dealer";
    let name = format!("-addext subjectAltName=IP:{REMOTE_IP} -addext basicConstraints=critical,CA:FALSE");
    run_openssl(folder.path(), &format!("{request} {name} -out server.pem -keyout server.key"));
    let dealer = folder.serve(&format!("--token-keys keys.json {TLS}"));

    let mut list =
        folder.command(&format!("tables --connect [{REMOTE_IP}]:{} --token-file token", dealer.addr().port()));
    list.env("SSL_CERT_FILE", "server.pem");
    let listed = Process::spawn(list).finish(TIMEOUT);

    assert_eq!(listed.code, Some(0), "{}", listed.err);
}

#[test]
fn command_names_a_token_that_is_too_long_for_the_dealer() {
    let folder = folder_with_token();
    let dealer = folder.serve("--token-keys keys.json");

    // The dealer reads the longest token that a command sends.
    for (length, expected) in [(7_500, "not a JWT"), (7_501, "too long"), (9_000, "too long, with 9000 characters")] {
        folder.write("long", &"a".repeat(length));
        let error = folder.run(&format!("tables --connect {} --token-file long", dealer.addr()), 2).err;

        assert_contains(&error, &[expected]);
    }
}
