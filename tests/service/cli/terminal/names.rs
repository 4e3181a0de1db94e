//! Tests of display names, currencies and tournament levels in `watch` and `bots`.

use razz_dealer::internal::engine::{Currency, TableSettings};
use razz_dealer::pb;
use support::command::{Process, command};
use support::test_dealer::{TABLE, TestDb, TestDealer, settings};
use support::wait::eventually;

use super::{assert_text_eq, render, sample_table, scene};

#[test]
fn unicode_names_keep_columns_aligned() {
    let mut table = sample_table();
    for (index, name) in ["李雷李雷李雷李雷", "דן 7", "Ju\u{308}rgen 👩\u{200d}🚀", "dan"].into_iter().enumerate()
    {
        name.clone_into(&mut table.players[index].display_name);
        name.clone_into(&mut table.hand.as_mut().expect("a hand").players[index].display_name);
    }

    let expected = "  Seat Player          Chips   Bet  Cards
> 1    李雷李雷李雷      380    20  ?? ??  4♥ 8♣ K♦
  2    \u{200e}דן 7\u{200e}              400    40  A♠ 3♦  5♥ 7♣ 9♠         9-7-5-3-A
  4    Ju\u{308}rgen 👩\u{200d}🚀           0    40  ?? ??  2♣ 6♦ T♦         all-in
  5    dan (a-player 1000000        ?? ??  Q♥               folded
  7    dan               500        waiting for the next hand

李雷李雷李雷: [Fold] [Call 20] [Raise to 80]  12 s, then 30 s of time bank
";
    assert_text_eq(render(&scene(&table), 81, 24).split_once("\n\n").expect("a head").1, expected);
}

#[test]
fn table_header_shows_currency_and_level() {
    let stakes = Some(pb::Stakes { small_bet: 100, ..pb::Stakes::default() });
    let next_level_time = Some(prost_types::Timestamp { seconds: 60, nanos: 0 });
    let level = pb::CurrentLevel { number: 2, stakes, is_break: false, next_level_time, ..pb::CurrentLevel::default() };
    let pause = pb::CurrentLevel { stakes: None, is_break: true, ..level };
    // Each case has the level, whether the table is closing, and the header after the table's name.
    let cases = [
        (None, true, "20/40 limit, currency cup, 5 of 8 seats taken, closing\nHand 12"),
        (Some(level), false, "100/200 limit, currency cup, 5 of 8 seats taken\nLevel 2. Level 3 begins at 1970-01-01"),
        (Some(pause), false, "currency cup, 5 of 8 seats taken\nBreak. Level 3 begins at 1970-01-01 00:01:00 UTC.\n"),
    ];

    for (level, closing, expected) in cases {
        let mut table = pb::Table { level, closing, ..sample_table() };
        "cup".clone_into(&mut table.settings.as_mut().expect("settings").currency);
        let text = render(&scene(&table), 100, 24);
        assert!(text.starts_with(&format!("Friday night  {expected}")), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn bots_and_watchers_find_table_in_non_default_currency() {
    let db = TestDb::sqlite();
    let currency = Currency::new("play").expect("a currency");
    TestDealer::with_table(&db, TableSettings { currency, ..settings().into() }, 0).await.close().await;
    let service = db.serve();
    let address = service.addr().to_string();
    let folder = tempfile::tempdir().expect("a folder");

    let mut watch = command(&["watch", "--connect", &address]);
    let path = folder.path().join("output");
    watch.stdout(std::fs::File::create(&path).expect("a file"));
    let mut watch = Process::spawn(watch);
    let mut bots = Process::start(&["bots", &TABLE.to_string(), "--connect", &address, "--players", "1"]);

    let output = || std::fs::read_to_string(&path).expect("text");
    eventually("the seat of the bot", async || {
        assert!(watch.is_running() && bots.is_running(), "{}", output());
        output().contains("Seats: 1 bot-ada\n").ok_or_else(output)
    })
    .await;
    assert!(output().starts_with("Currency: play\n") && output().contains("1 bot-ada\n"), "{}", output());
}
