//! Tests that an entry with unreadable records is reported as unreadable instead of being booked or skipped, and does
//! not stop the feed.

use prost::Message;
use razz_dealer::internal::engine::PlayerId;
use razz_dealer::internal::evidence::{Leaf, Subject};
use razz_dealer::internal::record::{Hash, Seq, Stream, chain};
use razz_dealer::pb::log_entry::Kind;
use razz_dealer::pb::{self, UnreadableReason as Reason};
use support::errors::reason;
use support::requests::{deposit, player};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wallet_of;

use super::{FeedReader, all_entries, append_leaves_sql, blob_literal, play_raked_hands, tamper, unknown_leaves};

support::on_both_stores!(
    damaged_record_affects_only_its_own_feed_entry,
    feed_does_not_mistake_a_tampered_record_for_a_newer_format,
    wallet_entries_include_their_currency
);

/// An SQL condition that selects the records of hand number `HAND`.
const HAND_CONDITION: &str = "hand = (SELECT hand FROM hands WHERE number = HAND)";

/// An SQL statement, and the stream, number and reason of the entry that it makes unreadable, if any.
type Damage = (&'static str, Option<(&'static str, i32, Reason)>);

/// `OF_1` to `OF_5` stand for [`HAND_CONDITION`] with that hand number.
#[rustfmt::skip]
const DAMAGE: [Damage; 10] = [
    ("DELETE FROM wallet_records WHERE player = 'player-1' AND seq = 1", Some(("player-1", 1, Reason::Missing))),
    ("UPDATE wallet_records SET bytes = (SELECT bytes FROM wallet_records WHERE player = 'player-2' AND seq = 2) \
      WHERE player = 'player-2' AND seq = 1", Some(("player-2", 1, Reason::Changed))),
    // The feed does not need the stored hash, so this record and the next remain readable.
    ("UPDATE wallet_records SET hash = (SELECT root FROM tlog_head) WHERE player = 'player-3' AND seq = 1", None),
    ("DELETE FROM table_records WHERE seq = 1", Some(("table", 1, Reason::Missing))),
    ("UPDATE table_records SET bytes = substr(bytes, 2) WHERE seq = 3", Some(("table", 3, Reason::Changed))),
    ("DELETE FROM hand_records WHERE OF_1", Some(("hand", 1, Reason::Missing))),
    ("DELETE FROM hand_records WHERE OF_2 AND seq = 2", Some(("hand", 2, Reason::Changed))),
    ("UPDATE hand_records SET bytes = substr(bytes, 2) WHERE OF_3 AND seq = 1", Some(("hand", 3, Reason::Changed))),
    ("UPDATE hand_records SET hash = (SELECT root FROM tlog_head) WHERE OF_4", None),
    // The store cannot return this row. Only SQLite lets the owner bypass the constraint on the hash's length.
    ("UPDATE hand_records SET hash = x'00' WHERE OF_5 AND seq = 1", Some(("hand", 5, Reason::Changed))),
];

/// Returns the stream, number and reason of `entry` if it is unreadable.
fn unreadable_details(entry: &pb::LogEntry) -> Option<(&str, i32, Reason)> {
    let Some(Kind::Unreadable(entry)) = &entry.kind else { return None };
    let stream = match (entry.hand_id.as_str(), entry.table_id.as_str()) {
        ("", "") => entry.player_id.as_str(),
        ("", _) => "table",
        _ => "hand",
    };
    Some((stream, entry.number, entry.reason()))
}

