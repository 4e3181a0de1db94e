//! Tests that the feed reports invalid records as unreadable, even if they have the hash that was logged.

use std::fmt::Write;
use std::sync::Arc;

use razz_dealer::internal::engine::{Level, Tournament};
use razz_dealer::internal::evidence::{Leaf, Subject};
use razz_dealer::internal::ledger::{HandId, Transfer, TransferKind};
use razz_dealer::internal::record::{
    ChainedRecord, HandRecord, Micros, Origin, Seq, Stream, TableRecord, Tip, WalletRecord,
};
use razz_dealer::pb::UnreadableReason::{self, Changed, Invalid};
use razz_dealer::pb::log_entry::Kind;
use support::forged_db::table_id;
use support::forger::chain_records;
use support::model::{chips, player, settings};
use support::test_server::TestServer;
use support::wallet_of;

use super::{all_entries, append_leaves_sql, blob_literal};
use crate::log::signed_db::{HAND_LEAF, SignedDb};

const INTACT_LEAVES: usize = HAND_LEAF + 1;
const YEAR_10000: i64 = 253_402_300_800_000_000;
/// The timestamps on both sides of each limit, and whether they are valid.
const TIMES: [(i64, bool); 4] = [(-1, false), (0, true), (YEAR_10000 - 1, true), (YEAR_10000, false)];

/// Stores the records of a new stream in `table`, and logs the last one. `values` are for the additional `columns`.
async fn log_records(
    db: &mut SignedDb,
    subject: Subject,
    records: &[ChainedRecord],
    [table, columns, values]: [&str; 3],
) {
    let leaf = Leaf { subject, hash: records.last().expect("a record").hash };
    let mut sql = append_leaves_sql(&db.file, &[leaf.encode()]);
    for ChainedRecord { seq: Seq(seq), hash, bytes } in records {
        let [hash, bytes] = [&hash.0[..], bytes].map(|bytes| blob_literal(&db.file, bytes));
        write!(sql, "INSERT INTO {table} (seq, hash, bytes, {columns}) VALUES ({seq}, {hash}, {bytes}, {values});")
            .expect("written");
    }
    db.run(&sql).await;
}

/// Returns, for each entry that a test has added, the reason why it is unreadable, if it is.
async fn read_reasons(db: &SignedDb) -> Vec<Option<UnreadableReason>> {
    let server = TestServer::with_store(db.store.clone()).await;
    let entries = all_entries(&server).await;
    server.stop().await;

    let reason = |kind| if let Kind::Unreadable(entry) = kind { Some(entry.reason()) } else { None };
    entries.into_iter().skip(INTACT_LEAVES).map(|entry| reason(entry.kind.expect("a known kind"))).collect()
}

#[tokio::test]
async fn hand_must_be_the_finished_hand_of_its_leaf_and_have_valid_times() {
    type Change = fn(&mut Vec<HandRecord>);
    // Each case has the table and the hand number in the leaf, a change to hand 1 of table 1, and the reason.
    let cases: [(u8, u64, Change, Option<UnreadableReason>); 8] = [
        (1, 1, |_| {}, None),
        (2, 1, |_| {}, Some(Invalid)),
        (1, 2, |_| {}, Some(Invalid)),
        (1, 1, |records| drop(records.pop()), Some(Invalid)),
        (1, 1, |records| drop(records.remove(0)), Some(Invalid)),
        (1, 1, |records| records.push(records[1].clone()), Some(Invalid)),
        (1, 1, |records| records[0].origin.at = Micros(-1), Some(Invalid)),
        (1, 1, |records| records.last_mut().expect("a record").origin.at = Micros(YEAR_10000), Some(Invalid)),
    ];
    let mut db = SignedDb::with_leaves(INTACT_LEAVES).await;
    let Subject::Hand { hand, .. } = db.books.leaves[HAND_LEAF].subject else { panic!("not a hand") };
    let intact = db.store.hand(hand).await.expect("the hand").records;

    for (id, (table, number, change, _)) in (1..).zip(cases) {
        let hand = HandId([id; 16]);
        let mut records = intact.iter().map(|record| HandRecord::decode(&record.bytes).expect("a record")).collect();
        change(&mut records);
        let records = chain_records(hand, &records.iter().map(HandRecord::encode).collect::<Vec<_>>());
        let values = format!("{}, 0", blob_literal(&db.file, &hand.0));
        let subject = Subject::Hand { table: table_id(table), number, hand };
        log_records(&mut db, subject, &records, ["hand_records", "hand, stored_at", &values]).await;
    }

    assert_eq!(read_reasons(&db).await, cases.map(|(.., reason)| reason));
}

#[tokio::test]
async fn table_record_must_have_valid_times() {
    // Each case has the time of the record, the start of its tournament, and whether the record is valid.
    let cases = TIMES.map(|(time, is_valid)| [(time, None, is_valid), (0, Some(time), is_valid)]).concat();
    let mut db = SignedDb::with_leaves(INTACT_LEAVES).await;
    let created = db.store.table_records(table_id(1), Seq(0), 1).await.expect("a record").remove(0).record;
    let levels = vec![Level { stakes: Some(settings().stakes), length_ms: 0 }];

    for (table, &(at, start, _)) in (2..).map(table_id).zip(&cases) {
        let mut record = TableRecord::decode(&created.bytes).expect("a record");
        record.origin.at = Micros(at);
        record.state.settings.tournament =
            start.map(|start| Arc::new(Tournament::new(Micros(start), levels.clone()).expect("a schedule")));
        let record = ChainedRecord::next(&Stream::Table(table), Tip::default(), record.encode());
        let values = format!("{}, 0, '', ''", blob_literal(&db.file, &table.0));
        let row = ["table_records", "table_id, stored_at, actor, request_id", &values];
        log_records(&mut db, Subject::Table { table, seq: Seq(1) }, &[record], row).await;
    }

    let expected: Vec<_> = cases.iter().map(|(.., is_valid)| (!is_valid).then_some(Invalid)).collect();
    assert_eq!(read_reasons(&db).await, expected);
}

#[tokio::test]
async fn transfer_must_belong_to_its_wallet_and_have_a_valid_time() {
    // Each case has the wallet of the leaf, the wallet in the record, the time of the row, and the reason.
    let cases = [
        ("a", "a", 0, None),
        ("b", "other", 0, Some(Invalid)),
        ("c", "c", -1, Some(Changed)),
        ("d", "d", YEAR_10000 - 1, None),
        ("e", "e", YEAR_10000, Some(Changed)),
    ];
    let mut db = SignedDb::with_leaves(INTACT_LEAVES).await;

    for (logged, recorded, stored_at, _) in cases {
        let transfer = Transfer::for_wallet(&wallet_of(&player(recorded)), chips(1), TransferKind::Deposit);
        let record = WalletRecord { origin: Origin::default(), transfer, balance: chips(1) };
        let record = ChainedRecord::next(&Stream::Wallet(wallet_of(&player(logged))), Tip::default(), record.encode());
        let values = format!("'{logged}', {stored_at}, 1, '', ''");
        let row = ["wallet_records", "player, stored_at, amount, actor, request_id", &values];
        log_records(&mut db, Subject::Wallet { key: wallet_of(&player(logged)), seq: Seq(1) }, &[record], row).await;
    }

    assert_eq!(read_reasons(&db).await, cases.map(|(.., reason)| reason));
}
