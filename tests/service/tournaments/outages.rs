//! Tests the tournament clock when dealers are killed, frozen, or cut off from their database.

use std::time::Duration;

use razz_dealer::client::Client;
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection, PgConnection, SqliteConnection, query_scalar};
use support::command::Serve;
use support::house::Ground;
use support::on_both;
use support::relay::{Relay, server_of};
use support::requests::{OTHER, TABLE, close_table, deal, get_table, leave_seat, pause, resume, update, void};
use support::wait::eventually;
use tokio::time::sleep;

use super::{HOUR, TABLES, THIRD, cup, dealt, listed_at, now_ms, open, schedule, sit, stops, table};

on_both!(
    three_tables_stay_at_one_level_through_pauses_a_move_and_an_outage,
    a_restart_waits_for_no_break_that_has_not_come_and_finishes_the_copies,
    heartbeats_last_while_an_open_table_asks_for_them,
);

/// Moves the last heartbeat three hours back, to simulate an outage.
const AGE: &str = "UPDATE tournament_clocks SET alive_at = alive_at - 10800000000";

pub async fn count_clocks(ground: &Ground, condition: &str) -> i64 {
    let sql = AssertSqlSafe(format!("SELECT count(*) FROM tournament_clocks WHERE {condition}"));
    let url = ground.dealer_url();
    let count = match ground {
        Ground::File(_) => {
            query_scalar(sql).fetch_one(&mut SqliteConnection::connect(&url).await.expect("a file")).await
        }
        Ground::Server(_) => {
            query_scalar(sql).fetch_one(&mut PgConnection::connect(&url).await.expect("a server")).await
        }
    };
    count.expect("a number")
}

/// Starts two dealers on Postgres, or one on SQLite, and connects two clients.
async fn start(ground: &Ground, relay: Option<&Relay>) -> (Vec<Serve>, [Client; 2]) {
    let dealers = match ground {
        Ground::File(_) => vec![ground.serve()],
        Ground::Server(fleet) => {
            let url = relay.map_or_else(|| ground.dealer_url(), |relay| relay.before(&ground.dealer_url()));
            vec![fleet.serve_at(&url, &[]), fleet.serve_at(&url, &[])]
        }
    };
    let clients = [dealers[0].client().await, dealers[dealers.len() - 1].client().await];
    (dealers, clients)
}

/// Pauses the tournament while hand number `hand` is open at each table, and voids those hands. Returns the level and
/// `paused_for`, on which all three tables must agree.
async fn pause_in(hand: i32, [one, other]: &mut [Client; 2]) -> (i32, i64) {
    for id in TABLES {
        dealt(other, id, hand).await;
    }
    let paused = one.staff.pause_tournament(pause(THIRD)).await.expect("paused").into_inner().table.expect("a table");
    for id in TABLES {
        let seen = table(other, id).await;
        assert_eq!((seen.level, stops(&seen)), (paused.level, stops(&paused)));
        other.dealer.void_hand(void(&seen.hand.expect("a hand").hand_id, "to end it")).await.expect("voided");
    }
    (paused.level.expect("a level").number, stops(&paused).1)
}

/// Opens three tables and plays until hand 2, moving one player during a pause. Only one table sets `stops_in_outage`.
/// Returns `paused_for`.
async fn begin(clients: &mut [Client; 2], mut settings: pb::TableSettings) -> i64 {
    for (index, players) in [&[1, 2, 3][..], &[4, 5], &[6, 7]].into_iter().enumerate() {
        schedule(&mut settings).stops_in_outage = index == 1;
        open(&mut clients[index % 2], TABLES[index], &settings, players).await;
    }
    pause_in(1, clients).await;
    clients[0].tables.leave_seat(leave_seat(3)).await.expect("no hand was dealt");
    sit(&mut clients[1], OTHER, 3).await;
    let resumed = clients[1].staff.resume_tournament(resume(TABLE)).await.expect("resumed").into_inner();
    for id in TABLES {
        dealt(&mut clients[0], id, 2).await;
    }
    stops(&resumed.table.expect("a table")).1
}

async fn three_tables_stay_at_one_level_through_pauses_a_move_and_an_outage(ground: &Ground) {
    let (dealers, mut clients) = start(ground, None).await;
    let began = now_ms();
    let before = begin(&mut clients, cup(3 * HOUR + 60, true)).await;
    drop(dealers);
    ground.damage(AGE).await;
    let (dealers, mut clients) = start(ground, None).await;
    assert_eq!(listed_at(&mut clients[1], 10).await.len(), 3);
    let (level, paused_for) = pause_in(2, &mut clients).await;
    assert!((before..=now_ms() - began).contains(&(paused_for - 3000 * HOUR)), "it counts once: {paused_for}");
    assert_eq!(level, 1);

    // An outage during a pause counts as part of the pause.
    drop(dealers);
    ground.damage(AGE).await;
    let dealer = ground.serve();
    let client = &mut dealer.client().await;
    client.staff.resume_tournament(resume(OTHER)).await.expect("resumed");
    for id in TABLES {
        assert_eq!(dealt(client, id, 3).await.tournament_level, 1);
    }
    dealer.kill();
    ground.reconcile().await;
}

