//! Tests a guest who is removed through one dealer and then calls another, whose cache still lists them as a guest.

use razz_dealer::engine::Action;
use razz_dealer::pb;
use support::house::Ground;
use support::requests::{AN_HOUR, TABLE, act, evidence, get_hand, leave_seat, sit_in, take_seat, update};
use support::wait::InTime;
use tonic::{Status, Streaming};

use super::{Guarded, Host, client_of, outcome, private};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_removed_guest_keeps_only_their_own_hands() {
    let ground = Ground::server().await;
    let (here, there) = (Guarded::over(ground.store().await).await, Guarded::over(ground.store().await).await);
    let alone = Guarded::start().await;
    tokio::join!(Box::pin(remove_a_guest(&here, &there)), Box::pin(remove_a_guest(&alone, &alone)));
    tokio::join!(here.stop(), there.stop(), alone.stop());
    ground.reconcile().await;
}

async fn remove_a_guest(here: &Guarded, there: &Guarded) {
    let (mut host, mut guest) = (Host::opens(here, private(&[3])).await, client_of(there, 3).await);
    let (sit, leave) = (take_seat(3, 100), leave_seat(3));
    guest.tables.take_seat(sit.clone()).await.expect("a seat");
    let own = host.deals(1).await;
    host.voids(&own).await;
    host.invites(&[]).await;
    assert_eq!(guest.tables.leave_seat(leave.clone()).await.expect("the seat admits them").into_inner().amount, 100);
    let other = host.deals(2).await;

    for case in 0..5 {
        host.invites(&[3]).await;
        guest.dealer.get_hand(get_hand(&other.hand_id, "")).await.expect("a guest watches");
        host.invites(&[]).await;
        let stale = pb::ActRequest { expected_seq: 99, ..act(&other, 3, Action::Fold) };
        let (found, expected) = match case {
            0 => (outcome(guest.dealer.act(stale).await), "HAND_NOT_FOUND"),
            1 => (outcome(guest.tables.take_seat(take_seat(3, 100)).await), "TABLE_NOT_FOUND"),
            2 => (outcome(guest.tables.take_seat(sit.clone()).await), "TABLE_NOT_FOUND"),
            3 => (outcome(guest.tables.leave_seat(leave.clone()).await), "TABLE_NOT_FOUND"),
            _ => (outcome(guest.tables.sit_in(sit_in(3)).await), "TABLE_NOT_FOUND"),
        };
        assert_eq!(found, expected, "case {case}");
    }

    // A removed guest's streams end immediately, without waiting for the spectator delay.
    let delayed = pb::TableSettings { spectator_delay: AN_HOUR, ..private(&[3]) };
    host.0.tables.update_table(update(delayed, &["guests", "spectator_delay"])).await.expect("a delay");
    host.voids(&other).await;
    let hidden = host.deals(3).await;
    let watch = |hand: &pb::Hand| pb::WatchHandRequest { hand_id: hand.hand_id.clone(), ..Default::default() };
    let table = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
    let of_table = guest.watch.watch_table(table).await.expect("a stream").into_inner();
    let of_hand = guest.watch.watch_hand(watch(&hidden)).await.expect("a stream").into_inner();
    host.invites(&[]).await;
    assert_eq!([end_of(of_table).await, end_of(of_hand).await], ["TABLE_NOT_FOUND", "HAND_NOT_FOUND"]);

    guest.dealer.get_hand(get_hand(&own.hand_id, "")).await.expect("their own hand");
    guest.log.get_evidence(evidence(&own.hand_id, "")).await.expect("its evidence");
    assert_eq!(end_of(guest.watch.watch_hand(watch(&own)).await.expect("its stream").into_inner()).await, "");
}

async fn end_of<T>(mut stream: Streaming<T>) -> String {
    let read = async {
        while stream.message().await?.is_some() {}
        Ok::<_, Status>(())
    };
    outcome(read.in_time("the end of a stream").await)
}
