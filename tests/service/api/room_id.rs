//! Tests how `GetServerInfo` names the room.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::evidence::TreeHash;
use razz_dealer::pb;
use support::requests::deposit;
use support::test_dealer::TestDb;
use support::wait::{WithTimeout, eventually};

support::on_both_stores!(room_is_named_by_its_first_leaf);

async fn read_info(client: &mut Client) -> pb::GetServerInfoResponse {
    client.server.get_server_info(pb::GetServerInfoRequest {}).await.expect("the info").into_inner()
}

async fn read_first_leaf(client: &mut Client) -> Vec<u8> {
    let mut feed = client.log.watch_log(pb::WatchLogRequest::default()).await.expect("the feed").into_inner();
    loop {
        let message = feed.message().with_timeout("the feed").await.expect("no error").expect("a message");
        if let Some(entry) = message.entries.into_iter().next() {
            return entry.leaf;
        }
    }
}

async fn room_is_named_by_its_first_leaf(db: &TestDb) {
    let dealer = db.serve();
    let mut client = dealer.client().await;
    let empty = read_info(&mut client).await;

    for number in [1, 2] {
        client.wallets.deposit(deposit(number, 5)).await.expect("paid in");
    }
    let expected = TreeHash::of_leaf(&read_first_leaf(&mut client).await).to_string();
    eventually("the room's ID", async || read_info(&mut client).await.room_id == expected).await;
    dealer.kill();
    let restarted = db.serve();
    let first_answer = read_info(&mut restarted.client().await).await;

    let is_postgres = matches!(db, TestDb::Postgres(_));
    let database_type = if is_postgres { pb::DatabaseType::Postgres } else { pb::DatabaseType::Sqlite };
    assert_eq!((&*empty.room_id, empty.database_type()), ("", database_type));
    assert_eq!(first_answer.room_id, expected);
}
