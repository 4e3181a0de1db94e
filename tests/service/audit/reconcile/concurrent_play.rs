//! Tests that an audit does not mistake concurrent play for damage.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use razz_dealer::internal::audit::{Baselines, Extent};
use razz_dealer::internal::engine::TableCommand;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::tlog::Log;
use support::model::{Model, chips};
use support::on_both_stores;
use support::test_dealer::TestDb;
use tokio::task::JoinHandle;

use super::incremental::assert_clean_audit;
use super::owner::signer;

on_both_stores!(audit_during_play_has_no_findings: slow);

const MIN_HANDS: u64 = 50;
const MIN_AUDITS: u32 = 6;

/// Plays at least `MIN_HANDS` hands at a new table, and goes on until `has_enough_audits`. During each hand, a player
/// deposits chips and adds them to their stack.
async fn play_hands(store: Arc<dyn Store>, number: u16, has_enough_audits: Arc<AtomicBool>) {
    let store = &*store;
    let mut model = Model::with_players(store, number, &[1_000_000; 3]).await;
    for hand in (1..=u64::MAX).take_while(|hand| *hand <= MIN_HANDS || !has_enough_audits.load(Ordering::Relaxed)) {
        model.commit(store, model.deal("deal")).await.expect("dealt");
        model.commit(store, model.deposit(1, &format!("deposit {hand}"), 10)).await.expect("deposited");
        let add = TableCommand::AddChips { player: model.player(1), chips: chips(10) };
        model.commit(store, model.change(&format!("add {hand}"), &add)).await.expect("added");
        model.play_out(store).await;
        let end = if hand % 5 == 0 { model.void("void") } else { model.settle("settle") };
        model.commit(store, end).await.expect("ended");
    }
}

async fn audit_during_play_has_no_findings(db: &TestDb) {
    let store = db.store().await;
    let has_enough_audits = Arc::new(AtomicBool::new(false));
    let play = |number| tokio::spawn(play_hands(Arc::clone(&store), number, Arc::clone(&has_enough_audits)));
    let tables: Vec<_> = (1..=3).map(play).collect();

    // Keep moving leaves from the queue to the log, and advancing the head, while the audits run.
    let log = Log::new(Arc::clone(&store), vec![signer(1)]);
    let audited = Arc::new(AtomicBool::new(false));
    log.sign_first_checkpoint().await.expect("started");
    let should_stop = Arc::clone(&audited);
    let turns = tokio::spawn(async move {
        while !should_stop.load(Ordering::Relaxed) {
            log.run_once().await.expect("a turn");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    });

    let mut hands = 0;
    let mut audits_with_new_hands = 0;
    let mut baselines = Baselines::default();
    while !tables.iter().all(JoinHandle::is_finished) {
        let reconciled = support::audits::reconcile(&*store, None).await;
        assert_eq!(reconciled.findings, [], "after {hands} hands");
        audits_with_new_hands += u32::from(reconciled.progress.hands > hands);
        hands = reconciled.progress.hands;
        has_enough_audits.store(audits_with_new_hands >= MIN_AUDITS, Ordering::Relaxed);
        baselines = assert_clean_audit(&*store, &baselines, Extent::New).await;
    }

    audited.store(true, Ordering::Relaxed);
    turns.await.expect("turns");
    for table in tables {
        table.await.expect("played");
    }

    assert!(audits_with_new_hands >= MIN_AUDITS, "only {audits_with_new_hands} audits saw something new");
    assert_eq!(
        assert_clean_audit(&*store, &baselines, Extent::New).await,
        assert_clean_audit(&*store, &baselines, Extent::Full).await
    );
    store.close().await;
}
