//! Tests that a damaged value makes at most its own entry unreadable, and that the feed, webhooks and reports agree on
//! which entry that is.

use prost::Message;
use razz_dealer::client::reason;
use razz_dealer::evidence::{Leaf, Subject};
use razz_dealer::pb::{self, log_entry::Kind};
use razz_dealer::record::{Hash, Seq, Stream, chain};
use support::forger;
use support::house::Ground;
use support::requests::{evidence, player, sit_in, sit_out};
use support::scene::Scene;

use super::receiver::{OK, Receiver};
use crate::log::feed::{all, append, blob, play, tamper, without_actors};
use crate::reports::compare::counted;

support::on_both! {
    each_column_is_damaged: ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
    a_logged_time_is_out_of_range: ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
    lists_and_evidence_survive_a_damaged_time,
}

fn bad_times(ground: &Ground) -> [&'static str; 5] {
    match ground {
        Ground::File(_) => {
            ["stored_at | 1 << 62", "253402300800000000", "-1", "9223372036854775807", "-9223372036854775808"]
        }
        Ground::Server(_) => ["'294276-01-01'", "'10000-01-01 0:00Z'", "'4000-01-01 BC'", "'infinity'", "'-infinity'"],
    }
}

/// Returns SQL assignments that damage a row in any table of records. `KEY` is a placeholder for the column that
/// identifies the stream.
fn assignments(ground: &Ground) -> Vec<String> {
    let mut all = bad_times(ground).map(|time| format!("stored_at = {time}")).to_vec();
    all.extend(["seq = -seq", "seq = seq + 65536", "bytes = substr(bytes, 2)", "bytes = ''"].map(str::to_owned));
    all.push("hash = substr(hash, 2)".to_owned());
    if let Ground::File(_) = ground {
        for column in ["KEY", "seq", "stored_at", "hash", "bytes"] {
            all.extend(["NULL", "0.5", "CAST(x'ff' AS TEXT)"].map(|value| format!("{column} = {value}")));
        }
    }
    all
}

/// Drops constraints from the tables of records, because a failing disk would not respect them.
async fn drop_constraints(ground: &Ground) {
    let sql = match ground {
        Ground::File(_) => "PRAGMA writable_schema = ON; \
                            UPDATE sqlite_schema SET sql = replace(replace(sql, ') STRICT', ')'), ' NOT NULL', '') \
                            WHERE type = 'table' AND name GLOB '*_records'"
            .to_owned(),
        Ground::Server(_) => ["wallet", "table", "hand"]
            .map(|kind| format!("ALTER TABLE {kind}_records DROP CONSTRAINT {kind}_records_hash_check;"))
            .concat(),
    };
    tamper(ground, &sql).await;
}

/// Asserts that the feed, the reports and a webhook agree, and returns the indexes of the unreadable entries.
async fn unreadable(ground: &Ground) -> Vec<i64> {
    let mut scene = Scene::over(ground.store().await).await;
    let entries = without_actors(all(&scene).await);
    let found = entries.iter().filter(|entry| matches!(entry.kind, Some(Kind::Unreadable(_))));
    let found: Vec<i64> = found.map(|entry| entry.index).collect();
    scene.client.reports.rebuild_reports(pb::RebuildReportsRequest {}).await.expect("discarded");
    let coverage = counted(&mut scene.client).await.coverage.expect("a coverage");
    assert_eq!(usize::try_from(coverage.unreadable_count), Ok(found.len()));
    scene.stop().await;
    let (mut receiver, mut posted) = (Receiver::start().await, Vec::new());
    let _serve = receiver.dealer(ground, "/", &[]);
    while posted.len() < entries.len() {
        posted.extend(receiver.answer(OK).await.entries());
    }
    assert_eq!(posted, entries);
    found
}

