//! Tests that a quiet deck opening is recorded, but is never revealed to the table's watchers.

use std::assert_matches;

use prost::Message;
use razz_dealer::internal::dealer::{DealerError, TableCursor, TableWatch};
use razz_dealer::internal::engine::{Settings, TableCommand, TableEvent, Viewer};
use razz_dealer::internal::history::GameEventKind;
use razz_dealer::internal::record::{Seq, TableRecord, Tip};
use razz_dealer::pb::record as pb;
use support::test_dealer::{TABLE, TestDb, TestDealer, context_with_id, player, sealing_key, settings};
use support::wait::WithTimeout;

const MANY_OPENINGS: u64 = 510;

support::on_both_stores! {
    quiet_deck_opening_is_hidden_from_table_watchers,
}

fn quiet_opening() -> TableCommand {
    TableCommand::OpenDeck { hand: 1, auditor: "board".into(), reason: "collusion".into(), quiet: true }
}

async fn open_quietly(dealer: &TestDealer) {
    dealer.change(quiet_opening()).await.expect("opened");
}

/// Returns the events and the table tip of the next update. Asserts that the update's resume position has the same tip.
async fn next_update(watch: &mut TableWatch) -> (Vec<GameEventKind>, Tip) {
    let update = watch.next().with_timeout("an update").await.expect("an update");
    assert_eq!(update.table.tip, update.place.table);
    (update.events.iter().map(|event| event.what.clone()).collect(), update.place.table)
}

/// Starts watching the table, and returns the stream with the resume position from its first update.
async fn start_watching(dealer: &TestDealer) -> (TableWatch, TableCursor) {
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    let cursor = watch.next().with_timeout("an update").await.expect("the table").place;
    (watch, cursor)
}

/// The test does not need to sleep, because an unwanted empty update would arrive before the expected update.
async fn quiet_deck_opening_is_hidden_from_table_watchers(db: &TestDb) {
    let mut test_dealer = TestDealer::with_table(db, settings(), 3).await.with_live_updates();
    test_dealer.play_hand().await;
    let other = if test_dealer.store.is_shared() {
        Some(TestDealer::open(db, sealing_key(1)).await.with_live_updates())
    } else {
        None
    };
    let dealers: Vec<&TestDealer> = std::iter::once(&test_dealer).chain(&other).collect();

    let (_, before) = start_watching(&test_dealer).await;
    let mut watches = Vec::new();
    for dealer in &dealers {
        watches.push(start_watching(dealer).await.0);
    }

    open_quietly(&test_dealer).await;
    open_quietly(&test_dealer).await;
    let records = test_dealer.table_records().await;
    assert_matches!(records.last().expect("a record").event, TableEvent::DeckOpened { quiet: true, .. });
    for dealer in &dealers {
        assert_eq!(dealer.table().await.tip, before.table);
        assert_eq!(start_watching(dealer).await.1, before);
        let mut resumed = dealer.watch(&Viewer::Public, Some(before)).await;
        assert_eq!(next_update(&mut resumed).await, (Vec::new(), before.table));
        watches.push(resumed);
    }

    // The first record of this hand refers to the table record of a quiet opening.
    test_dealer.deal().await;
    open_quietly(&test_dealer).await;
    for dealer in &dealers {
        watches.push(dealer.watch(&Viewer::Public, Some(before)).await);
    }
    for watch in &mut watches {
        let (events, tip) = next_update(watch).await;
        assert!(matches!(events[0], GameEventKind::HandStarted(2, _)) && tip == before.table, "{events:?}");
        assert!(events.iter().all(GameEventKind::is_in_hand), "{events:?}");
    }

    // The next public change arrives alone.
    test_dealer.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    let now = test_dealer.table().await.tip;
    for watch in &mut watches {
        assert_eq!(next_update(watch).await, (vec![GameEventKind::SatOut], now));
    }

    drop(watches);
    if let Some(other) = other {
        other.close().await;
    }
    test_dealer.close().await;
    db.reconcile().await;
}

/// The test makes more quiet openings than a single read of the store returns.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn stream_resumed_after_restart_skips_many_quiet_deck_openings() {
    let db = TestDb::sqlite();
    let mut dealer = TestDealer::with_table(&db, settings(), 2).await;
    dealer.play_hand().await;
    let (_, before) = start_watching(&dealer).await;
    for _ in 0..MANY_OPENINGS {
        open_quietly(&dealer).await;
    }
    dealer.close().await;

    let dealer = TestDealer::open(&db, sealing_key(1)).await.with_live_updates();
    assert_eq!(dealer.table().await.tip, before.table);
    dealer.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");

    let (events, tip) = next_update(&mut dealer.watch(&Viewer::Public, Some(before)).await).await;
    assert_eq!((events, tip.seq), (vec![GameEventKind::SatOut], Seq(before.table.seq.0 + MANY_OPENINGS + 1)));
    dealer.close().await;
}

/// A delayed stream starts at the table record that the still hidden hand refers to.
#[tokio::test(flavor = "multi_thread")]
async fn quiet_deck_opening_does_not_advance_delayed_spectator_stream() {
    let db = TestDb::sqlite();
    let mut dealer = TestDealer::with_table(&db, settings(), 2).await.with_live_updates();
    dealer.play_hand().await;
    let delayed = Settings { spectator_delay_ms: 60_000, ..settings() };
    let before = dealer.change(TableCommand::ChangeSettings(delayed.into())).await.expect("changed").table.tip;

    open_quietly(&dealer).await;
    dealer.deal().await;

    assert_eq!(start_watching(&dealer).await.1.table, before);
    dealer.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    assert_eq!(start_watching(&dealer).await.1.table, before);
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn public_deck_opening_cannot_reuse_a_quiet_openings_request_id() {
    let db = TestDb::sqlite();
    let mut dealer = TestDealer::with_table(&db, settings(), 2).await;
    dealer.play_hand().await;
    let before = dealer.table_records().await.len();
    let context = context_with_id("once");

    for _ in 0..2 {
        dealer.dealer.change_table(TABLE, quiet_opening(), &context).await.expect("opened, or a repeat");
    }
    let public = dealer.dealer.open_deck(TABLE, 1, "board".into(), "collusion".into(), &context).await;

    assert_matches!(public, Err(DealerError::RequestIdReused));
    assert_eq!(dealer.table_records().await.len(), before + 1);

    // Older dealers can read the record of a public opening, but must reject the record of a quiet opening.
    dealer
        .dealer
        .open_deck(TABLE, 1, "board".into(), "collusion".into(), &context_with_id("new"))
        .await
        .expect("opened");
    let format = |record: &TableRecord| pb::TableRecord::decode(&record.encode()[..]).expect("a record").format;
    let (quiet_format, public_format) = (3, 1);
    let formats: Vec<_> = dealer.table_records().await[before..].iter().map(format).collect();
    assert_eq!(formats, [quiet_format, public_format]);
    dealer.close().await;
}
