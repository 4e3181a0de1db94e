//! Checks a single hand: its records, its card proofs and its players' results.

use super::conduct::ActivitySinceDeal;
use super::context::{Audit, format_list};
use super::{Finding, FindingLocation};
use crate::engine::{DeckOrigin, Event, Hand, Outcome, TableState};
use crate::ledger::{PlayerResult, results};
use crate::record::{HandRecord, OpenDeck, Stream, Tip};
use crate::replay::{CutCheck, HandCards, PlayedHand};
use crate::store::{AuditedHand, StoredRecord};

impl Audit<'_> {
    /// Replays and checks a table's next hand, and returns the hand with its events. Returns `None` if the hand has no
    /// records, or if one of them cannot be replayed.
    pub(super) fn replay_hand(
        &mut self,
        at: &FindingLocation,
        stored: &AuditedHand,
        table: Option<&TableState>,
        activity: &mut ActivitySinceDeal,
    ) -> Option<(PlayedHand, Vec<Event>)> {
        let previous_activity = self.begin_next_hand(activity, stored.number, table);

        // The hand's first record initialises `played`, `cards` and `cut_check`.
        let mut played: Option<PlayedHand> = None;
        let mut cards: Option<HandCards> = None;
        let mut cut_check = None;
        let mut events = Vec::new();

        for row in &stored.records {
            self.count_record();
            let previous_tip = played.as_ref().map_or(Tip::default(), |played| played.log.tip);
            let was_over = played.as_ref().is_some_and(|played| played.hand.is_played_out());
            let at = at.record(row.record.seq);

            // An invalid record ends the replay. Misconduct in a valid record is only reported, further below.
            let applied = match &mut played {
                Some(played) => played.inspect_and_apply_record(&row.record, |hand, record| {
                    activity.check_hand_record(&at, hand, record)
                }),
                // The first record begins the hand, and sets `played`.
                None => PlayedHand::begin(stored.id, &row.record).map(|(new_hand, record)| {
                    played = Some(new_hand);
                    let conduct_result = check_first_record_conduct(&at, &record, table, &previous_activity, activity);
                    (record, conduct_result)
                }),
            };
            let (record, conduct_result) = match applied {
                Ok(applied) => applied,
                Err(invalid) => {
                    self.report_invalid_record(&at, &Stream::Hand(stored.id), previous_tip, &row.record, invalid);
                    return None;
                }
            };

            // `played` is set by now. The first record also starts the checks of the cut and of the cards.
            let hand = &played.as_ref()?.hand;
            let cut_result = cut_check
                .get_or_insert_with(|| CutCheck::new(row.record.hash, hand.opening()))
                .check_events(&record.events);
            activity.observe_hand_record(hand, &record);
            self.check_hand_record_origin(&at, activity, &record, row);

            match &mut cards {
                Some(cards) => cards.take(&record),
                None => cards = HandCards::begin(stored.id, &record),
            }
            let proof_result = check_card_proof(hand, was_over, &record, cards.as_ref());
            if let Err(what) = proof_result.and(cut_result).and(conduct_result) {
                self.add_finding(Finding::Replay { at, what });
            }
            events.extend(record.events);
        }

        let Some(played) = played else {
            self.add_finding(Finding::Record { at: at.clone(), what: "it has no records".to_owned() });
            return None;
        };

        self.check_replayed_hand(at, stored, &played);
        Some((played, events))
    }

    /// Checks that a record's times are in order, and compares its origin with its row.
    fn check_hand_record_origin(
        &mut self,
        at: &FindingLocation,
        activity: &mut ActivitySinceDeal,
        record: &HandRecord,
        row: &StoredRecord,
    ) {
        let times = [record.origin.at, row.stored_at];
        self.check_order(at, &mut activity.order, times, |order, time| order.check_hand_time(record, time));
        self.compare_origin(at, &record.origin, row);
    }

    /// Compares a hand's stored number, ID and results with its replay, and notes the deal for later checks.
    fn check_replayed_hand(&mut self, at: &FindingLocation, stored: &AuditedHand, played: &PlayedHand) {
        self.compare_stored_value(at, "the number", &stored.number, &played.hand.number());
        self.check_hand_id_timestamp(at, stored, played);
        self.note_deal(at, played.hand.opening(), played.log.began_at);
        self.note_deal_in_stop(at, played.log.began_at);
        self.report.coverage.scripted_hands += u64::from(played.hand.opening().bond.origin == DeckOrigin::Scripted);

        // Skip the results if the replayed hand is still open, because the hand may have ended between reading its
        // records and reading its results.
        if !played.hand.is_open() {
            let expected = results(&played.hand);
            if stored.results != expected {
                let only_stored = describe_unmatched_results(&stored.results, &expected);
                let only_expected = describe_unmatched_results(&expected, &stored.results);
                self.compare_stored_value(at, "the result", &only_stored, &only_expected);
            }
        }
    }
}

/// Checks the conduct in a hand's first record. The deal is judged by `previous_activity`, which led up to it.
fn check_first_record_conduct(
    at: &FindingLocation,
    record: &HandRecord,
    table: Option<&TableState>,
    previous_activity: &ActivitySinceDeal,
    activity: &mut ActivitySinceDeal,
) -> Result<(), String> {
    let deal_result = table.map_or(Ok(()), |table| previous_activity.check_deal(table, record));
    activity.check_hand_record(at, &Hand::default(), record).and(deal_result)
}

/// Checks that a record has a valid card proof where one is required, and no proof elsewhere. The record must already
/// have been applied to `hand` and `cards`.
fn check_card_proof(hand: &Hand, was_over: bool, record: &HandRecord, cards: Option<&HandCards>) -> Result<(), String> {
    let ends = hand.is_played_out() && !was_over;
    if !record.proof.nodes.is_empty() && !ends {
        return Err("it has a proof of the cards, but it does not end the play".to_owned());
    }

    let settles = record.events.iter().any(|event| matches!(event, Event::HandSettled { .. }));
    if record.proof.deck.is_some() && !(settles && hand.opening().settings.open_decks) {
        return Err("it opens the deck, but the settings do not allow it".to_owned());
    }

    let is_scripted = hand.opening().bond.origin == DeckOrigin::Scripted;
    if record.proof.deck.as_ref().is_some_and(|deck| matches!(deck, OpenDeck::Script { .. }) != is_scripted) {
        return Err("the deck was not made as the first record says".to_owned());
    }

    let cards = cards.ok_or("it does not open a hand")?;
    if !record.proof.nodes.is_empty() || record.proof.deck.is_some() {
        cards.verify(record).map_err(|why| format!("the proof of the cards does not hold: {why}"))?;
    }

    // A voided hand needs no proof, because the dealer can void a hand without having the key to its deck.
    let is_voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
    if ends && !is_voided && record.proof.nodes.is_empty() {
        return Err("the play ends without the proof of the cards".to_owned());
    }
    Ok(())
}

/// Describes the entries of `results` that are missing from `others`.
fn describe_unmatched_results(results: &[PlayerResult], others: &[PlayerResult]) -> String {
    let describe = |result: &PlayerResult| {
        let PlayerResult { player, seat, put_in, won, rake } = result;
        format!("{put_in} put in, {won} won and {rake} of rake for {player} in seat {seat}")
    };
    format_list(results.iter().filter(|result| !others.contains(result)).map(describe))
}
