//! Tests `cut_time`, `PledgeCut` and `Cut`: how a hand waits for cuts, and which requests are rejected.

use prost_types::Duration;
use razz_dealer::internal::engine::{Action, Cut};
use razz_dealer::internal::fairness::pledge_of;
use razz_dealer::pb;
use support::requests::{
    ONE_HOUR, TABLE, UNKNOWN_ID, act, close_after_hand, create, deal, fresh_id, player, settings, settle, update, void,
};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::DEPOSIT;
use super::calls::{change, check_all, invalid_field, read, refusal};

support::on_both_stores! {
    invalid_cut_is_rejected_and_hand_keeps_waiting,
}

pub fn cut_time(millis: i32) -> pb::TableSettings {
    let cut_time = Some(Duration { seconds: (millis / 1000).into(), nanos: millis % 1000 * 1_000_000 });
    pb::TableSettings { cut_time, time_to_act: ONE_HOUR, ..settings(pb::RulesPreset::Pokerstars) }
}

/// Returns the secret cut that player `number` uses in the given hand.
fn secret_cut(number: i32, hand: i32) -> Cut {
    Cut([u8::try_from(8 * hand + number).expect("few hands"); 32])
}

pub fn pledge(number: i32, hand: i32) -> pb::PledgeCutRequest {
    let pledge = pledge_of(&secret_cut(number, hand)).bytes().to_vec();
    pb::PledgeCutRequest { table_id: TABLE.to_owned(), player_id: player(number), pledge, request_id: fresh_id() }
}

pub fn cut(number: i32, hand: &pb::Hand) -> pb::CutRequest {
    pb::CutRequest {
        hand_id: hand.hand_id.clone(),
        player_id: player(number),
        cut: secret_cut(number, hand.hand_number).0.to_vec(),
        next_pledge: pledge(number, hand.hand_number + 1).pledge,
        request_id: fresh_id(),
    }
}

fn enable_cuts() -> pb::UpdateTableRequest {
    update(cut_time(10_000), &["cut_time", "time_to_act", "seat_count"])
}

#[tokio::test]
async fn cut_time_is_rejected_with_incompatible_settings() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let new = |settings| change!(tables.create_table(create(UNKNOWN_ID, settings)));
    let too_many = || invalid_field("settings.seat_count", "from 2 to 7 seats, or no value for 7: with cut_time");

    let mut rows = vec![
        (new(pb::TableSettings { seat_count: 8, ..cut_time(1000) }), too_many()),
        (change!(tables.update_table(update(cut_time(1000), &["cut_time", "time_to_act"]))), too_many()),
        (
            new(pb::TableSettings { time_to_act: None, ..cut_time(1000) }),
            invalid_field("settings.cut_time", "time_to_act"),
        ),
        (change!(fairness.pledge_cut(pledge(1, 1))), refusal!("CUT_NOT_AWAITED", "set cut_time")),
    ];
    rows.extend(
        [-1000, 99, 10_001].map(|millis| (new(cut_time(millis)), invalid_field("settings.cut_time", "0.1 to 10"))),
    );
    check_all(&mut server, rows).await;

    // With cuts, the default number of seats is 7.
    server.client.tables.update_table(enable_cuts()).await.expect("updated");
    let shown = server.table().await.settings.expect("settings");
    assert_eq!((shown.seat_count, shown.cut_time), (7, cut_time(10_000).cut_time));

    let short = pb::PledgeCutRequest { pledge: vec![1; 31], ..pledge(1, 1) };
    let rows = vec![
        (
            change!(tables.update_table(update(pb::TableSettings { seat_count: 8, ..shown }, &["seat_count"]))),
            too_many(),
        ),
        (change!(fairness.pledge_cut(short)), invalid_field("pledge", "32 bytes, not 31")),
        (change!(fairness.pledge_cut(pledge(4, 1))), refusal!("NOT_SEATED")),
    ];
    check_all(&mut server, rows).await;

    let hand = server.deal().await;
    assert!(hand.cut.is_none() && hand.turn.is_some(), "without a pledge, nobody waits");
    server.play_out(hand).await;

    server.client.tables.close_table(close_after_hand()).await.expect("closed");
    check_all(&mut server, vec![(change!(fairness.pledge_cut(pledge(1, 2))), refusal!("TABLE_CLOSED"))]).await;
    server.stop().await;
}

