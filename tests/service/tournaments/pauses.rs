//! Tests of `PauseTournament` and `ResumeTournament`.

use std::sync::Arc;

use razz_dealer::client::{Client, fact, reason};
use razz_dealer::dealer::{Dealer, Decks};
use razz_dealer::grpc::Incoming;
use razz_dealer::pb;
use razz_dealer::world::World;
use support::database::run;
use support::house::{Ground, key};
use support::on_both;
use support::requests::{OTHER, TABLE, close_table, create, deal, pause, resume, update};
use support::scene::Scene;
use support::wait::InTime;
use uuid::Uuid;

use super::{HOUR, THIRD, cup, listed_at, open, schedule, stops, table};

on_both!(
    r43_only_a_deal_with_during_pause_passes_and_never_in_a_break,
    a_late_retry_undoes_nothing,
    settings_cannot_move_the_clock,
    all_tables_agree_after_racing_calls,
);

/// Starts a dealer without background jobs, so that each call must copy the clock to the tables itself.
async fn serve(ground: &Ground) -> Scene {
    let store = ground.store().await;
    let dealer = Dealer::new(Arc::clone(&store), World::system(), key(1), Decks::OsEntropy);
    Scene::serve(store, Arc::new(dealer), Incoming::from).await
}

async fn count_records(client: &mut Client) -> usize {
    let all = client.staff.list_staff_records(pb::ListStaffRecordsRequest::default()).await;
    all.expect("records").into_inner().records.len()
}

async fn r43_only_a_deal_with_during_pause_passes_and_never_in_a_break(ground: &Ground) {
    let mut s = serve(ground).await;
    // Each case has a table, its tournament's age, the level, the next small bet, and whether a deal is possible. The
    // start times differ, so each table has a separate clock.
    for (id, age, number, bet, deals) in
        [(TABLE, HOUR, 2, 20, true), (OTHER, -HOUR, 0, 10, false), (THIRD, 4 * HOUR, 5, 60, false)]
    {
        let created =
            open(&mut s.client, id, &pb::TableSettings { deal_after: None, ..cup(age, false) }, &[1, 2]).await;
        assert_eq!((created.seq, stops(&created)), (1, (None, 0)));
        let paused = s.client.staff.pause_tournament(pause(id)).await.expect("paused").into_inner();
        let level = paused.table.and_then(|it| it.level).expect("a level");
        assert_eq!((level.number, level.paused, level.next_level_time), (number, true, None));
        assert_eq!(level.time_left.is_some_and(|left| (1..=HOUR).contains(&left.seconds)), number > 0);
        assert_eq!(listed_at(&mut s.client, bet).await[0].level, Some(level));
        for during_pause in [false, true] {
            let ask = pb::DealRequest { table_id: id.to_owned(), during_pause, ..deal(1) };
            let answer = s.client.dealer.deal(ask.clone()).await;
            if deals && during_pause {
                let hand = answer.expect("dealt").into_inner().hand.expect("a hand");
                assert_eq!(s.play_out(hand).await.tournament_level, number);
                s.client.dealer.deal(ask).await.expect("a repeat");
            } else {
                let refusal = answer.expect_err("paused");
                assert_eq!((&*reason(&refusal), fact(&refusal, "resumeTime")), ("TOURNAMENT_PAUSED", None));
            }
        }
    }
    s.stop().await;
    ground.reconcile().await;
}

async fn a_late_retry_undoes_nothing(ground: &Ground) {
    let mut s = serve(ground).await;
    open(&mut s.client, TABLE, &cup(1, true), &[]).await;
    let ask = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..pb::WatchTableRequest::default() };
    let mut updates = s.client.watch.watch_table(ask).await.expect("a stream").into_inner();
    let (staff, early, first) = (&mut s.client.staff, resume(TABLE), pause(TABLE));
    staff.resume_tournament(early.clone()).await.expect("only a record");
    let paused = staff.pause_tournament(first.clone()).await.expect("paused").into_inner();
    while updates.message().in_time("the pause").await.expect("read").expect("an update").table != paused.table {}
    drop(updates);
    assert_eq!(staff.resume_tournament(early).await.expect("a repeat").into_inner().table, paused.table);
    assert_eq!(staff.pause_tournament(pause(TABLE)).await.expect("twice").into_inner().table, paused.table);
    staff.resume_tournament(resume(TABLE)).await.expect("resumed");
    assert_eq!(staff.pause_tournament(first.clone()).await.expect("a repeat").into_inner().record, paused.record);
    for (why, refused) in
        [("another", "REQUEST_ID_REUSED"), (" ", "FIELD_INVALID"), (&"x".repeat(201), "FIELD_INVALID")]
    {
        let ask = pb::PauseTournamentRequest { reason: why.to_owned(), ..first.clone() };
        assert_eq!(reason(&staff.pause_tournament(ask).await.expect_err(why)), refused);
    }
    assert_eq!((stops(&s.table().await).0, count_records(&mut s.client).await), (None, 4));
    s.stop().await;
}

