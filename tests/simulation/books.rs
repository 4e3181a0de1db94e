//! Compares the books, statements and balances of random periods with an independent sum of a simulation's records.
//!
//! The in-memory store has no reports. The run's commits are therefore repeated in a real database, with their times.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Event;
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{Purpose, TransferKind};
use razz_dealer::internal::record::{HandRecord, WalletRecord};
use razz_dealer::pb;
use support::test_dealer::{TestDb, player};
use support::test_server::TestServer;
use support::wait::eventually;
use support::{command, wallet_of};

use crate::fleet::STEP;
use crate::internal_payments::{MAX_STEPS, run_cashier};
use crate::memory::{Data, MemoryStore};
use crate::{simulate, start_all_tables};

support::on_both_stores!(books_of_random_periods_equal_the_sum_of_the_records: slow);

const HOUR: i64 = 3_600_000_000;
/// Play begins on 24 October 2025, two days before summer time ends in Berlin.
const START: i64 = 1_761_264_000_000_000;
const ZONES: [&str; 3] = ["Europe/Berlin", "America/New_York", "Asia/Kathmandu"];
const RECORDS: u64 = 3_000;
/// How many seeds are tried for a run that has every case.
const MAX_RUNS: usize = 20;
const PERIODS_PER_CURRENCY: usize = 12;
const REPLAYS_PER_CURRENCY: usize = 3;

/// What one record did to one player's chips.
#[derive(Clone, Default)]
struct Entry {
    at: i64,
    currency: String,
    player: String,
    payment: i64,
    /// The purpose of an internal payment, on the side that its request names.
    purpose: Option<Purpose>,
    wallet: i64,
    seat: i64,
    collected: i64,
    result: i64,
    rake: i64,
}

async fn books_of_random_periods_equal_the_sum_of_the_records(db: &TestDb) {
    let seed = crate::number_from_env("RAZZ_SIMULATION_SEED").unwrap_or(1);
    let mut runs = (seed..).take(MAX_RUNS).map(play_for_days);
    let run = std::thread::spawn(move || runs.find(|run| has_voided_and_open_hands(&run.data())));
    let run = run.join().expect("the runs").expect("a run with a voided hand and an open one");
    let mut entries = transfer_entries(&run.data());
    entries.extend(hand_entries(&run.data()));
    let mut server = serve_copy(db, &run).await;
    let mut dice = Dice::new(seed, 7);

    for currency in ["", "play", "cup"] {
        let entries: Vec<_> = entries.iter().filter(|entry| entry.currency == currency).cloned().collect();
        let times: Vec<_> = entries.iter().map(|entry| entry.at).collect();
        // Check the whole run, which lasts less than five days, and then random periods.
        for player in ["a1", "winner"].iter().take(if currency.is_empty() { 2 } else { 1 }) {
            check_period(&mut server.client, &entries, player, START..START + 5 * 24 * HOUR, ZONES[0]).await;
        }
        for (number, zone) in ZONES.iter().cycle().take(PERIODS_PER_CURRENCY).enumerate() {
            // Each edge is at the time of a record, or just after it.
            let [one, other] = [(); 2].map(|()| dice.pick(&times).expect("a time") + dice.below(2).cast_signed());
            let player = format!("a{}", 1 + dice.below(4));
            let period = one.min(other)..one.max(other) + 1;
            check_period(&mut server.client, &entries, &player, period.clone(), zone).await;
            if number < REPLAYS_PER_CURRENCY {
                check_replayed_books(db, &server, currency, &period, zone, number > 0);
            }
            check_balances(&mut server.client, &entries, one).await;
        }
        check_current_books(&mut server.client, currency).await;
    }
}

/// Runs a simulation whose clock also steps by hours, forwards and back, so that the play covers several days.
fn play_for_days(seed: u64) -> Arc<MemoryStore> {
    let run = OnceCell::new();
    simulate(seed, &|fleet, callers| {
        let store = Arc::clone(run.get_or_init(|| Arc::clone(&fleet.store)));
        store.data().clock = START;
        store.data().journal = Some(Vec::new());
        start_all_tables(fleet, callers, seed, RECORDS);
        let payments = Purpose::ALL.into_iter().cycle().zip(0..MAX_STEPS).collect();
        callers.spawn_local(run_cashier(std::rc::Rc::clone(fleet), "cashier", payments));

        let fleet = std::rc::Rc::clone(fleet);
        tokio::task::spawn_local(async move {
            // The 40 steps are spread evenly over the records, and end before the play does.
            for (number, hours) in (1..).zip([3, 4, -2, 5].repeat(10)) {
                while store.data().records < number * RECORDS / 45 {
                    tokio::time::sleep(STEP).await;
                }
                store.data().clock += hours * HOUR;
                if hours < 0 {
                    fleet.restart(number / 4);
                }
            }
        });
    });
    run.into_inner().expect("a store")
}

