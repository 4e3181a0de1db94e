//! Tests when decks can be opened and card proofs requested, and the errors of `OpenDeck`.

use razz_dealer::pb;
use support::requests::{card_proofs, close_table, open_deck, player};
use support::test_server::TestServer;

use super::calls::{change, check_all, invalid_field, refusal};

#[tokio::test]
async fn open_deck_requires_valid_fields_and_finished_hand() {
    let mut s = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let hand = s.deal().await;
    let open = || open_deck(&hand.hand_id);
    let is_open = || refusal!("HAND_IN_PROGRESS" { "handId": &hand.hand_id }, "hand 1");

    let mut rows = vec![(change!(audits.open_deck(open())), is_open())];
    for name in ["", "a\nb", &"x".repeat(65)] {
        let request = pb::OpenDeckRequest { opened_by: name.to_owned(), ..open() };
        rows.push((change!(audits.open_deck(request)), invalid_field("opened_by", "1 to 64 characters")));
    }
    for reason in ["", "a\nb", &"x".repeat(201)] {
        let request = pb::OpenDeckRequest { reason: reason.to_owned(), ..open() };
        rows.push((change!(audits.open_deck(request)), invalid_field("reason", "1 to 200 characters")));
    }
    check_all(&mut s, rows).await;

    s.play_out(hand.clone()).await;
    check_all(&mut s, vec![(change!(audits.open_deck(open())), is_open())]).await;

    s.settle(&hand.hand_id).await;
    // Decks and proofs of a closed table are still available.
    s.client.tables.close_table(close_table()).await.expect("closed");
    s.client.audits.open_deck(open()).await.expect("opened");
    s.client.fairness.get_card_proofs(card_proofs(&hand.hand_id, &player(1))).await.expect("proofs");
    s.stop().await;
}
