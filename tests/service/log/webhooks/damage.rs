//! Tests that a damaged value makes at most its own entry unreadable, and that the feed, webhooks and reports agree on
//! which entry that is.

use prost::Message;
use razz_dealer::internal::evidence::{Leaf, Subject};
use razz_dealer::internal::record::{Hash, Seq, Stream, chain};
use razz_dealer::pb::log_entry::Kind;
use razz_dealer::pb::{self};
use support::errors::reason;
use support::forger;
use support::requests::{evidence, player, sit_in, sit_out};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::receiver::{OK, Receiver};
use crate::log::feed::{all_entries, append_leaves_sql, blob_literal, play_raked_hands, tamper, without_actors};
use crate::reports::compare::wait_for_reports;

support::on_both_stores! {
    damaged_column_affects_only_its_own_entry: ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
    out_of_range_timestamp_makes_entry_unreadable:
        ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
    lists_and_evidence_tolerate_damaged_stored_time,
}

fn bad_times(db: &TestDb) -> [&'static str; 5] {
    match db {
        TestDb::Sqlite(_) => {
            ["stored_at | 1 << 62", "253402300800000000", "-1", "9223372036854775807", "-9223372036854775808"]
        }
        TestDb::Postgres(_) => {
            ["'294276-01-01'", "'10000-01-01 0:00Z'", "'4000-01-01 BC'", "'infinity'", "'-infinity'"]
        }
    }
}

/// Returns SQL assignments that damage a row in any table of records. `KEY` is a placeholder for the column that
/// identifies the stream.
fn damaging_assignments(db: &TestDb) -> Vec<String> {
    let mut all = bad_times(db).map(|time| format!("stored_at = {time}")).to_vec();
    all.extend(["seq = -seq", "seq = seq + 65536", "bytes = substr(bytes, 2)", "bytes = ''"].map(str::to_owned));
    all.push("hash = substr(hash, 2)".to_owned());
    if let TestDb::Sqlite(_) = db {
        for column in ["KEY", "seq", "stored_at", "hash", "bytes"] {
            all.extend(["NULL", "0.5", "CAST(x'ff' AS TEXT)"].map(|value| format!("{column} = {value}")));
        }
    }
    all
}

/// Drops constraints from the tables of records, because a failing disk would not respect them.
async fn drop_constraints(db: &TestDb) {
    let sql = match db {
        TestDb::Sqlite(_) => "PRAGMA writable_schema = ON; \
                            UPDATE sqlite_schema SET sql = replace(replace(sql, ') STRICT', ')'), ' NOT NULL', '') \
                            WHERE type = 'table' AND name GLOB '*_records'"
            .to_owned(),
        TestDb::Postgres(_) => ["wallet", "table", "hand"]
            .map(|kind| format!("ALTER TABLE {kind}_records DROP CONSTRAINT {kind}_records_hash_check;"))
            .concat(),
    };
    tamper(db, &sql).await;
}

/// Asserts that the feed, the reports and a webhook agree, and returns the indexes of the unreadable entries.
async fn unreadable_indexes(db: &TestDb) -> Vec<i64> {
    let mut server = TestServer::with_store(db.store().await).await;
    let entries = without_actors(all_entries(&server).await);
    let found = entries.iter().filter(|entry| matches!(entry.kind, Some(Kind::Unreadable(_))));
    let found: Vec<i64> = found.map(|entry| entry.index).collect();

    server.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
    let coverage = wait_for_reports(&mut server.client).await.coverage.expect("a coverage");
    assert_eq!(usize::try_from(coverage.unreadable_count), Ok(found.len()));
    server.stop().await;

    let mut receiver = Receiver::start().await;
    let mut posted = Vec::new();
    let _serve = receiver.start_dealer(db, "/", &[]);
    while posted.len() < entries.len() {
        posted.extend(receiver.reply_with(OK).await.entries());
    }
    assert_eq!(posted, entries);
    found
}