async fn settings_cannot_move_the_clock(ground: &Ground) {
    let mut s = serve(ground).await;
    let mut given = cup(1, false);
    open(&mut s.client, TABLE, &given, &[1, 2]).await;
    s.deal().await;
    s.client.staff.pause_tournament(pause(TABLE)).await.expect("paused");
    let paused = s.table().await;
    let shown = paused.settings.clone().expect("settings");
    assert_eq!(stops(&s.update(given.clone(), &["tournament"]).await), stops(&paused));
    assert_eq!(stops(&open(&mut s.client, OTHER, &given, &[]).await), stops(&paused));
    let elsewhere = pb::TableSettings { currency: "plate".to_owned(), ..shown.clone() };
    assert_eq!(stops(&open(&mut s.client, THIRD, &elsewhere, &[]).await), (None, 0));

    s.client.staff.resume_tournament(resume(OTHER)).await.expect("resumed");
    let resumed = stops(&s.table().await);
    assert_eq!(stops(&s.update(shown.clone(), &["tournament"]).await), (None, resumed.1));
    assert_eq!(stops(&open(&mut s.client, &Uuid::from_u128(7).to_string(), &shown, &[]).await), resumed);
    schedule(&mut given).start_time.as_mut().expect("a start").seconds += 1;
    for (mask, said) in [
        ("tournament", "is fixed"),
        ("tournament.start_time", "is fixed"),
        ("tournament.paused_for", "is not a setting"),
    ] {
        let refusal = s.client.tables.update_table(update(given.clone(), &[mask])).await.expect_err(mask);
        assert!(refusal.message().contains(said), "{refusal}");
    }

    // A closing table gets no copy of the clock, but a request can still use it to identify the tournament.
    s.client.tables.close_table(pb::CloseTableRequest { after_hand: true, ..close_table() }).await.expect("closing");
    s.client.staff.pause_tournament(pause(TABLE)).await.expect("paused");
    assert_eq!(stops(&s.table().await), resumed);
    assert!(stops(&table(&mut s.client, OTHER).await).0.is_some());
    s.stop().await;
    ground.reconcile().await;
}

async fn all_tables_agree_after_racing_calls(ground: &Ground) {
    let mut s = serve(ground).await;
    let second = if let Ground::Server(_) = ground { Some(serve(ground).await) } else { None };
    let (mut other, mut third) = (second.as_ref().unwrap_or(&s).client.clone(), s.client.clone());
    let given = cup(1, false);
    open(&mut s.client, TABLE, &given, &[]).await;
    // The rounds create more tables than the dealer reads in one batch.
    for round in 1..=4 {
        let create_some = async {
            for index in 0..7 {
                open(&mut third, &Uuid::from_u128(10 * round + index).to_string(), &given, &[]).await;
            }
        };
        let (paused, resumed, ()) = tokio::join!(
            s.client.staff.pause_tournament(pause(TABLE)),
            other.staff.resume_tournament(resume(TABLE)),
            create_some,
        );
        let [paused, resumed] =
            [paused.expect("paused").into_inner().record, resumed.expect("resumed").into_inner().record];
        let is_paused = paused.expect("a record").number > resumed.expect("a record").number;
        let all = listed_at(&mut other, 10).await;
        assert!(all.iter().all(|it| it.settings == all[0].settings), "{all:?}");
        assert_eq!((all.len() as u128, all[0].level.expect("a level").paused), (1 + 7 * round, is_paused));
    }
    drop((other, third));
    for scene in second.into_iter().chain([s]) {
        scene.stop().await;
    }
    ground.reconcile().await;
}

#[tokio::test]
async fn an_outage_takes_back_no_level_that_was_played() {
    let ground = Ground::file();
    let mut settings = cup(0, true);
    let level_two = (schedule(&mut settings).start_time.expect("a start").seconds + HOUR) * 1_000_000;
    // The three steps are the last heartbeat, a deal one second later, and a restart three levels later.
    for (step, after) in [-1, 0, 3 * HOUR].into_iter().enumerate() {
        let (store, world) = (ground.store().await, World::scripted(level_two + after * 1_000_000, 1, 11));
        let dealer = Dealer::new(Arc::clone(&store), world, key(1), Decks::OsEntropy);
        let mut s = Scene::serve(store, Arc::new(dealer), Incoming::from).await;
        if step == 0 {
            open(&mut s.client, TABLE, &settings, &[1, 2]).await;
        } else {
            assert_eq!(s.table().await.level.expect("a level").number, 2);
            let hand = s.deal().await;
            assert_eq!(s.play_out(hand).await.tournament_level, 2);
        }
        s.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_clock_stops_before_the_upgrade_is_finished() {
    let ground = Ground::server().await;
    run(&ground.url(), "CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql RETURN 17").await;
    let mut s = serve(&ground).await;
    open(&mut s.client, TABLE, &cup(1, false), &[1, 2]).await;
    s.deal().await;
    let (tables, staff) = (&mut s.client.tables, &mut s.client.staff);
    for refusal in [
        staff.pause_tournament(pause(TABLE)).await.err(),
        staff.resume_tournament(resume(TABLE)).await.err(),
        tables.create_table(create(OTHER, cup(1, true))).await.err(),
        tables.update_table(update(cup(1, true), &["tournament.stops_in_outage"])).await.err(),
    ] {
        assert_eq!(reason(&refusal.expect("refused")), "UPGRADE_NOT_FINISHED");
    }
    assert_eq!(super::outages::count_clocks(&ground, "true").await, 0);
    s.stop().await;
}
