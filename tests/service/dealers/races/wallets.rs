//! Tests of two dealers that take chips from the same wallet.

use razz_dealer::dealer::{Dealer, DealerError, Decks};
use razz_dealer::engine::{PlayerId, TableCommand};
use razz_dealer::ledger::TableId;
use sha2::{Digest, Sha256};
use support::database::Database;
use support::fleet::{Fleet, shut_down};
use support::house::{House, chips, context, key, player, seat, settings};

use super::table;

/// How the last chips of the wallet are spent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Way {
    /// A buy-in at the table with this number.
    Seat(u8),
    Withdrawal,
}

async fn spend(dealer: &Dealer, way: Way) -> Result<(), DealerError> {
    let (player, chips) = (player(1), chips(100));
    match way {
        Way::Withdrawal => dealer.withdraw(player, chips, &context()).await.map(drop),
        Way::Seat(number) => {
            let sit = TableCommand::TakeSeat { seat: Some(seat(1)), player, chips };
            dealer.change_table(table(number), sit, &context()).await.map(drop)
        }
    }
}

/// Returns the spent chips to the wallet.
async fn undo(dealer: &Dealer, way: Way) {
    match way {
        Way::Withdrawal => _ = dealer.deposit(player(1), chips(100), &context()).await.expect("a deposit"),
        Way::Seat(number) => {
            let leave = TableCommand::LeaveSeat { player: player(1), after_hand: false };
            dealer.change_table(table(number), leave, &context()).await.expect("the player leaves");
        }
    }
}

/// One request gets the chips. The other must fail with `BALANCE_TOO_LOW`, not with a database error or a conflict.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_race_for_the_last_chips_of_a_wallet_is_lost_with_balance_too_low() {
    let fleet = Fleet::fresh().await;
    let members = fleet.members(2, 54).await;
    let (one, other) = (&members[0].dealer, &members[1].dealer);
    one.deposit(player(1), chips(100), &context()).await.expect("a deposit");
    for number in 1..=2 {
        one.create_table(table(number), settings().into(), &context()).await.expect("a table");
    }
    for round in 0..30 {
        let ways = [[Way::Seat(1), Way::Seat(2)], [Way::Withdrawal, Way::Withdrawal], [Way::Seat(1), Way::Withdrawal]]
            [round % 3];
        let answers = tokio::join!(spend(one, ways[0]), spend(other, ways[1]));
        let (winner, refused) = match answers {
            (Ok(()), Err(refused)) => (ways[0], refused),
            (Err(refused), Ok(())) => (ways[1], refused),
            both => panic!("round {round}, {ways:?}: {both:?}"),
        };
        let is_told = matches!(refused, DealerError::BalanceTooLow { balance: 0, .. });
        assert!(is_told, "round {round}, {ways:?}: {refused:?}");
        assert_eq!(razz_dealer::client::reason(&refused.into()), "BALANCE_TOO_LOW");
        undo(one, winner).await;
    }
    shut_down(members).await;
    fleet.reconcile().await;
}

/// The table's ID is the hash that an earlier design used as the wallet's ID, when tables and wallets shared one ID
/// space.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_table_can_take_the_place_of_a_wallet() {
    let database = Database::fresh().await;
    let house = House::with(database.store().await, key(1), Decks::OsEntropy);
    let hash = Sha256::new().chain_update(b"razz.wallet.v1").chain_update("ann").finalize();
    let (id, ann) = (TableId(hash[..16].try_into().expect("16 bytes")), PlayerId::new("ann").expect("an id"));
    house.dealer.create_table(id, settings().into(), &context()).await.expect("a table");
    let wallet = house.dealer.deposit(ann.clone(), chips(7), &context()).await.expect("a deposit");
    assert_eq!(wallet.balance, 7);
    assert_eq!(house.dealer.withdraw(ann, chips(7), &context()).await.expect("a withdrawal").balance, 0);
    house.close().await;
}
