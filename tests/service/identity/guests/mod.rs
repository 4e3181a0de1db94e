//! Tests self-service seating and private tables.

mod departure;
mod outsiders;
mod removal;
mod self_service;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::errors::reason;
use support::requests::{ONE_HOUR, TABLE, create, deal, deposit, player, settings, take_seat, update, void};
use tonic::Status;

use super::auth_server::AuthServer;

const TABLE_NAME: &str = "The back room";

fn private_settings(guests: &[i32]) -> pb::TableSettings {
    pb::TableSettings {
        display_name: TABLE_NAME.to_owned(),
        self_service: true,
        time_to_act: ONE_HOUR,
        guests: Some(pb::Guests { player_ids: guests.iter().copied().map(player).collect() }),
        ..settings(pb::RulesPreset::FullTilt)
    }
}

/// Returns the error's reason, or an empty string on success.
fn error_reason<T>(response: Result<T, Status>) -> String {
    response.err().map_or_default(|status| reason(&status))
}

async fn player_client(server: &AuthServer, number: i32) -> Client {
    server.client(&[Role::Player], &player(number)).await
}

struct Host(Client);

impl Host {
    /// Creates the table, deposits 500 chips for each of players 1 to 4, and seats the first two with 100 chips each.
    async fn open_table(server: &AuthServer, settings: pb::TableSettings) -> Host {
        let mut host = server.client(&[Role::Platform, Role::Cashier, Role::Operator], "host").await;
        host.tables.create_table(create(TABLE, settings)).await.expect("a table");
        for number in 1..=4 {
            host.wallets.deposit(deposit(number, 500)).await.expect("chips");
        }
        for number in 1..=2 {
            host.tables.take_seat(take_seat(number, 100)).await.expect("a seat");
        }
        Host(host)
    }

    async fn deal_hand(&mut self, number: i32) -> pb::Hand {
        self.0.dealer.deal(deal(number)).await.expect("a deal").into_inner().hand.expect("a hand")
    }

    async fn void_hand(&mut self, hand: &pb::Hand) {
        self.0.dealer.void_hand(void(&hand.hand_id, "a test")).await.expect("voided");
    }

    async fn set_guests(&mut self, guests: &[i32]) {
        self.0.tables.update_table(update(private_settings(guests), &["guests"])).await.expect("a new list");
    }
}
