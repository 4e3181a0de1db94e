//! Tests of `report books`, `statement` and `balances`, and of `payments`. The simulation checks real play.

use razz_dealer::internal::dealer::RequestContext;
use razz_dealer::internal::ledger::{Purpose, Transfer, TransferKind, WalletKey};
use razz_dealer::pb;
use support::command::run;
use support::test_dealer::{TestDb, chips, context};
use support::test_server::TestServer;

use super::{OfficeCli, assert_contains};
use crate::reports::compare::wait_for_reports;

support::on_both_stores!(
    days_end_at_local_midnight_when_summer_time_begins,
    balances_count_only_earlier_transfers_of_players,
    payments_are_listed_by_period_currency_and_caller,
    payments_from_the_house_are_listed_for_their_caller_and_name_the_player,
    search_for_a_caller_continues_after_an_empty_page,
    unreadable_payment_is_reported,
);

/// The wallet, amount, caller and time of each payment. In Berlin, 30 March has 23 hours.
const PAYMENTS: [(&str, i64, &str, &str); 6] = [
    ("ann", 1000, "thief", "2025-03-28T12:00:00+01:00"),
    ("ann", 200, "bank", "2025-03-30T00:00:00+01:00"),
    ("bob", 30, "bank", "2025-03-30T23:59:59.999999+02:00"),
    ("ann", -4, "thief", "2025-03-31T00:00:00+02:00"),
    ("ann eur", 7, "thief", "2025-03-31T00:00:00+02:00"),
    ("house", 5, "thief-2", "2025-03-31T00:00:00+02:00"),
];
const OMITS_EUR: &str = "covers only the default currency, but the room also uses eur";
const CSV_COMMANDS: [&str; 6] = [
    "payments --csv",
    "wallets --csv",
    "report books --csv",
    "report balances --at now --csv",
    "report results --csv",
    "export --format csv --out -",
];
const LAST_DAYS_OF_MARCH: &str = "--from 2025-03-29 --until 2025-04-01";

/// Books the [`PAYMENTS`], runs `sql`, and starts a server.
pub(super) async fn serve_payments(db: &TestDb, sql: &str) -> TestServer {
    let server = TestServer::with_system_clock(db.store().await).await;
    let mut changes = Vec::new();
    for (wallet, amount, caller, time) in PAYMENTS {
        let wallet = WalletKey::parse(wallet).expect("a wallet");
        let request = RequestContext { caller: caller.to_owned(), ..context() };
        if amount > 0 {
            server.dealer.deposit(wallet, chips(amount), &request).await.expect("a deposit");
        } else {
            server.dealer.withdraw(wallet, chips(-amount), &request).await.expect("a withdrawal");
        }

        let time: prost_types::Timestamp = time.parse().expect("a time");
        let time = db.time_literal(time.seconds * 1_000_000 + i64::from(time.nanos / 1000));
        changes.push(format!("UPDATE wallet_records SET stored_at = {time} WHERE amount = {amount};"));
    }
    server.stop().await;

    db.tamper(&(changes.concat() + sql)).await;
    let mut server = TestServer::with_system_clock(db.store().await).await;
    wait_for_reports(&mut server.client).await;
    server
}

