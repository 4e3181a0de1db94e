//! Parses the requests of `ReportService` and builds its responses.

use jiff::tz::TimeZone;
use prost_types::Timestamp;

use super::answer::{int, timestamp};
use super::fields::{All, BadRequest, wrong};
use super::ids::{currency, player_id, table_id};
use super::pages::{given, micros, page_size, token, token_bytes};
use crate::dealer::{NamedResults, ReportPage, ReportQuery};
use crate::engine::PlayerId;
use crate::ledger::TableId;
use crate::pb;
use crate::reports::quick_losses::{QuickLoss, QuickLosses};
use crate::reports::suspicion::{Kind, Suspicion, SuspiciousPair, Verdict};
use crate::reports::{Coverage, Figures, Grouping, PairReport, Period, RakeReport, RakeRow, Session, SharedHand};
use crate::store::reports::{Books, saturate};

/// Parses the request fields that all reports share.
pub fn query(name: &str, times: [Option<Timestamp>; 2], size: i32, token: &str) -> Result<ReportQuery, BadRequest> {
    let (currency, period, size, page) =
        (currency("currency", name), period(times), page_size(size), given(token, page)).all()?;
    Ok(ReportQuery { currency, period, page, size: size as usize })
}

fn period([start, end]: [Option<Timestamp>; 2]) -> Result<Period, BadRequest> {
    let time = |field, time: Option<Timestamp>| time.map(|time| micros(field, &time)).transpose();
    match (time("start_time", start), time("end_time", end)).all()? {
        (Some(start), Some(end)) if end < start => Err(wrong("end_time", "a time that is not before start_time")),
        (start, end) => Ok(Period::new(start, end)),
    }
}

/// Decodes a report's page token, which has up to three dot-separated parts: the position, the generation and the last
/// table.
fn page(token: &str) -> Result<ReportPage, BadRequest> {
    let mut parts = token.splitn(3, '.');
    let bytes = token_bytes::<32>(parts.next().unwrap_or_default(), 'p')?;
    let generation = parts.next().map(|part| token_bytes(part, 'g')).transpose()?.map(i64::from_be_bytes);
    let after = parts.next().map(|part| token_bytes(part, 't')).transpose()?.map(TableId);
    let [entries, pending, unreadable, offset] = std::array::from_fn(|at| u64::from_be_bytes(bytes.as_chunks().0[at]));
    let offset = usize::try_from(offset).unwrap_or(usize::MAX);
    Ok(ReportPage { coverage: Coverage { entries, pending, unreadable, generation }, offset, after })
}

fn page_token(page: Option<ReportPage>) -> String {
    let Some(ReportPage { coverage, offset, after }) = page else { return String::new() };
    let position = [coverage.entries, coverage.pending, coverage.unreadable, offset as u64].map(u64::to_be_bytes);
    let mut parts = vec![token('p', &position.concat())];
    parts.extend(coverage.generation.map(|generation| token('g', &generation.to_be_bytes())));
    parts.extend(after.map(|table| token('t', &table.0)));
    parts.join(".")
}

pub fn grouping(request: &pb::GetRakeReportRequest) -> Result<Grouping, BadRequest> {
    let zone = given(&request.time_zone, |name| {
        let zone = TimeZone::get(name).ok().filter(|zone| !zone.is_unknown());
        zone.ok_or_else(|| wrong("time_zone", "an IANA name such as Europe/Berlin, or no value for UTC"))
    });
    let expected = "RAKE_GROUPING_DAY, RAKE_GROUPING_TABLE or RAKE_GROUPING_PLAYER, or no value for the totals";
    let (by, zone) = (request.group_by.try_into().map_err(|_| wrong("group_by", expected)), zone).all()?;
    Ok(match by {
        pb::RakeGrouping::Unspecified => Grouping::Total,
        pb::RakeGrouping::Day => Grouping::Day(zone.unwrap_or(TimeZone::UTC)),
        pb::RakeGrouping::Table => Grouping::Table,
        pb::RakeGrouping::Player => Grouping::Player,
    })
}

pub fn players(request: &pb::GetPairReportRequest) -> Result<[PlayerId; 2], BadRequest> {
    let (one, other) =
        (player_id("player_id", &request.player_id), player_id("other_player_id", &request.other_player_id)).all()?;
    if one == other { Err(wrong("other_player_id", super::expected::SAME_PLAYER)) } else { Ok([one, other]) }
}

pub fn table(request: &pb::ListResultsRequest) -> Result<Option<TableId>, BadRequest> {
    given(&request.table_id, table_id)
}

const fn coverage(counted: Coverage) -> pb::ReportCoverage {
    pb::ReportCoverage {
        entry_count: counted.entries.cast_signed(),
        pending_count: counted.pending.cast_signed(),
        unreadable_count: counted.unreadable.cast_signed(),
    }
}

pub fn rake(
    mut query: ReportQuery,
    by: &Grouping,
    mut report: RakeReport,
    counted: Coverage,
) -> pb::GetRakeReportResponse {
    let row = |row: &RakeRow| {
        let name_if = |is_wanted: bool| if is_wanted { row.name.clone() } else { String::new() };
        pb::RakeReportRow {
            day: name_if(matches!(by, Grouping::Day(_))),
            table_id: name_if(matches!(by, Grouping::Table)),
            player_id: name_if(matches!(by, Grouping::Player)),
            rake: saturate(row.sum.rake),
            hand_count: row.sum.hands,
            uncollected_rake: row.uncollected,
        }
    };
    query.seek(&report);
    let last = query.page_of(&mut report.rows).last().filter(|row| row.sum.hands == 0);
    let after = last.and_then(|row| table_id(&row.name).ok());
    let next = query.next_page(report.rows.len(), counted).map(|page| ReportPage { after, ..page });
    pb::GetRakeReportResponse {
        rows: query.page_of(&mut report.rows).iter().map(row).collect(),
        total_rake: saturate(report.total.rake),
        hand_count: report.total.hands,
        uncollected_rake: saturate(report.uncollected),
        next_page_token: page_token(next),
        coverage: Some(coverage(counted)),
    }
}

