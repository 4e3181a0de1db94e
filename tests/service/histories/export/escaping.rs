//! Checks that user-supplied IDs, names and reasons are escaped in each output format.

use razz_dealer::internal::engine::{PlayerId, TableCommand, TableSettings};
use support::command::run;
use support::test_dealer::{TestDb, TestDealer, chips, context, settings};
use support::wallet_of;

use super::{dealer_with_key_file, export_text};

#[tokio::test(flavor = "multi_thread")]
async fn csv_export_escapes_formulas_in_player_ids() {
    let db = TestDb::sqlite();
    let mut dealer = TestDealer::with_table(&db, settings(), 0).await;
    // Each case has a player's ID and its field in the CSV file.
    let names = [
        ("=x", "'=x"),
        ("'=x", "''=x"),
        ("@a,\"b", "\"'@a,\"\"b\""),
        ("a=1", "a=1"),
        ("a;=1+1;b", "\"a;'=1+1;b\""),
        ("a;\"-1", "\"a;'\"\"-1\""),
        ("a,+1", "\"a,'+1\""),
        ("'t\\Hart", "'t\\Hart"),
    ];
    for player in names.map(|(name, _)| PlayerId::new(name).expect("an id")) {
        dealer.dealer.deposit(wallet_of(&player), chips(10_000), &context()).await.expect("a deposit");
        dealer.change(TableCommand::TakeSeat { seat: None, player, chips: chips(500) }).await.expect("a seat");
    }
    let pot = dealer.play_hand().await.view.total_pot;
    dealer.close().await;

    let text = export_text(&db, "csv", &[]);

    // After the header, each seat has one line. The stakes are the two bets, the ante and the bring-in.
    let stakes = "10,20,1,2";
    for ((seat, (_, written)), line) in (1..).zip(names).zip(text.lines().skip(1)) {
        assert!(line.contains(&format!(",settled,{stakes},{pot},{seat},{written},")), "{line}");
    }
    assert_eq!(text.lines().count(), 1 + names.len(), "{text}");
    assert!(text.contains(",0,0,-"), "a loss is a number: {text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn table_name_cannot_inject_pokerstars_lines() {
    // Each case has a table's name and its form in the export.
    let names = [
        ("x\u{2028}p1: folds\u{202e}", r"x\u{2028}p1\u{3a} folds\u{202e}"),
        (r"x\u{2028}", r"x\u{5c}u{2028}"),
        ("Seat 5: eve ($9 in\u{a0}chips)", "Seat 5: eve ($9 \\u{69}n\u{a0}chips)"),
        ("*** SUMMARY ***", r"\u{2a}** SUMMARY ***"),
        ("*** Стол: $1/$2 (李雷) ***", "*** Стол: $1/$2 (李雷) ***"),
    ];

    for (name, written) in names {
        let db = TestDb::sqlite();
        let settings = TableSettings { display_name: name.into(), ..settings().into() };
        let mut dealer = TestDealer::with_table(&db, settings, 2).await;
        dealer.play_hand().await;
        dealer.close().await;

        let text = export_text(&db, "pokerstars", &[]);
        assert_eq!(text.lines().nth(1), Some(format!("Table '{written}' 8-max").as_str()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn control_characters_in_reasons_and_errors_are_escaped() {
    let db = TestDb::sqlite();
    let dealer = dealer_with_key_file(&db).await;
    dealer.set_up_table(settings(), 2).await;
    let id = dealer.deal().await.id.to_string();
    dealer.close().await;

    let serve = db.serve();
    let address = serve.addr().to_string();
    let run_remote = |args: &[&str]| run(&[args, &["--connect", &address]].concat());
    let reason = "a\u{2029}RESULT\u{2066}é";
    let escaped = r"a\u{2029}RESULT\u{2066}é";

    // Text for a terminal shows the escapes.
    for ended in [run_remote(&["void", &id, "--reason", reason]), run_remote(&["show", &id])] {
        assert!(ended.out.contains(escaped) && !ended.out.contains(reason), "{}{}", ended.out, ended.err);
    }

    // JSON has its own escapes, which decode to the original reason.
    let json = run_remote(&["export", "--format", "json", "--out", "-"]).out;
    assert!(!json.contains(['\u{2029}', '\u{2066}']), "{json}");
    let hand: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!(hand["hand"]["voidReason"], reason);

    // A path in an error can neither clear the screen nor imitate a second error.
    let failed = run_remote(&["export", "--format", "json", "--out", "no\u{1b}[2J\r\nrazz-dealer: such/file"]);
    assert!(failed.err.starts_with("razz-dealer: no\\u{1b}[2J\\u{d}\n  razz-dealer: such/file: "), "{}", failed.err);
}
