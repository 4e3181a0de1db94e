//! Tests concurrent reads and commands. Clients that poll a table must not delay its players, a pending command must
//! not delay readers, and an overloaded table must not affect other tables.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{DealerError, Decks, HandResponse, LimitKind, RequestContext, TableRequest};
use razz_dealer::internal::engine::{HouseRules, Rake, Rejection, Settings, TableCommand, Viewer};
use razz_dealer::internal::lab::embedded::Embedded;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::{LobbyFilter, Store, StoreError};
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::errors::{COMMITTED, assert_error};
use support::faults::{Fault, FaultyStore};
use support::on_both_stores;
use support::test_dealer::{
    TABLE, TestDb, TestDealer, act, chips, context, player, sealing_key, seat, settings, viewer,
};
use support::wait::{WithTimeout, eventually};
use tokio::task::JoinSet;

/// Creates a test dealer with three seated players, whose store can inject `fault` at a commit.
async fn dealer_with_fault(db: &TestDb, fault: Fault) -> (Arc<TestDealer>, Arc<FaultyStore>) {
    let faulty = Arc::new(FaultyStore::new(db.store().await, fault, 0));
    let dealer = TestDealer::with_store(Arc::clone(&faulty) as Arc<dyn Store>, sealing_key(1), Decks::OsEntropy);
    dealer.set_up_table(settings(), 3).await;
    (Arc::new(dealer), faulty)
}

/// Executes `request` in a background task.
fn spawn_request(
    dealer: &Arc<TestDealer>,
    request: TableRequest,
    context: RequestContext,
) -> tokio::task::JoinHandle<Result<u64, DealerError>> {
    let dealer = Arc::clone(dealer);
    tokio::spawn(async move {
        let hand = dealer.dealer.play(TABLE, &context, &request, &Viewer::Public).await?;
        Ok(hand.tip.seq.0)
    })
}

fn first_legal_action(hand: &HandResponse) -> TableRequest {
    let legal = &hand.view.legal;
    act(hand, legal.seat.expect("somebody's turn"), legal.offers().next().expect("an offer").action)
}

async fn pending_command_does_not_block_reads(db: &TestDb) {
    let (dealer, faulty) = dealer_with_fault(db, Fault::Block).await;
    let seated = dealer.table().await.tip;
    let dealt = dealer.deal().await;

    faulty.fail_next_commit();
    let act = spawn_request(&dealer, first_legal_action(&dealt), context());
    faulty.wait_for_fault().await;

    let read = async {
        let hand = dealer.dealer.hand(dealt.id, &viewer(1)).await.expect("a hand");
        let tables = dealer.dealer.lobby(&LobbyFilter::default(), None, 10).await.expect("tables");
        (hand.tip, dealer.table().await.tip, tables.tables.len())
    };
    let seen = read.with_timeout("the readers, while the commit is held back").await;
    assert_eq!(seen, (dealt.tip, seated, 1), "what is not committed is not shown");

    faulty.release();
    let acted = act.await.expect("it ends").expect("a legal action");
    assert_eq!(dealer.dealer.hand(dealt.id, &Viewer::Public).await.expect("a hand").tip.seq.0, acted);
}

async fn concurrent_reads_share_store_lookups(db: &TestDb) {
    const READERS: u64 = 500;
    let (dealer, faulty) = dealer_with_fault(db, Fault::Block).await;
    let hand = dealer.deal().await.id;
    let before = faulty.position_reads.load(Ordering::Relaxed);

    let mut readers = JoinSet::new();
    for _ in 0..READERS {
        let dealer = Arc::clone(&dealer);
        readers.spawn(async move { dealer.dealer.hand(hand, &viewer(2)).await.map(drop) });
    }
    while let Some(read) = readers.join_next().await {
        read.expect("it ends").expect("a hand");
    }

    let lookups = faulty.position_reads.load(Ordering::Relaxed) - before;
    assert!(lookups < READERS / 2, "{lookups} lookups for {READERS} readers");
}

/// The response to `CollectRake` includes the current balance of the house's wallet, so it needs a read after the
/// commit. This test makes that read fail.
async fn read_failure_after_commit_returns_outcome_unknown(db: &TestDb) {
    let faulty = Arc::new(FaultyStore::new(db.store().await, Fault::UnreadableAfter, 0));
    let store = Arc::clone(&faulty) as Arc<dyn Store>;
    let mut dealer = TestDealer::with_store(Arc::clone(&store), sealing_key(1), Decks::OsEntropy);
    let rake = Rake::new(chips(1), chips(2), [None; 7], false).expect("a rake");
    dealer.set_up_table(Settings { rules: HouseRules { rake: Some(rake), ..settings().rules }, ..settings() }, 3).await;
    let hand = dealer.play_hand().await;
    let rake = hand.view.awards.iter().map(|award| award.rake.units()).sum::<i64>();

    let service = Embedded::start_with_store(store, World::system(), Decks::OsEntropy).await.expect("a service");
    let mut client = Client::connect(service.addr()).await.expect("it listens");
    let collect = pb::CollectRakeRequest { table_id: TABLE.to_string(), request_id: "rake".to_owned() };

    faulty.fail_next_commit();
    let status = client.wallets.collect_rake(collect.clone()).await.expect_err("its answer cannot be read");
    assert_error(&status, COMMITTED);
    assert!(status.message().contains("was carried out"), "{status:?}");

    faulty.restore_reads();
    let again = client.wallets.collect_rake(collect).await.expect("the repeat brings the answer").into_inner();
    let wallet = again.wallet.expect("the wallet of the house");
    assert_eq!((again.amount, wallet.balance, wallet.seq), (rake, rake, 1), "it was collected once");
    service.shut_down().await.expect("a clean end");
}

