//! Tests when decks can be opened and card proofs requested, and the errors of `OpenDeck`.

use razz_dealer::pb;
use support::requests::{card_proofs, close_after_hand, open_deck, player};
use support::test_server::TestServer;

use super::calls::{change, check_all, invalid_field, refusal};

#[tokio::test]
async fn open_deck_requires_valid_fields_and_finished_hand() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let hand = server.deal().await;
    let open = || open_deck(&hand.hand_id);
    let in_progress = || refusal!("HAND_IN_PROGRESS" { "handId": &hand.hand_id }, "hand 1");

    let mut rows = vec![(change!(audits.open_deck(open())), in_progress())];
    for name in ["", "a\nb", &"x".repeat(65)] {
        let request = pb::OpenDeckRequest { opened_by: name.to_owned(), ..open() };
        rows.push((change!(audits.open_deck(request)), invalid_field("opened_by", "1 to 64 characters")));
    }
    for reason in ["", "a\nb", &"x".repeat(201)] {
        let request = pb::OpenDeckRequest { reason: reason.to_owned(), ..open() };
        rows.push((change!(audits.open_deck(request)), invalid_field("reason", "1 to 200 characters")));
    }
    check_all(&mut server, rows).await;

    // A hand that is played out stays open until it is settled.
    server.play_out(hand.clone()).await;
    check_all(&mut server, vec![(change!(audits.open_deck(open())), in_progress())]).await;

    server.settle(&hand.hand_id).await;
    // Decks and proofs of a closed table are still available.
    server.client.tables.close_table(close_after_hand()).await.expect("closed");
    server.client.audits.open_deck(open()).await.expect("opened");
    server.client.fairness.get_card_proofs(card_proofs(&hand.hand_id, &player(1))).await.expect("proofs");
    server.stop().await;
}
