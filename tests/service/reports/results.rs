//! Tests display names, tournaments, paging and long periods in `ListResults`. `compare::check_all_reports` checks the
//! results of a whole room.

use razz_dealer::internal::engine::{Currency, Micros, PlayerId};
use razz_dealer::internal::evidence::Head;
use razz_dealer::internal::ledger::{HandId, Seq, TableId};
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::reports::quick_losses::QuickLossFinder;
use razz_dealer::internal::reports::{Period, Snapshot, count};
use razz_dealer::internal::store::reports::{Batch, SeatChange, SeatRow, Stamp};
use razz_dealer::pb;
use support::errors::reason;
use support::requests::{self as ask, ONE_HOUR, STAKES, TABLE};
use support::room::Plan;
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::compare::{ALL_TIME, check_results, timestamp, wait_for_reports};
use super::expected::{Expected, micros};
use super::room::{Room, TABLES};
use super::updates::report_store;

support::on_both_stores!(
    closed_tournament_table_keeps_results_and_display_names,
    results_are_consistent_across_pages: slow,
    reports_read_in_several_slices_count_each_row_exactly_once,
);

const OTHER: &str = "0198c0de-0000-7000-8000-0000000000ff";

async fn deposit_and_sit(server: &mut TestServer, table: &str, number: i32, name: &str) {
    let deposit = pb::DepositRequest { currency: "cup".into(), ..ask::deposit(number, 500) };
    server.client.wallets.deposit(deposit).await.expect("a deposit");
    let seat = pb::TakeSeatRequest { table_id: table.into(), display_name: name.into(), ..ask::take_seat(number, 500) };
    server.client.tables.take_seat(seat).await.expect("a seat");
}

async fn closed_tournament_table_keeps_results_and_display_names(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    let usual = ask::settings(pb::RulesPreset::Club);
    let mut cup = pb::TableSettings { stakes: None, currency: "cup".into(), time_to_act: ONE_HOUR, ..usual };
    let tournament = cup.tournament.get_or_insert_default();
    tournament.start_time = Some(timestamp(1_700_000_000_000_000));
    tournament.levels.push(pb::Level { stakes: STAKES, duration: ONE_HOUR });
    server.create_table(cup.clone()).await;
    let names = ["=1+1, \"<b>\"", "'; DROP TABLE hands; --", "", "שרה 🂡"];
    for (number, name) in (1..).zip(names) {
        deposit_and_sit(&mut server, TABLE, number, name).await;
    }

    // Play one hand, and close the table.
    let hand = server.deal().await;
    let end = micros(server.play_out(hand).await.end_time);
    for number in 1..=4 {
        server.client.tables.leave_seat(ask::leave_seat(number)).await.expect("left");
    }
    server.client.tables.close_table(ask::close_table()).await.expect("closed");

    // The results of a second table can be requested only once it exists, and only in its currency.
    let mut request = pb::ListResultsRequest { table_id: OTHER.into(), ..Default::default() };
    let error = server.client.reports.list_results(request.clone()).await.expect_err("no such table");
    assert_eq!((error.code(), &*reason(&error)), (tonic::Code::NotFound, "TABLE_NOT_FOUND"));
    server.client.tables.create_table(ask::create(OTHER, cup)).await.expect("a table");
    request.currency = "eur".into();
    let error = server.client.reports.list_results(request).await.expect_err("another currency");
    assert!(error.message().contains("the currency of the table"), "{error}");

    // Player 1 moves there under a new name.
    deposit_and_sit(&mut server, OTHER, 1, "Moved").await;

    wait_for_reports(&mut server.client).await;
    let expected = Expected::read(&mut server.client, "cup").await;
    // Each case has a period, a table (empty for all), and the names in the results.
    let cases: [(_, _, &[&str]); _] = [
        (ALL_TIME, TABLE, &names),
        (ALL_TIME, OTHER, &["Moved"]),
        (ALL_TIME, "", &["Moved", names[1], names[2], names[3]]),
        (0..end, "", &names),
        (end..end + 1, "", &names),
        (end + 1..i64::MAX, TABLE, &names),
        (end..end, "", &[]),
    ];
    for (period, table, names) in cases {
        assert_eq!(check_results(&mut server.client, &expected, &period, table).await, names, "{period:?} {table}");
    }
}

