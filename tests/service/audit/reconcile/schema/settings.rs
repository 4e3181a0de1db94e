//! A setting that the owner gives the database changes no answer. The sweep tries all other settings.

use razz_dealer::pb::{self, RulesPreset};
use support::database::run;
use support::fleet::Fleet;
use support::pooler::Pooler;
use support::requests::{create, deposit, player, settings, take_seat};
use uuid::Uuid;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn limit_on_index_searches_hides_no_table_of_a_player() {
    const TABLES: usize = 10;
    let fleet = Fleet::create().await;
    let limit = format!("ALTER DATABASE {} SET gin_fuzzy_search_limit = 1", fleet.database.name());
    run(&fleet.database.owner_url(), &limit).await;
    let pooler = Pooler::start();
    let pooled_url = pooler.proxied_url(&fleet.database.dealer_url());
    let dealers = [fleet.serve(), fleet.serve_with(&pooled_url, &["--database-pooler"])];
    let mut client = dealers[0].client().await;
    client.wallets.deposit(deposit(1, 10_000)).await.expect("chips");
    for number in 1..=TABLES {
        let table_id = Uuid::from_u128(number as u128).to_string();
        client.tables.create_table(create(&table_id, settings(RulesPreset::FullTilt))).await.expect("a table");
        client.tables.take_seat(pb::TakeSeatRequest { table_id, ..take_seat(1, 500) }).await.expect("a seat");
    }

    for dealer in &dealers {
        let request = pb::ListTablesRequest { player_id: player(1), ..Default::default() };
        let list = dealer.client().await.tables.list_tables(request).await.expect("a list").into_inner();

        assert_eq!(list.tables.len(), TABLES);
    }
}
