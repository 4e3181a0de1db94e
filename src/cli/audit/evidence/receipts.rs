//! `razz-dealer evidence --receipts`: selects the hands of the players who have saved receipts.

use std::collections::BTreeSet;

use super::EvidenceArgs;
use super::folder::{Selection, WantedHand};
use super::without_receipt::{PlayedHand, report_hands_without_receipt};
use crate::cli::audit::source::HandSource;
use crate::cli::output::warn;
use crate::evidence::receipts::Receipts;
use crate::os::shell_quote;

pub(super) async fn select_hands(
    args: &EvidenceArgs,
    source: &HandSource,
    receipts: &Receipts,
) -> anyhow::Result<Selection> {
    let hands_without_receipt = Box::pin(report_hands_without_receipt(source, receipts, &args.out)).await?;
    let unknown_count = warn_about_unknown_hands(receipts);

    let hands = hands_to_fetch(receipts, hands_without_receipt).into_iter().map(|((table, number), id, player)| {
        WantedHand { id: id.to_string(), table: table.to_string(), number, viewer: Some(player.clone()) }
    });
    let verify_options = args.receipts.iter().map(|path| format!("--receipts {}", shell_quote(path))).collect();
    Ok(Selection { hands: hands.collect(), unknown_count, verify_options })
}

/// Returns the hands whose ID is in a receipt, and those that the player was dealt into although the receipts say that
/// they were not playing. The summary of `verify` must count both kinds.
fn hands_to_fetch<'a>(receipts: &'a Receipts, hands_without_receipt: Vec<PlayedHand<'a>>) -> BTreeSet<PlayedHand<'a>> {
    let with_receipt = receipts.all().filter_map(|receipt| {
        let table_and_number = (receipt.table, receipt.number);
        Some((table_and_number, receipt.hand()?, &receipt.player))
    });
    let shown_as_not_playing = hands_without_receipt
        .into_iter()
        .filter(|(table_and_number, _, player)| receipts.was_shown_as_not_playing(player, *table_and_number));
    with_receipt.chain(shown_as_not_playing).collect()
}

/// Warns about each hand whose ID is not in any receipt. Returns the number of such hands, plus the number of partly
/// written receipt lines.
fn warn_about_unknown_hands(receipts: &Receipts) -> usize {
    for (table, number) in receipts.hands_without_id() {
        warn(&format!(
            "no evidence for hand {number} of table {table}: it was not shown to your cutting program, so no receipt \
             has its ID"
        ));
    }
    if receipts.hands_without_id().next().is_some() {
        warn(
            "`razz-dealer hands --table TABLE_ID` lists the IDs of these hands. You did not cut them, so none can \
             count as full",
        );
    }
    receipts.hands_without_id().count() + receipts.torn_line_count()
}
