//! Tests that chip metrics cover only the default currency, while hand metrics cover all currencies.

use std::net::SocketAddr;

use razz_dealer::client::Client;
use razz_dealer::lab::players::Bots;
use razz_dealer::pb;
use support::command::{Serve, command, free_address};
use support::house::Ground;
use support::requests::{OTHER, TABLE, act, create, deal, deposit, settings, take_seat};
use support::scene::view;
use support::wait::eventually;

use super::prometheus::{ask, value};

fn serve(ground: &Ground) -> (Serve, SocketAddr) {
    let (url, metrics) = (ground.dealer_url(), free_address());
    let listen = ["--metrics-listen", &metrics.to_string()];
    let serve = match ground {
        Ground::File(_) => {
            let serve = ["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"];
            Serve::spawn(command(&[&serve[..], &listen].concat()))
        }
        Ground::Server(fleet) => fleet.serve_at(&url, &listen),
    };
    (serve, metrics)
}

/// Seats three players with 200 chips each, plays one hand, and leaves a second hand open. Returns the first hand's
/// rake.
async fn play(client: &mut Client, table_id: &str, currency: &str) -> i64 {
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

async fn only_default_chips_count(ground: &Ground) {
    let (first, address) = serve(ground);
    let mut client = first.client().await;
    let rake = play(&mut client, TABLE, "").await;
    play(&mut client, OTHER, "play").await;
    let (_, metrics) = ask(address, "GET /metrics").await;
    assert_eq!(value(&metrics, "razz_hands_finished_total", &[("outcome", "settled")]), Some(2), "{metrics}");
    assert_eq!(value(&metrics, "razz_rake_total", &[]), Some(rake), "{metrics}");
    drop(client);
    assert_eq!(first.terminate(), Some(0));

    // Restart the dealer, because a new process refreshes its gauges immediately.
    let (second, address) = serve(ground);
    let gauges = eventually("the gauges", async || {
        let (_, metrics) = ask(address, "GET /metrics").await;
        value(&metrics, "razz_hands_open", &[]).zip(value(&metrics, "razz_chips_in_play", &[]))
    });
    assert_eq!(gauges.await, (2, 600 - rake));
    assert_eq!(second.terminate(), Some(0));
}

support::on_both!(only_default_chips_count);
