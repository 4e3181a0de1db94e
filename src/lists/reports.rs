//! The columns of the reports.

use super::Cell::{self, Absent, Ids, Integer, Real, TableName};
use super::{Column, export_column, visible_column};
use crate::pb;

type RakeColumn = Column<pb::RakeReportRow>;

const HANDS: RakeColumn = visible_column("hand_count", "Hands", |row| Integer(row.hand_count));
const RAKE: RakeColumn = visible_column("rake", "Rake", |row| Integer(row.rake));
pub(crate) const RAKE_BY_DAY: &[RakeColumn] = &[visible_column("day", "Day", |row| Cell::text(&row.day)), HANDS, RAKE];
pub(crate) const RAKE_BY_PLAYER: &[RakeColumn] =
    &[visible_column("player_id", "Player", |row| Cell::text(&row.player_id)), HANDS, RAKE];
pub(crate) const RAKE_BY_TABLE: &[RakeColumn] = &[
    export_column("table_id", |row| Cell::text(&row.table_id)),
    visible_column("table_name", "Table", |row| TableName(row.table_id.clone())),
    HANDS,
    RAKE,
    visible_column("uncollected_rake", "Uncollected now", |row| Integer(row.uncollected_rake)),
];

pub(crate) const SESSIONS: &[Column<pb::PlayerSession>] = &[
    export_column("player_id", |session| Cell::text(&session.player_id)),
    visible_column("start_time", "Sat down", |session| Cell::time(session.start_time)),
    visible_column("end_time", "Left", |session| Cell::time(session.end_time)),
    export_column("table_id", |session| Cell::text(&session.table_id)),
    visible_column("table_name", "Table", |session| TableName(session.table_id.clone())),
    visible_column("hand_count", "Hands", |session| Integer(session.hand_count)),
    visible_column("bought_in", "Bought in", |session| Integer(session.bought_in)),
    // Leave the cell empty while the player is still seated, because a zero would suggest that they lost everything.
    visible_column("cashed_out", "Cashed out", |session| {
        session.end_time.map_or(Absent, |_| Integer(session.cashed_out))
    }),
    visible_column("rake", "Rake", |session| Integer(session.rake)),
    visible_column("result", "Result", |session| Integer(session.result)),
];

pub(crate) const SHARED_HANDS: &[Column<pb::SharedHand>] = &[
    visible_column("hand_id", "Id", |hand| Cell::text(&hand.hand_id)),
    visible_column("end_time", "Settled", |hand| Cell::time(hand.end_time)),
    export_column("table_id", |hand| Cell::text(&hand.table_id)),
    visible_column("table_name", "Table", |hand| TableName(hand.table_id.clone())),
    visible_column("hand_number", "Hand", |hand| Integer(hand.hand_number.into())),
    visible_column("net_flow", "Net flow", |hand| Integer(hand.net_flow)),
];

pub(crate) const RESULTS: &[Column<pb::PlayerResult>] = &[
    visible_column("player_id", "Player", |row| Cell::text(&row.player_id)),
    visible_column("display_name", "Name", |row| Cell::text(&row.display_name)),
    visible_column("hand_count", "Hands", |row| Integer(row.hand_count)),
    visible_column("bought_in", "Bought in", |row| Integer(row.bought_in)),
    visible_column("cashed_out", "Cashed out", |row| Integer(row.cashed_out)),
    visible_column("rake", "Rake", |row| Integer(row.rake)),
    visible_column("result", "Result", |row| Integer(row.result)),
];

pub(crate) const QUICK_LOSSES: &[Column<pb::QuickLoss>] = &[
    export_column("player_id", |loss| Cell::text(&loss.player_id)),
    export_column("receiver_ids", |loss| Ids(loss.receiver_ids.clone())),
    export_column("start_time", |loss| Cell::time(loss.start_time)),
    export_column("end_time", |loss| Cell::time(loss.end_time)),
    export_column("hand_count", |loss| Integer(loss.hand_count)),
    export_column("bought_in", |loss| Integer(loss.bought_in)),
    export_column("chips_lost", |loss| Integer(loss.chips_lost)),
    export_column("small_bets_lost", |loss| Real(loss.small_bets_lost)),
    export_column("receiver_share", |loss| Real(loss.receiver_share)),
    export_column("steadiness", |loss| Real(loss.steadiness)),
    export_column("hand_ids", |loss| Ids(loss.hand_ids.clone())),
];

pub(crate) const SUSPICIONS: &[Column<(pb::PlayerPair, pb::Suspicion)>] = &[
    export_column("player_id", |(pair, _)| Cell::text(&pair.player_id)),
    export_column("other_player_id", |(pair, _)| Cell::text(&pair.other_player_id)),
    export_column("shared_hand_count", |(pair, _)| Integer(pair.hand_count)),
    export_column("net_flow", |(pair, _)| Integer(pair.net_flow)),
    export_column("type", |(_, suspicion)| Cell::text(suspicion_key_and_label(suspicion).0)),
    export_column("value", |(_, suspicion)| Real(suspicion.value)),
    export_column("usual_value", |(_, suspicion)| Real(suspicion.usual_value)),
    export_column("hand_count", |(_, suspicion)| Integer(suspicion.hand_count)),
    export_column("chance", |(_, suspicion)| Real(suspicion.chance)),
    export_column("text", |(_, suspicion)| Cell::text(&suspicion.text)),
    export_column("hand_ids", |(_, suspicion)| Ids(suspicion.hand_ids.clone())),
];

/// Returns one row of [`SUSPICIONS`] for each suspicion against a pair of players.
pub(crate) fn suspicion_rows(mut pair: pb::PlayerPair) -> Vec<(pb::PlayerPair, pb::Suspicion)> {
    std::mem::take(&mut pair.suspicions).into_iter().map(|suspicion| (pair.clone(), suspicion)).collect()
}

pub(crate) fn suspicion_key_and_label(suspicion: &pb::Suspicion) -> (&'static str, &'static str) {
    match suspicion.r#type() {
        pb::SuspicionType::ChipDumping => ("chip_dumping", "Possible chip dumping"),
        pb::SuspicionType::SoftPlay => ("soft_play", "Possible soft play"),
        pb::SuspicionType::Unspecified => ("unknown", "Unusual play"),
    }
}
