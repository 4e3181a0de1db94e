//! The texts of the field violations that have a machine-readable reason. Each text describes the expected value.

use crate::dealer::SEVERAL_CASES;

pub(super) const TOURNAMENT_STAKES: &str = "no value at a tournament table: its stakes are those of tournament.levels";
/// Released consoles recognise this error by the start of its text.
pub(super) const TOURNAMENT_RAKE: &str = r#"{none: true} at a tournament table (R45). In JSON, write {"none": true}"#;
pub(super) const TOURNAMENT_SELF_SERVICE: &str = "false at a tournament table: its director seats the players";
pub(super) const SELF_SERVICE_CLOCK: &str =
    "a duration, such as 30s, at a table with self_service: otherwise one absent player holds the others' chips";
pub(super) const RAKE_CAPS_INCOMPLETE: &str = "a cap for every number of players";
pub(super) const SAME_PLAYER: &str = "another player than player_id";
pub(super) const UNKNOWN_VALUE: &str = "a value that this version knows";

/// Returns the `FieldViolation` reason that belongs to the text `expected`, or an empty string if there is none.
pub(in crate::grpc) fn violation_reason(expected: &str) -> &'static str {
    match expected {
        TOURNAMENT_STAKES => "TOURNAMENT_STAKES",
        TOURNAMENT_RAKE => "TOURNAMENT_RAKE",
        TOURNAMENT_SELF_SERVICE => "TOURNAMENT_SELF_SERVICE",
        SELF_SERVICE_CLOCK => "SELF_SERVICE_CLOCK",
        SAME_PLAYER => "SAME_PLAYER",
        _ if expected.starts_with(UNKNOWN_VALUE) => "UNKNOWN_VALUE",
        _ if expected.starts_with(RAKE_CAPS_INCOMPLETE) => "RAKE_CAPS_INCOMPLETE",
        _ if expected.starts_with(SEVERAL_CASES) => "SEVERAL_CASES",
        _ => "",
    }
}
