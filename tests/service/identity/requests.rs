//! Tests request IDs that are reused by a different caller, and the caller names stored in records.

use razz_dealer::internal::identity::Role;
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::record::{HandRecord, Seq, TableRecord};
use razz_dealer::pb;
use support::errors::reason;
use uuid::Uuid;

use super::auth_server::{AuthServer, TABLE};

fn uuid_bytes(id: &str) -> [u8; 16] {
    Uuid::parse_str(id).expect("an id").into_bytes()
}

/// All platforms share one namespace of request IDs, so that a new service account can retry the old one's requests.
/// Each player has a separate namespace, even if the player has the same name as a platform.
#[tokio::test]
async fn request_ids_are_shared_only_among_platforms() {
    let server = AuthServer::start().await;
    let hand = server.deal().await;
    let turn = hand.turn.as_ref().expect("a turn");
    let act = pb::ActRequest {
        hand_id: hand.hand_id.clone(),
        player_id: turn.player_id.clone(),
        action: turn.legal_actions.last().expect("an action").action,
        expected_seq: hand.seq,
        request_id: "deal".to_owned(),
        as_player: String::new(),
    };

    // Another platform cannot reuse the ID of the deal, but a player can.
    let mut lobby = server.client(&[Role::Platform], "another-lobby").await;
    let reused = lobby.dealer.act(act.clone()).await.expect_err("the platform has dealt with this id");
    assert_eq!(reason(&reused), "REQUEST_ID_REUSED");

    let mut player = server.client(&[Role::Player], &turn.player_id).await;
    let acted = player.dealer.act(act.clone()).await.expect("the id is new for the player").into_inner().hand;
    let again = player.dealer.act(act).await.expect("a repeat").into_inner().hand;
    assert_eq!(acted.expect("a hand").seq, again.expect("a hand").seq, "it is carried out once");

    // Two cashiers who send the same ID make one deposit, and the second is told so.
    let deposit = |name: &str| pb::DepositRequest {
        player_id: "cat".to_owned(),
        amount: 70,
        request_id: name.to_owned(),
        ..Default::default()
    };
    for (name, is_another) in [("cashier-1", false), ("cashier-2", true), ("cashier-1", false)] {
        let mut cashier = server.client(&[Role::Cashier], name).await;
        let paid = cashier.wallets.deposit(deposit("payment-1")).await.expect("a deposit").into_inner();
        assert_eq!((paid.wallet.expect("a wallet").balance, paid.booked_by_another_caller), (70, is_another), "{name}");
    }

    // The records store the namespace as the actor, and a platform's name as the caller.
    let records = server.store.hand(HandId(uuid_bytes(&hand.hand_id))).await.expect("a hand").records;
    let origins = records.iter().map(|record| HandRecord::decode(&record.bytes).expect("a record").origin);
    let names: Vec<(String, String)> = origins.map(|origin| (origin.actor, origin.caller)).collect();
    let player_actor = format!("player:{}", turn.player_id);
    assert_eq!(names, [("platform".to_owned(), "lobby".to_owned()), (player_actor, String::new())]);

    let first = server.store.table_records(TableId(uuid_bytes(TABLE)), Seq(0), 1).await.expect("records");
    let origin = TableRecord::decode(&first[0].record.bytes).expect("a record").origin;
    assert_eq!((&origin.actor[..], &origin.caller[..]), ("platform", "lobby"));
    server.stop().await;
}
