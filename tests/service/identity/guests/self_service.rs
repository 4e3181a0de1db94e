//! Tests players who seat themselves, and players whom staff seat before they arrive.

use razz_dealer::identity::Role;
use razz_dealer::pb;
use support::house::Ground;
use support::on_both;
use support::requests::{OTHER, add_chips, create, sit_in, take_seat, update};

use super::{Guarded, Host, client_of, outcome, private};
use crate::staff::suspend;

on_both!(players_buy_in_only_for_themselves_and_where_it_is_offered, a_player_pays_no_ante_before_they_arrive);

async fn players_buy_in_only_for_themselves_and_where_it_is_offered(ground: &Ground) {
    let scene = Guarded::over(ground.store().await).await;
    let offers = |self_service| pb::TableSettings { self_service, guests: None, max_buy_in: 600, ..private(&[]) };
    let mut host = Host::opens(&scene, offers(false)).await;
    let (mut own, sit) = (client_of(&scene, 3).await.tables, take_seat(3, 100));
    assert_eq!(outcome(own.take_seat(sit.clone()).await), "NOT_ALLOWED");

    host.0.tables.update_table(update(offers(true), &["self_service"])).await.expect("on");
    for (request, expected) in [
        (take_seat(4, 100), "NOT_ALLOWED"),
        (take_seat(3, 601), "BUY_IN_OUT_OF_RANGE"),
        (take_seat(3, 501), "BALANCE_TOO_LOW"),
        (sit.clone(), ""),
        (take_seat(3, 100), "SEAT_TAKEN"),
    ] {
        assert_eq!(outcome(own.take_seat(request.clone()).await), expected, "{request:?}");
    }
    assert_eq!(outcome(own.add_chips(add_chips(1, 50)).await), "NOT_ALLOWED");
    assert_eq!(outcome(own.add_chips(add_chips(3, 50)).await), "");
    host.0.staff.suspend_player(suspend(4)).await.expect("suspended");
    assert_eq!(outcome(client_of(&scene, 4).await.tables.take_seat(take_seat(4, 100)).await), "PLAYER_SUSPENDED");

    host.0.tables.update_table(update(offers(false), &["self_service"])).await.expect("off");
    assert_eq!(outcome(own.add_chips(add_chips(3, 50)).await), "NOT_ALLOWED");
    let repeat = own.take_seat(sit).await.expect("a repeat").into_inner();
    assert_eq!((repeat.seat, repeat.wallet.expect("a wallet").balance), (3, 350));
    drop((own, host));
    scene.close().await;
    ground.reconcile().await;
}

async fn a_player_pays_no_ante_before_they_arrive(ground: &Ground) {
    let scene = Guarded::over(ground.store().await).await;
    let mut host = Host::opens(&scene, private(&[])).await;
    let mut manager = scene.client(&[Role::TableManager], "floor").await.tables;
    let sit = take_seat(3, 100);
    for (sitting_out, expected) in [(true, ""), (true, ""), (false, "REQUEST_ID_REUSED")] {
        assert_eq!(outcome(manager.take_seat(pb::TakeSeatRequest { sitting_out, ..sit.clone() }).await), expected);
    }
    let without = host.deals(1).await;
    host.voids(&without).await;
    client_of(&scene, 3).await.tables.sit_in(sit_in(3)).await.expect("arrived");
    assert_eq!((without.players.len(), host.deals(2).await.players.len()), (2, 3));
    drop((manager, host));
    scene.close().await;
    ground.reconcile().await;
}

#[tokio::test]
async fn wrong_settings_are_named_and_an_empty_list_stays_private() {
    let scene = Guarded::start().await;
    let hundred: Vec<i32> = (1..=100).chain([7]).collect();
    let mut tables = Host::opens(&scene, private(&hundred)).await.0.tables;
    let with =
        |id: &str| pb::TableSettings { guests: Some(pb::Guests { player_ids: vec![id.into()] }), ..private(&[]) };
    for (settings, field) in [
        (private(&(0..=100).collect::<Vec<_>>()), "up to 100 players"),
        (with("house"), "settings.guests.player_ids[0]"),
        (with("ann bob"), "settings.guests.player_ids[0]"),
        (pb::TableSettings { tournament: Some(pb::Tournament::default()), ..private(&[]) }, "settings.self_service"),
    ] {
        let refusal = tables.create_table(create(OTHER, settings)).await.expect_err(field);
        assert!(refusal.message().contains(field), "{field}: {refusal:?}");
    }
    for (path, expected) in [("display_name", Some(100)), ("guests.player_ids", Some(0)), ("guests", None)] {
        let answer = tables.update_table(update(pb::TableSettings::default(), &[path])).await.expect(path);
        let guests = answer.into_inner().table.and_then(|table| table.settings?.guests);
        assert_eq!(guests.map(|guests| guests.player_ids.len()), expected, "{path}");
    }
    drop(tables);
    scene.stop().await;
}
