//! Tests that lists and totals keep currencies separate.

mod lists;
mod sums;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::requests::{create, deal, deposit, settings, take_seat, void};

/// The currency of each table, in the order in which they are created.
const CURRENCIES: [&str; 4] = ["", "play", "cup", "play"];

fn table_id(index: usize) -> String {
    format!("0198c0de-0000-7000-8000-00000000000{index}")
}

/// Creates the tables. At each table, players 1 and 2 deposit 500 and buy in for 200. The first hand is voided, and the
/// second stays open.
async fn populate_tables(client: &mut Client) {
    for (index, currency) in CURRENCIES.map(str::to_owned).into_iter().enumerate() {
        let table_id = table_id(index);
        let settings = pb::TableSettings { currency: currency.clone(), ..settings(pb::RulesPreset::Pokerstars) };
        client.tables.create_table(create(&table_id, settings)).await.expect("a table");

        for number in [1, 2] {
            let deposit =
                pb::DepositRequest { currency: currency.clone(), reference: "a bonus".into(), ..deposit(number, 500) };
            client.wallets.deposit(deposit).await.expect("a deposit");
            let table_id = table_id.clone();
            let display_name = format!("Jürgen {number}");
            let sit = pb::TakeSeatRequest { table_id, display_name, ..take_seat(number, 200) };
            client.tables.take_seat(sit).await.expect("a seat");
        }

        let deal = |number| pb::DealRequest { table_id: table_id.clone(), ..deal(number) };
        let first = client.dealer.deal(deal(1)).await.expect("dealt").into_inner().hand.expect("a hand");
        client.dealer.void_hand(void(&first.hand_id, "a test")).await.expect("voided");
        client.dealer.deal(deal(2)).await.expect("dealt");
    }
}
