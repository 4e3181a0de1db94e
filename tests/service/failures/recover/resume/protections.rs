//! Tests that a restore repeats what protects a player: voids, card keys, guest lists, closes and the end of a lease.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::internal::fairness::CardSecret;
use razz_dealer::pb;
use serde_json::Value;
use support::requests::{
    TABLE, UNKNOWN_ID, act, close_after_hand, create, deal, player, set_card_key, settings, update, void,
};
use support::test_dealer::TestDb;

use super::room::{Contents, IN_WALLET, Room, STACK, assert_exit, fetch_table, stop, suggested_lines};

support::on_both_stores!(
    hand_that_staff_have_voided_is_not_paid_although_it_is_due: slow,
    card_keys_guest_lists_and_the_end_of_the_lease_are_repeated: slow,
    only_a_cash_table_in_a_currency_of_the_departures_is_closed: slow,
);

/// Returns the method of each request in a list.
fn calls(lines: &[Value]) -> Vec<&str> {
    lines.iter().filter_map(|line| line["call"].as_str()).collect()
}

async fn set_guests(client: &mut Client, table: &str, numbers: Option<&[i32]>) {
    let guests = numbers.map(|numbers| pb::Guests { player_ids: numbers.iter().copied().map(player).collect() });
    let request = update(pb::TableSettings { guests, ..Default::default() }, &["guests"]);
    client.tables.update_table(pb::UpdateTableRequest { table_id: table.to_owned(), ..request }).await.expect("guests");
}

async fn read_guests(client: &mut Client, table: &str) -> Option<Vec<String>> {
    Some(fetch_table(client, table).await.settings?.guests?.player_ids)
}

async fn hand_that_staff_have_voided_is_not_paid_although_it_is_due(old: &TestDb) {
    let (room, dealer, mut client) = Room::with_players(old).await;
    let settle_after = Some(prost_types::Duration { seconds: 0, nanos: 1_000_000 });
    let at_once = update(pb::TableSettings { settle_after, ..Default::default() }, &["settle_after"]);
    client.tables.update_table(at_once).await.expect("updated");
    stop(dealer, client);

    let mut server = room.serve_without_jobs(old).await;
    let hands = &mut server.client.dealer;
    let mut hand = hands.deal(deal(1)).await.expect("a deal").into_inner().hand.expect("a hand");
    for action in [Action::BringIn, Action::Fold] {
        let seat = hand.turn.as_ref().expect("a turn").seat;
        hand = hands.act(act(&hand, seat, action)).await.expect("legal").into_inner().hand.expect("a hand");
    }
    server.stop().await;
    let db = room.copy(old).await;
    let mut server = room.serve_without_jobs(old).await;
    server.client.dealer.void_hand(void(&hand.hand_id, "Collusion")).await.expect("voided");
    server.stop().await;

    let list = room.list(old, &db);
    let resumed = room.resume_text(&db, &list.out);

    assert_eq!(calls(&suggested_lines(&list)), ["VoidHand"]);
    assert_exit(&resumed, 0, &["due for settlement", "0 settled", "1 of 1 requests are done"]);
    let dealer = room.serve(&db);
    let table = fetch_table(&mut dealer.client().await, TABLE).await;
    assert_eq!(table.hand.expect("a hand").void_reason, "Collusion");
    assert_eq!(table.players.iter().map(|seat| seat.chips).collect::<Vec<_>>(), [STACK, STACK]);
}

async fn card_keys_guest_lists_and_the_end_of_the_lease_are_repeated(old: &TestDb) {
    let (opened, made_private) = (UNKNOWN_ID, "0198c0de-0000-7000-8000-0000000000dd");
    let key = |byte| CardSecret::new([byte; 32]).card_key().bytes().to_vec();
    let (room, dealer, mut client) = Room::with_players(old).await;
    for table in [opened, made_private] {
        client.tables.create_table(create(table, settings(pb::RulesPreset::Club))).await.expect("a table");
    }
    set_guests(&mut client, TABLE, Some(&[1, 2, 3, 4])).await;
    set_guests(&mut client, opened, Some(&[1])).await;
    client.fairness.set_card_key(set_card_key(2, &key(2))).await.expect("a key");
    client.server.renew_lease(pb::RenewLeaseRequest {}).await.expect("a lease");
    stop(dealer, client);
    let db = room.copy(old).await;

    // The new guest 5, the opened table and the removed key would make more public, so they are not repeated.
    let dealer = room.serve(old);
    let mut client = dealer.client().await;
    set_guests(&mut client, TABLE, Some(&[1, 2, 4, 5])).await;
    set_guests(&mut client, opened, None).await;
    set_guests(&mut client, made_private, Some(&[])).await;
    client.fairness.set_card_key(set_card_key(1, &key(1))).await.expect("a key");
    client.fairness.set_card_key(set_card_key(2, &[])).await.expect("no key");
    client.server.end_lease(pb::EndLeaseRequest {}).await.expect("ended");
    stop(dealer, client);

    let list = room.list(old, &db);
    let resumed = room.resume_text(&db, &list.out);

    assert_eq!(calls(&suggested_lines(&list)), ["SetCardKey", "UpdateTable", "UpdateTable", "EndLease"]);
    assert_exit(&resumed, 0, &["4 of 4 requests are done"]);
    assert_eq!(calls(&suggested_lines(&room.list(old, &db))), [""; 0]);
    let dealer = room.serve(&db);
    let mut client = dealer.client().await;
    let keys: Vec<_> = fetch_table(&mut client, TABLE).await.players.into_iter().map(|seat| seat.card_key).collect();
    assert_eq!(keys, [key(1), key(2)]);
    assert_eq!(read_guests(&mut client, TABLE).await, Some([1, 2, 4].map(player).to_vec()));
    assert_eq!(read_guests(&mut client, opened).await, Some(vec![player(1)]));
    assert_eq!(read_guests(&mut client, made_private).await, Some(Vec::new()));
}

async fn only_a_cash_table_in_a_currency_of_the_departures_is_closed(old: &TestDb) {
    let (room, dealer, mut client) = Room::with_players(old).await;
    let play_money = pb::TableSettings { currency: "play".to_owned(), ..settings(pb::RulesPreset::Club) };
    client.tables.create_table(create(UNKNOWN_ID, play_money)).await.expect("a table");
    stop(dealer, client);
    let db = room.copy(old).await;
    let dealer = room.serve(old);
    let mut client = dealer.client().await;
    for table in [TABLE, UNKNOWN_ID] {
        let close = pb::CloseTableRequest { table_id: table.to_owned(), ..close_after_hand() };
        client.tables.close_table(close).await.expect("closed");
    }
    stop(dealer, client);

    let list = room.list(old, &db);
    let resumed = room.resume_text(&db, &list.out);

    assert_eq!(calls(&suggested_lines(&list)), ["LeaveSeat", "LeaveSeat", "CloseTable"]);
    assert_exit(&list, 0, &[&format!("table {UNKNOWN_ID} was closed in the old database, but stays open")]);
    assert_exit(&resumed, 0, &["3 of 3 requests are done"]);
    assert_eq!(Contents::read(&db).await.balances, [IN_WALLET + STACK, IN_WALLET + STACK, 0]);
    let dealer = room.serve(&db);
    let mut client = dealer.client().await;
    let statuses =
        [fetch_table(&mut client, TABLE).await.status(), fetch_table(&mut client, UNKNOWN_ID).await.status()];
    assert_eq!(statuses, [pb::TableStatus::Closed, pb::TableStatus::Open]);
}
