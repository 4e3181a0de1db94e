//! Tests the webhook options. `config print` validates them as `serve` does, without connecting to anything.

use support::command::{Process, command};
use support::wait::TIMEOUT;

use super::webhook_secret;

#[test]
fn webhook_option_errors_are_explained_without_leaking_credentials() {
    let folder = tempfile::tempdir().expect("a folder");
    let secret = webhook_secret(1);
    let many = format!("{secret}\n").repeat(9);
    for (name, text) in [("good", &secret[..]), ("short", &secret[..26]), ("empty", "# none\n"), ("many", &many[..])] {
        std::fs::write(folder.path().join(name), text).expect("written");
    }
    let url = "http://hidden:hidden@127.0.0.1:9/hidden?key=hidden";

    // Each case has the URLs, the secret files, the exit code, and a part of the output.
    for (urls, files, code, message) in [
        ("", "", 0, "# webhook-url =\n"),
        (url, "good", 0, r#"# webhook-url = ["default=http://127.0.0.1:9/..."]"#),
        (&format!("a={url} b={url}"), "b=good:a=good", 0, r#", "b=http://127.0.0.1:9/..."]"#),
        (&format!("{url} {url}"), "good", 2, "two webhooks have the name default"),
        (&format!("a={url}\nb={url}"), "a=good", 2, "expected spaces between the URLs"),
        (&format!("Books={url}"), "good", 2, "expected a name of 1 to 40"),
        ("ftp://127.0.0.1/hidden", "good", 2, "expected a URL such as"),
        (url, "", 2, "--webhook-secret-file default=FILE"),
        ("", "good", 2, "but no --webhook-url"),
        (url, &secret, 2, "not the secret"),
        (url, "missing", 2, "secret file missing"),
        (url, "short", 2, "line 1: a secret must be whsec_"),
        (url, "empty", 2, "the file contains no secret"),
        (url, "many", 2, "at most 8 are allowed"),
    ] {
        let mut print = command(&["config", "print", "--strict"]);
        print.current_dir(&folder).env("RAZZ_WEBHOOK_URL", urls).env("RAZZ_WEBHOOK_SECRET_FILE", files);
        let ended = Process::spawn(print).finish(TIMEOUT);

        let text = ended.out + &ended.err;
        assert!(ended.code == Some(code) && text.contains(message), "{urls} {files}: {text}");
        assert!(!text.contains("hidden") && !text.contains(&secret["whsec_".len()..26]), "{text}");
    }
}

#[test]
fn invalid_webhook_option_is_not_also_reported_as_missing() {
    for (url, file) in [("nonsense", "secrets"), ("http://127.0.0.1:9/", "Books=secrets")] {
        let folder = tempfile::tempdir().expect("a folder");
        let mut serve = command(&["serve", "--webhook-url", url, "--webhook-secret-file", file]);
        serve.current_dir(&folder);
        let ended = Process::spawn(serve).finish(TIMEOUT);
        assert_eq!((ended.code, ended.err.matches("--webhook-").count()), (Some(2), 1), "{}", ended.err);
    }
}
