//! Tests of `PauseTournament` and `ResumeTournament`.

use std::sync::Arc;

use razz_dealer::client::{Client, error_info_value, reason};
use razz_dealer::dealer::{Dealer, Decks};
use razz_dealer::grpc::Incoming;
use razz_dealer::pb;
use razz_dealer::world::World;
use support::database::run;
use support::on_both_stores;
use support::requests::{TABLE, UNKNOWN_ID, close_table, create, deal, pause, resume, update};
use support::test_dealer::{TestDb, sealing_key};
use support::test_server::TestServer;
use support::wait::WithTimeout;
use uuid::Uuid;

use super::{HOUR, THIRD, cup_settings, fetch_table, list_tables_at_bet, open_table, pause_state, tournament_mut};

on_both_stores!(
    r43_paused_table_deals_only_with_an_explicit_override,
    late_retry_of_pause_or_resume_has_no_effect,
    table_settings_cannot_change_tournament_clock,
    all_tables_agree_after_concurrent_pause_and_resume,
);

/// Starts a dealer without background jobs, so that each call must copy the clock to the tables itself.
pub async fn serve_without_jobs(db: &TestDb) -> TestServer {
    let store = db.store().await;
    let dealer = Dealer::new(Arc::clone(&store), World::system(), sealing_key(1), Decks::OsEntropy);
    TestServer::serve(store, Arc::new(dealer), Incoming::from).await
}

async fn count_records(client: &mut Client) -> usize {
    let all = client.staff.list_staff_records(pb::ListStaffRecordsRequest::default()).await;
    all.expect("records").into_inner().records.len()
}

async fn r43_paused_table_deals_only_with_an_explicit_override(db: &TestDb) {
    let mut s = serve_without_jobs(db).await;

    // Each case has a table, its tournament's age, the level, the next small bet, and whether a deal is possible. The
    // start times differ, so each table has a separate clock.
    for (id, age, number, bet, deals) in
        [(TABLE, HOUR, 2, 20, true), (UNKNOWN_ID, -HOUR, 0, 10, false), (THIRD, 4 * HOUR, 5, 60, false)]
    {
        let created =
            open_table(&mut s.client, id, &pb::TableSettings { deal_after: None, ..cup_settings(age, false) }, &[1, 2])
                .await;
        assert_eq!((created.seq, pause_state(&created)), (1, (None, 0)));

        let paused = s.client.staff.pause_tournament(pause(id)).await.expect("paused").into_inner();
        let level = paused.table.and_then(|it| it.level).expect("a level");
        assert_eq!((level.number, level.paused, level.next_level_time), (number, true, None));
        assert_eq!(level.time_left.is_some_and(|left| (1..=HOUR).contains(&left.seconds)), number > 0);
        assert_eq!(list_tables_at_bet(&mut s.client, bet).await[0].level, Some(level));

        for during_pause in [false, true] {
            let request = pb::DealRequest { table_id: id.to_owned(), during_pause, ..deal(1) };
            let result = s.client.dealer.deal(request.clone()).await;
            if deals && during_pause {
                let hand = result.expect("dealt").into_inner().hand.expect("a hand");
                assert_eq!(s.play_out(hand).await.tournament_level, number);
                s.client.dealer.deal(request).await.expect("a repeat");
            } else {
                let refusal = result.expect_err("paused");
                assert_eq!((&*reason(&refusal), error_info_value(&refusal, "resumeTime")), ("TOURNAMENT_PAUSED", None));
            }
        }
    }

    s.stop().await;
    db.reconcile().await;
}

async fn late_retry_of_pause_or_resume_has_no_effect(db: &TestDb) {
    let mut s = serve_without_jobs(db).await;
    open_table(&mut s.client, TABLE, &cup_settings(1, true), &[]).await;
    let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..pb::WatchTableRequest::default() };
    let mut updates = s.client.watch.watch_table(request).await.expect("a stream").into_inner();
    let staff = &mut s.client.staff;
    let early = resume(TABLE);
    let first = pause(TABLE);

    staff.resume_tournament(early.clone()).await.expect("only a record");
    let paused = staff.pause_tournament(first.clone()).await.expect("paused").into_inner();
    while updates.message().with_timeout("the pause").await.expect("read").expect("an update").table != paused.table {}
    drop(updates);

    assert_eq!(staff.resume_tournament(early).await.expect("a repeat").into_inner().table, paused.table);
    assert_eq!(staff.pause_tournament(pause(TABLE)).await.expect("twice").into_inner().table, paused.table);
    staff.resume_tournament(resume(TABLE)).await.expect("resumed");
    assert_eq!(staff.pause_tournament(first.clone()).await.expect("a repeat").into_inner().record, paused.record);

    for (why, expected) in
        [("another", "REQUEST_ID_REUSED"), (" ", "FIELD_INVALID"), (&"x".repeat(201), "FIELD_INVALID")]
    {
        let request = pb::PauseTournamentRequest { reason: why.to_owned(), ..first.clone() };
        assert_eq!(reason(&staff.pause_tournament(request).await.expect_err(why)), expected);
    }

    assert_eq!((pause_state(&s.table().await).0, count_records(&mut s.client).await), (None, 4));
    s.stop().await;
}

