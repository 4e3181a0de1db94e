//! Runs the scripted hands in `tests/hands` against the engine alone. Scripts are written in a small, readable
//! language, and each header lists the rules that the script tests. All expected numbers were calculated manually from
//! `docs/rules.md`.
//!
//! Each line has one statement. A line that begins with `#` is a comment. The first line is the header,
//! `# R19 R21: what the hand proves`. A line `# By hand: ...` must show the arithmetic.
//!
//! Settings, which take effect with the next hand:
//! - `rules PRESET`, `rule FIELD VALUE`, `stakes ante 1 bring-in 2 small-bet 10` (an omitted amount is the preset's
//!   share), `rake 1 per 20 cap 3 for 2 none-on-third`, `settle-at-once`, `open-decks`, `clock 15` (seconds to act).
//! - `seat-count 6`, `buy-in 50 to 200` (or `buy-in 50`: no maximum), `return-window 60` (seconds) and
//!   `sit-out-limit 60` take effect immediately. `cut-time 1` (seconds, or 0) lets players pledge.
//! - `currency cup`, `levels in 60: ante 1 bring-in 2 small-bet 10 for 600, break for 300, ante 2 ...`: a tournament
//!   that starts 60 seconds after the script. `create SETTING`: recreates the table with this setting.
//! - `flip FIELD VALUE VALUE...`: plays the whole script once under each value of this rule. `flip shares PRESET...`
//!   does the same for the preset that supplies omitted stakes.
//! - `under VALUE: STATEMENT`: the statement applies only in the run with this value.
//!
//! Requests to the table and its hand:
//! - `seat 1 stack 100 player bob cards Ac 2c 7c`: a player sits down. Without `player`, the name is `p1`. The cards
//!   are listed in dealing order. `??` is any card. An unspecified card is the highest free one.
//!   `cards 1 Ac 2c` and `common 4c` specify other cards. `seat any stack 50 player bob` takes the lowest free seat.
//! - `add-chips 1 50`, `leave 1`, `leave-after 1` (the hand), `sit-out 1`, `sit-in 1`, `close`. `card-key 1 7`: a key
//!   of 32 bytes with value 7, or `none`.
//!   `wait 60`: 60 seconds pass. `move 1`: the player leaves, but plays the hand to its end. `disconnect 1`,
//!   `close-after-hand`. The dealer's automatic commands are `free-seat 1` and `note-no-chips 1`.
//! - `deal`, `deal hand 2`, `settle`, `settle hand 1`, `void "reason"`: without a number, these apply to the next or
//!   the latest hand. `collect-rake`: the table's rake goes to the house.
//! - `3: raise 26 all-in`, `1 2 3: check`: the actions of players. `all-in` must be written if and only if the action
//!   is all-in. `check-down`: everybody checks, as long as the player to act may check. `time-out 3 -> fold`: seat 3
//!   runs out of time and is folded. `restart-clock`: resets the time of the player to act.
//! - `pledge 1 7`: a pledge of 32 bytes with value 7. `cut 1`, or `cut 1 next 8` with a pledge for the next hand.
//!   `end-cut`: the cut time runs out. All cuts give the same order, from position 51 down to 0.
//! - `refused STATEMENT -> Variant { data }`: the request must be rejected with this error. `says "message"` on the
//!   next line checks the error's message.
//!
//! Checks, where `none` means an empty list:
//! - `legal 3: fold, call 2, complete 10`, `turn 3`, `street fourth`, `board 1: 7c 3c`, `common-card 4c`,
//!   `cards-dealt 9`, `pots 48 [1 2 3] 14 [1 3]`, `shown 1 2`, `mucked 3`, `words 1 "..."`, `outcome settled`.
//! - `dealt 1 2 3 common`, `anted 1 5`, `returned 3 10`: all events of this kind that the latest request caused.
//!   `no-event`: the request caused no event, because there was nothing to change.
//! - `award main 48 rake 2: 2 gets 24, 3 gets 22`, `award side 1 14: 1 gets 14`: the next award. A script checks all
//!   awards of a hand or none.
//! - `raked 2` (the hand), `table-rake 5` (not collected yet), `stacks 1 91 2 48` (the chips in front of every seat),
//!   `plays-at ante 1 bring-in 2 bets 10 20` (the next hand), `sees 2 of 3: 4h 6h Qh` (the down cards of seat 3 that
//!   the player in seat 2 sees; the viewer may also be `public` or `stranger`, and the cards `nothing` or `sealed`).
//! - `preset club` (of the next hand), `result "Seat 1 wins 6."` (the public summary of the hand).
//! - `level 2` (of the latest hand), `absent 1 3` (the dealer acts for these seats immediately).
//! - `left asked with 50`, `left eliminated in hand 1 from 4`: the latest request freed a seat. Other causes are
//!   `idle` and `closed`.
//! - `awaits 1 7 2 8`: the seats whose cuts the hand waits for, each with its pledge. `positions 51 50`: the deck
//!   positions that the latest request dealt.
//! - `still-open`: the script ends with its hand open. Without this statement, an open hand is an error.
//!
//! The runner counts the chips after every event. No card may be dealt twice, and an uncut deck must be dealt in order.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use razz_dealer::internal::engine::Preset;

