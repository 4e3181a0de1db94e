//! Tests that the current books are right in every state of the reports, and that they do not read every payment.

use razz_dealer::internal::engine::Currencies;
use razz_dealer::internal::ledger::{HOUSE, WalletKey};
use razz_dealer::internal::reports::current_books;
use sqlx::{Connection as _, PgConnection};
use support::model::{currency, player};
use support::test_dealer::{TestDb, TestDealer, chips, context, sealing_key};
use support::test_server::TestServer;

use super::compare::wait_for_reports;

support::on_both_stores!(current_books_equal_the_sum_of_the_payments);

/// Each change comes on top of the earlier ones. Most leave the books balanced, so that no difference gives them away.
const STATES_OF_REPORTS: [&str; 5] = [
    "SELECT 1",
    "UPDATE report_totals SET units = units + 5 WHERE figure = 1",
    "UPDATE report_totals SET units = units - 5 WHERE figure = 2; UPDATE report_cursor SET unreadable = 1",
    "UPDATE report_cursor SET unreadable = 0, version = 1",
    "UPDATE report_cursor SET version = 2, size = 0; DELETE FROM report_totals",
];

/// Pays `amount` into each wallet, and takes `taken` out again.
async fn pay(db: &TestDb, wallets: &[WalletKey], amount: i64, taken: i64) {
    let dealer = TestDealer::open(db, sealing_key(1)).await;
    for wallet in wallets {
        dealer.dealer.deposit(wallet.clone(), chips(amount), &context()).await.expect("a deposit");
        dealer.dealer.withdraw(wallet.clone(), chips(taken), &context()).await.expect("a withdrawal");
    }
    dealer.close().await;
}

async fn update_reports(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    wait_for_reports(&mut server.client).await;
    server.stop().await;
}

fn wallet(owner: &str, name: &str) -> WalletKey {
    WalletKey::new(&player(owner), &currency(name))
}

async fn current_books_equal_the_sum_of_the_payments(db: &TestDb) {
    let counted = [wallet("ann", ""), wallet("ann", "eur"), wallet("bob", "eur"), wallet("bob", "old")];
    pay(db, &counted, 7_000_000_123, 3_000_000_999).await;
    update_reports(db).await;
    // These payments cancel each other out.
    pay(db, &[wallet("ann", ""), wallet("bob", "eur"), wallet("cy", "new")], 40, 40).await;

    for change in STATES_OF_REPORTS {
        db.tamper(change).await;
        let store = db.store().await;
        let single = ["", "eur", "new", "none"].map(|name| Currencies::One(currency(name)));
        for currencies in single.into_iter().chain([Currencies::All]) {
            let summed = store.parts().reports.books(&currencies).await.expect("the books");
            assert_eq!(current_books(&*store, &currencies).await, Ok(summed), "{currencies:?} after {change}");
        }
        store.close().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn current_books_read_only_the_payments_that_the_reports_lack() {
    const PAYMENTS: usize = 600;
    let db = TestDb::postgres().await;
    pay(&db, &vec![wallet("ann", "eur"); PAYMENTS / 2], 3, 1).await;
    pay(&db, &[wallet(HOUSE, "eur")], 3, 1).await;
    update_reports(&db).await;
    pay(&db, &[wallet("ann", ""), wallet("ann", "eur")], 3, 1).await;

    // Statistics lack a session's reads until it ends, and `read_count` waits for that. Its own figure would include
    // the deleted rows of the log's queue, which a transaction in any other database can keep.
    let count_transfers_read = async || -> i64 {
        db.read_count().await;
        let mut owner = PgConnection::connect(&db.url()).await.expect("the database");
        let sql = "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 'wallet_records'";
        let count = sqlx::query_scalar(sql).fetch_one(&mut owner).await.expect("a count");
        owner.close().await.expect("closed");
        count
    };

    let before = count_transfers_read().await;
    let store = db.store().await;
    let books = current_books(&*store, &Currencies::All).await.expect("the books");
    store.close().await;

    assert_eq!((books["eur"].deposits, books["eur"].withdrawals, books[""].deposits), (906, 302, 3));
    let rows = count_transfers_read().await - before;
    assert!((4..=20).contains(&rows), "{rows}");
}
