//! Compares the responses of two runs. They may differ only in cards that their viewer is allowed to see.

use std::collections::BTreeMap;

use razz_dealer::pb;
use serde_json::Value;
use support::low_cards;

use super::body::{Answer, Body};
use super::play::{KEYED, opens};
use super::signed;

/// What a viewer may see of other players' cards, according to the latest hand that the viewer received.
#[derive(Clone, Default)]
struct Sight {
    /// The seats whose hands were mucked.
    mucked: Vec<i32>,
    /// Whether the deck is public.
    opened: bool,
}

type Known = BTreeMap<String, Sight>;

/// The indices of the down cards among a player's cards.
const DOWN: [usize; 3] = [0, 1, 6];

/// Returns all forbidden differences between the runs. Also reports responses with a wrong `confidential` flag, and
/// lows that do not follow from the visible cards.
pub fn leaks(one: &[Answer], other: &[Answer]) -> Vec<String> {
    let mut found = Vec::new();
    let mut known = [Known::new(), Known::new()];
    if one.len() != other.len() {
        found.push(format!("answers: {} and {}", one.len(), other.len()));
    }
    for (place, pair) in one.iter().zip(other).enumerate() {
        let name = || format!("answer {place} ({}, {})", pair.0.viewer, pair.0.what);
        let blanked = [blank(pair.0, &mut known[0]), blank(pair.1, &mut known[1])];
        if (&pair.0.viewer, pair.0.what) != (&pair.1.viewer, pair.1.what) || blanked[0] != blanked[1] {
            found.push(format!("{}: it differs: {blanked:?}", name()));
        }
        let hands = [pair.0, pair.1].into_iter().filter_map(|answer| answer.body.hand());
        found.extend(hands.clone().filter_map(low_cards::mismatch).map(|fault| format!("{}: {fault}", name())));
        let wrong = hands.filter(|hand| hand.confidential != has_secrets(hand));
        found.extend(wrong.map(|hand| format!("{}: confidential is {}", name(), hand.confidential)));
    }
    found
}

fn is_opened(hand: &pb::Hand) -> bool {
    opens(hand.hand_number) && hand.status() == pb::HandStatus::Settled
}

/// Returns whether `hand` contains down cards that are not public.
fn has_secrets(hand: &pb::Hand) -> bool {
    let is_secret = |player: &pb::HandPlayer| {
        let mut down = DOWN.into_iter().filter_map(|place| player.cards.get(place));
        player.status() != pb::HandPlayerStatus::Shown && down.any(|card| card != "??")
    };
    hand.players.iter().any(|player| !player.sealed_cards.is_empty() || !is_opened(hand) && is_secret(player))
}

/// Returns the response body with two things masked: the bytes that may differ between runs, and the hidden cards that
/// the viewer may see.
fn blank(answer: &Answer, known: &mut Known) -> Body {
    let (viewer, mut body) = (answer.viewer.as_str(), answer.body.clone());
    if let Some(hand) = body.hand() {
        known.insert(viewer.to_owned(), sight(hand));
    }
    match &mut body {
        Body::Error(_) => {}
        Body::Hand(hand) => blank_hand(hand, viewer),
        Body::Table(table) => blank_table(table, viewer),
        Body::TableStream(heard) => {
            let table = heard.table.as_mut().expect("a table");
            blank_events(&mut heard.events, table.hand.as_ref(), viewer);
            blank_table(table, viewer);
            // The resume token contains record hashes, which differ between the runs.
            erase_text(&mut heard.resume_token);
        }
        Body::HandStream(heard) => {
            blank_events(&mut heard.events, heard.hand.as_ref(), viewer);
            blank_hand(heard.hand.as_mut().expect("a hand"), viewer);
            erase_text(&mut heard.resume_token);
        }
        Body::History(history) => {
            blank_events(&mut history.events, history.hand.as_ref(), viewer);
            blank_hand(history.hand.as_mut().expect("a hand"), viewer);
        }
        Body::Hands(list) => {
            list.next_page_token.clear();
            list.hands.iter_mut().for_each(blank_summary);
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
        Body::Export(text) => *text = blank_export(text),
        Body::Entry(entry) => signed::blank_entry(entry),
        Body::Checkpoint(checkpoint) => signed::blank_checkpoint(checkpoint),
        Body::Evidence(file, _) => signed::blank_evidence(file, |seat| may_see(viewer, seat, &known[viewer])),
        Body::Records(records) => signed::blank_records(records),
        Body::Openings(openings) => signed::blank_openings(openings),
    }
    body
}

pub fn blank_summary(hand: &mut pb::HandSummary) {
    hand.hand_id = without_time(&hand.hand_id);
    (hand.start_time, hand.end_time) = (None, None);
}

/// Returns an exported hand without its times, IDs and hashes.
fn blank_export(text: &str) -> String {
    if let Ok(mut json) = serde_json::from_str(text) {
        blank_json(&mut json);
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

fn blank_json(value: &mut Value) {
    const DIFFERENT: [&str; 7] = ["handId", "startTime", "endTime", "time", "deckRoot", "recordHash", "sealedCards"];
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !DIFFERENT.contains(&name.as_str()));
            fields.values_mut().for_each(blank_json);
        }
        Value::Array(values) => values.iter_mut().for_each(blank_json),
        _ => {}
    }
}

