//! Tests incremental audits, which resume from the baselines of an earlier audit.

use std::sync::Arc;

use razz_dealer::internal::audit::{AuditResult, Baselines, Extent, Report, Scope, check_since};
use razz_dealer::internal::ledger::{Seq, Transfer, TransferKind};
use razz_dealer::internal::store::Store;
use razz_dealer::internal::tlog::Log;
use support::audits::FINE_SWEEP;
use support::database::{Cluster, run};
use support::fleet::Fleet;
use support::forged_db::{Operation, Step, table_id};
use support::model::{BuildCommit, Model, chips, player, seat};
use support::test_dealer::TestDb;
use support::{on_both_stores, wallet_of};

use super::owner::{DbOwner, history, signer};

on_both_stores!(
    incremental_audit_can_resume_after_any_commit: slow,
    incremental_audit_detects_an_erased_mid_hand_record,
);

pub async fn audit_from_baselines(
    store: &dyn Store,
    earlier: &Baselines,
    extent: Extent,
) -> (Report, Option<Baselines>) {
    // The tables of these tests are so small that the default pace would not sweep them.
    let scope = Scope { pace: FINE_SWEEP, ..Scope::default() };
    let (report, baselines) = check_since(store, &scope, Some(earlier), extent, None, &mut |_| {}).await;
    (report, baselines.expect("a whole audit"))
}

/// Runs an audit, checks that it has no findings, and returns its baselines.
pub async fn assert_clean_audit(store: &dyn Store, earlier: &Baselines, extent: Extent) -> Baselines {
    let (report, baselines) = audit_from_baselines(store, earlier, extent).await;
    assert_eq!(AuditResult::from(report).findings, []);
    baselines.expect("baselines")
}

/// Hashes all pending leaves, so that the head of the log covers the last record.
pub async fn hash_log(store: &Arc<dyn Store>) {
    let log = Log::new(Arc::clone(store), vec![signer(1)]);
    log.sign_first_checkpoint().await.expect("started");
    log.run_once().await.expect("a turn");
    let state = store.parts().log.read_log_state().await.expect("its state");
    assert_eq!((state.head.size, state.has_queued), (state.leaves, false));
}

