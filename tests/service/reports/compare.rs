//! Compares the responses of `ReportService` with the expected values. The page sizes are small, to test paging too.

use std::collections::BTreeMap;
use std::ops::Range;

use prost_types::Timestamp;
use razz_dealer::internal::client::Client;
use razz_dealer::pb::{self, RakeGrouping as By};
use support::requests::player;
use support::wait::eventually;

use super::expected::{Expected, micros};
use super::room::{PLAYERS, TABLES};

pub const ALL_TIME: Range<i64> = 0..i64::MAX;

/// Repeats a call until it has fetched every page, and returns the pages.
macro_rules! pages {
    ($client:ident . $call:ident ($request:expr)) => {{
        let mut request = $request;
        let mut pages = Vec::new();
        while pages.is_empty() || !request.page_token.is_empty() {
            let page = $client.reports.$call(request.clone()).await.expect("a page").into_inner();
            request.page_token.clone_from(&page.next_page_token);
            pages.push(page);
        }
        pages
    }};
}

pub fn timestamp(micros: i64) -> Timestamp {
    Timestamp { seconds: micros / 1_000_000, nanos: (micros % 1_000_000 * 1000).try_into().expect("nanos") }
}

/// Waits until the reports have no pending entries, which can take several calls on a busy machine. Returns the rake
/// report.
pub async fn wait_for_reports(client: &mut Client) -> pb::GetRakeReportResponse {
    eventually("complete reports", async || {
        let response = client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await.expect("a report");
        (response.get_ref().coverage.expect("a coverage").pending_count == 0).then(|| response.into_inner())
    })
    .await
}

pub async fn check_all_reports(client: &mut Client) {
    assert_eq!(wait_for_reports(client).await.coverage.expect("a coverage").unreadable_count, 0);

    for currency in ["", "play"] {
        let expected = Expected::read(client, currency).await;
        let end_of = |index: usize| micros(expected.hands[index].end_time);
        for period in [ALL_TIME, end_of(1)..end_of(expected.hands.len() - 1)] {
            check_rake(client, &expected, &period, "", &|_| 0).await;
            for table in TABLES.iter().filter(|table| table.1 == currency).map(|table| table.0).chain([""]) {
                check_results(client, &expected, &period, table).await;
            }
            // Player 9 has never played.
            for (one, other) in [(1, 2), (3, 1), (3, 4), (5, 4), (1, 9)] {
                check_pair(client, &expected, &period, &player(one), &player(other)).await;
            }
        }

        for number in PLAYERS {
            check_sessions(client, &expected, &player(number)).await;
        }

        let request = pb::GetBooksRequest { currency: currency.into(), ..Default::default() };
        let books = client.reports.get_books(request).await;
        assert_eq!(books.expect("the books").into_inner(), expected.books());
        let search = pb::ListSuspiciousPairsRequest { currency: currency.into(), ..Default::default() };
        let found = client.reports.list_suspicious_pairs(search).await.expect("a list").into_inner();
        assert_eq!((found.hand_count.try_into(), found.pairs), (Ok(expected.hands.len()), Vec::new()));
    }
}

pub async fn check_rake(
    client: &mut Client,
    expected: &Expected,
    period: &Range<i64>,
    zone: &str,
    offset: &dyn Fn(i64) -> i64,
) {
    let total = expected.hands_during(period).fold((0, 0), |(rake, hands), hand| (rake + hand.rake, hands + 1));
    for by in [By::Unspecified, By::Day, By::Table, By::Player] {
        let pages = pages!(client.get_rake_report(pb::GetRakeReportRequest {
            start_time: Some(timestamp(period.start)),
            end_time: Some(timestamp(period.end)),
            group_by: by.into(),
            currency: expected.currency.clone(),
            time_zone: zone.into(),
            page_size: 3,
            page_token: String::new(),
        }));

        assert!(pages.iter().all(|page| (page.total_rake, page.hand_count) == total), "{pages:?}");
        assert_eq!(pages[0].uncollected_rake, expected.books().uncollected_rake);

        let rows: Vec<_> = pages.into_iter().flat_map(|page| page.rows).collect();
        assert!(rows.is_sorted_by_key(|row| (&row.day, -row.rake)), "{rows:?}");
        let wanted = expected.rake(period, by, offset);
        assert_eq!(rows.len(), wanted.len());
        let named = |row: pb::RakeReportRow| {
            (row.day + &row.table_id + &row.player_id, [row.rake, row.hand_count, row.uncollected_rake])
        };
        assert_eq!(rows.into_iter().map(named).collect::<BTreeMap<_, _>>(), wanted, "{by:?} {zone} {period:?}");
    }
}

