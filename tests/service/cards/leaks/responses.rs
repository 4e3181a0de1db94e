//! Compares the responses of two runs. They may differ only in cards that their viewer is allowed to see.

use std::collections::BTreeMap;

use razz_dealer::pb;
use serde_json::Value;
use support::low_cards;

use super::body::{Body, RecordedResponse};
use super::play::{KEYED_SEAT, has_open_deck};
use super::signed_log;

/// What a viewer may see of other players' cards, according to the latest hand that the viewer received.
#[derive(Clone, Default)]
struct Visibility {
    /// The seats whose hands were mucked.
    mucked: Vec<i32>,
    /// Whether the deck is public.
    opened: bool,
}

type VisibilityByViewer = BTreeMap<String, Visibility>;

/// The indices of the down cards among a player's cards.
const DOWN_CARDS: [usize; 3] = [0, 1, 6];

/// Returns all forbidden differences between the runs. Also reports responses with a wrong `confidential` flag, and
/// lows that do not follow from the visible cards.
pub fn find_leaks(one: &[RecordedResponse], other: &[RecordedResponse]) -> Vec<String> {
    let mut found = Vec::new();
    let mut known = [VisibilityByViewer::new(), VisibilityByViewer::new()];
    if one.len() != other.len() {
        found.push(format!("answers: {} and {}", one.len(), other.len()));
    }

    for (place, pair) in one.iter().zip(other).enumerate() {
        let name = || format!("answer {place} ({}, {})", pair.0.viewer, pair.0.kind);
        let masked = [mask_response(pair.0, &mut known[0]), mask_response(pair.1, &mut known[1])];
        if (&pair.0.viewer, pair.0.kind) != (&pair.1.viewer, pair.1.kind) || masked[0] != masked[1] {
            found.push(format!("{}: it differs: {masked:?}", name()));
        }

        let hands = [pair.0, pair.1].into_iter().filter_map(|response| response.body.hand());
        found.extend(hands.clone().filter_map(low_cards::find_mismatch).map(|fault| format!("{}: {fault}", name())));
        let wrong = hands.filter(|hand| hand.confidential != has_secrets(hand));
        found.extend(wrong.map(|hand| format!("{}: confidential is {}", name(), hand.confidential)));
    }
    found
}

fn is_opened(hand: &pb::Hand) -> bool {
    has_open_deck(hand.hand_number) && hand.status() == pb::HandStatus::Settled
}

/// Returns whether `hand` contains down cards that are not public.
fn has_secrets(hand: &pb::Hand) -> bool {
    let is_secret = |player: &pb::HandPlayer| {
        let mut down = DOWN_CARDS.into_iter().filter_map(|place| player.cards.get(place));
        player.status() != pb::HandPlayerStatus::Shown && down.any(|card| card != "??")
    };
    hand.players.iter().any(|player| !player.sealed_cards.is_empty() || !is_opened(hand) && is_secret(player))
}

/// Returns the response body with two things masked: the bytes that may differ between runs, and the hidden cards that
/// the viewer may see.
fn mask_response(response: &RecordedResponse, known: &mut VisibilityByViewer) -> Body {
    let viewer = response.viewer.as_str();
    let mut body = response.body.clone();
    if let Some(hand) = body.hand() {
        known.insert(viewer.to_owned(), visibility_of(hand));
    }

    match &mut body {
        Body::Error(_) => {}
        Body::Hand(hand) => mask_hand(hand, viewer),
        Body::Table(table) => mask_table(table, viewer),
        Body::TableStream(update) => {
            let table = update.table.as_mut().expect("a table");
            mask_events(&mut update.events, table.hand.as_ref(), viewer);
            mask_table(table, viewer);
            // The resume token contains record hashes, which differ between the runs.
            erase_text(&mut update.resume_token);
        }
        Body::HandStream(update) => {
            mask_events(&mut update.events, update.hand.as_ref(), viewer);
            mask_hand(update.hand.as_mut().expect("a hand"), viewer);
            erase_text(&mut update.resume_token);
        }
        Body::History(history) => {
            mask_events(&mut history.events, history.hand.as_ref(), viewer);
            mask_hand(history.hand.as_mut().expect("a hand"), viewer);
        }
        Body::Hands(list) => {
            list.next_page_token.clear();
            list.hands.iter_mut().for_each(mask_summary);
        }
        Body::Proofs(proofs) => {
            proofs.hand_id = without_time(&proofs.hand_id);
            erase(&mut proofs.commitment.get_or_insert_default().deck_root);
            erase(&mut proofs.sealed_cards);
            for card in &mut proofs.cards {
                erase(&mut card.salt);
                card.path.iter_mut().for_each(|node| erase(node));
                if may_see(viewer, card.seat, &known[viewer]) {
                    "??".clone_into(&mut card.card);
                }
            }
        }
        Body::Export(text) => *text = mask_export(text),
        Body::Entry(entry) => signed_log::mask_entry(entry),
        Body::Checkpoint(checkpoint) => signed_log::mask_checkpoint(checkpoint),
        Body::Evidence(file, _) => signed_log::mask_evidence(file, |seat| may_see(viewer, seat, &known[viewer])),
        Body::Records(records) => signed_log::mask_records(records),
        Body::Openings(openings) => signed_log::mask_openings(openings),
    }
    body
}

