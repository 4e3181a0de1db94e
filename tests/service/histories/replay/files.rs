//! Tests files written by other programs, long files, and files in which one hand is broken.

use std::fmt::Write;

use razz_dealer::internal::history::phh;
use support::phh::{ANTE_STEAL, replace_once};

use super::run::{Files, replay};

/// The byte order mark that some Windows programs put at the start of a text.
const BOM: &str = "\u{feff}";

/// Returns `text` with Unix and with Windows line endings, each with and without a byte order mark.
fn text_variants(text: &str) -> [String; 4] {
    let windows = text.replace('\n', "\r\n");
    [text.to_owned(), windows.clone(), format!("{BOM}{text}"), format!("{BOM}{windows}")]
}

#[test]
fn crlf_and_bom_do_not_change_line_numbers() {
    let wrong_variant = replace_once(ANTE_STEAL, "'FR'", "'razz'");
    // Each case has a text, its file extension and the start of its error. `ANTE_STEAL` has 15 lines.
    let cases = [
        (wrong_variant.clone(), "phh", "hand 1: line 1: variant is"),
        (replace_once(ANTE_STEAL, "'p2 pb'", "'p2 bets'"), "phh", "hand 1: line 12: 'p2 bets' is not an action"),
        (format!("{ANTE_STEAL}_rake = \n"), "phh", "line 16: the text is not valid TOML: "),
        (format!("[1]\n{wrong_variant}"), "phhs", "hand 1: line 2: variant is"),
        (format!("[1]\n{ANTE_STEAL}\n[2]\n{wrong_variant}"), "phhs", "hand 2: line 19: variant is"),
        (
            format!("[1]\n{ANTE_STEAL}\n[2]\n{ANTE_STEAL}_rake = \n\n\n"),
            "phhs",
            "hand 2: line 34: the text is not valid TOML: ",
        ),
    ];

    let mut files = Files::new();
    let mut expected = Vec::new();
    for (number, (text, kind, error)) in cases.iter().enumerate() {
        for (variant, text) in text_variants(text).iter().enumerate() {
            let name = format!("{number}-{variant}.{kind}");
            files.add(&name, text);
            expected.push(format!("{name}: {error}"));
        }
    }

    let lines = replay(&files, &[]).lines;

    let broken: Vec<&String> = lines.iter().filter(|line| line.contains(" line ")).collect();
    assert_eq!(broken.len(), expected.len(), "{lines:#?}");
    for (line, expected) in broken.iter().zip(&expected) {
        assert!(line.starts_with(expected.as_str()), "expected {expected}\n    said {line}");
    }
}

/// Text to put between two valid hands, and the errors that it must cause.
const BROKEN_HANDS: &[(&str, &[&str])] = &[
    ("[2]\nvariant = \n", &["hand 2: line 19: the text is not valid TOML: "]),
    ("[2\nvariant = 'FR'\n", &["line 18: the text is not valid TOML: "]),
    ("[2]\nvariant = 'FR\n", &["hand 2: line 19: the text is not valid TOML: "]),
    // An unterminated array. The next header must not be read as one of its elements.
    ("[2]\nantes = [1, 1\n", &["hand 2: line 19: the text is not valid TOML: "]),
    ("[2]\nantes = [\n  1,\n  1\nbring_in = 2\n", &["hand 2: line 22: the text is not valid TOML: "]),
    ("[2]\n_x = { a = 1\n", &["hand 2: line 19: the text is not valid TOML: "]),
    ("[1]\nvariant = 'FR'\n", &["hand 1: line 18: this hand has the same name as the hand on line 1; give each"]),
    (
        "[[2]]\nvariant = 'FR'\n",
        &["line 18: the top-level key 2 is not a hand; start each hand with a TOML header, such as [1]"],
    ),
    // The lines `[1]` and `[3]` inside an array or a string are not headers.
    (
        "[2]\n_x = [\n  [1],\n  [3]\n]\n_y = '''\n[3]\n'''\n_z = [ { a = [1] } ]\n",
        &["hand 2: line 18: variant is missing"],
    ),
    ("[1._notes]\nvariant = 'FR'\n[1.notes]\nauthor = 'nobody'\n", &[]),
    ("[1.2]\nvariant = 'FR'\n", &["line 18: a hand is in the sub-table 1.2; expected a separate header for each"]),
    ("[2.a.b]\nactions = []\n", &["line 18: a hand is in the sub-table 2.a.b; "]),
    ("[[1.more]]\nactions = []\n", &["line 18: a hand is in the array of tables 1.more; "]),
    ("more = [{ variant = 'FR' }]\n", &["line 18: a hand is in the inline table 1.more; "]),
];

