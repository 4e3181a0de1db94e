//! Tests of `StopPlay`, `ResumePlay` and their commands at cash tables. The simulation tests the timers.

use razz_dealer::pb::{self, StaffRecordKind as Kind};
use support::command::{RunOutput, run};
use support::on_both_stores;
use support::requests::{TABLE, add_chips, deal, get_table, leave_seat, resume_play, stop_play, take_seat, withdraw};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::WithTimeout;

use super::{error_reason, records, suspend};

on_both_stores!(
    stop_rejects_only_new_deals_and_chips,
    late_retry_of_a_stop_or_its_end_has_no_effect,
    recover_stops_play_before_a_dealer_starts: slow,
);

async fn serve_three_players(db: &TestDb) -> TestServer {
    let mut server = TestServer::with_store(db.store().await).await;
    server.seat_three(pb::RulesPreset::Club, true).await;
    server.deposit(4, 1_000).await;
    server
}

fn recover(db: &TestDb, options: &[&str]) -> RunOutput {
    run(&[&["recover", "--database", &db.dealer_url()], options].concat())
}

async fn stop_rejects_only_new_deals_and_chips(db: &TestDb) {
    let mut server = serve_three_players(db).await;
    let (dealt, seated, added) = (deal(1), take_seat(4, 100), add_chips(4, 100));
    let hand = server.client.dealer.deal(dealt.clone()).await.expect("dealt").into_inner().hand.expect("a hand");
    server.client.tables.take_seat(seated.clone()).await.expect("seated");
    server.client.tables.add_chips(added.clone()).await.expect("added");

    server.client.staff.stop_play(stop_play()).await.expect("stopped");
    server.play_out(hand).await;
    let next = deal(2);
    assert_eq!(error_reason(server.client.dealer.deal(next.clone()).await), "PLAY_STOPPED");
    assert_eq!(error_reason(server.client.tables.add_chips(add_chips(4, 100)).await), "PLAY_STOPPED");
    server.client.dealer.deal(dealt).await.expect("a retry");
    server.client.tables.add_chips(added).await.expect("a retry");

    server.client.tables.leave_seat(leave_seat(4)).await.expect("left");
    server.client.tables.take_seat(seated).await.expect("a retry");
    assert_eq!(error_reason(server.client.tables.take_seat(take_seat(4, 100)).await), "PLAY_STOPPED");
    server.deposit(4, 1).await;
    server.client.wallets.withdraw(withdraw(4, 1_000 + 1)).await.expect("all chips");
    server.client.staff.suspend_player(suspend(4)).await.expect("suspended");

    server.client.staff.resume_play(resume_play()).await.expect("resumed");
    server.client.dealer.deal(next).await.expect("the same request");
    server.stop().await;
    db.reconcile().await;
}

async fn late_retry_of_a_stop_or_its_end_has_no_effect(db: &TestDb) {
    let mut server = serve_three_players(db).await;
    let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
    let mut updates = server.client.watch.watch_table(request).await.expect("a stream").into_inner();
    let mut wait_for_update = async |is_stopped| loop {
        let update = updates.message().with_timeout("an update").await.expect("read").expect("an update");
        assert!(update.events.is_empty() && !format!("{update:?}").contains("incident"));
        if update.table.expect("a table").play_stopped == is_stopped {
            break;
        }
    };
    let staff = &mut server.client.staff;
    let (early, stop) = (resume_play(), stop_play());

    staff.resume_play(early.clone()).await.expect("only a record");
    let first = staff.stop_play(stop.clone()).await.expect("stopped").into_inner();
    assert!(staff.resume_play(early).await.expect("a retry").into_inner().play_stopped);
    wait_for_update(true).with_timeout("the stop").await;

    staff.resume_play(resume_play()).await.expect("resumed");
    let retried = staff.stop_play(stop.clone()).await.expect("a retry").into_inner();
    assert_eq!((retried.record, retried.play_stopped), (first.record, false));
    wait_for_update(false).with_timeout("the end of the stop").await;

    for (why, expected) in [("another", "REQUEST_ID_REUSED"), (" ", "FIELD_INVALID")] {
        let request = pb::StopPlayRequest { reason: why.to_owned(), ..stop.clone() };
        assert_eq!(error_reason(staff.stop_play(request).await), expected);
    }
    let kinds: Vec<_> = records(&mut server.client, "").await.iter().map(pb::StaffRecord::kind).collect();
    assert_eq!(kinds, [Kind::PlayResumed, Kind::PlayStopped, Kind::PlayResumed]);
    drop(updates);
    server.stop().await;
}

async fn recover_stops_play_before_a_dealer_starts(db: &TestDb) {
    serve_three_players(db).await.stop().await;
    let stop = ["--stop-play", "--request-id", "restore-1"];
    // Each case has the options, the exit code and a part of the output. Only the last case stops play.
    for (options, code, words) in [
        (&["--void-dealt-before", "now"][..], 0, "0 voided"),
        (&["--stop-play", "--dry-run"], 0, "no stop of play was recorded"),
        (&["--stop-play", "--reason", " "], 2, "--reason: expected"),
        (&["--stop-play", "--request-id", ""], 2, "--request-id: expected"),
        (&["--reason", "restored"], 2, "--stop-play"),
        (&stop, 0, "staff record 1: play is stopped"),
    ] {
        let RunOutput { code: actual, out, err } = recover(db, options);
        assert!(actual == Some(code) && (out.contains(words) || err.contains(words)), "{options:?}: {out}{err}");
    }

    let serve = db.serve();
    let mut client = serve.client().await;
    let table = client.tables.get_table(get_table(TABLE)).await.expect("read").into_inner().table;
    assert!(table.expect("a table").play_stopped);
    assert_eq!(error_reason(client.dealer.deal(deal(1)).await), "PLAY_STOPPED");
    assert_eq!(run(&["resume-play", "--connect", &serve.addr().to_string()]).out, "staff record 2: play goes on\n");
    client.dealer.deal(deal(1)).await.expect("dealt");
    serve.kill();

    // The same request ID makes this a retry. Without an ID, it is a new stop.
    assert!(recover(db, &stop).out.starts_with("staff record 1: play goes on, because it was resumed"));
    assert!(recover(db, &["--stop-play"]).out.starts_with("staff record 3: play is stopped"));
}