mod deck_builder;
mod departures;
mod ending;
mod expect;
mod invariants;
mod refusal;
mod request;
mod rules;
mod runner;
mod script;
mod settings;
mod words;

use script::{Script, ScriptRun};

fn load_scripts() -> Vec<Script> {
    let read = |path: &Path| {
        let name = path.file_name().expect("a file has a name").to_string_lossy().into_owned();
        let text = std::fs::read_to_string(path).expect("a script can be read");
        Script::parse(&name, &text).unwrap_or_else(|problem| panic!("{problem}"))
    };
    support::source_files("tests/hands", "hand").iter().map(|path| read(path)).collect()
}

fn play_all_scripts() -> Vec<(Script, Vec<ScriptRun>)> {
    let with_runs = |script: Script| {
        let runs = script.play().unwrap_or_else(|problem| panic!("{problem}"));
        (script, runs)
    };
    load_scripts().into_iter().map(with_runs).collect()
}

#[test]
fn all_hand_scripts_pass() {
    let scripts = load_scripts();
    let problems: Vec<String> = scripts.iter().filter_map(|script| script.play().err()).collect();

    let wrong = problems.len();
    let all = scripts.len();
    assert!(problems.is_empty(), "{wrong} of {all} scripts fail:\n{}", problems.join("\n"));
}

#[test]
fn every_rule_is_covered_by_a_script() {
    const LAST_RULE: u8 = 47;
    let named: BTreeSet<u8> = load_scripts().into_iter().flat_map(|script| script.rules).collect();

    let missing: Vec<u8> = (1..=LAST_RULE).filter(|rule| !named.contains(rule)).collect();

    assert!(missing.is_empty(), "no script has these rules in its header: {missing:?}");
}

#[test]
fn every_rejection_is_covered_by_a_script() {
    let runs = play_all_scripts().into_iter().flat_map(|(_, runs)| runs);
    let covered: BTreeSet<&str> = runs.flat_map(|run| run.refusals).collect();
    let missing: Vec<_> = refusal::ALL.iter().filter(|name| !covered.contains(*name)).collect();
    assert!(missing.is_empty(), "no script meets these refusals: {missing:?}");
}

/// Returns each rule on which two presets differ, with the two values in sorted order.
fn preset_differences() -> BTreeSet<(String, String, String)> {
    let mut values: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for preset in Preset::ALL {
        for (field, value) in rules::fields(&preset.rules()) {
            values.entry(field).or_default().insert(value);
        }
        // The default ante and bring-in belong to the stakes, so `fields` does not list them.
        if preset.ante_divisor().is_some() {
            values.entry("shares").or_default().insert(preset.name().to_owned());
        }
    }

    let mut differences = BTreeSet::new();
    for (field, values) in values {
        for (low, high) in all_pairs(&values.into_iter().collect::<Vec<_>>()) {
            differences.insert((field.to_owned(), low, high));
        }
    }
    differences
}

/// For each rule on which two presets differ, some script must end differently under the two values. See "Presets" in
/// `docs/rules.md`.
#[test]
fn every_preset_difference_is_covered_by_a_script() {
    let mut uncovered = preset_differences();
    assert!(uncovered.len() > 10, "the presets of section 9 have more differences: {uncovered:?}");

    for (script, runs) in play_all_scripts() {
        let Some(field) = &script.flip else { continue };
        let mut differing_runs = all_pairs(&runs);
        differing_runs.retain(|(one, other)| one.ending != other.ending);
        assert!(!differing_runs.is_empty(), "{} ends the same way under every value of {field}", script.name);

        for (one, other) in differing_runs {
            let (low, high) = if one.value < other.value { (one, other) } else { (other, one) };
            uncovered.remove(&(field.clone(), low.value, high.value));
        }
    }

    assert!(uncovered.is_empty(), "no script ends differently under these values: {uncovered:?}");
}

