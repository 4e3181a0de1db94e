//! Tests of rules revision 2: what it changes for a removed player, and when it takes effect.

use razz_dealer::internal::dealer::{DealerError, RequestContext, TableRequest};
use razz_dealer::internal::engine::{Rejection, TableCommand};
use support::database::run;
use support::test_dealer::{TABLE, TestDb, TestDealer, context, player, sealing_key, seat, settings};

support::on_both_stores! {
    player_removed_by_platform_cannot_cancel_the_removal,
}

/// Runs steps such as `platform:leave player:in` for player 1 during a hand. Returns the number of rejected steps, and
/// whether the player left after the hand.
async fn run_steps(dealer: &mut TestDealer, script: &str) -> (usize, bool) {
    let hand = dealer.deal().await;
    let mut refused = 0;
    for (who, what) in script.split(' ').filter_map(|step| step.split_once(':')) {
        let actor = if who == "player" { "player:p1" } else { "platform" }.to_owned();
        let command = match what {
            "leave" => TableCommand::LeaveSeat { player: player(1), after_hand: true },
            _ => TableCommand::SetSittingOut { player: player(1), sitting_out: what == "out" },
        };
        match dealer.dealer.change_table(TABLE, command, &RequestContext { actor, ..context() }).await {
            Err(DealerError::Rejected { why: Rejection::Removed, .. }) => refused += 1,
            done => drop(done.expect("accepted")),
        }
    }

    dealer.play(TableRequest::Void { hand: hand.view.number, reason: "over".into() }).await.expect("voided");
    let table = dealer.change(TableCommand::FreeSeat { seat: seat(1) }).await.expect("freed if it is due").table;
    let has_left = table.state.seats[seat(1)].is_none();
    if has_left {
        let take = TableCommand::TakeSeat { seat: Some(seat(1)), player: player(1), chips: table.chips[seat(2)] };
        dealer.change(take).await.expect("a seat for the next case");
    }
    (refused, has_left)
}

async fn player_removed_by_platform_cannot_cancel_the_removal(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 2).await;
    // Each case has the steps, the number of rejected steps, and whether the player leaves.
    #[rustfmt::skip]
    let cases = [
        ("platform:leave player:in",                           (1, true)),
        ("platform:leave player:leave player:in",              (1, true)),
        ("platform:leave player:out player:in",                (1, true)),
        ("player:leave platform:leave player:in",              (1, true)),
        ("platform:leave platform:in",                         (0, false)),
        ("platform:leave platform:in player:leave player:in",  (0, false)),
        ("player:leave player:in",                             (0, false)),
    ];

    for (script, expected) in cases {
        assert_eq!(run_steps(&mut dealer, script).await, expected, "{script}");
    }

    dealer.close().await;
    db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn actions_never_query_the_upgrade_status() {
    let db = TestDb::postgres().await;
    let first = TestDealer::with_table(&db, settings(), 2).await;
    let hand = first.deal().await;
    let mut second = TestDealer::open(&db, sealing_key(1)).await;
    run(&db.url(), "DROP FUNCTION razz_oldest_dealer()").await;

    second.play_out(hand).await;
    second.play(TableRequest::Settle { hand: 1 }).await.expect("settled");

    let error = second.store.oldest_dealer_schema().await.expect_err("a query of the status would have failed");
    assert!(error.to_string().contains("razz_oldest_dealer"), "{error}");

    first.close().await;
    second.close().await;
}