fn transfer_entries(data: &Data) -> Vec<Entry> {
    let rows = data.wallets.values().flat_map(|wallet| &wallet.records);
    rows.map(|row| {
        let transfer = WalletRecord::decode(&row.stored.record.bytes).expect("a record").transfer;
        let entry = Entry {
            at: row.stored.stored_at.0,
            currency: transfer.currency.to_string(),
            player: transfer.player.to_string(),
            wallet: transfer.gain(),
            ..Entry::default()
        };
        match transfer.kind {
            TransferKind::Deposit | TransferKind::Withdrawal => Entry { payment: transfer.gain(), ..entry },
            TransferKind::BuyIn { .. } | TransferKind::CashOut { .. } => Entry { seat: -transfer.gain(), ..entry },
            TransferKind::Rake { .. } => Entry { collected: transfer.gain(), ..entry },
            TransferKind::Received(purpose) | TransferKind::Paid(purpose) => {
                Entry { purpose: (transfer.kind == TransferKind::requested_side(purpose)).then_some(purpose), ..entry }
            }
        }
    })
    .collect()
}

fn has_voided_and_open_hands(data: &Data) -> bool {
    let has_voided = data.hands.values().any(|hand| {
        let last = HandRecord::decode(&hand.records.last().expect("a record").record.bytes).expect("a record");
        matches!(last.events.last(), Some(Event::HandVoided { .. }))
    });
    has_voided && data.ended.len() < data.hands.len()
}

fn hand_entries(data: &Data) -> Vec<Entry> {
    let mut entries = Vec::new();
    for hand in data.ended.iter().map(|id| &data.hands[id]) {
        let last = HandRecord::decode(&hand.records.last().expect("a record").record.bytes).expect("a record");
        entries.extend(hand.results.iter().map(|result| Entry {
            at: last.origin.at.0,
            currency: data.tables[&hand.table].currency.to_string(),
            player: result.player.to_string(),
            result: result.gain(),
            rake: result.rake.units(),
            ..Entry::default()
        }));
    }
    entries
}

/// Repeats the commits of `run` in `db`, and starts a server whose reports are complete.
async fn serve_copy(db: &TestDb, run: &MemoryStore) -> TestServer {
    if let TestDb::Postgres(_) = db {
        // A new database has no partitions for the month of the run.
        let month = "FROM (razz_first_id('2025-10-01Z')) TO (razz_first_id('2025-11-01Z'))";
        let partitions = ["hand_records", "hands", "hand_players"]
            .map(|table| format!("CREATE TABLE {table}_2025_10 PARTITION OF {table} FOR VALUES {month};"));
        support::database::run(&db.url(), &partitions.concat()).await;
    }

    let store = db.store().await;
    let (epoch, _) = store.wallet(&wallet_of(&player(1))).await.expect("the epoch");
    let journal = run.data().journal.take().expect("a journal");
    for (_, commit) in journal {
        store.commit(epoch, commit).await.expect("a commit");
    }
    store.close().await;

    let rows: Vec<_> = run.data().wallets.values().flat_map(|wallet| wallet.records.clone()).collect();
    let updates = rows.iter().map(|row| {
        let time = db.time_literal(row.stored.stored_at.0);
        let (wallet, seq) = (row.transfer.wallet(), row.stored.record.seq.0);
        format!("UPDATE wallet_records SET stored_at = {time} WHERE player = '{}' AND seq = {seq}", wallet.as_str())
    });
    db.tamper(&updates.collect::<Vec<_>>().join(";")).await;

    let mut server = TestServer::with_system_clock(db.store().await).await;
    eventually("complete reports", async || {
        let report = server.client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await;
        report.expect("a report").into_inner().coverage.expect("a coverage").pending_count == 0
    })
    .await;
    server
}

fn timestamp(micros: i64) -> prost_types::Timestamp {
    let time = Timestamp::from_microsecond(micros).expect("a time");
    prost_types::Timestamp { seconds: time.as_second(), nanos: time.subsec_nanosecond() }
}

fn sum(entries: &[Entry], period: &Range<i64>, figure: impl Fn(&Entry) -> i64) -> i64 {
    entries.iter().filter(|entry| period.contains(&entry.at)).map(figure).sum()
}

