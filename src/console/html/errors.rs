//! Turns an error's reason and metadata into a message for visitors. The dealer's own message is written for
//! programmers, and is shown only as a fallback.

use super::format;
use crate::client::{InvalidField, Problem, Reason};
use crate::pb::ErrorReason;

/// Messages keyed by the `cause` in an error's metadata. A cause is more specific than a reason.
const CAUSE_MESSAGES: &[(&str, &str)] = &[
    ("OTHER_PLAYER", "You can only see and change what is your own."),
    ("NOT_OWN_HAND", "You may only ask for hands that you were dealt into."),
    ("RECONCILE_RUNNING", "Another check is running. Try again when it is over."),
    ("TEXT_NOT_STORABLE", "The database cannot store one of these characters. Use only letters without accents."),
    ("PLAYER_REMOVED", "Staff have removed you from this table. You cannot take that back."),
    ("TOURNAMENT_SEAT", "You cannot leave a tournament table, but you can sit out."),
    ("NO_SELF_SERVICE", NO_SELF_SERVICE),
    ("SHORTER_CLOCK", SHORTER_CLOCK),
    ("MORE_CARDS_SHOWN", MORE_CARDS_SHOWN),
    ("PLAY_STOPPED", PLAY_STOPPED),
    ("WRONG_HOST", "The dealer has no access control, so it answers only at localhost, and to no proxy."),
    ("ALREADY_LEAVING", "This player is already leaving after the hand."),
];

/// The message for each reason that a field violation can have.
const VIOLATION_MESSAGES: &[(&str, &str)] = &[
    ("TOURNAMENT_STAKES", "expected nothing at a tournament table: its levels set the stakes"),
    ("TOURNAMENT_RAKE", "expected no rake at a tournament table"),
    ("TOURNAMENT_SELF_SERVICE", "expected no tick at a tournament table: its director seats the players"),
    ("RAKE_CAPS_INCOMPLETE", "expected a cap for every number of players, as in 2=10 3-4=20 5+=30"),
    ("SELF_SERVICE_CLOCK", "expected a time, such as 60 s, because a self-service table needs a clock"),
    ("SEVERAL_CASES", "expected one of the open cases: choose it on the player's page"),
    ("SAME_PLAYER", "expected two different players"),
    ("UNKNOWN_VALUE", "expected a choice from the list"),
];

const PLAY_STOPPED: &str = "Play is stopped. Try again after staff have resumed it.";
pub const SHORTER_CLOCK: &str =
    "Only a platform may add a clock, or shorten the time to act or the time bank, while anybody is seated.";
pub const MORE_CARDS_SHOWN: &str = "Only a platform may change to rules that show more cards while anybody is seated.";
pub const NO_SELF_SERVICE: &str = "At this table, only staff can seat you or add chips.";

/// Messages for errors in hidden fields, which the visitor does not type.
const HIDDEN_FIELD_MESSAGES: &[(&str, &str)] = &[
    ("table_id", "This link names no table. Check that it is complete."),
    ("hand_id", "This link names no hand. Check that it is complete."),
    ("page_token", "This page of the list is gone. Open the list again."),
    ("request_id expected_seq hand_number action", "This form is incomplete. Open its page again."),
    ("update_mask", "This setting needs a newer dealer."),
];

