//! Tests of the list commands `tables`, `hands` and `wallets`.

use razz_dealer::pb::{self, RulesPreset::Pokerstars};
use serde_json::json;
use support::older_tables::close_with_players;
use support::requests::{TABLE, create, deposit, settings, take_seat, void};
use support::test_server::TestServer;

use super::{OfficeCli, assert_contains};

fn settings_with_name(name: &str) -> pb::TableSettings {
    pb::TableSettings { display_name: name.to_owned(), ..settings(Pokerstars) }
}

#[tokio::test(flavor = "multi_thread")]
async fn table_list_escapes_names_and_aligns_columns() {
    let mut server = TestServer::start().await;
    let office = OfficeCli(server.address());

    assert_eq!(office.run("tables", 0).out, "Tables\n\nNothing was found.\n");
    assert_eq!(office.run("wallets --csv", 0).out, "player_id,currency,balance,transfer_count\r\n");
    assert_eq!(office.json("tables"), json!({"currency": "", "rows": [], "has_more": false}));

    let names = ["李雷", "=1+1, \"x\"", "a\u{202e}b", "דן"];
    for (number, name) in names.iter().rev().enumerate() {
        let id = format!("{}{number}", &TABLE[..TABLE.len() - 1]);
        server.client.tables.create_table(create(&id, settings_with_name(name))).await.expect("a table");
    }

    let text = office.run("tables", 0).out;
    let expected = [
        "Name        Status  Small bet  Seats  Players",
        "李雷        open           10      8  -",
        "=1+1, \"x\"   open           10      8  -",
        "a\\u{202e}b  open           10      8  -",
        "\u{200e}דן\u{200e}          open           10      8  -",
    ];
    let id_column = TABLE.len() + "  ".len();
    assert_eq!(text.lines().skip(2).map(|line| &line[id_column..]).collect::<Vec<_>>(), expected);

    assert_contains(&office.run("tables --csv", 0).out, &[r#","'=1+1, ""x""",open,,10,8,"#, r",a\u{202e}b,"]);
    assert_contains(&office.run("tables --json", 0).out, &[r"a\u202eb"]);
    assert_eq!(office.column("tables", "table_name"), names);
}

#[tokio::test(flavor = "multi_thread")]
async fn table_list_of_a_player_warns_of_a_seat_at_a_closed_table() {
    let server = TestServer::with_table(Pokerstars, true).await;
    let office = OfficeCli(server.address());

    close_with_players(&server.dealer, TABLE).await;

    for (options, is_listed, warns) in [
        ("--player player-1", false, true),
        ("--player player-1 --all-currencies --csv", false, true),
        ("--player player-1 --include-closed", true, false),
        ("--player nobody", false, false),
    ] {
        let output = office.run(&format!("tables {options}"), 0);
        assert_eq!(output.out.contains(TABLE), is_listed, "{options}");
        assert_eq!(output.err.contains("add --include-closed"), warns, "{options}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn lists_apply_filters_and_resolve_table_names() {
    const SECOND_TABLE: &str = "0198c0de-0000-7000-8000-0000000000b2";
    let mut server = TestServer::with_table(Pokerstars, true).await;
    let office = OfficeCli(server.address());
    server.update_table(settings_with_name("Main Room"), &["display_name"]).await;
    for _ in 0..51 {
        let hand = server.deal().await;
        server.client.dealer.void_hand(void(&hand.hand_id, "misdeal")).await.expect("voided");
    }

    // By default, only 50 of the 51 hands are listed.
    let recent = office.run("hands --table main~room", 0);
    assert_eq!(recent.out.matches("  Main Room  ").count(), 50, "{}", recent.out);
    assert_contains(&recent.out, &["2025-06-15 17:"]);
    assert_contains(&recent.err, &["--limit all"]);
    assert_eq!(office.run("hands --limit 51", 0).err, "");
    assert_contains(&office.run("hands --table Side", 2).err, &["no table is named \"Side\""]);

    // A second table has the same name, and another currency.
    let play = pb::TableSettings { currency: "play".to_owned(), ..settings_with_name("Main Room") };
    server.client.tables.create_table(create(SECOND_TABLE, play)).await.expect("a table");
    let play = pb::DepositRequest { currency: "play".to_owned(), ..deposit(1, 1_234_567) };
    server.client.wallets.deposit(play).await.expect("a deposit");
    assert_contains(&office.run("hands --table Main~Room", 2).err, &["2 tables", TABLE, SECOND_TABLE]);
    assert_contains(&office.run("hands --all-currencies", 0).out, &["  Main Room  "]);
    assert_contains(&office.run("wallets --all-currencies", 0).out, &["(default)        300", "play       1,234,567"]);

    // Each case has a command, and the number of rows that it lists.
    let cases = [
        ("hands --day 2025-06-15", 51),
        ("hands --until 2025-06-15~17:00", 0),
        ("hands --from 7d", 0),
        ("hands --player nobody", 0),
        ("hands --currency play", 0),
        (&format!("hands --table {}", SECOND_TABLE.replace('-', "").to_uppercase()), 0),
        ("tables --currency play", 1),
        ("tables --all-currencies", 2),
        ("tables --all-currencies --player player-2", 1),
        ("wallets", 3),
        ("wallets --currency play", 1),
        ("wallets --player player-1 --all-currencies", 2),
    ];
    for (line, count) in cases {
        assert_eq!(office.column(line, "currency").len(), count, "{line}");
    }

    // A list that shows both tables tells them apart.
    let seat = pb::TakeSeatRequest { table_id: SECOND_TABLE.to_owned(), ..take_seat(1, 100) };
    server.client.tables.take_seat(seat).await.expect("a seat");
    let labels = [TABLE, SECOND_TABLE].map(|id| format!("Main Room ({id})"));
    assert_contains(&office.run("transfers --player player-1", 0).out, &[&labels[0], &labels[1]]);

    for (table_ids, field) in
        [(vec![TABLE.to_owned(), "Main".into()], "table_ids[1]"), (vec![TABLE.into(); 1001], "1000")]
    {
        let request = pb::ListTablesRequest { table_ids, ..Default::default() };
        assert_contains(server.client.tables.list_tables(request).await.expect_err("invalid").message(), &[field]);
    }

    server.stop().await;
    office.run("tables", 3);
}
