//! Parses error messages for the details that older dealers do not send as metadata. The phrases here are those of
//! released versions, so they must not change when the current messages are reworded.

use std::collections::BTreeMap;

/// The rules for deriving the `cause` metadata value. Each has an error reason, a substring of the error message, and
/// the resulting cause.
const CAUSES: &[(&str, &str, &str)] = &[
    ("NOT_ALLOWED", "the id of another player", "OTHER_PLAYER"),
    ("NOT_ALLOWED", "hands that you were dealt into", "NOT_OWN_HAND"),
    ("NOT_ALLOWED", "the platform has removed", "PLAYER_REMOVED"),
    ("NOT_ALLOWED", "away from a tournament table", "TOURNAMENT_SEAT"),
    ("NOT_ALLOWED", "has no self_service", "NO_SELF_SERVICE"),
    ("NOT_ALLOWED", "may add a clock", "SHORTER_CLOCK"),
    ("NOT_AUTHENTICATED", "the token has expired", "TOKEN_EXPIRED"),
    ("NOT_AUTHENTICATED", "the token was revoked", "TOKEN_REVOKED"),
    ("NOT_AUTHENTICATED", "the token is not a JWT", "TOKEN_UNREADABLE"),
    ("NOT_AUTHENTICATED", "the token is not signed", "WRONG_SIGNATURE"),
    ("OVERLOADED", "another reconciliation", "RECONCILE_RUNNING"),
];

/// Maps a substring of a field violation's description to the violation's reason.
const FIELD_REASONS: &[(&str, &str)] = &[
    ("those of tournament.levels", "TOURNAMENT_STAKES"),
    ("{none: true} at a tournament", "TOURNAMENT_RAKE"),
    ("its director seats the players", "TOURNAMENT_SELF_SERVICE"),
    ("another player than player_id", "SAME_PLAYER"),
    ("a value that this version knows", "UNKNOWN_VALUE"),
];

pub(super) fn parse_metadata(reason: &str, message: &str) -> BTreeMap<String, String> {
    let between = |start: &str, end: &str| message.split_once(start)?.1.split(end).next().map(str::to_owned);
    let value = match reason {
        "BALANCE_TOO_LOW" => Some("balance").zip(between(" has ", " chips")),
        "BUY_IN_OUT_OF_RANGE" if message.contains("nothing can be added") => Some(("maxAmount", "0".to_owned())),
        "BUY_IN_OUT_OF_RANGE" => Some("maxAmount").zip(between("add at most ", ".")),
        "RECORD_DAMAGED" | "DECK_UNREADABLE" => Some("missingMonth").zip(between("a partition of ", " is missing")),
        "NOT_ALLOWED" => between("needs the role ", ",").map(|roles| ("neededRoles", roles.replace(" or ", ","))),
        _ => None,
    };
    let cause = CAUSES.iter().find(|(for_reason, part, _)| *for_reason == reason && message.contains(part));
    let cause = cause.map(|&(_, _, cause)| ("cause", cause.to_owned()));
    let committed = message.starts_with("the command was carried out").then(|| ("committed", "true".to_owned()));
    [value, cause, committed].into_iter().flatten().map(|(key, value)| (key.to_owned(), value)).collect()
}

pub(super) fn parse_field_reason(description: &str) -> &'static str {
    FIELD_REASONS.iter().find(|(part, _)| description.contains(part)).map_or("", |(_, reason)| reason)
}
