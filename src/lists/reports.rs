//! The columns of the reports.

use super::Cell::{self, Absent, Ids, Integer, Real, TableName};
use super::{Column, detail, shown};
use crate::pb;

type RakeColumn = Column<pb::RakeReportRow>;

const HANDS: RakeColumn = shown("hand_count", "Hands", |row| Integer(row.hand_count));
const RAKE: RakeColumn = shown("rake", "Rake", |row| Integer(row.rake));
pub(crate) const RAKE_BY_DAY: &[RakeColumn] = &[shown("day", "Day", |row| Cell::text(&row.day)), HANDS, RAKE];
pub(crate) const RAKE_BY_PLAYER: &[RakeColumn] =
    &[shown("player_id", "Player", |row| Cell::text(&row.player_id)), HANDS, RAKE];
pub(crate) const RAKE_BY_TABLE: &[RakeColumn] = &[
    detail("table_id", |row| Cell::text(&row.table_id)),
    shown("table_name", "Table", |row| TableName(row.table_id.clone())),
    HANDS,
    RAKE,
    shown("uncollected_rake", "Uncollected now", |row| Integer(row.uncollected_rake)),
];

pub(crate) const SESSIONS: &[Column<pb::PlayerSession>] = &[
    detail("player_id", |session| Cell::text(&session.player_id)),
    shown("start_time", "Sat down", |session| Cell::time(session.start_time)),
    shown("end_time", "Left", |session| Cell::time(session.end_time)),
    detail("table_id", |session| Cell::text(&session.table_id)),
    shown("table_name", "Table", |session| TableName(session.table_id.clone())),
    shown("hand_count", "Hands", |session| Integer(session.hand_count)),
    shown("bought_in", "Bought in", |session| Integer(session.bought_in)),
    // Leave the cell empty while the player is still seated, because a zero would suggest that they lost everything.
    shown("cashed_out", "Cashed out", |session| session.end_time.map_or(Absent, |_| Integer(session.cashed_out))),
    shown("rake", "Rake", |session| Integer(session.rake)),
    shown("result", "Result", |session| Integer(session.result)),
];

pub(crate) const SHARED_HANDS: &[Column<pb::SharedHand>] = &[
    shown("hand_id", "Id", |hand| Cell::text(&hand.hand_id)),
    shown("end_time", "Settled", |hand| Cell::time(hand.end_time)),
    detail("table_id", |hand| Cell::text(&hand.table_id)),
    shown("table_name", "Table", |hand| TableName(hand.table_id.clone())),
    shown("hand_number", "Hand", |hand| Integer(hand.hand_number.into())),
    shown("net_flow", "Net flow", |hand| Integer(hand.net_flow)),
];

pub(crate) const RESULTS: &[Column<pb::PlayerResult>] = &[
    shown("player_id", "Player", |row| Cell::text(&row.player_id)),
    shown("display_name", "Name", |row| Cell::text(&row.display_name)),
    shown("hand_count", "Hands", |row| Integer(row.hand_count)),
    shown("bought_in", "Bought in", |row| Integer(row.bought_in)),
    shown("cashed_out", "Cashed out", |row| Integer(row.cashed_out)),
    shown("rake", "Rake", |row| Integer(row.rake)),
    shown("result", "Result", |row| Integer(row.result)),
];

pub(crate) const QUICK_LOSSES: &[Column<pb::QuickLoss>] = &[
    detail("player_id", |loss| Cell::text(&loss.player_id)),
    detail("receiver_ids", |loss| Ids(loss.receiver_ids.clone())),
    detail("start_time", |loss| Cell::time(loss.start_time)),
    detail("end_time", |loss| Cell::time(loss.end_time)),
    detail("hand_count", |loss| Integer(loss.hand_count)),
    detail("bought_in", |loss| Integer(loss.bought_in)),
    detail("chips_lost", |loss| Integer(loss.chips_lost)),
    detail("small_bets_lost", |loss| Real(loss.small_bets_lost)),
    detail("receiver_share", |loss| Real(loss.receiver_share)),
    detail("steadiness", |loss| Real(loss.steadiness)),
    detail("hand_ids", |loss| Ids(loss.hand_ids.clone())),
];

pub(crate) const SUSPICIONS: &[Column<(pb::PlayerPair, pb::Suspicion)>] = &[
    detail("player_id", |(pair, _)| Cell::text(&pair.player_id)),
    detail("other_player_id", |(pair, _)| Cell::text(&pair.other_player_id)),
    detail("shared_hand_count", |(pair, _)| Integer(pair.hand_count)),
    detail("net_flow", |(pair, _)| Integer(pair.net_flow)),
    detail("type", |(_, suspicion)| Cell::text(key_and_label(suspicion).0)),
    detail("value", |(_, suspicion)| Real(suspicion.value)),
    detail("usual_value", |(_, suspicion)| Real(suspicion.usual_value)),
    detail("hand_count", |(_, suspicion)| Integer(suspicion.hand_count)),
    detail("chance", |(_, suspicion)| Real(suspicion.chance)),
    detail("text", |(_, suspicion)| Cell::text(&suspicion.text)),
    detail("hand_ids", |(_, suspicion)| Ids(suspicion.hand_ids.clone())),
];

/// Expands a pair into one row of [`SUSPICIONS`] for each of its suspicions.
pub(crate) fn suspicions(mut pair: pb::PlayerPair) -> Vec<(pb::PlayerPair, pb::Suspicion)> {
    std::mem::take(&mut pair.suspicions).into_iter().map(|suspicion| (pair.clone(), suspicion)).collect()
}

pub(crate) fn key_and_label(suspicion: &pb::Suspicion) -> (&'static str, &'static str) {
    match suspicion.r#type() {
        pb::SuspicionType::ChipDumping => ("chip_dumping", "Possible chip dumping"),
        pb::SuspicionType::SoftPlay => ("soft_play", "Possible soft play"),
        pb::SuspicionType::Unspecified => ("unknown", "Unusual play"),
    }
}
