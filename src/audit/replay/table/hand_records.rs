//! Replays the records of one hand, and calls the checks on each record and on the whole hand.

use super::state::TableReplay;
use crate::audit::checks::card_proofs::check_card_proof;
use crate::audit::checks::chips::compare_results;
use crate::audit::checks::conduct::{begin_next_hand, check_first_record_conduct};
use crate::audit::checks::decks::contents::HandDeck;
use crate::audit::checks::times::{Timelines, check_hand_id_timestamp};
use crate::audit::data::{Finding, FindingLocation};
use crate::audit::replay::job::ReplayJob;
use crate::engine::{DeckOrigin, Event, Hand};
use crate::record::{HandRecord, Stream, Tip};
use crate::replay::{CutCheck, HandCards, PlayedHand};
use crate::store::{AuditedHand, StoredRecord};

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