fn findings_text(report: Report) -> String {
    AuditResult::from(report).findings.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

async fn incremental_audit_can_resume_after_any_commit(db: &TestDb) {
    let shared = db.store().await;
    let store = &*shared;
    let mut model = Model::new(store, 1).await;
    let mut all_baselines = vec![assert_clean_audit(store, &Baselines::default(), Extent::Full).await];
    let until_played_out: BuildCommit = Model::act;
    // `None` stands for all the actions of the open hand.
    let script: [Option<BuildCommit>; 17] = [
        Some(|it, id| it.deposit(1, id, 900)),
        Some(Model::create),
        Some(|it, id| it.deposit(2, id, 900)),
        Some(|it, id| it.take_seat(1, id, 500)),
        Some(|it, id| it.take_seat(2, id, 500)),
        Some(Model::deal),
        Some(|it, id| it.add_chips(1, id, 10)),
        None,
        Some(|it, id| it.add_chips(2, id, 10)),
        Some(Model::settle),
        Some(Model::deal),
        Some(Model::void),
        Some(Model::deal),
        Some(|it, id| it.sit_out(1, id)),
        Some(Model::void),
        Some(|it, id| it.leave(1, id)),
        Some(|it, id| it.withdraw(1, id, 5)),
    ];

    for step in script {
        loop {
            let commit = step.unwrap_or(until_played_out)(&model, &all_baselines.len().to_string());
            model.commit(store, commit).await.expect("committed");

            // The baselines do not advance past records that the log has not hashed yet.
            let last = all_baselines.last().expect("baselines");
            assert_eq!(assert_clean_audit(store, last, Extent::New).await, *last);

            hash_log(&shared).await;
            let next = assert_clean_audit(store, last, Extent::New).await;
            assert_eq!(next, assert_clean_audit(store, &Baselines::default(), Extent::Full).await);
            all_baselines.push(next);
            if step.is_some() || model.table.hand().is_played_out() {
                break;
            }
        }
    }

    // An audit from any of the earlier baselines reaches the same final ones.
    all_baselines.dedup();
    assert_eq!(all_baselines.last().map(Baselines::hand_count), Some(3));
    for earlier in &all_baselines {
        assert_eq!(Some(&assert_clean_audit(store, earlier, Extent::New).await), all_baselines.last());
    }
    store.close().await;
}

/// An incremental audit does not read the record's leaf again. It must still detect the deletion, because the table's
/// baseline precedes the open hand, and therefore the record.
async fn incremental_audit_detects_an_erased_mid_hand_record(db: &TestDb) {
    let store = db.store().await;
    let mut model = Model::with_open_hand(&*store, 1).await;
    model.commit(&*store, model.sit_out(1, "out")).await.expect("committed");
    hash_log(&store).await;
    let baselines = assert_clean_audit(&*store, &Baselines::default(), Extent::Full).await;
    store.close().await;

    let erase = "DELETE FROM table_records WHERE request_id = 'out'; \
                 UPDATE tables SET (seq, hash) = (SELECT seq, hash FROM table_records ORDER BY seq DESC LIMIT 1)";
    db.tamper(erase).await;

    let store = db.store().await;
    let found = findings_text(audit_from_baselines(&*store, &baselines, Extent::New).await.0);

    assert!(found.ends_with("is missing, or has changed since an earlier check") && !found.contains('\n'), "{found}");
    store.close().await;
}

/// Ann buys in and a thief cashes out, but no table has a record of either transfer. All totals are correct, and the
/// log contains both transfers.
#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn transfers_without_matching_table_record_are_detected() {
    for mut owner in [DbOwner::sqlite().await, DbOwner::postgres().await] {
        let honest = owner.books(&history());
        owner.write(&honest, &honest, &honest).await;
        let baselines = owner.audit_since(&Baselines::default(), Extent::Full).await.1.expect("baselines");

        // The transfers refer to records that move no chips, to records before the first or after the last, or to a
        // table that does not exist.
        for places in [[(1, 1), (2, 1)], [(1, 0), (2, 0)], [(1, 90), (1, 91)], [(9, 1), (9, 2)]] {
            let [from, to] = places.map(|(table, seq)| (table_id(table), Seq(seq)));
            let mut steps = history();
            for (id, name, kind) in [
                (100, "ann", TransferKind::BuyIn { table: from.0, seq: from.1, seat: seat(1) }),
                (101, "thief", TransferKind::CashOut { table: to.0, seq: to.1, seat: seat(1) }),
            ] {
                steps.push(Step {
                    id,
                    operation: Operation::Transfer(Transfer::for_wallet(&wallet_of(&player(name)), chips(50), kind)),
                });
            }
            let forged = owner.books(&steps);
            owner.write(&forged, &forged, &forged).await;

            for extent in [Extent::New, Extent::Full] {
                let found = findings_text(owner.audit_since(&baselines, extent).await.0);
                assert!(found.contains("transfer"), "{:?}, {extent:?}, {places:?}: {found}", owner.dialect());
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn cost_of_incremental_audit_does_not_grow_with_number_of_old_hands() {
    async fn play(store: &Arc<dyn Store>, model: &mut Model, hands: u32) {
        for _ in 0..hands {
            model.commit(&**store, model.deal("deal")).await.expect("dealt");
            model.commit(&**store, model.void("void")).await.expect("voided");
        }
        hash_log(store).await;
    }

    // Use a private server, because dead rows count as reads and `VACUUM` keeps them while an older transaction is open
    // in any database. Disable autovacuum, because new statistics could change a query plan.
    let cluster = Cluster::start();
    run(cluster.url(), "ALTER SYSTEM SET autovacuum = off").await;
    run(cluster.url(), "SELECT pg_reload_conf()").await;

    let rows_read = async |old_hands: u32| {
        let db = TestDb::Postgres(Fleet::with_database(cluster.create_database().await));
        let store = db.store().await;
        let mut model = Model::with_players(&*store, 1, &[500, 500]).await;
        play(&store, &mut model, old_hands).await;
        let baselines = assert_clean_audit(&*store, &Baselines::default(), Extent::Full).await;
        play(&store, &mut model, 5).await;
        store.close().await;
        run(&db.url(), "VACUUM FULL tables, tlog_queue, tlog_head, wallets").await;

        let before = db.read_count().await;
        let store = db.store().await;
        assert_eq!(assert_clean_audit(&*store, &baselines, Extent::New).await.hand_count(), u64::from(old_hands) + 5);
        store.close().await;
        db.read_count().await - before
    };

    let few = rows_read(24).await;
    let many = rows_read(240).await;

    println!("{few} and {many} rows");
    assert!((1..=few).contains(&many), "{few} and {many} rows");
}
