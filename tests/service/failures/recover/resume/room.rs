//! A room with its key files, and the commands that its operator runs.

use std::fs;
use std::process::Command;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::evidence::Checkpoint;
use razz_dealer::internal::store::StoredLog;
use razz_dealer::internal::store::staff::StaffQuery;
use razz_dealer::{keyfile, pb};
use serde_json::{Value, json};
use support::command::{Process, RunOutput, ServeProcess, command, run};
use support::database::ACQUIRE_TIMEOUT;
use support::fleet::Fleet;
use support::requests::{ONE_HOUR, TABLE, create, deal, deposit, get_table, player, settings, take_seat};
use support::six_max::player_id;
use support::test_dealer::{TestDb, TestDealer};
use support::test_server::TestServer;
use support::wait::TIMEOUT;
use support::wallet_of;
use tempfile::TempDir;

pub const LOG_NAME: &str = "test.example/razz";
/// What players 1 and 2 each have in their wallet and at the table.
pub const IN_WALLET: i64 = 700;
pub const STACK: i64 = 300;

/// The folder with the keys. It outlives each database, as in a real restore.
pub struct Room(TempDir);

impl Room {
    /// Creates the keys, and starts the log of `db`.
    pub fn create(db: &TestDb) -> Room {
        let room = Room(tempfile::tempdir().expect("a folder"));
        assert_exit(&run(&["keys", "new", &room.path("deck.key")]), 0, &[]);
        let log_key = room.path("tlog.key");
        assert_exit(&run(&["tlog", "new-key", &log_key, "--name", LOG_NAME]), 0, &[]);
        assert_exit(&room.run(db, &["tlog", "start"]), 0, &[]);
        room
    }

    /// Creates a room in which players 1 and 2 sit at `TABLE`, and returns its running dealer.
    pub async fn with_players(db: &TestDb) -> (Room, ServeProcess, Client) {
        let room = Room::create(db);
        let dealer = room.serve(db);
        let mut client = dealer.client().await;

        let settings = pb::TableSettings { settle_after: ONE_HOUR, ..settings(pb::RulesPreset::Pokerstars) };
        client.tables.create_table(create(TABLE, settings)).await.expect("a table");
        for number in [1, 2] {
            client.wallets.deposit(deposit(number, IN_WALLET + STACK)).await.expect("chips");
            client.tables.take_seat(take_seat(number, STACK)).await.expect("a seat");
        }
        (room, dealer, client)
    }

    /// Creates a room whose dealer has stopped during a hand, and returns the hand's ID.
    pub async fn with_open_hand(db: &TestDb) -> (Room, String) {
        let (room, dealer, mut client) = Room::with_players(db).await;
        let hand = client.dealer.deal(deal(1)).await.expect("a deal").into_inner().hand.expect("a hand");
        stop(dealer, client);
        (room, hand.hand_id)
    }

    pub fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// Builds a command that finds the database and the keys in its environment.
    pub fn command(&self, db: &TestDb, args: &[&str]) -> Command {
        let mut command = command(args);
        command.env("RAZZ_DATABASE", db.dealer_url());
        command.env("RAZZ_DATABASE_WAIT_MS", ACQUIRE_TIMEOUT.as_millis().to_string());
        command.env("RAZZ_KEY_FILE", self.path("deck.key")).env("RAZZ_TLOG_KEY_FILE", self.path("tlog.key"));
        command
    }

    pub fn run(&self, db: &TestDb, args: &[&str]) -> RunOutput {
        finish(self.command(db, args))
    }

    pub fn serve(&self, db: &TestDb) -> ServeProcess {
        ServeProcess::spawn(self.command(db, &["serve", "--listen", "127.0.0.1:0", "--log-json"]))
    }

    /// Starts a server that runs no jobs, so that a hand stays open although it is due.
    pub async fn serve_without_jobs(&self, db: &TestDb) -> TestServer {
        let keys = keyfile::load(self.path("deck.key").as_ref()).expect("a key file").expect("a key");
        let dealer = TestDealer::open(db, keys).await;
        TestServer::serve(dealer.store, dealer.dealer, Into::into).await
    }

    /// Returns a copy of a database that no dealer is using.
    pub async fn copy(&self, db: &TestDb) -> TestDb {
        let TestDb::Postgres(fleet) = db else {
            let copy = TestDb::sqlite();
            assert_exit(&self.run(db, &["backup", "--out", &copy.url()]), 0, &[]);
            return copy;
        };
        TestDb::Postgres(Fleet::with_database(fleet.database.copy().await))
    }

