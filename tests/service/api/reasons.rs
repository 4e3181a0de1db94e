//! Triggers every error reason that a client can cause, through the API and at a single table.

use std::collections::BTreeSet;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{Decks, Limits};
use razz_dealer::internal::engine::Action;
use razz_dealer::internal::lab::embedded::Embedded;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::older_tables::close_with_players;
use support::requests::{
    ONE_HOUR, TABLE, UNKNOWN_ID, act, add_chips, close_table, create, deal, deposit, get_hand, get_table, leave_seat,
    pause, player, resume, resume_play, settings, settle, sit_out, stop_play, take_seat, void, withdraw,
};
use support::test_server::{TestServer, seat};

use super::calls::{Call, Refusal, change, check_all, invalid_field, read, refusal};
use super::documented_errors;
use super::malformed_requests;

/// The reasons that other tests cover, because they need a stream, a database fault, an archive, a lost key, a signed
/// log, an upgrade, a tournament, a cut, a sandbox or another role.
const TESTED_ELSEWHERE: [&str; 27] = [
    "NOT_AUTHENTICATED",
    "NOT_ALLOWED",
    "RESUME_TOKEN_INVALID",
    "READER_TOO_SLOW",
    "STREAM_CLOSED",
    "DATABASE_UNAVAILABLE",
    "ROOM_HELD",
    "OUTCOME_UNKNOWN",
    "CONFLICT",
    "RECORD_DAMAGED",
    "RECORD_TOO_NEW",
    "INTERNAL",
    "NOT_CASHIER",
    "PLAYER_SUSPENDED",
    "PLAYER_NOT_FOUND",
    "DECK_UNREADABLE",
    "KEY_RETIRED",
    "RANDOMNESS_UNAVAILABLE",
    "HAND_ARCHIVED",
    "RATE_LIMITED",
    "NOT_LOGGED_YET",
    "LOG_FORKED",
    "UPGRADE_NOT_FINISHED",
    "TOURNAMENT_PAUSED",
    "CUT_NOT_AWAITED",
    "CUT_MISMATCH",
    "SCRIPT_MISMATCH",
];

type ErrorCases = Vec<(Call, Refusal)>;

/// Returns calls that are rejected before the first hand, while players 1 to 3 fill a table of three seats.
fn cases_before_first_hand(used_request_id: String) -> ErrorCases {
    let of = |number, seat| pb::TakeSeatRequest { player_id: player(number), seat, ..take_seat(4, 50) };
    let reused = pb::DepositRequest { request_id: used_request_id, ..deposit(4, 7) };
    vec![
        (change!(wallets.deposit(deposit(1, 0))), invalid_field("amount", "from 1 to 1000000000000000")),
        (read!(wallets.deposit(reused)), refusal!("REQUEST_ID_REUSED")),
        (
            change!(wallets.deposit(pb::DepositRequest { expected_seq: Some(0), ..deposit(1, 1) })),
            refusal!("WALLET_CHANGED"),
        ),
        (read!(tables.get_table(get_table(UNKNOWN_ID))), refusal!("TABLE_NOT_FOUND", UNKNOWN_ID)),
        (
            change!(tables.create_table(create(TABLE, settings(pb::RulesPreset::Club)))),
            refusal!("TABLE_ALREADY_EXISTS", TABLE),
        ),
        (change!(tables.take_seat(of(4, 0))), refusal!("TABLE_FULL", "3 seats")),
        (change!(tables.take_seat(of(4, 2))), refusal!("SEAT_TAKEN", "seat 2 is taken")),
        (change!(tables.take_seat(of(2, 0))), refusal!("ALREADY_SEATED" { "seat": 2 }, "seat 2")),
        (change!(tables.leave_seat(leave_seat(4))), refusal!("NOT_SEATED", "no seat")),
        (change!(tables.add_chips(add_chips(1, 101))), refusal!("BUY_IN_OUT_OF_RANGE" { "min": 0, "max": 300 })),
        (change!(wallets.withdraw(withdraw(1, 301))), refusal!("BALANCE_TOO_LOW" { "balance": 300 }, "needs 301")),
        (change!(wallets.deposit(deposit(1, 1_000_000_000_000_000))), refusal!("CHIP_LIMIT_REACHED")),
        (change!(staff.pause_tournament(pause(TABLE))), refusal!("NOT_A_TOURNAMENT", "cash table")),
        (change!(staff.resume_tournament(resume(TABLE))), refusal!("NOT_A_TOURNAMENT", "cash table")),
        (change!(dealer.deal(deal(2))), refusal!("HAND_NUMBER_WRONG" { "nextHandNumber": 1 }, "not 2")),
        (read!(dealer.get_hand(get_hand(UNKNOWN_ID, ""))), refusal!("HAND_NOT_FOUND", UNKNOWN_ID)),
        (read!(log.get_checkpoint(pb::GetCheckpointRequest::default())), refusal!("LOG_NOT_SIGNED", "tlog start")),
    ]
}

