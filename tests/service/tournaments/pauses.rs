//! Tests of `PauseTournament` and `ResumeTournament`.

use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::errors::error_info_value;
use support::errors::reason;
use support::on_both_stores;
use support::requests::{TABLE, close_table, deal, pause, resume, update};
use support::test_dealer::{TestDb, sealing_key};
use support::test_server::TestServer;
use support::wait::WithTimeout;
use uuid::Uuid;

use super::{
    HOUR, SECOND_TABLE, THIRD_TABLE, cup_settings, fetch_table, list_tables_at_bet, open_table, pause_state,
    tournament_mut,
};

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
    let mut server = serve_without_jobs(db).await;

    // Each case has a table, its tournament's age, the level, the next small bet, and whether a deal is possible. The
    // start times differ, so each table has a separate clock.
    let cases =
        [(TABLE, HOUR, 2, 20, true), (SECOND_TABLE, -HOUR, 0, 10, false), (THIRD_TABLE, 4 * HOUR, 5, 60, false)];
    for (id, age, number, bet, can_deal) in cases {
        let settings = pb::TableSettings { deal_after: None, ..cup_settings(age, false) };
        let created = open_table(&mut server.client, id, &settings, &[1, 2]).await;
        assert_eq!((created.seq, pause_state(&created)), (1, (None, 0)));

        let paused = server.client.staff.pause_tournament(pause(id)).await.expect("paused").into_inner();
        let level = paused.table.and_then(|it| it.level).expect("a level");
        assert_eq!((level.number, level.paused, level.next_level_time), (number, true, None));
        let has_started = number > 0;
        assert_eq!(level.time_left.is_some_and(|left| (1..=HOUR).contains(&left.seconds)), has_started);
        assert_eq!(list_tables_at_bet(&mut server.client, bet).await[0].level, Some(level));

        for during_pause in [false, true] {
            let request = pb::DealRequest { table_id: id.to_owned(), during_pause, ..deal(1) };
            let result = server.client.dealer.deal(request.clone()).await;
            if can_deal && during_pause {
                let hand = result.expect("dealt").into_inner().hand.expect("a hand");
                assert_eq!(server.play_out(hand).await.tournament_level, number);
                server.client.dealer.deal(request).await.expect("a repeat");
            } else {
                let refusal = result.expect_err("paused");
                assert_eq!((&*reason(&refusal), error_info_value(&refusal, "resumeTime")), ("TOURNAMENT_PAUSED", None));
            }
        }
    }

    server.stop().await;
    db.reconcile().await;
}

async fn late_retry_of_pause_or_resume_has_no_effect(db: &TestDb) {
    let mut server = serve_without_jobs(db).await;
    open_table(&mut server.client, TABLE, &cup_settings(1, true), &[]).await;
    let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..pb::WatchTableRequest::default() };
    let mut updates = server.client.watch.watch_table(request).await.expect("a stream").into_inner();
    let staff = &mut server.client.staff;
    let early_resume = resume(TABLE);
    let first_pause = pause(TABLE);

    staff.resume_tournament(early_resume.clone()).await.expect("only a record");
    let paused = staff.pause_tournament(first_pause.clone()).await.expect("paused").into_inner();
    while updates.message().with_timeout("the pause").await.expect("read").expect("an update").table != paused.table {}
    drop(updates);

    assert_eq!(staff.resume_tournament(early_resume).await.expect("a repeat").into_inner().table, paused.table);
    assert_eq!(staff.pause_tournament(pause(TABLE)).await.expect("twice").into_inner().table, paused.table);
    staff.resume_tournament(resume(TABLE)).await.expect("resumed");
    assert_eq!(staff.pause_tournament(first_pause.clone()).await.expect("a repeat").into_inner().record, paused.record);

    // With another reason, the request is not a retry. A reason has at most 200 characters.
    for (why, expected) in
        [("another", "REQUEST_ID_REUSED"), (" ", "FIELD_INVALID"), (&"x".repeat(201), "FIELD_INVALID")]
    {
        let request = pb::PauseTournamentRequest { reason: why.to_owned(), ..first_pause.clone() };
        assert_eq!(reason(&staff.pause_tournament(request).await.expect_err(why)), expected);
    }

    // The clock runs, and only the two pauses and two resumptions with new request IDs have records.
    assert_eq!((pause_state(&server.table().await).0, count_records(&mut server.client).await), (None, 4));
    server.stop().await;
}