/// Plain replacements for technical terms and field names in displayed messages, applied in this order.
const PLAIN_TERMS: &[(&str, &str)] = &[
    ("printable ASCII characters without spaces", "letters, digits or signs, without spaces or accents"),
    ("control characters", "tabs or line breaks"),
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

/// Returns an explanation of `problem` in full sentences.
pub fn explain(problem: &Problem) -> String {
    if !problem.fields.is_empty() {
        let mut all: Vec<_> = problem.fields.iter().map(|field| explain_field_with_name(problem, field)).collect();
        all.dedup();
        return all.join(" ");
    }

    // Errors that the console itself raises have no reason.
    if problem.reason == Reason::None {
        return format::as_sentence(&problem.message);
    }
    if problem.metadata_value("committed") == Some("true") {
        return "It was done, but the dealer cannot show the result.".to_owned();
    }

    let by_cause = problem.metadata_value("cause").and_then(|cause| find_message(CAUSE_MESSAGES, cause));
    by_cause
        .map(str::to_owned)
        .or_else(|| explain_with_metadata(problem))
        .or_else(|| fixed_message(problem.reason.stated()).map(str::to_owned))
        .unwrap_or_else(|| to_plain_sentence(&problem.message))
}

/// Returns the message of a reason that needs no metadata.
const fn fixed_message(reason: ErrorReason) -> Option<&'static str> {
    use ErrorReason as R;

    Some(match reason {
        R::RequestIdReused => "This form was already carried out, with other values. Open a new one.",
        R::DatabaseUnavailable => "The dealer cannot use its database. Try again in a moment.",
        R::RoomHeld => {
            "The room is closed until an operator has checked its database. The dealer's log says what to do."
        }
        R::OutcomeUnknown => "The dealer's answer was lost. What you asked for may have been done.",
        R::Overloaded | R::Conflict | R::KeyRetired => "The dealer cannot do this just now. Try again in a moment.",
        R::RandomnessUnavailable => "The dealer gets no random numbers, so it cannot shuffle. Try again later.",
        R::RateLimited => "That was too much at once. Wait a moment, or close some tabs.",
        R::RecordDamaged => "The stored records are damaged. Staff can find where under Audit.",
        R::RecordTooNew => "This needs a newer dealer.",
        R::RequestUnreadable => "The dealer cannot read this. Try shorter values.",
        R::Internal => "The dealer has a fault. Its log has the details.",
        R::NotAuthenticated => "You are no longer signed in. Sign in again.",
        R::TableNotFound => "There is no such table. Check the link, or ask the host.",
        R::TableAlreadyExists => "This form has already made a table. Open a new form.",
        R::TableClosed => "The table is closed.",
        R::TableFull => "All seats are taken.",
        R::SeatTaken => "That seat is taken. Choose another.",
        R::NotSeated => "The player has no seat at this table.",
        R::BalanceTooLow => "That is more than the wallet holds.",
        R::WalletChanged => "Other transfers of this wallet kept coming first, so nothing was booked. Try again.",
        R::PlayersSeated => "Players still sit at this table.",
        R::ChipLimitReached => "A wallet or a table can hold at most 1,000,000,000,000,000 chips.",
        R::PlayerSuspended => "The player is suspended: staff must reinstate them first.",
        R::StillInHand => "The seat is still in a hand. Wait until that is over.",
        R::NotCashier => "This dealer is not set up for deposits and withdrawals. Use the console of one that is.",
        R::PlayerNotFound => "There is no such player. Check the spelling: upper and lower case differ.",
        R::HandNotFound => "There is no such hand, or you cannot see it yet.",
        R::HandAlreadyDealt => "This hand was already dealt.",
        R::HandInProgress => "The hand is still open. Wait until it is over.",
        R::HandPlayedOut => "The hand is over, and waits to be paid.",
        R::HandChanged => "The hand has moved on.",
        R::HandArchived => "This hand was archived. Ask the house for its records.",
        R::HandNotPlayedOut => "The hand is not finished.",
        R::HandSettled => "The hand is already settled.",
        R::HandVoided => "The hand was voided.",
        R::NotEnoughPlayers => "A hand needs at least 2 players who have chips and are not sitting out.",
        R::NotInHand => "The player was not dealt into this hand.",
        R::NotYourTurn => "It is not your turn.",
        R::RaiseCapReached => "No more raises are allowed in this round.",
        R::OpponentsAllIn => "All opponents are all-in.",
        R::BettingNotReopened => "An all-in of less than half a bet does not reopen the betting.",
        R::ActionNotLegal => "This move is not possible now.",
        R::DeckUnreadable => "The deck of this hand cannot be read. The dealer's log says why.",
        R::ResumeTokenInvalid | R::ReaderTooSlow | R::StreamClosed => {
            "The connection to the dealer has ended. Reload the page."
        }
        R::LogNotSigned => "The log is not signed. An operator must give it a key, and run `razz-dealer tlog start`.",
        R::NotLoggedYet => "The hand is not in the signed log yet. Try again in a moment.",
        R::LogForked => "The signed log is not what it was: the database was restored or changed.",
        R::UpgradeNotFinished => "An operator must first finish the upgrade, with `razz-dealer migrate --finish`.",
        R::TournamentPaused => "No hand is dealt now: the tournament has not started, has a break, or is paused.",
        R::PlayStopped => PLAY_STOPPED,
        R::NotATournament => "This is a cash table. To stop its deals, empty “Pause between hands” in its settings.",
        _ => return None,
    })
}

