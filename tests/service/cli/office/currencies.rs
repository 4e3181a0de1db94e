//! Tests of which currencies the lists and the current books cover.

use razz_dealer::pb::{self, RulesPreset::Pokerstars};
use serde_json::json;
use support::requests::{TABLE, deposit, settings, take_seat};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::books::serve_payments;
use super::{OfficeCli, assert_contains};

support::on_both_stores!(current_books_agree_in_each_currency, current_books_find_extra_chips_in_a_named_currency);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn screens_and_lists_of_one_player_cover_all_currencies() {
    let db = TestDb::sqlite();
    let mut server = TestServer::with_store(db.store().await).await;
    server.create_table(pb::TableSettings { currency: "eur".to_owned(), ..settings(Pokerstars) }).await;
    for seat in 1..=2 {
        let deposit = pb::DepositRequest { currency: "eur".to_owned(), ..deposit(seat, 500) };
        server.client.wallets.deposit(deposit).await.expect("a deposit");
        server.client.tables.take_seat(take_seat(seat, 200)).await.expect("a seat");
    }
    server.deal().await;
    server.deposit(3, 1).await;
    let office = OfficeCli(server.address());
    let mut cases = vec![("payments".to_owned(), true), ("payments --csv".to_owned(), false)];
    for list in ["tables", "hands", "wallets"] {
        cases.extend([("", true), (" --csv", false), (" --json", false)].map(|(it, all)| (format!("{list}{it}"), all)));
    }
    for list in ["tables", "hands", "wallets", "transfers", &format!("transfers --table {TABLE}")] {
        cases.extend(["", " --csv", " --json"].map(|format| (format!("{list} --player player-1{format}"), true)));
    }
    cases.push(("wallets --currency=".to_owned(), false));
    cases.push(("transfers --player player-1 --currency= --csv".to_owned(), false));

    for (line, has_eur) in cases {
        let list = office.run(&line, 0).out;

        assert_eq!(list.contains("eur"), has_eur, "{line}: {list}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn payments_of_a_caller_cover_all_currencies() {
    let db = TestDb::sqlite();
    let server = serve_payments(&db, "").await;
    let office = OfficeCli(server.address());

    let all = office.column("payments --caller thief", "currency");
    let chosen = office.column("payments --caller thief --currency=", "currency");

    assert_eq!(all, ["eur", "", ""]);
    assert_eq!(chosen, ["", ""]);
}

async fn current_books_agree_in_each_currency(db: &TestDb) {
    let mut server = serve_payments(db, "").await;
    let request = pb::GetBooksRequest { all_currencies: true, ..Default::default() };

    let books = server.client.reports.get_books(request).await.expect("the books").into_inner();
    let text = OfficeCli(server.address()).run("report books", 0).out;

    let eur = pb::CurrencyBooks { currency: "eur".to_owned(), deposits: 7, in_wallets: 7, ..Default::default() };
    let expected = pb::GetBooksResponse {
        deposits: 1000 + 200 + 30 + 5,
        withdrawals: 4,
        in_wallets: 1000 + 200 + 30 - 4,
        in_house_wallet: 5,
        other_currencies: vec![eur],
        currency_count: 2,
        ..Default::default()
    };
    assert_eq!(books, expected);
    assert_contains(&text, &["The books agree\n", "\n(default) ", "\neur "]);
}

async fn current_books_find_extra_chips_in_a_named_currency(db: &TestDb) {
    let server = serve_payments(db, "UPDATE wallets SET balance = balance + 777 WHERE player = 'ann eur'").await;
    let office = OfficeCli(server.address());

    let [text, csv, json] = ["", " --csv", " --json"].map(|format| office.run(&format!("report books{format}"), 1));
    let default_only = office.run("report books --currency= --csv", 0);

    for ended in [&text, &csv, &json] {
        assert_contains(&ended.err, &["differ by -777 in eur"]);
    }
    assert_contains(&text.out, &["The books differ", " -777\n"]);
    assert_eq!(csv.out, default_only.out);
    let json: serde_json::Value = json.out.parse().expect("JSON");
    assert_eq!([&json["unbalanced_currencies"], &json["difference"]], [&json!(["eur"]), &json!(0)]);
}