fn balances_at(entries: &[Entry], time: i64) -> pb::ChipBalances {
    let before = &(0..time);
    let in_house_wallet = sum(entries, before, |entry| if entry.player == "house" { entry.wallet } else { 0 });
    let in_prize_pool = sum(entries, before, |entry| if entry.player == "prize pool" { entry.wallet } else { 0 });
    pb::ChipBalances {
        in_prize_pool,
        in_wallets: sum(entries, before, |entry| entry.wallet) - in_house_wallet - in_prize_pool,
        at_seats: sum(entries, before, |entry| entry.seat + entry.result),
        uncollected_rake: sum(entries, before, |entry| entry.rake - entry.collected),
        in_house_wallet,
        total: sum(entries, before, |entry| entry.wallet + entry.seat - entry.collected + entry.result + entry.rake),
    }
}

fn expected_books(entries: &[Entry], (day, period): &(String, Range<i64>)) -> pb::BooksRow {
    let paid =
        |purpose| sum(entries, period, |entry| if entry.purpose == Some(purpose) { entry.wallet.abs() } else { 0 });
    pb::BooksRow {
        day: day.clone(),
        start_time: Some(timestamp(period.start)),
        end_time: Some(timestamp(period.end)),
        opening: Some(balances_at(entries, period.start)),
        deposits: sum(entries, period, |entry| entry.payment.max(0)),
        withdrawals: -sum(entries, period, |entry| entry.payment.min(0)),
        bonuses: paid(Purpose::Bonus),
        refunds: paid(Purpose::Refund),
        entries: paid(Purpose::Entry),
        returned_entries: paid(Purpose::ReturnedEntry),
        prizes: paid(Purpose::Prize),
        fees: paid(Purpose::Fee),
        corrections: paid(Purpose::Correction),
        guarantees: paid(Purpose::Guarantee),
        rake: sum(entries, period, |entry| entry.rake),
        closing: Some(balances_at(entries, period.end)),
        currency: entries.first().map_or_default(|entry| entry.currency.clone()),
        provisional: false,
        standby_behind: false,
    }
}

fn expected_statement(entries: &[Entry], player: &str, row: &(String, Range<i64>)) -> pb::StatementRow {
    // The rake that a player has paid is no longer among their chips.
    let own = entries.iter().filter(|entry| entry.player == player).map(|entry| Entry { rake: 0, ..entry.clone() });
    let own: Vec<_> = own.collect();

    let result = sum(&own, &row.1, |entry| entry.result);
    let books = expected_books(&own, row);
    let pb::BooksRow { day, start_time, end_time, opening, deposits, withdrawals, bonuses, refunds, closing, .. } =
        books;
    pb::StatementRow {
        day,
        start_time,
        end_time,
        opening,
        deposits,
        withdrawals,
        bonuses,
        refunds,
        entries: books.entries,
        returned_entries: books.returned_entries,
        prizes: books.prizes,
        fees: books.fees,
        corrections: books.corrections,
        result,
        closing,
        currency: entries[0].currency.clone(),
        provisional: false,
        standby_behind: false,
        player_id: player.to_owned(),
    }
}

/// Checks that `reconcile --books` writes exactly what `report books --csv` prints.
fn check_replayed_books(
    db: &TestDb,
    server: &TestServer,
    currency: &str,
    period: &Range<i64>,
    zone: &str,
    is_by_day: bool,
) {
    let [from, until] = [period.start, period.end].map(|time| timestamp(time).to_string());
    let mut options = vec!["--from", &from, "--until", &until, "--time-zone", zone];
    options.extend(["--currency", currency].into_iter().filter(|_| !currency.is_empty()));
    options.extend(["--by", "day"].into_iter().filter(|_| is_by_day));
    let folder = tempfile::tempdir().expect("a folder");
    let [file, address] = [folder.path().join("books.csv").display().to_string(), server.address().to_string()];

    let [audit, report] = tokio::task::block_in_place(|| {
        [
            &["reconcile", "--database", &db.url(), "--books", &file][..],
            &["report", "books", "--csv", "--connect", &address],
        ]
        .map(|start| command::run(&[start, &options].concat()))
    });

    assert_eq!((audit.code, report.code), (Some(0), Some(0)), "{}{}{}", audit.out, audit.err, report.err);
    assert_eq!(std::fs::read_to_string(file).expect("the books"), report.out, "{options:?}");
}

/// Splits a period at each midnight of `zone`.
fn split_into_days(period: &Range<i64>, zone: &str) -> Vec<(String, Range<i64>)> {
    let zone = TimeZone::get(zone).expect("a zone");
    let mut days = Vec::new();
    let mut start = period.start;
    while start < period.end {
        let day = zone.to_datetime(Timestamp::from_microsecond(start).expect("a time")).date();
        let end = zone.to_timestamp(day.tomorrow().expect("a day").into()).expect("a time").as_microsecond();
        days.push((day.to_string(), start..end.min(period.end)));
        start = end;
    }
    days
}

