//! Times the queries "my last 50 hands" and "this table's last 50 hands" on ten million hands that span ten years. The
//! first run creates and fills the database `hand_lists`. `RAZZ_TEST_POSTGRES_URL` must be the URL of a superuser.
//!
//! `cargo bench -p razz-dealer-bench --bench hand_lists [-- HANDS_A_MONTH]`

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks, RequestContext, RequestId, TableRequest};
use razz_dealer::internal::engine::{Chips, PlayerId, Preset, Seat, Settings, Stakes, TableCommand, Viewer};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::ledger::{HandId, TableId, results};
use razz_dealer::internal::record::{ChainedRecord, Micros, Stream, Tip};
use razz_dealer::internal::replay::PlayedHand;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore, migrate};
use razz_dealer::internal::store::{HandQuery, Store};
use razz_dealer::internal::world::{Stopwatch, World};
use sqlx::types::Uuid;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::wallet_of;

const MONTHS: i32 = 120;
const HANDS_A_MONTH: i32 = 83_334;
/// The number of tables whose hands have real records. Each table has different players.
const TABLES: u8 = 20;
const PLAYERS: u8 = 6;
/// The number of hands stored for each queried table. A query requests `PAGE_SIZE` of them.
const HANDS_PER_TABLE: i64 = 60;
const PAGE_SIZE: u32 = 50;
const DAY: i64 = 24 * 60 * 60 * 1_000_000;

#[tokio::main]
async fn main() {
    let server = std::env::var("RAZZ_TEST_POSTGRES_URL").expect("RAZZ_TEST_POSTGRES_URL: the URL of a superuser");
    let (base, _) = server.rsplit_once('/').expect("a URL with a database");
    let url = format!("{base}/hand_lists");
    let mut admin = PgConnection::connect(&server).await.expect("a server");
    // Ignore the error, because the database may exist from an earlier run.
    let _ = sqlx::query("CREATE DATABASE hand_lists").execute(&mut admin).await;
    migrate(&PostgresSettings::new(&url)).await.expect("a schema");
    let mut owner = PgConnection::connect(&url).await.expect("a database");
    fill_missing_months(&mut owner).await;

    let store = Arc::new(PostgresStore::open(PostgresSettings::new(&url)).await.expect("a store"));
    let world = World::system();
    let key = SealingKey::new([7; 32]);
    let dealer = Dealer::new(Arc::clone(&store) as Arc<dyn Store>, world.clone(), key, Decks::OsEntropy);
    let mut cases: [(&str, Vec<HandQuery>); 4] = [
        ("my last 50 hands", Vec::new()),
        ("the same, five years ago", Vec::new()),
        ("this table's last 50 hands", Vec::new()),
        ("the same, five years ago", Vec::new()),
    ];
    for number in 0..TABLES {
        let is_old = number % 2;
        let table = TableId(world.random().expect("random"));
        let players: Vec<PlayerId> = (1..=PLAYERS).map(|seat| player_id(table, seat)).collect();
        let hand = send_request(&dealer, table, &players).await;
        let records = store.hand(hand).await.expect("its records").records;
        for ago in 1..=HANDS_PER_TABLE {
            let at = Micros(world.now() - ago * DAY - i64::from(is_old) * 5 * 365 * DAY);
            store_backdated_copy(&mut owner, (hand, &records), at, ago).await;
        }
        let by_player = |player| HandQuery { player: Some(player), ..HandQuery::default() };
        cases[usize::from(is_old)].1.extend(players.into_iter().map(by_player));
        cases[2 + usize::from(is_old)].1.push(HandQuery { table: Some(table), ..HandQuery::default() });
    }
    // Time each kind of query. Every page includes older hands as well as the hand that was just played.
    for (name, queries) in cases {
        let mut times = Vec::new();
        for query in queries.iter().cycle().take(queries.len().max(200)) {
            let stopwatch = Stopwatch::start();
            let page = dealer.list_hands(query, None, PAGE_SIZE).await.expect("a page");
            times.push(stopwatch.elapsed());
            assert_eq!(page.hands.len(), PAGE_SIZE as usize, "{query:?}");
        }
        times.sort();
        let at = |percent: usize| times[(times.len() - 1) * percent / 100].as_secs_f64() * 1000.0;
        println!("{name:<30} p50 {:>6.1} ms   p95 {:>6.1} ms   slowest {:>6.1} ms", at(50), at(95), at(100));
    }
    store.close().await;
}

