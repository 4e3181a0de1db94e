//! Adds the next hand to a table's replay.

use super::damage::rebuild_table_after_bad_hand;
use super::hand_reader::ReadHand;
use super::hand_records::replay_hand;
use super::state::TableReplay;
use crate::audit::checks::books::BooksEntry;
use crate::audit::checks::columns::hands::HandColumnsCheck;
use crate::audit::checks::log::sequence::LeafSequence;
use crate::audit::data::{Finding, FindingLocation};
use crate::audit::replay::job::ReplayJob;
use crate::evidence::{Leaf, Subject};
use crate::record::{Hash, Seq};
use crate::replay::PlayedHand;
use crate::reports::count;
use crate::store::reports::Batch;
use crate::store::{AuditedHand, LatestHand, StoreError};

/// Checks the next hand against its table, its leaf, its deck and its columns.
pub async fn check_hand(
    job: &mut ReplayJob<'_>,
    replay: &mut TableReplay<'_>,
    leaves: &mut LeafSequence,
    column_check: &mut HandColumnsCheck,
    ReadHand { stored, first, deck, columns }: ReadHand,
) -> Result<(), StoreError> {
    let table = replay.id;
    let id = stored.id;
    let number = stored.number;
    job.unreported.hands += 1;
    job.shared.answers.add_hand(id);

    let findings_before = job.findings.count();
    let mut deck = replay.decks.open_deck(job.inputs, table, &stored, deck).await?;
    let (played, events) = replay_hand(job, replay, &stored, first, deck.as_mut()).unzip();
    if played.is_none() {
        replay.since_deal.set_damaged();
        job.add_unreadable_entry();
    }

    apply_hand(job, replay, &stored, played.as_ref());
    column_check.add_hand(number, played.as_ref());
    let bond = played.as_ref().map(|played| played.hand.opening().bond);

    // A hand must have a leaf only if it had ended by the time the table's row was read, so let the row decide
    // whether the hand counts as open.
    let has_no_results = stored.results.is_empty();
    let is_open = replay.row.map_or(has_no_results, |row| row.latest == Some(LatestHand { id, is_open: true }));
    if is_open {
        replay.open = Some(number);
        job.findings.coverage().open_hands += 1;
    } else if let Some(last) = stored.records.last() {
        // Track the lowest ID of a finished hand, which the check for reused seeds needs.
        job.notes.first_hand = job.notes.first_hand.into_iter().chain([id]).min();
        let subject = Subject::Hand { table, number, hand: id };
        let position =
            leaves.compare_with_leaf(job.inputs, job.findings, &Leaf { subject, hash: last.record.hash }).await?;
        let add = played.as_ref().zip(events).map(|(played, events)| {
            move |batch: &mut Batch, index| count::add_finished_hand(batch, index, played, &events)
        });
        job.add_report_entry(position, findings_before, add);
        if let Some(entry) = played.as_ref().and_then(BooksEntry::from_hand) {
            job.add_books_entry(&FindingLocation::hand(table, number, id), entry, position);
        }
    }
    replay.advance_baseline(leaves.is_logged(number));

    if let Some(deck) = deck {
        let lost = &mut job.notes.lost_decks;
        let is_opened = replay.decks.check_deck(job.inputs, job.findings, lost, (table, &stored), bond, deck);
        replay.baseline.opened_decks += u64::from(is_opened && replay.is_at_baseline);
    }
    replay.decks.end_hand(job.findings);

    // Without a table, it is not known yet whether the next audit will resume after this hand.
    if let Some(columns) = columns.filter(|_| replay.table.is_some()) {
        column_check.check_known(job.inputs, &columns, replay.baseline.hand.number).await?;
    }

    replay.yielder.yield_periodically().await;
    Ok(())
}

/// Applies the next hand's outcome to the replayed table. `played` is `None` if the hand cannot be replayed.
fn apply_hand(
    job: &mut ReplayJob<'_>,
    replay: &mut TableReplay<'_>,
    stored: &AuditedHand,
    played: Option<&PlayedHand>,
) {
    let at = FindingLocation::hand(replay.id, stored.number, stored.id);
    let hash = stored.records.last().map_or(Hash::default(), |last| last.record.hash);
    let is_next = advance_hand_chain(job, &at, replay, stored, played, hash);

    // The table's row was read before the hand, so the hand may have ended in between. The reverse means that
    // records are missing.
    let is_open_in_replay = played.is_some_and(|played| played.hand.is_open());
    let is_open_in_row = replay.row.is_none_or(|row| row.latest == Some(LatestHand { id: stored.id, is_open: true }));
    if is_open_in_row {
        let has_replayed_end = played.is_some() && !is_open_in_replay;
        replay.has_ended = !stored.results.is_empty() || has_replayed_end;
        replay.newer_results = if is_open_in_replay { Vec::new() } else { stored.results.clone() };
    } else if is_open_in_replay {
        job.findings.add(Finding::Record { at: at.clone(), what: "its end is missing".to_owned() });
    } else {
        replay.last_hand = hash;
    }

    let Some(table) = &mut replay.table else { return };
    let has_no_missing_end = is_open_in_row || !is_open_in_replay;
    let can_apply = is_next && has_no_missing_end;
    // After any `Err`, the table must be rebuilt. The `Err` holds the cause only if that has no finding yet.
    let applied = match played {
        Some(played) if can_apply => table.take_hand(played).map_err(Some),
        _ => Err(None),
    };
    if let Err(unreported_error) = applied {
        table.table = rebuild_table_after_bad_hand(&table.table, stored, played);
        if let Some(invalid) = unreported_error {
            job.findings.add(Finding::Replay { at: at.record(invalid.seq), what: invalid.what });
        }
    }
}

/// Makes `stored`, whose last record has `hash`, the replay's latest hand, and checks that it follows the hand
/// before. Returns whether it has the next number.
fn advance_hand_chain(
    job: &mut ReplayJob<'_>,
    at: &FindingLocation,
    replay: &mut TableReplay<'_>,
    stored: &AuditedHand,
    played: Option<&PlayedHand>,
    hash: Hash,
) -> bool {
    let previous_number = std::mem::replace(&mut replay.hands, stored.number);
    let is_next = stored.number == previous_number + 1;
    if !is_next {
        let what = format!("it has number {}, but the hand before has {previous_number}", stored.number);
        job.findings.add(Finding::Record { at: at.clone(), what });
    }

    let previous_hash = replay.latest.replace((stored.id, hash)).map_or(Hash::default(), |(_, hash)| hash);
    if is_next && played.is_some_and(|played| played.start.previous_hand != previous_hash) {
        let what = "it does not continue the chain of the hand before".to_owned();
        job.findings.add(Finding::Record { at: at.record(Seq(1)), what });
    }
    is_next
}
