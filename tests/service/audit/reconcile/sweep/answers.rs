//! Starts a dealer on a copy of the room, and collects what it and the views answer.

use std::collections::BTreeMap;
use std::fmt::Write;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::wait::WithTimeout;
use tonic::Status;

use super::alteration::Sandbox;
use super::database::Owner;
use super::room::{CLOSED, DAY, HOUR, MAIN, PRIVATE, Room, TOURNAMENT, merge, serve};
use crate::json::{HttpClient, JSON};

/// The answer to each question. A question begins with the name of its method or view.
pub type Answers = BTreeMap<String, String>;

/// The only question that has an answer if the dealer cannot open the database.
pub const START: &str = "start";

/// No list of the room has this many pages, so a list that reaches the limit runs in a circle.
const MAX_PAGES: usize = 50;

type Call = (&'static str, Value);

pub async fn collect(room: &Room, sandbox: &mut Sandbox) -> Answers {
    sandbox.forbid_reuse().await;
    let store = match sandbox.location.open().await {
        Ok(store) => store,
        Err(error) => return Answers::from([(START.to_owned(), error.to_string())]),
    };
    let (mut server, http) = serve(&store, 0).await;

    // A report waits only two seconds for its update, which a busy machine can exceed. On a damaged database the update
    // may never finish, and the answers below then show that.
    _ = server.dealer.log().catch_up().with_timeout("the log").await;
    for _ in 0..30 {
        let report = server.client.reports.get_rake_report(pb::GetRakeReportRequest::default()).await;
        if report.ok().and_then(|it| it.get_ref().coverage).is_none_or(|coverage| coverage.pending_count == 0) {
            break;
        }
    }

    let mut answers = Answers::new();
    let reads = [wallet_calls(room), table_calls(), hand_calls(room), report_calls(room), other_calls()].concat();
    for (method, body) in &reads {
        answers.insert(format!("{method} {body}"), read_all_pages(&http, method, body.clone()).await);
    }
    read_streams(&mut server.client, room, &mut answers).await;
    read_views(&mut sandbox.owner, &mut answers).await;

    // Commands come last, because they change the other answers if the dealer wrongly accepts one.
    for (method, body) in room.commands.iter().chain(&forbidden_commands()) {
        answers.insert(format!("{method} {body}"), read_all_pages(&http, method, body.clone()).await);
    }
    let wallets = read_all_pages(&http, "WalletService/ListWallets", json!({"allCurrencies": true})).await;
    answers.insert("WalletService/ListWallets after the retries".to_owned(), wallets);

    drop(http);
    server.stop().await;
    answers
}

/// Returns one call of `method` for each element of the array `bodies`, with the fields of `common` added.
fn calls(method: &'static str, common: &Value, bodies: &Value) -> Vec<Call> {
    bodies.as_array().expect("an array").iter().map(|body| (method, merge(common, body))).collect()
}

/// The whole past of the room, and a period that has only its second day of play. Both are final.
fn periods(room: &Room) -> [Value; 2] {
    [(41 * DAY, 2 * HOUR), (2 * DAY + HOUR, DAY + HOUR)]
        .map(|(start, end)| json!({"startTime": room.ago(start), "endTime": room.ago(end)}))
}

fn wallet_calls(room: &Room) -> Vec<Call> {
    let [_, one_day] = periods(room);
    let all = json!({"allCurrencies": true});
    let owners = json!(["ann", "bob", "eve", "house", "prize pool"].map(|id| json!({"playerId": id})));
    let places = json!([{"playerId": "ann", "oldestFirst": true}, {"tableId": MAIN}]);
    [
        calls("WalletService/GetWallet", &json!({}), &owners),
        calls("WalletService/ListWallets", &json!({"pageSize": 6}), &json!([{}, all, {"currency": "eur"}])),
        calls("WalletService/ListTransfers", &merge(&all, &json!({"pageSize": 6})), &owners),
        calls("WalletService/ListTransfers", &json!({}), &json!([{"playerId": "cy"}, {"tableId": CLOSED}])),
        calls("WalletService/ListTransfers", &one_day, &places),
        calls("WalletService/ListCurrencies", &json!({"includeTournaments": true}), &json!([{}, {"playerId": "ann"}])),
        calls("WalletService/ListPayments", &all, &json!([{"pageSize": 8}, one_day, {"includeHousePayments": true}])),
        calls("WalletService/ListPayments", &json!({"oldestFirst": true}), &json!([{"currency": "eur"}])),
    ]
    .concat()
}

fn table_calls() -> Vec<Call> {
    let tables = json!([{"tableId": MAIN}, {"tableId": PRIVATE}, {"tableId": CLOSED}, {"tableId": TOURNAMENT}]);
    let filters = json!([
        {}, {"includeClosed": true, "pageSize": 2}, {"hasFreeSeat": true, "minSmallBet": 10, "maxSmallBet": 10},
        {"playerId": "ann"}, {"asPlayer": "ann"}, {"asPlayer": "cy"}, {"allCurrencies": false, "currency": "eur"},
    ]);
    [
        calls("TableService/GetTable", &json!({"asPlayer": "ann"}), &tables),
        calls("TableService/ListTables", &json!({"allCurrencies": true}), &filters),
        calls("AuditService/ListTableChanges", &json!({}), &tables),
    ]
    .concat()
}

fn hand_calls(room: &Room) -> Vec<Call> {
    let [_, one_day] = periods(room);
    let hands = room.hands.iter().map(|(_, id)| json!({"handId": id})).collect();
    let as_ann = json!({"asPlayer": "ann"});
    let filters = json!([
        {"filter": {"allCurrencies": true}}, {"filter": {"playerId": "cy"}}, {"filter": {"tableId": MAIN}},
        {"filter": {"currency": "eur"}}, {"filter": one_day},
    ]);
    [
        calls("DealerService/GetHand", &json!({}), &hands),
        calls("HistoryService/GetHandHistory", &as_ann, &hands),
        calls("FairnessService/GetCardProofs", &as_ann, &hands),
        calls("AuditService/GetHandRecords", &json!({}), &hands),
        calls("LogService/GetEvidence", &as_ann, &hands),
        calls("HistoryService/ListHands", &json!({"pageSize": 4}), &filters),
    ]
    .concat()
}

fn report_calls(room: &Room) -> Vec<Call> {
    let [past, one_day] = periods(room);
    let in_eur = merge(&past, &json!({"currency": "eur"}));
    let periods = json!([past, merge(&one_day, &json!({"byDay": true})), in_eur]);
    let scopes = json!([{}, one_day, in_eur]);
    let times = json!([
        {"time": room.ago(20 * DAY)}, {"time": room.ago(2 * DAY + HOUR)}, {"time": room.ago(2 * HOUR)},
        {"time": room.ago(2 * HOUR), "currency": "eur"},
    ]);
    [
        calls("ReportService/GetBooks", &json!({}), &json!([{}, {"currency": "eur"}, {"currency": "cup"}])),
        calls("ReportService/GetPeriodBooks", &json!({}), &periods),
        calls("ReportService/GetPeriodBooks", &past, &json!([{"byDay": true, "timeZone": "Europe/Malta"}])),
        calls("ReportService/GetStatement", &json!({"playerId": "ann"}), &periods),
        calls("ReportService/ListBalances", &json!({}), &times),
        calls("ReportService/GetRakeReport", &json!({"groupBy": "RAKE_GROUPING_DAY"}), &scopes),
        calls("ReportService/GetRakeReport", &json!({"groupBy": "RAKE_GROUPING_TABLE"}), &scopes),
        calls("ReportService/GetRakeReport", &json!({"groupBy": "RAKE_GROUPING_PLAYER"}), &scopes),
        calls("ReportService/ListResults", &json!({}), &json!([{}, one_day, in_eur, {"tableId": MAIN}])),
        calls("ReportService/ListSessions", &json!({"playerId": "ann"}), &scopes),
        calls("ReportService/ListSessions", &json!({"playerId": "cy"}), &json!([{}])),
        calls("ReportService/GetPairReport", &json!({"playerId": "ann", "otherPlayerId": "bob"}), &scopes),
        calls("ReportService/ListSuspiciousPairs", &past, &json!([{}])),
        calls("ReportService/ListQuickLosses", &past, &json!([{}])),
    ]
    .concat()
}

fn other_calls() -> Vec<Call> {
    let none = json!({});
    [
        calls("StaffService/ListStaffRecords", &none, &json!([{"pageSize": 5}, {"subject": "eve"}])),
        calls("AuditService/ListDeckOpenings", &none, &json!([{}, {"tableId": MAIN}])),
        calls("LogService/GetCheckpoint", &none, &json!([{}, {"oldSize": 3}])),
        calls("ServerService/GetServerInfo", &none, &json!([{}])),
        calls("ServerService/ListDeckKeys", &none, &json!([{}])),
    ]
    .concat()
}

/// Commands that the room's past forbids: Eve is suspended, and one table is closed.
fn forbidden_commands() -> Vec<Call> {
    let seats = json!([
        {"tableId": MAIN, "playerId": "eve"}, {"tableId": CLOSED, "playerId": "ann"},
    ]);
    [
        calls("WalletService/Withdraw", &json!({"requestId": "new"}), &json!([{"playerId": "eve", "amount": 1}])),
        calls("TableService/TakeSeat", &json!({"requestId": "new", "buyIn": 200}), &seats),
    ]
    .concat()
}

async fn read_all_pages(http: &HttpClient, method: &str, mut body: Value) -> String {
    let mut answer = String::new();
    for _ in 0..MAX_PAGES {
        let response = http.post(method, &[JSON], body.to_string()).await;
        let mut page = response.json();
        if response.status != 200 {
            return format!("{answer}refused: {} {}", page["code"], page["message"]);
        }

        // A token is opaque, and the page that it leads to is compared instead.
        let token = page.as_object_mut().and_then(|fields| fields.remove("nextPageToken"));
        remove_timers(&mut page);
        writeln!(answer, "{page}").expect("written");
        match token.filter(|token| token != "") {
            Some(token) => body["pageToken"] = token,
            None => break,
        }
    }
    answer
}

/// Removes the timers of open hands, which a dealer computes from the present time when it loads the hand.
fn remove_timers(value: &mut Value) {
    if let Some(fields) = value.as_object_mut() {
        fields.retain(|name, _| !["deadline", "timeLeft", "settleTime"].contains(&name.as_str()));
        fields.values_mut().for_each(remove_timers);
    }
}

async fn read_streams(client: &mut Client, room: &Room, answers: &mut Answers) {
    let mut note = |question: String, answer: Result<String, Status>| {
        answers.insert(question, answer.unwrap_or_else(|status| format!("refused: {}", status.message())));
    };

    note("LogService/WatchLog".to_owned(), read_feed(client).await);
    for (format, player) in [(pb::ExportFormat::Csv, ""), (pb::ExportFormat::Phh, "ann")] {
        note(format!("HistoryService/ExportHands {format:?}"), export(client, format, player).await);
    }

    let request = pb::WatchTableRequest { table_id: MAIN.to_owned(), ..Default::default() };
    let first = async { client.watch.watch_table(request).await?.get_mut().message().await };
    note("WatchService/WatchTable".to_owned(), first.await.map(|it| format!("{it:?}")));

    let request = pb::WatchHandRequest { hand_id: room.hands[0].1.clone(), ..Default::default() };
    let first = async { client.watch.watch_hand(request).await?.get_mut().message().await };
    note("WatchService/WatchHand".to_owned(), first.await.map(|it| format!("{it:?}")));
}

/// Reads the feed up to the stored checkpoint.
async fn read_feed(client: &mut Client) -> Result<String, Status> {
    let size = client.log.get_checkpoint(pb::GetCheckpointRequest::default()).await?.into_inner().size;
    let mut stream = client.log.watch_log(pb::WatchLogRequest::default()).await?.into_inner();

    let mut entries: Vec<pb::LogEntry> = Vec::new();
    while entries.last().map_or(0, |entry| entry.index + 1) < size {
        let Some(message) = stream.message().with_timeout("the feed").await? else { break };
        entries.extend(message.entries);
    }
    let lines: Vec<String> = entries.iter().map(|it| format!("{} {:?}", it.resume_token, it.kind)).collect();
    Ok(lines.join("\n"))
}

async fn export(client: &mut Client, format: pb::ExportFormat, player: &str) -> Result<String, Status> {
    let filter = Some(pb::HandFilter { all_currencies: true, player_id: player.to_owned(), ..Default::default() });
    let request = pb::ExportHandsRequest { format: format.into(), filter, ..Default::default() };
    let mut stream = client.histories.export_hands(request).await?.into_inner();

    let mut text = String::new();
    while let Some(message) = stream.message().with_timeout("an export").await? {
        text += &message.text;
    }
    Ok(text)
}

async fn read_views(owner: &mut Owner, answers: &mut Answers) {
    if !owner.is_postgres() {
        return;
    }
    for view in owner.rows("SELECT viewname::text FROM pg_views WHERE schemaname = 'razz_views'").await.concat() {
        let sql = format!("SET LOCAL ROLE razz_analyst; SELECT line::text FROM razz_views.{view} AS line ORDER BY 1");
        let answer = owner.try_rows(&sql).await.map(|rows| rows.concat().join("\n"));
        answers.insert(format!("razz_views.{view}"), answer.unwrap_or_else(|error| format!("refused: {error}")));
    }
}

/// Returns the questions whose answers differ.
pub fn changed_questions<'a>(before: &'a Answers, after: &'a Answers) -> Vec<&'a str> {
    let changed = after.iter().filter(|(question, answer)| before.get(*question) != Some(answer));
    let missing = before.keys().filter(|question| !after.contains_key(*question) && !after.contains_key(START));
    changed.map(|(question, _)| question).chain(missing).map(String::as_str).collect()
}

/// Shows both answers to `question` around their first difference.
pub fn describe_change(question: &str, before: &Answers, after: &Answers) -> String {
    let [old, new] = [before, after].map(|answers| answers.get(question).map_or("", String::as_str));
    let same = old.chars().zip(new.chars()).take_while(|(old, new)| old == new).count();
    let [old, new] = [old, new].map(|text| text.chars().skip(same.saturating_sub(60)).take(200).collect::<String>());
    format!("{question}\n    before: {}\n    after:  {}", old.replace('\n', " "), new.replace('\n', " "))
}