fn blank_table(table: &mut pb::Table, viewer: &str) {
    if let Some(hand) = &mut table.hand {
        blank_hand(hand, viewer);
    }
    table.create_time = None;
    erase(&mut table.record_hash);
}

fn sight(hand: &pb::Hand) -> Sight {
    let over = matches!(hand.status(), pb::HandStatus::PlayedOut | pb::HandStatus::Settled);
    let mucked = hand.players.iter().filter(|player| over && player.status() == pb::HandPlayerStatus::Mucked);
    Sight { mucked: mucked.map(|player| player.seat).collect(), opened: is_opened(hand) }
}

fn blank_hand(hand: &mut pb::Hand, viewer: &str) {
    let sight = sight(hand);
    hand.hand_id = without_time(&hand.hand_id);
    erase(&mut hand.deck_root);
    erase(&mut hand.record_hash);
    for time in [&mut hand.start_time, &mut hand.end_time, &mut hand.settle_time] {
        *time = time.map(|_| prost_types::Timestamp::default());
    }
    for player in &mut hand.players {
        erase(&mut player.sealed_cards);
        if player.status() != pb::HandPlayerStatus::Shown && may_see(viewer, player.seat, &sight) {
            let down = player.cards.iter_mut().enumerate().filter(|(place, _)| DOWN.contains(place));
            down.for_each(|(_, card)| "??".clone_into(card));
            player.best_hand.clear();
            player.low_cards.clear();
        }
    }
}

/// Removes the timestamps, and masks the cards dealt to seats whose down cards the viewer may see. The up cards of
/// those seats are still compared as part of the hand.
fn blank_events(events: &mut [pb::GameEvent], hand: Option<&pb::Hand>, viewer: &str) {
    let shown = |seat: i32| {
        let player = hand.iter().flat_map(|hand| &hand.players).find(|player| player.seat == seat);
        player.is_some_and(|player| player.status() == pb::HandPlayerStatus::Shown)
    };
    let sight = hand.map(sight).unwrap_or_default();
    for event in events {
        event.time = None;
        if event.r#type() == pb::GameEventType::CardsDealt && !shown(event.seat) && may_see(viewer, event.seat, &sight)
        {
            // The event's text lists the same cards.
            event.text.clear();
            event.cards.iter_mut().for_each(|card| "??".clone_into(card));
        }
    }
}

/// Returns whether `viewer` may see the down cards of `seat` unsealed.
fn may_see(viewer: &str, seat: i32, sight: &Sight) -> bool {
    let own = viewer.strip_prefix("player ").and_then(|own| own.parse().ok());
    let has_key = own == Some(KEYED) || seat == KEYED;
    let told = own.is_some() && !has_key && (own == Some(seat) || sight.mucked.contains(&seat));
    sight.opened || told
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