    pub fn hold(&self, db: &TestDb) {
        assert_exit(&self.run(db, &["recover", "--hold"]), 0, &["the room is held"]);
    }

    /// Writes the list, and builds the command that repeats it.
    pub fn resume_command(&self, db: &TestDb, lines: &[Value]) -> Command {
        let list = self.path("lost.jsonl");
        fs::write(&list, lines.iter().map(Value::to_string).collect::<Vec<_>>().join("\n") + "\n").expect("a list");
        self.command(db, &["recover", "--resume", &list])
    }

    pub fn resume(&self, db: &TestDb, lines: &[Value]) -> RunOutput {
        finish(self.resume_command(db, lines))
    }

    /// Repeats a list as `--old` has printed it.
    pub fn resume_text(&self, db: &TestDb, text: &str) -> RunOutput {
        fs::write(self.path("lost.jsonl"), text).expect("a list");
        self.run(db, &["recover", "--resume", &self.path("lost.jsonl")])
    }

    pub fn list(&self, old: &TestDb, restored: &TestDb) -> RunOutput {
        self.run(restored, &["recover", "--old", &old.dealer_url(), "--departures", ""])
    }

    /// Asserts that the database has a stored hold, which a planned move cannot end.
    #[track_caller]
    pub fn assert_held(&self, db: &TestDb) {
        assert_exit(&self.run(db, &["recover", "--moved"]), 2, &["the room is held"]);
    }
}

pub fn finish(command: Command) -> RunOutput {
    Process::spawn(command).finish(TIMEOUT)
}

/// Stops a dealer, which then signs all that it has committed.
pub fn stop(dealer: ServeProcess, client: Client) {
    drop(client);
    assert_eq!(dealer.terminate(), Some(0));
}

#[track_caller]
pub fn assert_exit(ended: &RunOutput, code: i32, parts: &[&str]) {
    let output = format!("{}{}", ended.out, ended.err);
    assert_eq!(ended.code, Some(code), "{output}");
    for part in parts {
        assert!(output.contains(part), "{part:?} is not in: {output}");
    }
}

/// Returns a line of the list for a `Deposit` or a `Withdraw`.
pub fn payment(call: &str, number: i32, amount: i64, id: &str) -> Value {
    json!({"call": call, "playerId": player(number), "amount": amount, "requestId": id})
}

/// Returns the lines that a run has suggested.
pub fn suggested_lines(ended: &RunOutput) -> Vec<Value> {
    let lines = ended.out.lines().filter(|line| line.starts_with('{'));
    lines.map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

pub async fn fetch_table(client: &mut Client, id: &str) -> pb::Table {
    client.tables.get_table(get_table(id)).await.expect("read").into_inner().table.expect("a table")
}

/// What a restore may change in a database.
#[derive(Debug)]
pub struct Contents {
    /// The balances of players 1 to 3.
    pub balances: Vec<i64>,
    pub open_hands: usize,
    /// The number of records about player 2.
    pub staff_records: usize,
    pub log: StoredLog,
}

impl Contents {
    pub async fn read(db: &TestDb) -> Contents {
        let store = db.store().await;
        let mut balances = Vec::new();
        for number in 1..=3 {
            balances.push(store.wallet(&wallet_of(&player_id(&player(number)))).await.expect("a wallet").1.balance);
        }
        let open_hands = store.open_hands(None, 10).await.expect("hands").len();
        let staff = store.parts().staff;
        let staff_records = staff.staff_records(StaffQuery::Cases(&player(2)), 10).await.expect("records").len();
        let log = store.parts().log.read_log_state().await.expect("its state");
        store.close().await;
        Contents { balances, open_hands, staff_records, log }
    }

    pub fn checkpoint(&self) -> Checkpoint {
        self.log.checkpoint.as_ref().expect("a checkpoint").parse().expect("a valid one")
    }

    /// Asserts that nothing was committed or signed since `before`.
    #[track_caller]
    pub fn assert_unchanged(&self, before: &Contents) {
        let facts = |it: &Contents| (it.balances.clone(), it.open_hands, it.log.head, it.log.checkpoint.clone());
        assert_eq!(facts(self), facts(before));
    }
}