/// The presets, in the order of `docs/rules.md`. `FIELDS` has the value of each rule in each preset.
const PRESETS: [&str; 5] = ["full_tilt", "pokerstars", "club", "romanian", "wsop"];
const FIELDS: [(&str, [&str; 5]); 11] = [
    ("suit_order", ["spades_highest", "spades_highest", "spades_highest", "clubs_highest", "spades_highest"]),
    ("bring_in_may_fold", ["no", "no", "yes", "no", "no"]),
    ("fold_without_bet", ["no", "yes", "yes", "yes", "yes"]),
    ("max_raises", ["3", "3", "3", "3", "4"]),
    ("heads_up_cap", ["capped", "capped", "capped", "capped", "uncapped_heads_up"]),
    (
        "first_to_show",
        [
            "last_aggressor",
            "seventh_else_lowest_seat",
            "seventh_else_lowest_seat",
            "seat_order",
            "seventh_else_lowest_board",
        ],
    ),
    ("losing_hands", ["may_muck", "may_muck", "may_muck", "all_shown", "may_muck"]),
    ("open_all_in_hands", ["yes", "no", "no", "yes", "yes"]),
    (
        "mucked_hands",
        // `romanian` shows all hands, so its value does not matter. The engine uses the value of `pokerstars`.
        [
            "players_of_the_hand",
            "players_of_the_hand",
            "owner_and_auditors",
            "players_of_the_hand",
            "owner_and_auditors",
        ],
    ),
    ("odd_chip", ["left_of_button", "left_of_button", "left_of_button", "left_of_button", "high_card_by_suit"]),
    ("rake", ["None", "None", "None", "None", "None"]),
];

#[test]
fn presets_match_documented_rules() {
    assert_eq!(PRESETS, Preset::ALL.map(Preset::name));

    for (index, preset) in Preset::ALL.into_iter().enumerate() {
        let wanted: Vec<_> = FIELDS.iter().map(|(field, values)| (*field, values[index].to_owned())).collect();
        assert_eq!(rules::fields(&preset.rules()), wanted, "{}", preset.name());
        assert_eq!((Preset::named(preset.name()), preset.rules().preset), (Some(preset), preset));
    }

    // The default ante and bring-in are the small bet divided by these numbers.
    assert_eq!(Preset::ALL.map(Preset::ante_divisor), [Some(5), Some(10), None, Some(3), None]);
    assert_eq!(Preset::ALL.map(Preset::bring_in_divisor), [Some(4), None, None, Some(3), None]);
}

fn all_pairs<T: Clone>(items: &[T]) -> Vec<(T, T)> {
    let with_later = |(index, item): (usize, &T)| {
        let item = item.clone();
        items.iter().skip(index + 1).map(move |other| (item.clone(), other.clone())).collect::<Vec<_>>()
    };
    items.iter().enumerate().flat_map(with_later).collect()
}

const SAMPLE_SCRIPT_START: &str =
    "# R12: a sample\n# By hand: nothing\nseat 1 stack 9\nseat 2 stack 9 cards ?? ?? Kd\ndeal\n";

#[test]
fn script_errors_report_file_and_line() {
    // Each case has the statements that follow the five lines of the start, and the beginning of the error.
    let samples = [
        ("raise the roof", "sample:6: `raise` is no statement"),
        ("legal 2: bring_in 3, complete 8 all-in", "sample:6: the script says 2: bring_in 3"),
        ("stacks 1 9 2 9", "sample:6: the script says [(seat 1, 9), (seat 2, 9)]; it is [(seat 1, 8), (seat 2, 8)]"),
        ("1: call", "sample:6: refused: it is the turn of seat 2"),
        ("2: complete 8", "sample:6: the action is done, but it is all-in"),
        ("2: bring_in 2 all-in", "sample:6: the action is done, but it is not all-in"),
        ("refused 2: bring_in -> OutOfTurn { expected: 1 }", "sample:6: `2: bring_in` is accepted"),
        ("refused 1: call -> OutOfTurn { expected: 1 }", "sample:6: refused as OutOfTurn { expected: 2 }"),
        ("cards 1 Kd", "sample:6: Kd is stated twice"),
        ("turn 2", "sample:7: the script ends, and hand 1 is open"),
        ("2: bring_in\n1: fold\naward main 2: 2 gets 2", "sample:9: the script ends, and hand 1 is open"),
        ("2: bring_in\n1: fold\nsettle\naward main 2: 2 gets 1", "sample:9: the script says"),
        ("2: bring_in\n1: fold\nsettle\nstill-open", "sample:10: the script ends, and hand 1 is not open"),
        ("time-out 2 -> fold", "sample:6: the dealer did"),
        ("under no: deal", "sample:6: `under` needs a `flip` line"),
    ];

    for (lines, problem) in samples {
        let script = Script::parse("sample", &format!("{SAMPLE_SCRIPT_START}{lines}\n")).expect("it can be read");
        let found = script.play().map(|_| ()).expect_err(lines);
        assert!(found.starts_with(problem), "`{lines}` is refused as {found}");
    }
}

#[test]
fn hand_script_requires_a_complete_header() {
    assert!(Script::parse("sample", "deal\n").is_err_and(|problem| problem.starts_with("sample:1: the header")));
    assert!(Script::parse("sample", "# R12: a\ndeal\n").is_err_and(|problem| problem.contains("By hand")));

    let script = Script::parse("sample", "# R12 R41: a\n# By hand: b\n").expect("it can be read");
    assert_eq!(script.rules, [12, 41]);
}
