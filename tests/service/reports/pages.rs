//! Tests paging through a report when rows disappear between pages.

use razz_dealer::pb;
use support::house::Ground;
use support::requests as ask;
use support::scene::Scene;

use super::compare::counted;

support::on_both!(collecting_the_rake_of_each_row_skips_no_table: slow);

/// Creates a table and plays until a hand is raked. Returns that hand.
async fn play_at(scene: &mut Scene, table: &str) -> pb::Hand {
    let rake = Some(pb::Rake { amount: 1, step: 10, ..Default::default() });
    let settings = pb::TableSettings { rake, ..ask::settings(pb::RulesPreset::Pokerstars) };
    scene.client.tables.create_table(ask::create(table, settings)).await.expect("a table");
    for seat in 1..=2 {
        scene.deposit(seat, 500).await;
        let request = pb::TakeSeatRequest { table_id: table.to_owned(), ..ask::take_seat(seat, 500) };
        scene.client.tables.take_seat(request).await.expect("a seat");
    }
    // The seeded bots fold some hands before any rake is due, so this can take several deals.
    for number in 1..50 {
        let dealt = scene.client.dealer.deal(pb::DealRequest { table_id: table.to_owned(), ..ask::deal(number) }).await;
        let hand = scene.play_out(dealt.expect("dealt").into_inner().hand.expect("a hand")).await;
        if hand.rake > 0 {
            return hand;
        }
    }
    panic!("no hand was raked")
}

async fn collecting_the_rake_of_each_row_skips_no_table(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    let tables: Vec<_> = (10..22).map(|number| format!("0198c0de-0000-7000-8000-0000000000{number}")).collect();
    let mut ends = Vec::new();
    for table in &tables {
        ends.push(play_at(&mut scene, table).await.end_time);
    }
    counted(&mut scene.client).await;
    // Only the last three tables have hands in the period.
    let (group_by, mut seen) = (pb::RakeGrouping::Table.into(), Vec::new());
    let mut request = pb::GetRakeReportRequest { group_by, start_time: ends[9], page_size: 2, ..Default::default() };
    while seen.is_empty() || !request.page_token.is_empty() {
        let page = scene.client.reports.get_rake_report(request.clone()).await.expect("a page").into_inner();
        request.page_token = page.next_page_token;
        if seen.is_empty() {
            // Truncate the token to the format that release 2f066a2 issued.
            request.page_token.truncate(65);
        }
        for row in page.rows {
            let collect = pb::CollectRakeRequest { table_id: row.table_id.clone(), ..ask::collect_rake() };
            scene.client.wallets.collect_rake(collect).await.expect("collected");
            assert!(!seen.contains(&row.table_id));
            seen.push(row.table_id);
        }
    }
    seen.sort();
    assert_eq!(seen, tables);
    scene.stop().await;
}
