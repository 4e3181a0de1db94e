//! Tests that `ListSuspiciousPairs` reports a simulated colluding pair. `tests/rules/suspicion/` tests the detector
//! itself.

use razz_dealer::internal::engine::{Currency, Micros};
use razz_dealer::internal::ledger::{HandId, Seq, TableId};
use razz_dealer::internal::reports::count;
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::store::reports::{Batch, Stamp};
use razz_dealer::pb;
use support::room::{Plan, Relationship};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::updates::report_store;
use crate::log::feed::{append_leaves_sql, tamper, unknown_leaves};

support::on_both_stores!(colluding_pair_is_listed_with_its_hands: slow);

async fn colluding_pair_is_listed_with_its_hands(db: &TestDb) {
    // The simulated hands have no records, so add placeholder leaves to the log and count the hands as those entries.
    db.store().await.close().await;
    tamper(db, &append_leaves_sql(db, &unknown_leaves(1500))).await;
    let mut server = TestServer::with_store(db.store().await).await;

    let pairs = vec![Relationship::DumpByFolding];
    let plan = Plan { seed: 100, players: 12, hands: 1500, pairs, shared_hands: 500, cheating: 1.0 };
    let mut batch = Batch::default();
    for (index, (hand, events)) in (0..).zip(plan.simulate_hands()) {
        // Give all hands the same time, so that a read has to stop and resume between hands with equal times.
        let stamp = Stamp { index, at: Micros(7), table: TableId([1; 16]), table_seq: Seq(1) };
        let id = HandId(u128::from(index).to_be_bytes());
        count::add_settled_hand(&mut batch, &Currency::default(), stamp, id, index, &Facts::from_hand(&hand, &events));
    }

    server.dealer.log().catch_up().await.expect("hashed");
    let store = report_store(&*server.store);
    let head = server.dealer.log().subscribe().borrow().head;
    assert_eq!(store.add_batch(&store.report_cursor().await.expect("a cursor"), head, &batch).await, Ok(true));

    let found = server.client.reports.list_suspicious_pairs(pb::ListSuspiciousPairsRequest::default()).await;
    let found = found.expect("a list").into_inner();
    let [pair] = &found.pairs[..] else { panic!("{found:?}") };
    // The plan's first two players are the pair, and the counts are its `hands` and `shared_hands`.
    assert_eq!((&pair.player_id[..], &pair.other_player_id[..]), ("player-000", "player-001"));
    assert_eq!((found.hand_count, pair.hand_count), (1500, 500));
    let first = &pair.suspicions[0];
    assert_eq!(first.r#type(), pb::SuspicionType::ChipDumping);
    assert!(pair.net_flow > 0 && first.chance < 0.05 && !first.hand_ids.is_empty(), "{pair:?}");
}
