//! Tests paging through a report when rows disappear between pages.

use razz_dealer::pb;
use support::requests as ask;
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::compare::wait_for_reports;

support::on_both_stores!(collecting_rake_between_pages_skips_no_table: slow);

/// Creates a table and plays until a hand is raked. Returns that hand.
async fn play_raked_hand(server: &mut TestServer, table: &str) -> pb::Hand {
    let rake = Some(pb::Rake { amount: 1, step: 10, ..Default::default() });
    let settings = pb::TableSettings { rake, ..ask::settings(pb::RulesPreset::Pokerstars) };
    server.client.tables.create_table(ask::create(table, settings)).await.expect("a table");
    for seat in 1..=2 {
        server.deposit(seat, 500).await;
        let request = pb::TakeSeatRequest { table_id: table.to_owned(), ..ask::take_seat(seat, 500) };
        server.client.tables.take_seat(request).await.expect("a seat");
    }

    // The seeded bots fold some hands before any rake is due, so this can take several deals.
    for number in 1..50 {
        let dealt =
            server.client.dealer.deal(pb::DealRequest { table_id: table.to_owned(), ..ask::deal(number) }).await;
        let hand = server.play_out(dealt.expect("dealt").into_inner().hand.expect("a hand")).await;
        if hand.rake > 0 {
            return hand;
        }
    }
    panic!("no hand was raked")
}

async fn collecting_rake_between_pages_skips_no_table(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    // Twelve tables, whose IDs end in two digits.
    let tables: Vec<_> = (10..22).map(|number| format!("0198c0de-0000-7000-8000-0000000000{number}")).collect();
    let mut ends = Vec::new();
    for table in &tables {
        ends.push(play_raked_hand(&mut server, table).await.end_time);
    }
    wait_for_reports(&mut server.client).await;

    // Only the last three tables have hands in the period.
    let group_by = pb::RakeGrouping::Table.into();
    let mut seen = Vec::new();
    let mut request =
        pb::GetRakeReportRequest { group_by, start_time: ends[tables.len() - 3], page_size: 2, ..Default::default() };

    while seen.is_empty() || !request.page_token.is_empty() {
        let page = server.client.reports.get_rake_report(request.clone()).await.expect("a page").into_inner();
        request.page_token = page.next_page_token;

        for row in page.rows {
            let collect = pb::CollectRakeRequest { table_id: row.table_id.clone(), ..ask::collect_rake() };
            server.client.wallets.collect_rake(collect).await.expect("collected");
            assert!(!seen.contains(&row.table_id));
            seen.push(row.table_id);
        }
    }

    seen.sort();
    assert_eq!(seen, tables);
    server.stop().await;
}
