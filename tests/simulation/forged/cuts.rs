//! Tests that forged pledges, forged cuts and a forged end of the wait for cuts are detected (R46).

use std::sync::Arc;

use razz_dealer::internal::engine::{Event, Opening, Pledge, Positions};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::record::{HandRecord, Stream};

use super::Forgery;
use super::history::{BOTH_CUT, ONE_CUT, VOIDED};

/// A forged change to the records of a hand.
type Tampering = fn(&mut Vec<HandRecord>);

fn opening_mut(records: &mut [HandRecord]) -> &mut Opening {
    let Event::HandOpened(opening) = &mut records[0].events[0] else { panic!("no opening") };
    Arc::make_mut(opening)
}

fn set_pledge(records: &mut [HandRecord], index: usize, byte: Option<u8>) {
    opening_mut(records).dealt_in[index].cut_pledge = byte.map(|byte| Pledge::new([byte; 32]));
}

/// Changes the cut if `is_cut` is set, and otherwise removes the pledge for the next hand.
fn alter_cut(event: &mut Event, is_cut: bool) {
    let Event::CutMade { cut, next_pledge, .. } = event else { panic!("no cut") };
    if is_cut {
        cut.0[31] ^= 1;
    } else {
        *next_pledge = None;
    }
}

/// Swaps two positions that are never dealt, so that only recomputing the order from the cuts can detect the change.
fn swap_positions(event: &mut Event) {
    let Event::DeckCut { positions } = event else { panic!("no positions") };
    let mut order = *positions.order();
    order.swap(50, 51);
    *positions = Positions::new(order);
}

/// Merges the record after `index` into the record at `index`.
fn merge_with_next(records: &mut Vec<HandRecord>, index: usize) {
    let next = records.remove(index + 1);
    records[index].events.extend(next.events);
    records[index].proof = next.proof;
}

/// Moves the deal that follows the last cut into a separate record, with the dealer as its actor.
fn split_off_deal(records: &mut Vec<HandRecord>) {
    let mut deal = records[2].clone();
    deal.events = records[2].events.split_off(1);
    records[2].proof.salts.clear();
    deal.origin.actor = "dealer".into();
    records.insert(3, deal);
}

/// Dates the cut before the hand's opening, and the deal `wait_us` after the cut.
fn backdate_cut(records: &mut [HandRecord], wait_us: i64) {
    records[1].origin.at.0 = records[0].origin.at.0 - 500_000;
    records[2].origin.at.0 = records[1].origin.at.0 + wait_us;
}

const PLEDGE: &str = "a cut_pledge of HandOpened";
const POSITIONS: &str = "the positions do not follow from the cuts";

