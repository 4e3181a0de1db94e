//! Commands never deadlock, and never wait for the lock of a table that they do not use.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{Dealer, DealerError, HandResponse, RequestContext, RequestId, TableRequest};
use razz_dealer::internal::engine::{
    Action, Chips, PlayerId, Preset, Seat, Settings, Stakes, TableCommand, View, Viewer,
};
use razz_dealer::internal::lab::players::{Bots, Dice};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::StoreError;
use razz_dealer::internal::world::World;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::errors::{CONFLICT, DATABASE_UNAVAILABLE, assert_error, assert_error_in};
use support::fleet::{Fleet, clients, count_deadlocks, shut_down};
use support::six_max::{Request, SixMaxTable, decode_view, send_ok, set_up_table, void_latest_hand};
use support::test_dealer::{HOUR_MS, act};
use support::wait::{TIMEOUT, WithTimeout};
use support::wallet_of;
use tokio::task::JoinSet;

const DEALERS: usize = 4;
const WORKERS: u64 = 24;
const TABLES: u8 = 5;
const PLAYERS: u64 = 9;
/// The workers run for at least this many microseconds, and until at least `MIN_COMMANDS` commands have succeeded.
const MIN_DURATION_MICROS: i64 = 6_000_000;
const MIN_COMMANDS: u64 = 300;

fn table_id(number: u64) -> TableId {
    TableId([u8::try_from(number).expect("a small number") + 1; 16])
}

fn chips(units: u64) -> Chips {
    Chips::new(i64::try_from(units).expect("a small number")).expect("chips")
}

/// A caller that sends random requests for random tables to one dealer.
struct Worker {
    dealer: Arc<Dealer>,
    dice: Dice,
    number: u64,
    request_count: u64,
}

impl Worker {
    fn context(&mut self) -> RequestContext {
        self.request_count += 1;
        let request_id = RequestId::new(&format!("{}-{}", self.number, self.request_count)).expect("an id");
        RequestContext { request_id, actor: "test".to_owned(), caller: String::new(), trace: String::new(), hand: None }
    }

    fn random_player(&mut self) -> PlayerId {
        PlayerId::new(&format!("p{}", self.dice.below(PLAYERS))).expect("a player id")
    }

    async fn play(&mut self, table: TableId, request: TableRequest) -> Result<HandResponse, DealerError> {
        let context = self.context();
        self.dealer.play(table, &context, &request, &Viewer::Public).await
    }

    /// Deals, or takes the next step in the open hand.
    async fn advance_hand(&mut self, table: TableId) -> Result<(), DealerError> {
        let hand = match self.dealer.table(table, &Viewer::Public).await.map(|table| table.hand) {
            Ok(Some(hand)) if hand.view.legal.seat.is_some() => hand,
            Ok(Some(HandResponse { view: View { number: hand, .. }, .. })) => {
                self.play(table, TableRequest::Settle { hand }).await.map(drop).or_else(ignore_rejection)?;
                return self.play(table, TableRequest::Deal { hand: hand + 1 }).await.map(drop);
            }
            Ok(None) | Err(_) => return self.play(table, TableRequest::Deal { hand: 1 }).await.map(drop),
        };
        let offers: Vec<Action> = hand.view.legal.offers().map(|offer| offer.action).collect();
        let (Some(seat), Some(action)) = (hand.view.legal.seat, self.dice.pick(&offers)) else { return Ok(()) };
        self.play(table, act(&hand, seat, action)).await.map(drop)
    }

    async fn send_random_request(&mut self) -> Result<(), DealerError> {
        let table = table_id(self.dice.below(TABLES.into()));
        let player = self.random_player();
        let amount = chips(1 + self.dice.below(60));
        let context = self.context();
        let dealer = Arc::clone(&self.dealer);

        let command = match self.dice.below(20) {
            0 => return dealer.deposit(wallet_of(&player), amount, &context).await.map(drop),
            1 => return dealer.withdraw(wallet_of(&player), amount, &context).await.map(drop),
            2..5 => {
                let seat = Seat::new(u8::try_from(1 + self.dice.below(8)).expect("small")).expect("a seat");
                TableCommand::TakeSeat { seat: Some(seat), player, chips: amount }
            }
            5..7 => TableCommand::AddChips { player, chips: amount },
            7..9 => TableCommand::LeaveSeat { player, after_hand: false },
            9 => {
                // Create a new wallet and a new table. Two workers may try to create the same ones concurrently.
                let fresh = self.request_count / 8;
                let player = PlayerId::new(&format!("new-{fresh}")).expect("a player id");
                dealer.deposit(wallet_of(&player), amount, &context).await?;
                let id = TableId([&[9; 8][..], &fresh.to_be_bytes()].concat().try_into().expect("16 bytes"));
                let context = self.context();
                return dealer.create_table(id, settings().into(), &context).await.map(drop);
            }
            _ => return self.advance_hand(table).await,
        };
        dealer.change_table(table, command, &context).await.map(drop)
    }
}

