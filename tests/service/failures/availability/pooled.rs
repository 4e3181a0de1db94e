//! Tests failover with a pgbouncer in front of each server and both poolers in the dealer's URL.

use razz_dealer::lab::players::Bots;
use support::pooler::Pooler;
use support::sixes::{AT_ONCE, Sixes, next, seated, sent};

use super::{Pair, host, patient};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn a_dealer_keeps_its_primary_behind_poolers_and_follows_a_failover() {
    let mut pair = Pair::start().await;
    let poolers = [&pair.first, &pair.second].map(|cluster| Pooler::before(cluster.url()));
    let [first, second] = poolers.each_ref().map(|pooler| host(&pooler.url));
    let one = poolers[0].through(&pair.on(&pair.first, "dealer"));
    poolers[0].fill(&one).await;
    let dealer = pair.fleet.serve_at(&one.replace(&first, &format!("{first},{second}")), &["--database-pooler"]);
    let (mut client, mut table, mut bots) = (dealer.client().await, Sixes::new(1, 20_000, AT_ONCE), Bots::new(3));
    seated(&mut client, &mut table).await;
    let mut last = sent(&mut client, &table.deal(1)).await;
    for _ in 0..40 {
        last = sent(&mut client, &next(&mut table, &mut bots, &last)).await;
    }
    assert!(!dealer.log().contains("has no primary"), "{}", dealer.log());

    pair.first.crash();
    pair.second.promote();
    pair.fleet.database.move_to(&pair.second);
    for _ in 0..10 {
        (last, _) = patient(&mut client, &next(&mut table, &mut bots, &last)).await;
    }
    assert_eq!(dealer.terminate(), Some(0));
    pair.fleet.reconcile().await;
}
