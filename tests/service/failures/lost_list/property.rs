//! A room gets random requests before and after a backup. The list must have exactly the lost ones, and the restored
//! room must accept them in the listed order.

use std::collections::{BTreeMap, BTreeSet};

use razz_dealer::internal::lab::players::Dice;
use serde_json::{Value, json};
use support::requests::{TABLE, fresh_id, get_table};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::tables::{CUP, create_cup};
use super::{DEFAULT_CURRENCY, copy, deposit, list, open_room, send, send_all, start_server};

support::on_both_stores!(list_has_exactly_the_lost_requests_in_a_workable_order: slow);

/// Collations sort these IDs differently from Rust, and SQL and JSON must not change the last one.
const PLAYERS: [&str; 4] = ["ann", "Bob", "ann-2", r#"--Z'o"e,\;"#];
const TEXT: &str = "\"100%\" für 🂡 \\.";
const SEEDS: u64 = 3;
const REQUESTS_BEFORE_BACKUP: usize = 15;
const REQUESTS_AFTER_BACKUP: usize = 120;
/// The number of different calls that a list can have.
const LISTED_CALLS: usize = 14;

fn random_request(dice: &mut Dice) -> Value {
    let player = dice.pick(&PLAYERS);
    let currency = dice.pick(&["", "", "play"]);
    let amount = 1 + dice.below(400);
    let case = dice.pick(&["fraud", "review"]);
    let reference = dice.pick(&["", TEXT, "seizure"]);

    let mut request = match dice.below(30) {
        call @ 0..=6 => json!({
            "call": if call < 3 { "Deposit" } else { "Withdraw" },
            "playerId": player, "currency": currency, "amount": amount, "reference": reference
        }),
        7 | 8 => json!({
            "call": "SuspendPlayer", "playerId": player, "caseId": case, "reason": TEXT,
            "blockWithdrawals": dice.chance(70), "allowNoWallet": true
        }),
        9..=11 => json!({"call": "ReinstatePlayer", "playerId": player, "caseId": case}),
        12..=14 => json!({
            "call": "SeizeChips", "playerId": player, "currency": currency, "amount": amount, "caseId": case,
            "reason": TEXT
        }),
        15 => json!({"call": dice.pick(&["RevokeTokens", "RestoreTokens"]), "name": "till-3", "reason": TEXT}),
        16 => json!({"call": dice.pick(&["PauseTournament", "ResumeTournament"]), "tableId": CUP, "reason": TEXT}),
        17 => json!({"call": "LeaveSeat", "tableId": TABLE, "playerId": player}),
        18 => json!({"call": "Deposit", "playerId": "house", "currency": currency, "amount": 2 * amount}),
        19 | 20 => json!({
            "call": "PayFromHouse", "playerId": player, "currency": currency, "amount": amount, "reference": reference,
            "type": dice.pick(&["TRANSFER_TYPE_BONUS", "TRANSFER_TYPE_REFUND"])
        }),
        21..=27 => {
            let kinds = [
                ("PayToHouse", "FEE"),
                ("PayToHouse", "CORRECTION"),
                ("PayIntoPool", "ENTRY"),
                ("PayIntoPool", "GUARANTEE"),
                ("PayFromPool", "PRIZE"),
                ("PayFromPool", "RETURNED_ENTRY"),
            ];
            let (call, kind) = dice.pick(&kinds).expect("a kind");
            json!({
                "call": call, "playerId": if kind == "GUARANTEE" { Some("house") } else { player },
                "currency": currency, "amount": 1 + amount / 4, "reference": reference,
                "type": format!("TRANSFER_TYPE_{kind}")
            })
        }
        _ => json!({"call": "TakeSeat", "tableId": TABLE, "playerId": player, "amount": 200 + amount}),
    };

    // The list omits empty fields. Request IDs do not sort in the order of the requests.
    request.as_object_mut().expect("an object").retain(|_, value| *value != json!("") && *value != json!(false));
    request["requestId"] = format!("{}{}", dice.pick(&["a", "B", "_"]).expect("a prefix"), fresh_id()).into();
    request
}

async fn seated_players(server: &mut TestServer) -> BTreeSet<String> {
    let table = server.client.tables.get_table(get_table(TABLE)).await.expect("a table").into_inner().table;
    table.expect("a table").players.into_iter().map(|seat| seat.player_id).collect()
}

/// Seats all players, and sends the requests that the backup has.
async fn play_before_backup(db: &TestDb, dice: &mut Dice) {
    let mut server = start_server(db).await;
    for player in PLAYERS {
        let seat =
            json!({"call": "TakeSeat", "tableId": TABLE, "playerId": player, "amount": 500, "requestId": player});
        for request in [deposit(player, 1_000, "first"), seat] {
            send(&mut server, &request).await.expect("seated");
        }
    }
    for _ in 0..REQUESTS_BEFORE_BACKUP {
        // A rejected request is part of the generated history.
        _ = send(&mut server, &random_request(dice)).await;
    }
    server.stop().await;
}

/// Returns the accepted payments and staff requests, and the players who have left the seat that they had at first.
async fn play_after_backup(db: &TestDb, dice: &mut Dice) -> (Vec<Value>, BTreeSet<String>) {
    let mut server = start_server(db).await;
    let seated_in_backup = seated_players(&mut server).await;
    let (mut accepted, mut departed) = (Vec::new(), BTreeSet::new());
    for _ in 0..REQUESTS_AFTER_BACKUP {
        let request = random_request(dice);
        let is_about_seat = request["call"] == "TakeSeat" || request["call"] == "LeaveSeat";
        if send(&mut server, &request).await.is_ok() && !is_about_seat {
            accepted.push(request);
        }
        departed.extend(&seated_in_backup - &seated_players(&mut server).await);
    }
    server.stop().await;
    (accepted, departed)
}

/// As after a failover, the restored database gives the numbers of lost records to new ones.
async fn reuse_numbers(restored: &TestDb) {
    let mut requests = PLAYERS.map(|player| deposit(player, 1, "after-failover")).to_vec();
    requests.extend([
        json!({"call": "RevokeTokens", "name": "till-4", "reason": TEXT, "requestId": "after-failover"}),
        deposit("newcomer", 500, "first"),
        json!({"call": "TakeSeat", "tableId": TABLE, "playerId": "newcomer", "amount": 500, "requestId": "sit"}),
    ]);
    send_all(start_server(restored).await, &requests).await;
}

/// Groups lines by wallet, and by whether they have a staff record. The order within each group is certain.
fn group(lines: &[Value]) -> BTreeMap<String, Vec<&Value>> {
    let mut groups: BTreeMap<String, Vec<&Value>> = BTreeMap::new();
    for line in lines {
        if line["amount"].is_number() {
            groups.entry(format!("{} {}", line["playerId"], line["currency"])).or_default().push(line);
        }
        let other = match line["call"].as_str().expect("a call") {
            "Deposit" | "Withdraw" => continue,
            "PayFromHouse" | "PayToHouse" => format!(r#""house" {}"#, line["currency"]),
            "PayIntoPool" | "PayFromPool" => format!("pool {}", line["currency"]),
            _ => "staff".to_owned(),
        };
        groups.entry(other).or_default().push(line);
    }
    groups
}

async fn list_has_exactly_the_lost_requests_in_a_workable_order(db: &TestDb) {
    let mut server = open_room(db).await;
    create_cup(&mut server, CUP, "cup").await;
    server.stop().await;

    let mut calls = BTreeSet::new();
    for seed in 0..SEEDS {
        let (old, mut dice) = (copy(db).await, Dice::new(seed, 0));
        play_before_backup(&old, &mut dice).await;
        let restored = copy(&old).await;
        let (accepted, departed) = play_after_backup(&old, &mut dice).await;
        reuse_numbers(&restored).await;

        let (lines, notes) = list(&old, &restored, DEFAULT_CURRENCY);
        let (without_play, _) = list(&old, &restored, &[DEFAULT_CURRENCY, &["--omit-payments", "play"]].concat());
        assert!(without_play.iter().eq(lines.iter().filter(|line| line["currency"] != "play")), "seed {seed}");
        send_all(start_server(&restored).await, &lines).await;
        let (still_lost, _) = list(&old, &restored, DEFAULT_CURRENCY);

        let (departures, requests) = lines.split_at(departed.len());
        let unseated = departures.iter().filter(|line| line["call"] == "LeaveSeat" && line["tableId"] == TABLE);
        let unseated: BTreeSet<_> = unseated.filter_map(|line| line["playerId"].as_str()).map(str::to_owned).collect();
        assert_eq!(unseated, departed, "seed {seed}");
        assert_eq!(group(requests), group(&accepted), "seed {seed}");
        assert_eq!(still_lost, [] as [Value; 0], "seed {seed}");
        // `reuse_numbers` makes a deposit for each player and for the newcomer.
        assert!(notes.contains(&format!("only the restored database has: {}.", PLAYERS.len() + 1)), "{notes}");
        assert!(notes.contains("has no findings") && !notes.contains("damaged"), "{notes}");
        calls.extend(lines.iter().map(|line| line["call"].to_string()));
    }
    assert_eq!(calls.len(), LISTED_CALLS, "the seeds must cover every call: {calls:?}");
}
