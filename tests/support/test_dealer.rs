//! A test database on SQLite or Postgres, and a test dealer that is called directly rather than over gRPC. By default,
//! the dealer shuffles with the operating system's randomness.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use razz_dealer::internal::dealer::{
    Dealer, DealerError, Decks, HandResponse, RequestContext, RequestId, TableChanged, TableCursor, TableRequest,
    TableResponse, TableWatch,
};
use razz_dealer::internal::engine::{
    Action, Chips, Currency, HouseRules, Level, Micros, PlayerId, Preset, Seat, Settings, Stakes, TableCommand,
    TableSettings, Tournament, Viewer,
};
use razz_dealer::internal::fairness::{SealingKey, SealingKeys};
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::ledger::{HandId, TableId, WalletKey};
use razz_dealer::internal::record::{HandRecord, Seq, TableRecord};
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::World;
use tempfile::TempDir;
use tokio::task::JoinHandle;

use crate::command::ServeProcess;
use crate::database::{self, Database, tamper};
use crate::fleet::Fleet;
use crate::timeouts::tolerate_busy_machine;

pub const TABLE: TableId = TableId([3; 16]);

static REQUEST_COUNTER: AtomicU32 = AtomicU32::new(0);

/// A temporary SQLite or Postgres database for one test.
pub enum TestDb {
    Sqlite(TempDir),
    Postgres(Fleet),
}

impl TestDb {
    pub fn sqlite() -> TestDb {
        tolerate_busy_machine();
        TestDb::Sqlite(tempfile::tempdir().expect("a folder"))
    }

    pub async fn postgres() -> TestDb {
        TestDb::Postgres(Fleet::create().await)
    }

    /// Opens the store with a dealer's privileges.
    pub async fn store(&self) -> Arc<dyn Store> {
        match self {
            TestDb::Sqlite(folder) => Arc::new(SqliteStore::open(&folder.path().join("x.db")).await.expect("a store")),
            TestDb::Postgres(fleet) => fleet.database.store().await,
        }
    }

    /// Opens the store as the schema's owner.
    pub async fn owner_store(&self) -> Arc<dyn Store> {
        match self {
            TestDb::Sqlite(_) => self.store().await,
            TestDb::Postgres(fleet) => {
                let settings = PostgresSettings::new(&fleet.database.owner_url());
                Arc::new(PostgresStore::open(settings).await.expect("a store"))
            }
        }
    }

    /// Starts a dealer process on this database.
    pub fn serve(&self) -> ServeProcess {
        match self {
            TestDb::Sqlite(folder) => ServeProcess::start(&folder.path().join("x.db")),
            TestDb::Postgres(fleet) => fleet.serve(),
        }
    }

    /// Audits the whole database, and asserts that there are no findings.
    pub async fn reconcile(&self) {
        let store = self.store().await;
        let reconciled = crate::audits::reconcile(&*store, None).await;
        assert_eq!(reconciled.findings, []);
        store.close().await;
    }

    /// Runs SQL with the database's triggers disabled, so that a test can corrupt the data.
    pub async fn tamper(&self, sql: &str) {
        match self {
            TestDb::Sqlite(_) => tamper(self.url().as_ref(), sql).await,
            TestDb::Postgres(fleet) => {
                let url = database::url(&Database::server_url(), None, fleet.database.name());
                database::run(&url, &format!("SET session_replication_role = replica; {sql}")).await;
            }
        }
    }

    /// Returns the SQL for a time, in microseconds since 1970, as a `stored_at` column holds it.
    pub fn time_literal(&self, micros: i64) -> String {
        match self {
            TestDb::Sqlite(_) => micros.to_string(),
            TestDb::Postgres(_) => format!("timestamptz 'epoch' + interval '{micros} microseconds'"),
        }
    }

    /// Returns the number of Postgres rows or SQLite pages read so far. Close all stores first.
    pub async fn read_count(&self) -> i64 {
        if let TestDb::Sqlite(_) = self {
            let io = std::fs::read_to_string("/proc/self/io").expect("the counts of this process");
            return io.split_whitespace().nth(1).and_then(|bytes| bytes.parse::<i64>().ok()).expect("rchar") / 4_096;
        }
        let mut conn = <sqlx::PgConnection as sqlx::Connection>::connect(&self.url()).await.expect("the server");
        // A session reports its statistics when it ends, so wait until no other session is left.
        let sql = "SELECT (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)::bigint \
                       + (SELECT sum(seq_tup_read) FROM pg_stat_user_tables)::bigint \
                   WHERE NOT EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() \
                       AND usename IS NOT NULL AND pid <> pg_backend_pid())";
        crate::wait::eventually("the counts", async || {
            sqlx::query_scalar(sql).fetch_optional(&mut conn).await.expect("counts")
        })
        .await
    }

    /// Returns the URL with which dealers connect.
    pub fn dealer_url(&self) -> String {
        match self {
            TestDb::Sqlite(_) => format!("sqlite:{}", self.url()),
            TestDb::Postgres(fleet) => fleet.database.dealer_url(),
        }
    }

