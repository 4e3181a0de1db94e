//! Adds the next hand to a table's replay, and calls the checks on each of its records and on the whole hand.

use super::hand_reader::ReadHand;
use super::state::TableReplay;
use crate::audit::checks::books::BooksEntry;
use crate::audit::checks::card_proofs::check_card_proof;
use crate::audit::checks::chips::compare_results;
use crate::audit::checks::columns::HandColumnsCheck;
use crate::audit::checks::conduct::{begin_next_hand, check_first_record_conduct};
use crate::audit::checks::decks::contents::HandDeck;
use crate::audit::checks::log::leaves::LeafSequence;
use crate::audit::checks::times::{Timelines, check_hand_id_timestamp};
use crate::audit::data::{Finding, FindingLocation};
use crate::audit::replay::job::ReplayJob;
use crate::engine::{Chips, DeckOrigin, Event, Hand, Table};
use crate::evidence::{Leaf, Subject};
use crate::record::{HandRecord, Hash, Seq, Stream, Tip};
use crate::replay::{CutCheck, HandCards, PlayedHand};
use crate::reports::count;
use crate::store::reports::Batch;
use crate::store::{AuditedHand, LatestHand, StoreError, StoredRecord};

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

/// Few hands have more events than this.
const USUAL_EVENTS: usize = 96;

/// Replays and checks a table's next hand, and returns the hand with its events. Returns `None` if the hand has no
/// records, or if one of them cannot be replayed. `first` is the first record, if that can be decoded.
pub fn replay_hand(
    job: &mut ReplayJob<'_>,
    replay: &mut TableReplay<'_>,
    stored: &AuditedHand,
    mut first: Option<HandRecord>,
    mut deck: Option<&mut HandDeck>,
) -> Option<(PlayedHand, Vec<Event>)> {
    let at = &FindingLocation::hand(replay.id, stored.number, stored.id);
    let table = replay.table.as_ref().map(|played| played.table.state());
    let activity = &mut replay.since_deal;
    let previous_activity = begin_next_hand(job.findings, activity, stored.number, table);

    // The hand's first record initialises `played`, `cards` and `cut_check`.
    let mut played: Option<PlayedHand> = None;
    let mut cards: Option<HandCards> = None;
    let mut cut_check = None;
    let mut events = Vec::with_capacity(USUAL_EVENTS);

    for row in &stored.records {
        job.count_record();
        let previous_tip = played.as_ref().map_or(Tip::default(), |played| played.log.tip);
        let was_over = played.as_ref().is_some_and(|played| played.hand.is_played_out());
        let at = at.record(row.record.seq);

        // An invalid record ends the replay. Misconduct in a valid record is only reported, further below.
        let mut compare_with_deck = |before: &Hand, record: &HandRecord| {
            if let Some(deck) = &mut deck {
                deck.observe_record(before, record);
            }
        };
        let applied = if let Some(played) = &mut played {
            played.inspect_and_apply_record(&row.record, |hand, record| {
                compare_with_deck(hand, record);
                activity.check_hand_record(&at, hand, record)
            })
        } else {
            // The first record begins the hand, and sets `played`.
            let begun = match first.take() {
                Some(record) => PlayedHand::begin_decoded(stored.id, &row.record, record),
                None => PlayedHand::begin(stored.id, &row.record),
            };
            begun.map(|(new_hand, record)| {
                played = Some(new_hand);
                compare_with_deck(&Hand::default(), &record);
                let conduct_result = check_first_record_conduct(&at, &record, table, &previous_activity, activity);
                (record, conduct_result)
            })
        };
        let (record, conduct_result) = match applied {
            Ok(applied) => applied,
            Err(invalid) => {
                job.findings.report_invalid_record(&at, &Stream::Hand(stored.id), previous_tip, &row.record, invalid);
                return None;
            }
        };

        // `played` is set by now. The first record also starts the checks of the cut and of the cards.
        let hand = &played.as_ref()?.hand;
        let cut_result = cut_check
            .get_or_insert_with(|| CutCheck::new(row.record.hash, hand.opening()))
            .check_events(&record.events);
        activity.observe_hand_record(hand, &record);
        check_hand_record_origin(job, &at, &mut replay.timelines, &record, row);

        match &mut cards {
            Some(cards) => cards.take(&record),
            None => cards = HandCards::begin(stored.id, &record),
        }
        let proof_result = check_card_proof(hand, was_over, &record, cards.as_ref());
        if let Err(what) = proof_result.and(cut_result).and(conduct_result) {
            job.findings.add(Finding::Replay { at, what });
        }
        events.extend(record.events);
    }

    let Some(played) = played else {
        job.findings.add(Finding::Record { at: at.clone(), what: "it has no records".to_owned() });
        return None;
    };

    check_replayed_hand(job, replay, at, stored, &played);
    Some((played, events))
}

/// Checks that a record's times are in order, and compares its origin with its row.
fn check_hand_record_origin(
    job: &mut ReplayJob<'_>,
    at: &FindingLocation,
    timelines: &mut [Timelines; 2],
    record: &HandRecord,
    row: &StoredRecord,
) {
    let times = [record.origin.at, row.stored_at];
    job.notes.times.check_order(job.findings, at, timelines, times, |order, time| order.check_hand_time(record, time));
    job.notes.times.compare_origin(job.inputs, job.findings, at, &record.origin, row);
}

/// Compares a hand's stored number, ID and results with its replay, and notes the deal for later checks.
fn check_replayed_hand(
    job: &mut ReplayJob<'_>,
    replay: &mut TableReplay<'_>,
    at: &FindingLocation,
    stored: &AuditedHand,
    played: &PlayedHand,
) {
    job.findings.compare_stored_value(at, "the number", &stored.number, &played.hand.number());
    check_hand_id_timestamp(job.findings, at, stored, played);
    job.notes.exclusions.note_deal(job.shared.staff, at, played.hand.opening(), played.log.began_at);
    replay.deals_in_stops.note_deal_in_stop(job.shared.stops, at, played.log.began_at);
    job.findings.coverage().scripted_hands += u64::from(played.hand.opening().bond.origin == DeckOrigin::Scripted);

    compare_results(job.findings, at, stored, played);
}

/// Rebuilds a table after an invalid hand. Applies the hand's stored results to its starting stacks, or to the table's
/// previous stacks if the starting stacks are unknown.
fn rebuild_table_after_bad_hand(before: &Table, stored: &AuditedHand, played: Option<&PlayedHand>) -> Table {
    let mut chips = *before.chips();
    for dealt in played.iter().flat_map(|played| &played.hand.opening().dealt_in) {
        chips.seats[dealt.seat] = dealt.stack;
    }
    for result in &stored.results {
        chips.seats[result.seat] = checked_add_or_zero(chips.seats[result.seat], result.gain());
        chips.rake = checked_add_or_zero(chips.rake, result.rake.units());
    }
    Table::restore(before.state().clone(), chips, stored.number, Hand::default())
}

/// Adds `more` to `chips`, or returns zero if damaged amounts put the sum out of range. The final balance check then
/// reports the difference.
pub(super) fn checked_add_or_zero(chips: Chips, more: i64) -> Chips {
    chips.units().checked_add(more).and_then(Chips::new).unwrap_or_default()
}
