//! Tests files that cannot be read or played. Each error gives the line and what was expected, and the other files are
//! still replayed.

use std::fmt::Write;

use support::phh::{ANTE_STEAL, SHOWDOWN, replace_once};

use super::run::{Files, replay};

/// Edits to the `ANTE_STEAL` hand: the old text, the new text, and the start of the expected message.
const ANTE_STEAL_EDITS: &[(&str, &str, &str)] = &[
    ("'FR'", "'NT'", "line 1: variant is \"NT\"; expected 'FR' (fixed-limit Razz)"),
    ("variant = 'FR'\n", "", "line 1: variant is missing; expected 'FR' (fixed-limit Razz)"),
    ("bring_in = 2\n", "", "line 1: bring_in is missing; expected an amount"),
    ("antes = [1, 1]\n", "", "line 1: antes is missing; expected an array of amounts, one for each player"),
    ("= true", "= 1", "line 2: ante_trimming_status is 1; expected true or false"),
    ("[1, 1]", "[1, 2]", "line 3: antes is 1 for p1 and 2 for p2; expected the same ante for every player (R6)"),
    ("[1, 1]", "[1]", "line 3: antes is an array of length 1; expected 2 values, one for each player"),
    ("= 2\n", "= 2e-10\n", "line 4: bring_in is 2e-10; expected an amount with at most 15 digits"),
    ("= 2\n", "= -2\n", "line 4: bring_in is -2; expected an amount"),
    ("= 2\n", "= nan\n", "line 4: bring_in is nan; expected an amount"),
    ("= 2\n", "= 10\n", "line 1: the service rejects this hand: "),
    ("big_bet = 20", "big_bet = 30", "line 6: big_bet is 30; expected 20, twice small_bet (R5)"),
    ("[100, 100]", "[100, 0]", "line 7: starting_stacks is 0 for p2; expected at least 1 for every player"),
    ("[100, 100]", "[100]", "line 7: starting_stacks is an array of length 1; expected 2 to 8 players (R1)"),
    ("[2, 5]", "[2, 9]", "line 8: seats is 9; expected a seat from 1 to 8 that no other player has"),
    ("[2, 5]", "[2, 2]", "line 8: seats is 2; expected a seat from 1 to 8 that no other player has"),
    ("[2, 5]", "[2]", "line 8: seats is an array of length 1; expected 2 values, one for each player"),
    ("2c3d4h", "2c3x4h", "line 10: 'd dh p1 2c3x4h' contains the invalid card '3x'; write a rank (A23456789TJQK)"),
    ("2c3d4h", "2c3d4", "line 10: 'd dh p1 2c3d4' contains the invalid card '4'; write a rank"),
    ("5s6sKd", "5s2cKd", "line 11: 2c was already dealt on line 10; a card can be dealt only once"),
    ("d dh p2", "d dh p3", "line 11: 'd dh p3 5s6sKd' refers to the unknown player p3; expected p1 to p2"),
    ("d dh p2", "d dh p0", "line 11: 'd dh p0 5s6sKd' refers to the unknown player p0; expected p1 to p2"),
    (
        "5s6sKd",
        "5s6s",
        "line 12: 'p2 pb': p2 does not have all cards of third street yet; expected a card for every player",
    ),
    ("5s6sKd", "5s6sKdTd", "line 12: 'p2 pb': p1 does not have all cards of fourth street yet; "),
    ("'p2 pb'", "'p2 bets'", "line 12: 'p2 bets' is not an action of fixed-limit Razz; expected d dh pN CARDS"),
    ("'p2 pb'", "7", "line 12: actions is 7; expected a string"),
    ("'p2 pb'", "'p1 pb'", "line 12: 'p1 pb' is not legal: the hand is waiting for p2 (seat 5) on third street"),
    ("'p2 pb'", "'p2 cc'", "line 12: 'p2 cc' is not legal: "),
    ("cbr 10", "cbr 12", "line 13: 'p1 cbr 12' is not legal: "),
    ("cbr 10", "cbr ten", "line 13: 'p1 cbr ten' is not an action of fixed-limit Razz; expected an amount after cbr"),
    ("'p2 f'", "'p2 f', 'p1 cc'", "line 14: 'p1 cc' is not legal: the hand is over"),
    (
        "'p2 f'",
        "'p2 f', 'd dh p1 As'",
        "line 14: 'd dh p1 As': all other players have folded; expected no more cards (R23)",
    ),
    (
        "'p2 f'",
        "'p2 f', 'd dh p2 As'",
        "line 14: 'd dh p2 As': p2 has folded; expected cards only for players still in the hand",
    ),
    ("'p2 f'", "'p2 sm'", "line 13: 'the end of the actions' is not legal: the hand is waiting for p2"),
    ("[103, 97]", "[103]", "line 15: finishing_stacks is an array of length 1; expected 2 values, one for each player"),
    ("[103, 97]", "'all'", "line 15: finishing_stacks is \"all\"; expected an array of amounts"),
];

