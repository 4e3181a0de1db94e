//! Writes the two header lines of a hand, which describe the game and the table.

use sha2::{Digest, Sha256};

use super::{format_amount, hand_number, names};
use crate::engine::Currency;
use crate::history::EndedHand;
use crate::history::times::to_new_york_time;

/// Writes both header lines. The currency goes at the end, where trackers ignore it.
pub(super) fn write_header(ended: &EndedHand, seat_count: u8, level: Option<u32>) -> String {
    let opening = ended.hand.opening();
    let stakes = ended.hand.stakes();
    let bets = format!("{}/{}", format_amount(ended, stakes.small_bet()), format_amount(ended, stakes.big_bet()));
    let currency = &opening.currency;
    let table = names::table_name(ended);

    let (game, table) = match level {
        Some(level) => {
            let number = tournament_number(currency);
            // Replace spaces, because trackers read only the first word after the number as the table name.
            let table = table.replace(' ', "_");
            (
                format!("Tournament #{number}, Razz Limit - Level {} ({bets})", roman_numeral(level)),
                format!("{number} {table}"),
            )
        }
        None if currency.is_default() => (format!(" Razz Limit ({bets} USD)"), table),
        None => (format!(" Razz Limit ({bets})"), table),
    };

    format!(
        "PokerStars Hand #{number}: {game} - {time} ET\nTable '{table}' {seat_count}-max{currency}\n",
        number = hand_number(ended.id),
        // The hour has no leading zero.
        time = to_new_york_time(ended.began_at).strftime("%Y/%m/%d %-H:%M:%S"),
        currency = if currency.is_default() { String::new() } else { format!(" (currency {})", currency.as_str()) },
    )
}

/// Derives the number by which trackers group a tournament's hands. Each tournament has its own currency, so all its
/// tables get the same number.
fn tournament_number(currency: &Currency) -> u64 {
    Sha256::digest(currency.as_str()).iter().take(5).fold(0, |number, &byte| number << 8 | u64::from(byte))
}

/// Formats a number as a Roman numeral. Trackers do not recognise D or M, so each hundred is written as C.
fn roman_numeral(number: u32) -> String {
    const NUMERALS: [(u32, &str); 9] =
        [(100, "C"), (90, "XC"), (50, "L"), (40, "XL"), (10, "X"), (9, "IX"), (5, "V"), (4, "IV"), (1, "I")];
    let mut text = String::new();
    let mut rest = number;
    for (value, numeral) in NUMERALS {
        text.extend((0..rest / value).map(|_| numeral));
        rest %= value;
    }
    text
}

#[cfg(test)]
mod tests {
    #[test]
    fn levels_are_written_as_roman_numerals() {
        assert_eq!(
            [1, 4, 9, 14, 38, 49, 199].map(super::roman_numeral),
            ["I", "IV", "IX", "XIV", "XXXVIII", "XLIX", "CXCIX"]
        );
    }
}