    /// Returns the `--database` argument for the schema's owner: a file path for SQLite, or a URL for Postgres.
    pub fn url(&self) -> String {
        match self {
            TestDb::Sqlite(folder) => folder.path().join("x.db").display().to_string(),
            TestDb::Postgres(fleet) => fleet.database.owner_url(),
        }
    }
}

/// Runs each listed test on SQLite and on Postgres. Write `name: slow` for a test that needs an optimised build. For
/// any other requirement, give the two `#[ignore]` reasons: `name: ["for SQLite", "for Postgres"]`.
#[macro_export]
macro_rules! on_both_stores {
    ($($test:ident $(: $needs:tt)?),+ $(,)?) => {
        mod over_sqlite {
            $($crate::on_both_stores!(@sqlite $test $($needs)?);)+
        }
        mod over_postgres {
            $($crate::on_both_stores!(@postgres $test $($needs)?);)+
        }
    };
    (@sqlite $test:ident slow) => {
        $crate::on_both_stores!(@sqlite $test ["needs an optimised build: tests/run", ""]);
    };
    (@sqlite $test:ident $([$reason:literal, $_postgres:literal])?) => {
        #[tokio::test(flavor = "multi_thread")]
        $(#[ignore = $reason])?
        async fn $test() {
            super::$test(&$crate::test_dealer::TestDb::sqlite()).await;
        }
    };
    (@postgres $test:ident $(slow)?) => {
        $crate::on_both_stores!(@postgres $test ["", "needs Postgres: tests/run"]);
    };
    (@postgres $test:ident [$_sqlite:literal, $reason:literal]) => {
        #[tokio::test(flavor = "multi_thread")]
        #[ignore = $reason]
        async fn $test() {
            super::$test(&$crate::test_dealer::TestDb::postgres().await).await;
        }
    };
}

pub fn context() -> RequestContext {
    context_with_id(&format!("h{}", REQUEST_COUNTER.fetch_add(1, Ordering::Relaxed)))
}

pub fn context_with_id(id: &str) -> RequestContext {
    RequestContext {
        request_id: RequestId::new(id).expect("an id"),
        actor: "test".to_owned(),
        caller: String::new(),
        trace: String::new(),
        hand: None,
    }
}

pub fn sealing_key(byte: u8) -> SealingKey {
    SealingKey::new([byte; 32])
}

pub fn chips(units: i64) -> Chips {
    Chips::new(units).expect("chips")
}

pub fn seat(number: u8) -> Seat {
    Seat::new(number).expect("a seat")
}

pub fn player(number: u8) -> PlayerId {
    PlayerId::new(&format!("p{number}")).expect("an id")
}

pub fn viewer(number: u8) -> Viewer {
    Viewer::Player(player(number))
}

/// One hour in milliseconds. With this settlement delay, a hand stays open until the test calls `Settle` or `VoidHand`.
pub const HOUR_MS: u32 = 60 * 60 * 1000;

/// Returns the default settings of test tables, with which a played-out hand waits to be settled.
pub fn settings() -> Settings {
    Settings {
        settle_after_ms: HOUR_MS,
        ..Settings::new(Stakes::new(chips(1), chips(2), chips(10)).expect("stakes"), Preset::Pokerstars.rules())
    }
}

/// Builds the request for an action by the player in `seat`, based on the hand state `seen`.
pub fn act(seen: &HandResponse, seat: Seat, action: Action) -> TableRequest {
    let player = seen.view.seats.iter().find(|view| view.seat == seat).expect("a player of the hand").player.clone();
    TableRequest::Act { hand: seen.view.number, player, action, expected_seq: Some(seen.tip.seq.0) }
}

pub struct TestDealer {
    pub store: Arc<dyn Store>,
    pub dealer: Arc<Dealer>,
    pub bots: Bots,
    feeder: Option<JoinHandle<()>>,
}

impl TestDealer {
    pub async fn open(db: &TestDb, keys: impl Into<SealingKeys>) -> TestDealer {
        TestDealer::with_store(db.store().await, keys, Decks::OsEntropy)
    }

    pub fn with_store(store: Arc<dyn Store>, keys: impl Into<SealingKeys>, decks: Decks) -> TestDealer {
        tolerate_busy_machine();

        let dealer = Arc::new(Dealer::new(Arc::clone(&store), World::system(), keys, decks));
        TestDealer { store, dealer, bots: Bots::new(7), feeder: None }
    }

    /// Creates a dealer and a table, with 500 chips in each of seats 1 to `players`.
    pub async fn with_table(db: &TestDb, settings: impl Into<TableSettings>, players: u8) -> TestDealer {
        let dealer = TestDealer::open(db, sealing_key(1)).await;
        dealer.set_up_table(settings, players).await;
        dealer
    }

    pub async fn set_up_table(&self, settings: impl Into<TableSettings>, players: u8) {
        let settings: TableSettings = settings.into();
        let currency = settings.currency.clone();
        self.dealer.create_table(TABLE, settings, &context()).await.expect("a table");
        for number in 1..=players {
            self.dealer
                .deposit(WalletKey::new(&player(number), &currency), chips(10_000), &context())
                .await
                .expect("a deposit");
            let seat = Some(seat(number));
            let player = player(number);
            self.change(TableCommand::TakeSeat { seat, player, chips: chips(500) }).await.expect("a seat");
        }
    }

    /// Creates a tournament table called `name`, and seats `players` players. Their time to act is too long to expire
    /// in a test.
    pub async fn set_up_tournament(&self, name: &str, players: u8) {
        let levels = vec![Level { stakes: Some(settings().stakes), length_ms: 0 }];
        let tournament = Some(Arc::new(Tournament::new(Micros(1_000_000), levels).expect("a schedule")));
        let currency = Currency::new("cup").expect("a currency");
        let mut settings = TableSettings { currency, tournament, display_name: name.into(), ..settings().into() };
        settings.hand.clock.time_to_act_ms = HOUR_MS;
        self.set_up_table(settings, players).await;
    }

    pub async fn change(&self, command: TableCommand) -> Result<TableChanged, DealerError> {
        self.dealer.change_table(TABLE, command, &context()).await
    }

    pub async fn play(&self, request: TableRequest) -> Result<HandResponse, DealerError> {
        self.dealer.play(TABLE, &context(), &request, &Viewer::Public).await
    }

    /// Deals the next hand.
    pub async fn deal(&self) -> HandResponse {
        let hand = self.next_hand().await;
        self.play(TableRequest::Deal { hand }).await.expect("a deal")
    }

    /// Returns the number of the next hand.
    pub async fn next_hand(&self) -> u64 {
        self.table().await.next_hand
    }

    pub async fn table(&self) -> TableResponse {
        self.dealer.table(TABLE, &Viewer::Public).await.expect("a table")
    }

    /// Plays the hand with bots until no player has to act.
    pub async fn play_out(&mut self, mut hand: HandResponse) -> HandResponse {
        while let Some((seat, action)) = self.bots.choose(&hand.view) {
            hand = self.play(act(&hand, seat, action)).await.expect("a legal action");
        }
        hand
    }

    /// Deals, plays and settles one hand, and then tops up every seat to 500 chips.
    pub async fn play_hand(&mut self) -> HandResponse {
        let hand = self.deal().await;
        let number = self.play_out(hand).await.view.number;
        let settled = self.play(TableRequest::Settle { hand: number }).await.expect("a settlement");
        self.top_up().await;
        settled
    }

    /// Tops up every occupied seat to 500 chips, so that no player runs out.
    pub async fn top_up(&self) {
        let table = self.table().await;
        for (seat, occupant) in table.state.seats.iter() {
            let missing = 500 - table.chips[seat].units();
            if let Some(occupant) = occupant.as_ref().filter(|_| missing > 0) {
                let add = TableCommand::AddChips { player: occupant.player.clone(), chips: chips(missing) };
                self.change(add).await.expect("chips");
            }
        }
    }

    /// Returns the hand with the number `hand` as `viewer` sees it.
    pub async fn hand_as(&self, hand: u64, viewer: &Viewer) -> HandResponse {
        self.dealer.hand(self.hand_id(hand).await, viewer).await.expect("a hand")
    }

    /// Looks up the ID of the hand with this number.
    async fn hand_id(&self, number: u64) -> HandId {
        self.store.hand_id(TABLE, number).await.expect("an answer").expect("the hand")
    }

    /// Reads and decodes all records of a hand.
    pub async fn hand_records(&self, number: u64) -> Vec<HandRecord> {
        let records = self.store.hand(self.hand_id(number).await).await.expect("the records").records;
        records.iter().map(|sealed| HandRecord::decode(&sealed.bytes).expect("a record")).collect()
    }

    /// Reads and decodes all records of the table.
    pub async fn table_records(&self) -> Vec<TableRecord> {
        let records = self.store.table_records(TABLE, Seq(0), u32::MAX).await.expect("the records");
        records.iter().map(|stored| TableRecord::decode(&stored.record.bytes).expect("a record")).collect()
    }

    /// Starts the background task that sends updates to watchers, as `serve` does.
    pub fn with_live_updates(self) -> TestDealer {
        TestDealer { feeder: Some(tokio::spawn(Arc::clone(&self.dealer).feed_watchers())), ..self }
    }

    /// Starts watching the table. Updates arrive only if [`TestDealer::with_live_updates`] has been called.
    pub async fn watch(&self, viewer: &Viewer, from: Option<TableCursor>) -> TableWatch {
        self.dealer.watch_table(TABLE, viewer, from).await.expect("a stream")
    }

    pub async fn close(self) {
        if let Some(feeder) = self.feeder {
            feeder.abort();
            // Wait for the aborted task, because it holds a reference to the dealer until it ends.
            let _ = feeder.await;
        }
        drop(self.dealer);
        self.store.close().await;
    }
}

/// Returns `rules` with a different setting for who may see mucked hands.
pub fn with_mucked(rules: HouseRules, mucked_hands: razz_dealer::internal::engine::MuckedHands) -> HouseRules {
    HouseRules { mucked_hands, ..rules }
}
