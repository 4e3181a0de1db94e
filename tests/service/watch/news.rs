//! Notifications between dealers. While they work, a dealer polls its watched tables only slowly.

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::dealer::Decks;
use razz_dealer::engine::{TableCommand, Viewer};
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use support::database::run;
use support::fleet::Fleet;
use support::house::{Ground, House, TABLE, key, player};
use tokio::time::{sleep, timeout};

use super::seated;

/// Repeats a check until it passes.
async fn until(what: &str, check: impl AsyncFn() -> bool) {
    let passed = timeout(Duration::from_secs(30), async {
        while !check().await {
            sleep(Duration::from_millis(20)).await;
        }
    });
    passed.await.expect(what);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_dealer_announces_at_once_and_a_lost_listener_is_noticed() {
    let ground = Ground::server().await;
    let watching = ground.store().await;
    assert!(!watching.gets_announcements(), "nobody knows of its watchers yet");
    // A poll also tells the others that there are watchers.
    let works = async || watching.moved(&[]).await.is_ok() && watching.gets_announcements();
    until("its own notification comes back", works).await;

    // There are no more polls, so the new dealer has to ask.
    let playing = ground.store().await;
    let announced = async || {
        playing.announce(TABLE);
        timeout(Duration::from_millis(50), watching.announced()).await == Ok(vec![TABLE])
    };
    until("the new dealer announces", announced).await;

    let Ground::Server(Fleet { database, .. }) = &ground else { panic!("a server") };
    let end = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity \
               WHERE datname = current_database() AND query LIKE 'LISTEN%'";
    run(&database.dealer(), end).await;
    until("the loss is noticed", async || !works().await).await;
    until("it listens again", works).await;
    playing.close().await;
    watching.close().await;
}

/// Promise 5. The poll continues while announcements work.
#[tokio::test(flavor = "multi_thread")]
async fn a_step_without_an_announcement_still_reaches_the_watchers() {
    let ground = Ground::server().await;
    let Ground::Server(Fleet { database, .. }) = &ground else { panic!("a server") };
    let house = seated(&ground, 2).await;
    // A dealer behind a pooler announces nothing.
    let settings = PostgresSettings { pooler: true, ..PostgresSettings::new(&database.dealer()) };
    let silent = House::with(Arc::new(PostgresStore::open(settings).await.expect("a store")), key(1), Decks::OsEntropy);
    let mut watch = house.watch(&Viewer::Public, None).await;
    watch.next().await.expect("the table");
    until("announcements work", async || house.store.gets_announcements()).await;

    for (house, sitting_out) in [(&house, true), (&silent, false), (&silent, true)] {
        house.change(TableCommand::SetSittingOut { player: player(1), sitting_out }).await.expect("a change");
        let update = watch.next().await.expect("an update");
        assert_eq!(update.events.len(), 1, "a heartbeat came before the step");
    }
    silent.close().await;
    house.close().await;
}
