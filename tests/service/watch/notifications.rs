//! Tests notifications between dealers. While notifications work, a dealer polls its watched tables only infrequently.

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::dealer::Decks;
use razz_dealer::internal::engine::{TableCommand, Viewer};
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use support::database::run;
use support::fleet::Fleet;
use support::test_dealer::{TABLE, TestDb, TestDealer, player, sealing_key};
use support::wait::{WithTimeout, eventually};
use tokio::time::timeout;

use super::seated_dealer;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn notifications_resume_after_the_listener_reconnects() {
    let db = TestDb::postgres().await;
    let watching = db.store().await;
    assert!(!watching.gets_announcements(), "nobody knows of its watchers yet");
    // Polling also notifies other dealers that this dealer has watchers.
    let gets_notifications = async || watching.moved(&[]).await.is_ok() && watching.gets_announcements();
    eventually("its own notification", gets_notifications).await;

    // The watching dealer has stopped polling, so the new dealer must ask whether any dealer has watchers.
    let playing = db.store().await;
    let announced = async || {
        playing.announce(TABLE);
        timeout(Duration::from_millis(50), watching.announced()).await == Ok(vec![TABLE])
    };
    eventually("an announcement of the new dealer", announced).await;

    let TestDb::Postgres(Fleet { database, .. }) = &db else { panic!("a server") };
    let end = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity \
               WHERE datname = current_database() AND query LIKE 'LISTEN%'";
    run(&database.dealer_url(), end).await;
    eventually("the loss to be noticed", async || !gets_notifications().await).await;
    eventually("a new listener", gets_notifications).await;
    playing.close().await;
    watching.close().await;
}

/// A dealer keeps polling even while announcements work, so that its watchers miss nothing (promise 5 in
/// `docs/guarantees.md`).
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn unannounced_change_reaches_watchers_by_polling() {
    let db = TestDb::postgres().await;
    let TestDb::Postgres(Fleet { database, .. }) = &db else { panic!("a server") };
    let dealer = seated_dealer(&db, 2).await;

    // A dealer behind a connection pooler sends no announcements.
    let settings = PostgresSettings { pooler: true, ..PostgresSettings::new(&database.dealer_url()) };
    let silent = TestDealer::with_store(
        Arc::new(PostgresStore::open(settings).await.expect("a store")),
        sealing_key(1),
        Decks::OsEntropy,
    );

    let mut watch = dealer.watch(&Viewer::Public, None).await;
    watch.next().with_timeout("an update").await.expect("the table");
    eventually("announcements to work", async || dealer.store.gets_announcements()).await;

    for (dealer, sitting_out) in [(&dealer, true), (&silent, false), (&silent, true)] {
        dealer.change(TableCommand::SetSittingOut { player: player(1), sitting_out }).await.expect("a change");
        let update = watch.next().with_timeout("an update").await.expect("an update");
        assert_eq!(update.events.len(), 1, "a heartbeat came before the step");
    }
    silent.close().await;
    dealer.close().await;
}
