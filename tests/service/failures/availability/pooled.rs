//! Tests dealers whose poolers lead to a failed server, to one server, or to the wrong database.

use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::postgres::PostgresSettings;
use support::errors::{NOT_ACKNOWLEDGED, assert_error_in};
use support::fleet::{Fleet, stop_unheld};
use support::pooler::Pooler;
use support::relay::Relay;
use support::requests::deposit;
use support::six_max::{NO_DELAY, Request, SixMaxTable, next_request, send_ok, set_up_table};

use super::{ReplicatedPair, count_records, host_and_port, send_with_retries};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn dealer_behind_poolers_follows_failover() {
    let mut pair = ReplicatedPair::start().await;
    let poolers = [&pair.first, &pair.second].map(|cluster| Pooler::start_for(cluster.url()));
    let [first, second] = poolers.each_ref().map(|pooler| host_and_port(&pooler.url));
    let first_url = poolers[0].proxied_url(&pair.url_on(&pair.first, "dealer"));
    poolers[0].open_sessions(&first_url).await;
    let dealer =
        pair.fleet.serve_with(&first_url.replace(&first, &format!("{first},{second}")), &["--database-pooler"]);

    let mut client = dealer.client().await;
    let mut table = SixMaxTable::new(1, 20_000, NO_DELAY);
    let mut bots = Bots::new(3);
    set_up_table(&mut client, &mut table).await;
    let mut last = send_ok(&mut client, &table.deal(1)).await;
    for _ in 0..40 {
        last = send_ok(&mut client, &next_request(&mut table, &mut bots, &last)).await;
    }
    assert!(!dealer.log().contains("has no primary"), "{}", dealer.log());

    pair.first.crash();
    pair.second.promote();
    pair.fleet.database.move_to(&pair.second);
    for _ in 0..10 {
        (last, _) = send_with_retries(&mut client, &next_request(&mut table, &mut bots, &last)).await;
    }

    stop_unheld(dealer);
    pair.fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_uses_either_of_two_addresses_of_one_server() {
    let fleet = Fleet::create().await;
    let direct = fleet.database.dealer_url();
    let address = host_and_port(&direct);
    let relay = Relay::start(address.clone()).await;
    let both = format!("{},{address}", host_and_port(&relay.proxied_url(&direct)));
    let serve = fleet.serve_with(&direct.replace(&address, &both), &[]);
    let mut client = serve.client().await;

    send_with_retries(&mut client, &Request::Deposit(deposit(1, 100))).await;
    relay.cut();
    let (second, _) = send_with_retries(&mut client, &Request::Deposit(deposit(1, 100))).await;

    assert_eq!(second.seq, 2, "each deposit is recorded once");
    assert!(!serve.log().contains("also claims to be the primary"), "{}", serve.log());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn nothing_is_written_to_a_copy_at_which_the_pooler_is_pointed() {
    let fleet = Fleet::create().await;
    let copy = fleet.database.copy().await;
    let pooler = Pooler::start();
    let urls = vec![pooler.proxied_url(&fleet.database.dealer_url())];
    let acquire_timeout = std::time::Duration::from_secs(10);
    let settings = PostgresSettings { urls, pooler: true, writers: 1, acquire_timeout, ..fleet.database.settings() };
    let member = fleet.start_member_with(settings, 3).await;
    let (mut client, mut manager) = (member.client.clone(), member.client.clone());
    let mut table = SixMaxTable::new(1, 20_000, NO_DELAY);
    let mut bots = Bots::new(3);
    set_up_table(&mut client, &mut table).await;
    let dealt = send_ok(&mut client, &table.deal(1)).await;
    let acted = send_ok(&mut client, &next_request(&mut table, &mut bots, &dealt)).await;

    // Neither of these commands reads before it writes.
    let act = next_request(&mut table, &mut bots, &acted);
    let create = SixMaxTable::new(2, 20_000, NO_DELAY).setup_requests().remove(0);
    pooler.redirect(&fleet.database, &copy).await;
    let (acted, created) = tokio::join!(act.send(&mut client), create.send(&mut manager));

    assert_error_in(&acted.expect_err("an action in the copy"), &NOT_ACKNOWLEDGED);
    assert_error_in(&created.expect_err("a table in the copy"), &NOT_ACKNOWLEDGED);
    assert_eq!(count_records(&copy.dealer_url()).await, 0);
}
