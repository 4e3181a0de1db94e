//! Tests self-service seating and private tables.

mod departure;
mod removal;
mod self_service;
mod walk;

use razz_dealer::client::{Client, reason};
use razz_dealer::identity::Role;
use razz_dealer::pb;
use support::requests::{TABLE, create, deal, deposit, player, settings, take_seat, update, void};
use tonic::Status;

use super::guarded::Guarded;

const NAME: &str = "The back room";

fn private(guests: &[i32]) -> pb::TableSettings {
    pb::TableSettings {
        display_name: NAME.to_owned(),
        self_service: true,
        guests: Some(pb::Guests { player_ids: guests.iter().copied().map(player).collect() }),
        ..settings(pb::RulesPreset::FullTilt)
    }
}

/// Returns the error's reason, or an empty string on success.
fn outcome<T>(answer: Result<T, Status>) -> String {
    answer.err().map(|status| reason(&status)).unwrap_or_default()
}

async fn client_of(scene: &Guarded, number: i32) -> Client {
    scene.client(&[Role::Player], &player(number)).await
}

struct Host(Client);

impl Host {
    /// Creates the table, deposits 500 chips for each of players 1 to 4, and seats the first two with 100 chips each.
    async fn opens(scene: &Guarded, settings: pb::TableSettings) -> Host {
        let mut host = scene.client(&[Role::Platform, Role::Cashier, Role::Operator], "host").await;
        host.tables.create_table(create(TABLE, settings)).await.expect("a table");
        for number in 1..=4 {
            host.wallets.deposit(deposit(number, 500)).await.expect("chips");
        }
        for number in 1..=2 {
            host.tables.take_seat(take_seat(number, 100)).await.expect("a seat");
        }
        Host(host)
    }

    async fn deals(&mut self, number: i32) -> pb::Hand {
        self.0.dealer.deal(deal(number)).await.expect("a deal").into_inner().hand.expect("a hand")
    }

    async fn voids(&mut self, hand: &pb::Hand) {
        self.0.dealer.void_hand(void(&hand.hand_id, "a test")).await.expect("voided");
    }

    async fn invites(&mut self, guests: &[i32]) {
        self.0.tables.update_table(update(private(guests), &["guests"])).await.expect("a new list");
    }
}
