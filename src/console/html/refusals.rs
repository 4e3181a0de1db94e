//! Refusals in people's words. The dealer writes its own for programmers.

use super::words;
use crate::client::Problem;

/// Reasons whose message is replaced.
const REASONS: &[(&str, &str)] = &[
    ("REQUEST_ID_REUSED", "This form was already carried out, with other values. Open a new one."),
    ("DATABASE_UNAVAILABLE", "The dealer cannot use its database. Try again in a moment."),
    ("OUTCOME_UNKNOWN", "The dealer's answer was lost. What you asked for may have been done."),
    ("OVERLOADED CONFLICT KEY_RETIRED", "The dealer cannot do this just now. Try again in a moment."),
    ("RATE_LIMITED", "That was too much at once. Wait a moment, or close some tabs."),
    ("RECORD_DAMAGED", "The stored records are damaged. Staff can find where under Audit."),
    ("RECORD_TOO_NEW", "This needs a newer dealer."),
    ("REQUEST_UNREADABLE", "The dealer cannot read this. Try shorter values."),
    ("INTERNAL", "The dealer has a fault. Its log has the details."),
    ("NOT_AUTHENTICATED", "You are no longer signed in. Sign in again."),
    ("TABLE_NOT_FOUND", "There is no such table. Check the link, or ask the host."),
    ("TABLE_ALREADY_EXISTS", "This form has already made a table. Open a new form."),
    ("STILL_IN_HAND", "The seat is still in a hand. Wait until that is over."),
    ("NOT_CASHIER", "This dealer is not set up for deposits and withdrawals. Use the console of one that is."),
    ("PLAYER_NOT_FOUND", "There is no such player. Check the spelling: upper and lower case differ."),
    ("HAND_NOT_FOUND", "There is no such hand, or you cannot see it yet."),
    ("HAND_ALREADY_DEALT", "This hand was already dealt."),
    ("HAND_IN_PROGRESS", "The hand is still open. Wait until it is over."),
    ("HAND_PLAYED_OUT", "The hand is over, and waits to be paid."),
    ("HAND_CHANGED", "The hand has moved on."),
    ("HAND_ARCHIVED", "This hand was archived. Ask the house for its records."),
    ("ACTION_NOT_LEGAL", "This move is not possible now."),
    ("DECK_UNREADABLE", "The deck of this hand cannot be read. The dealer's log says why."),
    ("RESUME_TOKEN_INVALID READER_TOO_SLOW STREAM_CLOSED", "The connection to the dealer has ended. Reload the page."),
    ("LOG_NOT_SIGNED", "The log is not signed. An operator must give it a key, and run `razz-dealer tlog start`."),
    ("NOT_LOGGED_YET", "The hand is not in the signed log yet. Try again in a moment."),
    ("LOG_FORKED", "The signed log is not what it was: the database was restored or changed."),
    ("UPGRADE_NOT_FINISHED", "An operator must first finish the upgrade, with `razz-dealer migrate --finish`."),
    ("TOURNAMENT_PAUSED", "No hand is dealt now: the tournament has not started, has a break, or is paused."),
    ("NOT_A_TOURNAMENT", "This is a cash table. To stop its deals, empty “Pause between hands” in its settings."),
];

/// Messages that are replaced, by a part of them.
const MESSAGES: &[(&str, &str)] = &[
    ("the id of another player", "You can only see and change what is your own."),
    ("another reconciliation", "Another check is running. Try again when it is over."),
    ("the command was carried out", "It was done, but the dealer cannot show the result."),
    ("the platform has removed", "Staff have removed you from this table. You cannot take that back."),
    ("away from a tournament table", "You cannot leave a tournament table, but you can sit out."),
    ("self_service", NO_SELF_SERVICE),
];

pub const NO_SELF_SERVICE: &str = "At this table, only staff can seat you or add chips.";

/// Fields that nobody types.
const HIDDEN_FIELDS: &[(&str, &str)] = &[
    ("table_id", "This link names no table. Check that it is complete."),
    ("hand_id", "This link names no hand. Check that it is complete."),
    ("page_token", "This page of the list is gone. Open the list again."),
    ("request_id expected_seq hand_number action", "This form is incomplete. Open its page again."),
    ("update_mask", "This setting needs a newer dealer."),
];

