//! Tests reading saved keys and checkpoints that editors or email have reformatted, or that have arbitrary file names.

use std::fs;

use razz_dealer::internal::evidence::{Checkpoint, Head, Signer, TreeHash};
use serde_json::{Value, json};
use support::command::{Process, RunOutput, ServeProcess, command};
use support::wait::{TIMEOUT, eventually};

use super::{TestDir, add_leaves, assert_contains, latest_checkpoint, run_expecting, wait_until_signed};

const EXIT_ERROR: i32 = 2;
const EXIT_OK: i32 = 0;
const EXIT_ALARM: i32 = 1;

/// A log name with non-ASCII letters from both the Latin-1 range and the 0x80-0x9F range of Windows-1252.
const LOG_NAME: &str = "café.example/œil/1";

type Reformatting = (&'static str, fn(&str) -> Vec<u8>);

const EDITOR_FORMATS: [Reformatting; 8] = [
    ("BOM and CRLF", |text| format!("\u{feff}{}", text.replace('\n', "\r\n")).into()),
    ("CR", |text| text.replace('\n', "\r").into()),
    ("UTF-16 LE", |text| encode_utf16(&format!("\u{feff}{}", text.replace('\n', "\r\n")), u16::to_le_bytes)),
    ("UTF-16 BE", |text| encode_utf16(&format!("\u{feff}{text}"), u16::to_be_bytes)),
    ("indented", |text| wrap_lines(text, " \t", " \n")),
    ("no-break spaces", |text| wrap_lines(&text.replace(' ', "\u{a0}"), "\u{a0}", "\u{a0}\n")),
    ("more blank lines", |text| wrap_lines(text, "\n", "\n")),
    ("no blank line", |text| text.trim().replace("\n\n", "\n").into()),
];

/// Encodings that would have to be guessed. The name of each is a part of its error.
const REFUSED_ENCODINGS: [Reformatting; 3] = [
    ("UTF-16", |text| encode_utf16(text, u16::to_le_bytes)),
    ("UTF-16", |text| encode_utf16(text, u16::to_be_bytes)),
    ("Windows-1252", |text| {
        text.replace('—', "\u{97}")
            .replace('œ', "\u{9c}")
            .chars()
            .map(|letter| u8::try_from(letter).expect("one byte"))
            .collect()
    }),
];

const MAIL_FORMATS: [Reformatting; 12] = [
    ("a dash and a comment in Windows-1252", |text| {
        [text.split('—').map(str::as_bytes).collect::<Vec<_>>().join(&0x97), b"# Zo\xeb\n".into()].concat()
    }),
    ("quoted", |text| wrap_lines(text, "> >", "\n")),
    ("in a letter", |text| format!("Dear Ann,\n```\n{text}```\n-- \nBob\n").into()),
    ("wrapped", |text| text.replace("/1 ", "/1\n").into()),
    ("on one line", |text| text.replace('\n', " ").into()),
    ("hyphen", |text| text.replace('—', "-").into()),
    ("en dash", |text| text.replace('—', "–").into()),
    ("two hyphens", |text| text.replace("— ", "--").into()),
    ("question mark", |text| text.replace('—', "?").into()),
    ("misread as Windows-1252", |text| format!("ï»¿{}", text.replace('—', "â€”")).into()),
    ("misread as code page 437", |text| text.replace('—', "ΓÇö").into()),
    ("twice", |text| text.repeat(2).into()),
];

/// The files and responses that contain a checkpoint.
const CONTAINERS: [Reformatting; 8] = [
    ("evidence", |note| evidence_with(note).to_string().into()),
    ("evidence in UTF-16", |note| encode_utf16(&format!("\u{feff}{:#}", evidence_with(note)), u16::to_le_bytes)),
    ("evidence in a letter", |note| wrap_lines(&format!("Dear Ann,\n{:#}\nBob", evidence_with(note)), "> ", "\n")),
    ("evidence of 5 MiB", |note| format!("{}{}", " ".repeat(5 << 20), evidence_with(note)).into()),
    ("GetEvidence", |note| json!({ "evidence": evidence_with(note).to_string() }).to_string().into()),
    ("GetCheckpoint", |note| json!({ "checkpoint": note }).to_string().replace('—', "\\u2014").into()),
    ("an inclusion proof", |note| evidence_with(note)["ended"].as_str().expect("a proof").into()),
    ("text beside other JSON", |note| format!("{}\n{note}", json!({ "text": "one\ntwo" })).into()),
];

/// Returns a player's released evidence, with `note` in place of its checkpoint.
fn evidence_with(note: &str) -> Value {
    let file = fs::read_to_string(support::root().join("tests/compat/releases/d99cfb1/sqlite/evidence/player.json"));
    let mut evidence: Value = serde_json::from_str(&file.expect("a file")).expect("JSON");
    let (path, _) = evidence["ended"].as_str().and_then(|proof| proof.split_once("\n\n")).expect("a proof");
    evidence["ended"] = format!("{path}\n\n{note}").into();
    evidence
}

fn encode_utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

fn wrap_lines(text: &str, before: &str, after: &str) -> Vec<u8> {
    text.lines().flat_map(|line| [before, line, after]).collect::<String>().into()
}

/// A running dealer and the checkpoints of its log, indexed by size. The auditor uses the file `key` and the folder
/// `out`.
struct AuditedDealer {
    serve: ServeProcess,
    files: TestDir,
    notes: Vec<String>,
}

impl AuditedDealer {
    async fn with_leaves(count: u64) -> AuditedDealer {
        let files = TestDir::new();
        fs::write(files.path("key"), files.new_key("x.db.tlog-key", LOG_NAME) + "\n").expect("written");
        run_expecting(&["tlog", "start", "--database", &files.path_arg("x.db")], 0);
        let mut dealer = AuditedDealer { serve: files.serve(), files, notes: Vec::new() };

        for size in 0..=count {
            add_leaves(&dealer.serve, (size > 0).into()).await;
            wait_until_signed(&dealer.serve, size).await;
            dealer.notes.push(dealer.sign(latest_checkpoint(&dealer.serve).await.expect("a checkpoint").head()));
        }
        dealer
    }

    fn sign(&self, head: Head) -> String {
        Checkpoint::sign(head, &[self.files.read("x.db.tlog-key").trim().parse().expect("a key")]).expect("a note")
    }

    fn forked_checkpoint(&self, size: u64) -> String {
        self.sign(Head { size, root: TreeHash([7; 32]) })
    }

    fn save_file(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.files.path("out").join(name);
        fs::create_dir_all(path.parent().expect("a folder")).and_then(|()| fs::write(path, content)).expect("written");
    }

    fn remove_saved_files(&self) {
        fs::remove_dir_all(self.files.path("out")).expect("removed");
    }

    fn run_check(&self, args: &[&str], code: i32) -> RunOutput {
        let out = self.files.path_arg("out");
        let key = self.files.path_arg("key");
        let address = self.serve.addr().to_string();
        run_expecting(&[args, &[&out, "--verifier-key", &key, "--connect", &address]].concat(), code)
    }

    fn watch_once(&self, code: i32) -> RunOutput {
        self.run_check(&["tlog", "watch", "--once", "--grace", "0", "--out"], code)
    }

    fn reconcile_and_watch(&self, code: i32) -> [RunOutput; 2] {
        [self.run_check(&["reconcile", "--json", "--checkpoint"], code), self.watch_once(code)]
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn reformatting_a_checkpoint_does_not_change_the_verdict() {
    let dealer = AuditedDealer::with_leaves(2).await;
    let key = dealer.files.read("key");
    // Each case has a checkpoint and the exit code of its check.
    let changed = |from, to| (dealer.notes[1].replacen(from, to, 1), EXIT_ERROR);
    let notes = [
        (dealer.notes[1].clone(), EXIT_OK),
        (dealer.forked_checkpoint(1), EXIT_ALARM),
        changed("\n1\n", "\n2\n"),
        changed("café", "other.café"),
    ];

    for (name, reformat) in EDITOR_FORMATS.iter().chain(&MAIL_FORMATS) {
        println!("{name}");
        fs::write(dealer.files.path("key"), reformat(&key)).expect("written");
        for (note, code) in &notes {
            dealer.save_file("1.checkpoint", reformat(note));
            dealer.save_file("verifier-key", reformat(&key));
            dealer.reconcile_and_watch(*code);
            dealer.remove_saved_files();
        }
    }

    dealer.save_file("1.checkpoint", dealer.notes[1].replace("\n\n—", "\nan unsigned line\n\n-"));
    dealer.reconcile_and_watch(EXIT_ERROR);
}

#[tokio::test(flavor = "multi_thread")]
async fn key_or_checkpoint_in_another_encoding_is_refused_by_name() {
    let dealer = AuditedDealer::with_leaves(1).await;
    let key = dealer.files.read("key");

    for (name, encode) in REFUSED_ENCODINGS {
        for (key, note) in
            [(encode(&key), dealer.notes[1].clone().into()), (key.clone().into(), encode(&dealer.notes[1]))]
        {
            fs::write(dealer.files.path("key"), key).expect("written");
            dealer.save_file("1.checkpoint", note);

            assert_contains(&dealer.watch_once(EXIT_ERROR).err, &[name, "UTF-8"]);
            dealer.remove_saved_files();
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn utf_8_that_was_appended_to_utf_16_is_refused() {
    let dealer = AuditedDealer::with_leaves(1).await;
    let key = dealer.files.read("key");
    let shortest_key = dealer.files.new_key("other", "a");

    for unit in [u16::to_le_bytes, u16::to_be_bytes] {
        let mix =
            |first: &str, appended: &str| [encode_utf16(&format!("\u{feff}{first}"), unit), appended.into()].concat();
        let mixed_keys = (mix(&key, &shortest_key), dealer.notes[1].clone().into());
        let mixed_checkpoints = (key.clone().into(), mix(&dealer.notes[1], &dealer.forked_checkpoint(2)));

        for (keys, checkpoints) in [mixed_keys, mixed_checkpoints] {
            fs::write(dealer.files.path("key"), keys).expect("written");
            dealer.save_file("1.checkpoint", checkpoints);

            for ended in dealer.reconcile_and_watch(EXIT_ERROR) {
                assert_contains(&ended.err, &["appended in another encoding"]);
            }
            dealer.remove_saved_files();
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn names_comments_and_short_phrases_in_chinese_are_accepted() {
    let dealer = AuditedDealer::with_leaves(1).await;
    let phrase = "日志".repeat(12);
    let long_name = "日志".repeat(20);
    let signer = Signer::new(&long_name, &[1; 32]).expect("a key");
    let head = dealer.notes[1].parse::<Checkpoint>().expect("a checkpoint").head();
    let keys = format!("# {long_name}\n{}\n{}", signer.verifier(), dealer.files.read("key"));
    let letter = format!("{phrase}\n{}{}", Checkpoint::sign(head, &[signer]).expect("a note"), dealer.notes[1]);

    for (file, text) in [("key", keys), ("letter", letter)] {
        fs::write(dealer.files.path(file), encode_utf16(&format!("\u{feff}{text}"), u16::to_le_bytes))
            .expect("written");
    }
    dealer.save_file("1.checkpoint", fs::read(dealer.files.path("letter")).expect("the letter"));

    let ended = dealer.run_check(&["reconcile", "--checkpoint"], EXIT_OK);
    assert!(!ended.err.contains("skipped"), "{}", ended.err);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn forked_checkpoint_is_detected_under_any_file_name() {
    let dealer = AuditedDealer::with_leaves(3).await;
    let names = [
        "2.checkpoint.txt",
        "2 (1).CHECKPOINT",
        "theirs",
        "theirs.checkpoint",
        ".hidden",
        "from/bob/2.checkpoint",
        "00000000000000000001.checkpoint",
        "00000000000000000003.checkpoint",
        "99.checkpoint",
    ];
    let mixed = [&dealer.notes[1][..], &dealer.forked_checkpoint(2), &dealer.notes[3]].concat();
    let contents = [
        (dealer.notes[1].clone(), EXIT_OK),
        (dealer.forked_checkpoint(1), EXIT_ALARM),
        (dealer.forked_checkpoint(3), EXIT_ALARM),
        (dealer.forked_checkpoint(4), EXIT_ALARM),
        (mixed, EXIT_ALARM),
    ];

    for name in names {
        for (content, code) in &contents {
            println!("{name}: {content}");
            dealer.save_file("00000000000000000002.checkpoint", &dealer.notes[2]);
            dealer.save_file(name, content);

            let [_, watched] = dealer.reconcile_and_watch(*code);
            let is_alarm = *code == EXIT_ALARM;
            assert_eq!((watched.err.contains(name), watched.out.is_empty()), (is_alarm, is_alarm));
            assert_eq!(&dealer.files.read(&format!("out/{name}")), content);
            dealer.remove_saved_files();
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_skipped_checkpoint_file_is_reported() {
    let dealer = AuditedDealer::with_leaves(1).await;
    dealer.watch_once(EXIT_OK);
    assert!(dealer.reconcile_and_watch(EXIT_OK).iter().all(|ended| !ended.err.contains("skipped")));

    let checkpoint_of =
        |name| Checkpoint::sign(Head::default(), &[Signer::new(name, &[1; 32]).expect("a key")]).expect("a note");
    // Each case has a file's name and content, and the message about it.
    let table = [
        ("notes\u{1b}.txt", "Call Bob.".to_owned(), ".txt is skipped: expected a checkpoint"),
        ("._1.checkpoint", "\0\u{5}".to_owned(), "._1.checkpoint is skipped: expected text in UTF-8"),
        ("cut", dealer.notes[1][..120].to_owned(), "cut is skipped: expected a line with a name and a whole signature"),
        ("false", dealer.notes[1].replace("\n1\n", "\n2\n"), "false is skipped: its signature is false"),
        ("unknown", checkpoint_of(LOG_NAME), "unknown is skipped: it is not signed with this key"),
        ("old/0.checkpoint", checkpoint_of("old"), "old/0.checkpoint is skipped: it is "),
        ("both", checkpoint_of(LOG_NAME) + &dealer.notes[1], "a part of file "),
        ("large", "a".repeat(17 * 1024 * 1024), "large is skipped: the file is too large"),
    ];
    for (name, content, _) in &table {
        dealer.save_file(name, content);
    }
    std::os::unix::fs::symlink(".", dealer.files.path("out/circle")).expect("a link");

    let outputs = [dealer.run_check(&["reconcile", "--json", "--checkpoint"], EXIT_OK), dealer.watch_once(EXIT_ERROR)];

    let messages = table.each_ref().map(|(_, _, message)| *message);
    let summary: serde_json::Value = outputs[0].out.parse().expect("one object");
    assert_contains(&summary["not_checked"].to_string(), &messages);
    for ended in outputs {
        assert_contains(&ended.err, &messages);
        assert_contains(&ended.err, &["circle is skipped: it is a link to a folder"]);
        assert!(!ended.err.contains('\u{1b}'));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn running_log_watcher_reads_each_new_file_once() {
    let dealer = AuditedDealer::with_leaves(1).await;
    dealer.save_file("notes.txt", "Call Bob.");
    let out = dealer.files.path_arg("out");
    let address = dealer.serve.addr().to_string();
    let watcher = Process::spawn(command(&["tlog", "watch", "--out", &out, "--connect", &address, "--interval", "1"]));

    // The watcher sees `notes.txt` in several polls, and then a forked checkpoint arrives.
    for size in 1..=2 {
        eventually("a poll", async || dealer.files.path(&format!("out/{size:020}.checkpoint")).exists()).await;
        add_leaves(&dealer.serve, 1).await;
    }

    fs::write(dealer.files.path("mail"), dealer.forked_checkpoint(1)).expect("written");
    fs::rename(dealer.files.path("mail"), dealer.files.path("out/mail")).expect("moved");

    let ended = watcher.finish(TIMEOUT);
    assert_eq!(ended.code, Some(EXIT_ALARM), "{}", ended.err);
    assert_eq!(ended.err.matches("is skipped").count(), 1, "{}", ended.err);
    assert_eq!(dealer.files.read(&format!("out/alarms/{:020}-fork/kept.note", 1)), dealer.forked_checkpoint(1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn log_watcher_detects_fork_in_an_already_compared_checkpoint() {
    let dealer = AuditedDealer::with_leaves(10).await;
    dealer.save_file("all", dealer.notes.concat());
    dealer.watch_once(EXIT_OK);
    assert_eq!(dealer.files.read("out/.compared").lines().count(), dealer.notes.len());
    assert_eq!(dealer.watch_once(EXIT_OK).err, "");

    dealer.save_file("theirs", dealer.forked_checkpoint(5));
    dealer.watch_once(EXIT_ALARM);

    // The fork must also be found if the other watcher's `.compared` list was copied with its checkpoint.
    dealer.save_file(".compared", format!("5:{}\n", TreeHash([7; 32])));
    dealer.watch_once(EXIT_ALARM);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn reconcile_checks_a_new_checkpoint_among_many_old_ones() {
    let dealer = AuditedDealer::with_leaves(8).await;
    // Each old checkpoint gets 100 signatures, which is the most that it may have.
    for (size, note) in dealer.notes.iter().enumerate() {
        let signature = note.split_once("\n\n").expect("a note").1;
        dealer.save_file(&format!("{size:020}.checkpoint"), note.clone() + &signature.repeat(99));
    }

    for size in 1..=8 {
        dealer.save_file("theirs", dealer.forked_checkpoint(size));
        dealer.run_check(&["reconcile", "--checkpoint"], EXIT_ALARM);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn commented_out_or_ambiguous_verifier_keys_are_not_trusted() {
    let dealer = AuditedDealer::with_leaves(0).await;
    let key = dealer.files.read("key").trim().to_owned();
    let other = dealer.files.new_key("other", LOG_NAME);

    let table = [
        (format!("{other} {key}"), EXIT_OK),
        (format!("\"{other}\",\"{key}\""), EXIT_OK),
        (format!("# Our keys\n{other} # new\n{key}"), EXIT_OK),
        (format!("Verifier key: {key}."), EXIT_OK),
        (format!("{other}\n# {key}"), EXIT_ALARM),
        (format!("{other}\n#{key}"), EXIT_ALARM),
        (format!("Use {other}\nStolen:\n{key}"), EXIT_ERROR),
        (format!("{key}\n{}", &other[..50]), EXIT_ERROR),
    ];

    let address = dealer.serve.addr().to_string();
    for (text, code) in table {
        fs::write(dealer.files.path("key"), &text).expect("written");
        for value in [text, dealer.files.path_arg("key")] {
            run_expecting(&["tlog", "checkpoint", "--connect", &address, "--verifier-key", &value], code);
        }
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn secret_keys_load_after_editor_reformats_them() {
    let files = TestDir::new();
    let [log, deck] = ["log", "deck"].map(|name| files.path_arg(name));
    files.new_key("log", LOG_NAME);
    run_expecting(&["keys", "new", &deck], 0);
    let table: [(&str, &[&str]); 2] = [
        ("log", &["tlog", "verifier-key", &log]),
        ("deck", &["config", "print", "--strict", "--database", &files.path_arg("x.db"), "--key-file", &deck]),
    ];

    for (file, args) in table {
        let text = files.read(file);
        let expected = run_expecting(args, 0).out;
        for (name, reformat) in EDITOR_FORMATS {
            fs::write(files.path(file), reformat(&text)).expect("written");
            assert_eq!(run_expecting(args, 0).out, expected, "{name}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn checkpoint_inside_another_file_is_compared() {
    let dealer = AuditedDealer::with_leaves(2).await;

    for (name, wrap) in CONTAINERS {
        for (note, code) in [(dealer.notes[1].clone(), EXIT_OK), (dealer.forked_checkpoint(1), EXIT_ALARM)] {
            println!("{name}");
            dealer.save_file("2.checkpoint", &dealer.notes[2]);
            dealer.save_file("from-ann.json", wrap(&note));

            for ended in dealer.reconcile_and_watch(code) {
                assert!(!ended.err.contains("skipped"), "{}", ended.err);
            }
            dealer.remove_saved_files();
        }
    }
}
