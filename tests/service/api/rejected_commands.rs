//! Tests commands that are sent at the wrong time, to the wrong table, or for more chips than are available. Each case
//! pairs a call with its expected error. `reasons` triggers every error reason once, and this module covers their other
//! causes.

use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use support::older_tables::close_with_players;
use support::requests::{
    TABLE, act, add_chips, deal, deposit, fresh_id, leave_seat, player, set_card_key, settings, settle, sit_in,
    sit_out, take_seat, update, void, withdraw,
};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::calls::{change, check_all, invalid_field, refusal};
use super::{BUY_IN, DEPOSIT, IN_WALLET};

#[tokio::test]
async fn commands_on_finished_hand_are_rejected() {
    let mut server = TestServer::with_table(pb::RulesPreset::Wsop, false).await;
    let dealt = server.deal().await;
    let first = server.play_out(dealt).await;

    let open = || refusal!("HAND_IN_PROGRESS" { "handId": &first.hand_id }, "hand 1");
    check_all(&mut server, vec![(change!(dealer.deal(deal(2))), open())]).await;

    server.settle(&first.hand_id).await;
    let settled = || refusal!("HAND_SETTLED", "hand 1");
    let rows = vec![
        (change!(dealer.act(act(&first, 1, Action::Fold))), settled()),
        (change!(dealer.void_hand(void(&first.hand_id, "late"))), settled()),
        (change!(dealer.deal(deal(1))), refusal!("HAND_ALREADY_DEALT" { "handId": &first.hand_id }, "hand 1")),
        (change!(dealer.deal(deal(3))), refusal!("HAND_NUMBER_WRONG" { "nextHandNumber": 2 }, "is 2", "not 3")),
        (change!(dealer.deal(deal(i32::MAX))), refusal!("HAND_NUMBER_WRONG" { "nextHandNumber": 2 })),
    ];
    check_all(&mut server, rows).await;

    let second = server.deal().await;
    // The limit on a void reason is 200 characters, not 200 bytes.
    server.client.dealer.void_hand(void(&second.hand_id, &"é".repeat(200))).await.expect("voided");
    let rows = vec![
        (change!(dealer.settle(settle(&second.hand_id))), refusal!("HAND_VOIDED", "hand 2")),
        (change!(dealer.act(act(&second, 1, Action::Fold))), refusal!("HAND_VOIDED", "hand 2")),
        // These calls specify the previous hand.
        (change!(dealer.act(act(&first, 1, Action::Fold))), settled()),
        (change!(dealer.void_hand(void(&first.hand_id, "late"))), settled()),
    ];
    check_all(&mut server, rows).await;
    server.stop().await;
}

#[tokio::test]
async fn hand_commands_reject_invalid_fields() {
    let mut server = TestServer::with_table(pb::RulesPreset::Wsop, false).await;
    let hand = server.deal().await;
    let bring_in = act(&hand, hand.turn.as_ref().expect("a turn").seat, Action::BringIn);

    let mut rows = Vec::new();
    for action in [0, 99, -1] {
        let request = pb::ActRequest { action, ..bring_in.clone() };
        rows.push((change!(dealer.act(request)), invalid_field("action", "ACTION_TYPE_FOLD, ACTION_TYPE_CHECK")));
    }
    for expected_seq in [0, -1, i32::MIN] {
        let request = pb::ActRequest { expected_seq, ..bring_in.clone() };
        rows.push((change!(dealer.act(request)), invalid_field("expected_seq", "the seq of the hand")));
    }
    for reason in [String::new(), "x".repeat(201), "é".repeat(201), "a\nb".to_owned()] {
        rows.push((
            change!(dealer.void_hand(void(&hand.hand_id, &reason))),
            invalid_field("reason", "1 to 200 characters"),
        ));
    }
    for number in [0, -1, i32::MIN] {
        rows.push((change!(dealer.deal(deal(number))), invalid_field("hand_number", "next_hand_number")));
    }

    check_all(&mut server, rows).await;
    server.stop().await;
}

#[tokio::test]
async fn invalid_seat_and_wallet_commands_are_rejected() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let low = |number: i32, balance: i64, needed: i64| {
        let message = format!(
            "{} has {balance} chips in the wallet for the default currency, but needs {needed}",
            player(number)
        );
        refusal!("BALANCE_TOO_LOW" { "balance": balance }, message)
    };
    let not_seated = || refusal!("NOT_SEATED", "no seat");

    let mut rows = vec![
        (change!(tables.take_seat(take_seat(4, 1))), low(4, 0, 1)),
        (change!(tables.add_chips(add_chips(1, IN_WALLET + 1))), low(1, IN_WALLET, IN_WALLET + 1)),
        (change!(wallets.withdraw(withdraw(8, 1))), low(8, 0, 1)),
        (change!(tables.add_chips(add_chips(4, 1))), not_seated()),
        (change!(tables.sit_out(sit_out(4))), not_seated()),
        (change!(tables.sit_in(sit_in(4))), not_seated()),
        (change!(fairness.set_card_key(set_card_key(4, &[]))), not_seated()),
    ];

    for chips in [0, -1, 1_000_000_000_000_001, i64::MAX, i64::MIN] {
        let range = |field| invalid_field(field, &format!("from 1 to 1000000000000000 chips, not {chips}"));
        rows.push((change!(tables.take_seat(take_seat(4, chips))), range("buy_in")));
        rows.push((change!(tables.add_chips(add_chips(1, chips))), range("amount")));
        rows.push((change!(wallets.deposit(deposit(1, chips))), range("amount")));
        rows.push((change!(wallets.withdraw(withdraw(1, chips))), range("amount")));
    }

    for seat in [-1, 9, i32::MAX] {
        let request = pb::TakeSeatRequest { seat, ..take_seat(4, 1) };
        rows.push((change!(tables.take_seat(request)), invalid_field("seat", "from 1 to 8")));
    }

    check_all(&mut server, rows).await;
    server.stop().await;
}