fn settings() -> Settings {
    let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("stakes");
    let rules = Preset::Pokerstars.rules();
    Settings::new(stakes, rules)
}

/// Ignores an expected rejection by the rules, and returns any other error.
fn ignore_rejection(error: DealerError) -> Result<(), DealerError> {
    match error {
        DealerError::Rejected { .. }
        | DealerError::HandChanged { .. }
        | DealerError::NotInHand
        | DealerError::BalanceTooLow { .. }
        | DealerError::TableExists(_) => Ok(()),
        error => Err(error),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn overlapping_tables_and_wallets_never_deadlock() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(DEALERS, 12).await;
    let mut first =
        Worker { dealer: Arc::clone(&members[0].dealer), dice: Dice::new(12, 0), number: 999, request_count: 0 };
    for number in 0..PLAYERS {
        let context = first.context();
        let player = PlayerId::new(&format!("p{number}")).expect("a player id");
        first.dealer.deposit(wallet_of(&player), chips(5_000), &context).await.expect("a deposit");
    }
    for number in 0..u64::from(TABLES) {
        let context = first.context();
        first.dealer.create_table(table_id(number), settings().into(), &context).await.expect("a table");
    }

    let world = World::system();
    let until = world.now() + MIN_DURATION_MICROS;
    let done = Arc::new(AtomicU64::new(0));
    let busy = Arc::new(AtomicU64::new(0));
    let mut workers = JoinSet::new();
    for number in 0..WORKERS {
        let dealer = Arc::clone(&members[usize::try_from(number).expect("small") % DEALERS].dealer);
        let mut worker = Worker { dealer, dice: Dice::new(12, 1 + number), number, request_count: 0 };
        let world = world.clone();
        let done = Arc::clone(&done);
        let busy = Arc::clone(&busy);
        workers.spawn(async move {
            while world.now() < until || done.load(Ordering::Relaxed) < MIN_COMMANDS {
                match worker.send_random_request().await {
                    Ok(()) => _ = done.fetch_add(1, Ordering::Relaxed),
                    // The command had no effect, and a real caller would retry it.
                    Err(DealerError::Busy | DealerError::Store(StoreError::Busy)) => {
                        _ = busy.fetch_add(1, Ordering::Relaxed);
                    }
                    Err(error) => ignore_rejection(error).expect("nothing but refusals"),
                }
            }
        });
    }
    workers.join_all().await;

    let done = done.load(Ordering::Relaxed);
    let busy = busy.load(Ordering::Relaxed);
    println!("{done} commands done, {busy} told to come again");
    // Fewer than one in 20 may be busy. Allow two more per worker, because a stall can affect all workers at once.
    assert!(busy.saturating_sub(2 * WORKERS) * 20 < done, "{done} commands done, {busy} told to come again");

    drop(first);
    shut_down(members).await;
    assert_eq!(count_deadlocks(&fleet).await, 0);
    fleet.reconcile().await;
}

/// Locks the table's row in a separate database session, and returns that session.
async fn lock_table_row(fleet: &Fleet, table: &SixMaxTable) -> PgConnection {
    let mut conn = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    sqlx::raw_sql("BEGIN").execute(&mut conn).await.expect("begun");
    let sql = format!("SELECT FROM tables WHERE id = '{}' FOR UPDATE", table.id);
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut conn).await.expect("held");
    conn
}

/// Sends one request to each table while the first table's row is locked, and checks that all the others succeed.
/// Returns whether the first request was still waiting `seconds` later.
async fn is_blocked_by_lock(
    fleet: &Fleet,
    client: &Client,
    tables: &[SixMaxTable],
    mut requests: Vec<Request>,
    seconds: u64,
) -> bool {
    let held = lock_table_row(fleet, &tables[0]).await;

    let mut first = tokio::spawn(send_until_unlocked(client.clone(), requests.remove(0)));
    let others: Vec<_> =
        requests.into_iter().map(|request| tokio::spawn(send_until_unlocked(client.clone(), request))).collect();
    for other in others {
        other.await.expect("done");
    }

    let early = tokio::time::timeout(Duration::from_secs(seconds), &mut first).await;
    let waited = early.map(|done| done.expect("done")).is_err();
    held.close().await.expect("released");
    if waited {
        first.await.expect("done");
    }
    waited
}