/// Edits to the `SHOWDOWN` hand: the old text, the new text, and the start of the expected message.
const SHOWDOWN_EDITS: &[(&str, &str, &str)] = &[
    (
        "'d dh p1 4c', ",
        "",
        "line 13: 'p1 cc': p1 does not have all cards of fourth street yet; expected a card for every player still in",
    ),
    (
        "'p2 pb', 'p1 cc'",
        "'p2 pb'",
        "line 13: 'p1 cc' is not legal: the hand is waiting for p1 (seat 1) on third street, but the file has this \
         action on fourth street",
    ),
    (
        "'d dh p1 Js', 'd dh p2 8d'",
        "'d db Js'",
        "line 17: 'd db Js': no common card is due (cards left: 40, players still in: 2); expected a common",
    ),
    (
        "'d dh p2 8d'",
        "'d dh p2 8d', 'd dh p1 As'",
        "line 17: 'd dh p1 As': seventh street is already dealt; expected at most seven",
    ),
    ("'d dh p1 Ac2c3c'", "'p2 sm', 'd dh p1 Ac2c3c'", "line 10: 'p2 sm': p1 does not have all cards of third street"),
    ("'p2 pb'", "'p2 sm', 'p2 pb'", "line 12: 'p2 pb' is not legal: it follows 'p2 sm', and hands are shown or mucked"),
    ("8d', 'p1 cc'", "8d', 'p1 sm -', 'p1 cc'", "line 17: 'p1 cc' is not legal: it follows 'p1 sm'"),
    ("8d', 'p1 cc'", "8d', 'p2 sm 9h??', 'p1 cc'", "line 17: 'p1 cc' is not legal: it follows 'p2 sm'"),
    ("'d dh p1 Js'", "'p2 sm', 'd dh p1 Js'", "line 17: 'd dh p1 Js': p2 has mucked; expected all cards before"),
    ("'p2 sm'", "'p2 sm', 'p2 sm -'", "line 18: 'p2 sm -' is not legal: p2 has already mucked"),
    ("'p2 sm'", "'p2 sm -', 'p2 sm'", "line 18: 'p2 sm' is not legal: p2 has already shown"),
    ("TcJs'", "TcJs??????'", "line 18: 'p1 sm Ac2c3c4c5dTcJs??????': p1 shows 10 cards; expected at most the 7 that"),
    ("'p2 sm'", "'p2 sm As??'", "line 18: 'p2 sm As??': p2 does not have these cards; expected cards that were"),
];

/// Lines to append to the `ANTE_STEAL` hand, each with the start of the expected message.
const APPENDED_LINES: &[(&str, &str)] = &[
    ("_rules = 'vegas'", "line 16: _rules is \"vegas\"; expected one of full_tilt, pokerstars, club, romanian, wsop"),
    ("_rake_amount = 1", "line 1: _rake_step is missing; expected an amount"),
    ("_rake_step = 20", "line 16: _rake_amount is missing; expected an amount, because other rake fields are present"),
    ("_legal = 'p2: fold'", "line 16: _legal is \"p2: fold\"; expected an array of strings"),
    ("_show_order = [1]", "line 16: _show_order is [1]; expected a string"),
    ("_rake = ", "the text is not valid TOML: "),
    ("variant = 'FR'", "the text is not valid TOML: "),
];

#[test]
fn invalid_hands_are_reported_with_line_and_reason() {
    let mut files = Files::new();
    let mut expected: Vec<String> = Vec::new();
    let stolen = ANTE_STEAL_EDITS.iter().map(|(from, to, error)| (replace_once(ANTE_STEAL, from, to), error));
    let showdown = SHOWDOWN_EDITS.iter().map(|(from, to, error)| (replace_once(SHOWDOWN, from, to), error));
    let added = APPENDED_LINES.iter().map(|(line, error)| (format!("{ANTE_STEAL}{line}\n"), error));
    for (number, (text, error)) in (1..).zip(stolen.chain(showdown).chain(added)) {
        let name = format!("bad{number}.phh");
        files.add(&name, &text);
        // A file that is not valid TOML has no hands, so its error has no hand number.
        let hand = if error.starts_with("the text is not valid TOML") { "line 16: " } else { "hand 1: " };
        expected.push(format!("{name}: {hand}{error}"));
    }
    files.add("fine.phh", ANTE_STEAL);
    expected.push("fine.phh: hand 1: ok".to_owned());

    let run = replay(&files, &[]);

    let mut wrong = String::new();
    for (line, expected) in run.lines.iter().zip(&expected) {
        if !line.starts_with(expected.as_str()) {
            writeln!(wrong, "expected {expected}\n    said {line}").expect("a text can be written to");
        }
    }
    assert!(wrong.is_empty(), "\n{wrong}");
    let bad = expected.len() - 1;
    assert_eq!(run.lines[expected.len()..], [format!("{} hands: 1 ok, {bad} unreadable", bad + 1)]);
    assert_eq!(run.code, 2);
}

#[test]
fn replay_reports_files_without_valid_hands() {
    let mut files = Files::new();
    files.add_missing("none.phh");
    files.add("empty.phhs", "# nothing\n");
    files.add("flat.phhs", "title = 'Friday'\n");
    files.add("inline.phh", "1 = { variant = 'FR' }\n");
    files.add("below.phh", &format!("{ANTE_STEAL}[more]\n[more.2]\n{ANTE_STEAL}"));

    let run = replay(&files, &[]);

    assert!(run.lines[0].starts_with("none.phh: line 1: the file cannot be read: "), "{}", run.lines[0]);
    assert_eq!(
        run.lines[1],
        "empty.phhs: line 1: the file has no hands; start each hand with a TOML header, such as [1]"
    );
    assert_eq!(
        run.lines[2],
        "flat.phhs: line 1: the top-level key title is not a hand; start each hand with a TOML header, such as [1]"
    );
    assert!(run.lines[3].starts_with("inline.phh: line 1: a hand is in the inline table 1; "), "{}", run.lines[3]);
    // The line in between is about the valid hand at the top of the last file.
    assert!(run.lines[5].starts_with("below.phh: line 17: a hand is in the sub-table more.2; "), "{}", run.lines[5]);
    assert_eq!(run.code, 2);
}

#[test]
fn replay_rejects_invalid_arguments() {
    let files = Files::new();
    assert_eq!(replay(&files, &[]).code, 2, "no file");
    assert_eq!(replay(&files, &["--rules", "vegas", "a.phh"]).code, 2, "no preset");
}