async fn table_settings_cannot_change_tournament_clock(db: &TestDb) {
    let mut s = serve_without_jobs(db).await;
    let mut given = cup_settings(1, false);
    open_table(&mut s.client, TABLE, &given, &[1, 2]).await;
    s.deal().await;
    s.client.staff.pause_tournament(pause(TABLE)).await.expect("paused");
    let paused = s.table().await;
    let shown = paused.settings.clone().expect("settings");

    assert_eq!(pause_state(&s.update_table(given.clone(), &["tournament"]).await), pause_state(&paused));
    assert_eq!(pause_state(&open_table(&mut s.client, UNKNOWN_ID, &given, &[]).await), pause_state(&paused));
    let elsewhere = pb::TableSettings { currency: "plate".to_owned(), ..shown.clone() };
    assert_eq!(pause_state(&open_table(&mut s.client, THIRD, &elsewhere, &[]).await), (None, 0));

    s.client.staff.resume_tournament(resume(UNKNOWN_ID)).await.expect("resumed");
    let resumed = pause_state(&s.table().await);
    assert_eq!(pause_state(&s.update_table(shown.clone(), &["tournament"]).await), (None, resumed.1));
    assert_eq!(pause_state(&open_table(&mut s.client, &Uuid::from_u128(7).to_string(), &shown, &[]).await), resumed);

    tournament_mut(&mut given).start_time.as_mut().expect("a start").seconds += 1;
    for (mask, expected) in [
        ("tournament", "is fixed"),
        ("tournament.start_time", "is fixed"),
        ("tournament.paused_for", "is not a setting"),
    ] {
        let refusal = s.client.tables.update_table(update(given.clone(), &[mask])).await.expect_err(mask);
        assert!(refusal.message().contains(expected), "{refusal}");
    }

    // A closing table gets no copy of the clock, but a request can still use it to identify the tournament.
    s.client.tables.close_table(pb::CloseTableRequest { after_hand: true, ..close_table() }).await.expect("closing");
    s.client.staff.pause_tournament(pause(TABLE)).await.expect("paused");
    assert_eq!(pause_state(&s.table().await), resumed);
    assert!(pause_state(&fetch_table(&mut s.client, UNKNOWN_ID).await).0.is_some());
    s.stop().await;
    db.reconcile().await;
}

async fn all_tables_agree_after_concurrent_pause_and_resume(db: &TestDb) {
    let mut s = serve_without_jobs(db).await;
    let second = if let TestDb::Postgres(_) = db { Some(serve_without_jobs(db).await) } else { None };
    let mut other = second.as_ref().unwrap_or(&s).client.clone();
    let mut third = s.client.clone();
    let given = cup_settings(1, false);
    open_table(&mut s.client, TABLE, &given, &[]).await;

    // The rounds create more tables than the dealer reads in one batch.
    for round in 1..=4 {
        let create_some = async {
            for index in 0..7 {
                open_table(&mut third, &Uuid::from_u128(10 * round + index).to_string(), &given, &[]).await;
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
        let all = list_tables_at_bet(&mut other, 10).await;
        assert!(all.iter().all(|it| it.settings == all[0].settings), "{all:?}");
        assert_eq!((all.len() as u128, all[0].level.expect("a level").paused), (1 + 7 * round, is_paused));
    }

    drop((other, third));
    for server in second.into_iter().chain([s]) {
        server.stop().await;
    }
    db.reconcile().await;
}

#[tokio::test]
async fn outage_never_undoes_a_level_already_in_play() {
    let db = TestDb::sqlite();
    let mut settings = cup_settings(0, true);
    let level_two = (tournament_mut(&mut settings).start_time.expect("a start").seconds + HOUR) * 1_000_000;

    // The three steps are the last heartbeat, a deal one second later, and a restart three levels later.
    for (step, after) in [-1, 0, 3 * HOUR].into_iter().enumerate() {
        let store = db.store().await;
        let world = World::scripted(level_two + after * 1_000_000, 1, 11);
        let dealer = Dealer::new(Arc::clone(&store), world, sealing_key(1), Decks::OsEntropy);
        let mut s = TestServer::serve(store, Arc::new(dealer), Incoming::from).await;

        if step == 0 {
            open_table(&mut s.client, TABLE, &settings, &[1, 2]).await;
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
async fn stopping_the_clock_is_rejected_until_upgrade_finishes() {
    let db = TestDb::postgres().await;
    run(&db.url(), "CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql RETURN 17").await;
    let mut s = serve_without_jobs(&db).await;
    open_table(&mut s.client, TABLE, &cup_settings(1, false), &[1, 2]).await;
    s.deal().await;

    let tables = &mut s.client.tables;
    let staff = &mut s.client.staff;
    for refusal in [
        staff.pause_tournament(pause(TABLE)).await.err(),
        staff.resume_tournament(resume(TABLE)).await.err(),
        tables.create_table(create(UNKNOWN_ID, cup_settings(1, true))).await.err(),
        tables.update_table(update(cup_settings(1, true), &["tournament.stops_in_outage"])).await.err(),
    ] {
        assert_eq!(reason(&refusal.expect("refused")), "UPGRADE_NOT_FINISHED");
    }

    assert_eq!(super::outages::count_clocks(&db, "true").await, 0);
    s.stop().await;
}
