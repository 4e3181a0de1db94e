//! Tests the up cards and actions that the reports store for the detector of collusion. The bytes are stored, so their
//! meaning must never change without a new version of the reports.

use razz_dealer::internal::engine::Currency;
use razz_dealer::internal::reports::{Period, Snapshot};
use razz_dealer::pb::{self, ActionType};
use support::test_server::TestServer;

use super::compare::wait_for_reports;
use super::updates::report_store;

/// The codes that follow the 13 ranks. A byte has a rank or a code in its high five bits, and a player in the rest.
const STREET: usize = 13;
const FOLD: usize = 14;
const CHECK: usize = 15;
const CALL: usize = 16;
const BET: usize = 17;
const RAISE: usize = 18;

/// The places of the up cards among a player's seven cards.
const UP_CARDS: std::ops::Range<usize> = 2..6;

/// Returns the rank and the index of each player who has an up card at `place`.
fn up_cards(hand: &pb::Hand, place: usize) -> Vec<(usize, usize)> {
    let card_of = |player: &pb::HandPlayer| player.cards.get(place).filter(|_| UP_CARDS.contains(&place)).cloned();
    let cards = hand.players.iter().enumerate().filter_map(|(index, player)| Some((card_of(player)?, index)));
    cards.map(|(card, index)| ("A23456789TJQK".find(&card[..1]).expect("a rank"), index)).collect()
}

fn cards_dealt(hand: &pb::Hand) -> usize {
    hand.players.iter().map(|player| player.cards.len()).max().expect("a player")
}

/// Plays a hand with bots, and returns the code and the player's index for everything that a spectator saw.
async fn play_and_take_notes(server: &mut TestServer) -> Vec<(usize, usize)> {
    let mut hand = server.deal().await;
    let mut notes = up_cards(&hand, UP_CARDS.start);

    while let Some(request) = server.choose_action(&hand) {
        let index = hand.players.iter().position(|player| player.player_id == request.player_id).expect("a player");
        let code = match request.action() {
            ActionType::Fold => Some(FOLD),
            ActionType::Check => Some(CHECK),
            ActionType::Call => Some(CALL),
            ActionType::Complete | ActionType::Bet => Some(BET),
            ActionType::Raise => Some(RAISE),
            _ => None,
        };
        notes.extend(code.map(|code| (code, index)));

        let dealt_before = cards_dealt(&hand);
        hand = server.act(request).await;
        for place in dealt_before..cards_dealt(&hand) {
            notes.push((STREET, 0));
            notes.extend(up_cards(&hand, place));
        }
    }
    notes
}

#[tokio::test]
async fn stored_conduct_has_the_up_cards_and_the_voluntary_actions() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let mut expected = Vec::new();
    for _ in 0..4 {
        expected.push(play_and_take_notes(&mut server).await);
        server.top_up().await;
    }
    wait_for_reports(&mut server.client).await;

    let snapshot = Snapshot::load(report_store(&*server.store), 0).await.expect("a snapshot");
    let hands = snapshot.scan_hands(&Currency::default(), &Period::new(None, None)).next_hands().await.expect("read");

    let decode = |byte: &u8| (usize::from(byte >> 3), usize::from(byte & 7));
    let stored: Vec<Vec<_>> =
        hands.expect("hands").iter().map(|(_, facts)| facts.conduct.iter().map(decode).collect()).collect();
    assert_eq!(stored, expected);
    for code in STREET..=RAISE {
        assert!(stored.iter().flatten().any(|(stored, _)| *stored == code), "no hand has the code {code}");
    }
}
