//! Tests that a quiet deck opening is recorded, but is never revealed to the table's watchers.

use prost::Message;
use razz_dealer::dealer::{DealerError, TablePlace, TableRequest, TableWatch};
use razz_dealer::engine::{Settings, TableCommand, TableEvent, Viewer};
use razz_dealer::history::What;
use razz_dealer::pb::record as pb;
use razz_dealer::record::{Seq, TableRecord, Tip};
use support::command;
use support::database::run;
use support::house::{Ground, House, TABLE, ask_as, key, player, settings};
use support::wait::InTime;

support::on_both! {
    watchers_are_not_told,
}

fn quietly() -> TableCommand {
    TableCommand::OpenDeckQuietly { hand: 1, auditor: "board".into(), reason: "collusion".into() }
}

async fn open_quietly(house: &House) {
    house.change(quietly()).await.expect("opened");
}

/// Returns the events and the table tip of the next update. Asserts that the update's resume position has the same tip.
async fn next(watch: &mut TableWatch) -> (Vec<What>, Tip) {
    let update = watch.next().in_time("an update").await.expect("an update");
    assert_eq!(update.table.tip, update.place.table);
    (update.events.iter().map(|event| event.what.clone()).collect(), update.place.table)
}

/// Starts watching the table, and returns the stream with the resume position from its first update.
async fn watcher(house: &House) -> (TableWatch, TablePlace) {
    let mut watch = house.watch(&Viewer::Public, None).await;
    let cursor = watch.next().in_time("an update").await.expect("the table").place;
    (watch, cursor)
}

/// The test does not need to sleep, because an unwanted empty update would arrive before the expected update.
async fn watchers_are_not_told(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await.feeding();
    house.whole_hand().await;
    let other = if house.store.is_shared() { Some(House::over(ground, key(1)).await.feeding()) } else { None };
    let dealers: Vec<&House> = std::iter::once(&house).chain(&other).collect();
    let (_, before) = watcher(&house).await;
    let mut watches = Vec::new();
    for dealer in &dealers {
        watches.push(watcher(dealer).await.0);
    }

    open_quietly(&house).await;
    open_quietly(&house).await;
    let records = house.table_records().await;
    assert!(matches!(records.last().expect("a record").event, TableEvent::DeckOpened { quiet: true, .. }));
    for dealer in &dealers {
        assert_eq!(dealer.table().await.tip, before.table);
        assert_eq!(watcher(dealer).await.1, before);
        let mut resumed = dealer.watch(&Viewer::Public, Some(before)).await;
        assert_eq!(next(&mut resumed).await, (Vec::new(), before.table));
        watches.push(resumed);
    }

    // The first record of this hand refers to the table record of a quiet opening.
    house.deal().await;
    open_quietly(&house).await;
    for dealer in &dealers {
        watches.push(dealer.watch(&Viewer::Public, Some(before)).await);
    }
    for watch in &mut watches {
        let (events, tip) = next(watch).await;
        assert!(matches!(events[0], What::HandStarted(2, _)) && tip == before.table, "{events:?}");
        assert!(events.iter().all(What::is_in_hand), "{events:?}");
    }

    house.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    let now = house.table().await.tip;
    for watch in &mut watches {
        assert_eq!(next(watch).await, (vec![What::SatOut], now));
    }
    drop(watches);
    if let Some(other) = other {
        other.close().await;
    }
    house.close().await;
    ground.reconcile().await;
}

/// The test makes more quiet openings than a single read of the store returns.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn many_quiet_openings_are_skipped_after_a_restart() {
    let ground = Ground::file();
    let mut house = House::seated(&ground, settings(), 2).await;
    house.whole_hand().await;
    let (_, before) = watcher(&house).await;
    for _ in 0..510 {
        open_quietly(&house).await;
    }
    house.close().await;
    let house = House::over(&ground, key(1)).await.feeding();
    assert_eq!(house.table().await.tip, before.table);
    house.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    let (events, tip) = next(&mut house.watch(&Viewer::Public, Some(before)).await).await;
    assert_eq!((events, tip.seq), (vec![What::SatOut], Seq(before.table.seq.0 + 511)));
    house.close().await;
}

/// A delayed stream starts at the table record that the still hidden hand refers to.
#[tokio::test(flavor = "multi_thread")]
async fn a_spectator_with_a_delay_starts_before_the_opening() {
    let ground = Ground::file();
    let mut house = House::seated(&ground, settings(), 2).await.feeding();
    house.whole_hand().await;
    let delayed = Settings { spectator_delay_ms: 60_000, ..settings() };
    let before = house.change(TableCommand::ChangeSettings(delayed.into())).await.expect("changed").table.tip;
    open_quietly(&house).await;
    house.deal().await;
    assert_eq!(watcher(&house).await.1.table, before);
    house.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    assert_eq!(watcher(&house).await.1.table, before);
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_quiet_opening_is_another_request_than_a_public_one() {
    let ground = Ground::file();
    let mut house = House::seated(&ground, settings(), 2).await;
    house.whole_hand().await;
    let (before, context) = (house.table_records().await.len(), ask_as("once"));
    for _ in 0..2 {
        house.dealer.change_table(TABLE, quietly(), &context).await.expect("opened, or a repeat");
    }
    let public = house.dealer.open_deck(TABLE, 1, "board".into(), "collusion".into(), &context).await;
    assert!(matches!(public, Err(DealerError::RequestIdReused)));
    assert_eq!(house.table_records().await.len(), before + 1);

    // Older dealers can read the record of a public opening, but must reject the record of a quiet opening.
    house.dealer.open_deck(TABLE, 1, "board".into(), "collusion".into(), &ask_as("new")).await.expect("opened");
    let format = |record: &TableRecord| pb::TableRecord::decode(&record.encode()[..]).expect("a record").format;
    assert_eq!(house.table_records().await[before..].iter().map(format).collect::<Vec<_>>(), [3, 1]);
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn quiet_openings_wait_for_the_end_of_an_upgrade() {
    let ground = Ground::server().await;
    let as_after_an_upgrade = "CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql RETURN 2";
    run(&ground.url(), as_after_an_upgrade).await;
    let house = House::seated(&ground, settings(), 2).await;
    let hand = house.deal().await.id.to_string();
    house.play(TableRequest::Void { hand: 1, reason: "over".into() }).await.expect("voided");
    let before = house.table_records().await;
    let refused = tonic::Status::from(house.change(quietly()).await.expect_err("older dealers may still serve"));
    assert_eq!(razz_dealer::client::reason(&refused), "UPGRADE_NOT_FINISHED");
    assert!(refused.message().contains("migrate --finish"), "{refused}");

    // The command must not even send the request, because its next call could reach an older dealer.
    let serve = ground.serve();
    let show = ["show", &hand, "--connect", &serve.addr().to_string(), "--open", "--reason", "collusion", "--quiet"];
    let shown = command::run(&show);
    assert!(shown.code == Some(2) && shown.err.contains("migrate --finish"), "{}", shown.err);
    assert_eq!(house.table_records().await, before);

    assert_eq!(command::run(&["migrate", "--database", &ground.url(), "--finish"]).code, Some(0));
    open_quietly(&house).await;
    assert_eq!(house.table_records().await.len(), before.len() + 1);
    house.close().await;
}
