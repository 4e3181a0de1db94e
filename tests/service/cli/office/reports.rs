//! Tests of the `report` command against a real dealer.

use razz_dealer::pb::{self, RulesPreset::Pokerstars};
use serde_json::json;
use support::requests::{TABLE, deposit, leave_seat, settings, take_seat};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::{OfficeCli, assert_contains};
use crate::reports::compare::wait_for_reports;

/// Gives the room a currency in which nobody has played.
async fn deposit_play_money(server: &mut TestServer) {
    let request = pb::DepositRequest { currency: "play".to_owned(), ..deposit(9, 1) };
    server.client.wallets.deposit(request).await.expect("a deposit");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn report_figures_match_the_hands_played() {
    const DEPOSIT: i64 = 5000;
    const BUY_IN: i64 = 2000;
    let db = TestDb::sqlite();
    let mut server = TestServer::with_store(db.store().await).await;
    let rake = Some(pb::Rake { amount: 1, step: 4, ..Default::default() });
    server.create_table(pb::TableSettings { display_name: "Main".to_owned(), rake, ..settings(Pokerstars) }).await;
    for seat in 1..=2 {
        server.deposit(seat, DEPOSIT).await;
        server.client.tables.take_seat(take_seat(seat, BUY_IN)).await.expect("a seat");
    }

    for _ in 0..3 {
        let hand = server.deal().await;
        server.play_out(hand).await;
    }
    let stacks: Vec<i64> = server.table().await.players.iter().map(|player| player.chips).collect();
    let rake = 2 * BUY_IN - stacks[0] - stacks[1];
    assert!(rake > 0);
    server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    deposit_play_money(&mut server).await;

    server.stop().await;
    let serve = db.serve();
    let office = OfficeCli(serve.addr());
    office.wait_for_reports().await;

    // The test server's clock starts on 15 June 2025.
    let csv = |line: &str| office.run(&format!("report {line} --csv"), 0).out;
    let by_day = format!("day,hand_count,rake\r\n2025-06-15,3,{rake}\r\n");
    assert_eq!(csv("rake"), by_day);
    assert_eq!(office.column("report rake --time-zone Asia/Tokyo", "day"), ["2025-06-16"]);
    assert_eq!(office.column("report rake --by player", "hand_count"), [3, 3]);
    assert_contains(&csv("rake --by table"), &[&format!("{TABLE},Main,3,{rake},{rake}\r\n")]);

    // Player 1 has cashed out, and player 2 is still at the table.
    let deposits = 2 * DEPOSIT;
    let in_wallets = 2 * (DEPOSIT - BUY_IN) + stacks[0];
    assert_contains(&csv("books"), &[&format!("\n{deposits},0,{in_wallets},{},{rake},0,0,0\r\n", stacks[1])]);
    assert_contains(&office.run("report books --currency eru", 2).err, &["The room uses the default currency"]);

    // A misspelt player or currency is named.
    for line in ["report pair player-1", "report sessions", "wallets --player", "hands --player", "tables --player"] {
        let hint = office.run(&format!("{line} Player-2"), 0).err;
        assert_contains(&hint, &["spelling of each player"]);
        assert_contains(&office.run(&format!("{line} player-2 --currency eru"), 2).err, &["spelling of the currency"]);
        assert_eq!(office.run(&format!("{line} player-2"), 0).err, "");
    }

    // One of the results is negative. The CSV must contain it as a plain number, not escaped as a formula.
    let results = [0, 1].map(|seat| format!(",{}\r\n", stacks[seat] - BUY_IN));
    assert_contains(&csv("sessions player-1"), &[&format!("Main,3,{BUY_IN},{},", stacks[0]), &results[0]]);
    assert_contains(&csv("sessions player-2"), &[&format!("Main,3,{BUY_IN},,"), &results[1]]);

    let flows = office.column("report pair player-1 player-2", "net_flow");
    let flow: i64 = flows.iter().map(|flow| flow.as_i64().expect("a number")).sum();
    let reverse = office.json("report pair player-2 player-1 --limit 1");
    assert_eq!(json!([reverse["hand_count"], reverse["net_flow"], reverse["has_more"]]), json!([3, -flow, true]));
    assert_contains(&office.run("report suspicious", 0).out, &["No pair has shared enough hands", "Hands examined  3"]);

    for filter in ["--currency play", "--from 2025-06-16", "--until 2025-06-15"] {
        for report in ["rake", "sessions player-1", "pair player-1 player-2"] {
            assert_contains(&office.run(&format!("report {report} {filter}"), 0).out, &["Nothing was found."]);
        }
        assert_eq!(office.json(&format!("report suspicious {filter}"))["hand_count"], 0);
    }

    office.run("report rebuild", 0);
    office.wait_for_reports().await;
    assert_eq!(csv("rake"), by_day);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn chip_dumping_is_visible_in_reports() {
    let db = TestDb::sqlite();
    let mut server = TestServer::with_store(db.store().await).await;
    let hands = crate::reports::quick_losses::play_chip_dump(&mut server).await;
    deposit_play_money(&mut server).await;
    wait_for_reports(&mut server.client).await;
    let office = OfficeCli(server.address());

    // Both players bought in for 800 chips, and player 1 lost 434 of them to player 2 in 14 hands.
    let csv = "player_id,display_name,hand_count,bought_in,cashed_out,rake,result\r\n\
               player-2,,14,800,0,0,434\r\nplayer-1,\"'=1+1, \"\"x\"\"\",14,800,0,0,-434\r\n";
    let cases: [(&str, i32, &[&str]); _] = [
        ("results --csv", 0, &[csv]),
        (&format!("results --table {TABLE} --csv"), 0, &[csv]),
        ("results --table main", 0, &["Results at table main", "-434", "1,600"]),
        ("results --json --limit 1", 0, &[r#""total_bought_in":1600"#, r#""has_more":true"#]),
        ("results --currency play", 0, &["Nothing was found."]),
        ("results --until 2025-06-15", 0, &["Nothing was found."]),
        ("results --table Side", 2, &["no table is named"]),
        (&format!("results --table {TABLE} --currency play"), 2, &["the currency of the table"]),
        ("quick-losses", 0, &["lost 434 (54 small bets) in 14 hands", "player-2 got 100%", &hands[0].hand_id]),
        ("quick-losses --csv", 0, &["\nplayer-1,player-2,", ",14,800,434,54.25,1.0,3.74"]),
        ("quick-losses --json", 0, &[r#""receiver_ids":["player-2"]"#]),
        ("quick-losses --from 2025-06-16", 0, &["No quick loss was found.", "are missed"]),
        ("quick-losses --currency play", 0, &["No quick loss was found."]),
    ];

    for (line, code, parts) in cases {
        let ended = office.run(&format!("report {line}"), code);
        assert_contains(&(ended.out + &ended.err), parts);
    }
}
