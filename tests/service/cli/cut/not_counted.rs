//! Tests of hands that the cutting program did not see, and of receipt files saved by Windows programs.

use std::fs;

use razz_dealer::pb;
use support::relay::Relay;
use support::requests::{self, TABLE, UNKNOWN_ID};

use super::room::Room;
use super::{CUT, CUT_TIME, EVIDENCE, VERIFY};

async fn deal_and_void(room: &mut Room, table: &str, number: i32) {
    let deal = pb::DealRequest { table_id: table.to_owned(), ..requests::deal(number) };
    let hand = room.client.dealer.deal(deal).await.expect("a deal").into_inner().hand.expect("a hand");
    room.client.dealer.void_hand(requests::void(&hand.hand_id, "a test")).await.expect("a void");
}

#[tokio::test(flavor = "multi_thread")]
async fn missed_hand_counts_only_if_the_player_was_dealt_in() {
    let mut room = Room::open().await;
    room.create_table(CUT_TIME).await;
    room.seat_two().await;
    let relay = Relay::start(room.serve.addr().to_string()).await;
    let _cut = room.start(&format!("cut TABLE --receipts receipts --token-file player-1 --connect {}", relay.addr));
    room.play_hand().await;

    // The cutter sees that its player sits out hand 2.
    room.client.wallets.deposit(requests::deposit(3, 500)).await.expect("chips");
    room.client.tables.take_seat(requests::take_seat(3, 500)).await.expect("a seat");
    room.client.tables.sit_out(requests::sit_out(1)).await.expect("sitting out");
    deal_and_void(&mut room, TABLE, 2).await;
    room.wait_for_output("Hand 2: you are not dealt in").await;

    // It has no connection during hands 3 to 7, of which its player is dealt in only to hand 4.
    relay.cut();
    room.wait_for_output("no connection").await;
    deal_and_void(&mut room, TABLE, 3).await;
    room.client.tables.sit_in(requests::sit_in(1)).await.expect("sitting in");
    deal_and_void(&mut room, TABLE, 4).await;
    room.client.tables.sit_out(requests::sit_out(1)).await.expect("sitting out");
    for number in 5..=7 {
        deal_and_void(&mut room, TABLE, number).await;
    }
    relay.restore();
    room.wait_for_output("Hand 7: you are not dealt in").await;

    room.assert_exit(
        EVIDENCE,
        0,
        &["2 written, 0 already there, 0 missing", "No receipt for 1 of your hands: hand 4 of"],
    );
    room.assert_exit(
        VERIFY,
        0,
        &["1 of 2 hands", "1 voided: hand 4 of", "evidence: hands 2, 3 of", "seat: hands 5, 6, 7 of"],
    );
}

#[tokio::test]
async fn hands_at_other_tables_are_listed_as_lacking_receipts() {
    const OTHER_TABLE: &str = "0198c0de-0000-7000-8000-000000000002";
    let mut room = Room::open().await;
    room.create_table(CUT_TIME).await;
    room.seat_two().await;
    let _cut = room.start(CUT);
    room.play_hand().await;

    let settings = pb::TableSettings { currency: "cup".to_owned(), ..requests::settings(pb::RulesPreset::FullTilt) };
    room.client.tables.create_table(requests::create(OTHER_TABLE, settings)).await.expect("a table");
    for seat in [1, 2] {
        let deposit = pb::DepositRequest { currency: "cup".to_owned(), ..requests::deposit(seat, 500) };
        room.client.wallets.deposit(deposit).await.expect("chips");
        let request = pb::TakeSeatRequest { table_id: OTHER_TABLE.to_owned(), ..requests::take_seat(seat, 500) };
        room.client.tables.take_seat(request).await.expect("a seat");
    }
    for number in [1, 2] {
        deal_and_void(&mut room, OTHER_TABLE, number).await;
    }

    let hands = format!("hands 1, 2 of table {OTHER_TABLE}");
    for command in [EVIDENCE, "evidence --receipts receipts --out hands --database sqlite:db"] {
        room.assert_exit(command, 0, &["No receipt for 2 of your hands", &hands]);
        room.assert_exit(VERIFY, 0, &["1 of 1 hands", "Not counted: 2 of your hands without a receipt", &hands]);
    }
}

#[tokio::test]
async fn receipts_file_keeps_its_windows_encoding() {
    let mut room = Room::open().await;
    room.create_table(CUT_TIME).await;
    room.seat_two().await;
    let old = format!(
        "\u{feff}\r\n{{\"table_id\":\"{UNKNOWN_ID}\",\"hand_number\":1,\"player_id\":\"player-1\",\"seat\":1}}"
    );
    let utf16 = |unit: fn(u16) -> [u8; 2]| old.encode_utf16().flat_map(unit).collect::<Vec<u8>>();

    for bytes in [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), old.clone().into_bytes()] {
        fs::write(room.path("receipts"), &bytes).expect("a file");
        let _cut = room.start(CUT);
        room.wait_for_output("Ready to cut").await;
        room.play_hand().await;

        assert!(fs::read(room.path("receipts")).expect("the file").starts_with(&bytes));
        room.assert_exit(EVIDENCE, 1, &["1 written", "1 missing"]);
        room.assert_exit(VERIFY, 0, &["Cuts: 1 of ", "  1 without evidence"]);
    }
}