/// Sends a request, and retries it for as long as its table is locked.
async fn send_until_unlocked(mut client: Client, request: Request) {
    let wait = async {
        while let Err(status) = request.send(&mut client).await {
            assert_error_in(&status, &[CONFLICT, DATABASE_UNAVAILABLE]);
        }
    };
    wait.with_timeout("the lock of the table").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn locked_table_still_accepts_mid_hand_actions() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(1, 8).await;
    let mut client = clients(&members).remove(0);
    let mut tables: Vec<SixMaxTable> = (1..=6).map(|number| SixMaxTable::new(number, 20_000, HOUR_MS)).collect();
    for table in &mut tables {
        set_up_table(&mut client, table).await;
    }

    let deals = tables.iter_mut().map(|table| table.deal(1)).collect();
    assert!(is_blocked_by_lock(&fleet, &client, &tables, deals, 1).await, "a deal");

    let mut acts = Vec::new();
    for table in &mut tables {
        let hand = table.get_hand(&mut client, "").await.expect("a hand");
        let (_, action) = Bots::new(8).choose(&decode_view(&hand)).expect("somebody must open");
        acts.push(table.act(&hand, action, ""));
    }
    // An action only inserts a row, so it does not need the table's row.
    assert!(!is_blocked_by_lock(&fleet, &client, &tables, acts, TIMEOUT.as_secs()).await, "an action");

    let changes = tables.iter_mut().map(|table| table.add_chips(1, 1)).collect();
    assert!(is_blocked_by_lock(&fleet, &client, &tables, changes, 1).await, "a change");

    let mut ends = Vec::new();
    for table in &mut tables {
        let mut hand = table.get_hand(&mut client, "").await.expect("a hand");
        while let Some(action) = cheapest_action(&decode_view(&hand)) {
            hand = send_ok(&mut client, &table.act(&hand, action, "")).await.hand.expect("a hand");
        }
        ends.push(table.settle(&hand));
    }
    assert!(is_blocked_by_lock(&fleet, &client, &tables, ends, 1).await, "an end");

    shut_down(members).await;
    fleet.reconcile().await;
}

/// Chooses a fold for the player to act, or else the cheapest legal action.
fn cheapest_action(hand: &View) -> Option<Action> {
    let offers: Vec<Action> = hand.legal.offers().map(|offer| offer.action).collect();
    let action = [Action::Fold, Action::Check, Action::BringIn].into_iter().find(|action| offers.contains(action));
    action.or_else(|| offers.first().copied())
}

/// If a table's row stays locked, the caller gets an error, however busy the other tables are.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn deal_fails_as_unavailable_while_table_stays_locked() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(1, 8).await;
    let mut client = clients(&members).remove(0);
    let mut tables: Vec<SixMaxTable> = (1..=6).map(|number| SixMaxTable::new(number, 20_000, HOUR_MS)).collect();
    for table in &mut tables {
        set_up_table(&mut client, table).await;
    }

    let mut stuck = tables.remove(0);
    let held = lock_table_row(&fleet, &stuck).await;

    let ended = Arc::new(AtomicBool::new(false));
    let neighbours = tables.into_iter().map(|mut busy| {
        let mut client = client.clone();
        let ended = Arc::clone(&ended);
        tokio::spawn(async move {
            let mut hands = 0;
            // Keep dealing, so that the locked table's deal always shares its batch with other deals.
            while !ended.load(Ordering::SeqCst) {
                hands += 1;
                send_ok(&mut client, &busy.deal(hands)).await;
                void_latest_hand(&mut client, &busy).await;
            }
            hands
        })
    });
    let neighbours: Vec<_> = neighbours.collect();

    let deal = stuck.deal(1);
    let result = deal.send(&mut client).with_timeout("the refusal of the deal").await;
    ended.store(true, Ordering::SeqCst);

    let status = result.expect_err("nothing can be done");
    assert_error(&status, DATABASE_UNAVAILABLE);
    for neighbour in neighbours {
        assert!(neighbour.await.expect("joined") > 1, "the neighbours go on");
    }

    held.close().await.expect("released");
    send_ok(&mut client, &deal).await;

    shut_down(members).await;
    fleet.reconcile().await;
}

/// A locked table row must not count as an outage, which would restart the clocks of all the dealer's players.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn locked_table_does_not_count_as_an_outage() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(1, 8).await;
    let mut client = clients(&members).remove(0);
    let mut table = SixMaxTable::new(1, 20_000, HOUR_MS);
    set_up_table(&mut client, &mut table).await;
    let held = lock_table_row(&fleet, &table).await;
    let id = table.id.parse::<uuid::Uuid>().expect("a UUID").into_bytes();
    let mut worker =
        Worker { dealer: Arc::clone(&members[0].dealer), dice: Dice::new(1, 0), number: 1, request_count: 0 };
    let context = worker.context();

    let closed = worker.dealer.change_table(TableId(id), TableCommand::Close, &context).await;
    assert_matches!(closed, Err(DealerError::Store(StoreError::Busy)));

    held.close().await.expect("released");
    drop(worker);
    shut_down(members).await;
    fleet.reconcile().await;
}