async fn damaged_column_affects_only_its_own_entry(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    let assignments = damaging_assignments(db);
    play_raked_hands(&mut server, 0).await;
    // Each round adds one hand, two table records and two wallet records. The last round stays intact.
    for _ in 0..=assignments.len() {
        let hand = server.deal().await;
        server.play_out(hand).await;
        server.client.tables.sit_out(sit_out(1)).await.expect("out");
        server.client.tables.sit_in(sit_in(1)).await.expect("in");
        server.deposit(4, 5).await;
        server.deposit(4, 5).await;
    }
    let intact = all_entries(&server).await;
    server.stop().await;

    let mut sql = Vec::new();
    let mut expected = Vec::new();
    for entry in intact {
        // Damage only every second record of a table or wallet, so that an intact record follows each damaged one.
        let (table, key, row, case) = match Leaf::decode(&entry.leaf).expect("a leaf").subject {
            Subject::Hand { number, .. } => {
                ("hand", "hand", format!("seq = 2 AND hand = (SELECT hand FROM hands WHERE number = {number})"), number)
            }
            Subject::Table { seq: Seq(seq), .. } if seq % 2 == 0 => {
                ("table", "table_id", format!("seq = {seq}"), seq / 2)
            }
            Subject::Wallet { key: player, seq: Seq(seq) } if seq % 2 == 0 && player.as_str() == "player-4" => {
                ("wallet", "player", format!("player = 'player-4' AND seq = {seq}"), seq / 2)
            }
            _ => continue,
        };
        let Some(assignment) = assignments.get(usize::try_from(case - 1).expect("small")) else { continue };
        sql.push(format!("UPDATE {table}_records SET {} WHERE {row};", assignment.replace("KEY", key)));
        // A damaged `stored_at` affects only transfers, because no other entry includes the stored time.
        if table == "wallet" || !assignment.starts_with("stored_at") {
            expected.push(entry.index);
        }
    }
    assert_eq!(sql.len(), 3 * assignments.len(), "each assignment damages a hand, a table and a wallet");

    drop_constraints(db).await;
    tamper(db, &sql.concat()).await;

    assert_eq!(unreadable_indexes(db).await, expected);
}

/// Gives records an out-of-range timestamp, and appends new leaves for them. Both the old and the new entries are then
/// unreadable.
async fn out_of_range_timestamp_makes_entry_unreadable(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    play_raked_hands(&mut server, 3).await;

    let mut sql = Vec::new();
    let mut leaves = Vec::new();
    let mut hands = Vec::new();
    for entry in all_entries(&server).await {
        match Leaf::decode(&entry.leaf).expect("a leaf").subject {
            // Hand 1 begins too late, and hand 2 ends too early. Hand 3 stays intact.
            Subject::Hand { hand, number: number @ 1..=2, .. } => {
                let stored = server.store.hand(hand).await.expect("a hand").records;
                let mut records: Vec<_> = stored.into_iter().map(|record| record.bytes).collect();
                let (index, time) = if number == 1 { (0, i64::MAX) } else { (records.len() - 1, i64::MIN) };
                let mut record = pb::record::HandRecord::decode(&records[index][..]).expect("a record");
                record.origin.as_mut().expect("an origin").at_us = time;
                records[index] = record.encode_to_vec();

                for record in forger::chain_records(hand, &records) {
                    let bytes = blob_literal(db, &record.bytes);
                    let hash = blob_literal(db, &record.hash.0);
                    let seq = record.seq.0;
                    let row = format!("seq = {seq} AND hand = (SELECT hand FROM hands WHERE number = {number})");
                    sql.push(format!("UPDATE hand_records SET bytes = {bytes}, hash = {hash} WHERE {row};"));
                }
                leaves.push(forger::encode_leaf(hand, &records));
                hands.push(hand.to_string());
            }
            // The table is created too early.
            subject @ Subject::Table { table, seq: Seq(1) } => {
                let found = server.store.parts().log.load_subject_records(std::slice::from_ref(&subject)).await;
                let bytes = found.expect("read").remove(0).expect("a record").record.bytes;
                let mut record = pb::record::TableRecord::decode(&bytes[..]).expect("a record");
                record.origin.as_mut().expect("an origin").at_us = i64::MIN;
                let bytes = record.encode_to_vec();
                sql.push(format!("UPDATE table_records SET bytes = {} WHERE seq = 1;", blob_literal(db, &bytes)));
                let hash = chain(Hash::default(), &Stream::Table(table), Seq(1), &bytes);
                leaves.push(Leaf { subject, hash }.encode());
            }
            _ => {}
        }
    }

    server.stop().await;
    tamper(db, &(sql.concat() + &append_leaves_sql(db, &leaves))).await;

    let mut server = TestServer::with_store(db.store().await).await;
    for hand in hands {
        assert_hand_replays(&mut server, &hand).await;
    }
    server.stop().await;

    let (forged_hands, forged_table_records) = (2, 1);
    assert_eq!(unreadable_indexes(db).await.len(), 2 * (forged_hands + forged_table_records));
}

