//! Converts the simple values that many API messages have.

use crate::engine::{Chips, LeaveCause, PlayerName, Seat};
use crate::pb;

pub(super) const fn chips_to_i64(chips: Chips) -> i64 {
    chips.units()
}

pub(super) fn seat_number(seat: Seat) -> i32 {
    i32::from(seat.number())
}

/// Converts a count or sequence number to the API's `i32`, saturating at `i32::MAX`. No real stream reaches that limit
/// of two billion records.
pub(super) fn saturating_i32(number: u64) -> i32 {
    i32::try_from(number).unwrap_or(i32::MAX)
}

pub(super) const fn leave_reason(cause: LeaveCause) -> pb::LeaveReason {
    match cause {
        LeaveCause::Asked => pb::LeaveReason::Requested,
        LeaveCause::Idle => pb::LeaveReason::SitOutLimit,
        LeaveCause::Closed => pb::LeaveReason::TableClosed,
        LeaveCause::Eliminated { .. } => pb::LeaveReason::Eliminated,
    }
}

/// Returns the display name, or an empty string if the player has none.
pub(super) fn display_name(name: Option<&PlayerName>) -> String {
    name.map_or_default(|name| name.as_str().to_owned())
}
