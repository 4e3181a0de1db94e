//! Exports results as CSV (RFC 4180), with one row for each player in each hand.

use std::fmt::Write;

use super::EndedHand;
use super::times::rfc3339;
use crate::engine::Chips;
use crate::ledger;
use crate::text::escape_csv;

/// The header row. `net` is `won` minus `paid_in`. `rake` is the player's share of the rake, and is not included in
/// `won`.
pub const HEADER: &str = "hand_id,table_id,hand_number,start_time,end_time,status,small_bet,big_bet,ante,bring_in,\
                          total_pot,seat,player_id,paid_in,won,rake,net\r\n";

/// Returns the header row for a file that covers all currencies.
pub(crate) fn header_with_currency() -> String {
    format!("{},currency\r\n", HEADER.trim_end())
}

/// Returns the rows for one hand. In a voided hand, all amounts paid and won are zero.
pub fn write(ended: &EndedHand) -> String {
    write_rows(ended, "")
}

/// Like [`write()`], but adds a final column for the currency, which is empty for the default currency.
pub(crate) fn write_with_currency(ended: &EndedHand) -> String {
    write_rows(ended, &format!(",{}", escape_csv(ended.hand.opening().currency.as_str())))
}

fn write_rows(ended: &EndedHand, last_column: &str) -> String {
    let EndedHand { id, table, hand, .. } = ended;
    let number = hand.number();
    let start = rfc3339(ended.began_at);
    let end = rfc3339(ended.ended_at);
    let status = if ended.is_voided() { "voided" } else { "settled" };

    let stakes = hand.stakes();
    let (small, big) = (stakes.small_bet(), stakes.big_bet());
    let ante = stakes.ante();
    let bring_in = stakes.bring_in();

    let results = ledger::results(hand);
    let pot: Chips = results.iter().map(|result| result.put_in).sum();

    let mut text = String::new();
    for result in &results {
        let ledger::PlayerResult { player, seat, put_in, won, rake } = result;
        let player = escape_csv(player.as_str());
        let net = result.gain();
        // Writing to a string cannot fail.
        let _ = write!(
            text,
            "{id},{table},{number},{start},{end},{status},{small},{big},{ante},{bring_in},\
             {pot},{seat},{player},{put_in},{won},{rake},{net}{last_column}\r\n"
        );
    }
    text
}
