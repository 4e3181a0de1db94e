//! The identifiers of tables, hands and records.

use std::fmt;

use crate::engine::Micros;

/// The ID of a table: a UUID chosen by the caller.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TableId(pub [u8; 16]);

/// The ID of a hand: a version 7 UUID generated when the hand begins, so that hands sort by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct HandId(pub [u8; 16]);

impl HandId {
    /// Returns the lowest possible ID of a hand that begins in the same millisecond as `at`.
    pub fn first_at(at: Micros) -> HandId {
        let millis = u64::try_from(at.0 / 1000).unwrap_or(0).to_be_bytes();
        let mut id = [0; 16];
        id[..6].copy_from_slice(&millis[2..]);
        HandId(id)
    }

    /// Whether the hand began more than a day ago. If so, the monthly database partition that holds it may be on a slow
    /// disk, or locked for maintenance.
    pub(crate) fn is_over_a_day_old(self, now: Micros) -> bool {
        now.0.saturating_sub(self.began_at().0) > 24 * 60 * 60 * 1_000_000
    }

    /// Returns the time at which the hand began, with millisecond precision.
    pub fn began_at(self) -> Micros {
        let mut millis = [0; 8];
        millis[2..].copy_from_slice(&self.0[..6]);
        // A 48-bit count of milliseconds cannot overflow when converted to microseconds.
        Micros(i64::from_be_bytes(millis) * 1000)
    }
}

/// Implements `Display` and `Debug` for ID types, formatting them as UUIDs.
macro_rules! shown_as_uuid {
    ($($id:ident)+) => {$(
        impl fmt::Display for $id {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&uuid::Uuid::from_bytes(self.0), f)
            }
        }

        impl fmt::Debug for $id {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }
    )+};
}

shown_as_uuid! { TableId HandId }

/// The sequence number of a record in its stream. Numbers start at 1 and have no gaps.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Seq(pub u64);

impl Seq {
    /// Returns the next sequence number.
    #[must_use]
    pub const fn next(self) -> Seq {
        Seq(self.0 + 1)
    }
}
