//! Tests that the feed delivers every entry exactly once and in order, and agrees with the list calls.

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{PLAYER, RequestContext};
use razz_dealer::internal::engine::{PlayerId, TableCommand};
use razz_dealer::internal::identity::Role;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::pb::log_entry::Kind;
use razz_dealer::pb::{self, TableChangeType as Type};
use support::command::OutputWithTimeout;
use support::database;
use support::fleet::{Fleet, shut_down};
use support::requests::{self as ask, TABLE, player};
use support::test_dealer::{TestDb, context};
use support::test_server::TestServer;

use super::{
    FeedReader, all_entries, append_leaves_sql, log_size, play_raked_hands, superuser_url, tamper, unknown_leaves,
    without_actors,
};
use crate::identity::auth_server::AuthServer;

support::on_both_stores!(
    feed_delivers_each_entry_once_and_resumes_anywhere: slow,
    feed_includes_records_that_predate_the_log,
);

fn table_changes(entries: &[pb::LogEntry]) -> Vec<&pb::TableChange> {
    let kinds = entries.iter().filter_map(|entry| entry.kind.as_ref());
    kinds.filter_map(|kind| if let Kind::TableChange(change) = kind { Some(change) } else { None }).collect()
}

async fn assert_has_only_shown_lows(client: &mut Client, summary: &pb::HandSummary) {
    let hand = client.dealer.get_hand(ask::get_hand(&summary.hand_id, "")).await.expect("a hand").into_inner().hand;
    let hand = hand.expect("a hand");

    for (listed, player) in summary.players.iter().zip(&hand.players) {
        let is_shown = hand.status() == pb::HandStatus::Settled && player.status() == pb::HandPlayerStatus::Shown;
        let expected = if is_shown { (player.best_hand.as_str(), player.low_rank) } else { ("", 0) };
        assert_eq!((listed.best_hand.as_str(), listed.low_rank), expected);
        assert_eq!(listed.low_rank > 0, !listed.best_hand.is_empty());
    }
    let best = summary.players.iter().filter(|it| it.low_rank > 0).min_by_key(|it| it.low_rank);
    assert!(best.is_none_or(|best| best.won > 0), "{summary:?}");
}

/// Asserts that the hands, transfers and table changes in `entries` match what `ListHands`, `ListTransfers` and
/// `GetTable` return.
async fn assert_equals_lists(mut client: Client, entries: &[pb::LogEntry]) {
    assert!(entries.iter().map(|entry| entry.index).eq((0..).take(entries.len())));
    let mut hands = Vec::new();
    let mut transfers = Vec::new();
    for kind in entries.iter().filter_map(|entry| entry.kind.clone()) {
        match kind {
            Kind::Hand(hand) => hands.push(hand),
            Kind::Transfer(transfer) => transfers.push(transfer),
            Kind::TableChange(_) => {}
            Kind::Unreadable(entry) => panic!("{entry:?}"),
        }
    }

    let list = pb::ListHandsRequest { page_size: 1000, ..pb::ListHandsRequest::default() };
    let mut listed = client.histories.list_hands(list).await.expect("a list").into_inner().hands;
    listed.retain(|hand| hand.end_time.is_some());
    assert!(listed.iter().any(|hand| hand.result.contains(" with ")), "some hand is won at the showdown");

    // The sorts are stable, so each stream's entries stay in feed order.
    listed.sort_by_key(|hand| (hand.table_id.clone(), hand.hand_number));
    hands.sort_by_key(|hand| hand.table_id.clone());
    assert_eq!(hands, listed);
    for summary in &hands {
        assert_has_only_shown_lows(&mut client, summary).await;
    }

    transfers.sort_by_key(|transfer| transfer.player_id.clone());
    let mut listed = Vec::new();
    for player_id in transfers.iter().map(|transfer| transfer.player_id.clone()).collect::<BTreeSet<_>>() {
        let list = pb::ListTransfersRequest { player_id, oldest_first: true, page_size: 1000, ..Default::default() };
        listed.extend(client.wallets.list_transfers(list).await.expect("a list").into_inner().transfers);
    }
    assert_eq!(transfers, listed);

    let changes = table_changes(entries);
    for table_id in changes.iter().map(|change| &change.table_id).collect::<BTreeSet<_>>() {
        let table = client.tables.get_table(ask::get_table(table_id)).await.expect("a table").into_inner().table;
        let table = table.expect("a table");
        let table_entries = changes.iter().filter(|change| change.table_id == *table_id);
        assert!(table_entries.clone().map(|change| change.seq).eq(1..=table.seq), "{table_id}");
        assert_eq!(table_entries.rev().find_map(|change| change.settings.clone()), table.settings);
    }
}

