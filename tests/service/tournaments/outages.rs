//! Tests the tournament clock when dealers are killed, frozen, or cut off from their database.

use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection, PgConnection, SqliteConnection, query_scalar};
use support::command::ServeProcess;
use support::on_both_stores;
use support::relay::{Relay, host_and_port};
use support::requests::{TABLE, close_table, deal, get_table, leave_seat, pause, resume, update, void};
use support::test_dealer::TestDb;
use support::wait::eventually;
use tokio::time::sleep;

use super::{
    HOUR, SECOND_TABLE, TABLES, THIRD_TABLE, cup_settings, fetch_table, list_tables_at_bet, now_ms, open_table,
    pause_state, seat_player, tournament_mut, wait_for_hand,
};

on_both_stores!(
    tournament_tables_stay_at_the_same_level,
    restart_restores_the_tournament_clock,
    tournament_clock_has_heartbeats_only_while_an_open_table_needs_them,
);

/// Moves the last heartbeat three hours back, to simulate an outage.
const BACKDATE_HEARTBEAT: &str = "UPDATE tournament_clocks SET alive_at = alive_at - 10800000000";

pub async fn count_clocks(db: &TestDb, condition: &str) -> i64 {
    let sql = AssertSqlSafe(format!("SELECT count(*) FROM tournament_clocks WHERE {condition}"));
    let url = db.dealer_url();
    let count = match db {
        TestDb::Sqlite(_) => {
            query_scalar(sql).fetch_one(&mut SqliteConnection::connect(&url).await.expect("a file")).await
        }
        TestDb::Postgres(_) => {
            query_scalar(sql).fetch_one(&mut PgConnection::connect(&url).await.expect("a server")).await
        }
    };
    count.expect("a number")
}

/// Starts two dealers on Postgres, or one on SQLite, and connects two clients.
async fn start_dealers(db: &TestDb, relay: Option<&Relay>) -> (Vec<ServeProcess>, [Client; 2]) {
    let dealers = match db {
        TestDb::Sqlite(_) => vec![db.serve()],
        TestDb::Postgres(fleet) => {
            let url = relay.map_or_else(|| db.dealer_url(), |relay| relay.proxied_url(&db.dealer_url()));
            vec![fleet.serve_with(&url, &[]), fleet.serve_with(&url, &[])]
        }
    };
    let clients = [dealers[0].client().await, dealers[dealers.len() - 1].client().await];
    (dealers, clients)
}

/// Pauses the tournament while hand number `hand` is open at each table, and voids those hands. Returns the level and
/// `paused_for`, on which all three tables must agree.
async fn pause_during_hand(hand: i32, [one, other]: &mut [Client; 2]) -> (i32, i64) {
    for id in TABLES {
        wait_for_hand(other, id, hand).await;
    }
    let paused =
        one.staff.pause_tournament(pause(THIRD_TABLE)).await.expect("paused").into_inner().table.expect("a table");
    for id in TABLES {
        let seen = fetch_table(other, id).await;
        assert_eq!((seen.level, pause_state(&seen)), (paused.level, pause_state(&paused)));
        other.dealer.void_hand(void(&seen.hand.expect("a hand").hand_id, "to end it")).await.expect("voided");
    }
    (paused.level.expect("a level").number, pause_state(&paused).1)
}

/// Opens three tables and plays until hand 2, moving one player during a pause.
/// Returns `paused_for`.
async fn play_until_second_hand(clients: &mut [Client; 2], settings: pb::TableSettings) -> i64 {
    for (index, players) in [&[1, 2, 3][..], &[4, 5], &[6, 7]].into_iter().enumerate() {
        open_table(&mut clients[index % 2], TABLES[index], &settings, players).await;
    }
    // One table with `stops_in_outage` protects the whole tournament.
    for table_id in [TABLES[0], TABLES[2]].map(str::to_owned) {
        let turn_off = update(cup_settings(1, false), &["tournament.stops_in_outage"]);
        clients[0].tables.update_table(pb::UpdateTableRequest { table_id, ..turn_off }).await.expect("updated");
    }

    pause_during_hand(1, clients).await;
    clients[0].tables.leave_seat(leave_seat(3)).await.expect("no hand was dealt");
    seat_player(&mut clients[1], SECOND_TABLE, 3).await;

    let resumed = clients[1].staff.resume_tournament(resume(TABLE)).await.expect("resumed").into_inner();
    for id in TABLES {
        wait_for_hand(&mut clients[0], id, 2).await;
    }
    pause_state(&resumed.table.expect("a table")).1
}

async fn tournament_tables_stay_at_the_same_level(db: &TestDb) {
    let (dealers, mut clients) = start_dealers(db, None).await;
    let began = now_ms();
    let paused_before = play_until_second_hand(&mut clients, cup_settings(3 * HOUR + 60, true)).await;

    // An outage of three hours takes the tournament from level 4 back to level 1, whose small bet is 10.
    drop(dealers);
    db.tamper(BACKDATE_HEARTBEAT).await;
    let (dealers, mut clients) = start_dealers(db, None).await;

    assert_eq!(list_tables_at_bet(&mut clients[1], 10).await.len(), TABLES.len());
    let (level, paused_for) = pause_during_hand(2, &mut clients).await;
    let without_outage = paused_for - 3 * HOUR * 1000;
    assert!((paused_before..=now_ms() - began).contains(&without_outage), "it counts once: {paused_for}");
    assert_eq!(level, 1);

    // An outage during a pause counts as part of the pause.
    drop(dealers);
    db.tamper(BACKDATE_HEARTBEAT).await;
    let dealer = db.serve();
    let client = &mut dealer.client().await;
    client.staff.resume_tournament(resume(SECOND_TABLE)).await.expect("resumed");
    for id in TABLES {
        assert_eq!(wait_for_hand(client, id, 3).await.tournament_level, 1);
    }

    dealer.kill();
    db.reconcile().await;
}

