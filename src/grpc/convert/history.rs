//! Converts past hands into API messages, and parses the filters and page tokens of requests that list hands.

use super::event::{actor_to_proto, event_to_proto};
use super::fields::{BadRequest, ValidateAll, parse_player_id, parse_uuid};
use super::hand::hand_to_proto;
use super::pages::{decode_token, encode_token, parse_currencies, parse_optional, parse_timestamp};
use super::scalars::{chips_to_i64, seat_number};
use crate::dealer::{HandActors, HandHistory, ListedHand};
use crate::ledger::{HandId, TableId};
use crate::pb;
use crate::store::HandQuery;

pub fn parse_hand_filter(filter: Option<&pb::HandFilter>) -> Result<HandQuery, BadRequest> {
    let Some(filter) = filter else { return Ok(HandQuery::default()) };
    let time = |field, time: Option<&prost_types::Timestamp>| time.map(|time| parse_timestamp(field, time)).transpose();
    let (player, table, from, until, currencies) = (
        parse_optional(&filter.player_id, |text| parse_player_id("filter.player_id", text)),
        parse_optional(&filter.table_id, |text| parse_uuid("filter.table_id", text).map(TableId)),
        time("filter.start_time", filter.start_time.as_ref()),
        time("filter.end_time", filter.end_time.as_ref()),
        parse_currencies("filter.", &filter.currency, filter.all_currencies),
    )
        .all()?;
    Ok(HandQuery { player, table, from, until, currencies })
}

/// Decodes a page token into the ID of the hand after which the page starts.
pub fn decode_hand_token(token: &str) -> Result<Option<HandId>, BadRequest> {
    parse_optional(token, |token| decode_token::<16>(token, 'h').map(HandId))
}

/// Encodes the token of the page that starts after `hand`.
pub fn encode_hand_token(hand: HandId) -> String {
    encode_token('h', &hand.0)
}

pub fn hand_summary(listed: &ListedHand) -> pb::HandSummary {
    let hand = hand_to_proto(&listed.hand);
    let is_settled = hand.status() == pb::HandStatus::Settled;
    // A voided hand has no pot, because all chips were returned.
    let (total_pot, result) = match hand.status() {
        pb::HandStatus::Voided => (0, format!("The hand was voided: {}", hand.void_reason)),
        _ => (hand.total_pot, hand.result),
    };

    let players = listed.results.iter().map(|result| {
        let seat = seat_number(result.seat);
        let player = hand.players.iter().find(|player| player.seat == seat);
        // The up cards of a player who has mucked can make a low too, but it is not their hand.
        let shown = player.filter(|player| is_settled && player.status() == pb::HandPlayerStatus::Shown);
        pb::HandSummaryPlayer {
            seat,
            player_id: result.player.to_string(),
            display_name: player.map_or_default(|player| player.display_name.clone()),
            paid_in: chips_to_i64(result.put_in),
            won: chips_to_i64(result.won),
            rake: chips_to_i64(result.rake),
            best_hand: shown.map_or_default(|player| player.best_hand.clone()),
            low_rank: shown.map_or(0, |player| player.low_rank),
        }
    });

    pb::HandSummary {
        hand_id: hand.hand_id,
        table_id: hand.table_id,
        hand_number: hand.hand_number,
        status: hand.status,
        stakes: hand.stakes,
        start_time: hand.start_time,
        end_time: hand.end_time,
        total_pot,
        rake: hand.rake,
        result,
        currency: hand.currency,
        players: players.collect(),
        voided_by: None,
    }
}

/// Builds the `GetHandHistory` response: a hand and all its events.
pub fn hand_history(history: &HandHistory) -> pb::GetHandHistoryResponse {
    pb::GetHandHistoryResponse {
        hand: Some(hand_to_proto(&history.hand)),
        events: history.events.iter().map(|game_event| event_to_proto(game_event, &history.known)).collect(),
        rules: Some(pb::house_rules(history.played.rules())),
    }
}

/// Like [`hand_history`], but adds who requested each event. Only auditors and operators see this.
pub fn history_with_actors(history: &HandHistory, actors: &HandActors) -> pb::GetHandHistoryResponse {
    let mut response = hand_history(history);
    for (index, event) in response.events.iter_mut().enumerate() {
        event.actor = actors.events.get(&index).map(actor_to_proto);
        if event.r#type() == pb::GameEventType::DeckCut {
            event.cut_actors = actors.cuts.values().map(actor_to_proto).collect();
        }
    }
    response
}
