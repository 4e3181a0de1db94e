//! Tests players who seat themselves, and players whom staff seat before they arrive.

use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::on_both_stores;
use support::requests::{UNKNOWN_ID, add_chips, create, sit_in, take_seat, update};
use support::test_dealer::TestDb;

use super::{AuthServer, Host, error_reason, player_client, private_settings};
use crate::staff::suspend;

on_both_stores!(
    players_buy_in_only_for_themselves_at_self_service_tables,
    player_seated_as_sitting_out_is_not_dealt_in
);

async fn players_buy_in_only_for_themselves_at_self_service_tables(db: &TestDb) {
    let server = AuthServer::with_store(db.store().await).await;
    let with_self_service =
        |self_service| pb::TableSettings { self_service, guests: None, max_buy_in: 600, ..private_settings(&[]) };
    let mut host = Host::open_table(&server, with_self_service(false)).await;
    let mut own = player_client(&server, 3).await.tables;
    let sit = take_seat(3, 100);
    assert_eq!(error_reason(own.take_seat(sit.clone()).await), "NOT_ALLOWED");

    // Player 3 has 500 chips. They can buy in once, for themselves, within the table's limit and their balance.
    host.0.tables.update_table(update(with_self_service(true), &["self_service"])).await.expect("on");
    for (request, expected) in [
        (take_seat(4, 100), "NOT_ALLOWED"),
        (take_seat(3, 601), "BUY_IN_OUT_OF_RANGE"),
        (take_seat(3, 501), "BALANCE_TOO_LOW"),
        (sit.clone(), ""),
        (take_seat(3, 100), "SEAT_TAKEN"),
    ] {
        assert_eq!(error_reason(own.take_seat(request.clone()).await), expected, "{request:?}");
    }

    assert_eq!(error_reason(own.add_chips(add_chips(1, 50)).await), "NOT_ALLOWED");
    assert_eq!(error_reason(own.add_chips(add_chips(3, 50)).await), "");

    host.0.staff.suspend_player(suspend(4)).await.expect("suspended");
    assert_eq!(
        error_reason(player_client(&server, 4).await.tables.take_seat(take_seat(4, 100)).await),
        "PLAYER_SUSPENDED"
    );

    // Without self-service, only a retry still succeeds, and it costs nothing more.
    host.0.tables.update_table(update(with_self_service(false), &["self_service"])).await.expect("off");
    assert_eq!(error_reason(own.add_chips(add_chips(3, 50)).await), "NOT_ALLOWED");
    let retry = own.take_seat(sit).await.expect("a repeat").into_inner();
    assert_eq!((retry.seat, retry.wallet.expect("a wallet").balance), (3, 500 - 100 - 50));

    drop((own, host));
    server.close().await;
    db.reconcile().await;
}

async fn player_seated_as_sitting_out_is_not_dealt_in(db: &TestDb) {
    let server = AuthServer::with_store(db.store().await).await;
    let mut host = Host::open_table(&server, private_settings(&[])).await;
    let mut manager = server.client(&[Role::TableManager], "floor").await.tables;

    let sit = take_seat(3, 100);
    // The request can be retried, but not with another value.
    for (sitting_out, expected) in [(true, ""), (true, ""), (false, "REQUEST_ID_REUSED")] {
        assert_eq!(error_reason(manager.take_seat(pb::TakeSeatRequest { sitting_out, ..sit.clone() }).await), expected);
    }

    let before_arrival = host.deal_hand(1).await;
    host.void_hand(&before_arrival).await;
    player_client(&server, 3).await.tables.sit_in(sit_in(3)).await.expect("arrived");

    assert_eq!((before_arrival.players.len(), host.deal_hand(2).await.players.len()), (2, 3));

    drop((manager, host));
    server.close().await;
    db.reconcile().await;
}

#[tokio::test]
async fn guest_settings_are_validated() {
    let server = AuthServer::start().await;
    // The list is full. A repeated guest counts only once.
    let hundred: Vec<i32> = (1..=100).chain([7]).collect();
    let mut tables = Host::open_table(&server, private_settings(&hundred)).await.0.tables;
    let with = |id: &str| pb::TableSettings {
        guests: Some(pb::Guests { player_ids: vec![id.into()] }),
        ..private_settings(&[])
    };

    for (settings, field) in [
        (private_settings(&(0..=100).collect::<Vec<_>>()), "up to 100 players"),
        (with("house"), "settings.guests.player_ids[0]"),
        (with("ann bob"), "settings.guests.player_ids[0]"),
        (
            pb::TableSettings { tournament: Some(pb::Tournament::default()), ..private_settings(&[]) },
            "settings.self_service",
        ),
    ] {
        let error = tables.create_table(create(UNKNOWN_ID, settings)).await.expect_err(field);
        assert!(error.message().contains(field), "{field}: {error:?}");
    }

    // Each case updates one path to its default, and has the number of guests afterwards.
    for (path, expected) in [("display_name", Some(100)), ("guests.player_ids", Some(0)), ("guests", None)] {
        let response = tables.update_table(update(pb::TableSettings::default(), &[path])).await.expect(path);
        let guests = response.into_inner().table.and_then(|table| table.settings?.guests);
        assert_eq!(guests.map(|guests| guests.player_ids.len()), expected, "{path}");
    }

    drop(tables);
    server.stop().await;
}
