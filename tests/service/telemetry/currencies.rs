//! Tests that no metric adds up the chips of different currencies.

use std::net::SocketAddr;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::pb;
use support::command::{ServeProcess, command, free_address};
use support::requests::{TABLE, act, create, deal, deposit, settings, take_seat};
use support::test_dealer::TestDb;
use support::test_server::view;
use support::wait::eventually;

use super::prometheus::{http_request, metric_value};

const PLAY_MONEY_TABLE: &str = "0198c0de-0000-7000-8000-0000000000dd";

fn serve_with_metrics(db: &TestDb) -> (ServeProcess, SocketAddr) {
    let url = db.dealer_url();
    let metrics = free_address();
    let listen = ["--metrics-listen", &metrics.to_string()];
    let serve = match db {
        TestDb::Sqlite(_) => {
            let serve = ["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"];
            ServeProcess::spawn(command(&[&serve[..], &listen].concat()))
        }
        TestDb::Postgres(fleet) => fleet.serve_with(&url, &listen),
    };
    (serve, metrics)
}

/// Seats three players with 200 chips each, plays one hand, and leaves a second hand open. Returns the first hand's
/// rake.
pub async fn play_raked_hand(client: &mut Client, table_id: &str, currency: &str) -> i64 {
    let rake = Some(pb::Rake { amount: 1, step: 2, ..pb::Rake::default() });
    let settings = pb::TableSettings { currency: currency.into(), rake, ..settings(pb::RulesPreset::Pokerstars) };
    client.tables.create_table(create(table_id, settings)).await.expect("a table");
    for number in 1..=3 {
        let deposit = pb::DepositRequest { currency: currency.into(), ..deposit(number, 200) };
        client.wallets.deposit(deposit).await.expect("a deposit");
        let sit = pb::TakeSeatRequest { table_id: table_id.into(), ..take_seat(number, 200) };
        client.tables.take_seat(sit).await.expect("a seat");
    }

    let deal = |number| pb::DealRequest { table_id: table_id.into(), ..deal(number) };
    let mut hand = client.dealer.deal(deal(1)).await.expect("dealt").into_inner().hand.expect("a hand");
    let mut bots = Bots::new(3);
    while let Some((seat, action)) = bots.choose(&view(&hand)) {
        let acted = client.dealer.act(act(&hand, seat.number().into(), action)).await;
        hand = acted.expect("a legal action").into_inner().hand.expect("a hand");
    }

    client.dealer.deal(deal(2)).await.expect("dealt");
    assert!(hand.rake > 0);
    hand.rake
}

async fn chip_metrics_keep_currencies_apart(db: &TestDb) {
    let (first, address) = serve_with_metrics(db);
    let mut client = first.client().await;

    let rake = play_raked_hand(&mut client, TABLE, "").await;
    let play_rake = play_raked_hand(&mut client, PLAY_MONEY_TABLE, "play").await;

    let (_, metrics) = http_request(address, "GET /metrics").await;
    assert_eq!(metric_value(&metrics, "razz_hands_finished_total", &[("outcome", "settled")]), Some(2), "{metrics}");
    assert_eq!(metric_value(&metrics, "razz_rake_total", &[]), Some(rake), "{metrics}");
    let by_currency =
        |metrics: &str, name| ["(default)", "play"].map(|it| metric_value(metrics, name, &[("currency", it)]));
    assert_eq!(by_currency(&metrics, "razz_cash_rake_total"), [Some(rake), Some(play_rake)], "{metrics}");

    drop(client);
    assert_eq!(first.terminate(), Some(0));

    // Restart the dealer, because a new process refreshes its gauges immediately.
    let (second, address) = serve_with_metrics(db);
    let gauges = eventually("the gauges", async || {
        let (_, metrics) = http_request(address, "GET /metrics").await;
        metric_value(&metrics, "razz_hands_open", &[]).zip(metric_value(&metrics, "razz_chips_in_play", &[]))
    });

    // Both tables have an open hand, but only the first table's chips count.
    assert_eq!(gauges.await, (2, 3 * 200 - rake));
    let (_, metrics) = http_request(address, "GET /metrics").await;
    assert_eq!(by_currency(&metrics, "razz_cash_in_play"), [rake, play_rake].map(|rake| Some(3 * 200 - rake)));
    assert_eq!(second.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn only_twenty_currencies_get_a_label() {
    let db = TestDb::sqlite();
    let (serve, address) = serve_with_metrics(&db);
    let mut client = serve.client().await;

    for number in 0..21 {
        play_raked_hand(&mut client, &format!("0198c0de-0000-7000-8000-{number:012}"), &format!("game-{number}")).await;
    }

    let (_, metrics) = http_request(address, "GET /metrics").await;
    assert_eq!(metrics.lines().filter(|line| line.starts_with("razz_cash_rake_total{")).count(), 20, "{metrics}");
}

support::on_both_stores!(chip_metrics_keep_currencies_apart);