/// Returns an explanation that includes values from the error's metadata, or `None` if the metadata lacks them.
fn explain_with_metadata(problem: &Problem) -> Option<String> {
    let number = |key: &str| problem.metadata_value(key)?.parse::<i64>().ok();

    Some(match problem.reason.stated() {
        ErrorReason::BalanceTooLow => explain_low_balance("the wallet", number("balance")?),
        ErrorReason::AlreadySeated => format!("The player already has seat {}.", number("seat")?),
        ErrorReason::HandNumberWrong => {
            format!("The next hand is number {}. Reload the page.", number("nextHandNumber")?)
        }
        ErrorReason::NotAllowed => {
            format!("This needs the role {}.", problem.metadata_value("neededRoles")?.replace(',', " or "))
        }
        ErrorReason::RecordDamaged | ErrorReason::DeckUnreadable => {
            let month = problem.metadata_value("missingMonth")?;
            format!("The hands of {month} are missing. An operator must attach or restore that month.")
        }
        ErrorReason::BuyInOutOfRange => explain_buy_in_range(number("min")?, number("max"), number("maxAmount")),
        _ => return None,
    })
}

pub fn explain_low_balance(wallet: &str, balance: i64) -> String {
    format!("That is more than {wallet} holds. It has {}.", format::count_with_noun(balance, "chip"))
}

fn explain_buy_in_range(min: i64, max: Option<i64>, max_to_add: Option<i64>) -> String {
    let chips = |amount| format::count_with_noun(amount, "chip");
    let Some(max) = max else { return format!("Bring at least {}.", chips(min)) };

    match max_to_add {
        Some(amount) => {
            let advice = if amount == 0 {
                "Nothing can be added now".to_owned()
            } else {
                format!("Add at most {}", format::number(amount))
            };
            format!("{advice}: the limit here is {}, including the player's chips in the pot.", chips(max))
        }
        None if min == max => format!("Bring exactly {}.", chips(min)),
        None => format!("Bring from {} to {}.", format::number(min), chips(max)),
    }
}

/// Returns the message for one invalid field, to be shown below its label.
pub fn explain_field(problem: &Problem, field: &InvalidField) -> String {
    if problem.reason == Reason::None {
        format::as_sentence(&field.description)
    } else {
        to_plain_sentence(violation_message(field))
    }
}

fn explain_field_with_name(problem: &Problem, field: &InvalidField) -> String {
    let name = field.path.rsplit('.').next().unwrap_or_default();
    match find_message(HIDDEN_FIELD_MESSAGES, name) {
        _ if problem.reason == Reason::None => format::as_sentence(&field.description),
        Some(words) => words.to_owned(),
        None => to_plain_sentence(&format!("{name}: {}", violation_message(field))),
    }
}

fn violation_message(field: &InvalidField) -> &str {
    find_message(VIOLATION_MESSAGES, &field.reason).unwrap_or(&field.description)
}

fn find_message(table: &[(&str, &'static str)], key: &str) -> Option<&'static str> {
    table.iter().find(|(keys, _)| keys.split(' ').any(|it| it == key)).map(|(_, words)| *words)
}

fn to_plain_sentence(message: &str) -> String {
    let message = PLAIN_TERMS.iter().fold(message.to_owned(), |text, (old, new)| text.replace(old, new));
    let mut sentence = message.trim_end_matches('.').split(' ').map(format_word).collect::<Vec<_>>().join(" ") + ".";
    if let Some(first) = sentence.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    sentence
}

/// Formats one word of a message. A number gets thousands separators. In any other word, underscores become spaces,
/// unless the word begins with a double quote. This handles field names that are not in [`PLAIN_TERMS`].
fn format_word(word: &str) -> String {
    let (start, end) = word.split_at(word.trim_end_matches([',', '.', ':', ';']).len());
    match start.parse() {
        Ok(number) => format::number(number) + end,
        Err(_) if word.starts_with('"') => word.to_owned(),
        Err(_) => word.replace('_', " "),
    }
}