/// Makes every kind of table change that needs no timer, and voids a hand.
async fn make_every_table_change(server: &mut TestServer) {
    server
        .update_table(pb::TableSettings { display_name: "Rio".into(), ..Default::default() }, &["display_name"])
        .await;
    let mut client = server.client.clone();
    client.tables.add_chips(ask::add_chips(1, 7)).await.expect("chips");
    client.tables.sit_out(ask::sit_out(2)).await.expect("out");
    client.tables.sit_in(ask::sit_in(2)).await.expect("in");
    for connected in [Some(false), Some(true)] {
        let table_id = TABLE.to_owned();
        let player_id = player(3);
        let request_id = ask::fresh_id();
        let set = pb::SetConnectedRequest { table_id, player_id, connected, request_id };
        client.tables.set_connected(set).await.expect("set");
    }
    client.fairness.set_card_key(ask::set_card_key(1, &[9; 32])).await.expect("a key");

    let hand = server.deal().await;
    client.tables.leave_seat(pb::LeaveSeatRequest { after_hand: true, ..ask::leave_seat(1) }).await.expect("removed");
    let table = TableId(uuid::Uuid::parse_str(TABLE).expect("an id").into_bytes());
    let leave = TableCommand::LeaveSeat { player: PlayerId::new(&player(2)).expect("an id"), after_hand: true };
    let player_context = RequestContext { actor: format!("{PLAYER}{}", player(2)), ..context() };
    server.dealer.change_table(table, leave, &player_context).await.expect("leaves");
    client.dealer.void_hand(ask::void(&hand.hand_id, "a misdeal")).await.expect("voided");

    client.audits.open_deck(ask::open_deck(&hand.hand_id)).await.expect("opened");
    client.wallets.collect_rake(ask::collect_rake()).await.expect("collected");
    for seated in server.table().await.players {
        client.tables.leave_seat(ask::leave_seat(seated.seat)).await.expect("left");
    }
    client.wallets.withdraw(ask::withdraw(3, 5)).await.expect("paid");
    client.tables.close_table(ask::close_table()).await.expect("closed");
}

