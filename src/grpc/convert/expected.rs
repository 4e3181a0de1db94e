//! The texts of the field violations that have a machine-readable reason. Each text describes the expected value.

pub(super) const TOURNAMENT_STAKES: &str = "no value at a tournament table: its stakes are those of tournament.levels";
/// Released consoles recognise this error by the start of its text.
pub(super) const TOURNAMENT_RAKE: &str = r#"{none: true} at a tournament table (R45). In JSON, write {"none": true}"#;
pub(super) const TOURNAMENT_SELF_SERVICE: &str = "false at a tournament table: its director seats the players";
pub(super) const SAME_PLAYER: &str = "another player than player_id";
pub(super) const UNKNOWN_VALUE: &str = "a value that this version knows";

/// Returns the `FieldViolation` reason that belongs to the text `expected`, or an empty string if there is none.
pub(in crate::grpc) fn violation_reason(expected: &str) -> &'static str {
    match expected {
        TOURNAMENT_STAKES => "TOURNAMENT_STAKES",
        TOURNAMENT_RAKE => "TOURNAMENT_RAKE",
        TOURNAMENT_SELF_SERVICE => "TOURNAMENT_SELF_SERVICE",
        SAME_PLAYER => "SAME_PLAYER",
        _ if expected.starts_with(UNKNOWN_VALUE) => "UNKNOWN_VALUE",
        _ => "",
    }
}