async fn table_settings_cannot_change_tournament_clock(db: &TestDb) {
    let mut server = serve_without_jobs(db).await;
    let mut original = cup_settings(1, false);
    open_table(&mut server.client, TABLE, &original, &[1, 2]).await;
    server.deal().await;
    server.client.staff.pause_tournament(pause(TABLE)).await.expect("paused");
    let paused = server.table().await;
    let with_pause = paused.settings.clone().expect("settings");

    // Settings without the pause do not end it, and settings with it do not pause another tournament.
    assert_eq!(pause_state(&server.update_table(original.clone(), &["tournament"]).await), pause_state(&paused));
    assert_eq!(pause_state(&open_table(&mut server.client, SECOND_TABLE, &original, &[]).await), pause_state(&paused));
    let elsewhere = pb::TableSettings { currency: "plate".to_owned(), ..with_pause.clone() };
    assert_eq!(pause_state(&open_table(&mut server.client, THIRD_TABLE, &elsewhere, &[]).await), (None, 0));

    // After the pause, settings that still show it do not bring it back.
    server.client.staff.resume_tournament(resume(SECOND_TABLE)).await.expect("resumed");
    let resumed = pause_state(&server.table().await);
    assert_eq!(pause_state(&server.update_table(with_pause.clone(), &["tournament"]).await), (None, resumed.1));
    let fourth_table = Uuid::from_u128(7).to_string();
    assert_eq!(pause_state(&open_table(&mut server.client, &fourth_table, &with_pause, &[]).await), resumed);

    // A direct change of the clock is rejected. Each case has a field mask and a part of the error.
    tournament_mut(&mut original).start_time.as_mut().expect("a start").seconds += 1;
    for (mask, expected) in [
        ("tournament", "is fixed"),
        ("tournament.start_time", "is fixed"),
        ("tournament.paused_for", "is not a setting"),
    ] {
        let refusal = server.client.tables.update_table(update(original.clone(), &[mask])).await.expect_err(mask);
        assert!(refusal.message().contains(expected), "{refusal}");
    }

    // A closing table gets no copy of the clock, but a request can still use it to identify the tournament.
    let close = pb::CloseTableRequest { after_hand: true, ..close_table() };
    server.client.tables.close_table(close).await.expect("closing");
    server.client.staff.pause_tournament(pause(TABLE)).await.expect("paused");
    assert_eq!(pause_state(&server.table().await), resumed);
    assert!(pause_state(&fetch_table(&mut server.client, SECOND_TABLE).await).0.is_some());
    server.stop().await;
    db.reconcile().await;
}

async fn all_tables_agree_after_concurrent_pause_and_resume(db: &TestDb) {
    const TABLES_PER_ROUND: u128 = 7;
    const FIRST_SMALL_BET: i64 = 10;
    let mut server = serve_without_jobs(db).await;
    let second = if let TestDb::Postgres(_) = db { Some(serve_without_jobs(db).await) } else { None };
    let mut other = second.as_ref().unwrap_or(&server).client.clone();
    let mut creator = server.client.clone();
    let given = cup_settings(1, false);
    open_table(&mut server.client, TABLE, &given, &[]).await;

    // The rounds create more tables than the dealer reads in one batch.
    for round in 1..=4 {
        let create_some = async {
            for index in 0..TABLES_PER_ROUND {
                open_table(&mut creator, &Uuid::from_u128(10 * round + index).to_string(), &given, &[]).await;
            }
        };
        let (paused, resumed, ()) = tokio::join!(
            server.client.staff.pause_tournament(pause(TABLE)),
            other.staff.resume_tournament(resume(TABLE)),
            create_some,
        );

        // The request with the later staff record decides.
        let [paused, resumed] =
            [paused.expect("paused").into_inner().record, resumed.expect("resumed").into_inner().record];
        let is_paused = paused.expect("a record").number > resumed.expect("a record").number;
        let all = list_tables_at_bet(&mut other, FIRST_SMALL_BET).await;
        assert!(all.iter().all(|it| it.settings == all[0].settings), "{all:?}");
        assert_eq!(
            (all.len() as u128, all[0].level.expect("a level").paused),
            (1 + TABLES_PER_ROUND * round, is_paused)
        );
    }

    drop((other, creator));
    for server in second.into_iter().chain([server]) {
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
        let mut server = TestServer::serve(store, Arc::new(dealer), Incoming::from).await;

        if step == 0 {
            open_table(&mut server.client, TABLE, &settings, &[1, 2]).await;
        } else {
            assert_eq!(server.table().await.level.expect("a level").number, 2);
            let hand = server.deal().await;
            assert_eq!(server.play_out(hand).await.tournament_level, 2);
        }
        server.stop().await;
    }
}
