//! Tests `recover --old`, which lists what a restore has lost.

mod databases;
mod property;
mod seizures;
mod tables;

use razz_dealer::pb;
use serde_json::{Value, json};
use support::command::{RunOutput, run};
use support::fleet::Fleet;
use support::payments::Payment;
use support::requests::{TABLE, create, settings};
use support::test_dealer::{TestDb, TestDealer, sealing_key};
use support::test_server::TestServer;
use tonic::Status;

const NO_DEPARTURES: &[&str] = &["--no-departures"];
const DEFAULT_CURRENCY: &[&str] = &["--departures", ""];

/// Starts a server whose records have the real time.
async fn start_server(db: &TestDb) -> TestServer {
    let dealer = TestDealer::open(db, sealing_key(1)).await;
    TestServer::serve(dealer.store, dealer.dealer, Into::into).await
}

/// Starts a server with the cash table `TABLE`.
async fn open_room(db: &TestDb) -> TestServer {
    let mut server = start_server(db).await;
    server.client.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    server
}

/// Copies a database that is not open, and lets dealers serve the copy.
async fn copy(db: &TestDb) -> TestDb {
    let copy = match db {
        TestDb::Sqlite(_) => {
            let copy = TestDb::sqlite();
            std::fs::copy(db.url(), copy.url()).expect("a copy");
            copy
        }
        TestDb::Postgres(fleet) => TestDb::Postgres(Fleet::with_database(fleet.database.copy().await)),
    };

    let store = copy.store().await;
    store.parts().stamps.replace_stamps(None).await.expect("a planned move");
    store.close().await;
    copy
}

fn parse_internal_payment(line: &Value) -> Payment {
    let text = |name: &str| line[name].as_str().unwrap_or_default().to_owned();
    Payment {
        player_id: text("playerId"),
        amount: line["amount"].as_i64().expect("an amount"),
        request_id: text("requestId"),
        kind: pb::TransferType::from_str_name(&text("type")).expect("a type"),
        currency: text("currency"),
        reference: text("reference"),
    }
}

/// Sends the request of a line of the list.
async fn send(server: &mut TestServer, line: &Value) -> Result<(), Status> {
    macro_rules! call {
        ($service:ident.$method:ident, $request:ident { $($field:ident: $name:literal),* }) => {{
            let mut request = pb::$request::default();
            request.request_id = line["requestId"].as_str().expect("a request ID").to_owned();
            $(request.$field = serde_json::from_value(line[$name].clone()).unwrap_or_default();)*
            server.client.$service.$method(request).await.map(drop)
        }};
    }

    match line["call"].as_str().expect("a call") {
        "Deposit" => call!(
            wallets.deposit,
            DepositRequest { player_id: "playerId", currency: "currency", amount: "amount", reference: "reference" }
        ),
        "Withdraw" => call!(
            wallets.withdraw,
            WithdrawRequest { player_id: "playerId", currency: "currency", amount: "amount", reference: "reference" }
        ),
        "PayFromHouse" | "PayToHouse" | "PayIntoPool" | "PayFromPool" => {
            parse_internal_payment(line).send(&mut server.client).await.map(drop)
        }
        "SeizeChips" => call!(
            staff.seize_chips,
            SeizeChipsRequest {
                player_id: "playerId",
                currency: "currency",
                amount: "amount",
                case_id: "caseId",
                reason: "reason"
            }
        ),
        "SuspendPlayer" => call!(
            staff.suspend_player,
            SuspendPlayerRequest {
                player_id: "playerId",
                case_id: "caseId",
                reason: "reason",
                block_withdrawals: "blockWithdrawals",
                allow_no_wallet: "allowNoWallet"
            }
        ),
        "ReinstatePlayer" => call!(
            staff.reinstate_player,
            ReinstatePlayerRequest { player_id: "playerId", case_id: "caseId", reason: "reason" }
        ),
        "RevokeTokens" => call!(staff.revoke_tokens, RevokeTokensRequest { name: "name", reason: "reason" }),
        "RestoreTokens" => call!(staff.restore_tokens, RestoreTokensRequest { name: "name", reason: "reason" }),
        "PauseTournament" => {
            call!(staff.pause_tournament, PauseTournamentRequest { table_id: "tableId", reason: "reason" })
        }
        "ResumeTournament" => {
            call!(staff.resume_tournament, ResumeTournamentRequest { table_id: "tableId", reason: "reason" })
        }
        "StopPlay" => call!(staff.stop_play, StopPlayRequest { reason: "reason" }),
        "ResumePlay" => call!(staff.resume_play, ResumePlayRequest { reason: "reason" }),
        "TakeSeat" => {
            call!(tables.take_seat, TakeSeatRequest { table_id: "tableId", player_id: "playerId", buy_in: "amount" })
        }
        "LeaveSeat" => call!(tables.leave_seat, LeaveSeatRequest { table_id: "tableId", player_id: "playerId" }),
        other => panic!("{other} is not a call"),
    }
}

/// Sends requests that must all succeed, and stops the server.
async fn send_all(mut server: TestServer, lines: &[Value]) {
    for line in lines {
        send(&mut server, line).await.unwrap_or_else(|status| panic!("{line}: {status}"));
    }
    server.stop().await;
}

/// Sends `kept` and then `lost` to a new room in `old`. Returns the backup that was made in between.
async fn lose(old: &TestDb, kept: &[Value], lost: &[Value]) -> TestDb {
    send_all(open_room(old).await, kept).await;
    let restored = copy(old).await;
    send_all(start_server(old).await, lost).await;
    restored
}

fn deposit(player: &str, amount: i64, id: &str) -> Value {
    json!({"call": "Deposit", "playerId": player, "amount": amount, "requestId": id})
}

fn run_list(old: &str, restored: &str, options: &[&str]) -> RunOutput {
    run(&[&["recover", "--database", restored, "--old", old], options].concat())
}

/// Returns the requests without their original caller and time, and the notes. The list must be complete.
#[track_caller]
fn list(old: &TestDb, restored: &TestDb, options: &[&str]) -> (Vec<Value>, String) {
    parse_list(run_list(&old.dealer_url(), &restored.dealer_url(), options))
}

#[track_caller]
fn parse_list(output: RunOutput) -> (Vec<Value>, String) {
    assert_eq!(output.code, Some(0), "{}", output.err);
    let parse = |line| without(&serde_json::from_str(line).expect("JSON"), &["by", "time"]);
    let lines: Vec<Value> = output.out.lines().map(parse).collect();
    let [first, requests @ .., last] = &lines[..] else { panic!("a list has at least two lines: {}", output.out) };
    assert_eq!([&first["list"], &last["list"]], ["begin", "end"]);
    (requests.to_vec(), output.err)
}

fn without(line: &Value, fields: &[&str]) -> Value {
    let mut line = line.clone();
    line.as_object_mut().expect("an object").retain(|field, _| !fields.contains(&field.as_str()));
    line
}

#[track_caller]
fn assert_refused(output: &RunOutput, cause: &str) {
    assert_eq!((output.code, output.out.as_str()), (Some(2), ""), "{}", output.err);
    assert!(output.err.contains(cause), "{cause:?} is not in: {}", output.err);
}
