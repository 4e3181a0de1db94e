//! Tests concurrent reads and commands. Clients that poll a table must not delay its players, a pending command must
//! not delay readers, and an overloaded table must not affect other tables.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use razz_dealer::client::{Client, reason};
use razz_dealer::dealer::{Crowd, DealerError, Decks, HandAnswer, RequestContext, TableRequest};
use razz_dealer::engine::{HouseRules, Rake, Rejection, Settings, TableCommand, Viewer};
use razz_dealer::lab::embedded::Embedded;
use razz_dealer::ledger::TableId;
use razz_dealer::pb;
use razz_dealer::store::{LobbyFilter, Store, StoreError};
use razz_dealer::world::World;
use support::faults::{Fault, Faulty};
use support::house::{Ground, House, TABLE, act, chips, context, key, player, seat, settings, viewer};
use support::on_both;
use support::wait::{InTime, eventually};
use tokio::task::JoinSet;

/// Creates a test dealer with three seated players, whose store can inject `fault` at a commit.
async fn house(ground: &Ground, fault: Fault) -> (Arc<House>, Arc<Faulty>) {
    let faulty = Arc::new(Faulty::new(ground.store().await, fault, 0));
    let house = House::with(Arc::clone(&faulty) as Arc<dyn Store>, key(1), Decks::OsEntropy);
    house.sit(settings(), 3).await;
    (Arc::new(house), faulty)
}

/// Executes `request` in a background task.
fn spawn(
    house: &Arc<House>,
    request: TableRequest,
    context: RequestContext,
) -> tokio::task::JoinHandle<Result<u64, DealerError>> {
    let house = Arc::clone(house);
    tokio::spawn(async move {
        let hand = house.dealer.play(TABLE, &context, &request, &Viewer::Public).await?;
        Ok(hand.tip.seq.0)
    })
}

fn opening(hand: &HandAnswer) -> TableRequest {
    let legal = &hand.view.legal;
    act(hand, legal.seat.expect("somebody's turn"), legal.offers().next().expect("an offer").action)
}

async fn a_command_under_way_delays_no_reader(ground: &Ground) {
    let (house, faulty) = house(ground, Fault::Waits).await;
    let seated = house.table().await.tip;
    let dealt = house.deal().await;
    faulty.next();
    let act = spawn(&house, opening(&dealt), context());
    faulty.dies().await;
    let read = async {
        let hand = house.dealer.hand(dealt.id, &viewer(1)).await.expect("a hand");
        let tables = house.dealer.lobby(&LobbyFilter::default(), None, 10).await.expect("tables");
        (hand.tip, house.table().await.tip, tables.tables.len())
    };
    let seen = read.in_time("the readers, while the commit is held back").await;
    assert_eq!(seen, (dealt.tip, seated, 1), "what is not committed is not shown");
    faulty.release();
    let acted = act.await.expect("it ends").expect("a legal action");
    assert_eq!(house.dealer.hand(dealt.id, &Viewer::Public).await.expect("a hand").tip.seq.0, acted);
}

async fn a_crowd_of_readers_shares_its_lookups(ground: &Ground) {
    let (house, faulty) = house(ground, Fault::Waits).await;
    let hand = house.deal().await.id;
    let before = faulty.positions.load(Ordering::Relaxed);
    let mut crowd = JoinSet::new();
    for _ in 0..500 {
        let house = Arc::clone(&house);
        crowd.spawn(async move { house.dealer.hand(hand, &viewer(2)).await.map(drop) });
    }
    while let Some(read) = crowd.join_next().await {
        read.expect("it ends").expect("a hand");
    }
    let lookups = faulty.positions.load(Ordering::Relaxed) - before;
    assert!(lookups < 250, "{lookups} lookups for 500 readers");
}

/// The response to `CollectRake` includes the current balance of the house's wallet, so it needs a read after the
/// commit. This test makes that read fail.
async fn a_failure_after_the_commit_is_no_sign_that_nothing_was_done(ground: &Ground) {
    let faulty = Arc::new(Faulty::new(ground.store().await, Fault::UnreadableAfter, 0));
    let store = Arc::clone(&faulty) as Arc<dyn Store>;
    let mut house = House::with(Arc::clone(&store), key(1), Decks::OsEntropy);
    let rake = Rake::new(chips(1), chips(2), [None; 7], false).expect("a rake");
    house.sit(Settings { rules: HouseRules { rake: Some(rake), ..settings().rules }, ..settings() }, 3).await;
    let hand = house.whole_hand().await;
    let rake = hand.view.awards.iter().map(|award| award.rake.units()).sum::<i64>();
    let service = Embedded::start_with_store(store, World::system(), Decks::OsEntropy).await.expect("a service");
    let mut client = Client::connect(service.addr()).await.expect("it listens");
    let collect = pb::CollectRakeRequest { table_id: TABLE.to_string(), request_id: "rake".to_owned() };
    faulty.next();
    let status = client.wallets.collect_rake(collect.clone()).await.expect_err("its answer cannot be read");
    assert_eq!(reason(&status), "OUTCOME_UNKNOWN", "{status:?}");
    assert!(status.message().contains("was carried out"), "{status:?}");
    faulty.heal();
    let again = client.wallets.collect_rake(collect).await.expect("the repeat brings the answer").into_inner();
    let wallet = again.wallet.expect("the wallet of the house");
    assert_eq!((again.amount, wallet.balance, wallet.seq), (rake, rake, 1), "it was collected once");
    service.shut_down().await.expect("a clean end");
}