/// Checks the books and the statement of `player`, in total and by day. All `entries` have the same currency.
async fn check_period(client: &mut Client, entries: &[Entry], player: &str, period: Range<i64>, zone: &str) {
    let whole = (String::new(), period.clone());
    let [start_time, end_time] = [period.start, period.end].map(|time| Some(timestamp(time)));

    for (by_day, rows) in [(false, vec![whole.clone()]), (true, split_into_days(&period, zone))] {
        let (currency, time_zone) = (entries[0].currency.clone(), zone.to_owned());
        let ask = pb::GetPeriodBooksRequest { start_time, end_time, currency, by_day, time_zone, ..Default::default() };
        let books = client.reports.get_period_books(ask.clone()).await.expect("the books").into_inner();
        assert_eq!(books.rows, rows.iter().map(|row| expected_books(entries, row)).collect::<Vec<_>>(), "{ask:?}");
        assert_eq!(books.total, Some(expected_books(entries, &whole)), "{ask:?}");

        let (currency, time_zone, player_id) = (ask.currency, ask.time_zone, player.to_owned());
        let ask = pb::GetStatementRequest { player_id, currency, by_day, time_zone, ..Default::default() };
        let ask = pb::GetStatementRequest { start_time, end_time, ..ask };
        let statement = client.reports.get_statement(ask.clone()).await.expect("a statement").into_inner();
        let expected = |row| expected_statement(entries, player, row);
        assert_eq!(statement.rows, rows.iter().map(expected).collect::<Vec<_>>(), "{ask:?}");
        assert_eq!(statement.total, Some(expected(&whole)), "{ask:?}");
    }
}

/// Checks each player's chips at the time `at`, in pages of three players, and that their total is that of the books.
async fn check_balances(client: &mut Client, entries: &[Entry], at: i64) {
    let (currency, time) = (entries[0].currency.clone(), Some(timestamp(at)));
    let expected = |player: &str, chips: pb::ChipBalances| pb::PlayerBalance {
        player_id: player.to_owned(),
        currency: currency.clone(),
        time,
        in_wallet: chips.in_wallets,
        at_seats: chips.at_seats,
        total: chips.in_wallets + chips.at_seats,
        provisional: false,
        standby_behind: false,
    };
    let moves = entries.iter().filter(|entry| entry.at < at && (entry.wallet, entry.result) != (0, 0));
    let players: BTreeSet<_> =
        moves.map(|entry| entry.player.as_str()).filter(|player| !["house", "prize pool"].contains(player)).collect();

    let mut rows = Vec::new();
    let mut ask = pb::ListBalancesRequest { time, currency: currency.clone(), page_size: 3, ..Default::default() };
    loop {
        let page = client.reports.list_balances(ask.clone()).await.expect("the balances").into_inner();
        assert_eq!(page.total, Some(expected("", balances_at(entries, at))), "{ask:?}");
        assert_eq!(page.in_prize_pool, balances_at(entries, at).in_prize_pool, "{ask:?}");
        rows.extend(page.balances);
        ask.page_token = page.next_page_token;
        if ask.page_token.is_empty() {
            break;
        }
    }

    let own = |player: &str| entries.iter().filter(|entry| entry.player == player).cloned().collect::<Vec<_>>();
    assert_eq!(rows, players.iter().map(|player| expected(player, balances_at(&own(player), at))).collect::<Vec<_>>());
}

/// Checks that the books of a period that ends now equal the stored balances.
async fn check_current_books(client: &mut Client, currency: &str) {
    let end_time = Some(timestamp(razz_dealer::internal::world::World::system().now()));
    let request = pb::GetPeriodBooksRequest { currency: currency.into(), end_time, ..Default::default() };

    let summed = client.reports.get_period_books(request).await.expect("the books").into_inner();
    let stored = client
        .reports
        .get_books(pb::GetBooksRequest { currency: currency.into(), ..Default::default() })
        .await
        .expect("the books");

    let pb::BooksRow { deposits, withdrawals, closing, .. } = summed.total.expect("a total");
    let pb::ChipBalances { in_wallets, at_seats, uncollected_rake, in_house_wallet, in_prize_pool, .. } =
        closing.expect("chips");
    assert_eq!(
        stored.into_inner(),
        pb::GetBooksResponse {
            deposits,
            withdrawals,
            in_wallets,
            at_seats,
            uncollected_rake,
            in_house_wallet,
            in_prize_pool,
            difference: 0,
            ..Default::default()
        }
    );
}
