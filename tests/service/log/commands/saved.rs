//! Tests reading saved keys and checkpoints that editors or email have reformatted, or that have arbitrary file names.

use std::fs;

use razz_dealer::evidence::{Checkpoint, Head, Signer, TreeHash};
use support::command::{Ended, Running, Serve, command};
use support::wait::{PATIENCE, eventually};

use super::{Files, add_leaves, ends_with, latest, says, signed};

/// A log name with non-ASCII letters from both the Latin-1 range and the 0x80-0x9F range of Windows-1252.
const NAME: &str = "café.example/œil/1";

type Form = (&'static str, fn(&str) -> Vec<u8>);

const BY_EDITORS: [Form; 11] = [
    ("BOM and CRLF", |text| format!("\u{feff}{}", text.replace('\n', "\r\n")).into()),
    ("CR", |text| text.replace('\n', "\r").into()),
    ("UTF-16 LE", |text| utf16(&format!("\u{feff}{}", text.replace('\n', "\r\n")), u16::to_le_bytes)),
    ("UTF-16 BE", |text| utf16(&format!("\u{feff}{text}"), u16::to_be_bytes)),
    ("UTF-16 LE without BOM", |text| utf16(text, u16::to_le_bytes)),
    ("UTF-16 BE without BOM", |text| utf16(text, u16::to_be_bytes)),
    ("Windows-1252", |text| {
        let latin = text.replace('—', "\u{97}").replace('œ', "\u{9c}");
        latin.chars().map(|letter| u8::try_from(letter).expect("one byte")).collect()
    }),
    ("indented", |text| around(text, " \t", " \n")),
    ("no-break spaces", |text| around(&text.replace(' ', "\u{a0}"), "\u{a0}", "\u{a0}\n")),
    ("more blank lines", |text| around(text, "\n", "\n")),
    ("no blank line", |text| text.trim().replace("\n\n", "\n").into()),
];

const BY_MAIL: [Form; 11] = [
    ("quoted", |text| around(text, "> >", "\n")),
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

fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

fn around(text: &str, before: &str, after: &str) -> Vec<u8> {
    text.lines().flat_map(|line| [before, line, after]).collect::<String>().into()
}

/// A running dealer and the checkpoints of its log, indexed by size. The auditor uses the file `key` and the folder
/// `out`.
struct House {
    serve: Serve,
    files: Files,
    notes: Vec<String>,
}

impl House {
    async fn with_leaves(count: u64) -> House {
        let files = Files::new();
        fs::write(files.path("key"), files.new_key("x.db.tlog-key", NAME) + "\n").expect("written");
        ends_with(&["tlog", "start", "--database", &files.arg("x.db")], 0);
        let mut house = House { serve: files.serve(), files, notes: Vec::new() };
        for size in 0..=count {
            add_leaves(&house.serve, (size > 0).into()).await;
            signed(&house.serve, size).await;
            house.notes.push(house.sign(latest(&house.serve).await.expect("a checkpoint").head()));
        }
        house
    }

    fn sign(&self, head: Head) -> String {
        Checkpoint::sign(head, &[self.files.read("x.db.tlog-key").trim().parse().expect("a key")]).expect("a note")
    }

    fn fork(&self, size: u64) -> String {
        self.sign(Head { size, root: TreeHash([7; 32]) })
    }

    fn put(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.files.path("out").join(name);
        fs::create_dir_all(path.parent().expect("a folder")).and_then(|()| fs::write(path, content)).expect("written");
    }

    fn clear(&self) {
        fs::remove_dir_all(self.files.path("out")).expect("removed");
    }

    fn check(&self, words: &[&str], code: i32) -> Ended {
        let (out, key, address) = (self.files.arg("out"), self.files.arg("key"), self.serve.addr().to_string());
        ends_with(&[words, &[&out, "--verifier-key", &key, "--connect", &address]].concat(), code)
    }

    fn watch(&self, code: i32) -> Ended {
        self.check(&["tlog", "watch", "--once", "--grace", "0", "--out"], code)
    }

    fn both(&self, code: i32) -> [Ended; 2] {
        [self.check(&["reconcile", "--json", "--checkpoint"], code), self.watch(code)]
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn in_each_form_the_signature_decides() {
    let house = House::with_leaves(2).await;
    let key = house.files.read("key");
    let changed = |from, to| (house.notes[1].replacen(from, to, 1), 2);
    let notes =
        [(house.notes[1].clone(), 0), (house.fork(1), 1), changed("\n1\n", "\n2\n"), changed("café", "other.café")];
    for (name, form) in BY_EDITORS.iter().chain(&BY_MAIL) {
        println!("{name}");
        fs::write(house.files.path("key"), form(&key)).expect("written");
        for (note, code) in &notes {
            house.put("1.checkpoint", form(note));
            house.put("verifier-key", form(&key));
            house.both(*code);
            house.clear();
        }
    }
    house.put("1.checkpoint", house.notes[1].replace("\n\n—", "\nan unsigned line\n\n-"));
    house.both(2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn a_fork_is_found_under_any_name() {
    let house = House::with_leaves(3).await;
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
    let among = [&house.notes[1][..], &house.fork(2), &house.notes[3]].concat();
    let contents =
        [(house.notes[1].clone(), 0), (house.fork(1), 1), (house.fork(3), 1), (house.fork(4), 1), (among, 1)];
    for name in names {
        for (content, code) in &contents {
            println!("{name}: {content}");
            house.put("00000000000000000002.checkpoint", &house.notes[2]);
            house.put(name, content);
            let [_, watched] = house.both(*code);
            assert_eq!((watched.err.contains(name), watched.out.is_empty()), (*code == 1, *code == 1));
            assert_eq!(&house.files.read(&format!("out/{name}")), content);
            house.clear();
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_skipped_file_is_named() {
    let house = House::with_leaves(1).await;
    house.watch(0);
    assert!(house.both(0).iter().all(|ended| !ended.err.contains("skipped")));
    let of = |name| Checkpoint::sign(Head::default(), &[Signer::new(name, &[1; 32]).expect("a key")]).expect("a note");
    let table = [
        ("notes\u{1b}.txt", "Call Bob.".to_owned(), ".txt is skipped: expected a checkpoint"),
        ("._1.checkpoint", "\0\u{5}".to_owned(), "._1.checkpoint is skipped: expected a checkpoint"),
        ("cut", house.notes[1][..120].to_owned(), "cut is skipped: expected a line with a name and a whole signature"),
        ("false", house.notes[1].replace("\n1\n", "\n2\n"), "false is skipped: its signature is false"),
        ("unknown", of(NAME), "unknown is skipped: it is not signed with this key"),
        ("old/0.checkpoint", of("old"), "old/0.checkpoint is skipped: it is "),
        ("both", of(NAME) + &house.notes[1], "a part of file "),
        ("large", "a".repeat(5 << 20), "large is skipped: the file is too large"),
    ];
    for (name, content, _) in &table {
        house.put(name, content);
    }
    std::os::unix::fs::symlink(".", house.files.path("out/circle")).expect("a link");
    let both = house.both(0);
    let summary: serde_json::Value = both[0].out.parse().expect("one object");
    says(&summary["not_checked"].to_string(), &table.each_ref().map(|row| row.2));
    for ended in both {
        says(&ended.err, &table.each_ref().map(|row| row.2));
        says(&ended.err, &["circle is skipped: it is a link to a folder"]);
        assert!(!ended.err.contains('\u{1b}'));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_running_watcher_reads_each_new_file_once() {
    let house = House::with_leaves(1).await;
    house.put("notes.txt", "Call Bob.");
    let (out, address) = (house.files.arg("out"), house.serve.addr().to_string());
    let watcher = Running::spawn(command(&["tlog", "watch", "--out", &out, "--connect", &address, "--interval", "1"]));
    for size in 1..=2 {
        eventually("a poll", async || house.files.path(&format!("out/{size:020}.checkpoint")).exists()).await;
        add_leaves(&house.serve, 1).await;
    }
    fs::write(house.files.path("mail"), house.fork(1)).expect("written");
    fs::rename(house.files.path("mail"), house.files.path("out/mail")).expect("moved");
    let ended = watcher.ended(PATIENCE);
    assert_eq!((ended.code, ended.err.matches("is skipped").count()), (Some(1), 1), "{}", ended.err);
    assert_eq!(house.files.read(&format!("out/alarms/{:020}-fork/kept.note", 1)), house.fork(1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn the_list_of_compared_checkpoints_hides_no_fork() {
    let house = House::with_leaves(10).await;
    house.put("all", house.notes.concat());
    house.watch(0);
    assert_eq!(house.files.read("out/.compared").lines().count(), 11);
    assert_eq!(house.watch(0).err, "");
    house.put("theirs", house.fork(5));
    house.watch(1);
    // The fork must also be found if the other watcher's `.compared` list was copied with its checkpoint.
    house.put(".compared", format!("5:{}\n", TreeHash([7; 32])));
    house.watch(1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn an_added_file_is_sent_even_if_not_all_checkpoints_fit() {
    let house = House::with_leaves(8).await;
    for (size, note) in house.notes.iter().enumerate() {
        let signature = note.split_once("\n\n").expect("a note").1;
        house.put(&format!("{size:020}.checkpoint"), note.clone() + &signature.repeat(99));
    }
    for size in 1..=8 {
        house.put("theirs", house.fork(size));
        house.check(&["reconcile", "--checkpoint"], 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn no_key_is_trusted_by_accident() {
    let house = House::with_leaves(0).await;
    let (key, other) = (house.files.read("key").trim().to_owned(), house.files.new_key("other", NAME));
    let table = [
        (format!("{other} {key}"), 0),
        (format!("\"{other}\",\"{key}\""), 0),
        (format!("# Our keys\n{other} # new\n{key}"), 0),
        (format!("Verifier key: {key}."), 0),
        (format!("{other}\n# {key}"), 1),
        (format!("{other}\n#{key}"), 1),
        (format!("Use {other}\nStolen:\n{key}"), 2),
        (format!("{key}\n{}", &other[..50]), 2),
    ];
    let address = house.serve.addr().to_string();
    for (text, code) in table {
        fs::write(house.files.path("key"), &text).expect("written");
        for value in [text, house.files.arg("key")] {
            ends_with(&["tlog", "checkpoint", "--connect", &address, "--verifier-key", &value], code);
        }
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn secret_keys_survive_an_editor() {
    let files = Files::new();
    let [log, deck] = ["log", "deck"].map(|name| files.arg(name));
    files.new_key("log", NAME);
    ends_with(&["keys", "new", &deck], 0);
    let table: [(&str, &[&str]); 2] = [
        ("log", &["tlog", "verifier-key", &log]),
        ("deck", &["config", "print", "--strict", "--database", &files.arg("x.db"), "--key-file", &deck]),
    ];
    for (file, args) in table {
        let (text, expected) = (files.read(file), ends_with(args, 0).out);
        for (name, form) in BY_EDITORS {
            fs::write(files.path(file), form(&text)).expect("written");
            assert_eq!(ends_with(args, 0).out, expected, "{name}");
        }
    }
}
