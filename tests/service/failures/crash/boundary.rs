//! Kills the service at every commit of a scenario, once before the commit reaches the store and once after. The
//! scenario sets up a table, plays a hand with three levels of all-in, and cashes a player out. The caller retries any
//! request that got no response, and the result must be the same as without a crash.

use std::collections::BTreeSet;
use std::sync::Arc;

use razz_dealer::audit;
use razz_dealer::client::Client;
use razz_dealer::dealer::Decks;
use razz_dealer::engine::{Action, Award, Chips, Seat, Status, TableChips, View};
use razz_dealer::lab::players;
use razz_dealer::pb;
use razz_dealer::store::Store;
use support::database::Database;
use support::faults::Fault;
use support::house::AN_HOUR;
use support::records::{Happened, of_table_and_hands, of_wallet};
use support::sixes::{Request, Sixes, player_id, read};
use tokio::runtime::Runtime;

use super::life::{Life, Place};

/// The stacks of the players in the first seats. The other seats stay empty.
const STACKS: [i64; 4] = [15, 40, 90, 300];
/// What each player deposits before they sit down.
const BROUGHT: i64 = 400;
const SEED: u64 = 1;

fn decks() -> Decks {
    Decks::Scripted(Arc::new(|_, hand| Some(players::deck(SEED, hand))))
}

fn seats() -> impl Iterator<Item = Seat> {
    Seat::all().take(STACKS.len())
}

/// Generates the requests of one test run in order. During the hand, each request is derived from the state that the
/// service reports.
struct Story {
    table: Sixes,
    /// The set-up requests that are still to be sent, in reverse order.
    waiting: Vec<Request>,
    has_left: bool,
}

impl Story {
    fn new(number: u8) -> Story {
        let mut table = Sixes::new(number, BROUGHT / 2, AN_HOUR);
        let mut waiting = table.set_up();
        waiting.truncate(1 + 2 * STACKS.len());
        for (request, stack) in waiting.iter_mut().skip(2).step_by(2).zip(STACKS) {
            let Request::Sit(sit) = request else { panic!("{request:?} seats nobody") };
            sit.buy_in = stack;
        }
        waiting.reverse();
        Story { table, waiting, has_left: false }
    }

    async fn next(&mut self, client: &mut Client) -> Option<Request> {
        if let Some(request) = self.waiting.pop() {
            return Some(request);
        }
        let table = self.table.shown(client, "").await.expect("a table");
        let Some(hand) = &table.hand else { return Some(self.table.deal(1)) };
        match hand.status() {
            pb::HandStatus::Playing => Some(self.table.act(hand, highest(&read(hand)), "")),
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
fn highest(view: &View) -> Action {
    use Action::{Bet, BringIn, Call, Check, Complete, Muck, Raise, Show};
    let order = [Raise, Complete, Bet, Call, Check, BringIn, Show, Muck];
    order.into_iter().find(|&action| view.legal.offer(action).is_some()).expect("something is offered")
}

/// The final state of a run.
#[derive(PartialEq, Debug)]
struct End {
    stacks: Vec<Chips>,
    awards: Vec<Award>,
    /// The chips at the table, and those in each player's wallet.
    at_table: TableChips,
    balances: Vec<i64>,
    /// The number of requests sent. Each is recorded once, for the table or for a wallet.
    asked: u64,
}

/// Runs the scenario at table `number`, and injects `fault` at the `nth` commit. If `nth` is 0, no fault is injected.
fn lived(place: &Place, number: u8, fault: Fault, nth: u64) -> End {
    let (mut story, mut asked) = (Story::new(number), 0);
    let mut life = Life::begin(place, decks(), fault, nth);
    while let Some(request) = life.runtime.block_on(story.next(&mut life.client)) {
        asked += 1;
        let sent = async {
            tokio::select! {
                answer = request.send(&mut life.client) => Some(answer),
                () = life.store.dies() => None,
            }
        };
        let answer = if let Some(answer) = life.runtime.block_on(sent) {
            answer
        } else {
            assert_eq!(asked, nth, "each request is one commit");
            life.end();
            life = Life::begin(place, decks(), fault, 0);
            life.runtime.block_on(request.send(&mut life.client))
        };
        answer.unwrap_or_else(|status| panic!("{fault:?} at {nth}, {request:?}: {status:?}"));
    }
    assert!(!life.store.is_pending(), "there is no commit {nth}");
    let end = life.runtime.block_on(end(&mut life.client, &*life.store, &story.table, asked));
    life.end();
    end
}

async fn end(client: &mut Client, store: &dyn Store, table: &Sixes, asked: u64) -> End {
    let (view, id) = (read(&table.hand(client, "").await.expect("a hand")), table.table());
    assert_eq!(view.status, Status::Settled);
    let (mut records, mut balances) = (of_table_and_hands(store, id).await, Vec::new());
    for seat in seats() {
        let player = player_id(&table.player(seat.number()));
        balances.push(store.wallet(&player).await.expect("a wallet").1.balance);
        records.extend(of_wallet(store, &player).await);
    }
    let mut ids = BTreeSet::new();
    for (origin, happened) in records {
        // Skip the wallet's record of a buy-in or cash-out, because the table records the same request.
        if !matches!(happened, Happened::Wallet(transfer, _) if transfer.kind.table().is_some()) {
            assert!(ids.insert(origin.request_id.clone()), "{} was done twice", origin.request_id);
        }
    }
    assert_eq!(ids.len() as u64, asked, "each request was done");
    let stacks = view.seats.iter().map(|seat| seat.stack).collect();
    let at_table = store.table(id).await.expect("read").expect("a table").chips;
    End { stacks, awards: view.awards, at_table, balances, asked }
}

fn every_commit(place: &Place) {
    let undisturbed = lived(place, 0, Fault::DeathBefore, 0);
    println!("{undisturbed:?}");
    assert!(undisturbed.awards.len() >= 3, "three levels of all-in: {:?}", undisturbed.awards);
    assert!(undisturbed.asked > 20, "{undisturbed:?}");
    let mut number = 0;
    for nth in 1..=undisturbed.asked {
        for fault in [Fault::DeathBefore, Fault::DeathAfter] {
            number += 1;
            assert_eq!(lived(place, number, fault, nth), undisturbed, "{fault:?} at {nth}");
        }
    }
    let life = Life::begin(place, decks(), Fault::DeathBefore, 0);
    let reconciled = life.runtime.block_on(audit::reconcile(&*life.store, None, &mut |_| {})).expect("reconciled");
    assert_eq!(reconciled.findings, []);
    life.end();
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn a_kill_at_any_commit_of_a_file_changes_nothing() {
    let folder = tempfile::tempdir().expect("a folder");
    every_commit(&Place::File(folder.path().join("boundary.db")));
}

#[test]
#[ignore = "needs Postgres: tests/run"]
fn a_kill_at_any_commit_of_a_server_changes_nothing() {
    let database = Runtime::new().expect("a runtime").block_on(Database::fresh());
    every_commit(&Place::Server(database.dealer()));
}