/// Parts of messages, and names of fields. They are replaced in this order.
const PHRASES: &[(&str, &str)] = &[
    ("time_to_act, time_bank or reconnect_time", "the time to act or the time bank"),
    (": its stakes are those of tournament.levels", ": its levels set the stakes"),
    ("{none: true} at a tournament table (R45)", "no rake at a tournament table"),
    ("false at a tournament", "no tick at a tournament"),
    ("another player than player_id", "two different players"),
    ("printable ASCII characters without spaces", "letters, digits or signs, without spaces or accents"),
    ("control characters", "tabs or line breaks"),
    ("a value that this version knows", "a choice from the list"),
    ("this method", "this"),
    ("this request", "this"),
    ("other_player_id", "other player"),
    ("player_id", "player"),
    ("player_count", "number of players"),
    ("display_name", "name"),
    ("time_to_act", "a time to act"),
    ("cut_time", "a time to cut"),
    ("min_buy_in", "the smallest buy-in"),
    ("small_bet", "the small bet"),
    ("start_time", "the first day"),
    ("end_time", "the last day"),
];

/// What went wrong, in whole sentences.
pub fn explain(problem: &Problem) -> String {
    let message = problem.message.as_str();
    if !problem.fields.is_empty() {
        let mut all: Vec<_> = problem.fields.iter().map(|(path, why)| named_field(problem, path, why)).collect();
        all.dedup();
        return all.join(" ");
    }
    // The console's own problems have no reason.
    if problem.reason.is_empty() {
        return words::as_sentence(message);
    }
    // It begins with the player's id, which can be any word.
    if problem.reason == "BALANCE_TOO_LOW" {
        let balance = message.split(' ').skip(1).find_map(|word| word.parse().ok());
        let held = balance.map_or_else(|| "too few chips".to_owned(), |chips| words::count(chips, "chip"));
        return format!("That is more than the wallet holds. It has {held}.");
    }
    if let Some(month) = missing_month(problem) {
        return format!("The hands of {month} are missing. An operator must attach or restore that month.");
    }
    let known = MESSAGES.iter().find(|(part, _)| message.contains(part)).map(|(_, words)| *words);
    let known = known.or_else(|| look_up(REASONS, &problem.reason));
    // The buttons show what is legal.
    known.map_or_else(|| sentence(message.split("; legal: ").next().unwrap_or_default()), str::to_owned)
}

/// What one of the problem's fields needs, for the place below its label.
pub fn of_field(problem: &Problem, why: &str) -> String {
    if problem.reason.is_empty() { words::as_sentence(why) } else { sentence(why) }
}

fn missing_month(problem: &Problem) -> Option<&str> {
    let (month, _) = problem.message.split_once("a partition of ")?.1.split_once(" is missing")?;
    ["RECORD_DAMAGED", "DECK_UNREADABLE"].contains(&problem.reason.as_str()).then_some(month)
}

fn named_field(problem: &Problem, path: &str, why: &str) -> String {
    let name = path.rsplit('.').next().unwrap_or_default();
    match look_up(HIDDEN_FIELDS, name) {
        _ if problem.reason.is_empty() => words::as_sentence(why),
        Some(words) => words.to_owned(),
        None => sentence(&format!("{name}: {why}")),
    }
}

fn look_up(table: &[(&str, &'static str)], key: &str) -> Option<&'static str> {
    table.iter().find(|(keys, _)| keys.split(' ').any(|it| it == key)).map(|(_, words)| *words)
}

fn sentence(message: &str) -> String {
    let message = PHRASES.iter().fold(message.to_owned(), |text, (old, new)| text.replace(old, new));
    let mut sentence = message.trim_end_matches('.').split(' ').map(word).collect::<Vec<_>>().join(" ") + ".";
    if let Some(first) = sentence.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    sentence
}

/// Groups the digits of a number, and takes apart the name of a field that [`PHRASES`] lacks.
fn word(word: &str) -> String {
    let (start, end) = word.split_at(word.trim_end_matches([',', '.', ':', ';']).len());
    match start.parse() {
        Ok(number) => words::number(number) + end,
        Err(_) if word.starts_with('"') => word.to_owned(),
        Err(_) => word.replace('_', " "),
    }
}
