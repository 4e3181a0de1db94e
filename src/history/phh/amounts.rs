//! Converts between the exact decimal amounts of a file and the engine's whole chips. The value of one chip is chosen
//! separately for each hand.

use std::fmt::Write;

use crate::engine::{Chips, Legal};

/// The maximum number of decimal places in an amount.
const MAX_PLACES: u32 = 9;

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

    /// Reads a number such as `25`, `0.250` or `2.5e1`.
    pub fn parse(text: &str) -> Option<Decimal> {
        let text = text.strip_prefix('+').unwrap_or(text);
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