async fn days_end_at_local_midnight_when_summer_time_begins(db: &TestDb) {
    let server = serve_payments(db, "").await;
    let office = OfficeCli(server.address());

    let books = office.run(&format!("report books {LAST_DAYS_OF_MARCH} --by day --csv"), 0).out;
    let statement = office.column(&format!("report statement ann {LAST_DAYS_OF_MARCH} --by day"), "closing_total");

    assert_eq!(
        books.lines().skip(1).map(|row| row.strip_prefix(",final,").expect("a final row")).collect::<Vec<_>>(),
        [
            "2025-03-29,2025-03-29T00:00:00+01:00,2025-03-30T00:00:00+01:00,\
             1000,1000,0,0,0,0,0,0,1000,1000,0,0,0,0,0,0,0,0,0,0,0,0,0",
            "2025-03-30,2025-03-30T00:00:00+01:00,2025-03-31T00:00:00+02:00,\
             1000,1000,0,0,0,230,0,0,1230,1230,0,0,0,0,0,0,0,0,0,0,0,0,0",
            "2025-03-31,2025-03-31T00:00:00+02:00,2025-04-01T00:00:00+02:00,\
             1230,1230,0,0,0,5,4,0,1231,1226,0,0,5,0,0,0,0,0,0,0,0,0,0",
        ]
    );
    assert_eq!(statement, [1000, 1200, 1196]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn books_and_statements_say_what_they_cover() {
    let db = TestDb::sqlite();
    let server = serve_payments(&db, "").await;
    let cases = [
        ("books --time-zone UTC", 0, "The books agree"),
        ("books --day 2025-03-30", 0, "Books, default currency, from 2025-03-30 00:00 until 2025-03-31 00:00"),
        ("books --from 2025-03-30", 0, "Books (provisional), "),
        ("books --from 2025-03-30 --by day --csv", 0, "\n,final,2025-03-31,"),
        ("statement ann --currency eur --csv", 0, "\nann,eur,provisional,"),
        ("books --by day --limit 1", 0, "\n2025-03-28 "),
        // This period needs two pages.
        ("books --from 2022-01-01 --until 2025-04-01 --by day", 0, "\n2025-03-31    1,230 "),
        ("books --day 2025-03-31 --currency eru", 2, "The room uses the default currency, eur"),
        ("statement Ann", 0, "check the spelling"),
        ("statement house", 2, "The books show the chips of the house"),
        ("books --day 2025-03-30", 0, "You may also owe balances in seamless wallets"),
        ("statement ann", 0, "into and out of seamless wallets"),
        ("balances --at 2025-03-31", 0, "Balances, default currency, at 2025-03-31 00:00 (Europe/Berlin)"),
        ("balances --at 2025-03-31 --limit 1", 0, "1,230\n\nOnly chips that the dealer holds"),
        ("balances --at now", 0, "Balances (provisional), "),
        ("balances --at now --csv", 0, "only the default currency"),
        ("balances --at now --currency eru", 2, "the spelling of the currency"),
        ("balances", 2, "--at <TIME>"),
    ];

    for (line, code, expected) in cases {
        let ended = OfficeCli(server.address()).run(&format!("report {line}"), code);
        assert_contains(&(ended.out + &ended.err), &[expected]);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn csv_warns_if_it_covers_only_the_default_currency() {
    let db = TestDb::sqlite();
    let server = serve_payments(&db, "").await;

    for list in CSV_COMMANDS {
        for (option, warns) in [("", true), (" --currency eur", false), (" --currency=", false)] {
            let warnings = OfficeCli(server.address()).run(&format!("{list}{option}"), 0).err;
            assert_eq!(warnings.contains(OMITS_EUR), warns, "{list}{option}: {warnings}");
        }
    }
    assert_contains(&run(&["export", "--database", &db.url(), "--format", "csv", "--out", "-"]).err, &[OMITS_EUR]);
}

/// Starts a server whose only wallet is the one with this key.
async fn serve_one_wallet(db: &TestDb, key: &str) -> TestServer {
    let mut server = TestServer::with_system_clock(db.store().await).await;
    let wallet = WalletKey::parse(key).expect("a wallet");
    server.dealer.deposit(wallet, chips(7), &context()).await.expect("a deposit");
    wait_for_reports(&mut server.client).await;
    server
}

#[tokio::test(flavor = "multi_thread")]
async fn csv_has_no_warning_in_a_room_with_one_currency() {
    let db = TestDb::sqlite();
    let server = serve_one_wallet(&db, "ann").await;

    for list in CSV_COMMANDS {
        assert_eq!(OfficeCli(server.address()).run(list, 0).err, "", "{list}");
    }
}

async fn balances_count_only_earlier_transfers_of_players(db: &TestDb) {
    let server = serve_payments(db, "").await;
    let office = OfficeCli(server.address());

    let csv = office.run("report balances --at 2025-03-31 --csv", 0).out;

    assert_eq!(
        csv.lines().collect::<Vec<_>>(),
        [
            "player_id,currency,status,time,in_wallet,at_seats,total",
            "ann,,final,2025-03-31T00:00:00+02:00,1200,0,1200",
            "bob,,final,2025-03-31T00:00:00+02:00,30,0,30",
        ]
    );
    assert_eq!(office.column("report balances --at 2025-04-01", "total"), [1196, 30]);
    assert_eq!(office.column("report balances --at 2025-04-01 --currency eur", "total"), [7]);
    assert_contains(&office.run("report balances --at 2025-04-01 --currency ur", 2).err, &["check the spelling"]);
}

async fn payments_are_listed_by_period_currency_and_caller(db: &TestDb) {
    let mut server = serve_payments(db, "").await;
    let cases: [(&str, &[i64]); 5] = [
        ("payments", &[5, -4, 30, 200, 1000]),
        ("payments --day 2025-03-30", &[30, 200]),
        ("payments --currency eur", &[7]),
        ("payments --caller thief --all-currencies", &[7, -4, 1000]),
        ("payments --caller Thief", &[]),
    ];

    for (line, amounts) in cases {
        assert_eq!(OfficeCli(server.address()).column(line, "amount"), amounts, "{line}");
    }

    // Pages of one row also split the payments that have the same time.
    let mut next =
        pb::ListPaymentsRequest { all_currencies: true, oldest_first: true, page_size: 1, ..Default::default() };
    for (_, amount, ..) in PAYMENTS {
        let page = server.client.wallets.list_payments(next.clone()).await.expect("a page").into_inner();
        assert_eq!(page.payments[0].amount, amount);
        next.page_token = page.next_page_token;
    }
}

async fn payments_from_the_house_are_listed_for_their_caller_and_name_the_player(db: &TestDb) {
    let server = serve_payments(db, "").await;
    let office = OfficeCli(server.address());
    let bonus = Transfer::for_wallet(&support::wallet_key("cy"), chips(3), TransferKind::Received(Purpose::Bonus));
    let request = RequestContext { caller: "thief".to_owned(), ..context() };
    server.dealer.pay(&bonus, None, &request).await.expect("a bonus");

    let by_thief = office.run("payments --caller thief --limit 2 --csv", 0).out;
    let of_house = office.run("transfers --player house --limit 1 --csv", 0).out;

    assert_contains(&by_thief, &[",cy,,1,bonus,3,", ",ann,"]);
    assert_eq!(office.column("payments --limit 1", "type"), ["deposit"]);
    let last_fields: Vec<_> = of_house.lines().filter_map(|line| line.rsplit(',').nth(1)).collect();
    assert_eq!(last_fields, ["paid_player_id", "cy"]);
}

async fn search_for_a_caller_continues_after_an_empty_page(db: &TestDb) {
    // Copy one of the bank's payments more often than one call examines.
    let copies = "WITH RECURSIVE copies (n) AS (SELECT 2 UNION ALL SELECT n + 1 FROM copies WHERE n < 4100) \
                  INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes) \
                  SELECT player, n, actor, 'copy-' || n, amount, hash, bytes \
                  FROM copies, wallet_records WHERE player = 'bob'";
    let server = serve_payments(db, copies).await;

    assert_eq!(OfficeCli(server.address()).column("payments --caller thief", "amount"), [7, -4, 1000]);
}

async fn unreadable_payment_is_reported(db: &TestDb) {
    let server = serve_payments(db, "UPDATE wallet_records SET bytes = substr(bytes, 1, 9) WHERE player = 'bob'").await;
    let office = OfficeCli(server.address());

    let payments = office.run("payments --caller thief", 2);
    let books = office.run(&format!("report books {LAST_DAYS_OF_MARCH}"), 2);

    assert_contains(&payments.out, &[" -4 ", " 1,000 "]);
    assert_contains(&payments.err, &["transfer 1 of the wallet bob is omitted"]);
    assert_contains(&books.out, &["(provisional) (incomplete)"]);
}
