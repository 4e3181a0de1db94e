//! Commands read text files in the encodings that Windows programs use.

use std::fs;
use std::path::Path;

use serde_json::Value;
use support::command::{OutputInTime, Serve, command};

use crate::network::certificates::Authority;

type Encoding = fn(&str) -> Vec<u8>;

const ENCODINGS: [Encoding; 3] = [
    |text| text.into(),
    |text| text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
    |text| text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
];

/// Rewrites the files in the given encoding, with a byte order mark and CRLF line endings.
fn convert(folder: &Path, names: &[&str], encode: Encoding) {
    for path in names.iter().map(|name| folder.join(name)) {
        let text = fs::read_to_string(&path).expect("a file").replace('\n', "\r\n");
        fs::write(path, encode(&format!("\u{feff}{text}"))).expect("written");
    }
}

fn command_in(folder: &Path, line: &str) -> std::process::Command {
    let mut command = command(&line.split(' ').collect::<Vec<_>>());
    command.current_dir(folder);
    command
}

fn succeed(command: &mut std::process::Command) -> String {
    let ended = command.output_in_time().expect("the program");
    assert!(ended.status.success(), "{command:?}: {}", String::from_utf8_lossy(&ended.stderr));
    String::from_utf8(ended.stdout).expect("text")
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn tokens_keys_secrets_and_options_are_read() {
    for encoding in ENCODINGS {
        let temporary = tempfile::tempdir().expect("a folder");
        let folder = temporary.path();
        let run = |line: &str| succeed(&mut command_in(folder, line));
        let save = |name: &str, text: &str| {
            fs::write(folder.join(name), text).expect("written");
            convert(folder, &[name], encoding);
        };
        run("tokens new-key first.pem --jwks clés.json");
        convert(folder, &["first.pem", "clés.json"], encoding);
        run("tokens new-key second.pem --jwks clés.json");
        let set: Value = serde_json::from_slice(&fs::read(folder.join("clés.json")).expect("a file")).expect("JSON");
        assert_eq!(set["keys"].as_array().map(Vec::len), Some(2));
        convert(folder, &["clés.json"], encoding);
        save("token", &run("tokens issue --key first.pem --role auditor --name ann"));
        save("razz.toml", "token-keys = 'clés.json'\nlisten = '127.0.0.1:0'\n");
        save("secret", &format!("whsec_{}\n", "A".repeat(32)));
        run("config print --strict --webhook-url http://127.0.0.1:1/ --webhook-secret-file secret");

        let serve = Serve::spawn(command_in(folder, "serve --config razz.toml --log-json --database x.db"));
        let list = format!("tables --connect {} --token-file token", serve.addr());
        run(&list);
        save("token", "“quoted”\n");
        let refused = command_in(folder, &list).output_in_time().expect("the program");
        assert!(String::from_utf8_lossy(&refused.stderr).contains("token file token: expected only the token"));
    }
}

#[test]
#[ignore = "needs openssl: tests/run"]
fn certificates_are_read() {
    for encoding in ENCODINGS {
        let temporary = tempfile::tempdir().expect("a folder");
        let folder = temporary.path();
        Authority::new(folder, "other");
        Authority::new(folder, "ca").sign("own", 1);
        convert(folder, &["other.pem", "ca.pem", "own.pem", "own.key"], encoding);
        let parts = ["other.pem", "ca.pem"].map(|name| fs::read(folder.join(name)).expect("a file"));
        fs::write(folder.join("both.pem"), parts.concat()).expect("written");
        let tls = "--tls-certificate own.pem --tls-key own.key --client-ca both.pem";
        let line = format!("serve --listen 127.0.0.1:0 --log-json --database x.db {tls}");
        let serve = Serve::spawn(command_in(folder, &line));
        let list = format!("tables --connect https://{} --certificate own.pem --certificate-key own.key", serve.addr());
        succeed(command_in(folder, &list).args(["--ca", "both.pem"]));
        succeed(command_in(folder, &list).env("SSL_CERT_FILE", "both.pem"));
        succeed(command_in(folder, &list).env("SSL_CERT_DIR", "."));
    }
}
