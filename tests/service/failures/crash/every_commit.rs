//! Kills the service at every commit of a scenario, once before the commit reaches the store and once after. The
//! scenario sets up a table, plays a hand with three levels of all-in, and cashes a player out. The caller retries any
//! request that got no response, and the result must be the same as without a crash.

use std::collections::BTreeSet;
use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::Decks;
use razz_dealer::internal::engine::{Action, Award, Chips, PlayerId, Seat, Status, TableChips, View};
use razz_dealer::internal::lab::players;
use razz_dealer::internal::store::Store;
use razz_dealer::pb;
use support::database::Database;
use support::faults::Fault;
use support::payments::{INTERNAL_PAYMENTS, Payment};
use support::records::{RecordEffect, read_table_and_hands, read_wallet};
use support::six_max::{Request, SixMaxTable, decode_view, player_id};
use support::test_dealer::HOUR_MS;
use support::{requests, wallet_of};
use tokio::runtime::Runtime;

use super::instance::{Instance, Storage};

/// The stacks of the players in the first seats. The other seats stay empty.
const STACKS: [i64; 4] = [15, 40, 90, 300];
/// What each player deposits before they sit down.
const DEPOSIT: i64 = 400;
const SEED: u64 = 1;

fn decks() -> Decks {
    Decks::Scripted(Arc::new(|_, hand| Some(players::deck(SEED, hand))))
}

fn seats() -> impl Iterator<Item = Seat> {
    Seat::all().take(STACKS.len())
}

/// Generates the requests of one test run in order. During the hand, each request is derived from the state that the
/// service reports.
struct Scenario {
    table: SixMaxTable,
    /// The set-up requests that are still to be sent, in reverse order.
    pending: Vec<Request>,
    has_left: bool,
}

impl Scenario {
    fn new(number: u8) -> Scenario {
        let mut table = SixMaxTable::new(number, DEPOSIT / 2, HOUR_MS);
        let mut pending = table.setup_requests();
        // The first request creates the table. A deposit and a buy-in follow for each player.
        pending.truncate(1 + 2 * STACKS.len());
        for (request, stack) in pending.iter_mut().skip(2).step_by(2).zip(STACKS) {
            let Request::Sit(sit) = request else { panic!("{request:?} seats nobody") };
            sit.buy_in = stack;
        }
        pending.reverse();
        Scenario { table, pending, has_left: false }
    }

    async fn next_request(&mut self, client: &mut Client) -> Option<Request> {
        if let Some(request) = self.pending.pop() {
            return Some(request);
        }
        let table = self.table.get_table(client, "").await.expect("a table");
        let Some(hand) = &table.hand else { return Some(self.table.deal(1)) };
        match hand.status() {
            pb::HandStatus::Playing => Some(self.table.act(hand, most_aggressive_action(&decode_view(hand)), "")),
            pb::HandStatus::PlayedOut => Some(self.table.settle(hand)),
            _ if self.has_left => None,
            _ => {
                self.has_left = true;
                Some(self.table.leave(4))
            }
        }
    }
}

/// Returns the legal action that puts in the most chips.
fn most_aggressive_action(view: &View) -> Action {
    use Action::{Bet, BringIn, Call, Check, Complete, Muck, Raise, Show};
    let order = [Raise, Complete, Bet, Call, Check, BringIn, Show, Muck];
    order.into_iter().find(|&action| view.legal.offer(action).is_some()).expect("something is offered")
}

/// The final state of a run.
#[derive(PartialEq, Debug)]
struct FinalState {
    stacks: Vec<Chips>,
    awards: Vec<Award>,
    /// The chips at the table, and those in each player's wallet.
    at_table: TableChips,
    balances: Vec<i64>,
    /// The number of requests sent. Each is recorded once, for the table or for a wallet.
    requests: u64,
}

/// Runs the scenario at table `number`, and injects `fault` at the `nth` commit. If `nth` is 0, no fault is injected.
fn run_scenario(storage: &Storage, number: u8, fault: Fault, nth: u64) -> FinalState {
    let mut scenario = Scenario::new(number);
    let mut requests = 0;
    let mut instance = Instance::start(storage, decks(), fault, nth);

    while let Some(request) = instance.runtime.block_on(scenario.next_request(&mut instance.client)) {
        requests += 1;
        let sent = async {
            tokio::select! {
                response = request.send(&mut instance.client) => Some(response),
                () = instance.store.wait_for_fault() => None,
            }
        };
        let response = if let Some(response) = instance.runtime.block_on(sent) {
            response
        } else {
            assert_eq!(requests, nth, "each request is one commit");
            instance.crash();
            instance = Instance::start(storage, decks(), fault, 0);
            instance.runtime.block_on(request.send(&mut instance.client))
        };
        response.unwrap_or_else(|status| panic!("{fault:?} at {nth}, {request:?}: {status:?}"));
    }

    assert!(!instance.store.is_pending(), "there is no commit {nth}");
    let end =
        instance.runtime.block_on(read_final_state(&mut instance.client, &*instance.store, &scenario.table, requests));
    instance.crash();
    end
}

