//! Tests the variations of valid PHH that other programs and people write. Each is paired with a similar wrong hand
//! that must still be detected.

use support::phh::{ALL_IN_SHOWN, ANTE_STEAL, SHOWDOWN, eight_player_hand, replace_once};

use super::run::Cases;

const SHOWS: &str = "'p1 sm Ac2c3c4c5dTcJs', 'p2 sm'";
const STACKS: &str = "finishing_stacks = [103, 97]\n";

/// Returns `hand` with all of the given replacements applied.
fn with_edits(hand: &str, changes: &[(&str, &str)]) -> String {
    changes.iter().fold(hand.to_owned(), |hand, (from, to)| replace_once(&hand, from, to))
}

/// Returns the `SHOWDOWN` hand with its `sm` actions replaced by `shows`.
fn with_shows(shows: &str) -> String {
    replace_once(SHOWDOWN, SHOWS, shows)
}

/// Returns the `SHOWDOWN` hand with the wheel in the second seat, which shows last under the default rules.
fn better_hand_last(shows: &str) -> String {
    swap_players(&with_shows(shows))
}

fn swap_players(hand: &str) -> String {
    replace_once(&hand.replace("p1", "p0").replace("p2", "p1").replace("p0", "p2"), "[103, 97]", "[97, 103]")
}

/// Replaces the second player's down cards with question marks.
fn hiding_p2(hand: &str) -> String {
    with_edits(hand, &[("p2 9h9sKd'", "p2 ????Kd'"), ("p2 8d'", "p2 ??'")])
}

