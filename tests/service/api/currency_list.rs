//! Tests `ListCurrencies`, and a room that declares its cash currencies.

use razz_dealer::internal::client::Client;
use razz_dealer::pb::{self, RulesPreset::Club};
use support::command::{ServeProcess, command};
use support::errors::reason;
use support::payments::Payment;
use support::requests::{create, deposit, settings, tournament_settings, withdraw};
use support::test_dealer::TestDb;
use tonic::Status;

support::on_both_stores!(currency_is_a_tournaments_until_it_has_a_cash_table, declared_room_takes_no_other_cash);

async fn pay_in(client: &mut Client, number: i32, currency: &str) -> Result<(), Status> {
    client.wallets.deposit(pb::DepositRequest { currency: currency.to_owned(), ..deposit(number, 5) }).await.map(drop)
}

fn new_table(number: u32, currency: &str, is_tournament: bool) -> pb::CreateTableRequest {
    let cash = pb::TableSettings { currency: currency.to_owned(), ..settings(Club) };
    let id = format!("0198c0de-0000-7000-8000-{number:012}");
    create(&id, if is_tournament { tournament_settings(currency) } else { cash })
}

async fn enter(client: &mut Client, number: i32, currency: &str) -> Result<(), Status> {
    let entry = Payment::new(pb::TransferType::Entry, &format!("player-{number}"), 1);
    Payment { currency: currency.to_owned(), ..entry }.send(client).await.map(drop)
}

/// Returns the names, with `?` after a tournament's and `!` after a declared one, and the number of tournaments.
async fn list(client: &mut Client, request: pb::ListCurrenciesRequest) -> (String, i64) {
    let page = client.wallets.list_currencies(request).await.expect("a list").into_inner();
    let mark = |it: &pb::RoomCurrency| {
        if it.tournament {
            "?"
        } else if it.declared {
            "!"
        } else {
            ""
        }
    };
    let names: Vec<_> = page.currencies.iter().map(|it| format!("{}{}", it.name, mark(it))).collect();
    (names.join(","), page.tournament_count)
}

fn serve(db: &TestDb, options: &[&str]) -> ServeProcess {
    let url = db.dealer_url();
    match db {
        TestDb::Sqlite(_) => {
            let serve = ["serve", "--listen", "127.0.0.1:0", "--database", &url, "--log-json"];
            ServeProcess::spawn(command(&[&serve, options].concat()))
        }
        TestDb::Postgres(fleet) => fleet.serve_with(&url, options),
    }
}

async fn currency_is_a_tournaments_until_it_has_a_cash_table(db: &TestDb) {
    let dealer = serve(db, &[]);
    let client = &mut dealer.client().await;
    let all = || pb::ListCurrenciesRequest { include_tournaments: true, ..Default::default() };
    assert_eq!(list(client, all()).await, (String::new(), 0));

    for (number, currency) in [(1, "eur"), (2, "eur"), (1, "cup"), (2, "a_b"), (2, "a-b")] {
        pay_in(client, number, currency).await.expect("a deposit");
    }
    assert_eq!(list(client, all()).await, ("a-b,a_b,cup,eur".to_owned(), 0));

    for (number, currency, is_tournament) in
        [(1, "cup", true), (2, "cup", true), (3, "open", true), (4, "usd", false), (5, "", false)]
    {
        client.tables.create_table(new_table(number, currency, is_tournament)).await.expect("a table");
    }
    for (request, names, tournaments) in [
        (all(), ",a-b,a_b,cup?,eur,open?,usd", 2),
        (pb::ListCurrenciesRequest::default(), ",a-b,a_b,eur,usd", 2),
        (pb::ListCurrenciesRequest { player_id: "player-1".to_owned(), ..all() }, "cup?,eur", 1),
        (pb::ListCurrenciesRequest { currency: "cup".to_owned(), ..all() }, "cup?", 1),
        (pb::ListCurrenciesRequest { currency: "eu".to_owned(), ..all() }, "", 0),
    ] {
        assert_eq!(list(client, request.clone()).await, (names.to_owned(), tournaments), "{request:?}");
    }

    client.tables.create_table(new_table(6, "cup", false)).await.expect("a table");
    assert_eq!(list(client, all()).await, (",a-b,a_b,cup,eur,open?,usd".to_owned(), 1));

    // A tournament's table in the currency of its entries must not hide that money.
    enter(client, 1, "eur").await.expect("an entry");
    client.tables.create_table(new_table(7, "eur", true)).await.expect("a table");
    assert_eq!(list(client, all()).await, (",a-b,a_b,cup,eur,open?,usd".to_owned(), 1));
}

async fn declared_room_takes_no_other_cash(db: &TestDb) {
    let dealer = serve(db, &[]);
    let mut client = dealer.client().await;
    let (old_deposit, old_table) =
        (pb::DepositRequest { currency: "euro".to_owned(), ..deposit(1, 5) }, new_table(0, "euro", false));
    client.wallets.deposit(old_deposit.clone()).await.expect("a deposit");
    client.tables.create_table(old_table.clone()).await.expect("a table");
    drop(client);
    assert_eq!(dealer.terminate(), Some(0));

    let dealer = serve(db, &["--cash-currency", "eur, usd"]);
    let client = &mut dealer.client().await;
    let is_refused =
        |result: Result<(), Status>| result.err().inspect(|it| assert_eq!(reason(it), "FIELD_INVALID")).is_some();
    // Each row has a currency, and whether a deposit, a cash table, a tournament table and a later deposit are taken.
    let rows = [
        ("eur", [true, true, false, true]),
        ("trial", [true, true, true, true]),
        ("cup", [false, false, true, true]),
        ("euro", [false, false, true, false]),
        ("", [false; 4]),
    ];
    for (number, (currency, expected)) in (1..).zip(rows) {
        let refused = [
            is_refused(pay_in(client, 2, currency).await),
            is_refused(client.tables.create_table(new_table(2 * number, currency, false)).await.map(drop)),
            is_refused(client.tables.create_table(new_table(2 * number + 1, currency, true)).await.map(drop)),
            is_refused(pay_in(client, 2, currency).await),
        ];
        assert_eq!(refused.map(|is_refused| !is_refused), expected, "{currency:?}");
    }

    for (currency, is_taken) in [("eur", true), ("cup", false), ("eru", false)] {
        assert_eq!(is_refused(enter(client, 2, currency).await), !is_taken, "{currency}");
    }
    assert!(pay_in(client, 2, "eru").await.expect_err("a slip").message().contains(r#"("eur" or "usd")"#));
    client.wallets.deposit(old_deposit).await.expect("a retry");
    client.tables.create_table(old_table).await.expect("a retry");
    client
        .wallets
        .withdraw(pb::WithdrawRequest { currency: "euro".to_owned(), ..withdraw(1, 5) })
        .await
        .expect("paid out");
    assert_eq!(list(client, pb::ListCurrenciesRequest::default()).await, ("eur!,euro,trial,usd!".to_owned(), 1));
}