async fn read_final_state(client: &mut Client, store: &dyn Store, table: &SixMaxTable, requests: u64) -> FinalState {
    let view = decode_view(&table.get_hand(client, "").await.expect("a hand"));
    let id = table.table_id();
    assert_eq!(view.status, Status::Settled);

    let mut records = read_table_and_hands(store, id).await;
    let mut balances = Vec::new();
    for seat in seats() {
        let player = player_id(&table.player(seat.number()));
        balances.push(store.wallet(&wallet_of(&player)).await.expect("a wallet").1.balance);
        records.extend(read_wallet(store, &player).await);
    }

    let mut ids = BTreeSet::new();
    for (origin, happened) in records {
        // Skip the wallet's record of a buy-in or cash-out, because the table records the same request.
        if !matches!(happened, RecordEffect::Wallet(transfer, _) if transfer.kind.table().is_some()) {
            assert!(ids.insert(origin.request_id.clone()), "{} was done twice", origin.request_id);
        }
    }
    assert_eq!(ids.len() as u64, requests, "each request was done");

    let stacks = view.seats.iter().map(|seat| seat.stack).collect();
    let at_table = store.table(id).await.expect("read").expect("a table").chips;
    FinalState { stacks, awards: view.awards, at_table, balances, requests }
}

fn crash_in_internal_payment(storage: &Storage, fault: Fault, (kind, gains): (pb::TransferType, [i64; 3])) {
    let read_balances = |instance: &Instance| {
        let keys =
            ["house", "prize pool", &requests::player(1)].map(|id| wallet_of(&PlayerId::new_owner(id).expect("an ID")));
        keys.map(|key| instance.runtime.block_on(instance.store.wallet(&key)).expect("a wallet").1.balance)
    };
    let payment = Payment::new(kind, &requests::player(1), 7);
    let mut instance = Instance::start(storage, decks(), fault, 3);
    for funds in [requests::deposit_for_house(7), requests::deposit(1, 7)] {
        instance.runtime.block_on(instance.client.wallets.deposit(funds)).expect("funds");
    }
    let before = read_balances(&instance);
    let after = std::array::from_fn(|wallet| before[wallet] + 7 * gains[wallet]);

    instance.runtime.block_on(async {
        tokio::select! {
            response = payment.clone().send(&mut instance.client) => panic!("no fault: {response:?}"),
            () = instance.store.wait_for_fault() => {}
        }
    });
    instance.crash();

    let mut instance = Instance::start(storage, decks(), fault, 0);
    assert_eq!(read_balances(&instance), if fault == Fault::HangAfter { after } else { before }, "{kind:?}");
    instance.runtime.block_on(payment.send(&mut instance.client)).expect("a retry");
    assert_eq!(read_balances(&instance), after, "{kind:?}");
    instance.crash();
}

fn crash_at_every_commit(storage: &Storage) {
    let undisturbed = run_scenario(storage, 0, Fault::HangBefore, 0);
    println!("{undisturbed:?}");
    assert!(undisturbed.awards.len() >= 3, "three levels of all-in: {:?}", undisturbed.awards);
    assert!(undisturbed.requests > 20, "{undisturbed:?}");

    let mut number = 0;
    for nth in 1..=undisturbed.requests {
        for fault in [Fault::HangBefore, Fault::HangAfter] {
            number += 1;
            assert_eq!(run_scenario(storage, number, fault, nth), undisturbed, "{fault:?} at {nth}");
        }
    }

    for fault in [Fault::HangBefore, Fault::HangAfter] {
        for payment in INTERNAL_PAYMENTS {
            crash_in_internal_payment(storage, fault, payment);
        }
    }

    let instance = Instance::start(storage, decks(), Fault::HangBefore, 0);
    let reconciled = instance.runtime.block_on(support::audits::reconcile(&*instance.store, None));
    assert_eq!(reconciled.findings, []);
    instance.crash();
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn crash_at_any_commit_preserves_result_on_sqlite() {
    let folder = tempfile::tempdir().expect("a folder");
    crash_at_every_commit(&Storage::Sqlite(folder.path().join("boundary.db")));
}

#[test]
#[ignore = "needs Postgres: tests/run"]
fn crash_at_any_commit_preserves_result_on_postgres() {
    let database = Runtime::new().expect("a runtime").block_on(Database::create());
    crash_at_every_commit(&Storage::Postgres(database.dealer_url()));
}
