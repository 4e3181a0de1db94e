//! Tests promise 2 of docs/guarantees.md against `kill -9`: each acknowledged request is stored exactly once, and an
//! interrupted hand ends as it would have without the crash.

mod every_action;
mod every_commit;
mod instance;
mod load;
mod processes;
mod release;
mod restart;
mod side_pots;
mod upgrade;

use std::path::Path;
use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::Decks;
use razz_dealer::internal::engine::{Action, Deck, Street, View};
use razz_dealer::internal::lab::embedded::Embedded;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::World;
use razz_dealer::internal::{keyfile, pb};
use support::command::ServeProcess;
use support::records::{ComparableRecord, comparable_hand, comparable_response, read_table_and_hands};
use support::six_max::{
    PLAYERS, Reply, Request, SixMaxTable, clear_settle_time, decode_view, expected_retry_reply, send_ok,
};
use support::test_dealer::HOUR_MS;

/// The requests sent so far, each with its response.
type Journal = Vec<(Request, Reply)>;

async fn send_and_record(client: &mut Client, journal: &mut Journal, request: Request) -> Reply {
    let done = send_ok(client, &request).await;
    journal.push((request, done.clone()));
    done
}

/// Returns the public view of the hand, followed by each player's view.
async fn all_views(client: &mut Client, table: &SixMaxTable) -> Vec<pb::Hand> {
    let mut views = vec![table.get_hand(client, "").await.expect("the public view")];
    for seat in 1..=PLAYERS {
        let own = table.get_hand(client, &table.player(seat)).await.expect("a player's view");
        let dealt = own.players.iter().find(|player| player.seat == i32::from(seat)).expect("dealt in");
        assert!(dealt.cards[..2].iter().all(|card| card != "??"), "a player sees the own down cards");
        views.push(own);
    }
    views
}

/// Lets a bot choose the next action from the view of the player to act.
async fn choose_action(client: &mut Client, table: &SixMaxTable, bots: &mut Bots, turn: &pb::Turn) -> (View, Action) {
    let own = decode_view(&table.get_hand(client, &turn.player_id).await.expect("a player's view"));
    let (_, action) = bots.choose(&own).expect("it is this player's turn");
    (own, action)
}

/// Replaces a fold with a check, call or bring-in, so that the hand is sure to reach a later street.
fn avoid_fold(view: &View, action: Action) -> Action {
    let stays = [Action::Check, Action::Call, Action::BringIn];
    let instead = stays.into_iter().find(|&stays| view.legal.offer(stays).is_some());
    if action == Action::Fold { instead.unwrap_or(action) } else { action }
}

async fn play_one_action(
    client: &mut Client,
    table: &mut SixMaxTable,
    bots: &mut Bots,
    journal: &mut Journal,
    may_fold: bool,
) -> bool {
    let hand = table.get_hand(client, "").await.expect("the public view");
    let Some(turn) = &hand.turn else { return false };
    let (own, action) = choose_action(client, table, bots, turn).await;
    let action = if may_fold { action } else { avoid_fold(&own, action) };
    let act = table.act(&hand, action, &turn.player_id);
    send_and_record(client, journal, act).await;
    true
}

