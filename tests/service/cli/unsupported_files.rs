//! A command that cannot read the format of a file says which format it needs.

use std::fs;
use std::path::Path;
use std::process::Command;

use support::command::{Process, command, free_address};
use support::wait::TIMEOUT;

use crate::identity::auth_server::AuthServer;
use crate::network::certificates::Authority;

fn command_in(folder: &Path, line: &str) -> Command {
    let mut command = command(&line.split(' ').collect::<Vec<_>>());
    command.current_dir(folder);
    command
}

/// Returns a command for each use of the private key `locked.key`, whose certificate is `own.pem`.
fn key_readers(folder: &Path) -> Vec<Command> {
    let serve = "serve --listen 127.0.0.1:0 --database x.db";
    let unused_url = format!("https://{}", free_address());
    let client = format!("--connect {unused_url} --certificate own.pem --certificate-key locked.key");
    let mut readers = vec![
        command_in(folder, &format!("{serve} --tls-certificate own.pem --tls-key locked.key")),
        command_in(folder, &format!("tables --ca ca.pem {client}")),
        command_in(folder, &format!("health {client}")),
        command_in(folder, "tokens issue --key locked.key --role auditor --name ann"),
    ];

    for protocol in ["grpc", "http/protobuf"] {
        let mut exporter = command_in(folder, serve);
        exporter.envs([
            ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol),
            ("OTEL_EXPORTER_OTLP_ENDPOINT", unused_url.as_str()),
            ("OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE", "own.pem"),
            ("OTEL_EXPORTER_OTLP_CLIENT_KEY", "locked.key"),
        ]);
        readers.push(exporter);
    }
    readers
}

#[test]
#[ignore = "needs openssl: tests/run"]
fn encrypted_private_key_is_rejected_with_the_command_that_decrypts_it() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    Authority::new(folder, "ca").sign("own", 1);

    for conversion in ["pkcs8 -topk8", "ec -aes256"] {
        let line = format!("{conversion} -in own.key -out locked.key -passout pass:secret");
        let openssl = Command::new("openssl").args(line.split(' ')).current_dir(folder).output().expect("openssl");
        assert!(openssl.status.success(), "{openssl:?}");

        for reader in key_readers(folder) {
            let case = format!("{conversion}: {reader:?}");
            let ended = Process::spawn(reader).finish(TIMEOUT);

            assert_ne!(ended.code, Some(0), "{case}");
            assert!(ended.err.contains("decrypt it with `openssl pkey"), "{case}: {}", ended.err);
        }
    }
}

#[test]
fn hand_history_in_another_format_gets_one_error_that_names_phh() {
    let folder = tempfile::tempdir().expect("a folder");

    for (history, expected) in [
        ("{\"ohh\": {\"site_name\": \"PokerStars\"}}\n", "this is JSON; expected PHH"),
        ("[{\"variant\": \"FR\"}]\n", "this is JSON; expected PHH"),
        ("\n[\n  {\n    \"variant\": \"FR\"\n  }\n]\n", "this is JSON; expected PHH"),
        ("<?xml version=\"1.0\"?>\n<hands/>\n", "The file must be PHH"),
        ("hand,player,won\n1,ann,20\n", "The file must be PHH"),
        ("variant: FR\n", "The file must be PHH"),
    ] {
        fs::write(folder.path().join("hands"), history).expect("written");
        let ended = Process::spawn(command_in(folder.path(), "replay hands")).finish(TIMEOUT);

        assert_eq!(ended.code, Some(2), "{history}");
        assert_eq!(ended.out.matches(expected).count(), 1, "{history}: {}", ended.out);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_command_names_an_empty_token_file() {
    let server = AuthServer::start().await;
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("ann.token"), "\n").expect("written");

    let tables = command_in(folder.path(), &format!("tables --connect {} --token-file ann.token", server.address()));
    let ended = Process::spawn(tables).finish(TIMEOUT);

    assert!(ended.err.contains("ann.token is empty"), "{}", ended.err);
}