async fn restart_restores_the_tournament_clock(db: &TestDb) {
    let dealer = db.serve();
    let settings = cup_settings(4 * HOUR + 60, true);
    let client = &mut dealer.client().await;
    assert!(open_table(client, TABLE, &settings, &[1, 2]).await.level.expect("a level").is_break);
    open_table(client, SECOND_TABLE, &pb::TableSettings { deal_after: None, ..settings }, &[3, 4]).await;

    dealer.kill();
    db.tamper(BACKDATE_HEARTBEAT).await;
    let dealer = db.serve();
    let client = &mut dealer.client().await;

    // Three of the four hours were an outage, so the tournament is in its second hour.
    assert_eq!(fetch_table(client, TABLE).await.level.expect("a level").number, 2);
    assert_eq!(wait_for_hand(client, TABLE, 1).await.tournament_level, 2);
    dealer.kill();

    // Simulate a crash after a pause is stored, but before it is copied to the tables.
    db.tamper("UPDATE tournament_clocks SET version = version + 1, pause_time = alive_at").await;
    let dealer = db.serve();
    let client = &mut dealer.client().await;
    let refusal = client.dealer.deal(pb::DealRequest { table_id: SECOND_TABLE.to_owned(), ..deal(1) }).await;
    assert_eq!(support::errors::reason(&refusal.expect_err("paused")), "TOURNAMENT_PAUSED");
    eventually("the copy", async || pause_state(&fetch_table(client, TABLE).await).0).await;
    dealer.kill();
    db.reconcile().await;
}

async fn tournament_clock_has_heartbeats_only_while_an_open_table_needs_them(db: &TestDb) {
    let dealer = db.serve();
    let client = &mut dealer.client().await;
    open_table(client, TABLE, &cup_settings(1, false), &[]).await;

    for is_on in [true, false, true] {
        client
            .tables
            .update_table(update(cup_settings(1, is_on), &["tournament.stops_in_outage"]))
            .await
            .expect("updated");
        assert_eq!(count_clocks(db, "alive_at IS NOT NULL").await, i64::from(is_on));
    }

    let later = format!("alive_at > {}", (now_ms() + 1) * 1000);
    eventually("a heartbeat", async || count_clocks(db, &later).await == 1).await;

    client.tables.close_table(close_table()).await.expect("closed");
    // Restart the dealer, because it checks the first clock at startup and then only every 30 seconds.
    dealer.kill();
    let _dealer = db.serve();
    eventually("their end", async || count_clocks(db, "alive_at IS NULL").await == 1).await;
}

#[derive(Clone, Copy, Debug)]
enum Fault {
    Kill,
    Freeze,
    LoseDatabase,
}

/// Causes a real 15-second outage in a tournament with 5-second levels, and checks that the clock stops for it.
async fn check_real_outage(db: TestDb, fault: Fault) {
    let relay =
        if let Fault::LoseDatabase = fault { Some(Relay::start(host_and_port(&db.dealer_url())).await) } else { None };
    let (mut dealers, mut clients) = start_dealers(&db, relay.as_ref()).await;
    let mut settings = cup_settings(25, true);
    for level in &mut tournament_mut(&mut settings).levels {
        level.duration = Some(prost_types::Duration { seconds: 5, nanos: 0 });
    }
    let before = play_until_second_hand(&mut clients, settings).await;

    sleep(Duration::from_secs(12)).await;
    assert_eq!(pause_state(&fetch_table(&mut clients[0], TABLE).await).1, before, "a quiet time is no outage");

    let began = now_ms();
    match fault {
        Fault::Kill => dealers.clear(),
        Fault::Freeze => dealers.iter().for_each(|dealer| dealer.signal("STOP")),
        Fault::LoseDatabase => relay.iter().for_each(Relay::cut),
    }
    sleep(Duration::from_secs(15)).await;
    match fault {
        Fault::Kill => (dealers, clients) = start_dealers(&db, None).await,
        Fault::Freeze => dealers.iter().for_each(|dealer| dealer.signal("CONT")),
        Fault::LoseDatabase => relay.iter().for_each(Relay::restore),
    }

    for client in &mut clients {
        let first = eventually("an answer", async || client.tables.get_table(get_table(TABLE)).await.ok()).await;
        assert!(pause_state(&first.into_inner().table.expect("a table")).1 >= before + 15_000, "{fault:?}");
    }

    let counted = pause_during_hand(2, &mut clients).await.1 - before;
    let took = now_ms() - began;
    println!("{fault:?} with {} dealers: the clock stood for {counted} ms of {took} ms", dealers.len());
    assert!((15_000..took + 10_000).contains(&counted));
    drop(dealers);
    db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run --long"]
async fn tournament_clock_stops_during_real_outage_that_lasts_three_levels() {
    let on_server = async |fault| Box::pin(check_real_outage(TestDb::postgres().await, fault)).await;
    let on_file = Box::pin(check_real_outage(TestDb::sqlite(), Fault::Kill));
    tokio::join!(on_file, on_server(Fault::Kill), on_server(Fault::Freeze), on_server(Fault::LoseDatabase));
}