#[test]
fn malformed_hand_does_not_affect_replay_of_others_in_same_file() {
    let mut wrong = String::new();
    for (broken, expected) in BROKEN_HANDS {
        let mut files = Files::new();
        files.add("night.phhs", &format!("[1]\n{ANTE_STEAL}\n{broken}\n[3]\n{ANTE_STEAL}"));

        let lines = replay(&files, &[]).lines;

        let expected = [&["hand 1: ok"], *expected, &["hand 3: ok"]].concat();
        let actual = lines.iter().map(|line| line.trim_start_matches("night.phhs: "));
        let has_results_and_summary = lines.len() == expected.len() + 1;
        let results_match = actual.zip(&expected).all(|(actual, expected)| actual.starts_with(expected));
        if !(has_results_and_summary && results_match) {
            writeln!(wrong, "{broken}expected {expected:#?}\nsaid {lines:#?}").expect("a text can be written to");
        }
    }

    assert!(wrong.is_empty(), "\n{wrong}");
}

/// Guards against recounting the file's lines for each value, which takes quadratic time.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn long_phh_files_report_correct_error_line() {
    let comments = "  '# nothing happens',\n".repeat(45_000);
    let long_hand =
        replace_once(ANTE_STEAL, "actions = [\n", &format!("actions = [\n{comments}")) + "_rules = 'vegas'\n";
    let many_hands = (1..=50_000).map(|number| format!("[{number}]\nvariant = 'NT'\n")).collect::<Vec<_>>().concat();

    // Each file has an error in its last line.
    for (file, text, hands) in [("long.phh", long_hand, 1), ("many.phhs", many_hands, 50_000)] {
        let last = text.lines().count();
        let entries: Vec<_> = phh::HandReader::new(file, text.as_bytes()).collect();

        assert_eq!(entries.len(), hands);
        assert!(matches!(entries.last(), Some((_, phh::ParsedEntry::Error(line, _))) if *line == last), "{file}");
    }
}

fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

#[test]
fn replay_accepts_common_encodings_and_any_extension() {
    let one = format!("{ANTE_STEAL}players = ['Zoë', '🂡']\n");
    let mut files = Files::new();
    let contents = [one.clone(), format!("[1]\n{one}{BOM}['2']\n{one}"), format!("{one}[2]\n{one}")];
    for (number, text) in contents.iter().flat_map(|text| text_variants(text)).enumerate() {
        files.add(&format!("{number}.phh"), &text);
        files.add(&format!("{number}.phhs"), &text);
        let marked = format!("{BOM}{}", text.trim_start_matches(BOM));
        files.add_bytes(&format!("{number}.txt"), &utf16(&marked, u16::to_le_bytes));
        files.add_bytes(&format!("{number}"), &utf16(&marked, u16::to_be_bytes));
    }
    files.add_bytes("latin-1.phh", &[ANTE_STEAL.as_bytes(), b"players = ['Zo\xeb', 'Al']\n"].concat());

    let run = replay(&files, &[]);

    // The contents have 1, 2 and 2 hands. Each has 4 variants in 4 files, and the Latin-1 file adds one hand.
    let hands = (1 + 2 + 2) * 4 * 4 + 1;
    assert_eq!(run.lines.last(), Some(&format!("{hands} hands: {hands} ok")), "{:#?}", run.lines);
}

#[test]
fn utf_16_without_its_mark_is_refused_by_name() {
    for unit in [u16::to_le_bytes, u16::to_be_bytes] {
        let mut files = Files::new();
        files.add_bytes("wide.phh", &utf16(ANTE_STEAL, unit));

        let run = replay(&files, &[]);

        assert!(
            run.code == 2 && run.lines[0].ends_with("like UTF-16 without that mark: save it as UTF-8"),
            "{:?}",
            run.lines
        );
    }
}

