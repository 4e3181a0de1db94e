//! A request takes effect once, however often it is sent and whichever dealer receives it. A retry returns the current
//! state. Of two different requests for the same change, only one succeeds.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::Store;
use support::errors::reason;
use support::fleet::{Fleet, clients, shut_down};
use support::records::{ComparableRecord, read_request_stream, read_table_and_hands, read_wallet};
use support::six_max::{
    Reply, Request, SixMaxTable, clear_settle_time, expected_retry_reply, next_request, player_id, send_ok,
    set_up_table, void_latest_hand,
};
use support::test_dealer::HOUR_MS;

const COPIES: usize = 50;

/// Sends fifty copies of the request concurrently, spread across the dealers. Checks that they add exactly one record
/// to the stream and all get the same response.
async fn send_copies(clients: &[Client], store: &dyn Store, request: &Request) -> Reply {
    let before = read_request_stream(store, request).await;

    let copies = (0..COPIES).map(|number| {
        let mut client = clients[number % clients.len()].clone();
        let request = request.clone();
        tokio::spawn(async move { request.send(&mut client).await })
    });
    let copies: Vec<_> = copies.collect();

    let mut responses = Vec::new();
    for copy in copies {
        let response = copy.await.expect("joined").unwrap_or_else(|status| panic!("{request:?}: {status:?}"));
        responses.push(clear_settle_time(response));
    }

    for response in &responses {
        assert_eq!(response, &responses[0], "{request:?}");
    }

    let after = read_request_stream(store, request).await;
    assert_eq!(after.len(), before.len() + 1, "{request:?} has one effect");
    let last = after.last().map(|(origin, _)| origin.request_id.as_str());
    assert_eq!((last, responses[0].seq.try_into()), (Some(request.id()), Ok(after.len())));
    responses.remove(0)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn duplicate_requests_across_dealers_take_effect_once() {
    let fleet = Fleet::create().await;
    let (one, other) = (fleet.serve(), fleet.serve());
    let clients = [one.client().await, other.client().await];
    let store = fleet.database.store().await;
    let mut table = SixMaxTable::new(9, 20_000, HOUR_MS);
    let mut bots = Bots::new(4);
    let mut journal = Vec::new();

    for request in table.setup_requests() {
        let done = send_copies(&clients, &*store, &request).await;
        journal.push((request, done));
    }

    for hand in 1..=2 {
        let deal = table.deal(hand);
        let mut done = send_copies(&clients, &*store, &deal).await;
        journal.push((deal, done.clone()));
        loop {
            let request = next_request(&mut table, &mut bots, &done);
            if matches!(request, Request::Deal(_)) {
                break;
            }
            done = send_copies(&clients, &*store, &request).await;
            journal.push((request, done.clone()));
        }
    }

    let count_requests = |wanted: fn(&Request) -> bool| journal.iter().filter(|(request, _)| wanted(request)).count();
    assert!(count_requests(|it| matches!(it, Request::Act(_))) > 4);
    assert_eq!(count_requests(|it| matches!(it, Request::Settle(_))), 2);

    // Retry every request after both hands, on the same two processes and on a new one. Each retry must return the
    // current state.
    let third = fleet.serve();
    let late = [clients[0].clone(), clients[1].clone(), third.client().await];
    let recorded: Vec<ComparableRecord> = read_table_and_hands(&*store, table.table_id()).await;
    for (number, (request, first)) in journal.iter().rev().enumerate() {
        let mut client = late[number % late.len()].clone();
        let mut other = late[(number + 1) % late.len()].clone();
        let now = expected_retry_reply(&mut other, request, first).await;
        assert_eq!(
            clear_settle_time(send_ok(&mut client, request).await),
            now,
            "{request:?} is answered with the present state"
        );
    }

    assert_eq!(read_table_and_hands(&*store, table.table_id()).await, recorded, "repeats change nothing");
    let wallet = read_wallet(&*store, &player_id(&table.player(1))).await;
    assert_eq!(wallet.len(), 2, "a deposit and a buy-in");

    for serve in [one, other, third] {
        assert_eq!(serve.terminate(), Some(0));
    }
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn concurrent_deals_on_two_dealers_open_one_hand() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(2, 5).await;
    let clients = clients(&members);
    let (mut one, mut other) = (clients[0].clone(), clients[1].clone());
    let mut table = SixMaxTable::new(3, 200, HOUR_MS);
    set_up_table(&mut one, &mut table).await;

    for number in 1..=10 {
        let (first, second) = (table.deal(number), table.deal(number));
        let responses = tokio::join!(first.send(&mut one), second.send(&mut other));

        let (dealt, refused) = match responses {
            (Ok(dealt), Err(refused)) | (Err(refused), Ok(dealt)) => (dealt, refused),
            both => panic!("only one deal may succeed: {both:?}"),
        };
        assert_eq!(reason(&refused), "HAND_ALREADY_DEALT", "{refused:?}");

        let next = table.deal(number + 1).send(&mut other).await.expect_err("a hand is open");
        assert_eq!(reason(&next), "HAND_IN_PROGRESS", "{next:?}");

        let hand = dealt.hand.expect("a hand");
        assert_eq!(hand.hand_number, number);
        let voided = void_latest_hand(&mut other, &table).await;
        assert_eq!(voided.seq, hand.seq + 1, "no other record is in between");
    }

    shut_down(members).await;
    fleet.reconcile().await;
}
