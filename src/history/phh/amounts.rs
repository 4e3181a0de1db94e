//! Converts between the exact decimal amounts of a file and the engine's whole chips. The value of one chip is chosen
//! separately for each hand.

use std::fmt::Write;
use std::ops::RangeInclusive;

use crate::engine::{Chips, Legal};

/// The maximum number of decimal places in an amount.
const MAX_PLACES: u32 = 9;

/// The maximum number of significant digits in an amount.
const MAX_DIGITS: i32 = 15;

/// A binary float that has a rounding error is printed with 15 to 17 digits, and by chance with a few less. Any other
/// number is meant as written.
const FLOAT_DIGITS: RangeInclusive<i32> = 12..=17;
/// The digits of a binary float that stay correct through a long series of additions.
const RELIABLE_FLOAT_DIGITS: i32 = 14;
/// A rounding error is at least this many decimal places below the last place of the intended amount.
const ERROR_DISTANCE: i32 = 3;

/// The text that an error shows as the expected value when an amount is invalid.
pub const EXPECTED_AMOUNT: &str = "an amount, such as 25 or 0.25";
/// The text that an error shows as the expected value when [`Unit::amount_to_chips`] rejects a number.
pub const EXPECTED_PRECISION: &str = "an amount with at most 15 digits, of which at most 9 are decimal places";

/// A non-negative number: `digits` times ten to the power of `exponent`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Decimal {
    digits: i128,
    exponent: i32,
}

impl Decimal {
    pub fn from_integer(number: i64) -> Option<Decimal> {
        (number >= 0).then_some(Decimal { digits: number.into(), exponent: 0 })
    }

    /// Reads a number such as `25`, `0.250` or `2.5e1`. Removes the rounding error of a binary float, so
    /// `0.30000000000000004` is 0.3, and an emptied stack of `-2.220446049250313e-16` is 0.
    pub fn parse(text: &str) -> Option<Decimal> {
        let written = Decimal::parse_unsigned(text.trim_prefix(['+', '-']))?;
        let amount = written.without_float_error().unwrap_or(written);
        (amount.digits == 0 || !text.starts_with('-')).then_some(amount)
    }

    /// Returns the amount that a binary float with this value stands for. Returns `None` if the number is a valid
    /// amount as it is, or if it is not close to one, like a third of a pot.
    fn without_float_error(self) -> Option<Decimal> {
        let length = i32::try_from(self.digits.checked_ilog10()?).ok()? + 1;
        let last_place = -MAX_PLACES.cast_signed();
        let is_too_precise = length > MAX_DIGITS || self.exponent < last_place;
        if !is_too_precise || !FLOAT_DIGITS.contains(&length) {
            return None;
        }

        // Expresses a power of ten as a multiple of the number's last place.
        let power = |exponent: i32| 10_i128.checked_pow(exponent.checked_sub(self.exponent)?.try_into().ok()?);
        let place = last_place.max(self.exponent.checked_add(length - RELIABLE_FLOAT_DIGITS)?);
        let step = power(place)?;
        let steps = self.digits.checked_add(step / 2)? / step;
        let rounded = Decimal::parse_unsigned(&format!("{steps}e{place}"))?;

        let error = (self.digits - steps * step).abs();
        (error <= power(rounded.exponent.min(0) - ERROR_DISTANCE)?).then_some(rounded)
    }

    fn parse_unsigned(text: &str) -> Option<Decimal> {
        let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        if whole.is_empty() && fraction.is_empty() {
            return None;
        }

        let mut digits = 0_i128;
        let mut zeros = 0_u32;
        // Trailing zeros go into the exponent, so `20.0` needs no decimal place.
        for letter in whole.chars().chain(fraction.chars()) {
            let digit = letter.to_digit(10)?;
            zeros += 1;
            if digit > 0 {
                let shifted = if digits == 0 { 0 } else { digits.checked_mul(10_i128.checked_pow(zeros)?)? };
                (digits, zeros) = (shifted.checked_add(digit.into())?, 0);
            }
        }

        let shift = i32::try_from(zeros).ok()? - i32::try_from(fraction.len()).ok()?;
        let exponent = exponent.parse::<i32>().ok()?.checked_add(shift)?;
        Some(Decimal { digits, exponent: if digits == 0 { 0 } else { exponent } })
    }
}

/// The amount in the file that one chip represents: 1, 0.1, 0.01 and so on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Unit {
    places: u32,
}

impl Unit {
    /// Returns the largest unit in which all `amounts` are whole numbers. Amounts with too many decimal places are
    /// ignored.
    pub(super) fn largest_for(amounts: impl Iterator<Item = Decimal>) -> Unit {
        let places = amounts.map(|amount| amount.exponent.min(0).unsigned_abs());
        Unit { places: places.filter(|&places| places <= MAX_PLACES).max().unwrap_or(0) }
    }

    /// Converts an amount to chips. Returns `None` if the result is fractional or too large for the engine.
    pub(super) fn amount_to_chips(self, amount: Decimal) -> Option<i64> {
        let shift = u32::try_from(amount.exponent.checked_add_unsigned(self.places)?).ok()?;
        let chips = amount.digits.checked_mul(10_i128.checked_pow(shift)?)?;
        Chips::new(chips.try_into().ok()?).map(Chips::units)
    }

    /// Formats a non-negative number of chips as an amount in the file's unit.
    pub fn format(self, chips: i64) -> String {
        if self.places == 0 {
            return chips.to_string();
        }
        let one = 10_i64.pow(self.places);
        format!("{}.{:0places$}", chips / one, chips % one, places = self.places as usize)
    }

    /// Formats the legal actions as [`Legal`] does, but with amounts in the file's unit.
    pub(super) fn format_legal_actions(self, legal: &Legal) -> String {
        let mut text = String::new();
        for offer in legal.offers() {
            // Writing to a string cannot fail.
            let _ = write!(text, "{}{}", if text.is_empty() { "" } else { ", " }, offer.action);
            if !offer.to.is_zero() {
                let _ = write!(text, " {}", self.format(offer.to.units()));
            }
            if offer.all_in {
                text += " all-in";
            }
        }
        text
    }
}