async fn action_on_an_earlier_hand_is_rejected(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    dealer.play_hand().await;
    let voided = dealer.deal().await.view.number;
    dealer.play(TableRequest::Void { hand: voided, reason: "a test".into() }).await.expect("voided");
    let open = dealer.deal().await;

    for (hand, expected) in [(1, Rejection::HandSettled { hand: 1 }), (2, Rejection::HandVoided { hand: 2 })] {
        let TableRequest::Act { player, action, .. } = first_legal_action(&open) else { unreachable!("it is an act") };
        let late = TableRequest::Act { hand, player, action, expected_seq: Some(1) };
        let refused = dealer.play(late).await.expect_err("it is over");
        assert_matches!(&refused, DealerError::Rejected { why, .. } if *why == expected);
    }

    // Settling a hand that is already settled is not an error.
    dealer.play(TableRequest::Settle { hand: 1 }).await.expect("settled before");
}

async fn overloaded_table_does_not_block_other_tables(db: &TestDb) {
    let (dealer, faulty) = dealer_with_fault(db, Fault::Block).await;
    let dealt = dealer.deal().await;
    faulty.fail_next_commit();
    let first = spawn_request(&dealer, first_legal_action(&dealt), context());
    faulty.wait_for_fault().await;

    // Each waiting command holds a reference to the dealer, so the count falls as the commands are rejected.
    let flood: Vec<_> = (0..5_000).map(|_| spawn_request(&dealer, first_legal_action(&dealt), context())).collect();
    eventually("the refusal of most commands", async || Arc::strong_count(&dealer) <= 200).await;

    let other = TableId([4; 16]);
    dealer.dealer.create_table(other, settings().into(), &context()).await.expect("there is place for other tables");
    let sit = TableCommand::TakeSeat { seat: Some(seat(1)), player: player(1), chips: chips(10) };
    dealer.dealer.change_table(other, sit, &context()).await.expect("there is place for other tables");

    faulty.release();
    first.await.expect("it ends").expect("a legal action");
    let mut crowded = 0;
    for task in flood {
        let refused = task.await.expect("it ends").err();
        crowded += u32::from(matches!(refused, Some(DealerError::Crowded { crowd: LimitKind::Table, .. })));
    }
    assert!(crowded > 4_000, "{crowded} of 5,000 were told that there is too much to do at this table");
}

async fn lobby_skips_damaged_table_and_lists_the_rest(db: &TestDb) {
    let (dealer, faulty) = dealer_with_fault(db, Fault::Block).await;
    for id in [1, 2, 4] {
        dealer.dealer.create_table(TableId([id; 16]), settings().into(), &context()).await.expect("a table");
    }
    faulty.corrupt_table.set(TableId([2; 16])).expect("it is set once");

    // Read through a second dealer, which has none of the tables in its cache.
    let reader = TestDealer::with_store(Arc::clone(&faulty) as Arc<dyn Store>, sealing_key(1), Decks::OsEntropy);

    for size in 1..=5 {
        let mut next = None;
        let mut listed = Vec::new();
        loop {
            let page = reader.dealer.lobby(&LobbyFilter::default(), next, size).await.expect("a page");
            listed.extend(page.tables.iter().map(|(table, _)| table.0[0]));
            next = page.next;
            if next.is_none() {
                break;
            }
        }
        // The newest table comes first. Table 3 is the fixture's, and table 2 is damaged.
        assert_eq!(listed, [4, 1, 3], "pages of {size}");
    }

    let direct_read = reader.dealer.table(TableId([2; 16]), &Viewer::Public).await;
    assert_matches!(
        direct_read,
        Err(DealerError::Store(StoreError::Corrupt(_))),
        "it says what is wrong: {direct_read:?}"
    );
}

async fn second_concurrent_reconciliation_is_rejected(db: &TestDb) {
    let dealer = TestDealer::with_table(db, settings(), 2).await;
    let first = dealer.dealer.begin_reconciliation().expect("nobody else does it");
    let second = dealer.dealer.begin_reconciliation().err();
    assert_matches!(second, Some(DealerError::Crowded { crowd: LimitKind::Reconciliations, .. }));
    drop(first);
    drop(dealer.dealer.begin_reconciliation().expect("the first has ended"));
}

on_both_stores!(
    lobby_skips_damaged_table_and_lists_the_rest,
    second_concurrent_reconciliation_is_rejected,
    pending_command_does_not_block_reads,
    concurrent_reads_share_store_lookups,
    read_failure_after_commit_returns_outcome_unknown,
    action_on_an_earlier_hand_is_rejected,
    overloaded_table_does_not_block_other_tables,
);