async fn invalid_cut_is_rejected_and_hand_keeps_waiting(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    server.seat_three(pb::RulesPreset::Pokerstars, true).await;
    server.client.tables.update_table(enable_cuts()).await.expect("updated");

    // Players 1 and 2 pledge, and player 3 does not.
    let replaced = pledge(1, 9);
    // The last request is a late retry of the first, and must not restore the replaced pledge.
    for request in [replaced.clone(), pledge(1, 1), pledge(2, 1), replaced] {
        server.client.fairness.pledge_cut(request).await.expect("pledged");
    }

    // The hand waits for their cuts, for the 10 seconds of `cut_time`.
    let hand = server.deal().await;
    assert_eq!((hand.status(), hand.street(), &hand.turn), (pb::HandStatus::Playing, pb::Street::Unspecified, &None));
    assert!(hand.total_pot == 0 && hand.players.iter().all(|player| player.cards.is_empty()));
    let awaited = [1, 2].map(|seat| pb::AwaitedCut { seat, pledge: pledge(seat, 1).pledge }).to_vec();
    let deadline = hand.start_time.map(|start| prost_types::Timestamp { seconds: start.seconds + 10, ..start });
    let mut wait = pb::HandCut { opening: hand.record_hash.clone(), deadline, awaited };
    assert_eq!(hand.cut.as_ref(), Some(&wait));

    // After player 2's cut, it waits only for player 1.
    let first = cut(2, &hand);
    for _ in 0..2 {
        server.client.fairness.cut(first.clone()).await.expect("the cut, and its retry");
    }
    wait.awaited.pop();
    let waiting = server.latest_hand().await;
    assert_eq!((waiting.seq, waiting.cut.as_ref()), (2, Some(&wait)));

    let listed = support::command::run(&["recover", "--dry-run", "--database", &db.dealer_url()]);
    assert!(listed.out.contains("hand 1: waits for a cut from seat 1\n"), "{}{}", listed.out, listed.err);

    let with = |bytes: Vec<u8>| change!(fairness.cut(pb::CutRequest { cut: bytes, ..cut(1, &hand) }));
    let bad_next = pb::CutRequest { next_pledge: vec![1], ..cut(1, &hand) };
    let reused = pb::CutRequest { next_pledge: Vec::new(), ..first.clone() };
    let rows = vec![
        (with(first.cut.clone()), refusal!("CUT_MISMATCH", "seat 1", "razz.pledge.v1")),
        (with(vec![9; 31]), invalid_field("cut", "32 pledged bytes, not 31")),
        (with(Vec::new()), invalid_field("cut", "not 0")),
        (change!(fairness.cut(bad_next)), invalid_field("next_pledge", "32 bytes, not 1")),
        (read!(fairness.cut(reused)), refusal!("REQUEST_ID_REUSED")),
        (change!(fairness.cut(cut(2, &hand))), refusal!("CUT_NOT_AWAITED", "seat 2 has already cut")),
        (change!(fairness.cut(cut(3, &hand))), refusal!("CUT_NOT_AWAITED", "seat 3 has no pledge")),
        (change!(fairness.cut(cut(4, &hand))), refusal!("NOT_IN_HAND")),
        (change!(dealer.act(act(&waiting, 1, Action::BringIn))), refusal!("NOT_YOUR_TURN", "until it has a turn")),
        (change!(dealer.settle(settle(&hand.hand_id))), refusal!("HAND_NOT_PLAYED_OUT", "cuts")),
        (change!(dealer.deal(deal(2))), refusal!("HAND_IN_PROGRESS")),
    ];
    check_all(&mut server, rows).await;

    // The last cut is the hand's third record. It deals the cards, and takes three antes of 1.
    server.client.fairness.cut(cut(1, &hand)).await.expect("the last cut");
    let dealt = server.latest_hand().await;
    assert_eq!((dealt.seq, dealt.street(), &dealt.cut, dealt.total_pot), (3, pb::Street::Third, &None, 3));
    server.play_out(dealt).await;
    server.top_up().await;

    // A voided hand uses up its pledges. Only player 1 has cut, and so has pledged again.
    let voided = server.deal().await;
    server.client.fairness.cut(first).await.expect("a retry, after the next deal");
    server.client.fairness.cut(cut(1, &voided)).await.expect("the cut of a next_pledge");
    server.client.dealer.void_hand(void(&voided.hand_id, "a test")).await.expect("voided");
    let pledges: Vec<Vec<u8>> = server.table().await.players.into_iter().map(|player| player.cut_pledge).collect();
    assert_eq!(pledges, [pledge(1, 3).pledge, Vec::new(), Vec::new()]);

    let late = || vec![(change!(fairness.cut(cut(2, &voided))), refusal!("CUT_NOT_AWAITED", "no more cuts"))];
    check_all(&mut server, late()).await;
    server.deal().await;
    check_all(&mut server, late()).await;
    assert!(server.total_chips().await >= 3 * DEPOSIT);
    server.stop().await;
}
