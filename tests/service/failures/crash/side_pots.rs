//! Plays a three-way all-in, and kills the dealer before each call. The main pot and the side pot must be paid exactly
//! once.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use support::command::ServeProcess;
use support::requests::{ONE_HOUR, TABLE, act, create, deal, deposit, get_table, settings, settle, take_seat};
use support::test_dealer::TestDb;
use support::test_server::view;

support::on_both_stores!(each_pot_is_paid_once_despite_crashes);

/// Kills the dealer with SIGKILL, and starts a new one.
async fn kill_and_restart(db: &TestDb, serve: ServeProcess) -> (ServeProcess, Client) {
    serve.kill();
    let serve = db.serve();
    let client = serve.client().await;
    (serve, client)
}

async fn fetch_table(client: &mut Client) -> pb::Table {
    client.tables.get_table(get_table(TABLE)).await.expect("an answer").into_inner().table.expect("a table")
}

async fn each_pot_is_paid_once_despite_crashes(db: &TestDb) {
    let mut serve = db.serve();
    let mut client = serve.client().await;
    let settings = pb::TableSettings { settle_after: ONE_HOUR, ..settings(pb::RulesPreset::Pokerstars) };
    client.tables.create_table(create(TABLE, settings)).await.expect("a table");
    let (short_stack, big_stack) = (11, 21);
    let (main_pot, side_pot) = (3 * short_stack, 2 * (big_stack - short_stack));
    for (seat, chips) in [(1, short_stack), (2, big_stack), (3, big_stack)] {
        client.wallets.deposit(deposit(seat, chips)).await.expect("a deposit");
        client.tables.take_seat(take_seat(seat, chips)).await.expect("a seat");
    }

    let mut hand = client.dealer.deal(deal(1)).await.expect("a deal").into_inner().hand.expect("a hand");
    while let Some(turn) = &hand.turn {
        (serve, client) = kill_and_restart(db, serve).await;
        assert_eq!(fetch_table(&mut client).await.hand.as_ref(), Some(&hand), "the hand is as it was");

        let boldest = [Action::Raise, Action::Bet, Action::Complete, Action::Call, Action::Show];
        let action = boldest.into_iter().find(|action| view(&hand).legal.offer(*action).is_some()).expect("an offer");
        let response = client.dealer.act(act(&hand, turn.seat, action)).await.expect("a legal action");
        hand = response.into_inner().hand.expect("a hand");
    }

    // Settle the hand, retry that request, and then settle again with a different idempotency key.
    let first = settle(&hand.hand_id);
    let played_out = hand.seq;
    for request in [first.clone(), first, settle(&hand.hand_id)] {
        (serve, client) = kill_and_restart(db, serve).await;
        let hand = client.dealer.settle(request).await.expect("a settlement").into_inner().hand.expect("a hand");

        assert_eq!((hand.status(), hand.seq), (pb::HandStatus::Settled, played_out + 1));
        assert_eq!(hand.pots.iter().map(|pot| pot.amount).collect::<Vec<_>>(), [main_pot, side_pot]);
        assert!(hand.pots[1].winners.iter().all(|winner| winner.seat != 1), "the short stack has won the side pot");
        let stacks: Vec<i64> = fetch_table(&mut client).await.players.iter().map(|player| player.chips).collect();
        assert_eq!(stacks, hand.players.iter().map(|player| player.won).collect::<Vec<_>>());
        assert_eq!(stacks.iter().sum::<i64>(), main_pot + side_pot);
    }

    serve.kill();
    db.reconcile().await;
}
