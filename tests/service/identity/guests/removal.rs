//! Tests a guest who is removed through one dealer and then calls another, whose cache still lists them as a guest.

use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use support::requests::{ONE_HOUR, TABLE, act, evidence, get_hand, leave_seat, sit_in, take_seat, update};
use support::test_dealer::TestDb;
use support::wait::WithTimeout;
use tonic::{Status, Streaming};

use super::{AuthServer, Host, error_reason, player_client, private_settings};
use crate::log::evidence::get_evidence_when_logged;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn removed_guest_can_access_only_own_hands() {
    let db = TestDb::postgres().await;
    let here = AuthServer::with_store(db.store().await).await;
    let there = AuthServer::with_store(db.store().await).await;
    let alone = AuthServer::start().await;
    tokio::join!(Box::pin(check_guest_removal(&here, &there)), Box::pin(check_guest_removal(&alone, &alone)));
    tokio::join!(here.stop(), there.stop(), alone.stop());
    db.reconcile().await;
}

async fn check_guest_removal(host_server: &AuthServer, guest_server: &AuthServer) {
    let mut host = Host::open_table(host_server, private_settings(&[3])).await;
    let mut guest = player_client(guest_server, 3).await;
    let sit = take_seat(3, 100);
    let leave = leave_seat(3);
    guest.tables.take_seat(sit.clone()).await.expect("a seat");
    let own = host.deal_hand(1).await;
    host.void_hand(&own).await;

    // A removed guest can still leave their seat.
    host.set_guests(&[]).await;
    assert_eq!(guest.tables.leave_seat(leave.clone()).await.expect("the seat admits them").into_inner().amount, 100);
    let other = host.deal_hand(2).await;

    // Before each request, the guest's dealer caches a list that still has the guest.
    for case in ["act", "take a seat", "retry the seat", "retry leaving", "sit in"] {
        host.set_guests(&[3]).await;
        guest.dealer.get_hand(get_hand(&other.hand_id, "")).await.expect("a guest watches");
        host.set_guests(&[]).await;
        let stale = pb::ActRequest { expected_seq: 99, ..act(&other, 3, Action::Fold) };

        let (found, expected) = match case {
            "act" => (error_reason(guest.dealer.act(stale).await), "HAND_NOT_FOUND"),
            "take a seat" => (error_reason(guest.tables.take_seat(take_seat(3, 100)).await), "TABLE_NOT_FOUND"),
            "retry the seat" => (error_reason(guest.tables.take_seat(sit.clone()).await), "TABLE_NOT_FOUND"),
            "retry leaving" => (error_reason(guest.tables.leave_seat(leave.clone()).await), "TABLE_NOT_FOUND"),
            _ => (error_reason(guest.tables.sit_in(sit_in(3)).await), "TABLE_NOT_FOUND"),
        };
        assert_eq!(found, expected, "case {case}");
    }

    // A removed guest's streams end immediately, without waiting for the spectator delay.
    let delayed = pb::TableSettings { spectator_delay: ONE_HOUR, ..private_settings(&[3]) };
    host.0.tables.update_table(update(delayed, &["guests", "spectator_delay"])).await.expect("a delay");
    host.void_hand(&other).await;
    let hidden = host.deal_hand(3).await;
    let watch = |hand: &pb::Hand| pb::WatchHandRequest { hand_id: hand.hand_id.clone(), ..Default::default() };
    let table = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
    let table_stream = guest.watch.watch_table(table).await.expect("a stream").into_inner();
    let hand_stream = guest.watch.watch_hand(watch(&hidden)).await.expect("a stream").into_inner();

    host.set_guests(&[]).await;
    assert_eq!([end_reason(table_stream).await, end_reason(hand_stream).await], ["TABLE_NOT_FOUND", "HAND_NOT_FOUND"]);

    guest.dealer.get_hand(get_hand(&own.hand_id, "")).await.expect("their own hand");
    get_evidence_when_logged(&mut guest, &evidence(&own.hand_id, "")).await.expect("its evidence");
    assert_eq!(end_reason(guest.watch.watch_hand(watch(&own)).await.expect("its stream").into_inner()).await, "");
}

async fn end_reason<T>(mut stream: Streaming<T>) -> String {
    let read = async {
        while stream.message().await?.is_some() {}
        Ok::<_, Status>(())
    };
    error_reason(read.with_timeout("the end of a stream").await)
}
