//! The room that the sweep alters. A real dealer runs it for 40 days, and an auditor then saves a state.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use razz_dealer::internal::audit::{AuditResult, Baselines, Extent, Scope, check_since};
use razz_dealer::internal::dealer::{Dealer, TableRequest};
use razz_dealer::internal::engine::{PlayerId, TableCommand, Viewer};
use razz_dealer::internal::evidence::Head;
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::world::World;
use serde_json::{Value, json};
use support::audits::{audit_at_paces, sampled_paces};
use support::faults::{Fault, FaultyStore};
use support::requests::fresh_id;
use support::test_dealer::{TestDb, chips, context_with_id, sealing_key};
use support::test_server::{TestServer, seeded_decks};
use uuid::Uuid;

use super::super::owner::signer;
use super::database::{Location, Owner};
use crate::json::{HttpClient, JSON};
use crate::reports::compare::wait_for_reports;

pub const HOUR: i64 = 3_600_000_000;
pub const DAY: i64 = 24 * HOUR;

/// A table in the default currency, with settled and voided hands.
pub const MAIN: &str = "0198c0de-0000-7000-8000-000000000001";
/// A table for guests, in the currency `eur`. Its last hand was played out yesterday, and is not settled.
pub const PRIVATE: &str = "0198c0de-0000-7000-8000-000000000002";
pub const CLOSED: &str = "0198c0de-0000-7000-8000-000000000003";
/// A table of a paused tournament, in the currency `cup`, with a hand in which a player has to act.
pub const TOURNAMENT: &str = "0198c0de-0000-7000-8000-000000000004";

/// The request ID of the transfer and the table record that the head of the log does not cover.
pub const UNCOVERED: &str = "uncovered";

/// Rows that only webhooks, a lease, a crash or a key rotation leave behind. `:B` is a placeholder for 32 bytes.
const RARE_ROWS: &str = "INSERT INTO webhooks (name, size, root) VALUES ('hook', 0, :B); \
                         INSERT INTO pending_suspensions (id, player) VALUES ('pending', 'eve'); \
                         INSERT INTO platform_lease VALUES (1, NULL, 1)";

