//! The names of error reasons, as a status carries them.

use super::ErrorReason;

/// Protobuf's names begin with this, but those in a status do not.
const PREFIX: &str = "ERROR_REASON_";

impl ErrorReason {
    pub(crate) fn name(self) -> &'static str {
        self.as_str_name().trim_prefix(PREFIX)
    }

    pub(crate) fn from_name(name: &str) -> Option<ErrorReason> {
        ErrorReason::from_str_name(&format!("{PREFIX}{name}"))
    }
}
