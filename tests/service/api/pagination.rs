//! Tests that lists return each item once for any page size, and that a wallet's transfers add up to its balance.

use std::collections::BTreeSet;
use std::time::Duration;

use razz_dealer::pb;
use support::requests::{TABLE, collect_rake, create, deposit, fresh_id, leave_seat, player, settings, take_seat};
use support::test_server::TestServer;
use support::wait::WithTimeout;

use super::calls::change;
use super::money::enable_rake;

#[tokio::test]
async fn list_tables_returns_each_table_once_for_any_page_size() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let mut expected = vec![TABLE.to_owned()];
    for number in [3, 1, 6, 2, 5, 4] {
        expected.insert(0, format!("0198c0de-0000-7000-8000-00000000000{number}"));
        let create = create(&expected[0], settings(pb::RulesPreset::Club));
        server.client.tables.create_table(create).await.expect("a table");
        // SQLite stores times in milliseconds, so wait to give each table a distinct creation time.
        tokio::time::sleep(Duration::from_millis(2)).await;
    }

    for page_size in [0, 1, 2, 3, 7, 8, 1000] {
        let mut page_token = String::new();
        let mut ids = Vec::new();
        loop {
            let list = pb::ListTablesRequest { page_size, page_token, ..Default::default() };
            let page = server.client.tables.list_tables(list).await.expect("a page").into_inner();
            assert!(page_size == 0 || page.tables.len() <= usize::try_from(page_size).expect("positive"));
            ids.extend(page.tables.into_iter().map(|table| table.table_id));
            page_token = page.next_page_token;
            if page_token.is_empty() {
                break;
            }
        }

        assert_eq!(ids, expected, "the newest first, in pages of {page_size}");
    }
    server.stop().await;
}

#[tokio::test]
async fn list_tables_applies_each_filter() {
    // `TABLE` has a small bet of 10 and players 1 to 3. Of the new tables, one is empty, one full and one closed.
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let ids: Vec<String> = (1..=3).map(|number| format!("0198c0de-0000-7000-8000-00000000000{number}")).collect();
    for (id, small_bet) in ids.iter().zip([4, 20, 50]) {
        let stakes = Some(pb::Stakes { small_bet, ante: Some(1), bring_in: 2 });
        let settings = pb::TableSettings { stakes, seat_count: 2, ..settings(pb::RulesPreset::Club) };
        server.client.tables.create_table(create(id, settings)).await.expect("a table");
    }
    for number in 1..=2 {
        let sit = pb::TakeSeatRequest { table_id: ids[1].clone(), ..take_seat(number, 50) };
        server.client.tables.take_seat(sit).await.expect("a seat");
    }
    let close =
        pb::CloseTableRequest { table_id: ids[2].clone(), request_id: fresh_id(), ..pb::CloseTableRequest::default() };
    server.client.tables.close_table(close).await.expect("closed");

    let list = pb::ListTablesRequest::default;
    // Each case has a filter and the tables that it selects, newest first.
    let rows: [(pb::ListTablesRequest, &[&str]); 7] = [
        (list(), &[&ids[1], &ids[0], TABLE]),
        (pb::ListTablesRequest { include_closed: true, ..list() }, &[&ids[2], &ids[1], &ids[0], TABLE]),
        (pb::ListTablesRequest { has_free_seat: true, ..list() }, &[&ids[0], TABLE]),
        (pb::ListTablesRequest { min_small_bet: 10, ..list() }, &[&ids[1], TABLE]),
        (pb::ListTablesRequest { min_small_bet: 5, max_small_bet: 10, ..list() }, &[TABLE]),
        (pb::ListTablesRequest { player_id: player(2), ..list() }, &[&ids[1], TABLE]),
        (pb::ListTablesRequest { player_id: player(3), max_small_bet: 4, ..list() }, &[]),
    ];

    for (list, expected) in rows {
        let listed = server.client.tables.list_tables(list.clone()).await.expect("a page").into_inner().tables;
        assert_eq!(listed.iter().map(|table| &table.table_id).collect::<Vec<_>>(), expected, "{list:?}");
        let summary = listed.iter().find(|table| table.table_id == TABLE);
        assert!(summary.is_none_or(|summary| summary.player_ids == [1, 2, 3].map(player)), "{summary:?}");
    }
    server.stop().await;
}

fn transfers_request(player_id: &str, table_id: &str) -> pb::ListTransfersRequest {
    let player_id = player_id.to_owned();
    let table_id = table_id.to_owned();
    pb::ListTransfersRequest { player_id, table_id, oldest_first: true, ..Default::default() }
}

/// Lists all transfers that match `list`, fetching `page_size` transfers per page.
async fn list_all_transfers(
    server: &mut TestServer,
    list: pb::ListTransfersRequest,
    page_size: i32,
) -> Vec<pb::Transfer> {
    let mut page_token = String::new();
    let mut all = Vec::new();
    loop {
        let list = pb::ListTransfersRequest { page_size, page_token, ..list.clone() };
        let page = server.client.wallets.list_transfers(list).await.expect("a page").into_inner();
        all.extend(page.transfers);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return all;
        }
    }
}