pub struct Room {
    /// The number of audits so far.
    audits: AtomicUsize,
    /// The unaltered database, to which nobody is connected.
    pub location: Location,
    /// The real time at which the test began. The room's earlier days are relative to it.
    pub today: i64,
    /// The kind and the ID of one hand of each kind.
    pub hands: Vec<(&'static str, String)>,
    /// The method and the body of each command that was accepted.
    pub commands: Vec<(&'static str, Value)>,
    /// The auditor's state from before the first table was created.
    pub early_baselines: Baselines,
    /// The auditor's state for the finished room.
    pub baselines: Baselines,
    scope: Scope,
}

/// Creates a dealer that has the room's keys, and whose clock is `age` behind.
pub fn new_dealer(store: &Arc<dyn Store>, age: i64) -> Dealer {
    let shifted = FaultyStore::new(Arc::clone(store), Fault::Block, 0);
    shifted.clock_offset.store(-age, Ordering::Relaxed);
    Dealer::new(Arc::new(shifted), World::system(), sealing_key(1), seeded_decks(11)).with_log_keys(vec![signer(1)])
}

pub async fn serve(store: &Arc<dyn Store>, age: i64) -> (TestServer, HttpClient) {
    let incoming = |listener| Incoming::from(listener).with_http_json(true);
    let server = TestServer::serve(Arc::clone(store), Arc::new(new_dealer(store, age)), incoming).await;
    let http = HttpClient::new(server.address(), false);
    (server, http)
}

pub fn table_id(table: &str) -> TableId {
    TableId(Uuid::parse_str(table).expect("an ID").into_bytes())
}

pub fn player(name: &str) -> PlayerId {
    PlayerId::new(name).expect("an ID")
}

/// Returns the SQL that moves every row that was stored since `since` back by `age`, as if the database's clock had
/// been behind like the dealer's.
pub fn backdate_sql(owner: &Owner, since: i64, age: i64) -> String {
    let records = ["wallet_records", "table_records", "hand_records", "staff_records"].map(|it| (it, "stored_at"));
    let update = |(table, column): &(&str, &str)| {
        let (age, since) = (owner.duration_sql(age), owner.time_sql(since));
        format!("UPDATE {table} SET {column} = {column} - {age} WHERE {column} >= {since};")
    };
    records.iter().chain(&[("tables", "created_at")]).map(update).collect()
}

impl Room {
    /// Builds the room. Its log has about 50 leaves, and one more for each of `extra_deposits`.
    pub async fn build(db: &TestDb, extra_deposits: usize) -> Room {
        let mut room = Room {
            location: Location::copy_of(db).await,
            today: World::system().now(),
            hands: Vec::new(),
            commands: Vec::new(),
            audits: AtomicUsize::default(),
            early_baselines: Baselines::default(),
            baselines: Baselines::default(),
            scope: Scope {
                keys: Some(sealing_key(1).into()),
                require_all_decks: true,
                verifier_keys: vec![signer(1).verifier().clone()],
                ..Scope::default()
            },
        };

        room.run_day(40 * DAY, async |day| {
            day.open_wallets().await;
            day.lengthen_log(extra_deposits).await;
        })
        .await;
        room.early_baselines = room.first_audit().await;
        room.run_day(3 * DAY, async |day| day.open_tables().await).await;
        room.run_day(2 * DAY, async |day| day.close_table_and_use_staff_commands().await).await;
        room.run_day(DAY, async |day| day.play_in_private().await).await;
        room.run_day(0, async |day| day.start_tournament().await).await;

        let checkpoint = room.add_uncovered_records().await;
        room.scope.checkpoints.push(checkpoint);
        room.add_rare_rows_and_views().await;
        room.baselines = room.first_audit().await;
        room
    }

    /// Returns the time `age` before the test began, in the format of the JSON API.
    pub fn ago(&self, age: i64) -> String {
        prost_types::Timestamp { seconds: (self.today - age) / 1_000_000, nanos: 0 }.to_string()
    }

    /// Audits as `reconcile --state` does, with a checkpoint and all keys. Returns the reasons why that command would
    /// fail, so the audit has passed if there are none.
    pub async fn audit(&self, store: &dyn Store, earlier: &Baselines, extent: Extent) -> Vec<String> {
        let paces = sampled_paces(self.audits.fetch_add(1, Ordering::Relaxed));
        let (report, result) = audit_at_paces(store, &self.scope, (earlier, extent), paces).await;
        let has_lost_reports = extent == Extent::Full && report.coverage.report_leaves.is_none();

        let findings = AuditResult::from(report).findings;
        let mut reasons: Vec<String> = findings.iter().map(|it| format!("{}: {it}", it.kind())).collect();
        reasons.extend(result.err().map(|error| format!("error: {error}")));
        reasons.extend(has_lost_reports.then(|| "error: the reports were not compared".to_owned()));
        reasons
    }

    async fn first_audit(&self) -> Baselines {
        let store = self.location.open_for_audit().await.expect("a store");
        let (report, result) =
            check_since(&*store, &self.scope, Some(&Baselines::default()), Extent::Full, None, &mut |_| {}).await;
        store.close().await;

        assert_eq!(report.warnings, []);
        assert_eq!(AuditResult::from(report).findings, []);
        result.expect("a whole audit").expect("baselines")
    }

    /// Runs `script` as if it were `age` ago, and lets the log and the reports catch up.
    async fn run_day(&mut self, age: i64, script: impl AsyncFnOnce(&mut Day<'_>)) {
        let store = self.location.open().await.expect("a store");
        let (server, http) = serve(&store, age).await;
        server.dealer.log().sign_first_checkpoint().await.expect("signed");

        let mut day = Day { room: self, server, http };
        script(&mut day).await;
        wait_for_reports(&mut day.server.client).await;
        drop(day.http);
        day.server.stop().await;

        let mut owner = self.location.connect().await;
        let backdate = backdate_sql(&owner, self.today - HOUR, age);
        owner.run_without_triggers(&backdate).await.expect("backdated");
        owner.close().await;

        // The reports have counted the transfers at their real times, so the next day's dealer must count them again.
        if age > 0 {
            let store = self.location.open().await.expect("a store");
            let reports = store.parts().reports;
            let cursor = reports.report_cursor().await.expect("a cursor");
            reports.clear_reports(cursor.generation, cursor.version).await.expect("discarded");
            store.close().await;
        }
    }

    /// Adds a record of each kind while no dealer advances the log, and returns the head that precedes them.
    async fn add_uncovered_records(&self) -> Head {
        let store = self.location.open().await.expect("a store");
        let dealer = new_dealer(&store, 0);
        let context = context_with_id(UNCOVERED);

        let settle = TableRequest::Settle { hand: 4 };
        dealer.play(table_id(MAIN), &context, &settle, &Viewer::Public).await.expect("settled");
        dealer.deposit(support::wallet_key("bob"), chips(11), &context).await.expect("deposited");
        let add = TableCommand::AddChips { player: player("bob"), chips: chips(5) };
        dealer.change_table(table_id(MAIN), add, &context).await.expect("added");

        let head = dealer.log().checkpoint(0).await.expect("a checkpoint").checkpoint.head();
        store.close().await;
        head
    }

    async fn add_rare_rows_and_views(&self) {
        let mut owner = self.location.connect().await;
        let more = match owner {
            Owner::File(_) => "INSERT INTO old_keys VALUES (:B, NULL)".to_owned(),
            Owner::Server(_) => format!("INSERT INTO deck_keys VALUES (:B, false); {}", views_sql()),
        };
        let sql = format!("{RARE_ROWS}; {more}").replace(":B", &owner.bytes_sql(&"09".repeat(32)));
        owner.run(&sql).await.expect("the rows and the views");
        owner.close().await;
    }
}

/// Returns `deploy/views.sql` without the lines that need `psql`.
fn views_sql() -> String {
    let script = std::fs::read_to_string(support::root().join("deploy/views.sql")).expect("the views");
    let lines: Vec<&str> = script.lines().filter(|line| !line.starts_with('\\') && !line.ends_with("\\gset")).collect();
    let role = "DO $$ BEGIN CREATE ROLE razz_analyst; \
                EXCEPTION WHEN duplicate_object OR unique_violation THEN NULL; END $$";
    format!("{role};\n{}", lines.join("\n").replace(":\"owner\"", "owner"))
}

/// A dealer on one of the room's days.
struct Day<'a> {
    room: &'a mut Room,
    server: TestServer,
    http: HttpClient,
}

impl Day<'_> {
    async fn open_wallets(&mut self) {
        for (name, currency) in [("ann", ""), ("bob", ""), ("cy", ""), ("eve", ""), ("ann", "eur"), ("bob", "eur")] {
            self.deposit(name, currency, 5_000).await;
        }
        self.send("WalletService/Withdraw", json!({"playerId": "ann", "amount": 70, "reference": "bank 7"})).await;
    }

    async fn lengthen_log(&mut self, deposits: usize) {
        for number in 0..deposits {
            let context = context_with_id(&format!("filler {number}"));
            self.server.dealer.deposit(support::wallet_key("filler"), chips(1), &context).await.expect("deposited");
        }
    }

    async fn open_tables(&mut self) {
        self.create_table(MAIN, json!({}), &["ann", "bob", "cy"]).await;
        self.create_table(CLOSED, json!({}), &["cy", "eve"]).await;

        let first = self.play(MAIN, 1).await;
        self.send("DealerService/Settle", json!({"handId": first})).await;
        self.room.hands.push(("settled", first));

        let voided = self.deal_and_act(MAIN, 2).await;
        self.send("DealerService/VoidHand", json!({"handId": voided, "reason": "a misdeal"})).await;
        self.room.hands.push(("voided", voided));
    }

    async fn close_table_and_use_staff_commands(&mut self) {
        self.send("TableService/AddChips", json!({"tableId": MAIN, "playerId": "ann", "amount": 40})).await;
        let hand = self.play(MAIN, 3).await;
        self.send("DealerService/Settle", json!({"handId": hand})).await;
        self.send("AuditService/OpenDeck", json!({"handId": hand, "openedBy": "board", "reason": "a claim"})).await;
        self.send("WalletService/CollectRake", json!({"tableId": MAIN})).await;
        self.deposit("house", "", 60).await;
        let bonus = json!({"playerId": "bob", "amount": 45, "type": "TRANSFER_TYPE_BONUS"});
        self.send("WalletService/PayFromHouse", bonus).await;
        for (method, player, amount, kind) in [
            ("WalletService/PayIntoPool", "bob", 21, "ENTRY"),
            ("WalletService/PayToHouse", "bob", 2, "FEE"),
            ("WalletService/PayIntoPool", "house", 6, "GUARANTEE"),
            ("WalletService/PayFromPool", "bob", 13, "PRIZE"),
        ] {
            self.send(method, json!({"playerId": player, "amount": amount, "type": format!("TRANSFER_TYPE_{kind}")}))
                .await;
        }
        self.send("TableService/LeaveSeat", json!({"tableId": MAIN, "playerId": "cy"})).await;
        self.send("TableService/CloseTable", json!({"tableId": CLOSED, "afterHand": true})).await;
        self.deposit("ann", "", 300).await;

        let case = json!({"playerId": "eve", "caseId": "c1", "reason": "fraud"});
        self.send("StaffService/SuspendPlayer", merge(&case, &json!({"blockWithdrawals": true}))).await;
        self.send("StaffService/SeizeChips", merge(&case, &json!({"amount": 900}))).await;
        for (method, body) in [
            ("StaffService/SuspendPlayer", json!({"playerId": "cy"})),
            ("StaffService/ReinstatePlayer", json!({"playerId": "cy"})),
            ("StaffService/RevokeTokens", json!({"name": "desk"})),
            ("StaffService/StopPlay", json!({})),
            ("StaffService/ResumePlay", json!({})),
        ] {
            self.send(method, merge(&body, &json!({"reason": "a check"}))).await;
        }
    }

    async fn play_in_private(&mut self) {
        let settings = json!({"currency": "eur", "guests": {"playerIds": ["ann", "bob"]}});
        self.create_table(PRIVATE, settings, &["ann", "bob"]).await;

        let first = self.play(PRIVATE, 1).await;
        self.send("DealerService/Settle", json!({"handId": first})).await;
        let second = self.play(PRIVATE, 2).await;
        self.room.hands.push(("played out", second));
        self.send("WalletService/Withdraw", json!({"playerId": "bob", "currency": "eur", "amount": 25})).await;
    }

    async fn start_tournament(&mut self) {
        for name in ["ann", "bob"] {
            self.deposit(name, "cup", 200).await;
        }
        let levels = json!([{"stakes": {"smallBet": 10, "ante": 1, "bringIn": 2}}]);
        let tournament = json!({"startTime": self.room.ago(HOUR), "levels": levels});
        let settings = json!({
            "currency": "cup", "tournament": tournament, "timeToAct": "3600s", "stakes": null, "rake": {"none": true},
        });
        self.create_table(TOURNAMENT, settings, &["ann", "bob"]).await;

        let open = self.deal_and_act(TOURNAMENT, 1).await;
        self.room.hands.push(("open", open));
        self.send("StaffService/PauseTournament", json!({"tableId": TOURNAMENT, "reason": "dinner"})).await;

        let uncovered = self.play(MAIN, 4).await;
        self.room.hands.push((UNCOVERED, uncovered));
    }

    async fn deposit(&mut self, name: &str, currency: &str, amount: i64) {
        self.send("WalletService/Deposit", json!({"playerId": name, "currency": currency, "amount": amount})).await;
    }

    async fn create_table(&mut self, table: &str, settings: Value, players: &[&str]) {
        let usual = json!({
            "stakes": {"smallBet": 10, "ante": 1, "bringIn": 2},
            "rules": {"preset": "RULES_PRESET_POKERSTARS"},
            "rake": {"amount": 1, "step": 4},
            "settleAfter": "3600s",
        });
        self.send("TableService/CreateTable", json!({"tableId": table, "settings": merge(&usual, &settings)})).await;
        for name in players {
            self.send("TableService/TakeSeat", json!({"tableId": table, "playerId": name, "buyIn": 200})).await;
        }
    }

    /// Deals a hand and takes its first action. Returns the hand's ID.
    async fn deal_and_act(&mut self, table: &str, number: i32) -> String {
        let dealt = self.send("DealerService/Deal", json!({"tableId": table, "handNumber": number})).await;
        let id = dealt["hand"]["handId"].as_str().expect("an ID").to_owned();

        let hand = self.server.hand(&id, "").await;
        let act = self.server.choose_action(&hand).expect("a turn");
        let body = json!({"handId": id, "playerId": act.player_id, "action": act.action, "expectedSeq": hand.seq});
        self.send("DealerService/Act", body).await;
        id
    }

    /// Plays a hand until it waits to be settled. Returns its ID.
    async fn play(&mut self, table: &str, number: i32) -> String {
        let id = self.deal_and_act(table, number).await;
        let hand = self.server.hand(&id, "").await;
        self.server.play_out(hand).await;
        id
    }

    /// Sends a command with a new request ID, and notes it for a later retry.
    async fn send(&mut self, method: &'static str, mut body: Value) -> Value {
        body["requestId"] = fresh_id().into();
        let response = self.http.post(method, &[JSON], body.to_string()).await;
        assert_eq!(response.status, 200, "{method} {body}: {}", response.json());
        self.room.commands.push((method, body));
        response.json()
    }
}

/// Returns an object with the fields of both arguments. Those of `more` take precedence.
pub fn merge(base: &Value, more: &Value) -> Value {
    let fields = [base, more].into_iter().flat_map(|it| it.as_object().expect("an object").clone());
    Value::Object(fields.collect())
}
