//! Tests that a platform that saves the resume token together with its bookings books each entry exactly once, wherever
//! it is interrupted.

use std::collections::BTreeMap;

use razz_dealer::internal::client::Client;
use razz_dealer::pb::log_entry::Kind;
use razz_dealer::pb::{self, TableChangeType as Type};
use sqlx::{Connection, SqliteConnection, query, query_as, query_scalar, raw_sql};
use support::requests::{add_chips, collect_rake, leave_seat, player, withdraw};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::WithTimeout;

use super::{FeedReader, log_size, play_raked_hands};

support::on_both_stores!(interrupted_feed_reader_computes_correct_balances: slow);

/// Returns the amount that `entry` adds to each account.
fn bookings(entry: &pb::LogEntry) -> Vec<(String, i64)> {
    match entry.kind.as_ref().expect("a known kind") {
        Kind::Transfer(transfer) => vec![(format!("wallet {}", transfer.player_id), transfer.amount)],
        Kind::Hand(hand) => {
            let players = hand.players.iter().map(|it| (format!("seat {}", it.player_id), it.won - it.paid_in));
            players.chain([("rake".to_owned(), hand.rake)]).collect()
        }
        Kind::TableChange(change) => match change.r#type() {
            Type::SeatTaken | Type::ChipsAdded => vec![(format!("seat {}", change.player_id), change.chips)],
            Type::SeatLeft => vec![(format!("seat {}", change.player_id), -change.chips)],
            Type::RakeCollected => vec![("rake".to_owned(), -change.chips)],
            _ => Vec::new(),
        },
        Kind::Unreadable(entry) => panic!("{entry:?}"),
    }
}

/// Runs the platform until it has booked `size` entries. Returns `None` if it is interrupted first, which happens after
/// `steps` steps.
async fn run_platform(client: &Client, books: &mut SqliteConnection, size: i64, mut steps: u32) -> Option<()> {
    let mut step = || steps.checked_sub(1).map(|left| steps = left);
    let token: String = query_scalar("SELECT token FROM cursor").fetch_one(&mut *books).await.expect("a token");
    let mut reader = FeedReader::open(client, &token).await.expect("a stream");
    loop {
        for entry in reader.next_message().await.expect("a message").entries {
            step()?;
            let mut transaction = books.begin().await.expect("a transaction");
            for (account, amount) in bookings(&entry) {
                let book = query("INSERT INTO bookings VALUES (?, ?)").bind(account).bind(amount);
                book.execute(&mut *transaction).await.expect("booked");
                step()?;
            }
            let save = query("UPDATE cursor SET token = ?").bind(&entry.resume_token);
            save.execute(&mut *transaction).await.expect("saved");
            step()?;
            transaction.commit().await.expect("committed");
            if entry.index + 1 == size {
                return Some(());
            }
        }
    }
}

async fn interrupted_feed_reader_computes_correct_balances(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    play_raked_hands(&mut server, 4).await;
    server.client.tables.add_chips(add_chips(1, 30)).await.expect("chips");
    server.client.tables.leave_seat(leave_seat(2)).await.expect("left");
    server.client.wallets.withdraw(withdraw(2, 40)).await.expect("paid");
    assert!(server.client.wallets.collect_rake(collect_rake()).await.expect("collected").into_inner().amount > 0);
    let size = log_size(&server).await;

    let mut books = SqliteConnection::connect("sqlite::memory:").await.expect("a database");
    let schema = "CREATE TABLE bookings (account, amount); CREATE TABLE cursor AS SELECT '' AS token";
    raw_sql(schema).execute(&mut books).await.expect("a schema");
    // Allow one more step in each run until an entry is committed, so that every entry is interrupted at every step.
    let mut steps = 0;
    let mut saved = String::new();
    while run_platform(&server.client, &mut books, size, steps).with_timeout("more entries").await.is_none() {
        let token: String = query_scalar("SELECT token FROM cursor").fetch_one(&mut books).await.expect("a token");
        steps = if token == saved { steps + 1 } else { 0 };
        saved = token;
    }

    let mut expected = BTreeMap::new();
    for player_id in (1..=3).map(player).chain(["house".to_owned()]) {
        expected.insert(format!("wallet {player_id}"), server.balance(&player_id).await);
    }
    expected.extend(server.table().await.players.iter().map(|it| (format!("seat {}", it.player_id), it.chips)));
    let sums = query_as("SELECT account, sum(amount) FROM bookings GROUP BY account HAVING sum(amount) <> 0");
    let booked: Vec<(String, i64)> = sums.fetch_all(&mut books).await.expect("sums");
    assert_eq!(BTreeMap::from_iter(booked), expected);
    server.stop().await;
}