/// Returns calls that are rejected while `hand` waits for a player to act.
fn cases_during_hand(hand: &pb::Hand) -> ErrorCases {
    let turn = hand.turn.as_ref().expect("a turn").seat;
    let id = &hand.hand_id;
    let next = turn % 3 + 1;
    let open = || refusal!("HAND_IN_PROGRESS" { "handId": &hand.hand_id });
    let late = pb::ActRequest { expected_seq: hand.seq + 1, ..act(hand, turn, Action::BringIn) };
    vec![
        (change!(dealer.deal(deal(1))), refusal!("HAND_ALREADY_DEALT" { "handId": id })),
        (change!(dealer.deal(deal(2))), open()),
        (change!(tables.close_table(close_table())), open()),
        (change!(tables.leave_seat(leave_seat(1))), refusal!("STILL_IN_HAND" { "handId": id }, "seat 1")),
        (change!(dealer.settle(settle(id))), refusal!("HAND_NOT_PLAYED_OUT", format!("seat {turn}"))),
        (change!(dealer.act(late)), refusal!("HAND_CHANGED" { "seq": hand.seq }, "decide again")),
        (change!(dealer.act(act(hand, 4, Action::Fold))), refusal!("NOT_IN_HAND")),
        (change!(dealer.act(act(hand, next, Action::Fold))), refusal!("NOT_YOUR_TURN", format!("seat {turn}"))),
        (
            change!(dealer.act(act(hand, turn, Action::Check))),
            refusal!("ACTION_NOT_LEGAL", "check", "bring_in 2, complete 10"),
        ),
    ]
}

/// Returns a test case in which the player to act raises and gets the given error.
fn rejected_raise_case(hand: &pb::Hand, refusal: Refusal) -> ErrorCases {
    let turn = hand.turn.as_ref().expect("a turn").seat;
    vec![(change!(dealer.act(act(hand, turn, Action::Raise))), refusal)]
}

struct ReasonCoverage {
    server: TestServer,
    covered: BTreeSet<&'static str>,
}

impl ReasonCoverage {
    async fn check_rejected(&mut self, rows: ErrorCases) {
        self.covered.extend(rows.iter().map(|(_, refusal)| refusal.reason));
        check_all(&mut self.server, rows).await;
    }

    /// Performs `action` for the player whose turn it is.
    async fn act_in_turn(&mut self, hand: &pb::Hand, action: Action) -> pb::Hand {
        let turn = hand.turn.as_ref().expect("a turn").seat;
        self.server.act(act(hand, turn, action)).await
    }

    /// Plays a hand up to the raise cap and then voids it, checking the errors at each stage.
    async fn play_and_void_hand(&mut self) {
        let mut hand = self.server.deal().await;
        self.check_rejected(cases_during_hand(&hand)).await;

        hand = self.act_in_turn(&hand, Action::Complete).await;
        for _ in 0..3 {
            hand = self.act_in_turn(&hand, Action::Raise).await;
        }
        self.check_rejected(rejected_raise_case(&hand, refusal!("RAISE_CAP_REACHED", "3 raises", "fold, call 40")))
            .await;

        self.server.client.dealer.void_hand(void(&hand.hand_id, "misdeal")).await.expect("voided");
        let fold = act(&hand, 1, Action::Fold);
        self.check_rejected(vec![(change!(dealer.act(fold)), refusal!("HAND_VOIDED", "hand 1"))]).await;
    }

