//! Many dealers over one database. Any dealer may get any call for any table, and together they behave like one dealer.

mod behind;
mod clock;
mod copies;
mod gone;
mod locked_rows;
mod locks;
mod spray;

use std::time::Duration;

use razz_dealer::client::Client;
use razz_dealer::lab::players::Bots;
use razz_dealer::pb;

use sqlx::{Connection, PgConnection};

use crate::fleet::Fleet;
use crate::process::request::{Done, Request, Sixes, read};

/// How often two sessions of this database have waited for each other. A session reports its counts when it ends, so
/// all dealers must have ended.
pub async fn deadlocks(fleet: &Fleet) -> i64 {
    let mut conn = PgConnection::connect(&fleet.database.owner()).await.expect("the server");
    let sql = "SELECT deadlocks, xact_commit FROM pg_stat_database WHERE datname = current_database()";
    let mut counts = (0, 0);
    for _ in 0..100 {
        counts = sqlx::query_as::<_, (i64, i64)>(sql).fetch_one(&mut conn).await.expect("the counts");
        if counts.1 > 200 {
            break;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert!(counts.1 > 200, "the server has counted {counts:?}");
    conn.close().await.expect("closed");
    counts.0
}

/// Sends a request that must succeed.
pub async fn sent(client: &mut Client, request: &Request) -> Done {
    request.send(client).await.unwrap_or_else(|status| panic!("{request:?}: {status:?}"))
}

/// Voids the latest hand.
pub async fn void(client: &mut Client, table: &Sixes) -> pb::Hand {
    let hand_id = table.hand(client, "").await.expect("a hand").hand_id;
    let void = pb::VoidHandRequest { request_id: format!("void {hand_id}"), hand_id, reason: "a test".to_owned() };
    client.dealer.void_hand(void).await.expect("voided").into_inner().hand.expect("a hand")
}

/// An answer without the time at which a hand is paid by itself. Each dealer computes it from the age of the last
/// record, so it differs a little.
pub fn undated(mut done: Done) -> Done {
    let in_table = done.table.as_mut().and_then(|table| table.hand.as_mut());
    for hand in done.hand.iter_mut().chain(in_table) {
        hand.settle_time = None;
    }
    done
}

/// What a repeat of this request is answered: all that the first answer showed, as it is now, [`undated`].
pub async fn present(client: &mut Client, request: &Request, first: &Done) -> Done {
    let as_player = if let Request::Act(act) = request { act.as_player.clone() } else { String::new() };
    if let Some(pb::Hand { hand_id, .. }) = &first.hand {
        let get = pb::GetHandRequest { hand_id: hand_id.clone(), as_player };
        return undated(Done::hand(client.dealer.get_hand(get).await.expect("a hand").into_inner().hand));
    }
    let mut wallet = None;
    if let Some(pb::Wallet { player_id, .. }) = &first.wallet {
        let get = pb::GetWalletRequest { player_id: player_id.clone() };
        wallet = client.wallets.get_wallet(get).await.expect("a wallet").into_inner().wallet;
    }
    let Some(pb::Table { table_id, .. }) = &first.table else { return Done::wallet(wallet) };
    let get = pb::GetTableRequest { table_id: table_id.clone(), as_player };
    undated(Done::table(client.tables.get_table(get).await.expect("a table").into_inner().table, wallet))
}

/// Creates the table and seats all players, through one dealer.
pub async fn seated(client: &mut Client, table: &mut Sixes) {
    for request in table.set_up() {
        sent(client, &request).await;
    }
}

/// The next request at a table that plays one hand after another. It is chosen from the public view of the last answer.
pub fn next(table: &mut Sixes, bots: &mut Bots, last: &Done) -> Request {
    let hand = last.hand.as_ref().expect("a hand");
    match bots.choose(&read(hand)) {
        Some((_, action)) => table.act(hand, action, ""),
        None if hand.status() == pb::HandStatus::PlayedOut => table.settle(hand),
        None => table.deal(hand.hand_number + 1),
    }
}
