//! Tests forgeries in which the owner of the database changes records and recomputes their hashes. Replay and the card
//! proofs must still detect them (promises 4 and 5).

use std::path::Path;
use std::sync::Arc;

use razz_dealer::internal::audit::{Scope, check};
use razz_dealer::internal::engine::{DeckOrigin, Event, Opening, TableEvent};
use razz_dealer::internal::record::{
    ChainedRecord, HandRecord, HandStart, Hash, OpenDeck, Seq, Stream, TableRecord, Tip, WalletRecord,
};
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::{AuditReads, Store, TransferQuery, TransferScope};
use support::command::run;
use support::database::tamper;
use support::model::{chips, player, seat};
use support::wallet_of;

use super::command_and_rpc::assert_exit;
use super::played_db::{PlayedDb, TABLE, audit_file, findings_match};
use super::service::write_key_file;

/// A record to be forged. A hand record includes the number of its hand.
enum Record<'a> {
    Table(&'a mut TableRecord),
    Hand(u64, &'a mut HandRecord),
    Wallet(&'a mut WalletRecord),
}

type Forgery = fn(Record<'_>);

fn blob_literal(bytes: &[u8]) -> String {
    format!("x'{}'", bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat())
}

/// Applies `forgery` to every record of the table, its hands and one wallet, and recomputes their hash chains.
async fn forge(path: &Path, forgery: Forgery) {
    let store = SqliteStore::open(path).await.expect("a store");
    let wallet = player("p1-of-1");
    let records = store.table_records(TABLE, Seq(0), 1_000).await.expect("read");
    let hands = store.hands_of(TABLE, 0, 1_000).await.expect("read");
    let transfers = store
        .transfers(&TransferQuery::all(TransferScope::wallet(wallet_of(&wallet))), None, 1_000)
        .await
        .expect("read");
    store.close().await;

    let mut sql = Vec::new();
    let mut write = |stream: &Stream, tip: &mut Tip, bytes: Vec<u8>| {
        let record = ChainedRecord::next(stream, *tip, bytes);
        let (table, row) = match stream {
            Stream::Table(table) => ("table_records", format!("table_id = {}", blob_literal(&table.0))),
            Stream::Hand(hand) => ("hand_records", format!("hand = {}", blob_literal(&hand.0))),
            Stream::Wallet(player) => ("wallet_records", format!("player = '{player}'")),
        };
        let bytes = blob_literal(&record.bytes);
        let hash = blob_literal(&record.hash.0);
        let seq = record.seq.0;
        sql.push(format!("UPDATE {table} SET bytes = {bytes}, hash = {hash} WHERE {row} AND seq = {seq}"));
        *tip = record.tip();
    };

    let mut tip = Tip::default();
    let mut tips = vec![Tip::default()];
    for stored in records {
        let mut record = TableRecord::decode(&stored.record.bytes).expect("a record");
        forgery(Record::Table(&mut record));
        write(&Stream::Table(TABLE), &mut tip, record.encode());
        tips.push(tip);
    }

    let mut last_hand = Hash::default();
    let mut last_hash = Hash::default();
    for hand in hands {
        let mut tip = Tip::default();
        for stored in hand.records {
            let mut record = HandRecord::decode(&stored.record.bytes).expect("a record");
            if let Some(start) = &mut record.start {
                start.table_tip = tips[usize::try_from(start.table_tip.seq.0).expect("small")];
                start.previous_hand = last_hand;
            }
            forgery(Record::Hand(hand.number, &mut record));
            write(&Stream::Hand(hand.id), &mut tip, record.encode());
        }
        last_hand = tip.hash;
        last_hash = if hand.results.is_empty() { last_hash } else { tip.hash };
    }

    let mut wallet_tip = Tip::default();
    for transfer in transfers {
        let mut record = WalletRecord::decode(&transfer.stored.record.bytes).expect("a record");
        forgery(Record::Wallet(&mut record));
        write(&Stream::Wallet(wallet_of(&wallet)), &mut wallet_tip, record.encode());
    }

    let hash = blob_literal(&tip.hash.0);
    let last_hash = blob_literal(&last_hash.0);
    let wallet_tip = blob_literal(&wallet_tip.hash.0);
    sql.push(format!("UPDATE tables SET hash = {hash}, last_hash = {last_hash} WHERE id = {}", blob_literal(&TABLE.0)));
    sql.push(format!("UPDATE wallets SET hash = {wallet_tip} WHERE player = '{wallet}'"));
    tamper(path, &sql.join("; ")).await;
}

/// Returns the `Opening` in `record`, if it is the first record of a hand.
fn opening_mut(record: &mut HandRecord) -> Option<&mut Opening> {
    match record.events.first_mut() {
        Some(Event::HandOpened(opening)) => Some(Arc::make_mut(opening)),
        _ => None,
    }
}

fn is_settlement(record: &HandRecord) -> bool {
    record.events.iter().any(|event| matches!(event, Event::HandSettled { .. }))
}

/// Forges `record` as if the table had always had `open_decks` set, and the second hand had revealed `seed`.
fn forge_open_deck(record: Record<'_>, seed: u8) {
    match record {
        Record::Table(record) => record.state.settings.hand.open_decks = true,
        Record::Hand(number, record) => {
            if let Some(opening) = opening_mut(record) {
                opening.settings.open_decks = true;
            }
            if number == 2 && is_settlement(record) {
                record.proof.deck = Some(OpenDeck::Seed([seed; 32]));
            }
        }
        Record::Wallet(_) => {}
    }
}

/// Applies `change` if `record` belongs to hand `number`.
fn edit_hand(number: u64, record: Record<'_>, change: impl FnOnce(&mut HandRecord)) {
    match record {
        Record::Hand(found, record) if found == number => change(record),
        _ => {}
    }
}

/// Applies `change` to the `Opening` of hand `number`.
fn edit_opening(number: u64, record: Record<'_>, change: impl FnOnce(&mut Opening)) {
    edit_hand(number, record, |record| {
        if let Some(opening) = opening_mut(record) {
            change(opening);
        }
    });
}

/// Applies `change` to the `HandStart` that links hand `number` to its table and to the previous hand.
fn edit_start(number: u64, record: Record<'_>, change: impl FnOnce(&mut HandStart)) {
    edit_hand(number, record, |record| {
        if let Some(start) = &mut record.start {
            change(start);
        }
    });
}

/// Applies `change` to the nodes of the card proof that ends play in the first hand.
fn edit_proof(record: Record<'_>, change: impl FnOnce(&mut Vec<[u8; 32]>)) {
    edit_hand(1, record, |record| {
        if !record.proof.nodes.is_empty() {
            change(&mut record.proof.nodes);
        }
    });
}

/// Applies `change` if `record` is the table record with the request ID `request`.
fn edit_table(request: &str, record: Record<'_>, change: impl FnOnce(&mut TableRecord)) {
    match record {
        Record::Table(record) if record.origin.request_id == request => change(record),
        _ => {}
    }
}

/// Applies `change` if `record` is the wallet record with the request ID `request`.
fn edit_wallet(request: &str, record: Record<'_>, change: impl FnOnce(&mut WalletRecord)) {
    match record {
        Record::Wallet(record) if record.origin.request_id == request => change(record),
        _ => {}
    }
}

/// A description of the forgery, the function that applies it, and all expected findings.
type Case = (&'static str, Forgery, &'static [&'static str]);

const WRONG_PROOF: &[&str] = &["replay: hand H1, record *: the proof of the cards does not hold: *"];

const CARD_FORGERIES: &[Case] = &[
    ("nothing", |_| {}, &[]),
    ("the commitment", |record| edit_opening(1, record, |opening| opening.bond.root[5] ^= 1), WRONG_PROOF),
    (
        "salts",
        |record| edit_hand(1, record, |record| record.proof.salts.iter_mut().for_each(|salt| salt[0] ^= 1)),
        WRONG_PROOF,
    ),
    ("a node of the proof", |record| edit_proof(record, |nodes| nodes[0][0] ^= 1), WRONG_PROOF),
    ("a shorter proof", |record| edit_proof(record, |nodes| nodes.truncate(1)), WRONG_PROOF),
    (
        "no proof",
        |record| edit_proof(record, Vec::clear),
        &["replay: hand H1, record *: the play ends without the proof*"],
    ),
    (
        "a proof of an open hand",
        |record| edit_hand(4, record, |record| record.proof.nodes.push([1; 32])),
        &[
            "replay: hand H4, record 1: it has a proof of the cards, but it does not end the play",
            "replay: hand H4, record 2: it has a proof of the cards, but it does not end the play",
        ],
    ),
    (
        "a deck that the settings do not open",
        |record| edit_hand(4, record, |record| record.proof.deck = Some(OpenDeck::Seed([4; 32]))),
        &[
            "replay: hand H4, record 1: it opens the deck, but the settings do not",
            "replay: hand H4, record 2: it opens the deck, but the settings do not",
        ],
    ),
    ("an open deck", |record| forge_open_deck(record, 2), &[]),
    (
        "an open deck of another seed",
        |record| forge_open_deck(record, 3),
        &["replay: hand H2, record *: the proof of the cards does not hold: *"],
    ),
];

const GAME_FORGERIES: &[Case] = &[
    (
        "what a player won",
        |record| {
            edit_hand(1, record, |record| {
                if let Some(Event::HandSettled { stacks, .. }) = record.events.last_mut() {
                    stacks[0].1 += chips(1);
                }
            });
        },
        &["replay: hand H1, record *: HandSettled has wrong amounts or cards*"],
    ),
    (
        "the stack of a player",
        |record| edit_opening(3, record, |opening| opening.dealt_in[0].stack += chips(1)),
        // Replay continues with the forged stack, so the next hand does not match either.
        &[
            "replay: hand H3, record 1: HandOpened does not fit the seats of the table",
            "replay: hand H4, record 1: HandOpened does not fit the seats of the table",
        ],
    ),
    (
        "the hand before",
        |record| edit_start(2, record, |start| start.previous_hand = Hash::default()),
        &["record: hand H2, record 1: it does not continue the chain of the hand before"],
    ),
    (
        "the table of a hand",
        |record| edit_start(2, record, |start| start.table_tip.hash = Hash::default()),
        &["replay: hand H2, record 1: it does not begin with the latest record of its table"],
    ),
];

const CHIP_FORGERIES: &[Case] = &[
    (
        "a buy-in",
        |record| {
            edit_table("add", record, |record| {
                if let TableEvent::ChipsAdded { chips: added, .. } = &mut record.event {
                    *added += chips(1);
                }
            });
        },
        &[
            "record: table T, record 7: its transfer is 60 from p1-of-1 to seat 1 *, replay gives 61 from p1-of-1 *",
            "balance: table T: the balance of seat 1 is *",
            "balance: table T: the bank is *",
        ],
    ),
    (
        "the player of a seat",
        |record| {
            edit_table("add", record, |record| {
                record.state.seats[seat(2)].as_mut().expect("somebody").player = player("thief");
            });
        },
        &[
            "replay: table T, record 7: the table in it is not the one that its event leads to",
            "record: table T: the player of seat 2 is p2-of-1, replay gives thief",
        ],
    ),
    (
        "who asked",
        |record| edit_table("add", record, |record| record.origin.actor = "thief".into()),
        &[
            "record: table T, record 7: the actor in its row is tester, replay gives thief",
            "replay: table T, record 7: the record of its transfer names another request",
        ],
    ),
    (
        "a balance",
        |record| edit_wallet("add", record, |record| record.balance += chips(1)),
        &["replay: wallet of p1-of-1, record 4: balance is 41, replay gives 40"],
    ),
    (
        "a deposit",
        |record| edit_wallet("more", record, |record| record.transfer.chips += chips(1)),
        &["replay: wallet of p1-of-1, record 3: balance is 100, replay gives 101"],
    ),
];

/// Audits the file and returns only the findings about records. Findings about the log are ignored, because a careful
/// forger would rehash the log too.
async fn record_findings(played: &PlayedDb, path: &Path, scope: &Scope) -> Vec<String> {
    let store = SqliteStore::open(path).await.expect("a store");
    let (report, ended) = check(&store, scope, &mut |_| {}).await;
    store.close().await;
    ended.expect("a whole audit");
    played.names.describe(&report.records.findings)
}

/// Forges the fourth hand, because it is still open and so has no leaf in the log.
#[tokio::test(flavor = "multi_thread")]
async fn hand_marked_as_scripted_is_counted_in_summary() {
    let played = PlayedDb::new().await;
    let path = played.copy();
    forge(&path, |record| edit_opening(4, record, |opening| opening.bond.origin = DeckOrigin::Scripted)).await;
    let url = format!("sqlite:{}", path.display());
    let keys = write_key_file(path.parent().expect("a folder"));
    let reconcile = |more: &[&str]| run(&[&["reconcile", "--database", &url], more].concat());

    assert_exit(&reconcile(&[]), 0, &["\nnot random: 1 hand with a scripted deck\n"]);
    assert_exit(&reconcile(&["--json"]), 0, &[r#""scripted_hands":1"#]);
    assert_exit(
        &reconcile(&["--key-file", &keys]),
        1,
        &["it comes from a seed, but the first record calls it scripted"],
    );
}

/// If the time in a hand's ID were wrong, the hand would be missing from the list of hands for its day.
#[tokio::test(flavor = "multi_thread")]
async fn hand_id_with_a_wrong_timestamp_is_a_finding() {
    const DAY_US: i64 = 86_400_000_000;
    let played = PlayedDb::new().await;
    let a_day_later = format!("UPDATE hand_records SET stored_at = stored_at + {DAY_US} WHERE hand = :H4");
    let path = played.damaged_copy(&a_day_later).await;
    forge(&path, |record| edit_hand(4, record, |record| record.origin.at.0 += DAY_US)).await;

    // The finding gives about 86,400 seconds.
    let findings = played.names.describe(&audit_file(&path, None).await.findings);
    assert!(findings_match(&findings, &["time: hand H4: its time is 864"]), "{findings:?}");

    // A first record that is older than the ID is a finding too, because no stall can explain it.
    let path = played.copy();
    forge(&path, |record| edit_hand(4, record, |record| record.origin.at.0 -= DAY_US)).await;
    let findings = played.names.describe(&audit_file(&path, None).await.findings);
    assert!(findings_match(&findings, &["time: hand H4: its time is 864"]), "{findings:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn forged_records_with_valid_hashes_are_detected() {
    let played = PlayedDb::new().await;

    for (name, forgery, expected) in [CARD_FORGERIES, GAME_FORGERIES, CHIP_FORGERIES].concat() {
        let path = played.copy();
        forge(&path, forgery).await;
        let findings = record_findings(&played, &path, &Scope::default()).await;
        assert!(findings_match(&findings, expected), "{name}\nleads to {findings:#?}\nand not to {expected:#?}");
    }
}

/// The dealer calls for a player who has timed out. Each event is legal, but the engine would have folded.
#[tokio::test(flavor = "multi_thread")]
async fn audit_with_keys_detects_wrong_action_after_timeout() {
    let played = PlayedDb::new().await;
    let path = played.copy();
    let scope = Scope { keys: Some(support::test_dealer::sealing_key(1).into()), ..Scope::default() };
    assert_eq!(record_findings(&played, &path, &scope).await, [""; 0]);

    let forgery: Forgery = |record| {
        edit_hand(2, record, |record| {
            if let [Event::Called { seat, .. }] = record.events[..] {
                record.events.insert(0, Event::TimedOut { seat, away: false });
            }
        });
    };
    forge(&path, forgery).await;

    let findings = record_findings(&played, &path, &scope).await;

    let expected = [
        "replay: hand H2, record *: after this time-out, the action must be fold",
        "replay: hand H2, record *: seat * calls *, but by the rules seat * folds",
    ];
    assert!(findings_match(&findings, &expected), "{findings:#?}");
}