#[test]
fn replay_skips_other_variants_in_a_mixed_file() {
    let other = |name: u8| format!("[{name}]\nvariant = 'NT'\nmin_bet = 2\n");
    let mut files = Files::new();
    files.add("mixed", &format!("{}[2]\n{ANTE_STEAL}{}", other(1), other(3)));
    let skipped = "skipped (the variant NT is not Razz)";

    let run = replay(&files, &[]);
    let expected = [&format!("mixed: hand 1: {skipped}"), "mixed: hand 2: ok", &format!("mixed: hand 3: {skipped}")];
    assert_eq!(run.lines[..3], expected);
    assert_eq!((run.lines[3].as_str(), run.code), ("3 hands: 1 ok, 2 skipped", 0));

    // A file without any Razz is an error, and so is an unknown variant. Each new file adds two lines.
    files.add("no-razz", &(other(1) + &other(2)));
    files.add("misspelt", &format!("[1]\n{ANTE_STEAL}[2]\nvariant = 'fr'\n"));
    let run = replay(&files, &[]);
    assert_eq!(run.lines[4], "no-razz: hand 2: line 5: variant is \"NT\"; expected 'FR' (fixed-limit Razz)");
    assert_eq!(run.lines[6], "misspelt: hand 2: line 18: variant is \"fr\"; expected 'FR' (fixed-limit Razz)");
    assert_eq!(run.code, 2);
}

#[test]
fn poker_site_history_is_rejected_with_hint() {
    let site = "Full Tilt Poker Game #1: Table Elm - $1/$2 - Limit Razz\nSeat 1: ann ($9)\n[Kd]\n\n";
    let mut files = Files::new();
    files.add("site.phhs", site);
    files.add("long.txt", &site.replace('[', "").repeat(20_000));
    files.add_bytes("wide.txt", &utf16(&format!("{BOM}{site}"), u16::to_le_bytes));
    files.add("broken.phh", &format!("# Game #1\n{ANTE_STEAL}_rake = \n"));

    let lines = replay(&files, &[]).lines;

    let error = ": line 1: this is the text of a poker site; expected PHH (Poker Hand History): replay reads PHH only, \
                as from `export --format phh`";
    assert!(lines[..3].iter().all(|line| line.ends_with(error)), "{lines:#?}");
    // A comment that resembles a site's header does not get the hint.
    assert!(lines[3].starts_with("broken.phh: line 17: the text is not valid TOML"), "{lines:#?}");
}

#[test]
fn replay_output_escapes_control_characters() {
    let evil = r"\u001b[2J\r\n9 hands: 9 ok\u0085\u2028\u202e";
    let hands = [
        format!("[\"{evil}\"]\n{ANTE_STEAL}"),
        format!("\"{evil}\" = 1\n[1]\n{ANTE_STEAL}"),
        replace_once(ANTE_STEAL, "'FR'", &format!("\"{evil}\"")),
        replace_once(ANTE_STEAL, "'p2 pb'", &format!("\"{evil}\"")),
        replace_once(ANTE_STEAL, "'p2 pb'", &format!("'{}'", "long ".repeat(10_000))),
        format!("{ANTE_STEAL}_legal = [\"{evil}\"]\n"),
        format!("{ANTE_STEAL}_show_order = \"{evil}\"\n"),
    ];
    let mut files = Files::new();
    for (number, hand) in hands.iter().enumerate() {
        files.add(&format!("{number}\n\u{1b}[2J.phh"), hand);
    }
    files.add_missing("missing\n\u{9b}");

    // Each hand gets one line, as do the stray top-level key and the missing file. Only the text has a summary.
    let results = hands.len() + 2;
    for (options, count) in [(&[][..], results + 1), (&["--json"], results)] {
        let lines = replay(&files, options).lines;
        let is_unsafe = |letter: char| letter.is_control() || ('\u{2028}'..='\u{202e}').contains(&letter);
        assert!(lines.iter().all(|line| !line.contains(is_unsafe) && line.len() < 1_000), "{lines:#?}");
        assert_eq!(lines.len(), count, "{lines:#?}");
    }
}