#[tokio::test(flavor = "multi_thread")]
async fn hand_resumes_after_sigkill_with_same_result() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("hand.db");
    let mut table = SixMaxTable::new(1, 300, HOUR_MS);
    let mut bots = Bots::new(9);
    let mut journal = Vec::new();

    // Play into fifth street, and kill the dealer.
    let serve = ServeProcess::start(&path);
    let mut client = serve.client().await;
    for request in table.setup_requests() {
        send_and_record(&mut client, &mut journal, request).await;
    }

    let deal = table.deal(1);
    send_and_record(&mut client, &mut journal, deal).await;
    while decode_view(&table.get_hand(&mut client, "").await.expect("a hand")).street < Street::Fifth {
        assert!(play_one_action(&mut client, &mut table, &mut bots, &mut journal, false).await, "the hand ended early");
    }
    play_one_action(&mut client, &mut table, &mut bots, &mut journal, false).await;
    let before = all_views(&mut client, &table).await;
    serve.kill();

    let serve = ServeProcess::start(&path);
    let mut client = serve.client().await;
    assert_eq!(all_views(&mut client, &table).await, before, "the hand stands as it stood");

    // Retry in reverse order, because a real caller would retry the last action first.
    for (request, first) in journal.iter().rev() {
        let now = expected_retry_reply(&mut client, request, first).await;
        assert_eq!(
            clear_settle_time(send_ok(&mut client, request).await),
            now,
            "{request:?}: a repeat is answered with the present state"
        );
    }
    // The views include the last record's sequence number, so this shows that the retries stored nothing.
    assert_eq!(all_views(&mut client, &table).await, before);

    while play_one_action(&mut client, &mut table, &mut bots, &mut journal, true).await {}
    let over = table.get_hand(&mut client, "").await.expect("a hand");
    let settle = table.settle(&over);
    send_and_record(&mut client, &mut journal, settle).await;
    let ended = all_views(&mut client, &table).await;
    assert_eq!(serve.terminate(), Some(0));

    // The result must equal that of the same deck and requests without a crash.
    let (deck, killed) = read_deck_and_records(&path, table.table_id()).await;
    let (undisturbed_views, undisturbed) = replay_without_crash(deck, &table, &journal).await;
    assert_eq!(ended.iter().map(comparable_hand).collect::<Vec<_>>(), undisturbed_views);
    assert_eq!(killed, undisturbed);
}

/// Returns the deck that was dealt, decrypted with the dealer's key, and the table's records.
async fn read_deck_and_records(path: &Path, table: TableId) -> (Deck, Vec<ComparableRecord>) {
    let store = SqliteStore::open(path).await.expect("let go of");
    assert_eq!(support::audits::reconcile(&store, None).await.findings, []);

    let mut key = path.to_owned().into_os_string();
    key.push(".key");
    let key = keyfile::load_or_create(Path::new(&key), &World::without_entropy()).expect("the key");
    let hand = store.hand_id(table, 1).await.expect("read").expect("the hand");
    let row = store.deck(hand).await.expect("read").expect("the sealed deck");
    let secret = key.open(hand.0, 1, &row.sealed).expect("the deck");

    let records = read_table_and_hands(&store, table).await;
    store.close().await;
    (secret.dealt().deck, records)
}

/// Replays the journal with the same deck on a service that is not killed. Returns the final views and the records.
async fn replay_without_crash(
    deck: Deck,
    table: &SixMaxTable,
    journal: &Journal,
) -> (Vec<pb::Hand>, Vec<ComparableRecord>) {
    let decks = Decks::Scripted(Arc::new(move |_, _| Some(deck.clone())));
    let service = Embedded::start(World::system(), decks).await.expect("a service");
    let mut client = Client::connect(service.addr()).await.expect("it listens");

    let mut hand_id = String::new();
    for (request, done) in journal {
        let response = send_ok(&mut client, &with_hand_id(request, &hand_id)).await;
        assert_eq!(comparable_response(&response), comparable_response(done), "{request:?}");
        hand_id = response.hand.map_or(hand_id, |hand| hand.hand_id);
    }

    let views = all_views(&mut client, table).await;
    let records = read_table_and_hands(service.store(), table.table_id()).await;
    service.shut_down().await.expect("a clean end");
    (views.iter().map(comparable_hand).collect(), records)
}

/// Returns a copy of `request` with its hand ID replaced.
fn with_hand_id(request: &Request, hand_id: &str) -> Request {
    let hand_id = hand_id.to_owned();
    match request.clone() {
        Request::Act(act) => Request::Act(pb::ActRequest { hand_id, ..act }),
        Request::Settle(settle) => Request::Settle(pb::SettleRequest { hand_id, ..settle }),
        other => other,
    }
}
