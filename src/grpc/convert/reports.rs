//! Parses the requests of `ReportService` and builds its responses.

use jiff::tz::TimeZone;
use prost_types::Timestamp;

use super::fields::{BadRequest, ValidateAll, invalid_field, parse_currency, parse_player_id, parse_table_id};
use super::pages::{decode_token, encode_token, parse_optional, parse_page_size, parse_timestamp};
use super::scalars::saturating_i32;
use crate::dealer::{ReportPage, ReportQuery, ResultsWithNames};
use crate::engine::{Micros, PlayerId};
use crate::ledger::TableId;
use crate::pb;
use crate::pb::timestamp;
use crate::reports::quick_losses::{QuickLoss, QuickLosses};
use crate::reports::suspicion::{Kind, Suspicion, SuspiciousPair, Verdict};
use crate::reports::{Coverage, Grouping, PairReport, Period, PlayerTotals, RakeReport, RakeRow, Session, SharedHand};
use crate::store::reports::saturating_i64;

/// Parses the request fields that all reports share.
pub fn parse_report_query(
    name: &str,
    times: [Option<Timestamp>; 2],
    size: i32,
    token: &str,
) -> Result<ReportQuery, BadRequest> {
    let (currency, [start, end], size, page) = (
        parse_currency("currency", name),
        parse_period(times),
        parse_page_size(size),
        parse_optional(token, decode_page_token),
    )
        .all()?;
    Ok(ReportQuery { currency, period: Period::new(start, end), page, size: size as usize })
}

pub(super) fn parse_period([start, end]: [Option<Timestamp>; 2]) -> Result<[Option<Micros>; 2], BadRequest> {
    let time = |field, time: Option<Timestamp>| time.map(|time| parse_timestamp(field, &time)).transpose();
    match (time("start_time", start), time("end_time", end)).all()? {
        (Some(start), Some(end)) if end < start => {
            Err(invalid_field("end_time", "a time that is not before start_time"))
        }
        (start, end) => Ok([start, end]),
    }
}

/// Decodes a report's page token, which has two or three parts separated by dots. They are the position in the report,
/// the generation (which changes whenever the reports are rebuilt), and the last table of the previous page.
fn decode_page_token(token: &str) -> Result<ReportPage, BadRequest> {
    let mut parts = token.splitn(3, '.');
    let bytes = decode_token::<32>(parts.next().unwrap_or_default(), 'p')?;
    let generation = i64::from_be_bytes(decode_token(parts.next().unwrap_or_default(), 'g')?);
    let after = parts.next().map(|part| decode_token(part, 't')).transpose()?.map(TableId);
    let [entries, pending, unreadable, offset] = std::array::from_fn(|at| u64::from_be_bytes(bytes.as_chunks().0[at]));
    let offset = usize::try_from(offset).unwrap_or(usize::MAX);
    Ok(ReportPage { coverage: Coverage { entries, pending, unreadable, generation }, offset, after })
}

pub(super) fn encode_page_token(page: Option<ReportPage>) -> String {
    let Some(ReportPage { coverage, offset, after }) = page else { return String::new() };
    let position = [coverage.entries, coverage.pending, coverage.unreadable, offset as u64].map(u64::to_be_bytes);
    let mut parts = vec![encode_token('p', &position.concat()), encode_token('g', &coverage.generation.to_be_bytes())];
    parts.extend(after.map(|table| encode_token('t', &table.0)));
    parts.join(".")
}

pub fn parse_time_zone(name: &str) -> Result<TimeZone, BadRequest> {
    if name.is_empty() {
        return Ok(TimeZone::UTC);
    }
    let zone = TimeZone::get(name).ok().filter(|zone| !zone.is_unknown());
    zone.ok_or_else(|| invalid_field("time_zone", "an IANA name such as Europe/Berlin, or no value for UTC"))
}

pub fn parse_grouping(request: &pb::GetRakeReportRequest) -> Result<Grouping, BadRequest> {
    let zone = parse_time_zone(&request.time_zone);
    let expected = "RAKE_GROUPING_DAY, RAKE_GROUPING_TABLE or RAKE_GROUPING_PLAYER, or no value for the totals";
    let (by, zone) = (request.group_by.try_into().map_err(|_| invalid_field("group_by", expected)), zone).all()?;
    Ok(match by {
        pb::RakeGrouping::Unspecified => Grouping::Total,
        pb::RakeGrouping::Day => Grouping::Day(zone),
        pb::RakeGrouping::Table => Grouping::Table,
        pb::RakeGrouping::Player => Grouping::Player,
    })
}

