//! Drops the service without a shutdown after every call, and starts a new instance on the same file. The hands must
//! end as they do without restarts.

use std::sync::Arc;

use razz_dealer::client::Client;
use razz_dealer::dealer::Decks;
use razz_dealer::engine::{Chips, Status, View};
use razz_dealer::lab::embedded::Embedded;
use razz_dealer::lab::players::{self, Bots};
use razz_dealer::pb;
use razz_dealer::world::World;
use support::faults::Fault;
use support::house::AN_HOUR;
use support::records::{Said, of_table_and_hands};
use support::sixes::{Request, Sixes, read};
use tokio::runtime::Runtime;

use super::choose;
use super::life::{Life, Place};

const SEEDS: [u64; 3] = [3, 4, 8];
const HANDS: i32 = 2;

fn decks(seed: u64) -> Decks {
    Decks::Scripted(Arc::new(move |_, hand| Some(players::deck(seed, hand))))
}

/// Derives the next request from the state that the service reports, so that a restart that changed the hand would also
/// change the result of the run.
async fn next(client: &mut Client, table: &mut Sixes, bots: &mut Bots) -> Option<Request> {
    let Some(hand) = table.shown(client, "").await.expect("a table").hand else { return Some(table.deal(1)) };
    match (hand.status(), &hand.turn) {
        (_, Some(turn)) => {
            let (_, action) = choose(client, table, bots, turn).await;
            Some(table.act(&hand, action, ""))
        }
        (pb::HandStatus::PlayedOut, _) => Some(table.settle(&hand)),
        _ if hand.hand_number < HANDS => Some(table.deal(hand.hand_number + 1)),
        _ => None,
    }
}

/// The final state of a run: the last view, and everything that was recorded.
#[derive(PartialEq, Debug)]
struct End {
    view: View,
    record: Vec<Said>,
    in_front: Vec<Chips>,
}

fn end(mut view: View, record: Vec<Said>) -> End {
    // The root differs in each run, because the salts are random even for a scripted deck.
    view.deck_root = [0; 32];
    let in_front = view.seats.iter().map(|seat| seat.stack).collect();
    End { view, record, in_front }
}

async fn undisturbed(seed: u64) -> End {
    let service = Embedded::start(World::system(), decks(seed)).await.expect("a service");
    let mut client = Client::connect(service.addr()).await.expect("it listens");
    let (mut table, mut bots) = (Sixes::new(2, 200, AN_HOUR), Bots::new(seed));
    for request in table.set_up() {
        request.send(&mut client).await.expect("seated");
    }
    while let Some(request) = next(&mut client, &mut table, &mut bots).await {
        request.send(&mut client).await.unwrap_or_else(|status| panic!("{request:?}: {status:?}"));
    }
    let view = read(&table.hand(&mut client, "").await.expect("a hand"));
    let record = of_table_and_hands(service.store(), table.table()).await;
    service.shut_down().await.expect("a clean end");
    end(view, record)
}

fn restarted(place: &Place, seed: u64) -> (End, u32) {
    let (mut table, mut bots) = (Sixes::new(2, 200, AN_HOUR), Bots::new(seed));
    let begin = || Life::begin(place, decks(seed), Fault::DeathAfter, 0);
    let mut life = begin();
    for request in table.set_up() {
        life.runtime.block_on(request.send(&mut life.client)).expect("seated");
    }
    let mut lives = 1;
    loop {
        let step = async {
            let request = next(&mut life.client, &mut table, &mut bots).await?;
            request.send(&mut life.client).await.unwrap_or_else(|status| panic!("{request:?}: {status:?}"));
            Some(())
        };
        if life.runtime.block_on(step).is_none() {
            break;
        }
        life.end();
        life = begin();
        lives += 1;
    }
    let ended = async {
        let view = read(&table.hand(&mut life.client, "").await.expect("a hand"));
        end(view, of_table_and_hands(&*life.store, table.table()).await)
    };
    let ended = life.runtime.block_on(ended);
    life.end();
    (ended, lives)
}

#[test]
fn a_restart_after_every_act_ends_as_none() {
    let folder = tempfile::tempdir().expect("a folder");
    for seed in SEEDS.into_iter().take(support::sample::size("RAZZ_RESTART_SEEDS", 1, SEEDS.len())) {
        let expected = Runtime::new().expect("a runtime").block_on(undisturbed(seed));
        let (ended, lives) = restarted(&Place::File(folder.path().join(format!("{seed}.db"))), seed);
        assert_eq!(ended, expected, "seed {seed}");
        assert_eq!(ended.view.status, Status::Settled);
        assert!(lives > 20, "seed {seed}: only {lives} lives");
    }
}
