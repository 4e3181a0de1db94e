//! Checks how display names, currencies and tournament levels appear in each format of a hand history.

use std::sync::Arc;

use razz_dealer::internal::dealer::TableRequest;
use razz_dealer::internal::engine::{Currency, Level, Micros, PlayerName, TableCommand, TableSettings, Tournament};
use razz_dealer::internal::ledger::WalletKey;
use serde_json::{Value, json};
use support::command::run;
use support::test_dealer::{HOUR_MS, TestDb, TestDealer, chips, context, player, settings};

use super::export_text;

/// Plays one hand in which `p1`, `p2` and so on have the display names in `names`. Returns the ID of the hand.
async fn play_with_names(db: &TestDb, settings: TableSettings, names: &[&str]) -> String {
    let currency = settings.currency.clone();
    let mut dealer = TestDealer::with_table(db, settings, 0).await;
    for (number, name) in (1..).zip(names) {
        let seat = None;
        let player = player(number);
        let chips = chips(500);
        dealer.dealer.deposit(WalletKey::new(&player, &currency), chips, &context()).await.expect("a deposit");
        let sit = match PlayerName::new(name) {
            Some(name) => TableCommand::TakeSeatAs { seat, player, chips, name },
            None => TableCommand::TakeSeat { seat, player, chips },
        };
        dealer.change(sit).await.expect("a seat");
    }

    let hand = dealer.deal().await;
    dealer.play_out(hand).await;
    let id = dealer.play(TableRequest::Settle { hand: 1 }).await.expect("a settlement").id;
    dealer.close().await;
    id.to_string()
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} in\n{text}");
    }
}

fn assert_replays(phh: &str) {
    let file = tempfile::Builder::new().suffix(".phhs").tempfile().expect("a file");
    std::fs::write(&file, phh).expect("written");
    let replayed = run(&["replay", &file.path().display().to_string()]);
    assert!(replayed.code == Some(0) && replayed.out.contains(": ok\n"), "{}{}{phh}", replayed.out, replayed.err);
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_show_display_names_and_disambiguate_duplicates() {
    let db = TestDb::sqlite();
    // The names include a duplicate, another player's ID, none at all, other scripts, and the syntax of two formats.
    let names = ["Big C", "Big C", "p4", "", "李雷", "דן", "p4: folds", "'''\"] # \\"];
    let id = play_with_names(&db, settings().into(), &names).await;

    let shown = run(&["show", &id, "--database", &db.url()]).out;
    assert_contains(
        &shown,
        &["Seat 1: Big C (p1) with 500", "Seat 4: p4 with 500", "Seat 6: \u{200e}דן\u{200e} (p6) with 500"],
    );
    assert_contains(
        &shown,
        &["\n  Big C (p2)  paid", "\n  p4 (p3)     paid", "\n  p4          paid", "\n  李雷        paid"],
    );

    let stars = export_text(&db, "pokerstars", &[]);
    assert_contains(
        &stars,
        &["Seat 1: Big C <p1> ($5 in chips)", "\nBig C <p2>: posts the ante $0.01\np4 <p3>: posts"],
    );
    assert_contains(&stars, &["\np4: posts the ante", "\np4\\u{3a} folds <p7>: posts", "\nDealt to 李雷 <p5> ["]);

    let phh = export_text(&db, "phh", &[]);
    let players =
        r#"players = ["Big C (p1)", "Big C (p2)", "p4 (p3)", "p4", "李雷", "דן", "p4: folds", "'''\"] # \\"]"#;
    assert_contains(&phh, &[players, r#"_player_ids = ["p1", "p2", "p3", "p4", "p5", "p6", "p7", "p8"]"#]);
    assert_replays(&phh);

    // JSON has the unchanged name and the ID in every player and event that has a seat.
    let json: Value = serde_json::from_str(&export_text(&db, "json", &[])).expect("JSON");
    let all = [&json["hand"]["players"], &json["events"]].into_iter().flat_map(|list| list.as_array().expect("a list"));
    for (seat, about) in all.filter_map(|about| Some((about["seat"].as_u64()?, about))) {
        let name = names[usize::try_from(seat - 1).expect("a seat")];
        assert_eq!(about["displayName"].as_str().unwrap_or_default(), name, "{about}");
        assert_eq!(about["playerId"], format!("p{seat}"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_show_custom_currency_instead_of_dollars() {
    // The tournament began in 1970, so it has reached the last of its four levels.
    let level = Level { stakes: Some(settings().stakes), length_ms: 1000 };
    let cup = Arc::new(Tournament::new(Micros(1_000_000), vec![level; 4]).expect("a schedule"));
    // Each case has a tournament, and then what is expected in `show`, PokerStars, PHH and JSON.
    let cases = [
        (None, "Currency: cup\n", ":  Razz Limit (10/20) - ", "'UTC'\n_currency = 'cup'\n", Value::Null),
        (Some(cup), "cup. Tournament level 4\n", ", Razz Limit - Level IV (10/20) - ", "\nlevel = 4\n_curr", json!(4)),
    ];

    for (tournament, in_show, in_stars, in_phh, level) in cases {
        let db = TestDb::sqlite();
        let currency = Currency::new("cup").expect("a currency");
        let mut settings = TableSettings { currency, tournament, ..settings().into() };
        settings.hand.clock.time_to_act_ms = HOUR_MS;
        let id = play_with_names(&db, settings, &["", ""]).await;

        assert_contains(&run(&["show", &id, "--database", &db.url()]).out, &[in_show]);
        let table = support::test_dealer::TABLE.to_string();
        let [stars, phh, json] =
            ["pokerstars", "phh", "json"].map(|format| export_text(&db, format, &["--table", &table]));

        assert_contains(&stars, &[in_stars, "' 8-max (currency cup)\nSeat 1: p1 (500 in chips)\n", " | Rake 0\n"]);
        assert!(!stars.contains('$') && !stars.contains("USD"), "{stars}");
        assert_contains(&phh, &[in_phh]);
        assert_replays(&phh);
        let json: Value = serde_json::from_str(&json).expect("JSON");
        assert_eq!((&json["hand"]["currency"], &json["hand"]["tournamentLevel"]), (&json!("cup"), &level));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn displayed_tournament_level_does_not_count_breaks() {
    let db = TestDb::sqlite();
    let stakes = Some(settings().stakes);
    // The tournament began in 1970, so it has reached its fifth entry, which is the second one that is not a break.
    let levels = [None, stakes, None, None, stakes].map(|stakes| Level { stakes, length_ms: 1000 });
    let tournament = Some(Arc::new(Tournament::new(Micros(1_000_000), levels.into()).expect("a schedule")));
    let currency = Currency::new("cup").expect("a currency");
    let mut settings = TableSettings { currency, tournament, ..settings().into() };
    settings.hand.clock.time_to_act_ms = HOUR_MS;

    let id = play_with_names(&db, settings, &["", ""]).await;

    assert_contains(&run(&["show", &id, "--database", &db.url()]).out, &["Tournament level 2\n"]);
    // Only JSON gives the position in the schedule, as the API does.
    let cases = [("pokerstars", "Level II (10/20)"), ("phh", "\nlevel = 2\n"), ("json", "\"tournamentLevel\":5")];
    for (format, expected) in cases {
        assert_contains(&export_text(&db, format, &["--currency", "cup"]), &[expected]);
    }
}