pub fn parse_player_pair(request: &pb::GetPairReportRequest) -> Result<[PlayerId; 2], BadRequest> {
    let (one, other) = (
        parse_player_id("player_id", &request.player_id),
        parse_player_id("other_player_id", &request.other_player_id),
    )
        .all()?;
    if one == other {
        Err(BadRequest::with_reason("other_player_id", "SAME_PLAYER", "another player than player_id"))
    } else {
        Ok([one, other])
    }
}

pub fn parse_table_filter(request: &pb::ListResultsRequest) -> Result<Option<TableId>, BadRequest> {
    parse_optional(&request.table_id, parse_table_id)
}

pub(super) const fn coverage_to_proto(counted: Coverage) -> pb::ReportCoverage {
    pb::ReportCoverage {
        entry_count: counted.entries.cast_signed(),
        pending_count: counted.pending.cast_signed(),
        unreadable_count: counted.unreadable.cast_signed(),
    }
}

pub fn rake_response(
    mut query: ReportQuery,
    by: &Grouping,
    mut report: RakeReport,
    counted: Coverage,
) -> pb::GetRakeReportResponse {
    let row_to_proto = |row: &RakeRow| {
        let name_if = |is_wanted: bool| if is_wanted { row.name.clone() } else { String::new() };
        pb::RakeReportRow {
            day: name_if(matches!(by, Grouping::Day(_))),
            table_id: name_if(matches!(by, Grouping::Table)),
            player_id: name_if(matches!(by, Grouping::Player)),
            rake: saturating_i64(row.sum.rake),
            hand_count: row.sum.hands,
            uncollected_rake: row.uncollected,
        }
    };

    query.seek_to_page_start(&report);
    let row_count = report.rows.len();
    let page_rows = query.page_rows(&mut report.rows);

    // The offset of a table without hands can change. If the page ends with one, the next page starts after its ID.
    let last_without_hands = page_rows.last().filter(|row| row.sum.hands == 0);
    let after = last_without_hands.and_then(|row| parse_table_id(&row.name).ok());
    let next_page = query.next_page(row_count, counted).map(|page| ReportPage { after, ..page });

    pb::GetRakeReportResponse {
        rows: page_rows.iter().map(row_to_proto).collect(),
        total_rake: saturating_i64(report.total.rake),
        hand_count: report.total.hands,
        uncollected_rake: saturating_i64(report.uncollected),
        next_page_token: encode_page_token(next_page),
        coverage: Some(coverage_to_proto(counted)),
    }
}

pub fn results_response(query: &ReportQuery, named: &ResultsWithNames, counted: Coverage) -> pb::ListResultsResponse {
    let row_to_proto = |(player, totals): &(String, PlayerTotals)| pb::PlayerResult {
        player_id: player.clone(),
        display_name: named.names.get(player).cloned().unwrap_or_default(),
        bought_in: saturating_i64(totals.bought_in),
        cashed_out: saturating_i64(totals.cashed_out),
        result: saturating_i64(totals.result),
        hand_count: totals.played.hands,
        rake: saturating_i64(totals.played.rake),
    };
    let rows = &named.results.rows;
    let total = named.results.total;

    pb::ListResultsResponse {
        results: rows[query.page_index_range(rows.len())].iter().map(row_to_proto).collect(),
        next_page_token: encode_page_token(query.next_page(rows.len(), counted)),
        currency: named.currency.to_string(),
        hand_count: total.played.hands,
        total_bought_in: saturating_i64(total.bought_in),
        total_cashed_out: saturating_i64(total.cashed_out),
        total_result: saturating_i64(total.result),
        total_rake: saturating_i64(total.played.rake),
        coverage: Some(coverage_to_proto(counted)),
    }
}

pub fn sessions_response(
    query: &ReportQuery,
    player: &PlayerId,
    mut sessions: Vec<Session>,
    counted: Coverage,
) -> pb::ListSessionsResponse {
    let session = |session: &Session| pb::PlayerSession {
        player_id: player.to_string(),
        table_id: session.table.to_string(),
        start_time: Some(timestamp(session.began_at)),
        end_time: session.ended_at.map(timestamp),
        bought_in: saturating_i64(session.bought_in),
        cashed_out: session.cashed_out,
        hand_count: session.played.hands,
        rake: saturating_i64(session.played.rake),
        result: saturating_i64(session.result),
    };

    pb::ListSessionsResponse {
        sessions: query.page_rows(&mut sessions).iter().map(session).collect(),
        next_page_token: encode_page_token(query.next_page(sessions.len(), counted)),
        coverage: Some(coverage_to_proto(counted)),
    }
}