/// Replaces the first player's down cards with question marks.
fn hiding_p1(hand: &str) -> String {
    with_edits(hand, &[("p1 Ac2c3c'", "p1 ????3c'"), ("p1 Js'", "p1 ??'")])
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn replay_accepts_all_show_and_muck_notations() {
    let mut cases = Cases::default();

    // `sm` alone mucks, and a dash shows the cards as dealt. Listed cards may be in any order, or partly unknown.
    cases.add(&with_shows("'p1 sm -', 'p2 sm -'"), "ok");
    cases.add(&with_shows("'', '  p1   sm  JsTc5d4c3c2cAc # wheel', '  ', 'p2 sm # away'"), "ok");
    cases.add(
        &hiding_p2(&with_shows("'p1 sm -', 'p2 sm -'")),
        "line 18: 'p2 sm -' has an unspecified card (written with '?'), but a dash",
    );
    cases.add(&with_shows("'p1 sm -', 'p2 sm ??9sKd??'"), "ok");
    cases.add(&with_shows("'p1 sm -', 'p2 sm ??2sKd??'"), "line 18: 'p2 sm ??2sKd??': p2 does not have these cards");

    // The winner may show or muck after a fold, but the player who folded may not show.
    cases.add(&replace_once(ANTE_STEAL, "'p2 f'", "'p2 f', 'p1 sm 2c3d4h'"), "ok");
    cases.add(&replace_once(ANTE_STEAL, "'p2 f'", "'p2 f', 'p1 sm -'"), "ok");
    cases.add(&replace_once(ANTE_STEAL, "'p2 f'", "'p2 f', 'p1 sm'"), "ok");
    cases.add(
        &replace_once(ANTE_STEAL, "'p2 f'", "'p2 f', 'p1 sm Ac3d4h'"),
        "seat 2 shows 2c3d4h, the file says Ac3d4h",
    );
    cases.add(&replace_once(ANTE_STEAL, "'p2 f'", "'p2 f', 'p2 sm -'"), "seat 5 does not show, the file says it shows");

    // A player may show in several steps, but the cards must fit those that were dealt.
    cases.add(&replace_once(ALL_IN_SHOWN, "'d dh p2 8d'", "'d dh p2 8d', 'p1 sm -', 'p2 sm 9h9sKdQdJdTd8d'"), "ok");
    cases.add(&with_shows("'p1 sm -', 'p2 sm 9h??', 'p2 sm'"), "ok");
    let other_up_card = hiding_p2(&with_shows("'p1 sm -', 'p2 sm 9h9sKsQdJdTd8d'"));
    cases.add(&other_up_card, "seat 2 shows ????KdQdJdTd??, the file says 9h9sKsQdJdTd8d");
    cases.add(&hiding_p2(&with_shows("'p1 sm -', 'p2 sm 9hKd'")), "seat 2 shows 9h??KdQdJdTd??, the file says 9hKd");

    // The order of showing is enforced only if the file names its rules. The best hand can never muck.
    cases.add(&better_hand_last(SHOWS), "ok");
    cases.add(&(better_hand_last(SHOWS) + "_rules = 'pokerstars'\n"), "seat 1 shows, the file says it mucks");
    cases.add(&better_hand_last("'p2 sm -', 'p1 sm'"), "seat 2 shows, the file says it mucks");

    // A shown hand may include the common card.
    let common = eight_player_hand("d db Qh");
    cases.add(&replace_once(&common, "\"p8 cc\"]", "\"p8 cc\", \"p1 sm 5c6cAc2c3c4cQh\"]"), "ok");

    cases.check_engine_and_service();

    // Rules from the command line enforce the order too.
    let mut named = Cases::default();
    named.add(&better_hand_last(SHOWS), "seat 1 shows, the file says it mucks");
    named.check(&["--rules", "pokerstars"]);
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn unknown_cards_never_decide_replayed_showdown() {
    let mut cases = Cases::default();
    let undecided =
        "line 11: 'd dh p2 ????Kd' has an unspecified card (written with '?'), but the hand goes to showdown";

    // A player with unknown cards loses to one who shows.
    cases.add(&hiding_p2(SHOWDOWN), "ok");
    cases.add(&swap_players(&hiding_p2(SHOWDOWN)), "ok");
    cases.add(&hiding_p2(&with_shows("'p1 sm -'")), "ok");
    cases.add(&hiding_p2(&with_shows("'p1 sm -', 'p2 sm ??????????????'")), "ok");
    cases.add(&replace_once(&hiding_p2(SHOWDOWN), "[103, 97]", "[97, 103]"), "seat 1 ends with 103, the file says 97");

    // If the unknown cards were low, the player who mucks would win.
    let upset = hiding_p1(&with_shows("'p2 sm -', 'p1 sm'"));
    let upset = with_edits(&upset, &[("[103, 97]", "[97, 103]"), ("9h9sKd", "Ah2sKd")]);
    cases.add(&upset, "ok");

    // The wheel wins regardless of the unknown card.
    let wheel = with_edits(&with_shows("'p2 sm -', 'p1 sm'"), &[("p1 Js'", "p1 ??'"), ("[103, 97]", "[97, 103]")]);
    cases.add(&wheel, "seat 1 shows, the file says it mucks");

    // The last player wins without showing.
    cases.add(&hiding_p1(&hiding_p2(&with_shows("'p2 sm'"))), "ok");
    cases.add(&hiding_p1(&hiding_p2(&with_shows("'p2 sm', 'p1 sm'"))), "seat 1 shows, the file says it mucks");

    // If nobody shows or mucks, the winner is unknown.
    cases.add(&hiding_p2(&with_shows("")), undecided);
    cases
        .add(&replace_once(&hiding_p2(&with_shows("")), STACKS, ""), "unfinished (the actions end on seventh street; ");

    // Only the rank or only the suit of a card is known.
    cases.add(&replace_once(ANTE_STEAL, "5s6sKd", "5??sKd"), "ok");
    let shown = with_shows("'p1 sm -', 'p2 sm 9h9sKdQdJdTd8d'");
    cases.add(&replace_once(&shown, "9h9sKd'", "?s9?Kd'"), "ok");
    cases.add(
        &replace_once(&shown, "9h9sKd'", "A?9sKd'"),
        "line 11: 'd dh p2 A?9sKd' has an unspecified card (written with '?')",
    );

    cases.check_engine_and_service();
}

#[test]
fn replay_compares_amounts_exactly_in_file_units() {
    // This is `ANTE_STEAL` with stakes in cents, written in many of TOML's notations for numbers.
    let stakes = [("[1, 1]", "[0.01, 1e-2]"), ("= 2\n", "= 0.020\n"), ("= 10\n", "= 0.1\n"), ("= 20\n", "= +2E-1\n")];
    let cents = with_edits(&with_edits(ANTE_STEAL, &stakes), &[("[100, 100]", "[1, 1_0.0]"), ("cbr 10", "cbr 0.10")]);
    let cents = replace_once(&cents, "[103, 97]", "[1.03, 9.97]");

    let mut cases = Cases::default();
    cases.add(&cents, "ok");
    cases.add(&replace_once(&cents, "1.03", "1.02"), "seat 2 ends with 1.03, the file says 1.02 (0.01 more)");
    cases.add(&replace_once(&cents, "1.03", "1.0301"), "seat 2 ends with 1.0300, the file says 1.0301 (0.0001 less)");
    cases.add(
        &replace_once(&cents, "1.03", "1.030000000000000001"),
        "line 15: finishing_stacks is 1.030000000000000001;",
    );
    cases.add(
        &replace_once(&cents, "0.10", "0.12"),
        "line 13: 'p1 cbr 0.12' is not legal: the amount for complete is 0.10,",
    );
    let call = "line 12: 'p2 cc' is not legal: call is not legal now; legal: bring_in 0.02, complete 0.10";
    cases.add(&replace_once(&cents, "'p2 pb'", "'p2 cc'"), call);
    cases.add(&replace_once(&cents, "+2E-1", "0.3"), "line 6: big_bet is 0.3; expected 0.20, twice small_bet");

    // Whole amounts may use any notation, but must be in range.
    cases.add(&with_edits(ANTE_STEAL, &[("[100, 100]", "[1e2, 0x64]"), ("cbr 10", "cbr 1E+1")]), "ok");
    cases.add(&replace_once(ANTE_STEAL, "[100, 100]", "[1e400, 100]"), "line 7: ");
    cases.add(
        &replace_once(ANTE_STEAL, "[100, 100]", "[1e15, 100]"),
        "line 1: the service rejects this hand: a table can",
    );

    // `inf` means an unknown stack. It cannot be an ante, or negative.
    let unknown = with_edits(ANTE_STEAL, &[("[100, 100]", "[inf, 100]"), ("[103, 97]", "[inf, 97]")]);
    cases.add(&unknown, "ok (unknown stacks were not compared)");
    cases.add(&replace_once(&unknown, "97]", "98]"), "seat 5 ends with 97, the file says 98");
    cases.add(&replace_once(ANTE_STEAL, "[1, 1]", "[inf, inf]"), "line 3: antes is inf; expected an amount");
    cases.add(
        &replace_once(ANTE_STEAL, "[100, 100]", "[-inf, 100]"),
        "line 7: starting_stacks is -inf; expected an amount",
    );

    // Fields that the replay does not use may hold anything.
    let unused = "time_limit = inf\ntime_banks = [0.123456789012, inf]\ntime = 12:34:56\ncurrency_symbol = '€'\n";
    cases.add(&format!("{ANTE_STEAL}{unused}_notes = {{ a = [1] }}\n[_more]\nb = 1\n"), "ok");

    cases.check_engine_and_service();
}

/// Returns a hand in which the first player has only 7 chips after the ante, and so cannot call more than that.
fn short_stack_hand(wager: &str) -> String {
    let runout = "'d dh p1 4c', 'd dh p2 Qd', 'd dh p1 5d', 'd dh p2 Jd', 'd dh p1 Tc', 'd dh p2 Td', 'd dh p1 Js'";
    format!(
        "variant = 'FR'\nantes = [1, 1]\nbring_in = 2\nsmall_bet = 10\nbig_bet = 20\nstarting_stacks = [8, 100]\n\
         actions = ['d dh p1 Ac2c3c', 'd dh p2 9h9sKd', 'p2 cbr {wager}', 'p1 cc', {runout}, 'd dh p2 8d']\n\
         finishing_stacks = [16, 92]\n"
    )
}

/// Truncates `hand` after `action`, and sets its finishing stacks to `stacks`.
fn truncate_after(hand: &str, action: &str, stacks: &str) -> String {
    let (start, _) = hand.split_once(action).expect("the action");
    format!("{start}{action}]\nfinishing_stacks = {stacks}\n")
}

#[test]
fn replay_accepts_alternative_short_stack_notations() {
    let mut cases = Cases::default();

    // A completion may be written as the full 10, or as the 7 that the opponent can call.
    cases.add(&short_stack_hand("7"), "ok");
    cases.add(&short_stack_hand("10"), "ok");
    for wager in ["6", "8"] {
        let illegal = format!("line 7: 'p2 cbr {wager}' is not legal: the amount for complete is 10, not {wager}");
        cases.add(&short_stack_hand(wager), &illegal);
    }
    cases.add(&truncate_after(&short_stack_hand("7"), "'p2 cbr 7'", "[7, 92]"), "unfinished");

    // An all-in bring-in may be written as a bet.
    let all_in = with_edits(&short_stack_hand("2"), &[("[8, 100]", "[100, 3]"), ("[16, 92]", "[103, 0]")]);
    cases.add(&all_in, "ok");
    cases
        .add(&replace_once(&all_in, "cbr 2", "cbr 3"), "line 7: 'p2 cbr 3' is not legal: the amount for bring_in is 2");

    // A player with one chip cannot pay the ante of 3. The file may give either amount.
    let changes =
        [("[1, 1]", "[3, 3]"), ("[8, 100]", "[1, 100]"), ("'p2 cbr 7', 'p1 cc', ", ""), ("[16, 92]", "[2, 99]")];
    let short_ante = with_edits(&short_stack_hand("7"), &changes);
    cases.add(&short_ante, "ok");
    cases.add(&replace_once(&short_ante, "[3, 3]", "[1, 3]"), "ok");
    let untrimmed = "seat 1 ends with 2, the file says 4 (2 less); a short ante wins only as much from each player \
                     (R8), but ante_trimming_status is not true";
    cases.add(&replace_once(&short_ante, "[2, 99]", "[4, 97]"), untrimmed);

    cases.check_engine_and_service();
}

#[test]
fn unfinished_hand_is_replayed_to_last_action() {
    let mut cases = Cases::default();
    let on = |street: &str| format!("unfinished (the actions end on {street} street)");

    // The stacks of 100 lose the ante of 1, and then the bring-in of 2.
    cases.add(&truncate_after(SHOWDOWN, "actions = [", "[99, 99]"), &on("third"));
    cases.add(&truncate_after(SHOWDOWN, "'d dh p1 Ac2c3c'", "[99, 99]"), &on("third"));
    cases.add(&truncate_after(SHOWDOWN, "'p2 pb'", "[99, 97]"), &on("third"));
    cases.add(&truncate_after(SHOWDOWN, "'d dh p1 5d'", "[97, 97]"), &on("fifth"));
    cases.add(&truncate_after(SHOWDOWN, "'d dh p2 8d', 'p1 cc'", "[97, 97]"), &on("seventh"));
    cases.add(&truncate_after(SHOWDOWN, "'d dh p2 8d', 'p1 cc', 'p2 cc'", "[97, 97]"), &on("seventh"));

    // The pot of an all-in is not awarded before the last card.
    cases.add(&truncate_after(&short_stack_hand("10"), "'d dh p2 Qd'", "[0, 92]"), &on("fourth"));
    let early = "seat 1 ends with 0, the file says 16 (16 less); the actions end before the hand does";
    cases.add(&truncate_after(&short_stack_hand("10"), "'d dh p2 Qd'", "[16, 92]"), early);

    // These stacks look unfinished, but the rake has taken the whole pot.
    cases.add(
        &(replace_once(&with_shows("'p1 sm -'"), "[103, 97]", "[97, 97]") + "_rake_amount = 1\n_rake_step = 1\n"),
        "ok",
    );

    // An action that is missing in the middle is an error.
    let missing = "line 12: 'the end of the actions' is not legal: the hand is waiting for p1 (seat 1) on third street";
    cases.add(
        &truncate_after(&replace_once(SHOWDOWN, "'p2 pb', 'p1 cc'", "'p2 pb'"), "'d dh p1 4c'", "[99, 97]"),
        missing,
    );
    cases.add(
        &replace_once(SHOWDOWN, "8d', 'p1 cc', 'p2 cc'", "8d', 'p1 cc'"),
        "line 17: 'the end of the actions' is not",
    );

    cases.check_engine_and_service();
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn replay_compares_winnings_and_infers_rake() {
    // Each player puts in 11 of 100 chips, so the pot is 22. In `split`, both have a wheel.
    let hand = with_edits(SHOWDOWN, &[("'p2 pb', 'p1 cc'", "'p2 cbr 10', 'p1 cc'"), (STACKS, "")]);
    let split =
        with_edits(&hand, &[("9h9sKd", "Ad2dKd"), ("Qd", "3d"), ("Jd", "4d"), ("8d", "5h"), ("'p2 sm'", "'p2 sm -'")]);
    let results = |hand: &str, stacks, winnings| format!("{hand}finishing_stacks = {stacks}\nwinnings = {winnings}\n");

    // What the winnings lack of the pot is taken to be rake.
    let mut cases = Cases::default();
    cases.add(&results(&hand, "[111, 89]", "[22, 0]"), "ok");
    cases.add(&results(&hand, "[110, 89]", "[21, 0]"), "ok (the results show a rake of 1)");
    cases.add(&results(&hand, "[110.5, 89]", "[21.5, 0]"), "ok (the results show a rake of 0.5)");
    cases.add(&format!("{hand}winnings = [21, 0]\n"), "ok (the results show a rake of 1; the stacks were not");

    // No plausible rake explains these results.
    cases.add(&format!("{hand}winnings = [0, 22]\n"), "the winnings of seat 1 are 22, the file says 0 (22 more)");
    cases.add(&results(&hand, "[111, 89]", "[21, 0]"), "the winnings of seat 1 are 22, the file says 21 (1 more)");
    cases.add(&results(&hand, "[109, 89]", "[21, 0]"), "seat 1 ends with 111, the file says 109");
    cases.add(&results(&hand, "[109, 90]", "[20, 1]"), "seat 1 ends with 111, the file says 109");
    cases.add(&results(&hand, "[112, 89]", "[23, 0]"), "seat 1 ends with 111, the file says 112");
    cases.add(&results(&hand, "[90, 89]", "[1, 0]"), "seat 1 ends with 111, the file says 90");

    // A rake that the file states must match.
    cases.add(&(results(&hand, "[110, 89]", "[21, 0]") + "_rake = 2\n"), "the rake is 1, the file says 2");
    let ruled = results(&hand, "[109, 89]", "[20, 0]") + "_rake_amount = 1\n_rake_step = 20\n";
    cases.add(&ruled, "seat 1 ends with 110, the file says 109");

    // The winners of a split pot must share the rake.
    cases.add(&results(&split, "[99, 100]", "[10, 11]"), "ok (the results show a rake of 1)");
    cases.add(&results(&split, "[97, 100]", "[8, 11]"), "seat 1 ends with 100, the file says 97");

    cases.check_engine_and_service();
}
