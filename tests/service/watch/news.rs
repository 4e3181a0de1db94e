//! Tests notifications between dealers. While notifications work, a dealer polls its watched tables only infrequently.

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::dealer::Decks;
use razz_dealer::engine::{TableCommand, Viewer};
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use support::database::run;
use support::fleet::Fleet;
use support::house::{Ground, House, TABLE, key, player};
use support::wait::{InTime, eventually};
use tokio::time::timeout;

use super::seated;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_new_dealer_announces_at_once_and_a_lost_listener_is_noticed() {
    let ground = Ground::server().await;
    let watching = ground.store().await;
    assert!(!watching.gets_announcements(), "nobody knows of its watchers yet");
    // Polling also notifies other dealers that this dealer has watchers.
    let works = async || watching.moved(&[]).await.is_ok() && watching.gets_announcements();
    eventually("its own notification", works).await;

    // The watching dealer has stopped polling, so the new dealer must ask whether any dealer has watchers.
    let playing = ground.store().await;
    let announced = async || {
        playing.announce(TABLE);
        timeout(Duration::from_millis(50), watching.announced()).await == Ok(vec![TABLE])
    };
    eventually("an announcement of the new dealer", announced).await;

    let Ground::Server(Fleet { database, .. }) = &ground else { panic!("a server") };
    let end = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity \
               WHERE datname = current_database() AND query LIKE 'LISTEN%'";
    run(&database.dealer(), end).await;
    eventually("the loss to be noticed", async || !works().await).await;
    eventually("a new listener", works).await;
    playing.close().await;
    watching.close().await;
}

/// A dealer keeps polling even while announcements work, so that its watchers miss nothing (promise 5 in
/// `docs/guarantees.md`).
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_step_without_an_announcement_still_reaches_the_watchers() {
    let ground = Ground::server().await;
    let Ground::Server(Fleet { database, .. }) = &ground else { panic!("a server") };
    let house = seated(&ground, 2).await;
    // A dealer behind a connection pooler sends no announcements.
    let settings = PostgresSettings { pooler: true, ..PostgresSettings::new(&database.dealer()) };
    let silent = House::with(Arc::new(PostgresStore::open(settings).await.expect("a store")), key(1), Decks::OsEntropy);
    let mut watch = house.watch(&Viewer::Public, None).await;
    watch.next().in_time("an update").await.expect("the table");
    eventually("announcements to work", async || house.store.gets_announcements()).await;

    for (house, sitting_out) in [(&house, true), (&silent, false), (&silent, true)] {
        house.change(TableCommand::SetSittingOut { player: player(1), sitting_out }).await.expect("a change");
        let update = watch.next().in_time("an update").await.expect("an update");
        assert_eq!(update.events.len(), 1, "a heartbeat came before the step");
    }
    silent.close().await;
    house.close().await;
}