async fn results_are_consistent_across_pages(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    let mut room = Room::open(server.client.clone(), 2).await;
    room.play(1).await;
    wait_for_reports(&mut room.client).await;

    let mut fetch_page = async |table: &str, page_size, token: &str| {
        let table_id = table.to_owned();
        let page_token = token.to_owned();
        let request = pb::ListResultsRequest { table_id, page_size, page_token, ..Default::default() };
        server.client.reports.list_results(request).await.expect("a page").into_inner()
    };

    // The first page has one row, so its token must lead to all other rows. A page size of 0 selects the default.
    let mut rest = fetch_page("", 0, "").await;
    let token = fetch_page("", 1, "").await.next_page_token;
    rest.results.remove(0);

    // Request the first page of a different query, to evict these results from the dealer's cache.
    fetch_page(TABLES[0].0, 1, "").await;
    assert_eq!(fetch_page("", 0, &token).await, rest);

    // Later hands change a new query, but not the rest of this one.
    room.play(1).await;
    wait_for_reports(&mut room.client).await;
    assert!(fetch_page("", 1, "").await.hand_count > rest.hand_count);
    assert_eq!(fetch_page("", 0, &token).await, rest);
}

async fn reports_read_in_several_slices_count_each_row_exactly_once(db: &TestDb) {
    const ROWS: u64 = 9_000;
    let plan = Plan { seed: 3, players: 8, hands: 50, pairs: Vec::new(), shared_hands: 0, cheating: 0.0 };
    let mut hands = plan.simulate_hands().map(|(hand, events)| Facts::from_hand(&hand, &events));
    let facts = hands.find(|it| it.chip_flows().any(|flow| flow.chips > it.small_bet)).expect("a large pot");
    let loser = facts.players().min_by_key(|id| facts.gain_and_rake_of(id)).expect("a player");

    let currency = Currency::default();
    let table = TableId([0; 16]);
    let mut batch = Batch::default();
    let mut finder = QuickLossFinder::default();
    // Seven rows share each key. The first slice ends among the seat rows, and the second among the hand rows.
    for index in 0..ROWS {
        let stamp = Stamp { index, at: Micros(index.cast_signed() / 7), table, table_seq: Seq(index / 7) };
        if index < ROWS / 2 && index % 100 != 0 {
            let row = SeatRow { stamp, change: SeatChange::Taken, chips: 1 };
            batch.seats.push((currency.clone(), PlayerId::new(loser).expect("an id"), row));
            finder.add_seat_change(stamp.at, table, loser, row.change, row.chips);
        } else {
            let id = HandId(u128::from(index).to_be_bytes());
            count::add_settled_hand(&mut batch, &currency, stamp, id, index, &facts);
            finder.add_hand(stamp.at, table, id, &facts);
        }
    }

    let opened = db.store().await;
    let store = report_store(&*opened);
    let cursor = store.report_cursor().await.expect("a cursor");
    assert_eq!(store.add_batch(&cursor, Head { size: ROWS, ..cursor.head }, &batch).await, Ok(true));

    let snapshot = Snapshot::load(store, 0).await.expect("a snapshot");
    let always = Period::new(None, None);
    for table in [None, Some(table)] {
        let total =
            snapshot.results(&snapshot.build_selection(&currency, table, &always)).await.expect("results").total;
        // Each half has 4,500 rows. The first half is buy-ins of one chip, except for 45 hands.
        assert_eq!((total.played.hands, total.bought_in), (4_500 + 45, 4_500 - 45));
        assert_eq!(total.result + total.played.rake, 0);
    }

    let found = snapshot.quick_losses(&currency, &always).await.expect("a list");
    assert_eq!((found.losses.len(), found), (1, finder.finish()));
}
