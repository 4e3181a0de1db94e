//! Tests that lists and exports cover one currency, unless the caller requests all currencies.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::history::csv::HEADER;
use razz_dealer::pb;
use support::command::run;
use support::errors::assert_error;
use support::requests::player;
use support::test_dealer::TestDb;
use support::wait::WithTimeout;
use tonic::Status;

use super::{CURRENCIES, populate_tables, table_id};

/// Each case has the filter's `currency`, `all_currencies` and table, followed by the tables that should match.
const CASES: [(&str, bool, Option<usize>, &[usize]); 10] = [
    ("", false, None, &[0]),
    ("play", false, None, &[1, 3]),
    ("cup", false, None, &[2]),
    ("unused", false, None, &[]),
    ("", true, None, &[0, 1, 2, 3]),
    ("", false, Some(1), &[1]),
    ("play", false, Some(1), &[1]),
    ("cup", false, Some(1), &[]),
    ("cup", false, Some(0), &[]),
    ("", true, Some(2), &[2]),
];

/// Returns the sorted IDs of the matching tables, reading one table per page.
async fn list_table_ids(client: &mut Client, filter: &pb::HandFilter) -> Result<Vec<String>, Status> {
    let pb::HandFilter { player_id, currency, all_currencies, .. } = filter.clone();
    let mut list = pb::ListTablesRequest { player_id, currency, all_currencies, page_size: 1, ..Default::default() };
    let mut ids = Vec::new();
    loop {
        let page = client.tables.list_tables(list.clone()).await?.into_inner();
        ids.extend(page.tables.into_iter().map(|table| table.table_id));
        if page.next_page_token.is_empty() {
            ids.sort();
            return Ok(ids);
        }
        list.page_token = page.next_page_token;
    }
}

/// Returns the table ID and currency of each matching hand, sorted.
async fn list_hand_currencies(client: &mut Client, filter: &pb::HandFilter) -> Result<Vec<(String, String)>, Status> {
    let mut list = pb::ListHandsRequest { filter: Some(filter.clone()), page_size: 3, page_token: String::new() };
    let mut hands = Vec::new();
    loop {
        let page = client.histories.list_hands(list.clone()).await?.into_inner();
        for hand in page.hands {
            let names: Vec<&str> = hand.players.iter().map(|player| player.display_name.as_str()).collect();
            assert_eq!(names, ["Jürgen 1", "Jürgen 2"]);
            hands.push((hand.table_id, hand.currency));
        }
        if page.next_page_token.is_empty() {
            hands.sort();
            return Ok(hands);
        }
        list.page_token = page.next_page_token;
    }
}

/// Exports CSV starting at the resume token `token`. Returns the text and the last resume token.
async fn export_csv(client: &mut Client, filter: &pb::HandFilter, token: &str) -> Result<(String, String), Status> {
    let request = pb::ExportHandsRequest {
        format: pb::ExportFormat::Csv.into(),
        filter: Some(filter.clone()),
        resume_token: token.to_owned(),
        ..Default::default()
    };
    let mut parts = client.histories.export_hands(request).await?.into_inner();

    let mut text = String::new();
    let mut token = String::new();
    while let Some(part) = parts.message().with_timeout("a message").await? {
        assert_eq!(part.currency, filter.currency);
        text.push_str(&part.text);
        token = part.resume_token;
    }
    Ok((text, token))
}

/// Checks that the CSV has two rows for each table in `expected`, one for each player of its finished hand.
fn check_csv(text: &str, all_currencies: bool, expected: &[usize]) {
    let mut lines = text.lines();
    let column = if all_currencies { ",currency" } else { "" };
    assert_eq!(lines.next(), Some(format!("{}{column}", HEADER.trim_end()).as_str()));

    // Column 1 is the table, and column 17 the currency.
    let found: Vec<_> =
        lines.map(|line| (line.split(',').nth(1).map(str::to_owned), line.split(',').nth(17))).collect();
    let line = |&index: &usize| (Some(table_id(index)), all_currencies.then_some(CURRENCIES[index]));
    assert_eq!(found, expected.iter().flat_map(|index| [line(index), line(index)]).collect::<Vec<_>>());
}

async fn check_filters(client: &mut Client) {
    for (currency, all_currencies, table, expected) in CASES {
        // `player` is only a prefix of the real player IDs, so it must match nothing.
        for (player_id, expected) in [(String::new(), expected), (player(1), expected), ("player".to_owned(), &[])] {
            let currency = currency.to_owned();
            let table_filter = table.map_or_default(table_id);
            let filter =
                pb::HandFilter { player_id, table_id: table_filter, currency, all_currencies, ..Default::default() };

            if table.is_none() {
                let ids: Vec<String> = expected.iter().copied().map(table_id).collect();
                assert_eq!(list_table_ids(client, &filter).await.expect("tables"), ids, "{filter:?}");
            }

            let hand = |&index: &usize| (table_id(index), CURRENCIES[index].to_owned());
            let both: Vec<_> = expected.iter().flat_map(|index| [hand(index), hand(index)]).collect();
            assert_eq!(list_hand_currencies(client, &filter).await.expect("hands"), both, "{filter:?}");

            let (text, token) = export_csv(client, &filter, "").await.expect("an export");
            check_csv(&text, all_currencies, expected);
            assert_eq!(export_csv(client, &filter, &token).await.expect("the rest").0, "", "{filter:?}");
        }
    }
}

async fn check_invalid_filters(client: &mut Client) {
    let filter = |currency: &str, all_currencies| pb::HandFilter {
        currency: currency.into(),
        all_currencies,
        ..Default::default()
    };

    for (wrong, words) in [(filter("play", true), "all_currencies"), (filter("Play money", false), "currency")] {
        let refusals = [
            list_table_ids(client, &wrong).await.err(),
            list_hand_currencies(client, &wrong).await.err(),
            export_csv(client, &wrong, "").await.err(),
        ];
        for status in refusals.map(|status| status.expect("a refusal")) {
            assert_error(&status, "InvalidArgument FIELD_INVALID");
            assert!(status.message().contains(words), "{status}");
        }
    }

    let (_, token) = export_csv(client, &filter("", false), "").await.expect("an export");
    let status =
        export_csv(client, &filter("play", false), &token).await.expect_err("the token is of another currency");
    assert_error(&status, "InvalidArgument RESUME_TOKEN_INVALID");
}

async fn lists_and_exports_filter_by_currency(db: &TestDb) {
    let serve = db.serve();
    let mut client = serve.client().await;
    populate_tables(&mut client).await;

    check_filters(&mut client).await;
    check_invalid_filters(&mut client).await;

    let csv = |source: [&str; 2], more: &[&str]| {
        run(&[&["export", "--format", "csv", "--out", "-"], &source[..], more].concat())
    };
    let check_command = |source| {
        check_csv(&csv(source, &[]).out, false, &[0]);
        check_csv(&csv(source, &["--currency", "play"]).out, false, &[1, 3]);
        check_csv(&csv(source, &["--all-currencies"]).out, true, &[0, 1, 2, 3]);
        assert_eq!(csv(source, &["--currency", "play", "--all-currencies"]).code, Some(2));
    };

    let address = serve.addr().to_string();
    let url = db.dealer_url();
    check_command(["--connect", &address]);

    drop(client);
    assert_eq!(serve.terminate(), Some(0));
    check_command(["--database", &url]);
}

support::on_both_stores!(lists_and_exports_filter_by_currency: slow);