/// Lists the first `count` transfers that match `request`, one page at a time. Returns the `seq` of each and whether it
/// has a time, in the order of `seq`.
async fn list_transfer_times(
    server: &mut TestServer,
    request: &pb::ListTransfersRequest,
    count: usize,
) -> Vec<(i32, bool)> {
    let mut request = pb::ListTransfersRequest { page_size: 1, ..request.clone() };
    let mut found = Vec::new();
    for _ in 0..count {
        let page = server.client.wallets.list_transfers(request.clone()).await.expect("a page").into_inner();
        found.extend(page.transfers.iter().map(|transfer| (transfer.seq, transfer.time.is_some())));
        request.page_token = page.next_page_token;
    }

    found.sort_unstable();
    found
}

/// Asserts that `GetEvidence` can replay the hand. The log has no key, so the call must then fail at the inclusion
/// proof.
async fn assert_hand_replays(server: &mut TestServer, hand: &str) {
    let refused = server.client.log.get_evidence(evidence(hand, "")).await.expect_err("no key");
    assert_eq!(reason(&refused), "LOG_NOT_SIGNED", "{refused}");
}

async fn lists_and_evidence_tolerate_damaged_stored_time(db: &TestDb) {
    // Player 1 has three transfers. Only the last one keeps its stored time.
    let (first_deposit, buy_in, last_deposit) = (1, 2, 3);
    let expected = [(first_deposit, false), (buy_in, false), (last_deposit, true)];

    // One hand has ended, and one is open.
    let mut server = TestServer::with_store(db.store().await).await;
    play_raked_hands(&mut server, 1).await;
    server.deposit(1, 5).await;
    let ended_hand = server.latest_hand().await.hand_id;
    server.deal().await;
    server.stop().await;

    for time in bad_times(db) {
        let damage_hands = format!("UPDATE hand_records SET stored_at = {time}");
        let damage_transfers = format!("UPDATE wallet_records SET stored_at = {time} WHERE seq < {last_deposit}");
        tamper(db, &format!("{damage_hands}; {damage_transfers}")).await;
        let mut server = TestServer::with_store(db.store().await).await;

        assert_hand_replays(&mut server, &ended_hand).await;
        let page_size = 9;
        assert_eq!(server.store.open_hands(None, page_size).await.expect(time).len(), 1);

        for (all_currencies, oldest_first) in [(false, false), (true, false), (true, true)] {
            let request =
                pb::ListTransfersRequest { player_id: player(1), all_currencies, oldest_first, ..Default::default() };
            let found = list_transfer_times(&mut server, &request, expected.len()).await;
            assert_eq!(found, expected, "{time}: {request:?}");
        }
        server.stop().await;
    }
}