/// Checks `ListResults` against `expected`. Returns the players' display names, sorted by player ID.
pub async fn check_results(client: &mut Client, expected: &Expected, period: &Range<i64>, table: &str) -> Vec<String> {
    let pages = pages!(client.list_results(pb::ListResultsRequest {
        start_time: Some(timestamp(period.start)),
        end_time: Some(timestamp(period.end)),
        table_id: table.into(),
        currency: if table.is_empty() { expected.currency.clone() } else { String::new() },
        page_size: 3,
        page_token: String::new(),
    }));

    let mut rows: Vec<_> = pages.iter().flat_map(|page| page.results.clone()).collect();
    let names: BTreeMap<_, _> =
        rows.iter_mut().map(|row| (row.player_id.clone(), std::mem::take(&mut row.display_name))).collect();
    assert_eq!(rows, expected.results(period, table), "{period:?} {table}");

    let hands = expected.hands_during(period).filter(|hand| table.is_empty() || hand.table_id == table);
    let (rake, hands) = hands.fold((0, 0), |(rake, hands), hand| (rake + hand.rake, hands + 1));
    let sum = |figure: fn(&pb::PlayerResult) -> i64| rows.iter().map(figure).sum::<i64>();
    assert_eq!([sum(|row| row.result), sum(|row| row.rake)], [-rake, rake]);
    for page in pages {
        assert_eq!([page.total_result, page.total_rake, page.hand_count], [-rake, rake, hands]);
        assert_eq!(
            [page.total_bought_in, page.total_cashed_out],
            [sum(|row| row.bought_in), sum(|row| row.cashed_out)]
        );
        assert_eq!(page.currency, expected.currency);
    }
    names.into_values().collect()
}

async fn check_pair(client: &mut Client, expected: &Expected, period: &Range<i64>, one: &str, other: &str) {
    let pages = pages!(client.get_pair_report(pb::GetPairReportRequest {
        player_id: one.into(),
        other_player_id: other.into(),
        start_time: Some(timestamp(period.start)),
        end_time: Some(timestamp(period.end)),
        currency: expected.currency.clone(),
        page_size: 7,
        page_token: String::new(),
    }));
    let pair = pages[0].pair.clone().expect("a pair");
    assert_eq!((pair, pages.into_iter().flat_map(|page| page.hands).collect()), expected.pair(period, one, other));
}

async fn check_sessions(client: &mut Client, expected: &Expected, player: &str) {
    let player_id = player.to_owned();
    let currency = expected.currency.clone();
    let request = pb::ListSessionsRequest { player_id, currency, page_size: 2, ..Default::default() };
    let mut found: Vec<_> =
        pages!(client.list_sessions(request.clone())).into_iter().flat_map(|it| it.sessions).collect();

    if let Some(newest) = found.first() {
        let start_time = newest.start_time;
        let at = micros(newest.start_time);
        let request = pb::ListSessionsRequest { start_time, end_time: start_time, ..request.clone() };
        let earlier = found[1..].iter().filter(|it| it.end_time.is_none() || micros(it.end_time) >= at);
        assert!(pages!(client.list_sessions(request)).iter().flat_map(|page| &page.sessions).eq(earlier));
    }

    // A period that starts as a session ends still has it, but one that starts a microsecond later does not.
    if let Some(ended) = found.iter().find(|it| it.end_time.is_some()) {
        for (later, is_listed) in [(0, true), (1, false)] {
            let start_time = Some(timestamp(micros(ended.end_time) + later));
            let request = pb::ListSessionsRequest { start_time, ..request.clone() };
            let pages = pages!(client.list_sessions(request));
            assert_eq!(pages.iter().any(|page| page.sessions.contains(ended)), is_listed);
        }
    }

    for session in &mut found {
        let final_stack = session.end_time.take().map_or(0, |_| session.bought_in + session.result);
        assert_eq!((session.cashed_out, session.start_time.take().is_some()), (final_stack, true));
    }
    assert_eq!(found, expected.sessions(player));
}
