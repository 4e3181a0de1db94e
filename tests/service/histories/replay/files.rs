//! Files as other programs write them, long files, and files in which one hand is broken.

use std::fmt::Write;

use razz_dealer::history::phh;
use support::phh::{STOLEN, changed};

use super::run::{Files, replay};

/// The byte order mark that some Windows programs put at the start of a text.
const BOM: &str = "\u{feff}";

/// The same text as other programs write it.
fn written(text: &str) -> [String; 4] {
    let windows = text.replace('\n', "\r\n");
    [text.to_owned(), windows.clone(), format!("{BOM}{text}"), format!("{BOM}{windows}")]
}

#[test]
fn line_ends_and_byte_order_marks_change_no_line_number() {
    let first = changed(STOLEN, "'FR'", "'NT'");
    let cases = [
        (first.clone(), "phh", "hand 1: line 1: variant is"),
        (changed(STOLEN, "'p2 pb'", "'p2 bets'"), "phh", "hand 1: line 12: 'p2 bets' is not an action"),
        (format!("{STOLEN}_rake = \n"), "phh", "line 16: not valid TOML: "),
        (format!("[1]\n{first}"), "phhs", "hand 1: line 2: variant is"),
        (format!("[1]\n{STOLEN}\n[2]\n{first}"), "phhs", "hand 2: line 19: variant is"),
        (format!("[1]\n{STOLEN}\n[2]\n{STOLEN}_rake = \n\n\n"), "phhs", "hand 2: line 34: not valid TOML: "),
    ];
    let (mut files, mut expected) = (Files::new(), Vec::new());
    for (number, (text, kind, said)) in cases.iter().enumerate() {
        for (way, text) in written(text).iter().enumerate() {
            let name = format!("{number}-{way}.{kind}");
            files.add(&name, text);
            expected.push(format!("{name}: {said}"));
        }
    }
    let lines = replay(&files, &[]).lines;
    let broken: Vec<&String> = lines.iter().filter(|line| line.contains(" line ")).collect();
    assert_eq!(broken.len(), expected.len(), "{lines:#?}");
    for (line, expected) in broken.iter().zip(&expected) {
        assert!(line.starts_with(expected.as_str()), "expected {expected}\n    said {line}");
    }
}

/// Text between two good hands, and the errors it gives.
const BROKEN: &[(&str, &[&str])] = &[
    ("[2]\nvariant = \n", &["hand 2: line 19: not valid TOML: "]),
    ("[2\nvariant = 'FR'\n", &["line 18: not valid TOML: "]),
    ("[2]\nvariant = 'FR\n", &["hand 2: line 19: not valid TOML: "]),
    // An array without its end. The header after it is not one of its elements.
    ("[2]\nantes = [1, 1\n", &["hand 2: line 19: not valid TOML: "]),
    ("[2]\nantes = [\n  1,\n  1\nbring_in = 2\n", &["hand 2: line 22: not valid TOML: "]),
    ("[1]\nvariant = 'FR'\n", &["hand 1: line 18: the hand on line 1 has the same name; expected a different"]),
    ("[[2]]\nvariant = 'FR'\n", &["line 18: 2 is not a hand; expected a table for each hand, such as [1]"]),
    // These lines are not headers.
    (
        "[2]\n_x = [\n  [1],\n  [3]\n]\n_y = '''\n[3]\n'''\n_z = [ { a = [1] } ]\n",
        &["hand 2: line 18: variant is missing"],
    ),
    ("[1.notes]\nvariant = 'FR'\n", &[]),
];

#[test]
fn a_broken_hand_leaves_the_others_readable() {
    let mut wrong = String::new();
    for (broken, expected) in BROKEN {
        let mut files = Files::new();
        files.add("night.phhs", &format!("[1]\n{STOLEN}\n{broken}\n[3]\n{STOLEN}"));
        let lines = replay(&files, &[]).lines;
        let expected = [&["hand 1: ok"], *expected, &["hand 3: ok"]].concat();
        let said = lines.iter().map(|line| line.trim_start_matches("night.phhs: "));
        if lines.len() != expected.len() + 1 || !said.zip(&expected).all(|(said, expected)| said.starts_with(expected))
        {
            writeln!(wrong, "{broken}expected {expected:#?}\nsaid {lines:#?}").expect("a text can be written to");
        }
    }
    assert!(wrong.is_empty(), "\n{wrong}");
}

/// The reader once counted the lines of the file anew for each value. The first of these texts took it half an hour.
#[test]
fn long_files_are_read_once() {
    let comments = "  '# nothing happens',\n".repeat(500_000);
    let long_hand = changed(STOLEN, "actions = [\n", &format!("actions = [\n{comments}")) + "_rules = 'vegas'\n";
    let many_hands = (1..=50_000).map(|number| format!("[{number}]\nvariant = 'NT'\n")).collect::<Vec<_>>().concat();
    for (file, text, hands) in [("long.phh", long_hand, 1), ("many.phhs", many_hands, 50_000)] {
        let last = text.lines().count();
        let entries: Vec<phh::Entry> = phh::read(file, &text).collect();
        assert_eq!(entries.len(), hands);
        let wrong = entries.last().and_then(|entry| entry.hand.as_ref().err()).expect("the last hand is wrong");
        assert_eq!(wrong.line, last, "{wrong}");
    }
}
