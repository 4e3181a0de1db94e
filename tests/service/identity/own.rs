//! A player finds only their own hands and transfers, also if they ask without a filter.

use razz_dealer::client::{Client, reason};
use razz_dealer::identity::Role;
use razz_dealer::pb;

use super::guarded::{Guarded, TABLE};

/// Ann and bob play a hand to its end, because only then it is exported. Returns its id.
async fn played(scene: &Guarded) -> String {
    let mut hand = scene.deal().await;
    let mut lobby = scene.client(&[Role::Platform], "lobby").await;
    while let Some(turn) = hand.turn {
        let act = pb::ActRequest {
            hand_id: hand.hand_id,
            player_id: turn.player_id,
            action: turn.legal_actions[0].action,
            expected_seq: hand.seq,
            request_id: format!("act-{}", hand.seq),
            as_player: String::new(),
        };
        hand = lobby.dealer.act(act).await.expect("a legal action").into_inner().hand.expect("a hand");
    }
    hand.hand_id
}

/// How many hands are listed, and how many are exported.
async fn found(client: &mut Client, filter: Option<pb::HandFilter>) -> (usize, i32) {
    let list = pb::ListHandsRequest { filter: filter.clone(), ..pb::ListHandsRequest::default() };
    let hands = client.histories.list_hands(list).await.expect("a list").into_inner().hands;
    let format = pb::ExportFormat::Csv.into();
    let export = pb::ExportHandsRequest { format, filter, ..pb::ExportHandsRequest::default() };
    let mut parts = client.histories.export_hands(export).await.expect("an export").into_inner();
    let mut exported = 0;
    while let Some(part) = parts.message().await.expect("a part") {
        exported += part.hand_count;
    }
    (hands.len(), exported)
}

#[tokio::test]
async fn a_player_sees_own_hands_only() {
    let scene = Guarded::start().await;
    let get = pb::GetHandHistoryRequest { hand_id: played(&scene).await, as_player: String::new() };
    let mut ann = scene.client(&[Role::Player], "ann").await;
    let mut cat = scene.client(&[Role::Player], "cat").await;
    let history = ann.histories.get_hand_history(get.clone()).await.expect("her own hand").into_inner();
    assert_eq!(history.hand.expect("a hand").hand_id, get.hand_id);
    let refused = cat.histories.get_hand_history(get).await.expect_err("cat was not dealt in");
    assert_eq!(reason(&refused), "NOT_ALLOWED", "{refused}");

    for filter in [None, Some(pb::HandFilter { table_id: TABLE.to_owned(), ..pb::HandFilter::default() })] {
        assert_eq!(found(&mut ann, filter.clone()).await, (1, 1), "{filter:?}");
        assert_eq!(found(&mut cat, filter.clone()).await, (0, 0), "{filter:?}");
    }
    scene.stop().await;
}

#[tokio::test]
async fn a_player_sees_own_transfers_only() {
    let scene = Guarded::start().await;
    scene.deal().await;
    // Ann and bob each have a deposit and a buy-in.
    for (player, table, count) in [("ann", "", 2), ("ann", TABLE, 1), ("cat", "", 0), ("cat", TABLE, 0)] {
        let mut client = scene.client(&[Role::Player], player).await;
        let list = pb::ListTransfersRequest { table_id: table.to_owned(), ..pb::ListTransfersRequest::default() };
        let transfers = client.wallets.list_transfers(list).await.expect("a list").into_inner().transfers;
        let owners: Vec<String> = transfers.into_iter().map(|transfer| transfer.player_id).collect();
        assert_eq!(owners, vec![player; count], "{player} at {table:?}");
    }
    scene.stop().await;
}