fn transfer_time(transfer: &pb::Transfer) -> (i64, i32) {
    let time = transfer.time.expect("a time");
    (time.seconds, time.nanos)
}

/// Asserts that a wallet's transfers have no gaps, and that each balance equals the previous balance plus the amount.
fn assert_transfers_sum_to_balance(transfers: &[pb::Transfer], player_id: &str, balance: i64) {
    let mut running_balance = 0;
    for (seq, transfer) in (1..).zip(transfers) {
        assert_eq!((transfer.seq, transfer.player_id.as_str()), (seq, player_id), "{transfer:?}");
        running_balance += transfer.amount;
        assert_eq!(transfer.balance, running_balance, "{transfer:?}");
        let gains = [pb::TransferType::Deposit, pb::TransferType::CashOut, pb::TransferType::Rake];
        assert_eq!(transfer.amount > 0, gains.contains(&transfer.r#type()), "{transfer:?}");
    }
    assert_eq!(running_balance, balance, "{player_id}");
    assert!(transfers.is_sorted_by_key(transfer_time));
}

#[tokio::test]
async fn listed_transfers_add_up_to_wallet_balances() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    enable_rake(&mut server).await;
    for _ in 0..4 {
        let hand = server.deal().await;
        server.play_out(hand).await;
        server.top_up().await;
    }
    server.client.wallets.collect_rake(collect_rake()).await.expect("collected");
    let leave = leave_seat(2);
    server.client.tables.leave_seat(leave.clone()).await.expect("left");

    // Each wallet's transfers add up to its balance, for any page size.
    let mut at_table = Vec::new();
    for player_id in [player(1), player(2), player(3), "house".to_owned()] {
        let balance = server.balance(&player_id).await;
        let whole = list_all_transfers(&mut server, transfers_request(&player_id, ""), 0).await;
        assert_transfers_sum_to_balance(&whole, &player_id, balance);
        for page_size in [1, 2, 5, 1000] {
            assert_eq!(
                list_all_transfers(&mut server, transfers_request(&player_id, ""), page_size).await,
                whole,
                "pages of {page_size}"
            );
        }

        let here: Vec<_> = whole.into_iter().filter(|transfer| transfer.table_id == TABLE).collect();
        assert_eq!(
            list_all_transfers(&mut server, transfers_request(&player_id, TABLE), 2).await,
            here,
            "one wallet and one table"
        );
        at_table.extend(here);
    }

    // Listing by table returns the same transfers in chronological order.
    at_table.sort_by_key(transfer_time);
    for page_size in [0, 1, 2, 5, 1000] {
        assert_eq!(
            list_all_transfers(&mut server, transfers_request("", TABLE), page_size).await,
            at_table,
            "pages of {page_size}"
        );
    }
    let last = at_table.last().expect("a transfer");
    assert_eq!((last.r#type(), last.seat, &last.request_id), (pb::TransferType::CashOut, 2, &leave.request_id));

    // Unless `oldest_first` is set, the newest transfers are listed first.
    let far = Some(prost_types::Timestamp { seconds: 4_000_000_000, nanos: 0 });
    let newest_first = at_table.iter().rev();
    let before = pb::ListTransfersRequest { end_time: far, oldest_first: false, ..transfers_request("", TABLE) };
    assert_eq!(list_all_transfers(&mut server, before, 2).await, newest_first.cloned().collect::<Vec<_>>());
    let after = pb::ListTransfersRequest { start_time: far, ..transfers_request("", TABLE) };
    assert_eq!(list_all_transfers(&mut server, after, 2).await, []);

    let brought: i64 = at_table.iter().map(|transfer| -transfer.amount).sum();
    assert_eq!(
        brought,
        server.table().await.players.iter().map(|seated| seated.chips).sum::<i64>(),
        "what was brought is there"
    );
    let types: BTreeSet<i32> = at_table.iter().map(|transfer| transfer.r#type).collect();
    assert_eq!(types.len(), 3, "buy-ins, a cash-out and rake");
    server.stop().await;
}

/// A client that pages through the list during concurrent deposits never misses a transfer.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn paging_during_concurrent_deposits_skips_no_transfer() {
    const DEPOSITS: usize = 200;
    let mut server = TestServer::start().await;
    let sent: Vec<_> = (0..DEPOSITS)
        .map(|_| tokio::spawn((change!(wallets.deposit(deposit(1, 1))).send)(server.client.clone(), fresh_id())))
        .collect();

    let mut seen = 0;
    let wait = async {
        while seen < DEPOSITS {
            let read = list_all_transfers(&mut server, transfers_request(&player(1), ""), 3).await;
            let balance = i64::try_from(read.len()).expect("small");
            assert_transfers_sum_to_balance(&read, &player(1), balance);
            assert!(read.len() >= seen, "what was there is there");
            seen = read.len();
        }
    };
    wait.with_timeout("all deposits").await;

    for call in sent {
        call.await.expect("an answer").expect("deposited");
    }
    server.stop().await;
}
