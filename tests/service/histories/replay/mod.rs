//! Runs `razz-dealer replay` as a user would, and checks its output for hands that end as recorded, for hands that end
//! differently, and for files that cannot be read.

mod exports;
mod files;
mod floats;
mod invalid;
mod limits;
pub mod run;
mod valid;

use serde_json::{Value, json};
use support::phh::{ALL_IN_SHOWN, ANTE_STEAL, SHOWDOWN, eight_player_hand, hand_with_raises, replace_once};

use run::{Cases, Files, replay};

#[test]
fn replay_accepts_hands_that_end_as_recorded() {
    let mut files = Files::new();
    files.add("stolen.phh", ANTE_STEAL);
    files.add("showdown.phh", SHOWDOWN);

    let run = replay(&files, &[]);

    assert_eq!(run.lines, ["stolen.phh: hand 1: ok", "showdown.phh: hand 1: ok", "2 hands: 2 ok"]);
    assert_eq!(run.code, 0);
}

#[test]
fn order_of_players_is_their_position_and_seats_only_number_them() {
    let descending_seats = format!("{SHOWDOWN}seats = [6, 3]\n_rules = 'pokerstars'\n");
    let mut cases = Cases::default();

    // The first player shows first, although the second has the lower seat (R29).
    cases.add(&format!("{descending_seats}_show_order = 'p1 p2'\n"), "ok");

    // Equal boards on fourth street leave the turn with the first player (R26).
    let equal_boards = "variant = 'FR'\nantes = [1, 1, 1]\nbring_in = 2\nsmall_bet = 10\nbig_bet = 20\n\
        starting_stacks = [50, 50, 50]\nseats = [4, 8, 1]\nfinishing_stacks = [56, 47, 47]\nactions = [\
        'd dh p1 7c8c5s', 'd dh p2 7d8dQh', 'd dh p3 7h8h5d', 'p2 pb', 'p3 cc', 'p1 cc', \
        'd dh p1 6s', 'd dh p2 6h', 'd dh p3 6d', 'p1 cbr 10', 'p2 f', 'p3 f']\n";
    cases.add(equal_boards, "ok");

    // Messages use the file's numbers.
    cases.add(
        &replace_once(equal_boards, "'p2 f', ", ""),
        "line 9: 'p3 f' is not legal: the hand is waiting for p2 (seat 8)",
    );
    cases.add(&replace_once(equal_boards, "47, 47", "47, 48"), "seat 1 ends with 47, the file says 48");
    cases.add(
        &replace_once(&descending_seats, "'p1 sm Ac2c3c4c5dTcJs'", "'p1 sm'"),
        "seat 6 shows, the file says it mucks",
    );

    cases.check_engine_and_service();

    // JSON lists the stacks by the file's seats too.
    let mut files = Files::new();
    files.add("across.phh", &descending_seats);
    let json = replay(&files, &["--json"]).lines.remove(0);
    assert!(json.contains(r#"[{"seat":3,"stack":97},{"seat":6,"stack":103}]"#), "{json}");
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn cap_is_the_standard_field_unless_the_rules_are_named() {
    const FIELD: &str = "max_completion_betting_or_raising_count";
    let limit = |raises: u8| format!("the limit of {raises} raises is reached");
    let invalid = "expected a whole number of at least 2".to_owned();
    let cases = [
        (4, String::new(), &[][..], "ok".to_owned()),
        (5, String::new(), &[], limit(4)),
        (2, format!("{FIELD} = 3"), &[], "ok".to_owned()),
        (3, format!("{FIELD} = 3"), &[], limit(2)),
        (20, format!("{FIELD} = 1000"), &[], "ok".to_owned()),
        (30, format!("{FIELD} = inf"), &[], "ok".to_owned()),
        (4, format!("{FIELD} = inf\n_rules = 'pokerstars'"), &[], limit(3)),
        (4, format!("{FIELD} = inf"), &["--rules", "pokerstars"], limit(3)),
        (1, format!("{FIELD} = 1"), &[], invalid.clone()),
        (1, format!("{FIELD} = 4.5"), &[], invalid.clone()),
        (1, format!("{FIELD} = 'inf'"), &[], invalid),
    ];
    for (raises, fields, options, expected) in cases {
        let mut files = Files::new();
        files.add("raised.phh", &format!("{}{fields}\n", hand_with_raises(raises)));

        let run = replay(&files, &[options, &["--service"]].concat());

        assert!(run.lines[0].contains(&expected), "{raises} raises with {fields:?}: {}", run.lines[0]);
    }
}

#[test]
fn eight_player_replay_requires_known_common_card() {
    let mut files = Files::new();
    files.add("common.phh", &eight_player_hand("d db Qh"));
    // Here the common card is unknown, but the showdown needs it.
    files.add("unseen.phh", &eight_player_hand("d db ??"));
    files.add("own.phh", &eight_player_hand("d dh p1 Qh"));

    let run = replay(&files, &[]);

    assert_eq!(run.lines[0], "common.phh: hand 1: ok");
    assert!(
        run.lines[1].contains("'d db ??' has an unspecified card (written with '?'), but the hand goes to showdown"),
        "{}",
        run.lines[1]
    );
    let own = "'d dh p1 Qh': the deck has only 4 cards left for 8 players; expected one common card, d db CARD (R27)";
    assert!(run.lines[2].ends_with(own), "{}", run.lines[2]);
    assert_eq!(run.code, 2);
}

#[test]
fn cards_shown_before_showdown_must_match_cards_dealt_so_far() {
    let mut files = Files::new();
    files.add("tabled.phh", ALL_IN_SHOWN);
    files.add("other.phh", &replace_once(ALL_IN_SHOWN, "'p1 sm Ac2c3c'", "'p1 sm Ac2c4c'"));
    files.add("late.phh", &replace_once(ALL_IN_SHOWN, "_rules = 'wsop'\n", ""));

    let run = replay(&files, &[]);

    let expected = [
        "tabled.phh: hand 1: ok",
        "other.phh: hand 1: seat 1 shows Ac2c3c, the file says Ac2c4c (line 10)",
        // Under PokerStars rules the hands are shown only at the end. The cards that the file shows still match.
        "late.phh: hand 1: ok",
        "3 hands: 2 ok, 1 different",
    ];
    assert_eq!(run.lines, expected);
}

#[test]
fn syntax_error_names_a_no_break_space() {
    let mut files = Files::new();
    files.add("pasted.phh", &replace_once(ANTE_STEAL, "bring_in =", "bring_in\u{a0}="));

    let run = replay(&files, &[]);

    assert!(run.lines[0].contains("line 4: ") && run.lines[0].contains("a no-break space"), "{}", run.lines[0]);
}

#[test]
fn replay_reports_one_chip_difference() {
    let mut files = Files::new();
    // The second player sits in seat 5.
    files.add("more.phh", &replace_once(ANTE_STEAL, "[103, 97]", "[102, 97]"));
    files.add("less.phh", &replace_once(ANTE_STEAL, "[103, 97]", "[103, 98.0]"));
    files.add("fine.phh", ANTE_STEAL);

    let run = replay(&files, &[]);

    let expected = [
        "more.phh: hand 1: seat 2 ends with 103, the file says 102 (1 more)",
        "less.phh: hand 1: seat 5 ends with 97, the file says 98 (1 less)",
        "fine.phh: hand 1: ok",
        "3 hands: 1 ok, 2 different",
    ];
    assert_eq!(run.lines, expected);
    assert_eq!(run.code, 1);
}

#[test]
fn replay_passes_with_a_note_if_finishing_stacks_are_missing() {
    let mut files = Files::new();
    files.add("open.phh", &replace_once(ANTE_STEAL, "finishing_stacks = [103, 97]\n", ""));

    let run = replay(&files, &[]);

    let expected = "open.phh: hand 1: ok (the stacks were not compared: there are no finishing_stacks)";
    assert_eq!((run.lines[0].as_str(), run.code), (expected, 0));
}

#[test]
fn unknown_cards_are_accepted_unless_they_affect_play() {
    let mut files = Files::new();
    files.add("both.phh", &replace_once(&replace_once(ANTE_STEAL, "2c3d4h", "????4h"), "5s6sKd", "5s??Kd"));
    // These cards are unknown when dealt, but are shown later, so the hand is compared as usual.
    let shown = replace_once(SHOWDOWN, "'p2 sm'", "'p2 sm 9h9sKdQdJdTd8d'");
    files.add("learned.phh", &replace_once(&shown, "9h9sKd'", "????Kd'"));
    files.add("door.phh", &replace_once(ANTE_STEAL, "2c3d4h", "2c3d??"));
    // No player shows, so the unknown cards would decide the winner.
    let silent = replace_once(SHOWDOWN, "'p1 sm Ac2c3c4c5dTcJs', 'p2 sm'", "");
    files.add("showdown.phh", &replace_once(&silent, "9h9sKd'", "9h??Kd'"));
    files.add("seventh.phh", &replace_once(&silent, "'d dh p2 8d'", "'d dh p2 ??'"));

    let run = replay(&files, &[]);

    assert_eq!(run.lines[..2], ["both.phh: hand 1: ok", "learned.phh: hand 1: ok"]);
    let door =
        "door.phh: hand 1: line 10: 'd dh p1 2c3d??' has an unspecified card (written with '?'), but up cards decide";
    assert!(run.lines[2].starts_with(door), "{}", run.lines[2]);
    for (line, place) in [(3, "showdown.phh: hand 1: line 11: "), (4, "seventh.phh: hand 1: line 17: ")] {
        assert!(run.lines[line].starts_with(place), "{}", run.lines[line]);
        assert!(run.lines[line].contains("the hand goes to showdown; write its rank and suit"), "{}", run.lines[line]);
    }
    assert_eq!(run.lines[5], "5 hands: 2 ok, 3 unreadable");
    assert_eq!(run.code, 2);
}

#[test]
fn phhs_file_replays_one_hand_per_toml_table() {
    let mut files = Files::new();
    let second = replace_once(SHOWDOWN, "[103, 97]", "[97, 103]");
    files.add(
        "night.phhs",
        &format!("[1]\n{ANTE_STEAL}\n[2]\n{second}\n[3]\n{}", replace_once(ANTE_STEAL, "5s6sKd", "5s6s4h")),
    );

    let run = replay(&files, &[]);

    let expected = [
        "night.phhs: hand 1: ok",
        "night.phhs: hand 2: seat 1 ends with 103, the file says 97 (6 more)",
        // The line number counts from the start of the file, including the two earlier hands.
        "night.phhs: hand 3: line 50: 4h was already dealt on line 49; a card can be dealt only once",
        "3 hands: 1 ok, 1 different, 1 unreadable",
    ];
    assert_eq!(run.lines, expected);
    assert_eq!(run.code, 2);
}

#[test]
fn replay_json_prints_one_object_per_hand() {
    let mut files = Files::new();
    files.add("fine.phh", ANTE_STEAL);
    files.add("more.phh", &replace_once(ANTE_STEAL, "[103, 97]", "[102, 97]"));
    files.add("bad.phh", "variant = ");

    let run = replay(&files, &["--json"]);

    let objects: Vec<Value> =
        run.lines.iter().map(|line| serde_json::from_str(line).expect("a line of JSON")).collect();
    let [fine, different, unreadable] = &objects[..] else { panic!("{objects:?}") };
    assert_eq!(run.code, 2);

    let seats = json!([{ "seat": 2, "stack": 103 }, { "seat": 5, "stack": 97 }]);
    let expected =
        json!({ "file": "fine.phh", "hand": 1, "ok": true, "difference": null, "error": null, "seats": seats });
    assert_eq!(*fine, expected);

    assert_eq!((&different["ok"], &different["seats"]), (&json!(false), &seats));
    assert_eq!(different["difference"], "seat 2 ends with 103, the file says 102 (1 more)");

    assert_eq!((&unreadable["ok"], &unreadable["hand"]), (&json!(false), &Value::Null));
    let error = unreadable["error"].as_str().unwrap_or_default();
    assert!(error.starts_with("bad.phh: line 1: the text is not valid TOML: "), "{error}");
}

/// Replays three hands with `--json`, checks that none fails, and returns the object of each.
fn replay_as_json([first, second, third]: [&str; 3]) -> [Value; 3] {
    let mut files = Files::new();
    files.add("night", &format!("[1]\n{first}[2]\n{second}[3]\n{third}"));

    let run = replay(&files, &["--json"]);

    assert_eq!(run.code, 0);
    std::array::from_fn(|hand| run.lines[hand].parse().expect("a line of JSON"))
}

#[test]
fn json_output_of_replay_describes_each_hand_as_recorded() {
    // The first player puts 3 chips into a pot of 6, and wins only 5.5. The second player's stack is unknown.
    let raked = replace_once(ANTE_STEAL, "[100, 100]", "[100.25, inf]")
        .replace("finishing_stacks = [103, 97]", "winnings = [5.5, 0]");
    // Without the fold, the first player's ante and bet of 10 are still in the pot.
    let unfinished = replace_once(&replace_once(ANTE_STEAL, "'p2 f'", ""), "[103, 97]", "[89, 97]");
    let holdem = "variant = 'FT'\n";

    let [raked, unfinished, holdem] = replay_as_json([&raked, &unfinished, holdem]);

    assert_eq!(raked["rake"], json!(6.0 - 5.5));
    assert_eq!(raked["seats"], json!([{ "seat": 2, "stack": 100.25 - 3.0 + 5.5 }, { "seat": 5, "stack": null }]));

    assert_eq!((&raked["stacks_not_compared"], &unfinished["stacks_not_compared"]), (&json!(true), &Value::Null));

    assert_eq!(unfinished["ok"], json!(true));
    assert_eq!(unfinished["unfinished"], json!(true));

    assert_eq!(holdem["ok"], Value::Null);
    assert_eq!(holdem["skipped"], "FT");
}

#[test]
fn replay_detects_wrong_legal_actions_or_showdown() {
    let legal =
        "_legal = ['p2: bring_in 2, complete 10', 'p1: fold, call 2, complete 10', 'p2: fold, call 10, raise 20']\n";
    let right = format!("{ANTE_STEAL}{legal}_show_order = ''\n");
    let mut files = Files::new();
    files.add("right.phh", &right);
    files.add("offer.phh", &replace_once(&right, "complete 10', 'p2", "complete 20', 'p2"));
    files.add("few.phh", &replace_once(&right, ", 'p2: fold, call 10, raise 20'", ""));
    files.add("many.phh", &replace_once(&right, "raise 20']", "raise 20', 'p1: show, muck']"));
    files.add("order.phh", &format!("{SHOWDOWN}_show_order = 'p2 p1'\n"));
    files.add("cards.phh", &replace_once(SHOWDOWN, "Ac2c3c4c5dTcJs'", "Ac2c3c4c5dTcJh'"));
    files.add("part.phh", &replace_once(SHOWDOWN, "'p1 sm Ac2c3c4c5dTcJs'", "'p1 sm Ac2c3c'"));
    files.add("mucked.phh", &replace_once(SHOWDOWN, "'p1 sm Ac2c3c4c5dTcJs'", "'p1 sm'"));

    let run = replay(&files, &[]);

    let expected = [
        "right.phh: hand 1: ok",
        "offer.phh: hand 1: the service offers 'p1: fold, call 2, complete 10', the file says 'p1: fold, call 2, \
         complete 20' (line 16)",
        "few.phh: hand 1: the service offers 'p2: fold, call 10, raise 20', but _legal ends after 2 decisions",
        "many.phh: hand 1: the hand is over after 3 decisions, the file says 'p1: show, muck' (line 16)",
        "order.phh: hand 1: the order of showing and mucking is p1 p2, the file says p2 p1",
        "cards.phh: hand 1: seat 1 shows Ac2c3c4c5dTcJs, the file says Ac2c3c4c5dTcJh (line 18)",
        "part.phh: hand 1: seat 1 shows Ac2c3c4c5dTcJs, the file says Ac2c3c (line 18)",
        "mucked.phh: hand 1: seat 1 shows, the file says it mucks (line 18)",
        "8 hands: 1 ok, 7 different",
    ];
    assert_eq!(run.lines, expected);
    assert_eq!(run.code, 1);
}

#[test]
fn replayed_loser_shows_cards_when_required() {
    let shown = replace_once(SHOWDOWN, "'p2 sm'", "'p2 sm 9h9sKdQdJdTd8d'");
    let mut files = Files::new();
    files.add("shown.phh", &shown);
    files.add("silent.phh", &replace_once(&shown, ", 'p2 sm 9h9sKdQdJdTd8d'", ""));
    assert_eq!(replay(&files, &[]).lines.last().map(String::as_str), Some("2 hands: 2 ok"));

    // Under Romanian rules every hand is shown, so no player can muck. A file's own rules override the option.
    files.add("mucked.phh", SHOWDOWN);
    files.add("own.phh", &format!("{SHOWDOWN}_rules = 'pokerstars'\n"));
    let run = replay(&files, &["--rules", "romanian"]);
    assert_eq!(run.lines[2], "mucked.phh: hand 1: seat 2 shows, the file says it mucks (line 18)");
    assert_eq!(run.lines[4], "4 hands: 3 ok, 1 different");
}

#[test]
fn replay_computes_rake_and_compares_it_with_the_file() {
    // The rake takes 1 chip in 3 from the pot of 6.
    let raked = replace_once(SHOWDOWN, "[103, 97]", "[101, 97]") + "_rake_amount = 1\n_rake_step = 3\n_rake = 2\n";
    let mut files = Files::new();
    files.add("raked.phh", &raked);
    files.add("other.phh", &replace_once(&raked, "_rake = 2", "_rake = 3"));
    files.add("capped.phh", &format!("{raked}_rake_cap = 1\n"));

    let run = replay(&files, &[]);

    let expected = [
        "raked.phh: hand 1: ok",
        "other.phh: hand 1: the rake is 2, the file says 3 (1 less)",
        "capped.phh: hand 1: seat 1 ends with 102, the file says 101 (1 more)",
        "3 hands: 1 ok, 2 different",
    ];
    assert_eq!(run.lines, expected);
}
