//! Tests of tournaments while play is stopped.

use razz_dealer::internal::store::staff::StaffKind;
use razz_dealer::pb;
use support::errors::error_info_value;
use support::errors::reason;
use support::on_both_stores;
use support::requests::{TABLE, add_chips, deal, leave_seat, pause, resume, resume_play, stop_play};
use support::test_dealer::{TestDb, context};
use support::test_server::TestServer;
use support::wait::eventually;

use super::pauses::serve_without_jobs;
use super::{
    HOUR, SECOND_TABLE, THIRD_TABLE, cup_settings, fetch_table, open_table, pause_state, seat_player, tournament_mut,
};

on_both_stores!(
    r43_clock_runs_only_without_a_stop_and_a_pause,
    stop_leaves_later_tournaments_alone,
    any_dealer_applies_a_stop_to_the_clocks,
);

fn micros(record: Option<&pb::StaffRecord>) -> i64 {
    let time = record.and_then(|record| record.time).expect("a time");
    time.seconds * 1_000_000 + i64::from(time.nanos / 1000)
}

/// Leaves the stored clock of `TABLE` without heartbeats, so that a slow machine causes no outage.
async fn turn_off_heartbeats(server: &mut TestServer) {
    server.update_table(cup_settings(60, false), &["tournament.stops_in_outage"]).await;
}

async fn r43_clock_runs_only_without_a_stop_and_a_pause(db: &TestDb) {
    let mut server = serve_without_jobs(db).await;
    let cup = cup_settings(60, false);
    open_table(&mut server.client, TABLE, &cup, &[1, 2, 3, 4]).await;
    turn_off_heartbeats(&mut server).await;
    let stop = server.client.staff.stop_play(stop_play()).await.expect("stopped").into_inner().record;
    server.client.staff.stop_play(stop_play()).await.expect("only a record");

    // The clock halts at the first stop, also for tables and tournaments that are created later.
    let halted = (stop.as_ref().and_then(|stop| stop.time), 0);
    assert_eq!(pause_state(&server.table().await), halted);
    assert_eq!(pause_state(&open_table(&mut server.client, SECOND_TABLE, &cup, &[]).await), halted);
    assert_eq!(pause_state(&open_table(&mut server.client, THIRD_TABLE, &cup_settings(HOUR, true), &[]).await), halted);
    for during_pause in [false, true] {
        let refusal =
            server.client.dealer.deal(pb::DealRequest { during_pause, ..deal(1) }).await.expect_err("stopped");
        assert_eq!((&*reason(&refusal), error_info_value(&refusal, "resumeTime")), ("TOURNAMENT_PAUSED", None));
        assert_eq!(error_info_value(&refusal, "cause").as_deref(), Some("PLAY_STOPPED"));
    }

    // Moves and rebuys still work.
    server.client.tables.leave_seat(leave_seat(3)).await.expect("a move");
    seat_player(&mut server.client, SECOND_TABLE, 3).await;
    let chips = pb::DepositRequest { currency: cup.currency, ..support::requests::deposit(4, 100) };
    server.client.wallets.deposit(chips).await.expect("chips");
    server.client.tables.add_chips(add_chips(4, 100)).await.expect("a rebuy");

    // Resuming a tournament does not override the stop.
    server.client.staff.pause_tournament(pause(TABLE)).await.expect("paused");
    server.client.staff.resume_tournament(resume(TABLE)).await.expect("resumed");
    server.client.staff.pause_tournament(pause(THIRD_TABLE)).await.expect("paused");
    assert_eq!(pause_state(&server.table().await), halted);

    // After the stop, only the tournament that is still paused stays halted.
    let end = server.client.staff.resume_play(resume_play()).await.expect("resumed").into_inner().record;
    let running = (None, (micros(end.as_ref()) - micros(stop.as_ref())) / 1000);
    for (table, expected) in [(TABLE, running), (SECOND_TABLE, running), (THIRD_TABLE, halted)] {
        assert_eq!(pause_state(&fetch_table(&mut server.client, table).await), expected, "{table}");
    }
    server.deal().await;
    server.stop().await;
    db.reconcile().await;
}

async fn stop_leaves_later_tournaments_alone(db: &TestDb) {
    let mut server = serve_without_jobs(db).await;
    let mut tomorrow = cup_settings(-24 * HOUR, false);
    open_table(&mut server.client, TABLE, &tomorrow, &[]).await;

    server.client.staff.stop_play(stop_play()).await.expect("stopped");
    tournament_mut(&mut tomorrow).start_time.as_mut().expect("a start").seconds += HOUR;
    server.update_table(tomorrow, &["tournament.start_time"]).await;
    server.client.staff.resume_play(resume_play()).await.expect("resumed");

    // The table's only records are its creation and the update, so it got no copy of a clock.
    assert_eq!(server.table().await.seq, 2);
    assert_eq!(
        pause_state(&open_table(&mut server.client, THIRD_TABLE, &cup_settings(HOUR, false), &[]).await),
        (None, 0)
    );
    server.stop().await;
}

/// Each staff record is stored alone, as by a dealer that crashes right after its commit.
async fn any_dealer_applies_a_stop_to_the_clocks(db: &TestDb) {
    let mut server = serve_without_jobs(db).await;
    open_table(&mut server.client, TABLE, &cup_settings(60, false), &[]).await;
    turn_off_heartbeats(&mut server).await;
    let jobs = tokio::spawn(std::sync::Arc::clone(&server.dealer).run_clock());

    let mut times = Vec::new();
    for kind in [StaffKind::Stop, StaffKind::Reopen] {
        let request = context().staff_request(kind, "", "why", "");
        times.push(server.store.parts().staff.add_staff_record(&request).await.expect("stored").at.0);
        eventually("a copy", async || pause_state(&server.table().await).0.is_some() == (kind == StaffKind::Stop))
            .await;
        // The job reads the clock once more after the copy, and could apply the next record at that earlier time.
        let store = server.store.parts().clocks;
        eventually("the job", async || store.clocks(None).await.expect("clocks").iter().all(|it| it.is_copied)).await;
    }

    assert_eq!(pause_state(&server.table().await), (None, (times[1] - times[0]) / 1000));
    jobs.abort();
    server.stop().await;
}
