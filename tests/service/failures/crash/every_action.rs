//! Drops the service without a shutdown after every call, and starts a new instance on the same file. The hands must
//! end as they do without restarts.

use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::Decks;
use razz_dealer::internal::engine::{Chips, Status, View};
use razz_dealer::internal::lab::embedded::Embedded;
use razz_dealer::internal::lab::players::{self, Bots};
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::faults::Fault;
use support::records::{ComparableRecord, read_table_and_hands};
use support::six_max::{Request, SixMaxTable, decode_view};
use support::test_dealer::HOUR_MS;
use tokio::runtime::Runtime;

use super::choose_action;
use super::instance::{Instance, Storage};

const SEEDS: [u64; 3] = [3, 4, 8];
const HANDS: i32 = 2;

fn decks(seed: u64) -> Decks {
    Decks::Scripted(Arc::new(move |_, hand| Some(players::deck(seed, hand))))
}

/// Derives the next request from the state that the service reports, so that a restart that changed the hand would also
/// change the result of the run.
async fn next_request(client: &mut Client, table: &mut SixMaxTable, bots: &mut Bots) -> Option<Request> {
    let Some(hand) = table.get_table(client, "").await.expect("a table").hand else { return Some(table.deal(1)) };
    match (hand.status(), &hand.turn) {
        (_, Some(turn)) => {
            let (_, action) = choose_action(client, table, bots, turn).await;
            Some(table.act(&hand, action, ""))
        }
        (pb::HandStatus::PlayedOut, _) => Some(table.settle(&hand)),
        _ if hand.hand_number < HANDS => Some(table.deal(hand.hand_number + 1)),
        _ => None,
    }
}

/// The final state of a run: the last view, and everything that was recorded.
#[derive(PartialEq, Debug)]
struct FinalState {
    view: View,
    record: Vec<ComparableRecord>,
    stacks: Vec<Chips>,
}

fn final_state(mut view: View, record: Vec<ComparableRecord>) -> FinalState {
    // The root differs in each run, because the salts are random even for a scripted deck.
    view.deck_root = [0; 32];
    let stacks = view.seats.iter().map(|seat| seat.stack).collect();
    FinalState { view, record, stacks }
}

async fn run_without_restarts(seed: u64) -> FinalState {
    let service = Embedded::start(World::system(), decks(seed)).await.expect("a service");
    let mut client = Client::connect(service.addr()).await.expect("it listens");
    let mut table = SixMaxTable::new(2, 200, HOUR_MS);
    let mut bots = Bots::new(seed);
    for request in table.setup_requests() {
        request.send(&mut client).await.expect("seated");
    }

    while let Some(request) = next_request(&mut client, &mut table, &mut bots).await {
        request.send(&mut client).await.unwrap_or_else(|status| panic!("{request:?}: {status:?}"));
    }

    let view = decode_view(&table.get_hand(&mut client, "").await.expect("a hand"));
    let record = read_table_and_hands(service.store(), table.table_id()).await;
    service.shut_down().await.expect("a clean end");
    final_state(view, record)
}

fn run_with_restarts(storage: &Storage, seed: u64) -> (FinalState, u32) {
    let mut table = SixMaxTable::new(2, 200, HOUR_MS);
    let mut bots = Bots::new(seed);
    let begin = || Instance::start(storage, decks(seed), Fault::HangAfter, 0);
    let mut instance = begin();
    for request in table.setup_requests() {
        instance.runtime.block_on(request.send(&mut instance.client)).expect("seated");
    }

    let mut starts = 1;
    loop {
        let step = async {
            let request = next_request(&mut instance.client, &mut table, &mut bots).await?;
            request.send(&mut instance.client).await.unwrap_or_else(|status| panic!("{request:?}: {status:?}"));
            Some(())
        };
        if instance.runtime.block_on(step).is_none() {
            break;
        }
        instance.crash();
        instance = begin();
        starts += 1;
    }

    let ended = async {
        let view = decode_view(&table.get_hand(&mut instance.client, "").await.expect("a hand"));
        final_state(view, read_table_and_hands(&*instance.store, table.table_id()).await)
    };
    let ended = instance.runtime.block_on(ended);
    instance.crash();
    (ended, starts)
}

#[test]
fn restarting_after_every_action_does_not_change_hand_result() {
    let folder = tempfile::tempdir().expect("a folder");
    for seed in SEEDS.into_iter().take(support::sample::size("RAZZ_RESTART_SEEDS", 1, SEEDS.len())) {
        let expected = Runtime::new().expect("a runtime").block_on(run_without_restarts(seed));
        let (ended, starts) = run_with_restarts(&Storage::Sqlite(folder.path().join(format!("{seed}.db"))), seed);
        assert_eq!(ended, expected, "seed {seed}");
        assert_eq!(ended.view.status, Status::Settled);
        assert!(starts > 20, "seed {seed}: only {starts} starts");
    }
}
