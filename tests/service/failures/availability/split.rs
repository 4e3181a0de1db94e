//! Tests that a commit is not acknowledged if only the primary has it, because the standby is down or was promoted.

use std::time::Duration;

use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::world::Stopwatch;
use support::database::run;
use support::errors::{DATABASE_UNAVAILABLE, NOT_ACKNOWLEDGED, OUTCOME_UNKNOWN, assert_error, assert_error_in};
use support::fleet::stop_unheld;
use support::six_max::{SixMaxTable, next_request, send_ok, set_up_table};
use support::test_dealer::HOUR_MS;
use support::wait::eventually_within;

use super::{ReplicatedPair, cancel_standby_waits, send_with_retries};

/// Without its standby, Postgres blocks a commit. If that wait is cancelled, Postgres reports success.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn unreplicated_commit_is_not_acknowledged() {
    let pair = ReplicatedPair::start().await;
    let member = pair.fleet.start_member(3).await;
    let mut client = member.client.clone();
    let mut table = SixMaxTable::new(1, 20_000, HOUR_MS);
    let mut bots = Bots::new(3);
    set_up_table(&mut client, &mut table).await;
    let dealt = send_ok(&mut client, &table.deal(1)).await;
    let act = next_request(&mut table, &mut bots, &dealt);
    let rebuy = table.add_chips(2, 10);

    pair.second.crash();
    let cancelling = tokio::spawn(cancel_standby_waits(pair.first.url().to_owned()));
    // Send each request twice. On the retry, the record from the first attempt is already visible on the primary.
    for request in [&act, &rebuy, &act, &rebuy] {
        let status = request.send(&mut client).await.expect_err("no standby has it");
        assert_error(&status, OUTCOME_UNKNOWN);
    }

    cancelling.abort();
    pair.second.restart();
    assert_eq!(send_with_retries(&mut client, &act).await.0.seq, dealt.seq + 1, "done once");
    send_with_retries(&mut client, &rebuy).await;

    drop(client);
    member.stop().await;
    pair.fleet.reconcile().await;
}

/// The standby is promoted while the primary is still running. One dealer can reach both servers, and the other can
/// reach only the old primary.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn dealer_stuck_on_former_primary_stops_serving() {
    let mut pair = ReplicatedPair::start().await;
    let limits = ["--database-timeout-ms", "2000"];
    let only_first = format!("{}?target_session_attrs=read-write", pair.url_on(&pair.first, "dealer"));
    let reaches_both = pair.fleet.serve_with(&pair.url_with_both(), &limits);
    let cut_off = pair.fleet.serve_with(&only_first, &limits);
    let mut client = reaches_both.client().await;
    let mut other = cut_off.client().await;
    let mut table = SixMaxTable::new(1, 20_000, HOUR_MS);
    let mut bots = Bots::new(3);
    set_up_table(&mut client, &mut table).await;
    let dealt = send_ok(&mut other, &table.deal(1)).await;

    pair.second.promote();
    pair.fleet.database.move_to(&pair.second);
    let act = next_request(&mut table, &mut bots, &dealt);
    let (acted, waited) = send_with_retries(&mut client, &act).await;
    println!("the dealer that reaches both servers has changed over within {waited} ms");
    assert_eq!(acted.seq, dealt.seq + 1);

    let status = act.send(&mut other).await.expect_err("its server confirms nothing");
    assert_error_in(&status, &NOT_ACKNOWLEDGED);
    // The dealer probes its server every second, and gives it two seconds to confirm a commit.
    let stopwatch = Stopwatch::start();
    let refuses = async || table.get_hand(&mut other, "").await.is_err();
    eventually_within(Duration::from_secs(5), "the end of stale answers", refuses).await;
    println!("the other one has noticed it {} ms after a failed action", stopwatch.elapsed().as_millis());
    for _ in 0..3 {
        let status = table.get_hand(&mut other, "").await.expect_err("what it would show is out of date");
        assert_error(&status, DATABASE_UNAVAILABLE);
    }
    cut_off.wait_for_log("the server does not confirm commits");

    // Sessions that wait for a standby must not use up all connections of the server.
    let waiting =
        "DO $$ BEGIN ASSERT (SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep') < 12; END $$";
    run(pair.first.url(), waiting).await;

    let mut last = acted;
    for _ in 0..30 {
        last = send_ok(&mut client, &next_request(&mut table, &mut bots, &last)).await;
    }

    stop_unheld(cut_off);
    stop_unheld(reaches_both);
    pair.fleet.reconcile().await;
}
