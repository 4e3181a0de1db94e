//! Tests what `recover --resume` does with a line that the dealer rejects: the advice, and which later lines wait.

use base64::prelude::{BASE64_STANDARD, Engine};
use razz_dealer::internal::fairness::CardSecret;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::requests::{
    TABLE, UNKNOWN_ID, close_table, create, deposit, player, settings, take_seat, tournament_settings,
};
use support::test_dealer::TestDb;

use super::room::{Contents, IN_WALLET, Room, assert_exit, payment, stop, suggested_lines};

fn internal_payment(call: &str, kind: &str, wallet: (&str, &str)) -> Value {
    json!({"call": call, "type": format!("TRANSFER_TYPE_{kind}"), "playerId": wallet.0, "currency": wallet.1,
           "amount": 50, "requestId": kind})
}

#[tokio::test(flavor = "multi_thread")]
async fn prize_waits_for_an_entry_that_was_not_booked() {
    let db = TestDb::sqlite();
    let room = Room::create(&db);
    room.hold(&db);
    let payable = [
        internal_payment("PayIntoPool", "ENTRY", (&player(1), "")),
        internal_payment("PayFromPool", "PRIZE", (&player(2), "")),
        internal_payment("PayToHouse", "FEE", (&player(3), "")),
    ];
    // Other currencies do not wait for the entry.
    let unfunded = [
        internal_payment("PayFromHouse", "BONUS", (&player(4), "play")),
        internal_payment("PayIntoPool", "GUARANTEE", ("house", "cup")),
        internal_payment("PayFromPool", "PRIZE", (&player(5), "play")),
    ];

    let rejected = room.resume(&db, &[&payable[..], &unfunded].concat());
    let corrected = room.resume(&db, &[&suggested_lines(&rejected)[..], &payable].concat());

    let advice = [
        "line 1: 50 chips are missing",
        "line 2: PayFromPool waits for line 1",
        "line 3: 50 chips are missing",
        "line 4: Insert CollectRake before it",
        "line 5: Insert CollectRake before it",
        "line 6: The prize pool lacks an entry",
        "0 of 6 requests are done",
    ];
    assert_exit(&rejected, 1, &advice);
    assert_exit(&corrected, 0, &["5 of 5 requests are done"]);
    assert_eq!(Contents::read(&db).await.balances, [0, 50, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn needless_change_is_skipped_only_if_it_was_listed() {
    let db = TestDb::sqlite();
    let (room, dealer, mut client) = Room::with_players(&db).await;
    client.tables.create_table(create(UNKNOWN_ID, settings(pb::RulesPreset::Club))).await.expect("a table");
    let close = pb::CloseTableRequest { table_id: UNKNOWN_ID.to_owned(), ..close_table() };
    client.tables.close_table(close).await.expect("closed");
    stop(dealer, client);
    room.hold(&db);
    let key = BASE64_STANDARD.encode(CardSecret::new([1; 32]).card_key().bytes());
    let changes = |id: &str| {
        [
            json!({"call": "SetCardKey", "tableId": TABLE, "playerId": player(3), "cardKey": key, "requestId": id}),
            json!({"call": "UpdateTable", "tableId": UNKNOWN_ID, "settings": {"guests": {}}, "updateMask": "guests",
                   "requestId": id}),
        ]
    };

    let by_hand = room.resume(&db, &changes("by-hand"));
    let listed = room.resume(&db, &changes("lost-1"));

    assert_exit(&by_hand, 1, &["line 1: SetCardKey: NOT_SEATED", "line 2: UpdateTable: TABLE_CLOSED"]);
    assert_exit(&listed, 0, &["2 of 2 requests are done"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn lines_about_tournaments_are_not_corrected_by_guessing() {
    let db = TestDb::sqlite();
    let room = Room::create(&db);
    let dealer = room.serve(&db);
    let mut client = dealer.client().await;
    let mut later = tournament_settings("cup");
    later.tournament.as_mut().and_then(|it| it.start_time.as_mut()).expect("a start").seconds += 3600;
    for (table, settings) in [(TABLE, tournament_settings("cup")), (UNKNOWN_ID, later)] {
        client.tables.create_table(create(table, settings)).await.expect("a table");
    }
    let chips = pb::DepositRequest { currency: "cup".to_owned(), ..deposit(1, IN_WALLET) };
    client.wallets.deposit(chips).await.expect("chips");
    client.tables.take_seat(take_seat(1, IN_WALLET)).await.expect("a seat");
    stop(dealer, client);
    room.hold(&db);
    let mut payout = payment("Withdraw", 1, IN_WALLET, "out");
    payout["currency"] = json!("cup");
    let level = json!({"call": "SetLevel", "currency": "cup", "level": 1, "minutesLeft": 10});

    let rejected = room.resume(&db, &[payout, level]);

    assert_exit(&rejected, 1, &["line 1: The player is in a tournament again", "\"cup\" has several open tournaments"]);
    assert_eq!(suggested_lines(&rejected), [] as [Value; 0]);
}