async fn damaged_record_affects_only_its_own_feed_entry(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    play_raked_hands(&mut server, 6).await;
    let intact = all_entries(&server).await;
    server.stop().await;

    let damage = if matches!(db, TestDb::Sqlite(_)) { &DAMAGE[..] } else { &DAMAGE[..DAMAGE.len() - 1] };
    let mut sql = damage.iter().map(|(sql, _)| *sql).collect::<Vec<_>>().join("; ");
    for number in 1..=5 {
        sql = sql.replace(&format!("OF_{number}"), &HAND_CONDITION.replace("HAND", &number.to_string()));
    }
    tamper(db, &sql).await;

    let server = TestServer::with_store(db.store().await).await;
    let entries = all_entries(&server).await;

    let mut found: Vec<_> = entries.iter().filter_map(unreadable_details).collect();
    let mut expected: Vec<_> = damage.iter().filter_map(|(_, entry)| *entry).collect();
    found.sort_unstable();
    expected.sort_unstable();
    assert_eq!((found, entries.len()), (expected, intact.len()));
    // Everything else about each entry is unchanged.
    for (entry, intact) in entries.iter().zip(intact) {
        let kind = if unreadable_details(entry).is_some() { entry.kind.clone() } else { intact.kind };
        assert_eq!(*entry, pb::LogEntry { kind, ..intact });
    }
    server.stop().await;
}

async fn feed_does_not_mistake_a_tampered_record_for_a_newer_format(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;

    let newer = pb::record::WalletRecord { format: 99, ..Default::default() }.encode_to_vec();
    let mut sql = Vec::new();
    let truncated_leaf = b"W\x01x".to_vec();
    let mut leaves = vec![truncated_leaf];
    leaves.extend(unknown_leaves(1));
    // Replace the record of each deposit, and append a second leaf that matches the new bytes.
    for (number, bytes) in [(1, &b"no record"[..]), (2, &newer)] {
        server.deposit(number, 5).await;
        let player = PlayerId::new(&player(number)).expect("an id");
        sql.push(format!("UPDATE wallet_records SET bytes = {} WHERE player = '{player}';", blob_literal(db, bytes)));
        let hash = chain(Hash::default(), &Stream::Wallet(wallet_of(&player)), Seq(1), bytes);
        leaves.push(Leaf { subject: Subject::Wallet { key: wallet_of(&player), seq: Seq(1) }, hash }.encode());
    }

    all_entries(&server).await;
    server.stop().await;
    tamper(db, &(sql.concat() + &append_leaves_sql(db, &leaves))).await;

    let server = TestServer::with_store(db.store().await).await;
    let (entries, end) = FeedReader::open(&server.client, "").await.expect("a stream").read_to_end().await;

    let expected = [
        // The deposits no longer match their original leaves.
        Some(("player-1", 1, Reason::Changed)),
        Some(("player-2", 1, Reason::Changed)),
        // The truncated leaf, the leaf of an unknown kind, and the leaf of "no record" follow.
        Some(("", 0, Reason::Invalid)),
        None,
        Some(("player-1", 1, Reason::Invalid)),
    ];
    let found: Vec<_> = entries.iter().map(unreadable_details).collect();
    assert_eq!(found, expected);
    // Only the newer record that matches its leaf ends the stream.
    assert_eq!((end.code(), reason(&end).as_str()), (tonic::Code::Unavailable, "RECORD_TOO_NEW"));
    server.stop().await;
}

async fn wallet_entries_include_their_currency(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    // Use the longest wallet key that a leaf can contain.
    let owner = "p".repeat(64);
    let currency = "z".repeat(40);
    for reference in ["lost", "hand 7"] {
        let player_id = owner.clone();
        let currency = currency.clone();
        let reference = reference.to_owned();
        let request = pb::DepositRequest { player_id, currency, reference, ..deposit(1, 5) };
        server.client.wallets.deposit(request).await.expect("a deposit");
    }

    all_entries(&server).await;
    server.stop().await;
    tamper(db, "DELETE FROM wallet_records WHERE seq = 1").await;

    let server = TestServer::with_store(db.store().await).await;
    let entries = all_entries(&server).await;

    let (Some(Kind::Unreadable(lost)), Some(Kind::Transfer(intact))) = (&entries[0].kind, &entries[1].kind) else {
        panic!("{entries:?}")
    };
    assert_eq!((&lost.player_id, &lost.currency, lost.number), (&owner, &currency, 1));
    assert_eq!((&intact.player_id, &intact.currency, intact.reference.as_str()), (&owner, &currency, "hand 7"));
    // The leaf's second byte is the length of the wallet key: 0x69 is 64 + 1 + 40.
    assert!(entries[1].leaf.starts_with(format!("W\x69{owner} {currency}").as_bytes()));
    server.stop().await;
}
