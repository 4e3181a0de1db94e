//! Puts the lost staff records and the lost payments of all wallets into one order.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::line::{Call, Line};

#[derive(Debug, thiserror::Error)]
#[error(
    "the old database has its seizures or payments in one order in a wallet, and in another elsewhere. Have it \
     audited, and write the list yourself, as docs/operate/restore.md describes"
)]
pub(super) struct ContradictoryOrder;

/// Sorts lines by time, but keeps the order within each stream even if the database's clock was set back. A stream is a
/// list of indexes into `lines`. A seizure or an internal payment is in two streams, and gets a position that
/// suits both.
pub(super) fn merge_streams(lines: &[Line], streams: &[Vec<usize>]) -> Result<Vec<Line>, ContradictoryOrder> {
    let mut successors = vec![Vec::new(); lines.len()];
    let mut waits_for = vec![0_u8; lines.len()];
    for stream in streams {
        for (&earlier, &later) in stream.iter().zip(stream.iter().skip(1)) {
            successors[earlier].push(later);
            waits_for[later] += 1;
        }
    }

    // SQLite's times are in whole milliseconds. A payment with the time of a suspension may have needed to precede it.
    let rank = |index: usize| Reverse((lines[index].time, lines[index].call == Call::SuspendPlayer, index));
    let mut ready: BinaryHeap<_> = (0..lines.len()).filter(|&index| waits_for[index] == 0).map(rank).collect();
    let mut merged = Vec::with_capacity(lines.len());
    while let Some(Reverse((.., oldest))) = ready.pop() {
        merged.push(lines[oldest].clone());
        for &later in &successors[oldest] {
            waits_for[later] -= 1;
            if waits_for[later] == 0 {
                ready.push(rank(later));
            }
        }
    }

    if merged.len() == lines.len() { Ok(merged) } else { Err(ContradictoryOrder) }
}
