//! Checks 7a and 7b of `docs/audit/evidence-format.md`: the dealing order follows from the pledged cuts, and the hand's
//! first record matches the player's receipts.

use super::Failure;
use super::records::Records;
use crate::evidence::read::EvidenceFile;
use crate::evidence::receipts::Receipt;
use crate::ledger::Seq;
use crate::record::{Hash, Stream, chain};
use crate::replay::{CutCheck, InvalidRecord};

pub(super) fn check_cuts(file: &EvidenceFile, records: &Records, receipts: &[Receipt]) -> Result<(), Failure> {
    let opening = chain(Hash::default(), &Stream::Hand(file.hand), Seq(1), &file.records[0]);
    let mut cut = CutCheck::new(opening, &records.opening);
    for (seq, record) in (1..).zip(&records.all) {
        cut.check_events(&record.events).map_err(|what| Failure::WrongCut(InvalidRecord::new(Seq(seq), &what)))?;
    }
    receipts.iter().try_for_each(|receipt| compare_with_receipt(receipt, records, opening).map_err(Failure::NotYourCut))
}

fn compare_with_receipt(receipt: &Receipt, records: &Records, opening: Hash) -> Result<(), String> {
    let Receipt { table, number, player, seat, .. } = receipt;
    // Compare the table and the hand number, not only the hand ID. Otherwise the house could give many uncut hands the
    // ID of one honest hand.
    if (records.start.table, records.opening.number) != (*table, *number) {
        return Err(format!("it is not hand {number} of table {table}"));
    }
    let dealt = records.opening.dealt_in.iter().find(|dealt| dealt.seat == *seat && dealt.player == *player);
    let dealt = dealt.ok_or_else(|| format!("it does not have {player} in seat {seat}"))?;
    if receipt.pledge().is_some_and(|pledge| dealt.cut_pledge.as_ref() != Some(pledge)) {
        return Err(format!("it does not have your pledge in seat {seat}"));
    }
    match receipt.opening() {
        Some(shown) if shown != opening => Err(format!("its hash is not the opening {shown}")),
        _ => Ok(()),
    }
}
