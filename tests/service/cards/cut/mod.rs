//! Tests that every way of viewing a hand also works when the players have cut the deck (R46, R47).

mod histories;
mod proofs;
mod watchers;

use std::sync::Arc;

use prost_types::Duration;
use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::engine::{Action, Cut};
use razz_dealer::internal::fairness::pledge_of;
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::world::World;
use razz_dealer::pb::{self, Coded};
use support::command::run;
use support::requests::{self as ask, ONE_HOUR, TABLE, fresh_id, player};
use support::test_dealer::sealing_key;
use support::test_server::TestServer;

/// The occupied seats. They have gaps, so that a seat number differs from the player's index.
const SEATS: [i32; 3] = [2, 3, 6];

const BUY_IN: i64 = 5_000;

fn settings() -> pb::TableSettings {
    let cut_time = Some(Duration { seconds: 10, nanos: 0 });
    pb::TableSettings { cut_time, time_to_act: ONE_HOUR, ..ask::settings(pb::RulesPreset::Pokerstars) }
}

/// Starts a test server that deals shuffled decks. Its timers fire only when a test calls `do_due`.
async fn serve(store: Arc<dyn Store>) -> TestServer {
    let dealer = Dealer::new(Arc::clone(&store), World::system(), sealing_key(1), Decks::OsEntropy);
    TestServer::serve(store, Arc::new(dealer), Incoming::from).await
}

/// Starts a test server with a table at which every player has pledged a cut.
async fn start_with_players(store: Arc<dyn Store>, settings: pb::TableSettings) -> TestServer {
    let mut server = serve(store).await;
    server.create_table(settings).await;
    for seat in SEATS {
        server.deposit(seat, BUY_IN).await;
        server.client.tables.take_seat(ask::take_seat(seat, BUY_IN)).await.expect("a seat");
        pledge(&mut server, seat, 1).await;
    }
    server
}

fn cut_for(seat: i32, hand_number: i32) -> Cut {
    Cut([u8::try_from(hand_number * 8 + seat).expect("few hands"); 32])
}

async fn pledge(server: &mut TestServer, seat: i32, hand_number: i32) {
    let pledge = pledge_of(&cut_for(seat, hand_number)).bytes().to_vec();
    let request =
        pb::PledgeCutRequest { table_id: TABLE.into(), player_id: player(seat), pledge, request_id: fresh_id() };
    server.client.fairness.pledge_cut(request).await.expect("pledged");
}

/// Sends the cut of each of `seats` with a pledge for the next hand, and returns the updated hand.
async fn send_cuts(server: &mut TestServer, hand: &pb::Hand, seats: &[i32]) -> pb::Hand {
    for &seat in seats {
        let request = pb::CutRequest {
            hand_id: hand.hand_id.clone(),
            player_id: player(seat),
            cut: cut_for(seat, hand.hand_number).0.to_vec(),
            next_pledge: pledge_of(&cut_for(seat, hand.hand_number + 1)).bytes().to_vec(),
            request_id: fresh_id(),
        };
        server.client.fairness.cut(request).await.expect("a cut");
    }
    server.latest_hand().await
}

/// Plays one action. The second player folds as soon as possible, and the others play to the showdown.
async fn play_one_action(server: &mut TestServer, hand: &pb::Hand) -> pb::Hand {
    let turn = hand.turn.as_ref().expect("a turn");
    let preferred = [Action::Fold, Action::BringIn, Action::Bet, Action::Call, Action::Check, Action::Show];
    let is_legal = |choice: &Action| turn.legal_actions.iter().any(|legal| legal.action == choice.code());
    let action = preferred.into_iter().skip(usize::from(turn.seat != SEATS[1])).find(is_legal).expect("an action");
    server.act(ask::act(hand, turn.seat, action)).await
}

async fn play_to_end(server: &mut TestServer, mut hand: pb::Hand) -> pb::Hand {
    while hand.turn.is_some() {
        hand = play_one_action(server, &hand).await;
    }
    hand
}

async fn play_whole_hand(server: &mut TestServer) -> pb::Hand {
    let hand = server.deal().await;
    let hand = send_cuts(server, &hand, &SEATS).await;
    play_to_end(server, hand).await
}

async fn get_history(server: &mut TestServer, hand_id: &str, as_player: &str) -> pb::GetHandHistoryResponse {
    let request = pb::GetHandHistoryRequest { hand_id: hand_id.into(), as_player: as_player.into() };
    server.client.histories.get_hand_history(request).await.expect("a history").into_inner()
}

async fn open_deck(server: &mut TestServer, hand_id: &str) -> pb::OpenDeckResponse {
    server.client.audits.open_deck(ask::open_deck(hand_id)).await.expect("a deck").into_inner()
}

/// Returns the seven deck positions assigned to the player at `index`, each with its card.
fn assigned_cards(opened: &pb::OpenDeckResponse, index: usize) -> [(i32, &str); 7] {
    std::array::from_fn(|card| {
        let position = opened.commitment.as_ref().expect("a commitment").positions[card * SEATS.len() + index];
        (position, opened.deck[usize::try_from(position).expect("a position")].as_str())
    })
}

/// Runs a command, checks that it exits with `code`, and returns its standard output.
fn run_expecting(args: &[&str], code: i32) -> String {
    let ended = tokio::task::block_in_place(|| run(args));
    assert_eq!(ended.code, Some(code), "{args:?}\n{}{}", ended.out, ended.err);
    ended.out
}

/// Runs a command against the test server, and returns its standard output.
fn run_against(server: &TestServer, line: &str) -> String {
    run_expecting(&format!("{line} --connect {}", server.address()).split(' ').collect::<Vec<_>>(), 0)
}

#[track_caller]
fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is not in: {text}");
}
