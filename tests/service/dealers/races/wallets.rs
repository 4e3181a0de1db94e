//! Tests of two dealers that take chips from the same wallet.

use razz_dealer::internal::dealer::{Dealer, DealerError, Decks};
use razz_dealer::internal::engine::{PlayerId, TableCommand};
use razz_dealer::internal::ledger::TableId;
use sha2::{Digest, Sha256};
use support::database::Database;
use support::fleet::{Fleet, shut_down};
use support::test_dealer::{TestDealer, chips, context, player, sealing_key, seat, settings};
use support::wallet_of;

use super::table_id;

const WHOLE_BALANCE: i64 = 100;

/// How the last chips of the wallet are spent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Spending {
    /// A buy-in at the table with this number.
    Seat(u8),
    Withdrawal,
}

async fn spend(dealer: &Dealer, spending: Spending) -> Result<(), DealerError> {
    let player = player(1);
    let chips = chips(WHOLE_BALANCE);
    match spending {
        Spending::Withdrawal => dealer.withdraw(wallet_of(&player), chips, &context()).await.map(drop),
        Spending::Seat(number) => {
            let sit = TableCommand::TakeSeat { seat: Some(seat(1)), player, chips };
            dealer.change_table(table_id(number), sit, &context()).await.map(drop)
        }
    }
}

/// Returns the spent chips to the wallet.
async fn undo(dealer: &Dealer, spending: Spending) {
    match spending {
        Spending::Withdrawal => {
            dealer.deposit(wallet_of(&player(1)), chips(WHOLE_BALANCE), &context()).await.expect("a deposit");
        }
        Spending::Seat(number) => {
            let leave = TableCommand::LeaveSeat { player: player(1), after_hand: false };
            dealer.change_table(table_id(number), leave, &context()).await.expect("the player leaves");
        }
    }
}

/// One request gets the chips. The other must fail with `BALANCE_TOO_LOW`, not with a database error or a conflict.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn second_of_two_racing_spends_fails_with_balance_too_low() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(2, 54).await;
    let (one, other) = (&members[0].dealer, &members[1].dealer);
    one.deposit(wallet_of(&player(1)), chips(WHOLE_BALANCE), &context()).await.expect("a deposit");
    for number in 1..=2 {
        one.create_table(table_id(number), settings().into(), &context()).await.expect("a table");
    }

    for round in 0..30 {
        let attempts = [
            [Spending::Seat(1), Spending::Seat(2)],
            [Spending::Withdrawal, Spending::Withdrawal],
            [Spending::Seat(1), Spending::Withdrawal],
        ][round % 3];

        let results = tokio::join!(spend(one, attempts[0]), spend(other, attempts[1]));

        let (winner, refused) = match results {
            (Ok(()), Err(refused)) => (attempts[0], refused),
            (Err(refused), Ok(())) => (attempts[1], refused),
            both => panic!("round {round}, {attempts:?}: {both:?}"),
        };
        let is_balance_error = matches!(refused, DealerError::BalanceTooLow { balance: 0, .. });
        assert!(is_balance_error, "round {round}, {attempts:?}: {refused:?}");
        assert_eq!(support::errors::reason(&refused.into()), "BALANCE_TOO_LOW");

        undo(one, winner).await;
    }

    shut_down(members).await;
    fleet.reconcile().await;
}

/// The table's ID is the hash that an earlier design used as the wallet's ID, when tables and wallets shared one ID
/// space.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn table_id_cannot_collide_with_a_wallet() {
    let database = Database::create().await;
    let dealer = TestDealer::with_store(database.store().await, sealing_key(1), Decks::OsEntropy);
    let hash = Sha256::new().chain_update(b"razz.wallet.v1").chain_update("ann").finalize();
    let id = TableId(hash[..16].try_into().expect("16 bytes"));
    let ann = PlayerId::new("ann").expect("an id");

    dealer.dealer.create_table(id, settings().into(), &context()).await.expect("a table");
    let wallet = dealer.dealer.deposit(wallet_of(&ann), chips(7), &context()).await.expect("a deposit");

    assert_eq!(wallet.balance, 7);
    assert_eq!(dealer.dealer.withdraw(wallet_of(&ann), chips(7), &context()).await.expect("a withdrawal").balance, 0);
    dealer.close().await;
}
