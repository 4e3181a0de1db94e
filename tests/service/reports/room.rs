//! A fixture that plays seeded games in two currencies, with voided hands, side pots, rebuys, and players who join and
//! leave.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::{Bots, Dice};
use razz_dealer::pb;
use support::requests::{self as ask, fresh_id, player};
use support::test_server::view;

pub const PLAYERS: std::ops::RangeInclusive<i32> = 1..=5;
pub const TABLES: [(&str, &str); 3] = [
    ("0198c0de-0000-7000-8000-000000000001", ""),
    ("0198c0de-0000-7000-8000-000000000002", ""),
    ("0198c0de-0000-7000-8000-000000000003", "play"),
];

pub struct Room {
    pub client: Client,
    dice: Dice,
    bots: Bots,
}

impl Room {
    pub async fn open(mut client: Client, seed: u64) -> Room {
        for (table, currency) in TABLES {
            let rake = Some(pb::Rake { amount: 1, step: 13, ..Default::default() });
            let usual = ask::settings(pb::RulesPreset::Pokerstars);
            let settings = pb::TableSettings { rake, currency: currency.into(), ..usual };
            client.tables.create_table(ask::create(table, settings)).await.expect("a table");
            for number in PLAYERS {
                let deposit = pb::DepositRequest { currency: currency.into(), ..ask::deposit(number, 9_000) };
                client.wallets.deposit(deposit).await.expect("a deposit");
            }
            let withdrawal = pb::WithdrawRequest { currency: currency.into(), ..ask::withdraw(1, 77) };
            client.wallets.withdraw(withdrawal).await.expect("a withdrawal");
        }
        Room { client, dice: Dice::new(seed, 0), bots: Bots::new(seed) }
    }

    /// Plays `rounds` hands at each table.
    pub async fn play(&mut self, rounds: usize) {
        for (id, _) in TABLES.repeat(rounds) {
            let table = self.client.tables.get_table(ask::get_table(id)).await.expect("a table").into_inner().table;
            let table = table.expect("a table");
            for number in PLAYERS {
                self.change_seat(&table, number).await;
            }
            self.play_hand(id, table.next_hand_number).await;
        }
    }

    /// Randomly changes the seat of player `number`. A buy-in's request ID begins with `seat` and the number of the
    /// next hand, which `Expected::sessions` relies on.
    async fn change_seat(&mut self, table: &pb::Table, number: i32) {
        let tables = &mut self.client.tables;
        let table_id = table.table_id.clone();
        let chips = 15 + self.dice.below(120).cast_signed();
        let must_play = number <= 2;
        let roll = self.dice.below(8);

        let done = match table.players.iter().find(|seated| seated.player_id == player(number)) {
            None if must_play || roll < 6 => {
                let request_id = format!("seat-{}-{}", table.next_hand_number, fresh_id());
                let request = pb::TakeSeatRequest { table_id, request_id, ..ask::take_seat(number, chips) };
                tables.take_seat(request).await.map(drop)
            }
            Some(_) if !must_play && roll < 2 => {
                tables.leave_seat(pb::LeaveSeatRequest { table_id, ..ask::leave_seat(number) }).await.map(drop)
            }
            Some(seated) if seated.chips < 10 => {
                tables.add_chips(pb::AddChipsRequest { table_id, ..ask::add_chips(number, chips) }).await.map(drop)
            }
            Some(seated) if seated.sitting_out => {
                tables.sit_in(pb::SitInRequest { table_id, ..ask::sit_in(number) }).await.map(drop)
            }
            Some(_) if !must_play && roll == 2 => {
                tables.sit_out(pb::SitOutRequest { table_id, ..ask::sit_out(number) }).await.map(drop)
            }
            _ => Ok(()),
        };
        done.expect("a change of a seat");
    }

    async fn play_hand(&mut self, table: &str, number: i32) {
        let deal = pb::DealRequest { table_id: table.to_owned(), ..ask::deal(number) };
        let mut hand = self.client.dealer.deal(deal).await.expect("a deal").into_inner().hand.expect("a hand");
        while let Some((seat, action)) = self.bots.choose(&view(&hand)) {
            // Void every fifth hand after its first action.
            if number % 5 == 3 && hand.seq == 2 {
                self.client.dealer.void_hand(ask::void(&hand.hand_id, "a test")).await.expect("voided");
                let collect = pb::CollectRakeRequest { table_id: table.to_owned(), request_id: fresh_id() };
                self.client.wallets.collect_rake(collect).await.expect("collected");
                return;
            }
            let acted = self.client.dealer.act(ask::act(&hand, seat.number().into(), action)).await;
            hand = acted.expect("an action").into_inner().hand.expect("a hand");
        }
    }
}