pub fn results(query: &ReportQuery, named: &NamedResults, counted: Coverage) -> pb::ListResultsResponse {
    let row = |(player, own): &(String, Figures)| pb::PlayerResult {
        player_id: player.clone(),
        display_name: named.names.get(player).cloned().unwrap_or_default(),
        bought_in: saturate(own.bought_in),
        cashed_out: saturate(own.cashed_out),
        result: saturate(own.result),
        hand_count: own.played.hands,
        rake: saturate(own.played.rake),
    };
    let (rows, total) = (&named.results.rows, named.results.total);
    pb::ListResultsResponse {
        results: rows[query.range(rows.len())].iter().map(row).collect(),
        next_page_token: page_token(query.next_page(rows.len(), counted)),
        currency: named.currency.to_string(),
        hand_count: total.played.hands,
        total_bought_in: saturate(total.bought_in),
        total_cashed_out: saturate(total.cashed_out),
        total_result: saturate(total.result),
        total_rake: saturate(total.played.rake),
        coverage: Some(coverage(counted)),
    }
}

pub fn sessions(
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
        bought_in: saturate(session.bought_in),
        cashed_out: session.cashed_out,
        hand_count: session.played.hands,
        rake: saturate(session.played.rake),
        result: saturate(session.result),
    };
    pb::ListSessionsResponse {
        sessions: query.page_of(&mut sessions).iter().map(session).collect(),
        next_page_token: page_token(query.next_page(sessions.len(), counted)),
        coverage: Some(coverage(counted)),
    }
}

pub fn pair(
    query: &ReportQuery,
    players: [&PlayerId; 2],
    mut report: PairReport,
    counted: Coverage,
) -> pb::GetPairReportResponse {
    let hand = |hand: &SharedHand| pb::SharedHand {
        hand_id: hand.hand.to_string(),
        table_id: hand.stamp.table.to_string(),
        hand_number: int(hand.number),
        end_time: Some(timestamp(hand.stamp.at)),
        net_flow: saturate(hand.net_flow),
    };
    pb::GetPairReportResponse {
        pair: Some(figures(players.map(PlayerId::as_str), report.hands.len() as u64, report.lost, report.won)),
        hands: query.page_of(&mut report.hands).iter().map(hand).collect(),
        next_page_token: page_token(query.next_page(report.hands.len(), counted)),
        coverage: Some(coverage(counted)),
    }
}

fn figures([one, other]: [&str; 2], hands: u64, lost: i128, won: i128) -> pb::PlayerPair {
    pb::PlayerPair {
        player_id: one.to_owned(),
        other_player_id: other.to_owned(),
        hand_count: hands.cast_signed(),
        net_flow: saturate(lost - won),
        chips_lost: saturate(lost),
        chips_won: saturate(won),
        suspicions: Vec::new(),
    }
}

pub fn suspicious(query: &ReportQuery, mut verdict: Verdict, counted: Coverage) -> pb::ListSuspiciousPairsResponse {
    let pair = |pair: &SuspiciousPair| pb::PlayerPair {
        suspicions: pair.suspicions.iter().map(suspicion).collect(),
        ..figures([&pair.player, &pair.other], pair.hands, pair.lost.into(), pair.won.into())
    };
    pb::ListSuspiciousPairsResponse {
        pairs: query.page_of(&mut verdict.pairs).iter().map(pair).collect(),
        hand_count: verdict.hands.cast_signed(),
        tested_pair_count: verdict.tested_pairs.cast_signed(),
        next_page_token: page_token(query.next_page(verdict.pairs.len(), counted)),
        coverage: Some(coverage(counted)),
    }
}

fn suspicion(suspicion: &Suspicion) -> pb::Suspicion {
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

pub fn quick_losses(query: &ReportQuery, mut found: QuickLosses, counted: Coverage) -> pb::ListQuickLossesResponse {
    let row = |QuickLoss { player, receivers, loss }: &QuickLoss| pb::QuickLoss {
        player_id: player.clone(),
        receiver_ids: receivers.clone(),
        start_time: Some(timestamp(loss.began_at)),
        end_time: Some(timestamp(loss.ended_at)),
        hand_count: loss.hands.into(),
        bought_in: saturate(loss.bought_in),
        chips_lost: saturate(loss.chips),
        small_bets_lost: loss.bets,
        receiver_share: loss.share,
        steadiness: loss.steadiness,
        hand_ids: loss.examples.iter().map(ToString::to_string).collect(),
    };
    pb::ListQuickLossesResponse {
        losses: query.page_of(&mut found.losses).iter().map(row).collect(),
        next_page_token: page_token(query.next_page(found.losses.len(), counted)),
        hand_count: found.hands,
        coverage: Some(coverage(counted)),
    }
}

pub fn books(books: &Books) -> pb::GetBooksResponse {
    pb::GetBooksResponse {
        deposits: saturate(books.deposits),
        withdrawals: saturate(books.withdrawals),
        in_wallets: saturate(books.in_wallets),
        at_seats: saturate(books.at_seats),
        uncollected_rake: saturate(books.uncollected_rake),
        in_house_wallet: saturate(books.in_house_wallet),
        difference: saturate(books.difference()),
    }
}
