//! Commands read text files in the encodings that Windows programs use.

use std::fs;
use std::path::Path;

use serde_json::Value;
use support::command::{OutputWithTimeout, ServeProcess, command};

use crate::network::certificates::Authority;

type Encoding = fn(&str) -> Vec<u8>;

const ENCODINGS: [Encoding; 3] = [
    |text| text.into(),
    |text| text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
    |text| text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
];

/// Rewrites the files in the given encoding, with a byte order mark and CRLF line endings.
fn reencode_files(folder: &Path, names: &[&str], encode: Encoding) {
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

fn run_successfully(command: &mut std::process::Command) -> String {
    let ended = command.output_with_timeout().expect("the program");
    assert!(ended.status.success(), "{command:?}: {}", String::from_utf8_lossy(&ended.stderr));
    String::from_utf8(ended.stdout).expect("text")
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn tokens_keys_and_config_are_read_in_windows_encodings() {
    for encoding in ENCODINGS {
        let temporary = tempfile::tempdir().expect("a folder");
        let folder = temporary.path();
        let run = |line: &str| run_successfully(&mut command_in(folder, line));
        let save = |name: &str, text: &str| {
            fs::write(folder.join(name), text).expect("written");
            reencode_files(folder, &[name], encoding);
        };

        run("tokens new-key first.pem --jwks clés.json");
        reencode_files(folder, &["first.pem", "clés.json"], encoding);
        run("tokens new-key second.pem --jwks clés.json");
        let set: Value = serde_json::from_slice(&fs::read(folder.join("clés.json")).expect("a file")).expect("JSON");
        assert_eq!(set["keys"].as_array().map(Vec::len), Some(2));

        reencode_files(folder, &["clés.json"], encoding);
        save("token", &run("tokens issue --key first.pem --role auditor --name ann"));
        save("razz.toml", "token-keys = 'clés.json'\nlisten = '127.0.0.1:0'\n");
        save("secret", &format!("whsec_{}\n", "A".repeat(32)));
        run("config print --strict --config razz.toml --webhook-url http://127.0.0.1:1/ --webhook-secret-file secret");

        let serve = ServeProcess::spawn(command_in(folder, "serve --config razz.toml --log-json --database x.db"));
        let list = format!("tables --connect {} --token-file token", serve.addr());
        run(&list);

        save("token", "“quoted”\n");
        let refused = command_in(folder, &list).output_with_timeout().expect("the program");
        assert!(String::from_utf8_lossy(&refused.stderr).contains("token file token: expected only the token"));
    }
}

#[test]
#[ignore = "needs openssl: tests/run"]
fn certificates_are_read_in_windows_encodings() {
    for encoding in ENCODINGS {
        let temporary = tempfile::tempdir().expect("a folder");
        let folder = temporary.path();
        Authority::new(folder, "other");
        Authority::new(folder, "ca").sign("own", 1);
        reencode_files(folder, &["other.pem", "ca.pem", "own.pem", "own.key"], encoding);
        let parts = ["other.pem", "ca.pem"].map(|name| fs::read(folder.join(name)).expect("a file"));
        fs::write(folder.join("both.pem"), parts.concat()).expect("written");

        let tls = "--tls-certificate own.pem --tls-key own.key --client-ca both.pem";
        let line = format!("serve --listen 127.0.0.1:0 --log-json --database x.db {tls}");
        let serve = ServeProcess::spawn(command_in(folder, &line));
        let list = format!("tables --connect https://{} --certificate own.pem --certificate-key own.key", serve.addr());

        run_successfully(command_in(folder, &list).args(["--ca", "both.pem"]));
        run_successfully(command_in(folder, &list).env("SSL_CERT_FILE", "both.pem"));
        run_successfully(command_in(folder, &list).env("SSL_CERT_DIR", "."));
    }
}