pub fn mask_summary(hand: &mut pb::HandSummary) {
    hand.hand_id = without_time(&hand.hand_id);
    (hand.start_time, hand.end_time) = (None, None);
}

/// Returns an exported hand without its times, IDs and hashes.
fn mask_export(text: &str) -> String {
    if let Ok(mut json) = serde_json::from_str(text) {
        mask_json(&mut json);
        return json.to_string();
    }

    if text.starts_with("hand_id,") {
        let timed = |column: &usize| [0, 3, 4].contains(column);
        let cells = text.lines().skip(1).flat_map(|line| line.split(',').enumerate());
        return cells.filter(|(column, _)| !timed(column)).map(|(_, cell)| cell).collect::<Vec<_>>().join(",");
    }

    let timed = ["PokerStars Hand", "[", "hand =", "year =", "month =", "day =", "time ="];
    let lines = text.lines().filter(|line| !timed.iter().any(|start| line.starts_with(start)));
    lines.collect::<Vec<_>>().join("\n")
}

fn mask_json(value: &mut Value) {
    const DIFFERENT: [&str; 7] = ["handId", "startTime", "endTime", "time", "deckRoot", "recordHash", "sealedCards"];
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !DIFFERENT.contains(&name.as_str()));
            fields.values_mut().for_each(mask_json);
        }
        Value::Array(values) => values.iter_mut().for_each(mask_json),
        _ => {}
    }
}

fn mask_table(table: &mut pb::Table, viewer: &str) {
    if let Some(hand) = &mut table.hand {
        mask_hand(hand, viewer);
    }
    table.create_time = None;
    erase(&mut table.record_hash);
}

fn visibility_of(hand: &pb::Hand) -> Visibility {
    let has_ended = matches!(hand.status(), pb::HandStatus::PlayedOut | pb::HandStatus::Settled);
    let mucked = hand.players.iter().filter(|player| has_ended && player.status() == pb::HandPlayerStatus::Mucked);
    Visibility { mucked: mucked.map(|player| player.seat).collect(), opened: is_opened(hand) }
}

fn mask_hand(hand: &mut pb::Hand, viewer: &str) {
    let visibility = visibility_of(hand);
    hand.hand_id = without_time(&hand.hand_id);
    erase(&mut hand.deck_root);
    erase(&mut hand.record_hash);
    for time in [&mut hand.start_time, &mut hand.end_time, &mut hand.settle_time] {
        *time = time.map(|_| prost_types::Timestamp::default());
    }

    for player in &mut hand.players {
        erase(&mut player.sealed_cards);
        if player.status() != pb::HandPlayerStatus::Shown && may_see(viewer, player.seat, &visibility) {
            let down = player.cards.iter_mut().enumerate().filter(|(place, _)| DOWN_CARDS.contains(place));
            down.for_each(|(_, card)| "??".clone_into(card));
            player.best_hand.clear();
            player.low_rank = 0;
            player.low_cards.clear();
        }
    }
}

/// Removes the timestamps, and masks the cards dealt to seats whose down cards the viewer may see. The up cards of
/// those seats are still compared as part of the hand.
fn mask_events(events: &mut [pb::GameEvent], hand: Option<&pb::Hand>, viewer: &str) {
    let shown = |seat: i32| {
        let player = hand.iter().flat_map(|hand| &hand.players).find(|player| player.seat == seat);
        player.is_some_and(|player| player.status() == pb::HandPlayerStatus::Shown)
    };
    let visibility = hand.map_or_default(visibility_of);

    for event in events {
        event.time = None;
        if event.r#type() == pb::GameEventType::CardsDealt
            && !shown(event.seat)
            && may_see(viewer, event.seat, &visibility)
        {
            // The event's text lists the same cards.
            event.text.clear();
            event.cards.iter_mut().for_each(|card| "??".clone_into(card));
        }
    }
}

/// Returns whether `viewer` may see the down cards of `seat` unsealed.
fn may_see(viewer: &str, seat: i32, visibility: &Visibility) -> bool {
    let own = viewer.strip_prefix("player ").and_then(|own| own.parse().ok());
    let has_key = own == Some(KEYED_SEAT) || seat == KEYED_SEAT;
    let is_allowed = own.is_some() && !has_key && (own == Some(seat) || visibility.mucked.contains(&seat));
    visibility.opened || is_allowed
}

/// Strips the creation time from the start of a hand ID. On Postgres, that time comes from the database server's clock.
pub fn without_time(hand_id: &str) -> String {
    hand_id[13..].to_owned()
}

/// Zeroes the bytes, so that only their length is compared.
pub fn erase(bytes: &mut [u8]) {
    bytes.fill(0);
}

/// Replaces a string with its length.
pub fn erase_text(text: &mut String) {
    *text = text.len().to_string();
}