async fn a_restart_waits_for_no_break_that_has_not_come_and_finishes_the_copies(ground: &Ground) {
    let (dealer, settings) = (ground.serve(), cup(4 * HOUR + 60, true));
    let client = &mut dealer.client().await;
    assert!(open(client, TABLE, &settings, &[1, 2]).await.level.expect("a level").is_break);
    open(client, OTHER, &pb::TableSettings { deal_after: None, ..settings }, &[3, 4]).await;
    dealer.kill();
    ground.damage(AGE).await;
    let dealer = ground.serve();
    let client = &mut dealer.client().await;
    assert_eq!(table(client, TABLE).await.level.expect("a level").number, 2);
    assert_eq!(dealt(client, TABLE, 1).await.tournament_level, 2);
    dealer.kill();

    // Simulate a crash after a pause is stored, but before it is copied to the tables.
    ground.damage("UPDATE tournament_clocks SET version = version + 1, pause_time = alive_at").await;
    let dealer = ground.serve();
    let client = &mut dealer.client().await;
    let refusal = client.dealer.deal(pb::DealRequest { table_id: OTHER.to_owned(), ..deal(1) }).await;
    assert_eq!(razz_dealer::client::reason(&refusal.expect_err("paused")), "TOURNAMENT_PAUSED");
    eventually("the copy", async || stops(&table(client, TABLE).await).0).await;
    dealer.kill();
    ground.reconcile().await;
}

async fn heartbeats_last_while_an_open_table_asks_for_them(ground: &Ground) {
    let dealer = ground.serve();
    let client = &mut dealer.client().await;
    open(client, TABLE, &cup(1, false), &[]).await;
    for is_on in [true, false, true] {
        client.tables.update_table(update(cup(1, is_on), &["tournament.stops_in_outage"])).await.expect("updated");
        assert_eq!(count_clocks(ground, "alive_at IS NOT NULL").await, i64::from(is_on));
    }
    let later = format!("alive_at > {}000", now_ms() + 1);
    eventually("a heartbeat", async || count_clocks(ground, &later).await == 1).await;
    client.tables.close_table(close_table()).await.expect("closed");
    // Restart the dealer, because it checks the first clock at startup and then only every 30 seconds.
    dealer.kill();
    let _dealer = ground.serve();
    eventually("their end", async || count_clocks(ground, "alive_at IS NULL").await == 1).await;
}

#[derive(Clone, Copy, Debug)]
enum Fault {
    Kill,
    Freeze,
    LoseDatabase,
}

/// Causes a real 15-second outage in a tournament with 5-second levels, and checks that the clock stops for it.
async fn real_outage(ground: Ground, fault: Fault) {
    let relay =
        if let Fault::LoseDatabase = fault { Some(Relay::start(server_of(&ground.dealer_url())).await) } else { None };
    let (mut dealers, mut clients) = start(&ground, relay.as_ref()).await;
    let mut settings = cup(25, true);
    for level in &mut schedule(&mut settings).levels {
        level.duration = Some(prost_types::Duration { seconds: 5, nanos: 0 });
    }
    let before = begin(&mut clients, settings).await;
    sleep(Duration::from_secs(12)).await;
    assert_eq!(stops(&table(&mut clients[0], TABLE).await).1, before, "a quiet time is no outage");
    let began = now_ms();
    match fault {
        Fault::Kill => dealers.clear(),
        Fault::Freeze => dealers.iter().for_each(|dealer| dealer.signal("STOP")),
        Fault::LoseDatabase => relay.iter().for_each(Relay::cut),
    }
    sleep(Duration::from_secs(15)).await;
    match fault {
        Fault::Kill => (dealers, clients) = start(&ground, None).await,
        Fault::Freeze => dealers.iter().for_each(|dealer| dealer.signal("CONT")),
        Fault::LoseDatabase => relay.iter().for_each(Relay::restore),
    }
    for client in &mut clients {
        let first = eventually("an answer", async || client.tables.get_table(get_table(TABLE)).await.ok()).await;
        assert!(stops(&first.into_inner().table.expect("a table")).1 >= before + 15_000, "{fault:?}");
    }
    let (counted, took) = (pause_in(2, &mut clients).await.1 - before, now_ms() - began);
    println!("{fault:?} with {} dealers: the clock stood for {counted} ms of {took} ms", dealers.len());
    assert!((15_000..took + 10_000).contains(&counted));
    drop(dealers);
    ground.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run --long"]
async fn real_outages_of_three_levels() {
    let on_server = async |fault| Box::pin(real_outage(Ground::server().await, fault)).await;
    let on_file = Box::pin(real_outage(Ground::file(), Fault::Kill));
    tokio::join!(on_file, on_server(Fault::Kill), on_server(Fault::Freeze), on_server(Fault::LoseDatabase));
}