    /// Plays and settles a hand, checking the errors at each stage. One player goes all-in with a raise that is too
    /// small to reopen the betting, and another goes all-in with a bet.
    async fn play_and_settle_hand(&mut self) {
        // The players are listed in the order in which they act. Player 2 has the highest door card.
        for (number, chips) in [(2, 200), (3, 14), (1, 22)] {
            self.server.client.tables.leave_seat(leave_seat(number)).await.expect("left");
            self.server.client.tables.take_seat(take_seat(number, chips)).await.expect("a seat");
        }

        // After the ante, player 3 raises all-in from 10 to 13.
        let mut hand = self.server.deal().await;
        for action in [Action::Complete, Action::Raise, Action::Call] {
            hand = self.act_in_turn(&hand, action).await;
        }
        self.check_rejected(rejected_raise_case(&hand, refusal!("BETTING_NOT_REOPENED", "fold, call 13"))).await;

        // On the next street, player 1 bets all that is left after the ante and the call: 22 - 1 - 13 = 8.
        hand = self.act_in_turn(&hand, Action::Call).await;
        if hand.turn.as_ref().expect("a turn").seat == 2 {
            hand = self.act_in_turn(&hand, Action::Check).await;
        }
        hand = self.act_in_turn(&hand, Action::Bet).await;
        self.check_rejected(rejected_raise_case(&hand, refusal!("OPPONENTS_ALL_IN", "fold, call 8"))).await;
        assert_eq!(seat(&hand, 1).stack, 0);

        hand = self.act_in_turn(&hand, Action::Call).await;
        hand = self.server.play_out(hand).await;
        let fold = || act(&hand, 1, Action::Fold);
        self.check_rejected(vec![(change!(dealer.act(fold())), refusal!("HAND_PLAYED_OUT", "call Settle"))]).await;

        self.server.settle(&hand.hand_id).await;
        self.check_rejected(vec![(change!(dealer.act(fold())), refusal!("HAND_SETTLED", "hand 2"))]).await;
    }
}

/// Starts a server whose command limit is zero. Returns the server and a call that is always sent to it.
async fn start_overloaded_server() -> (Embedded, Call) {
    let limits = Limits { commands: 0, ..Limits::default() };
    let world = World::scripted(1_750_000_000_000_000, 1000, 12);
    let service = Embedded::start_with_limits(world, Decks::OsEntropy, limits).await.expect("a service");
    let client = Client::connect(service.addr()).await.expect("a client");
    let Call { name, send } = change!(wallets.deposit(deposit(1, 1)));
    (service, Call { name, send: Box::new(move |_, id| send(client.clone(), id)) })
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn every_error_reason_is_triggered_or_tested_elsewhere() {
    let mut coverage = ReasonCoverage { server: TestServer::start().await, covered: BTreeSet::new() };
    let server = &mut coverage.server;
    let base = pb::TableSettings { settle_after: ONE_HOUR, ..settings(pb::RulesPreset::Pokerstars) };
    server.create_table(pb::TableSettings { seat_count: 3, min_buy_in: 10, max_buy_in: 300, ..base }).await;
    for number in 1..=3 {
        server.deposit(number, 500).await;
        server.client.tables.take_seat(take_seat(number, 200)).await.expect("a seat");
    }
    let used = deposit(4, 100);
    server.client.wallets.deposit(used.clone()).await.expect("deposited");
    let channel = server.channel().await;

    let (other, call) = start_overloaded_server().await;
    coverage.check_rejected(vec![(call, refusal!("OVERLOADED"))]).await;
    other.shut_down().await.expect("stopped");

    coverage.check_rejected(malformed_requests::unreadable_request_cases(&channel)).await;
    coverage.check_rejected(cases_before_first_hand(used.request_id)).await;
    coverage.play_and_void_hand().await;
    coverage.play_and_settle_hand().await;

    coverage.server.client.staff.stop_play(stop_play()).await.expect("stopped");
    coverage
        .check_rejected(vec![
            (change!(dealer.deal(deal(3))), refusal!("PLAY_STOPPED", "stopped play")),
            (change!(tables.add_chips(add_chips(1, 1))), refusal!("PLAY_STOPPED")),
        ])
        .await;
    coverage.server.client.staff.resume_play(resume_play()).await.expect("resumed");

    for number in 1..=3 {
        coverage.server.client.tables.sit_out(sit_out(number)).await.expect("sitting out");
    }
    coverage.check_rejected(vec![(change!(dealer.deal(deal(3))), refusal!("NOT_ENOUGH_PLAYERS", "at least 2"))]).await;

    coverage
        .check_rejected(vec![(change!(tables.close_table(close_table())), refusal!("PLAYERS_SEATED", "after_hand"))])
        .await;
    close_with_players(&coverage.server.dealer, TABLE).await;
    coverage.check_rejected(vec![(change!(dealer.deal(deal(3))), refusal!("TABLE_CLOSED"))]).await;

    let all: BTreeSet<&str> = documented_errors::all_reasons().collect();
    assert!(TESTED_ELSEWHERE.iter().all(|name| !coverage.covered.contains(name)));
    coverage.covered.extend(TESTED_ELSEWHERE);
    assert_eq!(coverage.covered, all, "each reason has a test");

    drop(channel);
    coverage.server.stop().await;
}