/// Each case has a table, a hand number, a forged change, a substring of the first finding, and the verifiers' verdict.
const CASES: &[(TableId, u64, Tampering, &str, &str)] = &[
    // A pledge is omitted, replaced or invented. A verifier can detect that only with the player's receipts.
    (VOIDED, 2, |it| set_pledge(it, 2, None), PLEDGE, "PROVED"),
    (VOIDED, 1, |it| set_pledge(it, 1, Some(9)), PLEDGE, "PROVED"),
    (VOIDED, 1, |it| set_pledge(it, 2, Some(9)), PLEDGE, "PROVED"),
    (VOIDED, 2, |it| set_pledge(it, 0, None), PLEDGE, "PROVED"),
    (VOIDED, 1, |it| alter_cut(&mut it[1].events[0], false), PLEDGE, "PROVED"),
    (VOIDED, 1, |it| set_pledge(it, 0, None), "CutMade", "WRONG_CUT"),
    (VOIDED, 1, |it| alter_cut(&mut it[1].events[0], true), "seat 1 has another cut than it pledged", "WRONG_CUT"),
    (VOIDED, 1, |it| it.insert(1, it[1].clone()), "CutMade", "WRONG_CUT"),
    (BOTH_CUT, 1, |it| alter_cut(&mut it[2].events[0], true), "seat 2 has another cut than it pledged", "WRONG_CUT"),
    (BOTH_CUT, 1, |it| swap_positions(&mut it[2].events[1]), POSITIONS, "WRONG_CUT"),
    (ONE_CUT, 1, |it| swap_positions(&mut it[2].events[0]), POSITIONS, "WRONG_CUT"),
    (BOTH_CUT, 1, |it| it[0].origin.trace.push('x'), POSITIONS, "WRONG_CUT"),
    (ONE_CUT, 1, |it| drop(it.remove(1)), POSITIONS, "WRONG_CUT"),
    (ONE_CUT, 1, |it| it.swap(1, 2), POSITIONS, "WRONG_CUT"),
    // The last cut is not followed by a `DeckCut` event.
    (VOIDED, 1, |it| set_pledge(it, 1, None), "record 3: it is not the effect of a command", "AGAINST_RULES"),
    (BOTH_CUT, 1, |it| drop(it[2].events.remove(1)), "AntePosted", "WRONG_CUT"),
    (BOTH_CUT, 1, split_off_deal, "command", "AGAINST_RULES"),
    // Two commands are merged into one record.
    (BOTH_CUT, 1, |it| merge_with_next(it, 1), "seat 2 cuts, but that needs a record of its own", "AGAINST_RULES"),
    (ONE_CUT, 1, |it| merge_with_next(it, 1), "the deck is cut, but that needs a record of its own", "AGAINST_RULES"),
    // In the original history, the cut is at 1 s and the deal at 5 s.
    (ONE_CUT, 1, |it| it[2].origin.at.0 -= 10_000, "", "PROVED"),
    (ONE_CUT, 1, |it| it[2].origin.at.0 -= 10_001, "after 4.989 s, but cut_time is 5 s", "PROVED cuts not awaited"),
    (ONE_CUT, 1, |it| it[2].origin.at = it[1].origin.at, "after 1 s, but cut_time", "PROVED cuts not awaited"),
    // If the clock was set back before the cut, the wait is measured from the cut.
    (ONE_CUT, 1, |it| backdate_cut(it, 5_000_000), "", "PROVED"),
    (ONE_CUT, 1, |it| backdate_cut(it, 4_000_000), "after 4 s, but cut_time", "PROVED cuts not awaited"),
    (BOTH_CUT, 1, |it| it[2].origin.actor = "player:p2".into(), "", "PROVED"),
    (BOTH_CUT, 1, |it| it[2].origin.actor = "player:p1".into(), "the player p1 asked for this cut", "WRONG_ACTOR"),
    (BOTH_CUT, 1, |it| it[1].origin.actor = "dealer".into(), "the dealer asked for this cut", "WRONG_ACTOR"),
    (ONE_CUT, 1, |it| it[2].origin.actor = "platform".into(), "asked for the end of the wait", "WRONG_ACTOR"),
    (ONE_CUT, 1, |it| it[2].origin.actor = "player:p1".into(), "asked for the end of the wait", "WRONG_ACTOR"),
];

/// Builds a history in which one hand has the given change. The change may add or remove records.
async fn forge(table: TableId, number: u64, tamper: Tampering) -> (Forgery, Stream) {
    let mut forgery = Forgery::from_store(Box::pin(super::history::history_with_only_cuts()).await).await;
    let id = forgery.store.data().numbers[&(table, number)];

    {
        let mut data = forgery.store.data();
        let rows = &mut data.hands.get_mut(&id).expect("a hand").records;
        let mut records = rows.iter().map(|it| HandRecord::decode(&it.record.bytes).expect("a record")).collect();
        tamper(&mut records);
        // Give all rows the old hash of the last record, which `rewrite` needs to relink the next hand.
        let last = rows.last().expect("records").clone();
        *rows = vec![last; records.len()];
        for ((row, record), seq) in rows.iter_mut().zip(records).zip(1..) {
            (row.record.seq.0, row.record.bytes) = (seq, record.encode());
        }
    }

    forgery.read_originals();
    forgery.rewrite(|_| None);
    (forgery, Stream::Hand(id))
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn forged_cuts_and_pledges_are_detected() {
    let mut mismatches = Vec::new();
    for (index, &(table, number, tamper, finding, verdict)) in CASES.iter().enumerate() {
        let (forgery, stream) = forge(table, number, tamper).await;
        if let Some(mismatch) = forgery.describe_mismatch(&stream, finding, verdict).await {
            mismatches.push(format!("case {index}: {mismatch}"));
        }
    }

    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}