async fn an_earlier_hand_says_how_it_ended(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 3).await;
    house.whole_hand().await;
    let voided = house.deal().await.view.number;
    house.play(TableRequest::Void { hand: voided, reason: "a test".into() }).await.expect("voided");
    let open = house.deal().await;
    for (hand, expected) in [(1, Rejection::HandSettled { hand: 1 }), (2, Rejection::HandVoided { hand: 2 })] {
        let TableRequest::Act { player, action, .. } = opening(&open) else { unreachable!("it is an act") };
        let late = TableRequest::Act { hand, player, action, expected_seq: Some(1) };
        let refused = house.play(late).await.expect_err("it is over");
        assert!(matches!(&refused, DealerError::Rejected { why, .. } if *why == expected), "{refused:?}");
    }
    // Settling a hand that is already settled is not an error.
    house.play(TableRequest::Settle { hand: 1 }).await.expect("settled before");
}

async fn one_flooded_table_leaves_places_for_the_others(ground: &Ground) {
    let (house, faulty) = house(ground, Fault::Waits).await;
    let dealt = house.deal().await;
    faulty.next();
    let first = spawn(&house, opening(&dealt), context());
    faulty.dies().await;
    let flood: Vec<_> = (0..5_000).map(|_| spawn(&house, opening(&dealt), context())).collect();
    eventually("the refusal of most commands", async || Arc::strong_count(&house) <= 200).await;
    let other = TableId([4; 16]);
    house.dealer.create_table(other, settings().into(), &context()).await.expect("there is place for other tables");
    let sit = TableCommand::TakeSeat { seat: Some(seat(1)), player: player(1), chips: chips(10) };
    house.dealer.change_table(other, sit, &context()).await.expect("there is place for other tables");
    faulty.release();
    first.await.expect("it ends").expect("a legal action");
    let mut crowded = 0;
    for one in flood {
        let refused = one.await.expect("it ends").err();
        crowded += u32::from(matches!(refused, Some(DealerError::Crowded { crowd: Crowd::Table, .. })));
    }
    assert!(crowded > 4_000, "{crowded} of 5,000 were told that there is too much to do at this table");
}

async fn a_damaged_table_hides_no_other(ground: &Ground) {
    let (house, faulty) = house(ground, Fault::Waits).await;
    for id in [1, 2, 4] {
        house.dealer.create_table(TableId([id; 16]), settings().into(), &context()).await.expect("a table");
    }
    faulty.damaged.set(TableId([2; 16])).expect("it is set once");
    // Read through a second dealer, which has none of the tables in its cache.
    let reader = House::with(Arc::clone(&faulty) as Arc<dyn Store>, key(1), Decks::OsEntropy);
    for size in 1..=5 {
        let (mut next, mut listed) = (None, Vec::new());
        loop {
            let page = reader.dealer.lobby(&LobbyFilter::default(), next, size).await.expect("a page");
            listed.extend(page.tables.iter().map(|(table, _)| table.0[0]));
            next = page.next;
            if next.is_none() {
                break;
            }
        }
        assert_eq!(listed, [4, 1, 3], "pages of {size}");
    }
    let alone = reader.dealer.table(TableId([2; 16]), &Viewer::Public).await;
    assert!(matches!(alone, Err(DealerError::Store(StoreError::Corrupt(_)))), "it says what is wrong: {alone:?}");
}

async fn one_reconciliation_runs_at_a_time(ground: &Ground) {
    let house = House::seated(ground, settings(), 2).await;
    let first = house.dealer.begin_reconciliation().expect("nobody else does it");
    let second = house.dealer.begin_reconciliation().err();
    assert!(matches!(second, Some(DealerError::Crowded { crowd: Crowd::Reconciliations, .. })), "{second:?}");
    drop(first);
    drop(house.dealer.begin_reconciliation().expect("the first has ended"));
}

on_both!(
    a_damaged_table_hides_no_other,
    one_reconciliation_runs_at_a_time,
    a_command_under_way_delays_no_reader,
    a_crowd_of_readers_shares_its_lookups,
    a_failure_after_the_commit_is_no_sign_that_nothing_was_done,
    an_earlier_hand_says_how_it_ended,
    one_flooded_table_leaves_places_for_the_others,
);