support::on_both_stores!(wallets_and_tables_enforce_the_chip_limit);

/// A wallet and a table can hold exactly 10^15 chips, but not one unit more.
async fn wallets_and_tables_enforce_the_chip_limit(db: &TestDb) {
    const LIMIT: i64 = 1_000_000_000_000_000;
    const AT_TABLE: i64 = 3 * BUY_IN;
    let mut server = TestServer::with_store(db.store().await).await;
    server.seat_three(pb::RulesPreset::Pokerstars, false).await;
    let limit = || refusal!("CHIP_LIMIT_REACHED", "1000000000000000");

    let rows = vec![
        (change!(wallets.deposit(deposit(1, LIMIT))), limit()),
        (change!(wallets.deposit(deposit(1, LIMIT - IN_WALLET + 1))), limit()),
    ];
    check_all(&mut server, rows).await;

    // Fill the wallets of players 1 and 4.
    let filling = change!(wallets.deposit(deposit(1, LIMIT - IN_WALLET)));
    let id = fresh_id();
    filling.send(&server, &id).await.expect("deposited");
    server.deposit(4, LIMIT).await;
    let rows = vec![
        (change!(wallets.deposit(deposit(1, 1))), limit()),
        // The wallet is full, so the seat's chips cannot be returned to it.
        (change!(tables.leave_seat(leave_seat(1))), limit()),
        // The table already holds chips, so these buy-ins would exceed the limit.
        (change!(tables.take_seat(take_seat(4, LIMIT))), limit()),
        (change!(tables.take_seat(take_seat(4, LIMIT - AT_TABLE + 1))), limit()),
    ];
    check_all(&mut server, rows).await;
    filling.send(&server, &id).await.expect("a repeat brings no chips");

    // Fill the table.
    server.client.tables.take_seat(take_seat(4, LIMIT - AT_TABLE - 1)).await.expect("a seat");
    let filling = change!(tables.add_chips(add_chips(4, 1)));
    let id = fresh_id();
    filling.send(&server, &id).await.expect("added");
    check_all(&mut server, vec![(change!(tables.add_chips(add_chips(4, 1))), limit())]).await;
    filling.send(&server, &id).await.expect("a repeat brings no chips");

    // A late retry of `LeaveSeat` succeeds without effect, although the player is seated again and their wallet is
    // full.
    let left = change!(tables.leave_seat(leave_seat(3)));
    let id = fresh_id();
    left.send(&server, &id).await.expect("left");
    server.client.tables.take_seat(take_seat(3, BUY_IN)).await.expect("a seat");
    server.deposit(3, LIMIT - IN_WALLET).await;
    left.send(&server, &id).await.expect("a repeat takes nobody's seat");

    assert_eq!(server.table().await.players.len(), 4);
    // The table and the wallets of players 1 and 3 are full. Player 4 keeps what did not fit on the table.
    let other_wallets = IN_WALLET + AT_TABLE;
    assert_eq!(server.total_chips().await, 3 * LIMIT + other_wallets);
    server.stop().await;
}

#[tokio::test]
async fn closed_table_only_lets_players_leave() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    close_with_players(&server.dealer, TABLE).await;

    let closed = || refusal!("TABLE_CLOSED", "closed");
    let rows = vec![
        (change!(dealer.deal(deal(1))), closed()),
        (change!(tables.take_seat(take_seat(4, 1))), closed()),
        (change!(tables.add_chips(add_chips(1, 1))), closed()),
        (change!(tables.sit_in(sit_in(1))), closed()),
        (change!(tables.update_table(update(settings(pb::RulesPreset::Club), &["rules"]))), closed()),
    ];
    check_all(&mut server, rows).await;

    // Players at a closed table can still leave and get their chips back.
    server.client.tables.sit_out(sit_out(1)).await.expect("sitting out");
    server.client.fairness.set_card_key(set_card_key(1, &[])).await.expect("no key");
    server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    assert_eq!(server.balance(&player(1)).await, DEPOSIT);
    server.stop().await;
}