pub fn pair_response(
    query: &ReportQuery,
    players: [&PlayerId; 2],
    mut report: PairReport,
    counted: Coverage,
) -> pb::GetPairReportResponse {
    let hand_to_proto = |hand: &SharedHand| pb::SharedHand {
        hand_id: hand.hand.to_string(),
        table_id: hand.stamp.table.to_string(),
        hand_number: saturating_i32(hand.number),
        end_time: Some(timestamp(hand.stamp.at)),
        net_flow: saturating_i64(hand.net_flow),
    };

    pb::GetPairReportResponse {
        pair: Some(build_player_pair(
            players.map(PlayerId::as_str),
            report.hands.len() as u64,
            report.lost,
            report.won,
        )),
        hands: query.page_rows(&mut report.hands).iter().map(hand_to_proto).collect(),
        next_page_token: encode_page_token(query.next_page(report.hands.len(), counted)),
        coverage: Some(coverage_to_proto(counted)),
    }
}

fn build_player_pair([one, other]: [&str; 2], hands: u64, lost: i128, won: i128) -> pb::PlayerPair {
    pb::PlayerPair {
        player_id: one.to_owned(),
        other_player_id: other.to_owned(),
        hand_count: hands.cast_signed(),
        net_flow: saturating_i64(lost - won),
        chips_lost: saturating_i64(lost),
        chips_won: saturating_i64(won),
        suspicions: Vec::new(),
    }
}

pub fn suspicious_pairs_response(
    query: &ReportQuery,
    mut verdict: Verdict,
    counted: Coverage,
) -> pb::ListSuspiciousPairsResponse {
    let pair = |pair: &SuspiciousPair| pb::PlayerPair {
        suspicions: pair.suspicions.iter().map(suspicion_to_proto).collect(),
        ..build_player_pair([&pair.player, &pair.other], pair.hands, pair.lost.into(), pair.won.into())
    };
    pb::ListSuspiciousPairsResponse {
        pairs: query.page_rows(&mut verdict.pairs).iter().map(pair).collect(),
        hand_count: verdict.hands.cast_signed(),
        tested_pair_count: verdict.tested_pairs.cast_signed(),
        next_page_token: encode_page_token(query.next_page(verdict.pairs.len(), counted)),
        coverage: Some(coverage_to_proto(counted)),
    }
}

fn suspicion_to_proto(suspicion: &Suspicion) -> pb::Suspicion {
    let kind = match suspicion.kind {
        Kind::ChipDumping => pb::SuspicionType::ChipDumping,
        Kind::SoftPlay => pb::SuspicionType::SoftPlay,
    };
    pb::Suspicion {
        r#type: kind.into(),
        text: suspicion.text.clone(),
        value: suspicion.value,
        usual_value: suspicion.usual,
        hand_count: suspicion.hands.cast_signed(),
        chance: suspicion.chance,
        hand_ids: suspicion.examples.iter().map(ToString::to_string).collect(),
    }
}

pub fn quick_losses_response(
    query: &ReportQuery,
    mut found: QuickLosses,
    counted: Coverage,
) -> pb::ListQuickLossesResponse {
    let loss_to_proto = |QuickLoss { player, receivers, loss }: &QuickLoss| pb::QuickLoss {
        player_id: player.clone(),
        receiver_ids: receivers.clone(),
        start_time: Some(timestamp(loss.began_at)),
        end_time: Some(timestamp(loss.ended_at)),
        hand_count: loss.hands.into(),
        bought_in: saturating_i64(loss.bought_in),
        chips_lost: saturating_i64(loss.chips),
        small_bets_lost: loss.bets,
        receiver_share: loss.share,
        steadiness: loss.steadiness,
        hand_ids: loss.examples.iter().map(ToString::to_string).collect(),
    };

    pb::ListQuickLossesResponse {
        losses: query.page_rows(&mut found.losses).iter().map(loss_to_proto).collect(),
        next_page_token: encode_page_token(query.next_page(found.losses.len(), counted)),
        hand_count: found.hands,
        coverage: Some(coverage_to_proto(counted)),
    }
}
