//! Tests whose view each role may request, and which roles see who made a request.

use razz_dealer::internal::identity::Role::{Auditor, Cashier, Operator, Platform, Player, Reader, TableManager};
use razz_dealer::pb;
use support::requests::{get_hand, sit_out, void};

use super::auth_server::AuthServer;

#[tokio::test]
async fn only_a_platform_or_the_player_gets_a_players_view() {
    const PLATFORM_ONLY: &str = "only a platform may set as_player";
    let server = AuthServer::start().await;
    let hand = server.deal().await.hand_id;

    // Every caller is named ann. Each case expects down cards or none, or else an error.
    for (role, as_player, expected) in [
        (Platform, "", Ok(false)),
        (Platform, "bob", Ok(true)),
        (Player, "", Ok(true)),
        (Player, "ann", Ok(true)),
        (Player, "bob", Err("cannot use the id of another player")),
        (Auditor, "", Ok(false)),
        (Auditor, "ann", Err(PLATFORM_ONLY)),
        (Operator, "", Ok(false)),
        (Operator, "ann", Err(PLATFORM_ONLY)),
        (TableManager, "", Ok(false)),
        (TableManager, "ann", Err(PLATFORM_ONLY)),
        (Reader, "", Ok(false)),
        (Reader, "ann", Err(PLATFORM_ONLY)),
        (Cashier, "", Err("and yours is cashier")),
    ] {
        let response = server.client(&[role], "ann").await.dealer.get_hand(get_hand(&hand, as_player)).await;

        match (response.map(|it| it.into_inner().hand.expect("a hand").confidential), expected) {
            (Ok(has_down_cards), Ok(expected)) if has_down_cards == expected => {}
            (Err(status), Err(expected)) if status.message().contains(expected) => {}
            (response, _) => panic!("{role:?} as {as_player:?}: {response:?}"),
        }
    }
    server.stop().await;
}

#[tokio::test]
async fn player_cannot_send_a_command_for_another_player() {
    let server = AuthServer::start().await;
    let request = pb::SitOutRequest { player_id: "bob".to_owned(), ..sit_out(0) };

    let status = server.client(&[Player], "ann").await.tables.sit_out(request).await.expect_err("rejected");

    assert!(status.message().contains("you are ann, and cannot use the id of another player"), "{status}");
    server.stop().await;
}

#[tokio::test]
async fn hand_history_names_actors_only_in_the_view_of_an_auditor_or_operator() {
    let server = AuthServer::start().await;
    let hand_id = server.deal().await.hand_id;
    server.client(&[Operator], "desk").await.dealer.void_hand(void(&hand_id, "misdeal")).await.expect("voided");

    for (roles, as_player, has_actors) in [
        (&[Auditor][..], "", true),
        (&[Operator], "", true),
        (&[Platform], "", false),
        (&[TableManager], "", false),
        (&[Player], "", false),
        (&[Platform, Auditor], "ann", false),
    ] {
        let request = pb::GetHandHistoryRequest { hand_id: hand_id.clone(), as_player: as_player.to_owned() };
        let history = server.client(roles, "ann").await.histories.get_hand_history(request).await.expect("a history");

        assert_eq!(format!("{history:?}").contains("\"desk\""), has_actors, "{roles:?} as {as_player:?}");
    }
    server.stop().await;
}
