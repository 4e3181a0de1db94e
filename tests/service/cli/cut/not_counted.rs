//! Tests of hands that the cutting program did not see, and of receipt files saved by Windows programs.

use std::fs;

use razz_dealer::pb;
use support::relay::Relay;
use support::requests::{self, OTHER, TABLE};

use super::room::Room;
use super::{CUT, CUT_TIME, EVIDENCE, VERIFY};

async fn deal_and_void(room: &mut Room, table: &str, number: i32) {
    let deal = pb::DealRequest { table_id: table.to_owned(), ..requests::deal(number) };
    let hand = room.client.dealer.deal(deal).await.expect("a deal").into_inner().hand.expect("a hand");
    room.client.dealer.void_hand(requests::void(&hand.hand_id, "a test")).await.expect("a void");
}

#[tokio::test(flavor = "multi_thread")]
async fn unseen_hands_after_sitting_out_count_only_if_the_player_was_dealt_in() {
    let mut room = Room::open().await;
    room.create(CUT_TIME).await;
    room.seat_two().await;
    let relay = Relay::start(room.serve.addr().to_string()).await;
    let _cut = room.start(&format!("cut TABLE --receipts receipts --token-file player-1 --connect {}", relay.addr));
    room.play().await;
    room.client.wallets.deposit(requests::deposit(3, 500)).await.expect("chips");
    room.client.tables.take_seat(requests::take_seat(3, 500)).await.expect("a seat");
    room.client.tables.sit_out(requests::sit_out(1)).await.expect("sitting out");
    deal_and_void(&mut room, TABLE, 2).await;
    room.says("Hand 2: you are not dealt in").await;

    relay.cut();
    room.says("no connection").await;
    deal_and_void(&mut room, TABLE, 3).await;
    room.client.tables.sit_in(requests::sit_in(1)).await.expect("sitting in");
    deal_and_void(&mut room, TABLE, 4).await;
    room.client.tables.sit_out(requests::sit_out(1)).await.expect("sitting out");
    for number in 5..=7 {
        deal_and_void(&mut room, TABLE, number).await;
    }
    relay.restore();
    room.says("Hand 7: you are not dealt in").await;
    room.ends(EVIDENCE, 0, &["2 written, 0 already there, 0 missing", "No receipt for 1 of your hands: hand 4 of"]);
    room.ends(VERIFY, 0, &["1 of 2 hands", "1 voided: hand 4 of", "evidence: hands 2, 3 of", "seat: hands 5, 6, 7 of"]);
}

#[tokio::test]
async fn hands_at_another_table_are_named() {
    let mut room = Room::open().await;
    room.create(CUT_TIME).await;
    room.seat_two().await;
    let _cut = room.start(CUT);
    room.play().await;
    let settings = pb::TableSettings { currency: "cup".to_owned(), ..requests::settings(pb::RulesPreset::FullTilt) };
    room.client.tables.create_table(requests::create(OTHER, settings)).await.expect("a table");
    for seat in [1, 2] {
        let deposit = pb::DepositRequest { currency: "cup".to_owned(), ..requests::deposit(seat, 500) };
        room.client.wallets.deposit(deposit).await.expect("chips");
        let request = pb::TakeSeatRequest { table_id: OTHER.to_owned(), ..requests::take_seat(seat, 500) };
        room.client.tables.take_seat(request).await.expect("a seat");
    }
    for number in [1, 2] {
        deal_and_void(&mut room, OTHER, number).await;
    }
    let hands = format!("hands 1, 2 of table {OTHER}");
    for command in [EVIDENCE, "evidence --receipts receipts --out hands --database sqlite:db"] {
        room.ends(command, 0, &["No receipt for 2 of your hands", &hands]);
        room.ends(VERIFY, 0, &["1 of 1 hands", "Not counted: 2 of your hands without a receipt", &hands]);
    }
}

#[tokio::test]
async fn receipts_keep_the_encoding_in_which_windows_saved_them() {
    let mut room = Room::open().await;
    room.create(CUT_TIME).await;
    room.seat_two().await;
    let old =
        format!("\u{feff}\r\n{{\"table_id\":\"{OTHER}\",\"hand_number\":1,\"player_id\":\"player-1\",\"seat\":1}}");
    let utf16 = |unit: fn(u16) -> [u8; 2]| old.encode_utf16().flat_map(unit).collect::<Vec<u8>>();
    for bytes in [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), old.clone().into_bytes()] {
        fs::write(room.path("receipts"), &bytes).expect("a file");
        let _cut = room.start(CUT);
        room.says("Ready to cut").await;
        room.play().await;
        assert!(fs::read(room.path("receipts")).expect("the file").starts_with(&bytes));
        room.ends(EVIDENCE, 1, &["1 written", "1 missing"]);
        room.ends(VERIFY, 0, &["Cuts: 1 of ", "  1 without evidence"]);
    }
}
