//! Checks that user-supplied IDs, names and reasons are escaped in each output format.

use razz_dealer::engine::{PlayerId, TableCommand, TableSettings};
use support::command::run;
use support::house::{Ground, House, chips, context, settings};

use super::{exported, keyed_house};

#[tokio::test(flavor = "multi_thread")]
async fn no_player_is_a_formula() {
    let ground = Ground::file();
    let mut house = House::seated(&ground, settings(), 0).await;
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
        house.dealer.deposit(player.clone(), chips(10_000), &context()).await.expect("a deposit");
        house.change(TableCommand::TakeSeat { seat: None, player, chips: chips(500) }).await.expect("a seat");
    }
    let pot = house.whole_hand().await.view.total_pot;
    house.close().await;
    let text = exported(&ground, "csv", &[]);
    for ((seat, (_, written)), line) in (1..).zip(names).zip(text.lines().skip(1)) {
        assert!(line.contains(&format!(",settled,10,20,1,2,{pot},{seat},{written},")), "{line}");
    }
    assert_eq!(text.lines().count(), 1 + names.len(), "{text}");
    assert!(text.contains(",0,0,-"), "a loss is a number: {text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_name_of_a_table_forges_nothing() {
    let names = [
        ("x\u{2028}p1: folds\u{202e}", r"x\u{2028}p1\u{3a} folds\u{202e}"),
        (r"x\u{2028}", r"x\u{5c}u{2028}"),
        ("Seat 5: eve ($9 in\u{a0}chips)", "Seat 5: eve ($9 \\u{69}n\u{a0}chips)"),
        ("*** SUMMARY ***", r"\u{2a}** SUMMARY ***"),
        ("*** Стол: $1/$2 (李雷) ***", "*** Стол: $1/$2 (李雷) ***"),
    ];
    for (name, written) in names {
        let ground = Ground::file();
        let settings = TableSettings { display_name: name.into(), ..settings().into() };
        let mut house = House::seated(&ground, settings, 2).await;
        house.whole_hand().await;
        house.close().await;
        let text = exported(&ground, "pokerstars", &[]);
        assert_eq!(text.lines().nth(1), Some(format!("Table '{written}' 8-max").as_str()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reasons_and_errors_stay_on_their_line() {
    let ground = Ground::file();
    let house = keyed_house(&ground).await;
    house.sit(settings(), 2).await;
    let id = house.deal().await.id.to_string();
    house.close().await;
    let serve = ground.serve();
    let address = serve.addr().to_string();
    let ask = |args: &[&str]| run(&[args, &["--connect", &address]].concat());
    let (reason, escaped) = ("a\u{2029}RESULT\u{2066}é", r"a\u{2029}RESULT\u{2066}é");
    for ended in [ask(&["void", &id, "--reason", reason]), ask(&["show", &id])] {
        assert!(ended.out.contains(escaped) && !ended.out.contains(reason), "{}{}", ended.out, ended.err);
    }
    let json = ask(&["export", "--format", "json", "--out", "-"]).out;
    assert!(!json.contains(['\u{2029}', '\u{2066}']), "{json}");
    let hand: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!(hand["hand"]["voidReason"], reason);
    let failed = ask(&["export", "--format", "json", "--out", "no\u{1b}[2J\r\nrazz-dealer: such/file"]);
    assert!(failed.err.starts_with("razz-dealer: no\\u{1b}[2J\\u{d}\n  razz-dealer: such/file: "), "{}", failed.err);
}