async fn feed_delivers_each_entry_once_and_resumes_anywhere(db: &TestDb) {
    // Pad the log so that the entries from play span the end of the first tile.
    const PADDING: usize = 240;
    db.store().await.close().await;
    tamper(db, &append_leaves_sql(db, &unknown_leaves(PADDING as u64))).await;
    let mut server = TestServer::with_store(db.store().await).await;
    let mut live = FeedReader::open(&server.client, "").await.expect("a stream");
    let mut entries = Vec::new();

    play_raked_hands(&mut server, 4).await;
    entries.extend(live.read_until(log_size(&server).await).await);
    make_every_table_change(&mut server).await;
    let size = log_size(&server).await;
    entries.extend(live.read_until(size).await);

    assert_eq!(entries, all_entries(&server).await);
    assert!(entries[..PADDING].iter().map(|entry| &entry.leaf).eq(&unknown_leaves(PADDING as u64)));
    assert_eq!(entries.iter().filter(|entry| entry.kind.is_none()).count(), PADDING);
    assert_equals_lists(server.client.clone(), &entries).await;

    let changes = table_changes(&entries);
    let actual: Vec<_> = changes.iter().map(|change| (change.r#type(), change.seat)).collect();
    #[rustfmt::skip]
    assert_eq!(actual, [
        (Type::Created, 0), (Type::SeatTaken, 1), (Type::SeatTaken, 2), (Type::SeatTaken, 3),
        (Type::SettingsChanged, 0), (Type::ChipsAdded, 1), (Type::SatOut, 2), (Type::SatIn, 2),
        (Type::Disconnected, 3), (Type::Reconnected, 3), (Type::CardKeySet, 1), (Type::Removed, 1),
        (Type::LeavesAfterHand, 2), (Type::DeckOpened, 0), (Type::RakeCollected, 0),
        (Type::SeatLeft, 1), (Type::SeatLeft, 2), (Type::SeatLeft, 3), (Type::Closed, 0),
    ]);
    assert!(changes.iter().all(|change| change.seat == 0 || change.player_id == player(change.seat)));

    // Resume after the padding, and after each later entry but the last.
    for (at, entry) in entries.iter().enumerate().take(entries.len() - 1).skip(PADDING - 1) {
        let mut resumed = FeedReader::open(&server.client, &entry.resume_token).await.expect("a stream");
        assert_eq!(resumed.read_until(size).await, entries[at + 1..], "after entry {at}");
    }

    drop(live);
    server.stop().await;
}

/// The feed must work although this dealer does not have the key to the old decks.
async fn feed_includes_records_that_predate_the_log(db: &TestDb) {
    let unpack = |file: &str| {
        let file = support::root().join("tests/compat/releases/00c8bfa").join(file);
        Command::new("gzip").arg("-dc").arg(file).output_with_timeout().expect("gzip").stdout
    };

    let store = if let TestDb::Postgres(fleet) = db {
        let url = superuser_url(&fleet.database);
        let dump = unpack("postgres/database.sql.gz");
        database::run(&url, "DROP SCHEMA public CASCADE; CREATE SCHEMA public").await;
        database::run(&url, str::from_utf8(&dump).expect("SQL")).await;
        assert_eq!(support::command::run(&["migrate", "--finish", "--database", &url]).code, Some(0));
        Arc::new(PostgresStore::open(PostgresSettings::new(&url)).await.expect("a store"))
    } else {
        std::fs::write(db.url(), unpack("sqlite/database.db.gz")).expect("written");
        db.store().await
    };
    let mut server = TestServer::with_store(store).await;

    let old = all_entries(&server).await;
    server.deposit(1, 5).await;
    let entries = all_entries(&server).await;

    assert_eq!(entries[..entries.len() - 1], old);
    assert!(entries.iter().all(|entry| entry.kind.is_some()));
    assert_equals_lists(server.client.clone(), &entries).await;
    server.stop().await;
}

/// Each resume token is used immediately at the other dealer, which usually has not seen that head yet.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn feed_reader_can_switch_dealers_at_any_entry() {
    let fleet = Fleet::create().await;
    let mut dealers = fleet.start_members(2, 11).await;
    play_raked_hands(&mut dealers[0], 4).await;
    let mut entries = all_entries(&dealers[1]).await;

    // The turns cover each combination of reading and writing dealer twice.
    for turn in 0..8 {
        let (reading, writing) = (turn % 2, turn / 2 % 2);
        let token = entries.last().expect("an entry").resume_token.clone();
        let mut reader = FeedReader::open(&dealers[reading].client, &token).await.expect("a valid token");
        dealers[writing].deposit(1, 5).await;
        entries.extend(reader.read_until(log_size(&dealers[reading]).await).await);
    }

    for dealer in &dealers {
        assert_eq!(all_entries(dealer).await, entries);
    }
    assert_equals_lists(dealers[0].client.clone(), &entries).await;
    shut_down(dealers).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn feed_shows_deck_opening_details_only_to_auditors() {
    let server = AuthServer::start().await;
    let hand = server.deal().await;
    let mut staff = server.client(&[Role::Operator, Role::Auditor], "board").await;
    staff.dealer.void_hand(ask::void(&hand.hand_id, "a misdeal")).await.expect("voided");
    for (quiet, request_id) in [(false, "case-1".to_owned()), (true, "case-2".to_owned())] {
        let open = pb::OpenDeckRequest { quiet, request_id, ..ask::open_deck(&hand.hand_id) };
        staff.audits.open_deck(open).await.expect("opened");
    }

    let size = log_size(&server).await;
    let read = async |role| {
        let client = server.client(&[role], "reader").await;
        FeedReader::open(&client, "").await.expect("a stream").read_until(size).await
    };

    // An auditor sees both openings. `take` leaves the quiet one's entry empty, as the other roles must see it.
    let mut expected = read(Role::Auditor).await;
    let [.., open, quiet] = &mut expected[..] else { panic!("too few entries") };
    let (Some(Kind::TableChange(open)), Some(Kind::TableChange(hidden))) = (&mut open.kind, quiet.kind.take()) else {
        panic!("an auditor gets both openings");
    };
    for (change, is_quiet, id) in [(&*open, false, "case-1"), (&hidden, true, "case-2")] {
        let actual = (change.r#type(), change.hand_number, change.quiet, &*change.request_id);
        assert_eq!(actual, (Type::DeckOpened, 1, is_quiet, id));
        assert_eq!((&*change.opened_by, &*change.reason), ("board", "a complaint"));
    }

    // They get the public opening without its details.
    (open.opened_by, open.reason, open.request_id, open.actor) = Default::default();
    assert_eq!(read(Role::Operator).await, expected);
    assert_eq!(read(Role::Platform).await, without_actors(expected));

    drop(staff);
    server.stop().await;
}