async fn each_column_is_damaged(ground: &Ground) {
    let (mut scene, assignments) = (Scene::over(ground.store().await).await, assignments(ground));
    play(&mut scene, 0).await;
    for _ in 0..=assignments.len() {
        let hand = scene.deal().await;
        scene.play_out(hand).await;
        scene.client.tables.sit_out(sit_out(1)).await.expect("out");
        scene.client.tables.sit_in(sit_in(1)).await.expect("in");
        scene.deposit(4, 5).await;
        scene.deposit(4, 5).await;
    }
    let sound = all(&scene).await;
    scene.stop().await;
    let (mut sql, mut expected) = (Vec::new(), Vec::new());
    for entry in sound {
        // Damage only every second record of a table or wallet, so that an intact record follows each damaged one.
        let (table, key, row, case) = match Leaf::decode(&entry.leaf).expect("a leaf").subject {
            Subject::Hand { number, .. } => {
                ("hand", "hand", format!("seq = 2 AND hand = (SELECT hand FROM hands WHERE number = {number})"), number)
            }
            Subject::Table { seq: Seq(seq), .. } if seq % 2 == 0 => {
                ("table", "table_id", format!("seq = {seq}"), seq / 2)
            }
            Subject::Wallet { player, seq: Seq(seq) } if seq % 2 == 0 && player.as_str() == "player-4" => {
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
    assert_eq!(sql.len(), 3 * assignments.len());
    drop_constraints(ground).await;
    tamper(ground, &sql.concat()).await;
    assert_eq!(unreadable(ground).await, expected);
}

/// Gives records an out-of-range timestamp, and appends new leaves for them. Both the old and the new entries are then
/// unreadable.
async fn a_logged_time_is_out_of_range(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    play(&mut scene, 3).await;
    let (mut sql, mut leaves, mut hands) = (Vec::new(), Vec::new(), Vec::new());
    for entry in all(&scene).await {
        match Leaf::decode(&entry.leaf).expect("a leaf").subject {
            Subject::Hand { hand, number: number @ 1..=2, .. } => {
                let stored = scene.store.hand(hand).await.expect("a hand").records;
                let mut records: Vec<_> = stored.into_iter().map(|record| record.bytes).collect();
                let (index, time) = if number == 1 { (0, i64::MAX) } else { (records.len() - 1, i64::MIN) };
                let mut record = pb::record::HandRecord::decode(&records[index][..]).expect("a record");
                record.origin.as_mut().expect("an origin").at_us = time;
                records[index] = record.encode_to_vec();
                for record in forger::chained(hand, &records) {
                    let (bytes, hash, seq) = (blob(ground, &record.bytes), blob(ground, &record.hash.0), record.seq.0);
                    let row = format!("seq = {seq} AND hand = (SELECT hand FROM hands WHERE number = {number})");
                    sql.push(format!("UPDATE hand_records SET bytes = {bytes}, hash = {hash} WHERE {row};"));
                }
                leaves.push(forger::leaf(hand, &records));
                hands.push(hand.to_string());
            }
            subject @ Subject::Table { table, seq: Seq(1) } => {
                let found = scene.store.log().expect("a log").records(std::slice::from_ref(&subject)).await;
                let bytes = found.expect("read").remove(0).expect("a record").record.bytes;
                let mut record = pb::record::TableRecord::decode(&bytes[..]).expect("a record");
                record.origin.as_mut().expect("an origin").at_us = i64::MIN;
                let bytes = record.encode_to_vec();
                sql.push(format!("UPDATE table_records SET bytes = {} WHERE seq = 1;", blob(ground, &bytes)));
                let hash = chain(Hash::default(), &Stream::Table(table), Seq(1), &bytes);
                leaves.push(Leaf { subject, hash }.encode());
            }
            _ => {}
        }
    }
    scene.stop().await;
    tamper(ground, &(sql.concat() + &append(ground, &leaves))).await;
    let mut scene = Scene::over(ground.store().await).await;
    for hand in hands {
        assert_is_replayed(&mut scene, &hand).await;
    }
    scene.stop().await;
    assert_eq!(unreadable(ground).await.len(), 6);
}

/// Asserts that `GetEvidence` can replay the hand. The log has no key, so the call must then fail at the inclusion
/// proof.
async fn assert_is_replayed(scene: &mut Scene, hand: &str) {
    let refused = scene.client.log.get_evidence(evidence(hand, "")).await.expect_err("no key");
    assert_eq!(reason(&refused), "LOG_NOT_SIGNED", "{refused}");
}

async fn lists_and_evidence_survive_a_damaged_time(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    play(&mut scene, 1).await;
    scene.deposit(1, 5).await;
    let ended = scene.latest().await.hand_id;
    scene.deal().await;
    scene.stop().await;
    for time in bad_times(ground) {
        let sql = format!(
            "UPDATE hand_records SET stored_at = {time}; UPDATE wallet_records SET stored_at = {time} WHERE seq < 3"
        );
        tamper(ground, &sql).await;
        let mut scene = Scene::over(ground.store().await).await;
        assert_is_replayed(&mut scene, &ended).await;
        assert_eq!(scene.store.open_hands(None, 9).await.expect(time).len(), 1);
        for (all_currencies, oldest_first) in [(false, false), (true, false), (true, true)] {
            let usual = pb::ListTransfersRequest { player_id: player(1), page_size: 1, ..Default::default() };
            let (mut ask, mut found) = (pb::ListTransfersRequest { all_currencies, oldest_first, ..usual }, Vec::new());
            for _ in 0..3 {
                let page = scene.client.wallets.list_transfers(ask.clone()).await.expect(time).into_inner();
                found.extend(page.transfers.iter().map(|transfer| (transfer.seq, transfer.time.is_some())));
                ask.page_token = page.next_page_token;
            }
            found.sort_unstable();
            assert_eq!(found, [(1, false), (2, false), (3, true)], "{time}: {ask:?}");
        }
        scene.stop().await;
    }
}