/// Generates the hands of each month that has not been filled yet.
async fn fill_missing_months(owner: &mut PgConnection) {
    let hands: i32 = std::env::args().find_map(|arg| arg.parse().ok()).unwrap_or(HANDS_A_MONTH);
    println!("filling {MONTHS} months with {hands} hands each");
    sqlx::raw_sql(include_str!("hand_lists.sql")).execute(&mut *owner).await.expect("a function");
    for ago in 0..MONTHS {
        let sql = "SELECT NOT EXISTS (SELECT FROM hands WHERE key_id = '\\x00' AND hand >= razz_first_id(first) \
                   AND hand < razz_first_id(first + interval '1 month')) \
                   FROM (SELECT date_trunc('month', now()) - make_interval(months => $1) AS first) AS month";
        let missing: bool = sqlx::query_scalar(sql).bind(ago).fetch_one(&mut *owner).await.expect("an answer");
        if missing {
            let sql = format!("SELECT bench_month({ago}, {hands})");
            sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut *owner).await.expect("a month");
        }
    }
    sqlx::raw_sql("VACUUM ANALYZE").execute(owner).await.expect("statistics");
}

fn player_id(table: TableId, seat: u8) -> PlayerId {
    PlayerId::new(&format!("{table}-{seat}")).expect("an id")
}

/// Creates a table, seats `players` and plays one hand.
async fn send_request(dealer: &Dealer, table: TableId, players: &[PlayerId]) -> HandId {
    let chips = |units| Chips::new(units).expect("chips");
    let stakes = Stakes::new(chips(2), chips(5), chips(20)).expect("stakes");
    let settings = Settings::new(stakes, Preset::Pokerstars.rules());
    let mut requests = 0;
    let mut context = || {
        requests += 1;
        let request_id = RequestId::new(&format!("r{requests}")).expect("an id");
        RequestContext {
            request_id,
            actor: "bench".to_owned(),
            caller: String::new(),
            trace: String::new(),
            hand: None,
        }
    };
    dealer.create_table(table, settings.into(), &context()).await.expect("a table");
    for (seat, player) in (1..).zip(players) {
        dealer.deposit(wallet_of(player), chips(1_000), &context()).await.expect("a deposit");
        let sit = TableCommand::TakeSeat { seat: Seat::new(seat), player: player.clone(), chips: chips(1_000) };
        dealer.change_table(table, sit, &context()).await.expect("a seat");
    }
    let mut bots = Bots::new(u64::from(table.0[0]));
    let mut hand =
        dealer.play(table, &context(), &TableRequest::Deal { hand: 1 }, &Viewer::Public).await.expect("dealt");
    while let Some((seat, action)) = bots.choose(&hand.view) {
        let player = hand.view.seats.iter().find(|view| view.seat == seat).expect("a player").player.clone();
        let act = TableRequest::Act { hand: 1, player, action, expected_seq: Some(hand.tip.seq.0) };
        hand = dealer.play(table, &context(), &act, &Viewer::Public).await.expect("played");
    }
    hand.id
}

/// Stores a copy of a hand, backdated to `at`.
async fn store_backdated_copy(
    owner: &mut PgConnection,
    (hand, records): (HandId, &[ChainedRecord]),
    at: Micros,
    ago: i64,
) {
    let played = PlayedHand::replay(hand, records).expect("a whole hand");
    let mut id = HandId::first_at(at);
    id.0[6..].copy_from_slice(&hand.0[6..]);
    let uuid = Uuid::from_bytes(id.0);
    let mut transaction = owner.begin().await.expect("a transaction");
    sqlx::query("SET LOCAL session_replication_role = replica").execute(&mut *transaction).await.expect("set");
    let sql = "INSERT INTO hands (hand, table_id, number, key_id, sealed) VALUES ($1, $2, $3, '', '')";
    let table = Uuid::from_bytes(played.start.table.0);
    let number = i32::try_from(1_000 - ago).expect("small");
    sqlx::query(sql).bind(uuid).bind(table).bind(number).execute(&mut *transaction).await.expect("a hand");
    let mut tip = Tip::default();
    for record in records {
        let sealed = ChainedRecord::next(&Stream::Hand(id), tip, record.bytes.clone());
        tip = sealed.tip();
        let sql = "INSERT INTO hand_records (hand, seq, hash, bytes) VALUES ($1, $2, $3, $4)";
        let insert = sqlx::query(sql).bind(uuid).bind(i32::try_from(tip.seq.0).expect("small"));
        insert.bind(&tip.hash.0[..]).bind(&sealed.bytes).execute(&mut *transaction).await.expect("a record");
    }
    for result in results(&played.hand) {
        let sql = "INSERT INTO hand_players (hand, seat, player, put_in, won, rake, ended) \
                   VALUES ($1, $2, $3, $4, $5, $6, 0)";
        let insert = sqlx::query(sql).bind(uuid).bind(i16::from(result.seat.number())).bind(result.player.as_str());
        let insert = insert.bind(result.put_in.units()).bind(result.won.units()).bind(result.rake.units());
        insert.execute(&mut *transaction).await.expect("a result");
    }
    transaction.commit().await.expect("committed");
}
