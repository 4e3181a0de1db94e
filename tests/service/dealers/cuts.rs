//! Tests of cuts that are sent to several dealers, and of a dealer that is killed while it waits for cuts.

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::fleet::{Fleet, shut_down};
use support::requests::{TABLE, create, deal, deposit, get_hand, take_seat, void};
use support::test_dealer::TestDb;
use support::wait::eventually;
use tokio::task::JoinSet;

use crate::api::cuts::{cut, cut_time, pledge};

support::on_both_stores! {
    dealer_killed_while_awaiting_cuts_resumes_with_same_deck,
}

async fn seat_cutters(client: &mut Client, cut_time_ms: i32, players: i32) {
    client.tables.create_table(create(TABLE, cut_time(cut_time_ms))).await.expect("a table");
    for number in 1..=players {
        client.wallets.deposit(deposit(number, 200)).await.expect("chips");
        client.tables.take_seat(take_seat(number, 200)).await.expect("a seat");
        client.fairness.pledge_cut(pledge(number, 1)).await.expect("pledged");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn cut_sent_to_two_dealers_counts_only_once() {
    let fleet = Fleet::create().await;
    let mut members = fleet.start_members(2, 44).await;
    seat_cutters(&mut members[0].client, 10_000, 7).await;

    for round in 0..4 {
        let hand = members[round % 2].deal().await;

        let mut calls = JoinSet::new();
        for request in (1..=7).map(|number| cut(number, &hand)) {
            for member in &members {
                let mut client = member.client.clone();
                let request = request.clone();
                calls.spawn(async move { client.fairness.cut(request).await.expect("a cut, or its retry") });
            }
        }
        calls.join_all().await;

        let dealt = members[1].latest_hand().await;
        // The hand has its opening record and one record for each of the seven cuts.
        assert_eq!((dealt.seq, dealt.turn.is_some(), dealt.deck_root), (1 + 7, true, hand.deck_root));
        members[0].client.dealer.void_hand(void(&hand.hand_id, "enough")).await.expect("voided");
    }

    shut_down(members).await;
    fleet.reconcile().await;
}

/// `time_to_act` is an hour, so only the expired `cut_time` can make the next dealer take over the hand.
async fn dealer_killed_while_awaiting_cuts_resumes_with_same_deck(db: &TestDb) {
    let killed = db.serve();
    let mut client = killed.client().await;
    seat_cutters(&mut client, 1000, 2).await;
    let hand = client.dealer.deal(deal(1)).await.expect("dealt").into_inner().hand.expect("a hand");

    killed.kill();
    let next = db.serve();
    let mut client = next.client().await;

    let dealt = eventually("the first turn", async || {
        let response = client.dealer.get_hand(get_hand(&hand.hand_id, "")).await.expect("the hand");
        response.into_inner().hand.filter(|hand| hand.turn.is_some())
    })
    .await;
    // The second record ends the wait for cuts.
    assert_eq!((dealt.seq, dealt.street(), &dealt.deck_root), (2, pb::Street::Third, &hand.deck_root));

    let late = client.fairness.cut(cut(1, &hand)).await.expect_err("it is too late");
    assert_eq!(support::errors::reason(&late), "CUT_NOT_AWAITED");

    drop(client);
    assert_eq!(tokio::task::block_in_place(|| next.terminate()), Some(0));
    db.reconcile().await;
}
