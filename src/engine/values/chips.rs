//! Amounts of chips. They are integers in a currency's minor unit, so nothing is lost to rounding.

use std::fmt;
use std::iter::Sum;
use std::ops::{Add, AddAssign, Sub, SubAssign};

/// An amount of chips in minor units, from 0 to 10^15.
///
/// The upper limit ensures that JavaScript can represent every amount exactly. The ledger never lets the total of all
/// chips in play exceed the limit, so sums within a hand stay in range and the arithmetic operators cannot overflow.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Chips(i64);

impl Chips {
    /// No chips.
    pub const ZERO: Chips = Chips(0);
    /// One chip, which is one minor unit.
    pub const ONE: Chips = Chips(1);
    /// The largest valid amount.
    pub const MAX: Chips = Chips(1_000_000_000_000_000);

    /// Creates an amount of `units` chips. Returns `None` if it is negative or exceeds [`Chips::MAX`].
    pub const fn new(units: i64) -> Option<Chips> {
        if units >= 0 && units <= Self::MAX.0 { Some(Chips(units)) } else { None }
    }

    /// Returns the amount as a number of minor units.
    pub const fn units(self) -> i64 {
        self.0
    }

    /// Whether the amount is zero.
    pub const fn is_zero(self) -> bool {
        self.0 == 0
    }

    /// Subtracts `other`, saturating at zero.
    #[must_use]
    pub const fn less(self, other: Chips) -> Chips {
        if self.0 > other.0 { Chips(self.0 - other.0) } else { Chips::ZERO }
    }

    /// Adds `other`, or returns `None` if the sum exceeds [`Chips::MAX`]. Use this for amounts from external input.
    pub const fn checked_add(self, other: Chips) -> Option<Chips> {
        Chips::new(self.0 + other.0)
    }

    /// Returns twice the amount. The result may exceed [`Chips::MAX`]. That is safe because such a value is only
    /// compared or offered as a bet size, and is never transferred.
    #[must_use]
    pub const fn double(self) -> Chips {
        Chips(self.0 * 2)
    }

    /// Returns `self * numerator / denominator`, rounded down, or zero if `denominator` is zero.
    #[must_use]
    pub fn share(self, numerator: Chips, denominator: Chips) -> Chips {
        if denominator.0 == 0 {
            return Chips::ZERO;
        }
        let exact = i128::from(self.0) * i128::from(numerator.0) / i128::from(denominator.0);
        // A share never exceeds the whole, so it fits in an `i64`.
        Chips(i64::try_from(exact).unwrap_or(self.0))
    }

    /// Returns `self / other`, rounded down, or zero if `other` is zero.
    pub const fn count_of(self, other: Chips) -> i64 {
        if other.0 == 0 { 0 } else { self.0 / other.0 }
    }

    /// Multiplies the amount by `count`, saturating at [`Chips::MAX`].
    #[must_use]
    pub const fn times(self, count: i64) -> Chips {
        let product = self.0.saturating_mul(count);
        if product > Self::MAX.0 { Self::MAX } else { Chips(product) }
    }
}

impl Add for Chips {
    type Output = Chips;
    fn add(self, other: Chips) -> Chips {
        Chips(self.0 + other.0)
    }
}

impl AddAssign for Chips {
    fn add_assign(&mut self, other: Chips) {
        *self = *self + other;
    }
}

impl Sub for Chips {
    type Output = Chips;
    /// Subtracts `other`, which must not exceed `self`. Use [`Chips::less`] if it might.
    fn sub(self, other: Chips) -> Chips {
        debug_assert!(self.0 >= other.0, "cannot subtract {other} chips from {self}");
        Chips(self.0 - other.0)
    }
}

impl SubAssign for Chips {
    fn sub_assign(&mut self, other: Chips) {
        *self = *self - other;
    }
}

impl Sum for Chips {
    fn sum<I: Iterator<Item = Chips>>(amounts: I) -> Chips {
        amounts.fold(Chips::ZERO, Add::add)
    }
}

impl fmt::Display for Chips {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

impl fmt::Debug for Chips {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}
